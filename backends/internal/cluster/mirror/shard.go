// This file runs a gateway's replica of one shard, and waits for it.

package mirror

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/backends/internal/cluster/leader"
	"github.com/stateful-entities/sfc/backends/internal/collect"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A shard follows the feed for one shard of the mirror.
type shard struct {
	execution.Changes

	m        *Mirror
	o        *Options
	number   int
	dir      string // contains the data folder
	log      *slog.Logger
	archiver *archiver.Archiver // may be nil

	jitter float64       // in [0, 1)
	hurry  chan struct{} // contains a token if a read waits
	// working is locked while a snapshot is written, the shard is rebuilt, or a backup is restored.
	working sync.Mutex
	applied atomic.Int64 // number of transactions
	foreign atomic.Int64 // number of writes to other shards
	// kept is the offset of the first record of the feed that the shard needs. It is only used if
	// there are no other gateways.
	kept     atomic.Int64
	metrics  *process.Metrics
	waiters  tracker.Waiters
	attempts attempts
	election *leader.Election
	leader   *leader.Leader
	left     context.Context // canceled by leave, to make schedule return
	leave    context.CancelFunc

	collector *collect.Collector
	answers   answers
	builder   builder

	mu       sync.Mutex
	copy     *replica      // nil unless the data folder is open
	owned    bool          // a rebuild or a restore decides which replica is open
	problem  error         // why the replica does not advance
	advanced chan struct{} // closed and replaced when a field above, under mu, changes
}

func newShard(m *Mirror, number int) *shard {
	o := &m.o
	s := &shard{
		m: m, o: o, number: number, dir: o.Dir, log: o.Log, archiver: o.Archivers[number],
		jitter: rand.Float64(), hurry: make(chan struct{}, 1), advanced: make(chan struct{}),
	}
	if o.Shards > 1 {
		s.dir, s.log = filepath.Join(o.Dir, backup.ShardName(number, o.Shards)), o.Log.With("shard", number)
	}
	s.attempts.of = map[uint64][]process.Attempts{}
	s.answers.heavy, s.answers.warning.Interval = make(chan struct{}, maxHeavy), 10*time.Second
	s.metrics = process.NewMetrics(s.countProcesses, m.now, o.Outside)
	s.election = leader.NewElection(o.Control, number, process.LongestTimeout(o.Outside))
	s.left, s.leave = context.WithCancel(context.Background())
	s.leader = leader.New(s.leaderOptions())
	s.collector = s.newCollector()
	return s
}

// announce wakes the reads that wait. The caller must hold s.mu.
func (s *shard) announce() {
	close(s.advanced)
	s.advanced = make(chan struct{})
}

// hasten ends the pause between two batches.
func (s *shard) hasten() {
	select {
	case s.hurry <- struct{}{}:
	default:
	}
}

// read calls f with a data folder that contains every request that was answered before the call,
// and only whole transactions. The folder may advance while f runs, so what f sees need not be
// consistent with other shards. If read returns an error, the results of f must not be used.
func (s *shard) read(ctx context.Context, f func(*storage.Engine) error) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	if err := s.m.admit(ctx); err != nil {
		return err
	}
	r, err := s.caughtUp(ctx)
	if err != nil {
		return err
	}
	err = f(r.db)
	s.mu.Lock()
	defer s.mu.Unlock()
	// If a gap has appeared meanwhile, f may have seen data from after the gap.
	if gap := r.fault(); gap != nil {
		return gap
	}
	return err
}

// caughtUp returns the replica of the current epoch, once it contains every request that was
// answered before the call.
func (s *shard) caughtUp(ctx context.Context) (*replica, error) {
	if s.o.Control.Epoch() == 0 {
		return nil, ErrNoFeed
	}
	return s.await(ctx, s.isCurrent)
}

// isCurrent reports whether a replica is of the current epoch. It returns the replica's fault,
// unless a snapshot is about to replace the replica. The caller must hold s.mu.
func (s *shard) isCurrent(r *replica) (bool, error) {
	now := s.o.Control.Last()
	if s.isOutdated(r, now) {
		return false, nil
	}
	return r.Epoch == now.Epoch(), r.fault()
}

// isOutdated reports whether the shard has a snapshot of a later epoch than that of r.
func (s *shard) isOutdated(r *replica, state *feed.State) bool {
	return r.Epoch != state.Epoch() && state.Of(s.number).Snapshot.Epoch == state.Epoch()
}

// await takes a barrier, and calls reach.
func (s *shard) await(ctx context.Context, usable func(*replica) (bool, error)) (*replica, error) {
	barrier, err := s.o.Feed.Barrier()
	if err != nil {
		return nil, err
	}
	return s.reach(ctx, barrier, usable)
}

// reach waits until the open replica has passed the given barrier, and usable returns true for it.
// If usable returns an error, reach returns that error at once.
func (s *shard) reach(ctx context.Context, barrier int64, usable func(*replica) (bool, error)) (_ *replica, err error) {
	for {
		s.mu.Lock()
		r, advanced, ok, why := s.copy, s.advanced, false, s.problem
		if r != nil {
			if ok, err = usable(r); ok && why == nil {
				why = r.waitsFor(barrier)
			}
		}
		s.mu.Unlock()
		if err != nil || ok && why == nil {
			return r, err
		}
		s.hasten()
		select {
		case <-advanced:
		case <-ctx.Done():
			if why == nil {
				why = errors.New("it is loading a snapshot")
			}
			return nil, errBehind(why)
		}
	}
}

func errBehind(why error) error {
	return execution.Errorf("Unavailable", "the mirror has not caught up in time: %v", why)
}

// A status describes a gateway's replica of a shard.
type status struct {
	Problem error // why it answers no reads, or nil
	Lag     int64 // number of records in the feed that it has not read, as far as it knows
	Applied int64 // number of transactions that this process has applied
}

func (s *shard) status() status {
	s.mu.Lock()
	defer s.mu.Unlock()
	x, r := status{Problem: s.problem, Applied: s.applied.Load()}, s.copy
	switch {
	case s.o.Control.Epoch() == 0:
		x.Problem = ErrNoFeed
	case r != nil && r.fault() != nil:
		x.Problem = r.fault()
	case r == nil && x.Problem == nil:
		x.Problem = errors.New("the mirror is starting")
	}
	if r != nil {
		x.Lag = max(0, r.end-r.from)
	}
	return x
}

// run implements [Mirror.Run].
func (s *shard) run(ctx context.Context) error {
	scratch.Clean(s.dir, scratch.SnapshotPrefix)
	var chores sync.WaitGroup
	chores.Go(func() { s.every(ctx, 200*time.Millisecond, s.check) })
	chores.Go(func() { s.every(ctx, time.Second, s.shorten) })
	chores.Go(func() { s.every(ctx, time.Second, s.sweep) })
	chores.Go(func() { s.every(ctx, cutEvery/4, s.requestCut) })
	chores.Go(func() {
		s.every(ctx, time.Second, func(context.Context) error {
			if x := s.status(); x.Problem != nil || x.Lag > 0 { // subscribers then poll the engine
				s.AllChanged()
			}
			return nil
		})
	})
	var logged string
	for ctx.Err() == nil {
		err := s.step(ctx)
		s.mu.Lock()
		s.problem = err
		s.announce()
		s.mu.Unlock()
		if err == nil || ctx.Err() != nil {
			continue
		}
		if err.Error() != logged {
			logged = err.Error()
			s.log.Warn("the mirror does not advance", "reason", err)
		}
		feed.Sleep(ctx, 250*time.Millisecond)
	}
	chores.Wait()
	s.drain()
	s.cutAtStop()
	<-s.m.life.Done() // No further answer begins.
	s.answers.running.Wait()
	s.builder.abandon(anyEpoch)
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.replace(nil)
}

// every calls f at intervals until ctx ends, and logs its errors.
func (s *shard) every(ctx context.Context, d time.Duration, f func(context.Context) error) {
	for feed.Sleep(ctx, d); ctx.Err() == nil; feed.Sleep(ctx, d) {
		if err := f(ctx); err != nil && ctx.Err() == nil {
			s.log.Warn("the mirror will try again", "error", err)
			feed.Sleep(ctx, 5*time.Second)
		}
	}
}

// current returns the open replica, or nil.
func (s *shard) current() *replica {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.copy
}

// replace closes the open replica, if any, and makes r the open one. The caller must hold s.mu.
func (s *shard) replace(r *replica) (err error) {
	if s.copy != nil {
		if err = s.copy.db.Close(); err != nil {
			err = fmt.Errorf("closing the mirror: %w", err)
		}
	}
	s.copy = r
	s.announce()
	return err
}

// reserve reserves the shard for a rebuild or a restore, until release is called.
func (s *shard) reserve() (release func()) {
	s.working.Lock()
	set := func(owned bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.owned = owned
		if s.copy != nil {
			s.copy.rebuilding, s.copy.reported, s.copy.wakes = false, nil, nil
		}
	}
	set(true)
	return func() { set(false); s.working.Unlock() }
}
