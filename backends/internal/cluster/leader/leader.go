// This file begins and ends the terms of a leader.

// Package leader elects one of several servers ([Election]), and lets it schedule the processes in a copy of an engine's data ([Leader]).
// Each works without the other.
package leader

import (
	"cmp"
	"context"
	"encoding/json"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// A Replica is a passive data folder that follows an engine, with the right to schedule its processes. No lock of this package is held
// during a call of its methods.
type Replica interface {
	// Check returns an error if the folder cannot be used any more, or this server may not schedule. It waits while that is unknown.
	Check(context.Context) error
	// CatchUp waits until the folder has all requests that were answered before the call.
	CatchUp(context.Context) error
}

// Options configure a [Leader].
type Options struct {
	Outside process.Outside
	Limits  runner.Limits
	Turns   int              // maximum concurrent turns of due processes; 0 means the default
	History bool             // whether processes record their steps
	Clock   *execution.Clock // nil unless the clock is virtual
	Timeout time.Duration    // for which a turn is awaited under a virtual clock
	// Ask sends a request to the engine, and returns its answer.
	Ask func(context.Context, txn.Request) (txn.Answer, *sfc.Error)
	// OtherVersion is called while turns fail because the engine has another version of the program.
	OtherVersion func()
	// Query answers a query of a process, in the same way as a query of a client.
	Query func(context.Context, ...execution.Selection) (*execution.Snapshot, error)
	Peers Peers
}

// A Leader schedules processes, in one term at a time. It is safe for concurrent use.
type Leader struct {
	o     Options
	often rate.Sometimes // limits warnings

	wakeName []byte // name of the program's wake function, as JSON; nil if it has none

	// mu orders updates and the beginning of a term. So a term learns of each write once: from the folder, or from Apply.
	mu      sync.Mutex
	term    *term         // nil between terms
	begun   chan struct{} // closed and replaced when a term begins
	drained bool          // later terms end at once
}

// New returns a leader. It schedules during [Leader.Serve].
func New(o Options) *Leader {
	o.Outside.StoresAttempts, o.Outside.Limits = true, o.Limits
	o.Turns = cmp.Or(o.Turns, option.Turns.Default)
	l := &Leader{o: o, often: rate.Sometimes{Interval: 10 * time.Second}, begun: make(chan struct{})}
	if fn := wakeFunc(o.Outside.Program); fn != nil {
		l.wakeName, _ = json.Marshal(fn.Name) // It never fails for a string.
	}
	return l
}

// Serve runs a term on db, the database of r, until ctx ends or r fails its check. r must have caught up: an old copy would repeat calls
// that have long had their outcomes. An outside call that is already waiting is not made until its timeout has passed since [Election.Fenced].
func (l *Leader) Serve(ctx context.Context, db *storage.Engine, r Replica, fenced time.Time) {
	t := &term{o: l.o, often: &l.often, db: db, replica: r, asked: map[uint64]*asked{}, calling: map[uint64]uint64{}}
	t.wakes = wakes{sent: map[uint64]*sentWake{}, arrived: make(chan struct{}, 1)}
	l.mu.Lock()
	if err := t.takeStored(); err != nil {
		l.mu.Unlock()
		l.often.Do(func() { l.o.Outside.Log.Warn("the processes cannot be scheduled yet", "error", err) })
		return
	}
	t.ctx, t.end = context.WithCancel(ctx)
	now := time.Now
	if l.o.Clock != nil {
		now = l.o.Clock.Now
	}
	t.mu.Lock() // the scheduler launches turns at once, and they use t.scheduler
	t.scheduler = process.Start(t, now, l.o.Outside, l.o.Clock != nil)
	t.turns.Go(t.offerWakes)
	t.mu.Unlock()

	if l.drained {
		t.end()
	}
	close(l.begun)
	l.term, l.begun = t, make(chan struct{})
	err := t.takeOver(fenced)
	l.mu.Unlock()
	for err == nil && t.check() == nil {
		feed.Sleep(t.ctx, feed.Lease/10)
	}
	l.mu.Lock()
	l.term = nil
	l.mu.Unlock()

	t.mu.Lock() // no turn is launched from here on
	t.end()
	t.mu.Unlock()
	t.scheduler.Close()
	t.turns.Wait()
}

// Drain lets the outside calls of the present term finish; see [process.Scheduler.Drain]. No later term makes any.
func (l *Leader) Drain(ctx context.Context) {
	l.mu.Lock()
	t := l.term
	l.drained = true
	l.mu.Unlock()
	if t != nil {
		t.scheduler.Drain(ctx)
	}
}

// Hasten calls [process.Scheduler.Hasten] if there is a term.
func (l *Leader) Hasten(ctx context.Context, id uint64) error {
	l.mu.Lock()
	t := l.term
	l.mu.Unlock()
	if t == nil {
		return nil
	}
	return t.scheduler.Hasten(ctx, id)
}

// Apply stores an update in db, and tells the term on db about it, if there is one. All updates of a usable replica must go through Apply.
func (l *Leader) Apply(db *storage.Engine, u storage.Update) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.term == nil || l.term.db != db {
		return db.Apply(u)
	}
	err := l.term.apply(u)
	if err == nil {
		l.term.stored(u.Processes)
	}
	return err
}

// Scheduler waits for a term, and returns its scheduler.
func (l *Leader) Scheduler(ctx context.Context) (*process.Scheduler, error) {
	for {
		l.mu.Lock()
		t, begun := l.term, l.begun
		l.mu.Unlock()
		if t != nil {
			return t.scheduler, nil
		}
		select {
		case <-begun:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// Request returns a request of kind Turn or Replace. The engine accepts it only while it has the revision before.
func Request(kind txn.Kind, before, after *process.Process) txn.Request {
	return txn.Request{ID: api.NewID(time.Now()), Kind: kind, Key: before.Address, Revision: txn.Revision(before), Process: after}
}
