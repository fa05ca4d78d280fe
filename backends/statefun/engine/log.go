// This file keeps topics in the engine's database. The broker of a local engine loses its records when the process ends, and the
// records of a checkpoint may be lost before they reach it. A feed must lose none, so it is written atomically with the checkpoint.

package engine

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/statefun/wire"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// A Log is a topic with one partition in the engine's database. Its methods are like those of [kafka.Partition].
type Log struct {
	store *store
	topic string
}

// Log returns the topic with the given name, which should be among Options.Logs. It must not be used after the engine is closed.
func (e *Engine) Log(topic string) Log { return Log{e.store, topic} }

// bounds are the offset of the oldest record of a log, and that after its newest.
type bounds struct{ start, end int64 }

func recordKey(topic string, offset int64) []byte {
	return binary.BigEndian.AppendUint64([]byte("r"+topic+"/"), uint64(offset))
}

// boundsOf returns the bounds of a log. The caller must hold s.appending.
func (s *store) boundsOf(topic string) (bounds, error) {
	if s.closed {
		return bounds{}, errObsolete
	}
	b, err := s.get("b" + topic)
	if len(b) != 16 {
		return bounds{}, err
	}
	return bounds{int64(binary.BigEndian.Uint64(b)), int64(binary.BigEndian.Uint64(b[8:]))}, nil
}

func setBounds(b *pebble.Batch, topic string, x bounds) error {
	return b.Set([]byte("b"+topic), binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, uint64(x.start)), uint64(x.end)), nil)
}

// commit adds records for logs to a batch, and commits it. It returns the offset of the last record.
func (s *store) commit(b *pebble.Batch, records ...wire.Record) (last int64, err error) {
	s.appending.Lock()
	defer s.appending.Unlock()
	logs := map[string]bounds{}
	for _, r := range records {
		x, ok := logs[r.Topic]
		if !ok {
			if x, err = s.boundsOf(r.Topic); err != nil {
				return 0, err
			}
		}
		value := append(append(binary.AppendUvarint(nil, uint64(len(r.Key))), r.Key...), r.Value...)
		if err := b.Set(recordKey(r.Topic, x.end), value, nil); err != nil {
			return 0, err
		}
		last, logs[r.Topic] = x.end, bounds{x.start, x.end + 1}
	}
	for topic, x := range logs {
		if err := setBounds(b, topic, x); err != nil {
			return 0, err
		}
	}
	if err = b.Commit(s.sync); len(records) > 0 {
		close(s.appended)
		s.appended = make(chan struct{})
	}
	return last, err
}

// Append writes a record, and returns its offset.
func (l Log) Append(key, value []byte) (int64, error) {
	b := l.store.db.NewBatch()
	offset, err := l.store.commit(b, wire.Record{Topic: l.topic, Key: string(key), Value: value})
	return offset, errors.Join(err, b.Close())
}

// Barrier returns the offset after the newest record.
func (l Log) Barrier() (int64, error) {
	l.store.appending.Lock()
	defer l.store.appending.Unlock()
	x, err := l.store.boundsOf(l.topic)
	return x.end, err
}

// Delete deletes the records below an offset.
func (l Log) Delete(below int64) error {
	s := l.store
	s.appending.Lock()
	defer s.appending.Unlock()
	x, err := s.boundsOf(l.topic)
	if err != nil || below <= x.start {
		return err
	}
	b := s.db.NewBatch()
	return errors.Join(b.DeleteRange(recordKey(l.topic, x.start), recordKey(l.topic, below), nil), setBounds(b, l.topic, bounds{below, x.end}), b.Commit(pebble.NoSync), b.Close())
}

// Fetch returns records from an offset on. If there are none, it waits for some, but at most for the given time.
func (l Log) Fetch(from int64, wait time.Duration) (kafka.Batch, error) {
	b, appended, err := l.fetch(from)
	if err != nil || len(b.Records) > 0 || wait == 0 {
		return b, err
	}
	select {
	case <-appended:
	case <-time.After(wait):
	}
	b, _, err = l.fetch(from)
	return b, err
}

func (l Log) fetch(from int64) (b kafka.Batch, appended <-chan struct{}, err error) {
	s := l.store
	s.appending.Lock() // a batch is visible before it is synced
	defer s.appending.Unlock()
	x, err := s.boundsOf(l.topic)
	if from == kafka.Start {
		from = x.start
	}
	if err == nil && (from < x.start || from > x.end) {
		err = kafka.ErrDeleted
	}
	if b = (kafka.Batch{Next: from, End: x.end}); err != nil || from == x.end {
		return b, s.appended, err
	}
	it, err := s.db.NewIter(&pebble.IterOptions{LowerBound: recordKey(l.topic, from), UpperBound: recordKey(l.topic, math.MaxInt64)})
	if err != nil {
		return b, nil, err
	}
	for size, ok := 0, it.First(); ok && size < 4<<20; ok = it.Next() {
		value := bytes.Clone(it.Value())
		n, head := binary.Uvarint(value)
		if head <= 0 || n > uint64(len(value)-head) {
			return b, nil, errors.Join(fmt.Errorf("record %d of %q is damaged", b.Next, l.topic), it.Close())
		}
		b.Records = append(b.Records, kafka.Record{Topic: l.topic, Offset: b.Next, Key: value[head:][:n], Value: value[head:][n:]})
		b.Next, size = b.Next+1, size+len(value)
	}
	return b, s.appended, it.Close()
}

// HasRun reports whether the newest checkpoint has states or messages.
func (e *Engine) HasRun() (bool, error) {
	states, err := e.store.any("s")
	messages, failed := e.store.any("q")
	return states || messages, errors.Join(err, failed)
}

// EachAddress calls f for each address that has a persisted state with the given name in the newest checkpoint, until f returns an error.
func (e *Engine) EachAddress(state string, f func(function, id string) error) error {
	return e.store.each("s", func(key, _ []byte) (bool, error) {
		if parts := strings.SplitN(string(key[1:]), "/", 3); len(parts) == 3 && parts[1] == state {
			return true, f(parts[0], parts[2])
		}
		return true, nil
	})
}
