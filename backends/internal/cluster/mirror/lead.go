// This file decides when this gateway schedules processes, and offers its replica to package leader.

package mirror

import (
	"context"
	"errors"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/cluster/leader"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/process"
)

// leaderOptions returns the options for scheduling.
func (m *Mirror) leaderOptions() leader.Options {
	// All gateways list the outside calls that have no outcome. If the record is lost, the next attempt tells it again.
	failing := func(a process.Attempts) { _ = feed.AppendAttempts(m.o.Feed, a) }
	return leader.Options{
		Outside: process.Outside{Program: m.o.Program, Packages: m.o.Outside, Log: m.o.Log, Metrics: m.metrics, Failing: failing, Folder: m.folder()},
		Limits:  m.o.Limits, Clock: m.o.Clock, Timeout: m.o.Timeout, Ask: m.o.Ask, History: m.o.History, Turns: m.o.Turns,
		OtherVersion: m.election.Abstain, // another gateway may have the engine's version
	}
}

// isAlone reports whether no other gateway can have a mirror.
func (m *Mirror) isAlone() bool { return m.o.Snapshots == nil }

// leads reports whether this gateway is the leader. The lease of state must hold.
func (m *Mirror) leads(state *feed.State) bool { return m.isAlone() || m.election.Leads(state) }

// Held reports whether processes are held, as far as this gateway knows.
func (m *Mirror) Held() bool {
	state := m.o.Control.Last()
	return m.held.Load() || state.Held || state.Final
}

// Hold holds the processes until [Mirror.Resume]. If there can be other gateways, that includes them, and lasts over restarts.
func (m *Mirror) Hold(ctx context.Context) error {
	if m.isAlone() {
		m.held.Store(true)
		return nil
	}
	return m.o.Control.SetHeld(ctx, true)
}

// schedules reports whether this gateway may let processes go on. Under a virtual clock they only do so in Advance, held or not.
func (m *Mirror) schedules(state *feed.State) bool {
	return m.leads(state) && state.Refusal(true) == nil && (m.o.Clock != nil || !state.Held && !m.held.Load())
}

// hasProcesses reports whether the program starts processes, or an earlier version has left some.
func (m *Mirror) hasProcesses(ctx context.Context) bool {
	if r := m.current(); !m.o.Processes && r != nil {
		found, err := r.db.Summary(ctx)
		return err == nil && found.Processes
	}
	return m.o.Processes
}

// Schedule takes part in the election, and schedules the processes while this gateway is the leader. It returns when ctx ends, or
// when [Mirror.Drain] hands over.
func (m *Mirror) Schedule(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(m.left, cancel)()
	m.collector.Start()
	defer m.collector.Close()
	elected := make(chan struct{})
	go func() {
		defer close(elected)
		if !m.isAlone() {
			m.every(ctx, feed.Lease/4, m.elect)
		}
	}()
	for ctx.Err() == nil {
		pause := feed.Lease
		if m.hasProcesses(ctx) {
			pause = feed.Lease / 20
			if state, err := m.o.Control.Get(ctx); err == nil && m.schedules(state) {
				m.serve(ctx)
			}
		}
		feed.Sleep(ctx, pause)
	}
	<-elected
	m.election.Resign()
	last, cancel := context.WithTimeout(context.Background(), feed.Lease)
	defer cancel()
	if m.isAlone() && m.hasProcesses(last) {
		_, _ = m.caughtUp(last) // CheckFolder should not find processes that have just ended
	}
}

// Drain lets the running outside calls finish, while the heartbeats continue. It then leaves the processes to other gateways, which need
// not wait for the slow clients of this one.
func (m *Mirror) Drain(ctx context.Context) {
	if m.o.Clock != nil { // no call is real, and the last requests need the scheduler
		return
	}
	if m.leader.Drain(ctx); !m.isAlone() {
		m.leave()
	}
}

// elect claims a vacant leadership, or sends the leader's heartbeat. A gateway whose mirror has a problem does neither, so another takes over.
func (m *Mirror) elect(ctx context.Context) error {
	if m.Status().Problem != nil || m.collector == nil && !m.hasProcesses(ctx) {
		return nil
	}
	return m.election.Campaign(ctx)
}

// serve runs a term. It returns when ctx ends, when this gateway may not schedule any more, or when the replica cannot be used.
func (m *Mirror) serve(ctx context.Context) {
	limited, cancel := context.WithTimeout(ctx, 5*time.Second)
	r, err := m.caughtUp(limited)
	if cancel(); err != nil {
		feed.Sleep(ctx, feed.Lease)
		return
	}
	if m.isAlone() {
		m.leader.Serve(ctx, r.db, scheduled{m, r}, time.Time{})
		return
	}
	m.o.Log.Info("this gateway schedules the processes")
	if m.leader.Serve(ctx, r.db, scheduled{m, r}, m.election.Fenced()); ctx.Err() == nil {
		m.o.Log.Info("this gateway has stopped scheduling the processes")
	}
}

// scheduled is a replica whose processes are scheduled. It implements [leader.Replica].
type scheduled struct {
	m *Mirror
	r *replica
}

func (s scheduled) Check(ctx context.Context) error {
	state, err := s.m.o.Control.Get(ctx)
	if err != nil {
		return err
	}
	s.m.mu.Lock()
	defer s.m.mu.Unlock()
	if s.m.copy != s.r || !s.m.schedules(state) {
		return errors.New("the term is over")
	}
	return s.r.fault()
}

func (s scheduled) CatchUp(ctx context.Context) error {
	_, err := s.m.caughtUp(ctx)
	return err
}
