// This file keeps processes, the calls that requests have started, in the database, and runs them through the executor.
//
// A process is stored in the batch that contains the effects of the request which has started it. It is removed in the batch
// that contains the effects of its own call. So no crash can lose a call or repeat its effects.

package storage

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/workflow/called"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

var (
	_ execution.ProcessExecutor = (*Engine)(nil)
	_ process.Store             = (*Engine)(nil)
)

// A processChange replaces a stored process. before is nil if the process is new, and after is nil if it has ended.
type processChange struct {
	before, after *process.Process
	ended         *process.Process // what is kept of it then, or nil
	erased        bool             // ended is not stored after all
}

// processTasks is the number of calls of processes that may wait for the executor.
const processTasks = 1024

// start adds the processes that the task t has started at the time now to the group.
func (x *executor) start(t *task, started []runner.Start, now time.Time) {
	by := called.Origin{Request: t.ID, Func: t.Func}
	if t.process != nil {
		by.Process, by.ChangedPast = t.process.ID, t.process.Past.Changed
	}
	for _, s := range started {
		x.lastProcess++
		p := process.New(x.lastProcess, s, &t.Request, now)
		p.Program, p.Track = x.e.stored.Number, by.Track(x.e.program, s, now)
		p.Past.Changed = by.ChangedPast
		// A caller waits, so the first turn shares the commit of the request. The scheduler cannot interfere, because it does not know p yet.
		atOnce := p.Track.Called != "" && s.After == 0 && !x.e.Held() && x.e.options.VirtualClock == nil && !x.e.options.Passive
		if !atOnce || !x.firstTurn(&task{Request: execution.Request{Caller: p.Caller}, process: p}) {
			x.changeProcess(processChange{after: p})
		}
	}
}

// turn runs a turn of the process of the task t in place, and adds the effects to the group. stored is the process as the database has it, or nil.
func (x *executor) turn(t *task, stored *process.Process, now time.Time) {
	x.store.changed = []string{}
	after, started := x.e.runTurn(x.transactor, x.storeFor(t), t.process, now, func(m process.Made) {
		x.recordStep(m, now)
		x.store.Abort()
	})
	x.endTurn(t, stored, after, started, now)
}

// endTurn adds what a process has become in a turn to the group, with the processes that it has started.
func (x *executor) endTurn(t *task, stored, after *process.Process, started []runner.Start, now time.Time) {
	x.start(t, started, now)
	x.changeProcess(processChange{before: stored, after: after})
}

// runTurn is [process.RunTurn] with the engine's options. It does not change p.
func (e *Engine) runTurn(x *execution.Transactor, w runner.Store, p *process.Process, now time.Time, made func(process.Made)) (*process.Process, []runner.Start) {
	own := *p
	own.Track.On = !e.options.NoProcessHistory
	return process.RunTurn(x, w, &own, now, made)
}

// recordStep records a request of a process, whose changes are in the store.
func (x *executor) recordStep(m process.Made, now time.Time) {
	if m.Response.Changed = x.store.changed; m.Recorded {
		x.record(&task{Request: m.Request, arguments: m.Arguments}, now, m.Response)
	}
	if m.Response.Err != nil {
		x.e.metrics.aborts.WithLabelValues(m.Response.Err.Code).Inc()
	}
	x.store.changed = []string{}
}

func (x *executor) changeProcess(c processChange) {
	if c.before != nil {
		delete(x.turnDraws, c.before.ID)
	}
	if p := c.after; p != nil {
		x.group.bytes += 384 + (len(p.Arguments)+len(p.Stack)+len(p.Track.History))*4/3
		if p.Track.Response != nil {
			x.group.bytes += len(p.Track.Response.Result) * 4 / 3
		}
		if p.Track.HasEnded() {
			c.after, c.ended = nil, p
		}
	}
	x.group.processes = append(x.group.processes, c)
}

// fillProcesses adds the changes of processes to the batch b.
func (g *group) fillProcesses(b *pebble.Batch) error {
	for _, c := range g.processes {
		err := g.fillTrack(b, c)
		if c.before != nil {
			if c.after == nil || c.after.ID != c.before.ID {
				err = errors.Join(err, b.Delete(processKey(c.before.ID), nil))
			}
			eachIndexKey(c.before, func(key, _ []byte) { err = errors.Join(err, b.Delete(key, nil)) })
		}
		if c.after == nil {
			if err != nil {
				return err
			}
			continue
		}
		text, fail := json.Marshal(c.after)
		err = errors.Join(err, fail, b.Set(processKey(c.after.ID), text, nil))
		eachIndexKey(c.after, func(key, value []byte) { err = errors.Join(err, b.Set(key, value, nil)) })
		if err != nil {
			return fmt.Errorf("process %d: %w", c.after.ID, err)
		}
	}
	return b.Set(keyProcess, number(g.lastProcess), nil)
}

// firstDue knows a time before which no process is due, so that the scheduler need not pass over the remains of deleted keys.
type firstDue struct {
	mu sync.Mutex
	at time.Time
}

// lower notes that a process is due at the given time.
func (f *firstDue) lower(at time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if at.Before(f.at) {
		f.at = at
	}
}

// add notes a stored process, which may be nil.
func (f *firstDue) add(p *process.Process) {
	if p != nil && p.IsDue() {
		f.lower(p.Due)
	}
}

// take returns the time, and forgets it: the caller finds the processes that are due from then on, and calls lower.
func (f *firstDue) take() time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	at := f.at
	f.at = endOfTime
	return at
}

var endOfTime = time.Unix(1<<62, 0)

// processesStored must be called when the group is in the database. It tells the scheduler about new processes.
func (e *Engine) processesStored(g *group) {
	for _, c := range g.processes {
		if e.options.Passive {
			e.firstDue.add(c.after)
			continue
		}
		e.upcoming.update(c, g.clock) // before the scheduler can find the process
		e.firstDue.add(c.after)
		e.waiters.Stored(cmp.Or(c.after, c.ended))
		if c.after == nil {
			if c.before != nil && (c.before.Goroutines || len(c.before.Stack) >= e.options.Limits.Message/2) {
				e.scheduler.Ended(c.before.ID)
			}
			continue
		}
		sameCall := c.before != nil && c.after.Call != nil && c.after.Moves > c.before.Moves
		if !sameCall {
			e.scheduler.Stored(c.after)
		}
	}
}

// EachOutside calls f with each process that waits for a function outside, from one snapshot.
func (e *Engine) EachOutside(ctx context.Context, f func(*process.Process)) error {
	return e.view(ctx, func(s *view) error { return s.eachOutside(f) })
}

func (s *view) eachOutside(f func(*process.Process)) error {
	return s.scan([]byte{prefixOutside}, []byte{prefixOutside + 1}, func(key, _ []byte) (bool, error) {
		id, err := parseNumber(key, key[1:])
		if err != nil {
			return false, err
		}
		p, err := s.process(id)
		if err == nil {
			f(p)
		}
		return true, err
	})
}

// Due returns the processes whose calls are due; see process.Store.
func (e *Engine) Due(now time.Time, limit int) (list []*process.Process, next time.Time, err error) {
	e.lagging.collect()
	return e.dueExcept(now, func(id uint64) bool { return e.lagging.get(id) != nil }, func(length int) bool { return length == limit })
}

// dueExcept implements the method DueExcept of [mirrordb.DB].
func (e *Engine) dueExcept(now time.Time, skip func(uint64) bool, isFull func(int) bool) (list []*process.Process, next time.Time, err error) {
	from := e.firstDue.take()
	err = e.view(context.Background(), func(s *view) error {
		return s.scan(dueKey(from, 0), []byte{prefixDue + 1}, func(key, _ []byte) (bool, error) {
			due, id, err := parseDueKey(key)
			if err != nil {
				return false, err
			}
			if len(list) == 0 {
				e.firstDue.lower(due)
			}
			if skip(id) {
				return true, nil
			}
			if next = due; due.After(now) || isFull(len(list)) {
				return false, nil
			}
			next = time.Time{}
			p := e.upcoming.get(id)
			if p == nil || p.Turns > 0 {
				p, err = s.process(id)
			}
			list = append(list, p)
			return true, err
		})
	})
	if err != nil {
		e.firstDue.lower(from)
	}
	return list, next, err
}

// process returns the process with the given id. The error is NotFound if it has ended.
func (s *view) process(id uint64) (*process.Process, error) {
	text, err := get(s, processKey(id))
	if err != nil {
		return nil, err
	}
	if text == nil {
		return nil, process.Unknown(id)
	}
	return s.e.decodeProcess(id, text)
}

func decodeProcess(id uint64, text []byte) (*process.Process, error) {
	p := &process.Process{}
	if err := json.Unmarshal(text, p); err != nil {
		return nil, fmt.Errorf("process %d: %w", id, err)
	}
	if p.Program == 0 { // a mirror of an earlier release did not know its program
		p.Program = writerNumber(p.Hash)
	}
	return p, nil
}

// Process returns a process; see process.Store.
func (e *Engine) Process(id uint64) (p *process.Process, err error) {
	if p := e.upcoming.get(id); p != nil {
		return p, nil
	}
	err = e.view(context.Background(), func(s *view) (err error) {
		p, err = s.process(id)
		return err
	})
	return p, err
}

// Listener returns the process that listens for a token; see process.ListenerStore.
func (e *Engine) Listener(token string) (*process.Process, error) {
	return e.indexedProcess(tokenKey(token))
}

// Answer sets what a function outside of the program returns; see execution.ProcessExecutor.
func (e *Engine) Answer(ctx context.Context, function string, results []json.RawMessage, err string) error {
	return e.scheduler.Answer(ctx, function, results, err)
}

// runTasks passes tasks of processes to the executor, and waits until their effects are on disk.
func (e *Engine) runTasks(tasks []*task) error {
	if err := e.submit(tasks); err != nil {
		return err
	}
	return e.awaitAll(tasks...)
}

func (e *Engine) submit(tasks []*task) error {
	for _, t := range tasks {
		select {
		case e.processes <- t:
		case <-e.over:
			return e.gone()
		}
	}
	return nil
}

func (e *Engine) awaitAll(tasks ...*task) error {
	for _, t := range tasks {
		if _, ok := t.await(context.Background(), e); !ok {
			return e.gone()
		}
	}
	return nil
}

// inOrder makes each task wait for its predecessor, even if that is set aside.
func inOrder(tasks []*task) {
	for i := 1; i < len(tasks); i++ {
		tasks[i].after = tasks[i-1]
	}
}

// EachProcess calls f with each process whose id is above after, in their order and from one snapshot, until f returns false or an error.
func (e *Engine) EachProcess(ctx context.Context, after uint64, f func(*process.Process) (bool, error)) error {
	return e.eachFrom(ctx, processKey(after+1), f)
}

// eachFrom is like EachProcess for the live or ended processes from a key on.
func (e *Engine) eachFrom(ctx context.Context, from []byte, f func(*process.Process) (bool, error)) error {
	return e.view(ctx, func(s *view) error {
		return s.scan(from, []byte{from[0] + 1}, func(key, text []byte) (bool, error) {
			id, err := parseNumber(key, key[1:])
			if err != nil || ctx.Err() != nil {
				return false, errors.Join(err, ctx.Err())
			}
			p, err := decodeProcess(id, text)
			if err != nil {
				return false, err
			}
			return f(p)
		})
	})
}

// Processes returns a part of the list of processes; see execution.ProcessExecutor.
func (e *Engine) Processes(ctx context.Context, after uint64, limit int, failed bool) (list []api.Process, next uint64, err error) {
	return tracker.NewDescriber(e.Tracker(), e.program, e.codec, e.options.Clock()).Page(ctx, after, limit, failed)
}

// CountProcesses counts the processes at the time now. It only decodes those that wait for a function outside or a signal, or have failed.
func (e *Engine) CountProcesses(now time.Time) (c process.Counts, err error) {
	err = e.view(context.Background(), func(s *view) error {
		each := func(prefix byte, f func(key, value []byte) error) error {
			return s.scan([]byte{prefix}, []byte{prefix + 1}, func(key, value []byte) (bool, error) { return true, f(key, value) })
		}
		counted := map[uint64]bool{}
		return errors.Join(
			s.eachOutside(func(p *process.Process) { c.Add(p, now); counted[p.ID] = true }),
			each(prefixDue, func(key, _ []byte) error {
				due, id, err := parseDueKey(key)
				if !counted[id] {
					c.Add(&process.Process{Due: due}, now)
				}
				counted[id] = true
				return err
			}),
			each(prefixProcess, func(key, text []byte) error {
				id, err := parseNumber(key, key[1:])
				if err != nil || counted[id] {
					return err
				}
				p, err := decodeProcess(id, text)
				if err == nil {
					c.Add(p, now)
				}
				return err
			}),
		)
	})
	return c, err
}

// Retry makes the failed call of a process again.
func (e *Engine) Retry(ctx context.Context, id uint64) error {
	return e.change(ctx, id, func(p *process.Process) (*process.Process, error) {
		after := *p
		_ = e.Adopt(&after) // by the rules for a failed process; adopt reports the error
		if err := after.Retry(e.options.Clock()); err != nil {
			return nil, err
		}
		return &after, e.adopt(&after)
	})
}

// Restart makes a process begin again.
func (e *Engine) Restart(ctx context.Context, id uint64) error { return e.abandon(ctx, id, true) }

// Drop removes a process.
func (e *Engine) Drop(ctx context.Context, id uint64) error { return e.abandon(ctx, id, false) }

func (e *Engine) abandon(ctx context.Context, id uint64, restart bool) error {
	return e.change(ctx, id, func(p *process.Process) (*process.Process, error) {
		after := p.Abandon(e.program, restart, e.options.Clock())
		if after == nil || after.Track.HasEnded() {
			return after, nil
		}
		return after, e.adopt(after)
	})
}

// Move takes a process from old code into new code, unless dry is set. The error is Conflict if its variables do not fit.
func (e *Engine) Move(ctx context.Context, id uint64, dry bool) (move api.Move, err error) {
	err = e.change(ctx, id, func(p *process.Process) (after *process.Process, err error) {
		if after, move, err = e.Moved(p); err != nil || dry || move.OldVersion == 0 {
			return p, err
		}
		after.Hash, after.Version = "", 0 // the field Program tells the same
		return after, nil
	})
	return move, err
}

// change replaces a process by the result of f, unless that is its argument, while no call of a process is made.
func (e *Engine) change(ctx context.Context, id uint64, f func(*process.Process) (*process.Process, error)) error {
	return e.scheduler.Do(ctx, func() error {
		if e.final.Load() {
			return execution.Final()
		}
		if err := e.settle(func(lagging uint64) bool { return lagging == id }); err != nil {
			return err
		}
		var c processChange
		err := e.view(ctx, func(s *view) (err error) {
			if c.before, err = s.process(id); err == nil {
				c.after, err = f(c.before)
			}
			return err
		})
		if err != nil || c.after == c.before {
			return err
		}
		err = e.runTasks([]*task{{changes: []processChange{c}, answer: make(chan execution.Response, 1)}})
		if err != nil || c.after == nil || c.after.Abandoned == nil {
			return err
		}
		return e.runTasks([]*task{turnOf(c.after)})
	})
}

// Advance moves the virtual clock by d; see execution.ProcessExecutor.
func (e *Engine) Advance(ctx context.Context, d time.Duration) error {
	defer e.collector.Poll(ctx)
	return e.scheduler.Advance(ctx, e.options.VirtualClock, d)
}

func processKey(id uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, 9), prefixProcess), id)
}

// eachIndexKey calls f with the keys under which a process is found, and their values.
func eachIndexKey(p *process.Process, f func(key, value []byte)) {
	if p.IsOutside() {
		f(binary.BigEndian.AppendUint64(append(make([]byte, 0, 9), prefixOutside), p.ID), nil)
	}
	if p.IsDue() {
		f(dueKey(p.Due, p.ID), nil)
	}
	if p.Address != "" {
		f(addressKey(p.Address), number(p.ID))
	}
	for _, token := range p.Tokens {
		f(tokenKey(token), number(p.ID))
	}
}

func tokenKey(token string) []byte { return append([]byte{prefixToken}, token...) }

func dueKey(due time.Time, id uint64) []byte {
	k := binary.BigEndian.AppendUint64(append(make([]byte, 0, 21), prefixDue), uint64(max(due.Unix(), 0)))
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(k, uint32(due.Nanosecond())), id)
}

func parseDueKey(k []byte) (due time.Time, id uint64, err error) {
	if len(k) != 21 {
		return due, 0, fmt.Errorf("%d bytes in the key %x of a process, not 21", len(k), k)
	}
	return time.Unix(int64(binary.BigEndian.Uint64(k[1:])), int64(binary.BigEndian.Uint32(k[9:]))).UTC(), binary.BigEndian.Uint64(k[13:]), nil
}
