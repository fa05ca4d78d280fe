// This file opens a mirror, and serves reads from it.

// Package mirror keeps a copy of a deployment's entities, recorded answers and processes in a gateway. The copy is a data folder of the storage
// engine, which therefore answers queries and makes backups as it does on the target native.
//
//	follow.go     reads the feed, and applies whole transactions in their serial order
//	snapshot.go   starts a mirror from a snapshot, writes snapshots, and deletes the beginning of the feed
//	rebuild.go    asks the engine for states: to check them, and to rebuild a mirror that has a gap
//	restore.go    loads a backup into the engine
//	lead.go       decides when this gateway schedules processes
//	process.go    lists and changes them for operators
//	programs.go   knows the versions that have written them
//	erase.go      erases what remains of deleted entities
//	archive.go    decides when the mirror is archived
//	collect.go    deletes the records of unreachable signals
//
// A read first takes a barrier in the feed, and waits until every transaction with a part before it is applied. The root of a
// transaction emits its part no later than the answer, so the read sees every request that was answered before it began.
package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/backends/internal/cluster/leader"
	"github.com/stateful-entities/sfc/backends/internal/collect"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/rollback"
	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// Options configure a [Mirror].
type Options struct {
	AcceptLoss string // as in [storage.Options]; it counts for [Mirror.CheckFolder] and for restores

	Dir     string // for the data folder and temporary folders
	Program *runner.Program
	IR      []byte
	Limits  runner.Limits
	Horizon time.Duration // for which answers stay recorded
	Timeout time.Duration // for which operations on processes wait; default 30 seconds

	Processes bool // whether the program starts any
	History   bool // whether they record their steps
	Turns     int  // see [leader.Options]
	Outside   []execution.Outside
	Clock     *execution.Clock // nil unless the clock is virtual

	Control *feed.Control
	Feed    feed.Log
	// Snapshots is nil if no other mirror can read the feed. Then the feed is deleted as soon as it is applied.
	Snapshots feed.Log
	// SnapshotAfter is the least length of the feed between two snapshots, in bytes; default 64 MiB.
	SnapshotAfter int64
	// Lossy says that Kafka may abort a transaction whose effects the engine keeps. Flink does not notice that.
	Lossy bool
	// Ask sends a request to the engine, and returns its answer.
	Ask func(context.Context, txn.Request) (txn.Answer, *sfc.Error)
	// Erased, unless nil, is called when the mirror has stored a part of an erasure. It must not block.
	Erased   func()
	Archiver *archiver.Archiver // may be nil
	Log      *slog.Logger
}

// A Mirror follows the feed of a deployment. It is safe for concurrent use.
type Mirror struct {
	execution.Changes

	o        Options
	types    map[string]*runner.EntityType // by name
	jitter   float64                       // in [0, 1)
	hurry    chan struct{}                 // contains a token if a read waits
	working  sync.Mutex                    // locked while a snapshot is written, the mirror is rebuilt, or a backup is restored
	applied  atomic.Int64                  // number of transactions
	held     atomic.Bool                   // see Hold
	metrics  *process.Metrics
	waiters  tracker.Waiters
	attempts attempts
	election *leader.Election
	leader   *leader.Leader
	left     context.Context // ends Schedule
	leave    context.CancelFunc

	collector *collect.Collector

	deploying bool // see CheckUpgrade

	mu       sync.Mutex
	copy     *replica      // nil unless the data folder is open
	owned    bool          // Rebuild or Restore decides which replica is open
	problem  error         // why the mirror does not advance
	advanced chan struct{} // closed and replaced when one of these has changed
}

// New returns a mirror. It follows the feed during [Mirror.Run].
func New(o Options) *Mirror {
	if o.SnapshotAfter == 0 {
		o.SnapshotAfter = 64 << 20
	}
	m := &Mirror{o: o, types: map[string]*runner.EntityType{}, jitter: rand.Float64(), hurry: make(chan struct{}, 1), advanced: make(chan struct{})}
	m.o.Timeout = cmp.Or(o.Timeout, 30*time.Second)
	m.attempts.of = map[uint64][]process.Attempts{}
	m.metrics = process.NewMetrics(m.countProcesses, m.now, o.Outside)
	m.election = leader.NewElection(o.Control, process.LongestTimeout(o.Outside))
	m.left, m.leave = context.WithCancel(context.Background())
	m.leader = leader.New(m.leaderOptions())
	m.collector = collect.New(o.Program, &signalStore{m: m}, o.Clock, o.Log)
	for _, ty := range o.Program.Types {
		m.types[ty.Name] = ty
	}
	return m
}

// storageOptions returns the options for data folders. Their history is as long as that of the engine.
func (m *Mirror) storageOptions() storage.Options {
	return storage.Options{
		Limits: m.o.Limits, Horizon: m.o.Horizon, HistoryCount: math.MaxUint64, Hold: true, Passive: true, VirtualClock: m.o.Clock, Cache: 1, Queue: 1, Blocks: 32 << 20, Log: m.o.Log,
		AcceptLoss: rollback.Any,
	}
}

// announce wakes the reads that wait. The caller must hold m.mu.
func (m *Mirror) announce() {
	close(m.advanced)
	m.advanced = make(chan struct{})
}

// ErrNoFeed is the error for reads in a deployment without a feed.
var ErrNoFeed error = execution.Errorf("Unimplemented", "this deployment keeps no feed, so it has no queries, backups or processes: `sfc cluster mirror` starts one")

// gapError returns the error for reads of a mirror that has a gap.
func gapError(why string) error {
	return execution.Errorf("Unavailable", "the mirror has a gap (%s): run `sfc cluster mirror`", why)
}

// Read calls f with a data folder that contains every request which was answered before the call, and only whole transactions. If
// Read returns an error, the results of f must not be used.
func (m *Mirror) Read(ctx context.Context, f func(*storage.Engine) error) error {
	state, err := m.o.Control.Get(ctx)
	if err == nil && m.Status().Problem != nil { // another gateway may just have solved it
		state, err = m.o.Control.Read(ctx)
	}
	switch {
	case err != nil:
		return err
	case state.Loading():
		return state.Refusal(false)
	case state.Epoch() == 0:
		return ErrNoFeed
	}
	r, err := m.caughtUp(ctx)
	if err != nil {
		return err
	}
	err = f(r.db)
	m.mu.Lock()
	defer m.mu.Unlock()
	if gap := r.fault(); gap != nil { // f may have seen what the replica has applied since
		return gap
	}
	return err
}

// caughtUp returns the replica of the current epoch, once it contains every request that was answered before the call.
func (m *Mirror) caughtUp(ctx context.Context) (*replica, error) {
	if m.o.Control.Epoch() == 0 {
		return nil, ErrNoFeed
	}
	return m.await(ctx, func(r *replica) (bool, error) {
		now := m.o.Control.Last()
		if r.Epoch != now.Epoch() && now.Snapshot.Epoch == now.Epoch() {
			return false, nil // the snapshot is about to replace it
		}
		return r.Epoch == now.Epoch(), r.fault()
	})
}

// await takes a barrier, and waits until there is a replica that has passed it, and for which usable returns true. It returns the first
// error of usable.
func (m *Mirror) await(ctx context.Context, usable func(*replica) (bool, error)) (*replica, error) {
	barrier, err := m.o.Feed.Barrier()
	if err != nil {
		return nil, err
	}
	for {
		select {
		case m.hurry <- struct{}{}:
		default:
		}
		m.mu.Lock()
		r, advanced, ok, why := m.copy, m.advanced, false, m.problem
		if r != nil {
			if ok, err = usable(r); ok && why == nil {
				why = r.waitsFor(barrier)
			}
		}
		m.mu.Unlock()
		if err != nil || ok && why == nil {
			return r, err
		}
		select {
		case <-advanced:
		case <-ctx.Done():
			if why == nil {
				why = errors.New("it is loading a snapshot")
			}
			return nil, execution.Errorf("Unavailable", "the mirror has not caught up in time: %v", why)
		}
	}
}

// A Status describes a mirror.
type Status struct {
	Problem error // why it answers no reads, or nil
	Lag     int64 // number of records in the feed that it has not read, as far as it knows
	Applied int64 // number of transactions that this process has applied
}

// Status returns the status of the mirror.
func (m *Mirror) Status() Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	s, r := Status{Problem: m.problem, Applied: m.applied.Load()}, m.copy
	switch {
	case m.o.Control.Epoch() == 0:
		s.Problem = ErrNoFeed
	case r != nil && r.fault() != nil:
		s.Problem = r.fault()
	case r == nil && s.Problem == nil:
		s.Problem = errors.New("the mirror is starting")
	}
	if r != nil {
		s.Lag = max(0, r.end-r.from)
	}
	return s
}

// Run follows the feed until ctx ends, applies what the feed has by then, and closes the data folder. It logs problems, and tries again.
func (m *Mirror) Run(ctx context.Context) error {
	scratch.Clean(m.o.Dir, scratch.SnapshotPrefix)
	var chores sync.WaitGroup
	chores.Go(func() { m.every(ctx, 200*time.Millisecond, m.check) })
	chores.Go(func() { m.every(ctx, time.Second, m.shorten) })
	chores.Go(func() { m.every(ctx, time.Second, m.sweep) })
	chores.Go(func() {
		m.every(ctx, time.Second, func(context.Context) error {
			if s := m.Status(); s.Problem != nil || s.Lag > 0 { // subscribers then poll the engine
				m.AllChanged()
			}
			return nil
		})
	})
	var logged string
	for ctx.Err() == nil {
		err := m.step(ctx)
		m.mu.Lock()
		m.problem = err
		m.announce()
		m.mu.Unlock()
		if err == nil || ctx.Err() != nil {
			continue
		}
		if err.Error() != logged {
			logged = err.Error()
			m.o.Log.Warn("the mirror does not advance", "reason", err)
		}
		feed.Sleep(ctx, 250*time.Millisecond)
	}
	chores.Wait()
	m.drain()
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.replace(nil)
}

// every calls f at intervals until ctx ends, and logs its errors.
func (m *Mirror) every(ctx context.Context, d time.Duration, f func(context.Context) error) {
	for feed.Sleep(ctx, d); ctx.Err() == nil; feed.Sleep(ctx, d) {
		if err := f(ctx); err != nil && ctx.Err() == nil {
			m.o.Log.Warn("the mirror will try again", "error", err)
			feed.Sleep(ctx, 5*time.Second)
		}
	}
}

// current returns the open replica, or nil.
func (m *Mirror) current() *replica {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.copy
}

// replace closes the open replica, if any, and makes r the open one. The caller must hold m.mu.
func (m *Mirror) replace(r *replica) (err error) {
	if m.copy != nil {
		if err = m.copy.db.Close(); err != nil {
			err = fmt.Errorf("closing the mirror: %w", err)
		}
	}
	m.copy = r
	m.announce()
	return err
}
