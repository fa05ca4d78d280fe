// This file runs a step on the cells of a host.
//
// Each shard has a goroutine, whose steps may use the cells of all shards of the host. A step latches each cell until its records are in the
// turn, so those of an address are in order. It waits only for its first latch, which excludes deadlock.

package shard

import (
	"cmp"
	"hash/maphash"
	"slices"
	"sync"

	"github.com/stateful-entities/sfc/backends/beam/internal/store"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

// latches guard the cells of a host, by the hash of their names.
type latches [4096]sync.Mutex

var latchSeed = maphash.MakeSeed()

func (l *latches) of(name string) *sync.Mutex {
	return &l[maphash.String(latchSeed, name)%uint64(len(l))]
}

// A claim is a cell that the current step uses.
type claim struct {
	name   string
	at     runner.Address
	table  *table
	before store.Cell
	next   txn.Cell
	err    error // of reading it
}

// claim reads a cell of the shard owner. The step must have its latch.
func (s *Shard) claim(owner *Shard, name string, at runner.Address) *claim {
	c := &claim{name: name, at: at, table: owner.cells}
	c.before, c.err = c.table.get(name)
	if c.next = c.before.Cell; owner.expired(store.Answers, name, c.before) {
		c.next.Value = nil
	}
	s.claims = append(s.claims, c)
	return c
}

// neighbor is the function for [txn.Machine.WithNeighbors].
func (s *Shard) neighbor(at runner.Address) *txn.Cell {
	owner := s.host.byNumber[s.home(at)]
	if owner == nil {
		return nil
	}
	name := s.name(at)
	if l := s.host.latches.of(name); l.TryLock() {
		s.latched = append(s.latched, l)
	} else if !slices.Contains(s.latched, l) {
		return nil
	}
	return &s.claim(owner, name, at).next
}

// step calls work, which processes a request or a message on a copy of the cell with the given name. It then adds the effects to the turn.
func (s *Shard) step(name string, at runner.Address, work func(*txn.Cell) (txn.Effects, error)) error {
	s.latched = append(s.latched[:0], s.host.latches.of(name))
	s.latched[0].Lock()
	defer func() {
		for _, l := range s.latched {
			l.Unlock()
		}
		s.claims = slices.Delete(s.claims, 0, len(s.claims))
	}()
	effects, err := work(&s.claim(cmp.Or(s.host.byNumber[s.home(at)], s), name, at).next)
	for _, c := range s.claims {
		err = cmp.Or(c.err, err)
	}
	if err != nil {
		return err
	}
	for _, c := range s.claims {
		s.store(c)
	}
	count(s.Waits, effects.Waits)
	count(s.Restarts, effects.Restarts)
	for _, a := range effects.Answers {
		s.send(s.Topics.Answer(a))
	}
	parts, err := feed.Records(s.Topics.Feed, effects.Parts)
	s.send(parts...)
	for _, m := range effects.Messages {
		s.pending += int64(len(m.Body))
		if s.host.byNumber[s.home(m.To)] != nil {
			s.messages = append(s.messages, m)
		} else {
			s.post(m)
		}
	}
	s.collect()
	return err
}

// store keeps a cell for the next commit, if the step has changed it.
func (s *Shard) store(c *claim) {
	before := c.before.Cell
	if txn.Same(before.Value, c.next.Value) && txn.Same(before.Log, c.next.Log) {
		return
	}
	s.pending += c.table.set(c.name, c.before, c.next, c.table.clock.now())
	s.send(s.Topics.Effects(c.at, before.Value, c.next.Value, nil)...)
	if s.Topics.Changes != "" && c.at.Type >= 0 && before.Value != nil && c.next.Value == nil {
		s.send(kafka.Record{Topic: s.Topics.Changes, Key: []byte(c.name)}) // a tombstone, so that compaction removes the key too
	}
}
