// This file reads and writes cells. Version 1 of a store has these keys:
//
//	v              "cells v1\n", and the checkpoint
//	c NAME         Since, the length of the value, that of the log, the value, the log
//	a SINCE NAME   nothing: an entry of the queue Answers
//	t SINCE NAME   nothing: an entry of the queue Traces
//
// Numbers are big-endian. A time has eight bytes. A length has four, and is 0 for nil and otherwise one too high.

package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/runner/txn"
)

const (
	version    = "cells v1\n"
	keyVersion = 'v'
	keyCell    = 'c'
	header     = 16 // bytes before the value of a cell
)

// A Cell is what a shard stores for a name: Type/key for an entity, or /id for a request.
type Cell struct {
	txn.Cell
	Since int64 // when the value last changed or, without a value, the cell; in nanoseconds, and not negative
}

// A Change replaces a cell. Before must be what the store has.
type Change struct{ Before, After Cell }

// A Queue lists cells that expire, in the order of [Cell.Since].
type Queue byte

// The queues.
const (
	Answers Queue = 'a' // cells of requests with a recorded answer
	Traces  Queue = 't' // cells with a log but no value
)

// Queue returns the queue of the cell with the given name, or 0 if it does not expire.
func (c Cell) Queue(name string) Queue {
	switch {
	case c.Value != nil && name[0] == '/':
		return Answers
	case c.Value == nil && c.Log != nil:
		return Traces
	}
	return 0
}

func (q Queue) key(since int64, name string) []byte {
	return append(binary.BigEndian.AppendUint64([]byte{byte(q)}, uint64(since)), name...)
}

func cellKey(name string) []byte { return append([]byte{keyCell}, name...) }

func (c Cell) encode() []byte {
	b := make([]byte, header, header+len(c.Value)+len(c.Log))
	binary.BigEndian.PutUint64(b, uint64(c.Since))
	for i, field := range [][]byte{c.Value, c.Log} {
		if field != nil {
			binary.BigEndian.PutUint32(b[8+4*i:], uint32(len(field)+1))
			b = append(b, field...)
		}
	}
	return b
}

var errShort = errors.New("a cell is truncated")

// decode returns a cell that shares its memory with b.
func decode(b []byte) (c Cell, err error) {
	if len(b) < header {
		return c, errShort
	}
	c.Since = int64(binary.BigEndian.Uint64(b))
	rest := b[header:]
	for i, field := range []*[]byte{&c.Value, &c.Log} {
		if n := int(binary.BigEndian.Uint32(b[8+4*i:])) - 1; n > len(rest) {
			return c, errShort
		} else if n >= 0 {
			*field, rest = rest[:n:n], rest[n:]
		}
	}
	return c, nil
}

// get returns a copy of a key's value, or nil.
func (s *Store) get(key []byte) ([]byte, error) {
	b, closer, err := s.db.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return bytes.Clone(b), closer.Close()
}

// Get returns a cell, which is zero if the store lacks it.
func (s *Store) Get(name string) (c Cell, err error) {
	if c, ok := s.recent.get(name); ok {
		return c, s.fault.check(nil)
	}
	b, err := s.get(cellKey(name))
	if err == nil && b != nil {
		c, err = decode(b)
	}
	return c, s.fault.check(err)
}

// Checkpoint returns the checkpoint of the last call of [Store.Write]. It is nil only if the store is new.
func (s *Store) Checkpoint() ([]byte, error) {
	b, err := s.get([]byte{keyVersion})
	checkpoint, known := bytes.CutPrefix(b, []byte(version))
	if b != nil && !known {
		err = fmt.Errorf("another release has written them, in the format %.8q", b)
	}
	return checkpoint, s.fault.check(err)
}

// Write atomically applies changes, by name, and replaces the checkpoint. A cell without value and log is deleted.
func (s *Store) Write(changes map[string]Change, checkpoint []byte) error {
	b := s.db.NewBatch()
	err := b.Set([]byte{keyVersion}, append([]byte(version), checkpoint...), nil)
	for _, name := range slices.Sorted(maps.Keys(changes)) { // Pebble inserts sorted keys faster
		before, after := changes[name].Before, changes[name].After
		s.recent.put(name, after, s.cache.memtable/4)
		if q := before.Queue(name); q != 0 {
			err = errors.Join(err, b.Delete(q.key(before.Since, name), nil))
		}
		if q := after.Queue(name); q != 0 {
			err = errors.Join(err, b.Set(q.key(after.Since, name), nil, nil))
			s.oldest[q] = min(s.oldest[q], after.Since)
		}
		if after.Value != nil || after.Log != nil {
			err = errors.Join(err, b.Set(cellKey(name), after.encode(), nil))
		} else if before.Value != nil || before.Log != nil {
			err = errors.Join(err, b.Delete(cellKey(name), nil))
		}
	}
	const node = 48 // approximate bytes that a memtable adds to each key
	s.unflushed += int64(b.Len()) + node*int64(b.Count())
	if err == nil {
		err = b.Commit(pebble.NoSync)
	}
	if err := s.fault.check(errors.Join(err, b.Close())); err != nil {
		return err
	}
	return s.Maintain()
}

// scan calls f for the keys that begin with the same byte as from and are not below it, until f returns false.
func (s *Store) scan(from []byte, f func(key, value []byte) bool) error {
	it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: []byte{from[0] + 1}})
	if err != nil {
		return s.fault.check(err)
	}
	for ok := it.First(); ok && f(it.Key(), it.Value()); {
		ok = it.Next()
	}
	return s.fault.check(it.Close())
}

// Due returns the names of the oldest cells in a queue whose Since is below before, at most limit.
func (s *Store) Due(q Queue, before int64, limit int) (names []string, err error) {
	from := s.oldest[q]
	if from >= before {
		return nil, nil
	}
	s.oldest[q] = math.MaxInt64
	err = s.scan(q.key(from, ""), func(key, _ []byte) bool {
		since := int64(binary.BigEndian.Uint64(key[1:]))
		if s.oldest[q] = min(s.oldest[q], since); since < before {
			names = append(names, string(key[9:]))
		}
		return since < before && len(names) < limit
	})
	return names, err
}

// Each calls f for all cells, in the order of their names.
func (s *Store) Each(f func(name string, c Cell)) error {
	return s.scan(cellKey(""), func(key, value []byte) bool {
		c, err := decode(bytes.Clone(value))
		if err == nil {
			f(string(key[1:]), c)
		}
		return s.fault.check(err) == nil
	})
}
