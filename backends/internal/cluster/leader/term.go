// This file runs the scheduler of processes on the leader's replica.
//
// The replica only has committed transactions, so the intent of an outside call is durable before the call is made. It may lag, so the scheduler may ask
// for a turn that has already run. The engine refuses that.

package leader

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// A term is a period in which this gateway schedules processes from one replica. It implements [process.Store].
type term struct {
	o         Options
	often     *rate.Sometimes
	ctx       context.Context
	end       context.CancelFunc
	db        *storage.Engine
	replica   Replica
	scheduler *process.Scheduler
	turns     sync.WaitGroup
	storing   atomic.Int64      // see Storing
	calling   map[uint64]uint64 // by process: the CallTurn of the one whose outside call the scheduler knows; guarded by Leader.mu

	mu     sync.Mutex
	asked  map[uint64]*asked // by process
	wakes  wakes
	window window
	due    int // running turns of processes that were due; they count towards the window

	taken takenWakes
}

// asked describes the turns of one process that the engine was asked to run, and whose results have
// not reached the replica yet.
type asked struct {
	turns   int
	changed chan struct{} // closed and replaced when the replica has stored the process
}

// takeOver passes the outside calls that are already waiting to the scheduler; see [Leader.Serve]. The caller must hold Leader.mu.
func (t *term) takeOver(fenced time.Time) error {
	t.scheduler.Wake()
	each := func(ctx context.Context, f func(*process.Process)) error {
		return t.db.EachOutside(ctx, func(p *process.Process) {
			t.calling[p.ID] = p.CallTurn()
			f(p)
		})
	}
	_, err := t.scheduler.TakeOver(t.ctx, each, func(_ string, timeout time.Duration) time.Time { return fenced.Add(timeout) })
	return err
}

var errTermOver = execution.Errorf("Unavailable", "this gateway does not schedule processes at present")

// check returns nil if the term continues, and otherwise ends it.
func (t *term) check() error {
	if t.replica.Check(t.ctx) != nil || t.ctx.Err() != nil {
		t.end()
		return errTermOver
	}
	return nil
}

// stored tells the scheduler about writes that the replica has applied. The caller must hold Leader.mu.
func (t *term) stored(writes []storage.ProcessWrite) {
	for _, w := range writes {
		t.announce(w.ID)
		p := w.Process
		if turns, ok := t.calling[w.ID]; ok && p != nil && turns == p.CallTurn() && (p.Call != nil || p.Moves == 0) {
			continue // a report or a move; after a move, goroutines may need their turn again
		}
		if delete(t.calling, w.ID); p == nil {
			t.scheduler.Ended(w.ID)
			continue
		}
		if p.IsOutside() {
			t.calling[w.ID] = p.CallTurn()
		}
		t.scheduler.Stored(p)
	}
}

// announce tells the running turns of a process that the replica has stored the process.
func (t *term) announce(id uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.wakes.sent, id)
	if a := t.asked[id]; a != nil {
		close(a.changed)
		a.changed = make(chan struct{})
	}
}

// Due implements [process.Store]. It omits the processes whose turns are running, and limits the
// result so that it fits into the [window] together with the running turns of due processes.
func (t *term) Due(now time.Time, limit int) (list []*process.Process, next time.Time, err error) {
	if t.o.Clock != nil { // Advance must see all that has happened
		if err := t.catchUp(); err != nil {
			return nil, next, err
		}
		return t.db.Due(now, limit)
	}
	t.mu.Lock()
	running, most := t.due, t.window.size(time.Now(), t.o.Turns)
	t.mu.Unlock()
	isBusy := func(id uint64) bool {
		t.mu.Lock()
		defer t.mu.Unlock()
		return t.asked[id] != nil || t.isAway(id)
	}
	isFull := func(length int) bool { return length == limit || running+length >= most }
	t.taken.arriving.Lock()
	taken, until := t.taken.show(most, now)
	list, next, err = storage.ForMirror(t.db).DueExcept(until, isBusy, isFull)
	t.taken.arriving.Unlock()
	if err == nil {
		list, err = t.sendWakes(list)
	}
	if err != nil {
		t.end()
		return nil, next, err
	}
	if !next.After(now) { // the end of a turn wakes the scheduler
		next = time.Time{}
	}
	return append(list, taken...), next, nil
}

// catchUp waits until the replica has all turns that were answered.
func (t *term) catchUp() error {
	ctx, cancel := context.WithTimeout(t.ctx, t.o.Timeout)
	defer cancel()
	return t.replica.CatchUp(ctx)
}

// Process implements [process.Store]. The scheduler calls it before each attempt of an outside call, so this is where the lease is checked.
func (t *term) Process(id uint64) (*process.Process, error) {
	if err := t.check(); err != nil {
		return nil, err
	}
	p, err := t.db.Process(id)
	if fail := (*sfc.Error)(nil); err != nil && (!errors.As(err, &fail) || fail.Code != "NotFound") {
		t.end() // the next term takes the call up again
	}
	if err != nil {
		return nil, err
	}
	if err := t.db.Adopt(p); err != nil { // its arguments must not reach the function
		t.launch(p)
		return nil, err
	}
	return p, nil
}

// Query implements [process.QueryStore].
func (t *term) Query(ctx context.Context, selections ...execution.Selection) (*execution.Snapshot, error) {
	return t.o.Query(ctx, selections...)
}

// Listener implements [process.ListenerStore].
func (t *term) Listener(token string) (*process.Process, error) {
	p, err := t.db.Listener(token)
	if err != nil {
		t.end()
	}
	return p, err
}

// Run implements [process.Store]. Under a real clock it only starts the turns, which run concurrently.
func (t *term) Run(list []*process.Process) error {
	if t.o.Clock == nil {
		for _, p := range list {
			// The scheduler runs a wake itself only when the wake has no listener any more.
			if isTaken(p) {
				t.taken.forget(p)
			} else {
				t.launch(p)
			}
		}
		return nil
	}
	for _, p := range list {
		for end := time.Now().Add(t.o.Timeout); ; feed.Sleep(t.ctx, feed.Lease/20) {
			fail := t.askForTurn(p)
			if fail == nil {
				break
			}
			if fail.Code == txn.Stale && t.hasChanged(p) {
				if p = t.afterMove(p); p == nil {
					break
				}
			}
			if time.Now().After(end) || t.ctx.Err() != nil {
				return execution.Errorf("Unavailable", "process %d cannot go on: %s", p.ID, fail.Message)
			}
		}
	}
	return t.catchUp()
}

// Storing reports whether the replica lacks a turn that has the result of a call in Process.Call. [process.Scheduler.Drain] waits for those.
func (t *term) Storing() bool { return t.storing.Load() > 0 }

// launch asks for a turn of p in the background, again and again, until the replica shows that p has changed.
func (t *term) launch(p *process.Process) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ctx.Err() != nil {
		return
	}
	a := t.asked[p.ID]
	if a == nil {
		a = &asked{changed: make(chan struct{})}
		t.asked[p.ID] = a
	}
	a.turns++
	isDue := p.IsDue() && !p.Due.After(time.Now())
	if isDue {
		t.due++
	}
	if p.Call != nil {
		t.storing.Add(1)
	}
	t.turns.Go(func() {
		if p.Call != nil {
			defer t.storing.Add(-1)
		}
		const longest = 5 * time.Second
		for pause := longest / 64; t.check() == nil; pause = min(2*pause, longest) {
			if fail := t.askForTurn(p); fail == nil || fail.Code == txn.Stale {
				pause = longest
			} else if pause == longest {
				t.often.Do(func() {
					t.o.Outside.Log.Warn("a process cannot go on yet", "process", p.ID, "function", p.Function, "error", fail)
				})
				if fail.Code == txn.OtherVersion {
					t.o.OtherVersion()
				}
			}
			if !t.awaitChange(a, p, pause) {
				continue
			}
			moved := t.afterMove(p)
			if moved == nil {
				break
			}
			p = moved
		}
		t.mu.Lock()
		defer t.mu.Unlock()
		t.window.count(time.Now())
		if isDue {
			t.due--
		}
		if a.turns--; a.turns == 0 {
			delete(t.asked, p.ID)
		}
		t.scheduler.Wake()
	})
}

// afterMove returns the present revision of p with the outcome of its outside call, if a move has overtaken the turn for that. Otherwise it returns nil.
func (t *term) afterMove(p *process.Process) *process.Process {
	if p.Answer == nil && p.Fault == nil && p.Refused == nil && !p.CountOnly || p.Call == nil {
		return nil
	}
	now, err := t.db.ProcessAt(p.Address)
	if err != nil || now == nil || now.Moves == p.Moves || now.CallTurn() != p.CallTurn() {
		return nil
	}
	now.Answer, now.Fault, now.Refused, now.Failed, now.CountOnly = p.Answer, p.Fault, p.Refused, p.Failed, p.CountOnly
	now.Track.Outcomes = p.Track.Outcomes
	return now
}

// askForTurn asks the engine once for a turn of p. If the program cannot let p go on, the process fails instead.
func (t *term) askForTurn(p *process.Process) *sfc.Error {
	next := *p
	next.Track.On, next.Track.ID = t.o.History, p.ID
	next.Patient = t.o.Clock == nil // an attempt can begin between the legs of any turn
	kind, err := txn.Turn, t.db.Adopt(&next)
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
	} else if next.CountOnly {
		kind = txn.Replace
	} else if next.Answer != nil && sizeOf(&next) > txn.MaxProcess { // no request can carry it
		next.Answer, next.Fault = nil, runner.TooLong(p.Waits, t.o.Limits)
	} else if n := len(next.Answers); n > 0 && sizeOf(&next) > txn.MaxProcess { // only the last answer can be that long
		next.Answers = append(next.Answers[:n-1:n-1], runner.CallAnswer{Number: next.Answers[n-1].Number, Fault: runner.TooLong(p.Waits, t.o.Limits)})
	}
	_, fail := t.o.Ask(t.ctx, Request(kind, p, &next))
	return fail
}

// sizeOf estimates the length of p in JSON.
func sizeOf(p *process.Process) int {
	size := len(p.Arguments) + len(p.Stack) + len(p.Call) + len(p.Answer) + len(p.Track.History)
	for _, c := range p.Calls {
		size += len(c.Arguments) + len(c.Failed.Last)
	}
	for _, a := range p.Answers {
		size += len(a.Results)
	}
	return size * 4 / 3
}

// hasChanged reports whether the replica has another revision of p, or none.
func (t *term) hasChanged(p *process.Process) bool {
	now, err := t.db.ProcessAt(p.Address)
	return err != nil || txn.Revision(now) != txn.Revision(p)
}

// awaitChange waits until p has changed, but at most for the given time. It reports whether p has.
func (t *term) awaitChange(a *asked, p *process.Process, d time.Duration) bool {
	for late := time.After(d); ; {
		t.mu.Lock()
		changed := a.changed
		t.mu.Unlock()
		if t.hasChanged(p) {
			return true
		}
		select {
		case <-changed:
		case <-late:
			return false
		case <-t.ctx.Done():
			return false
		}
	}
}
