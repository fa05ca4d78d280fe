// This file decides which gateway is the leader.
//
// The last record with the key "leader" names it. Any gateway may write one at any time, so the rule is safe under compaction and needs no
// conditional write. A gateway acts only while its lease on a state with its own name holds, and only once it has seen that name without
// interruption for longer than a lease. The previous leader's lease began before the record was written, so it has expired by then.

package feed

import (
	"context"
	"time"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

const (
	heartbeat = 2 * time.Second // between the records with which the leader shows that it is alive
	keyLeader = "leader"
)

// Vacancy is the time without a heartbeat after which other gateways take over.
const Vacancy = 3 * heartbeat

// tenure is what a reader has seen of the present leader, by its own clock.
type tenure struct {
	since     time.Time // when it saw the first of the leader's records
	beat      time.Time // and the last
	abandoned bool      // the previous leader may not have resigned
}

// observe takes the next record r, which has changed the leader from before to after. expected is its offset unless records were compacted.
func (t *tenure) observe(r kafka.Record, expected int64, before, after string) {
	now := time.Now()
	if string(r.Key) == keyLeader {
		t.beat = now
	}
	if missed := r.Offset > max(expected, 0); missed || before != after {
		t.since, t.abandoned = now, missed || before != ""
	}
}

// Leads reports whether the gateway with the given name may act as the leader. The lease of s must hold.
func (s *State) Leads(name string) bool {
	return s.Leader == name && time.Since(s.tenure.since) > Lease+Lease/10
}

// NeedsClaim reports whether the gateway with the given name should call [Control.SetLeader]: to take over, or as its heartbeat.
func (s *State) NeedsClaim(name string) bool {
	if s.Leader == name {
		return time.Since(s.tenure.beat) > heartbeat
	}
	return s.Leader == "" || s.read.Sub(s.tenure.beat) > Vacancy
}

// Tenure returns since when the leader has been named, and whether its predecessor may have left without resigning.
func (s *State) Tenure() (since time.Time, abandoned bool) { return s.tenure.since, s.tenure.abandoned }

// SetLeader names the leader. The empty name means that it has resigned.
func (c *Control) SetLeader(ctx context.Context, name string) error {
	return c.set(ctx, keyLeader, "leader", name)
}
