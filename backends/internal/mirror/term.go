// This file runs the scheduler of processes on the leader's mirror.
//
// The mirror only has committed transactions, so the intent of an outside call is durable before the call is made. It may lag, so the scheduler may ask
// for a turn that has already run. The engine refuses that.

package mirror

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/api"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// maxTurns is the number of due processes whose turns run at a time. More would delay requests to an entity that all of them call.
const maxTurns = 256

// A term is a period in which this gateway schedules processes from one replica. It implements [process.Store].
type term struct {
	*Mirror
	ctx       context.Context
	end       context.CancelFunc
	replica   *replica
	scheduler *process.Scheduler
	turns     sync.WaitGroup

	guard   sync.Mutex
	asked   map[uint64]int    // by process: number of turns that were asked for, and whose results the mirror lacks
	calling map[uint64]uint64 // by process: the field Turns of the one whose outside call the scheduler knows
}

// serve runs a term. It returns when ctx ends, when this gateway may not schedule any more, or when the replica cannot be used.
func (m *Mirror) serve(ctx context.Context) {
	limited, cancel := context.WithTimeout(ctx, 5*time.Second)
	r, err := m.caughtUp(limited) // an old snapshot would repeat calls that have long had their outcomes
	if cancel(); err != nil {
		feed.Sleep(ctx, feed.Lease)
		return
	}
	t := &term{Mirror: m, replica: r, asked: map[uint64]int{}, calling: map[uint64]uint64{}}
	t.ctx, t.end = context.WithCancel(ctx)
	outside := process.Outside{Program: m.o.Program, Packages: m.o.Outside, Log: m.o.Log, Metrics: m.metrics, Failing: t.failing, Folder: m.folder()}
	t.guard.Lock() // the scheduler launches turns at once, and they use t.scheduler
	t.scheduler = process.Start(t, m.now, outside, m.o.Clock != nil)
	t.guard.Unlock()
	if !m.isAlone() {
		m.o.Log.Info("this gateway schedules the processes")
	}
	if t.takeOver() == nil {
		for t.check() == nil {
			feed.Sleep(t.ctx, feed.Lease/10)
		}
	}
	m.mu.Lock()
	m.term = nil
	m.mu.Unlock()
	t.guard.Lock() // no turn is launched from here on
	t.end()
	t.guard.Unlock()
	t.scheduler.Close()
	t.turns.Wait()
	if ctx.Err() == nil && !m.isAlone() {
		m.o.Log.Info("this gateway has stopped scheduling the processes")
	}
}

// takeOver makes t the present term, and passes the outside calls that are already waiting to its scheduler.
func (t *term) takeOver() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	quiet := time.Until(t.quietUntil(t.o.Control.Last()))
	t.term = t
	t.announce()
	t.scheduler.Wake()
	var waiting []*process.Process
	err := t.replica.db.EachOutside(t.ctx, func(p *process.Process) {
		if t.calling[p.ID] = p.Turns; p.Goroutines {
			t.scheduler.Inherited(p, quiet)
			return
		}
		waiting = append(waiting, &process.Process{ID: p.ID, Turns: p.Turns, Waits: p.Waits, Call: []byte{}})
	})
	call := func() {
		for _, p := range waiting {
			t.scheduler.Stored(p)
		}
	}
	if quiet <= 0 || len(waiting) == 0 {
		call()
		return err
	}
	t.o.Log.Info("outside calls wait until the attempts of the previous leader have timed out", "calls", len(waiting), "for", quiet.Round(time.Second))
	t.turns.Go(func() {
		if feed.Sleep(t.ctx, quiet); t.ctx.Err() == nil {
			call()
		}
	})
	return err
}

var errTermOver = execution.Errorf("Unavailable", "this gateway does not schedule processes at present")

// check returns nil if the term continues, and otherwise ends it. It waits while the state of the deployment cannot be read.
func (t *term) check() error {
	state, err := t.o.Control.Get(t.ctx)
	t.mu.Lock()
	usable := t.copy == t.replica && t.replica.fault() == nil
	t.mu.Unlock()
	if err != nil || t.ctx.Err() != nil || !usable || !t.schedules(state) {
		t.end()
		return errTermOver
	}
	return nil
}

// stored tells the scheduler about writes that the mirror has applied. The caller must hold t.mu.
func (t *term) stored(writes []storage.ProcessWrite) {
	for _, w := range writes {
		p := w.Process
		if turns, ok := t.calling[w.ID]; ok && p != nil && turns == p.Turns {
			continue // a report
		}
		if delete(t.calling, w.ID); p == nil {
			t.scheduler.Ended(w.ID)
			continue
		}
		if p.IsOutside() {
			t.calling[w.ID] = p.Turns
		}
		t.scheduler.Stored(p)
	}
}

// failing tells all gateways about an outside call that has no outcome, for their lists of processes.
func (t *term) failing(a process.Attempts) {
	_ = feed.AppendAttempts(t.o.Feed, a) // the next attempt tells it again
}

// Due implements [process.Store]. It leaves out the processes whose turns are running.
func (t *term) Due(now time.Time, limit int) (list []*process.Process, next time.Time, err error) {
	if t.o.Clock != nil { // Advance must see all that has happened
		if err := t.catchUp(); err != nil {
			return nil, next, err
		}
		return t.replica.db.Due(now, limit)
	}
	due, next, err := t.replica.db.Due(now, min(limit, maxTurns))
	if err != nil {
		t.end()
		return nil, next, err
	}
	t.guard.Lock()
	defer t.guard.Unlock()
	for _, p := range due {
		if t.asked[p.ID] == 0 {
			list = append(list, p)
		}
	}
	if !next.After(now) { // the end of a turn wakes the scheduler
		next = time.Time{}
	}
	return list, next, nil
}

// catchUp waits until the mirror has all turns that were answered.
func (t *term) catchUp() error {
	ctx, cancel := context.WithTimeout(t.ctx, t.o.Timeout)
	defer cancel()
	_, err := t.caughtUp(ctx)
	return err
}

// Process implements [process.Store]. The scheduler calls it before each attempt of an outside call, so this is where the lease is checked.
func (t *term) Process(id uint64) (*process.Process, error) {
	if err := t.check(); err != nil {
		return nil, err
	}
	p, err := t.replica.db.Process(id)
	if fail := (*sfc.Error)(nil); err != nil && (!errors.As(err, &fail) || fail.Code != "NotFound") {
		t.end() // the next term takes the call up again
	}
	if err != nil {
		return nil, err
	}
	if err := t.replica.db.Adopt(p); err != nil { // its arguments must not reach the function
		t.launch(p)
		return nil, err
	}
	return p, nil
}

// Listener implements [process.ListenerStore].
func (t *term) Listener(token string) (*process.Process, error) {
	p, err := t.replica.db.Listener(token)
	if err != nil {
		t.end()
	}
	return p, err
}

// Run implements [process.Store]. Under a real clock it only starts the turns, which run concurrently.
func (t *term) Run(list []*process.Process) error {
	if t.o.Clock == nil {
		for _, p := range list {
			t.launch(p)
		}
		return nil
	}
	for _, p := range list {
		for end := time.Now().Add(t.o.Timeout); ; feed.Sleep(t.ctx, feed.Lease/20) {
			fail := t.askForTurn(p)
			if fail == nil || fail.Code == txn.Stale && t.hasChanged(p) {
				break
			}
			if time.Now().After(end) || t.ctx.Err() != nil {
				return execution.Errorf("Unavailable", "process %d cannot go on: %s", p.ID, fail.Message)
			}
		}
	}
	return t.catchUp()
}

// launch asks for a turn of p in the background, again and again, until the mirror shows that p has changed.
func (t *term) launch(p *process.Process) {
	t.guard.Lock()
	defer t.guard.Unlock()
	if t.ctx.Err() != nil {
		return
	}
	t.asked[p.ID]++
	t.turns.Go(func() {
		const longest = 5 * time.Second
		for pause := longest / 64; t.check() == nil; pause = min(2*pause, longest) {
			if fail := t.askForTurn(p); fail == nil || fail.Code == txn.Stale {
				pause = longest
			} else if pause == longest {
				t.often.Do(func() {
					t.o.Log.Warn("a process cannot go on yet", "process", p.ID, "function", p.Function, "error", fail)
				})
				if fail.Code == txn.OtherVersion {
					t.abstain()
				}
			}
			if t.awaitChange(p, pause) {
				break
			}
		}
		t.guard.Lock()
		defer t.guard.Unlock()
		if t.asked[p.ID]--; t.asked[p.ID] == 0 {
			delete(t.asked, p.ID)
		}
		t.scheduler.Wake()
	})
}

// askForTurn asks the engine once for a turn of p. If the program cannot let p go on, the process fails instead.
func (t *term) askForTurn(p *process.Process) *sfc.Error {
	next := *p
	kind, err := txn.Turn, t.replica.db.Adopt(&next)
	if errors.Is(err, storage.ErrNewer) {
		return execution.Errorf(txn.OtherVersion, "%v: upgrade this gateway", err)
	}
	if errors.Is(err, storage.ErrPrograms) {
		t.end()
		return execution.Errorf("Unavailable", "%v", err)
	}
	if err != nil {
		kind, next.Failure = txn.Replace, &sfc.Error{Code: "Unavailable", Message: "it comes from another version of the program: " + err.Error(), Method: p.Function}
		next.Answer, next.Fault, next.Refused = nil, nil, nil
		next.Answers, next.Woken, next.WokenAt, next.Calls, next.Tokens = nil, nil, nil, nil, nil
	} else if next.Answer != nil && sizeOf(&next) > txn.MaxProcess { // no request can carry it
		next.Answer, next.Fault = nil, runner.TooLong(p.Waits, t.o.Limits)
	} else if n := len(next.Answers); n > 0 && sizeOf(&next) > txn.MaxProcess { // only the last answer can be that long
		next.Answers = append(next.Answers[:n-1:n-1], runner.CallAnswer{Number: next.Answers[n-1].Number, Fault: runner.TooLong(p.Waits, t.o.Limits)})
	}
	return t.replaceProcess(t.ctx, kind, p, &next)
}

// sizeOf estimates the length of p in JSON.
func sizeOf(p *process.Process) int {
	size := len(p.Arguments) + len(p.Stack) + len(p.Call) + len(p.Answer)
	for _, c := range p.Calls {
		size += len(c.Arguments)
	}
	for _, a := range p.Answers {
		size += len(a.Results)
	}
	return size * 4 / 3
}

// replaceProcess sends a request of kind Turn or Replace.
func (m *Mirror) replaceProcess(ctx context.Context, kind txn.Kind, before, after *process.Process) *sfc.Error {
	_, fail := m.o.Ask(ctx, txn.Request{ID: api.NewID(time.Now()), Kind: kind, Key: before.Address, Revision: txn.Revision(before), Process: after})
	return fail
}

// hasChanged reports whether the mirror has another revision of p, or none.
func (t *term) hasChanged(p *process.Process) bool {
	now, err := t.replica.db.ProcessAt(p.Address)
	return err != nil || txn.Revision(now) != txn.Revision(p)
}

// awaitChange waits until p has changed, but at most for the given time. It reports whether p has.
func (t *term) awaitChange(p *process.Process, d time.Duration) bool {
	for late := time.After(d); ; {
		t.mu.Lock()
		advanced := t.advanced
		t.mu.Unlock()
		if t.hasChanged(p) {
			return true
		}
		select {
		case <-advanced:
		case <-late:
			return false
		case <-t.ctx.Done():
			return false
		}
	}
}
