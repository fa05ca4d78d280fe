// This file runs one collection.

package collect

import (
	"context"
	"errors"
	"hash/maphash"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// signalOf returns the id of the signal that a record belongs to. A large signal has further records, with keys of the form id#suffix.
func signalOf(key string) string {
	id, _, _ := strings.Cut(key, "#")
	return id
}

// isRandom reports whether an id can only be known from a handle. Programs compute the others, whose records delete themselves: those of durable
// locks, which are 32 hexadecimal digits, and short constants.
func isRandom(id string) bool {
	return len(id) >= 16 && (len(id) != 32 || strings.Trim(id, "0123456789abcdef") != "")
}

// A result describes a collection.
type result struct {
	garbage, remaining int // records
	pause              time.Duration
}

// cost returns what a record of the given size adds to the pause.
func cost(size int) time.Duration { return pausePerRecord + time.Duration(size)*pausePerByte }

// collect examines all signals, in batches. For each batch, the signals of the others count as reachable. Each collection forms other batches, so
// signals that only refer to each other meet in one sooner or later.
func (c *Collector) collect(ctx context.Context) (r result, err error) {
	records := 0
	if err := c.eachRecord(ctx, func(string) { records++ }); err != nil {
		return r, err
	}
	seed, batches := maphash.MakeSeed(), uint64((records+c.Batch-1)/c.Batch)
	var roots, reached time.Duration
	for i := range batches {
		ids := map[string]bool{}
		err := c.eachRecord(ctx, func(id string) {
			if maphash.String(seed, id)%batches == i && len(ids) < 2*c.Batch && isRandom(id) {
				ids[id] = false
			}
		})
		if err != nil {
			return r, err
		}
		if len(ids) == 0 {
			continue
		}
		b := &batch{marks: newMarks(ids), limit: 2 * c.Batch}
		if err := c.Store.View(ctx, b.marks, b.examine); err != nil {
			return r, err
		}
		n, err := c.Store.Delete(ctx, b.garbage)
		if c.deleted.Add(float64(n)); err != nil {
			return r, err
		}
		r.garbage, records, roots, reached = r.garbage+len(b.garbage), records-n, b.roots, reached+b.reached
	}
	r.remaining = max(0, records)
	r.pause = (roots*time.Duration(c.Stores) + reached) * time.Duration(1+r.remaining/c.Batch)
	return r, nil
}

// eachRecord calls f with the signal of each record.
func (c *Collector) eachRecord(ctx context.Context, f func(id string)) error {
	return c.Store.View(ctx, nil, func(s Snapshot) error {
		return s.Signals("", func(key string, _ []byte, page bool) {
			if !page {
				f(signalOf(key))
			}
		})
	})
}

// A batch is a set of signals that are examined on one snapshot.
type batch struct {
	marks   *Marks
	limit   int // of the length of garbage; the next collection finds the rest
	garbage []Record

	roots, reached time.Duration // costs of the states and processes, and of the batch's reachable signals
}

// markRoots marks the signals that the states, the processes and the signals outside the batch
// refer to.
func (b *batch) markRoots(s Snapshot) error {
	m := b.marks
	return errors.Join(
		s.States(func(value []byte) { b.roots += cost(m.Bytes(value)) }),
		s.Processes(func(p *execution.Process) { b.roots += cost(m.Process(p)) }),
		s.Signals("", func(key string, value []byte, _ bool) {
			if _, member := m.lookup(signalOf(key)); !member {
				m.Bytes(value)
			}
		}),
	)
}

// Search returns those of the ids that the snapshot s refers to. The ids name signals of another
// store.
func Search(s Snapshot, ids []string) ([]string, error) {
	set := map[string]bool{}
	for _, id := range ids {
		if isRandom(id) {
			set[id] = false
		}
	}
	b := &batch{marks: newMarks(set)}
	if err := b.markRoots(s); err != nil {
		return nil, err
	}
	found := b.marks.IDs(true)
	if len(found) == len(set) {
		return found, nil
	}
	return found, s.Check() // see examine
}

// examine finds the batch's garbage.
func (b *batch) examine(s Snapshot) error {
	m := b.marks
	err := b.markRoots(s)
	if err == nil {
		err = s.Settle()
	}
	for id := m.take(); id != "" && err == nil; id = m.take() {
		err = s.Signals(id, func(_ string, value []byte, _ bool) { b.reached += cost(m.Bytes(value)) })
	}
	if err != nil {
		return err
	}
	err = s.Signals("", func(key string, value []byte, page bool) {
		if marked, member := m.lookup(signalOf(key)); member && !marked && !page && len(b.garbage) < b.limit {
			b.garbage = append(b.garbage, Record{key, txn.Checksum(value)})
		}
	})
	if err != nil || len(b.garbage) == 0 {
		return err
	}
	return s.Check() // a damaged state may have lost handles that its repair brings back
}
