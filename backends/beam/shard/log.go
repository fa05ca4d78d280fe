// This file writes the log of a shard, and reads it.
//
// The log contains the newest value for each key. For an account and a request with the id r-1 these are, for example:
//
//	position            {"requests":17,"messages":4,...}
//	value Account/ann   the state of the account
//	log Account/ann     its locks and suspended calls
//	value /r-1          the recorded answer
//	log /r-1            that the id was used
//
// Kafka compacts the topic: it keeps the newest record of each key. A record without a value deletes its key. A long value
// is split over several records: see parts.go.

package shard

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/backends/beam/internal/store"
	"github.com/stateful-entities/sfc/backends/internal/rollback"
	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

// Keys of records in the log. The first two are followed by the name of a cell; see [Shard.name].
const (
	keyValue    = "value "   // txn.Cell.Value
	keyLocks    = "log "     // txn.Cell.Log
	keyPosition = "position" // a position as JSON
	keyOwner    = "owner"    // a random text, written by each new owner
	keyHost     = "host v1"  // the transactional id of the Host that writes the log; see open.go
)

// position says up to where a shard has read its topics, and how many messages it has exchanged with each other shard.
// The shard writes it to the log with each commit.
type position struct {
	Requests int64    `json:"requests"` // offset of the next request
	Messages int64    `json:"messages"` // offset of the next message
	Sent     []uint64 `json:"sent"`     // number of messages sent to each shard
	Received []uint64 `json:"received"` // number of messages received from each shard
	// Partial has the beginning of a message whose last record the shard has not taken yet, by the number of the sender.
	Partial map[uint64][]byte `json:"partial,omitempty"`
}

// read calls f for the records of a shard's log that come before the record with the given key and value. If there is
// no such record, read does not return.
func read(c *kafka.Client, topic string, shard int, key, value string, f func(kafka.Record)) error {
	found := make(chan struct{})
	ended := false
	r, err := c.Read(topic, shard, kafka.Start, func(r kafka.Record) {
		switch {
		case ended:
		case string(r.Key) == key && string(r.Value) == value:
			ended = true
			close(found)
		default:
			f(r)
		}
	})
	if err != nil {
		return err
	}
	<-found
	return kafka.Close(r)
}

// restore applies a record of the log to the checkpoint or to a cell.
func (s *Shard) restore(r kafka.Record) error {
	if c := &s.checkpoint; string(r.Key) == keyPosition {
		c.Position, c.Offset, c.Earliest, c.Latest = r.Value, r.Offset, r.Time.UnixMilli(), r.Time.UnixMilli()
		return nil
	}
	return s.cells.restore(r)
}

// changes returns the log records for everything that has changed since the last commit. The position must come first: see checkpoint.go.
func (s *Shard) changes() []kafka.Record {
	records, p := []kafka.Record{s.record(keyPosition, s.sealed.text)}, parts{}
	p.had(keyPosition, s.checkpoint.Position)
	add := func(key string, before, after []byte, always bool) {
		if always || !txn.Same(before, after) {
			p.had(key, before)
			records = append(records, s.record(key, after))
		}
	}
	records = slices.Grow(records, 2*len(s.cells.changed))
	for name, c := range s.cells.changed {
		add(keyValue+name, c.Before.Value, c.After.Value, false)
		// A rebuild takes the age of a trace from its newest record, and compaction removes the tombstone of the answer.
		dropped := c.Before.Queue(name) == store.Answers && c.After.Queue(name) == store.Traces
		add(keyLocks+name, c.Before.Log, c.After.Log, dropped)
	}
	return p.split(records)
}

func bytesIn(records []kafka.Record) (n int64) {
	for _, r := range records {
		n += int64(len(r.Key) + len(r.Value))
	}
	return n
}

func (p position) text() []byte {
	text, err := json.Marshal(p)
	if err != nil {
		panic(err) // impossible: it consists of numbers
	}
	return text
}

// minLog is the minimum size of a log that is shortened, in bytes.
const minLog = 4 << 20

// shorten shortens a long log if the broker does not compact topics: it writes the newest value of each key again, and then deletes all older records.
func (s *Shard) shorten() error {
	if !s.Shorten || s.logged < minLog+s.kept {
		return nil
	}
	start, err := s.Kafka.End(s.Names.Log, s.number)
	if err != nil {
		return err
	}
	records, err := s.all()
	if err != nil {
		return err
	}
	begin := time.Now()
	if err := s.host.writer.Commit(records...); err != nil {
		return err
	}
	s.logged, s.kept, s.end = 0, bytesIn(records), start
	if err := s.committed(begin, len(records)); err != nil {
		return err
	}
	return s.Kafka.Delete(s.Names.Log, s.number, start)
}

// all returns the log records for everything that the shard stores.
func (s *Shard) all() ([]kafka.Record, error) {
	records := []kafka.Record{s.record(keyPosition, s.sealed.text)}
	if !s.host.alone {
		records = append(records, s.record(keyHost, []byte(s.host.id)))
	}
	err := s.cells.store.Each(func(name string, c store.Cell) {
		if c.Value != nil {
			records = append(records, s.record(keyValue+name, c.Value))
		}
		if c.Log != nil {
			records = append(records, s.record(keyLocks+name, c.Log))
		}
	})
	return parts{}.split(records), err
}

// record returns a record of the shard's log.
func (s *Shard) record(key string, value []byte) kafka.Record {
	return kafka.Record{Topic: s.Names.Log, Partition: s.number, Key: []byte(key), Value: value}
}

// withStates copies the states in the logs of all shards to a temporary store, and calls f with a function that lists them.
func withStates(c *kafka.Client, n Names, shards int, f func(rollback.States) error) (err error) {
	w, err := c.Writer(n.Log+"-reader", n.Log)
	if err != nil {
		return err
	}
	defer w.Close() // no transaction is open
	const key = "reader"
	mark := rand.Text()
	marks := make([]kafka.Record, shards)
	for i := range marks {
		marks[i] = kafka.Record{Topic: n.Log, Partition: i, Key: []byte(key), Value: []byte(mark)}
	}
	if err := w.Commit(marks...); err != nil {
		return err
	}
	folder, err := scratch.New("", "sfc-states-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, folder.Remove()) }()
	cache := store.NewCache(64<<20, 1)
	defer cache.Close()
	local, err := store.Create(folder.Path, 0, cache)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, local.Remove()) }()
	states := newTable(local)
	for shard := range shards {
		var bad error
		err := read(c, n.Log, shard, key, mark, whole(func(r kafka.Record, _ error) { // the shard reports a part that is unreadable
			if name, ok := strings.CutPrefix(string(r.Key), keyValue); ok && bad == nil && !strings.HasPrefix(name, "/") {
				bad = states.restore(r)
			}
		}))
		if err := errors.Join(err, bad, states.save()); err != nil {
			return err
		}
	}
	return f(func(visit func(string, []byte, runner.Pages)) error {
		return local.Each(func(name string, c store.Cell) {
			ty, _, _ := strings.Cut(name, "/")
			visit(ty, c.Value, nil)
		})
	})
}

// EachName calls f with the name of each cell that has had a value, until f returns an error. A name may recur.
func EachName(c *kafka.Client, n Names, f func(name string) error) error {
	return c.Each(n.Log, func(r kafka.Record) error {
		if name, ok := strings.CutPrefix(string(r.Key), keyValue); ok && r.Value != nil {
			return f(name)
		}
		if key, ok := strings.CutPrefix(string(r.Key), keyLocks+"/"); ok && r.Value != nil && txn.IsProcess(key) {
			return f("/" + key)
		}
		return nil
	})
}
