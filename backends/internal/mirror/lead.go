// This file elects the leader: the gateway that schedules processes.
//
// The engine needs no leader for its guarantees, because it compares revisions. The election only keeps outside calls of one process from
// overlapping, and saves work.

package mirror

import (
	"context"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/process"
)

// isAlone reports whether no other gateway can have a mirror.
func (m *Mirror) isAlone() bool { return m.o.Snapshots == nil }

// leads reports whether this gateway is the leader. The lease of state must hold.
func (m *Mirror) leads(state *feed.State) bool { return m.isAlone() || state.Leads(m.name) }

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

// Schedule takes part in the election, and schedules the processes while this gateway is the leader. It returns when ctx ends.
func (m *Mirror) Schedule(ctx context.Context) {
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
	m.resign()
	last, cancel := context.WithTimeout(context.Background(), feed.Lease)
	defer cancel()
	if m.isAlone() && m.hasProcesses(last) {
		_, _ = m.caughtUp(last) // CheckFolder should not find processes that have just ended
	}
}

// elect claims a vacant leadership, or sends the leader's heartbeat. A gateway whose mirror has a problem does neither, so another takes over.
func (m *Mirror) elect(ctx context.Context) error {
	if m.Status().Problem != nil || time.Now().UnixNano() < m.abstains.Load() || !m.hasProcesses(ctx) {
		return nil
	}
	state, err := m.o.Control.Get(ctx)
	if err != nil || !state.NeedsClaim(m.name) {
		return err
	}
	return m.o.Control.SetLeader(ctx, m.name)
}

// abstain keeps this gateway out of the election for long enough that another one takes over, which may have the engine's version of the program.
func (m *Mirror) abstain() { m.abstains.Store(time.Now().Add(2 * feed.Vacancy).UnixNano()) }

// quietUntil returns the time until which attempts of an earlier leader may be running.
func (m *Mirror) quietUntil(state *feed.State) time.Time {
	since, abandoned := state.Tenure()
	if m.isAlone() || !abandoned {
		return time.Time{}
	}
	return since.Add(feed.Lease + process.LongestTimeout(m.o.Outside))
}

// resign lets another gateway take over at once. That one assumes that no attempt is running.
func (m *Mirror) resign() {
	state := m.o.Control.Last()
	if m.isAlone() || state.Leader != m.name || time.Now().Before(m.quietUntil(state)) {
		return
	}
	done := make(chan struct{})
	ctx, cancel := context.WithTimeout(context.Background(), 2*feed.Lease)
	defer cancel()
	go func() { // a write to a broker that is down may take much longer
		defer close(done)
		if state, err := m.o.Control.Get(ctx); err == nil && state.Leader == m.name {
			_ = m.o.Control.SetLeader(ctx, "") // otherwise the leadership expires
		}
	}()
	select {
	case <-done:
	case <-ctx.Done():
	}
}
