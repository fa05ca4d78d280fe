// This file decides when this gateway schedules processes, and offers its replica to package
// leader.

package mirror

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/cluster/leader"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/process"
)

// leaderOptions returns the options for scheduling.
func (s *shard) leaderOptions() leader.Options {
	// The feed tells all gateways about failing outside calls, so that each gateway can list them. If
	// a record is lost, the next attempt of the call writes another one.
	failing := func(a process.Attempts) { _ = feed.AppendAttempts(s.o.Feed, a) }
	return leader.Options{
		Outside: process.Outside{Program: s.o.Program, Packages: s.o.Outside, Log: s.log, Metrics: s.metrics, Failing: failing, Folder: s.folder()},
		Limits:  s.o.Limits, Clock: s.o.Clock, Timeout: s.o.Timeout, Ask: s.o.Ask, History: s.o.History, Turns: s.o.Turns,
		OtherVersion: s.election.Abstain, // another gateway may have the engine's version
		Query:        s.m.selectFor, Peers: leader.Peers{Shards: s.others(), Offer: s.m.offer},
	}
}

// offerOp offers wakes to a shard. Any replica can tell whether a process listens, but only the
// leader gives that process a turn, so the question goes to all replicas.
var offerOp = define(handler{name: "wake", isForAll: true}, func(_ context.Context, at site, offers []leader.Offer) ([]string, error) {
	return at.leader.Take(at.db, offers)
})

// offer implements the Offer function of [leader.Peers]. It skips shards that have no leader to
// take the offers.
func (m *Mirror) offer(ctx context.Context, shards []int, offers []leader.Offer) map[int][]string {
	state := m.o.Control.Last()
	shards = slices.DeleteFunc(shards, func(shard int) bool { return !m.isAlone() && state.Of(shard).IsVacant() })
	if len(shards) == 0 {
		return nil
	}
	// The error is ignored, because shards that have not replied get the offers again.
	results, _ := offerOp.ask(ctx, m, audience{shards: shards}, offers)
	tokens := map[int][]string{}
	for _, r := range results {
		tokens[r.shard] = r.value
	}
	return tokens
}

// isLeader reports whether this gateway is the leader, even if processes are held.
func (s *shard) isLeader() bool {
	state := s.o.Control.Leased()
	return s.m.isAlone() || state != nil && s.election.Leads(state)
}

// Held reports whether processes are held, as far as this gateway knows.
func (m *Mirror) Held() bool {
	if m == nil {
		return false
	}
	state := m.o.Control.Last()
	return m.held.Load() || state.Held || state.Final
}

// Hold holds the processes until [Mirror.Resume]. If the deployment can have other gateways, the
// hold applies to them too, and lasts across restarts.
func (m *Mirror) Hold(ctx context.Context) error {
	if m.isAlone() {
		m.held.Store(true)
		return nil
	}
	return m.o.Control.SetHeld(ctx, true)
}

// leads reports whether this gateway is the leader. The lease of state must hold.
func (s *shard) leads(state *feed.State) bool { return s.m.isAlone() || s.election.Leads(state) }

// schedules reports whether this gateway may run processes. Under a virtual clock, processes run
// only during Advance, whether or not they are held.
func (s *shard) schedules(state *feed.State) bool {
	return s.leads(state) && state.Refusal(true) == nil && (s.o.Clock != nil || !state.Held && !s.m.held.Load())
}

// hasProcesses reports whether the program starts processes, or an earlier version has left some.
func (s *shard) hasProcesses(ctx context.Context) bool {
	if r := s.current(); !s.o.Processes && r != nil {
		found, err := r.db.Summary(ctx)
		return err == nil && found.Processes
	}
	return s.o.Processes
}

// Schedule takes part in the elections, and schedules the processes of the shards that this gateway
// leads. It returns when ctx ends, or when [Mirror.Drain] hands over.
func (m *Mirror) Schedule(ctx context.Context) { m.forEach(func(s *shard) { s.schedule(ctx) }) }

func (s *shard) schedule(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.left, cancel)()
	s.collector.Start()
	defer s.collector.Close()
	elected := make(chan struct{})
	go func() {
		defer close(elected)
		if !s.m.isAlone() {
			s.every(ctx, feed.Lease/4, s.elect)
		}
	}()
	for ctx.Err() == nil {
		pause := feed.Lease
		if s.hasProcesses(ctx) {
			pause = feed.Lease / 20
			if state, err := s.o.Control.Get(ctx); err == nil && s.schedules(state) {
				s.serve(ctx)
			}
		}
		feed.Sleep(ctx, pause)
	}
	<-elected
	s.election.Resign()
	last, cancel := context.WithTimeout(context.Background(), feed.Lease)
	defer cancel()
	if s.m.isAlone() && s.hasProcesses(last) {
		_, _ = s.caughtUp(last) // CheckFolder should not find processes that have just ended
	}
}

// Drain lets the running outside calls finish, while the leader's heartbeats continue. It then
// gives up the leadership, so that other gateways can take over the processes without waiting for
// this gateway's slow clients.
func (m *Mirror) Drain(ctx context.Context) {
	// Under a virtual clock, no outside call is real, and the last requests still need the scheduler.
	if m == nil || m.o.Clock != nil {
		return
	}
	m.forEach(func(s *shard) {
		s.leader.Drain(ctx)
		if !m.isAlone() {
			s.leave()
		}
	})
}

// elect claims a vacant leadership, or sends the leader's heartbeat. A gateway whose replica has a
// problem does neither, so that another gateway takes over.
func (s *shard) elect(ctx context.Context) error {
	// With several shards, the heartbeats also tell the other gateways that the shard is alive.
	needsLeader := s.o.Shards > 1 || s.collector != nil || s.hasProcesses(ctx)
	if s.status().Problem != nil || !needsLeader {
		return nil
	}
	return s.election.Campaign(ctx)
}

// serve runs a term. It returns when ctx ends, when this gateway may not schedule any more, or when
// the replica cannot be used.
func (s *shard) serve(ctx context.Context) {
	limited, cancel := context.WithTimeout(ctx, 5*time.Second)
	r, err := s.caughtUp(limited)
	if cancel(); err != nil {
		feed.Sleep(ctx, feed.Lease)
		return
	}
	s.mu.Lock()
	x := scheduled{s, r, r.Epoch}
	s.mu.Unlock()
	if s.m.isAlone() {
		s.leader.Serve(ctx, r.db, x, time.Time{})
		return
	}
	s.log.Info("this gateway schedules the processes")
	if s.leader.Serve(ctx, r.db, x, s.election.Fenced()); ctx.Err() == nil {
		s.log.Info("this gateway has stopped scheduling the processes")
	}
}

// scheduled is a replica whose processes are scheduled. It implements [leader.Replica].
type scheduled struct {
	s *shard
	r *replica
	// epoch is the replica's epoch at the start of the term. Nothing else tells a term about a
	// rebuild, so Check compares the epoch to notice a rebuild that ran entirely between two checks.
	epoch int64
}

func (x scheduled) Check(ctx context.Context) error {
	state, err := x.s.o.Control.Get(ctx)
	if err != nil {
		return err
	}
	x.s.mu.Lock()
	defer x.s.mu.Unlock()
	if x.s.copy != x.r || x.r.Epoch != x.epoch || !x.s.schedules(state) {
		return errors.New("the term is over")
	}
	return x.r.fault()
}

func (x scheduled) CatchUp(ctx context.Context) error {
	_, err := x.s.caughtUp(ctx)
	return err
}
