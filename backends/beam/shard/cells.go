// This file reads and changes the cells of a shard.

package shard

import (
	"bytes"
	"strings"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends/beam/internal/store"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner/txn"
)

// A table is a store with the changes that it does not have yet. The store only gets what Kafka has committed.
// Steps may call get and set concurrently, for different cells.
type table struct {
	store  *store.Store
	clock  clock
	sealed map[string]store.Change // by the turn that commits

	mu      sync.Mutex
	changed map[string]store.Change // since then
	size    int64                   // approximate memory of changed, in bytes
}

func newTable(s *store.Store) *table {
	return &table{store: s, clock: clock{start: time.Now()}, changed: map[string]store.Change{}}
}

// get returns a cell, which is zero if it does not exist.
func (t *table) get(name string) (store.Cell, error) {
	t.mu.Lock()
	c, ok := t.changed[name]
	t.mu.Unlock()
	if !ok {
		c, ok = t.sealed[name]
	}
	if ok {
		return c.After, nil
	}
	return t.store.Get(name)
}

// set replaces the cell c, which get has returned, at the time now. It returns by how much the size has grown.
func (t *table) set(name string, c store.Cell, next txn.Cell, now int64) int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	size := t.size
	const overhead = 200 // approximate memory of a change without its data
	change, ok := t.changed[name]
	if !ok {
		change.Before = c
		t.size += overhead + int64(len(name))
	} else {
		t.size -= max(sizeOf(change.Before), sizeOf(c))
	}
	change.After = store.Cell{Cell: next, Since: c.Since}
	if next.Value == nil || !txn.Same(c.Value, next.Value) {
		change.After.Since = now
	}
	t.size += max(sizeOf(change.Before), sizeOf(change.After))
	t.changed[name] = change
	return t.size - size
}

func sizeOf(c store.Cell) int64 { return int64(len(c.Value) + len(c.Log)) }

// seal separates the changes so far from later ones. It must be followed by write.
func (t *table) seal() {
	t.sealed, t.changed, t.size = t.changed, make(map[string]store.Change, len(t.changed)), 0
}

// write moves the sealed changes to the store.
func (t *table) write(checkpoint []byte) error {
	err := t.store.Write(t.sealed, checkpoint)
	t.sealed = nil
	return err
}

// save moves all changes to the store, without a checkpoint.
func (t *table) save() error {
	t.seal()
	return t.write(nil)
}

// maxRestored is how many bytes of records restore collects before it saves them.
const maxRestored = 2 << 20

// restore applies a record of the log, if it belongs to a cell. It may save in the middle of a commit, and so without a checkpoint.
func (t *table) restore(r kafka.Record) error {
	name, isValue := strings.CutPrefix(string(r.Key), keyValue)
	if !isValue {
		var isLog bool
		if name, isLog = strings.CutPrefix(name, keyLocks); !isLog {
			return nil
		}
	}
	c, err := t.get(name)
	if err != nil {
		return err
	}
	next, data := c.Cell, bytes.Clone(r.Value) // the record would keep its whole fetch in memory
	if isValue {
		next.Value = data
	} else {
		next.Log = data
	}
	if t.set(name, c, next, t.clock.at(r.Time)); t.size > maxRestored {
		return t.save()
	}
	return nil
}

// A clock gives the times of cells, in nanoseconds. It is monotonic, or setting the machine's clock would make a shard forget
// request ids too early.
type clock struct {
	start time.Time
	ahead time.Duration // of the machine's clock, at start
}

func (c clock) now() int64 { return c.start.UnixNano() + int64(c.ahead+time.Since(c.start)) }

// skew returns how far c is ahead of the machine's clock now.
func (c clock) skew() time.Duration { return time.Duration(c.now() - time.Now().UnixNano()) }

// at converts the time of a record.
func (c clock) at(t time.Time) int64 { return max(0, t.UnixNano()+int64(c.ahead)) }
