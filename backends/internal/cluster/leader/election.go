// This file elects the leader in the control log, by the rule of package feed.

package leader

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/http/api"
)

// An Election is the part that one gateway takes in electing the leader. It is safe for concurrent use.
//
// The engine needs no leader for its guarantees, because it compares revisions. The election only keeps outside calls of one process from
// overlapping, and saves work.
type Election struct {
	control  *feed.Control
	shard    int
	name     string
	attempt  time.Duration
	abstains atomic.Int64 // until when, in nanoseconds since 1970
}

// NewElection returns an election for a shard, under a new name.
// attempt is the longest time that an attempt of an outside call can take.
func NewElection(control *feed.Control, shard int, attempt time.Duration) *Election {
	return &Election{control: control, shard: shard, name: api.NewID(time.Now()), attempt: attempt}
}

// Leads reports whether this gateway is the leader. The lease of state must hold.
func (e *Election) Leads(state *feed.State) bool { return state.Of(e.shard).Leads(e.name) }

// Campaign claims a vacant leadership, or sends the leader's heartbeat. A gateway calls it several times in each lease while it is fit to lead.
func (e *Election) Campaign(ctx context.Context) error {
	if time.Now().UnixNano() < e.abstains.Load() {
		return nil
	}
	state, err := e.control.Get(ctx)
	if err != nil || !state.Of(e.shard).NeedsClaim(e.name) {
		return err
	}
	return e.control.SetLeader(ctx, e.shard, e.name)
}

// Abstain keeps this gateway out of the election for long enough that another one takes over.
func (e *Election) Abstain() { e.abstains.Store(time.Now().Add(2 * feed.Vacancy).UnixNano()) }

// Fenced returns the time until which an earlier leader may begin attempts. It is zero if that leader has resigned.
func (e *Election) Fenced() time.Time {
	since, abandoned := e.control.Last().Of(e.shard).Tenure()
	if !abandoned {
		return time.Time{}
	}
	return since.Add(feed.Lease)
}

// Resign lets another gateway take over at once. That one assumes that no attempt is running, so Resign does nothing while one of an earlier leader may be.
func (e *Election) Resign() {
	if e.control.Last().Of(e.shard).Leader != e.name || time.Now().Before(e.Fenced().Add(e.attempt)) {
		return
	}
	done := make(chan struct{})
	ctx, cancel := context.WithTimeout(context.Background(), 2*feed.Lease)
	defer cancel()
	go func() { // a write to a broker that is down may take much longer
		defer close(done)
		if state, err := e.control.Get(ctx); err == nil && state.Of(e.shard).Leader == e.name {
			_ = e.control.SetLeader(ctx, e.shard, "") // otherwise the leadership expires
		}
	}()
	select {
	case <-done:
	case <-ctx.Done():
	}
}
