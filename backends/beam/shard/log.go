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
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/kafka"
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

// restore reads a record of the log. It sets the shard's position, or the value or the log of a cell, to what the
// record contains. The age of a cell must not change when somebody sets the machine's clock, or ids of requests would be forgotten too
// early. So the record's time, which Kafka keeps as wall time, is converted to one with a reading of the monotonic clock.
func (s *Shard) restore(r kafka.Record) error {
	key := string(r.Key)
	now := time.Now()
	written := now.Add(r.Time.Sub(now))
	if key == keyPosition {
		s.position.Partial = nil // Unmarshal would add to it
		return json.Unmarshal(r.Value, &s.position)
	}
	if name, ok := strings.CutPrefix(key, keyValue); ok {
		c := s.cell(name)
		s.set(name, c, txn.Cell{Value: r.Value, Log: c.Log}, written)
	}
	if name, ok := strings.CutPrefix(key, keyLocks); ok {
		c := s.cell(name)
		s.set(name, c, txn.Cell{Value: c.Value, Log: r.Value}, written)
	}
	return nil
}

// changes returns the log records for everything that has changed since the last commit.
func (s *Shard) changes() []kafka.Record {
	records := []kafka.Record{s.record(keyPosition, s.position.text())}
	for _, name := range slices.Sorted(maps.Keys(s.changed)) {
		before, now := s.changed[name], s.cells[name]
		if !txn.Same(before.Value, now.Value) {
			records = append(records, s.record(keyValue+name, now.Value))
		}
		if !txn.Same(before.Log, now.Log) {
			records = append(records, s.record(keyLocks+name, now.Log))
		}
	}
	return records
}

func (p position) text() []byte {
	text, err := json.Marshal(p)
	if err != nil {
		panic(err) // impossible: it consists of numbers
	}
	return text
}

// Thresholds for deleting old records.
const (
	cleanEvery = 5 * time.Second // minimum time between deletions of taken requests and messages
	minLog     = 4 << 20         // minimum size of a log that is shortened, in bytes
)

// clean deletes the requests and messages in Kafka that the shards have taken and committed.
func (h *Host) clean() {
	if time.Since(h.cleaned) <= cleanEvery {
		return
	}
	requests, messages := map[int32]int64{}, map[int32]int64{}
	for _, s := range h.open {
		if s.taken {
			s.taken, requests[int32(s.number)], messages[int32(s.number)] = false, s.position.Requests, s.position.Messages
		}
	}
	if len(requests) == 0 {
		return
	}
	h.cleaned = time.Now()
	o := h.options
	if err := errors.Join(o.Kafka.DeleteEach(o.Names.Requests, requests), o.Kafka.DeleteEach(o.Names.Messages, messages)); err != nil {
		o.Log.Warn("requests that were taken stay in Kafka", "error", err)
	}
}

// shorten shortens a long log if the broker does not compact topics: it writes the newest value of each key again, and then deletes all older records.
func (s *Shard) shorten() error {
	if !s.Shorten || s.logged < minLog+2*s.size {
		return nil
	}
	start, err := s.Kafka.End(s.Names.Log, s.number)
	if err != nil {
		return err
	}
	if err := s.host.writer.Commit(s.parts.split(s.all())...); err != nil {
		return err
	}
	s.logged = 0
	return s.Kafka.Delete(s.Names.Log, s.number, start)
}

// all returns the log records for everything that the shard stores.
func (s *Shard) all() []kafka.Record {
	records := []kafka.Record{s.record(keyPosition, s.position.text())}
	if !s.host.alone {
		records = append(records, s.record(keyHost, []byte(s.host.id)))
	}
	for _, name := range slices.Sorted(maps.Keys(s.cells)) {
		c := s.cells[name]
		if c.Value != nil {
			records = append(records, s.record(keyValue+name, c.Value))
		}
		if c.Cell.Log != nil {
			records = append(records, s.record(keyLocks+name, c.Cell.Log))
		}
	}
	return records
}

// record returns a record of the shard's log.
func (s *Shard) record(key string, value []byte) kafka.Record {
	return kafka.Record{Topic: s.Names.Log, Partition: s.number, Key: []byte(key), Value: value}
}

// statesByType returns the states in all shards, by the names of their entity types. It reads the logs of all shards.
func statesByType(c *kafka.Client, n Names, shards int) (map[string][][]byte, error) {
	w, err := c.Writer(n.Log+"-reader", n.Log)
	if err != nil {
		return nil, err
	}
	defer w.Close() // no transaction is open
	const key = "reader"
	mark := rand.Text()
	marks := make([]kafka.Record, shards)
	for i := range marks {
		marks[i] = kafka.Record{Topic: n.Log, Partition: i, Key: []byte(key), Value: []byte(mark)}
	}
	if err := w.Commit(marks...); err != nil {
		return nil, err
	}
	values := map[string][]byte{}
	for shard := range shards {
		err := read(c, n.Log, shard, key, mark, parts{}.join(func(r kafka.Record, _ error) { // the shard reports a part that is unreadable
			if name, ok := strings.CutPrefix(string(r.Key), keyValue); ok {
				values[name] = r.Value
			}
		}))
		if err != nil {
			return nil, err
		}
	}
	states := map[string][][]byte{}
	for name, value := range values {
		if ty, _, _ := strings.Cut(name, "/"); value != nil && ty != "" {
			states[ty] = append(states[ty], value)
		}
	}
	return states, nil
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
