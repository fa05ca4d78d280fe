// This file decides what belongs to a shard, and what a shard does with the parts of the others.

package mirror

import (
	"bytes"
	"encoding/json"

	"github.com/stateful-entities/sfc/backends/internal/collect"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner/txn"
)

// shardOf returns which of n shards has an address. The type is empty for requests and processes.
// Stored data depends on the result, so it must never change.
func shardOf(ty, key string, n int) int {
	if n == 1 {
		return 0
	}
	return kafka.PartitionOf(collect.GroupOf(ty, key), n)
}

// has reports whether an address belongs to the shard.
func (s *shard) has(ty, key string) bool { return shardOf(ty, key, s.o.Shards) == s.number }

// others returns the numbers of the other shards.
func (s *shard) others() (numbers []int) {
	for number := range s.o.Shards {
		if number != s.number {
			numbers = append(numbers, number)
		}
	}
	return numbers
}

// uncountedIDs is the start of the range of ids for processes that the shards cannot number with
// their common count; see [update.newID]. JavaScript still represents such numbers exactly.
const uncountedIDs = 1_000_000_000_000_000

// newID returns the id for the process in the part p, to be used if the process's shard does not
// know the process yet. It must be called for every part of a process, in the serial order. offset
// is the part's offset in the feed. The result is 0 if there is only one shard, because its data
// folder then assigns the ids itself.
//
// Invariant: no two processes have the same id, although the shards never compare their ids. All
// shards see the same process starts in the same order, so each shard counts all of them, and gets
// the same numbers. This fails in two cases: a shard with a gap has lost the order, and only the
// owning shard knows whether a process reported in a rebuild is new to it. In these cases the id is
// uncountedIDs plus the offset, and a rebuild gives all shards the same count again.
func (u *update) newID(p *txn.Part, offset int64) uint64 {
	r := u.r
	isStart := p.Access == txn.Written && p.Before == 0 && p.Value != nil
	switch {
	case u.o.Shards == 1:
		return 0
	case isStart && p.Epoch == r.Epoch && r.isOrdered():
		r.lastProcess++
		return r.lastProcess
	}
	return uncountedIDs + uint64(offset)
}

// passOver handles a part that belongs to another shard, and is not a read. The part is not stored,
// but this gateway's subscribers and waiting callers, and the collector of signals, learn of it.
func (u *update) passOver(p *txn.Part) {
	u.foreign.Add(1)
	if p.Type != "" {
		if ty := u.m.types[p.Type]; u.IsWatched(ty, p.Key) {
			u.changed = append(u.changed, p)
		}
		return
	}
	text := p.Value
	if text == nil && p.Record != nil { // The process has ended.
		text = p.Record.Arguments
	}
	hasOutcome := bytes.Contains(text, []byte(`"Response":`)) || bytes.Contains(text, []byte(`"Failure":{`))
	var awaited *process.Process
	if hasOutcome && !u.waiters.IsEmpty() && json.Unmarshal(text, &awaited) == nil {
		u.awaited = append(u.awaited, awaited)
	}
}

// noteWake adds a process of another shard to the update if it is the first wake of its token.
// offset is that of the part.
func (u *update) noteWake(p *txn.Part, offset int64) {
	wake, isWake := u.leader.WakeIn(p.Value)
	// Ignore a wake from before the last rebuild, because a restored engine may no longer have it.
	if !isWake || offset < u.r.rebuiltFrom {
		return
	}
	wakes := u.Wakes
	if u.r.rebuilding && len(u.r.wakes) < maxRemembered {
		wakes = u.r.wakes
	}
	if _, isKnown := wakes[wake.Token]; !isKnown {
		wakes[wake.Token] = wake.Due
	}
}
