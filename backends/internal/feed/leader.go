// This file decides which gateway is the leader of a shard.
//
// The last record with the key "leader" names it. Any gateway may write one at any time, so the rule is safe under compaction and needs no
// conditional write. A gateway acts only while its lease on a state with its own name holds, and only once it has seen that name without
// interruption for longer than a lease. The previous leader's lease began before the record was written, so it has expired by then.

package feed

import (
	"context"
	"time"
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

// observe updates t for the shard's next control record. The record has set the given field, and
// before and after name the leader before and after the record.
func (t *tenure) observe(field, before, after string) {
	now := time.Now()
	if field == keyLeader {
		t.beat = now
	}
	if before != after {
		t.since, t.abandoned = now, before != ""
	}
}

// Leads reports whether the gateway with the given name may act as the leader. The lease of s must hold.
func (s Shard) Leads(name string) bool {
	return s.Leader == name && time.Since(s.tenure.since) > Lease+Lease/10
}

// IsVacant reports whether no leader has shown lately that it is alive.
func (s Shard) IsVacant() bool { return s.Leader == "" || s.read.Sub(s.tenure.beat) > Vacancy }

// NeedsClaim reports whether the gateway with the given name should call [Control.SetLeader]: to take over, or as its heartbeat.
func (s Shard) NeedsClaim(name string) bool {
	if s.Leader == name {
		return time.Since(s.tenure.beat) > heartbeat
	}
	return s.IsVacant()
}

// Tenure returns since when the leader has been named, and whether its predecessor may have left without resigning.
func (s Shard) Tenure() (since time.Time, abandoned bool) { return s.tenure.since, s.tenure.abandoned }

// SetLeader names the leader of a shard. The empty name means that it has resigned.
func (c *Control) SetLeader(ctx context.Context, shard int, name string) error {
	return c.setOf(ctx, shard, keyLeader, name)
}
