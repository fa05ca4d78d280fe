// This file defines the logs of a deployment, and the records of its feed.

// Package feed is what the engines and gateways of a deployment with Kafka share besides requests
// and answers. There are four kinds of logs. All but the last have a single partition:
//
//	feed        the parts of decided transactions, which the engine writes (package txn) and mirrors read (package mirror)
//	snapshots   copies of a shard of the mirror, from which new replicas start, so that the
//	            beginning of the feed can be deleted
//	control     the state of the deployment: which feed is kept, its newest snapshot, whether writes are refused (control.go),
//	            which gateway schedules processes (leader.go), and the versions that may have written them (programs.go)
//	replies     what shards reply to the questions that other gateways have put into the feed
//	            (question.go)
package feed

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner/txn"
)

// A Log is a sequence of records. [kafka.Partition] implements it, and describes the methods.
type Log interface {
	Append(key, value []byte) (offset int64, err error)
	Barrier() (offset int64, err error)
	Fetch(from int64, wait time.Duration) (kafka.Batch, error)
	Delete(below int64) error
}

// Names are the names of the logs.
type Names struct{ Feed, Snapshots, Control string }

// NamesOf returns the names that begin with a prefix.
func NamesOf(prefix string) Names {
	return Names{prefix + "feed", prefix + "snapshots", prefix + "control"}
}

// SnapshotsOf returns the name of the log for the snapshots of a shard.
func (n Names) SnapshotsOf(shard int) string {
	if shard == 0 {
		return n.Snapshots
	}
	return fmt.Sprint(n.Snapshots, "-", shard)
}

// Replies returns the name of the topic for replies. The first gateway that needs it creates it.
func (n Names) Replies() string { return strings.TrimSuffix(n.Feed, "feed") + "replies" }

// Create creates the topics that do not exist. Of the snapshot topics, it creates only that of
// shard 0. The control topic comes last, because its existence says that there is a feed.
func (n Names) Create(c *kafka.Client) error {
	if err := errors.Join(c.CreateCompressed(n.Feed), c.CreateKept(1, n.Snapshots)); err != nil {
		return err
	}
	return c.CreateCompacted(1, n.Control)
}

// The first byte of a value in the feed is its kind. A new format needs a new kind. The key is the
// name of the part's address. A record with an empty value is a barrier, and its key may have
// questions.
const (
	kindPart     = 1 // an encoded [txn.Part], or the last chunk of one
	kindMore     = 2 // a chunk of a part, which the next record with the same key continues
	kindGap      = 3 // the reason why parts may be missing from here on
	kindAttempts = 4 // a process.Attempts as JSON, which only `sfc ps` needs
)

// ChunkSize is the size at which long values are split over several records, in bytes.
const ChunkSize = 1 << 20

// Records returns the records of a feed with the given name that contain the parts.
func Records(name string, parts []txn.Part) ([]kafka.Record, error) {
	var records []kafka.Record
	for i := range parts {
		value, err := parts[i].Encode()
		if err != nil {
			return nil, err
		}
		key := []byte(parts[i].Name())
		for ; len(value) > ChunkSize; value = value[ChunkSize:] {
			records = append(records, kafka.Record{Topic: name, Key: key, Value: slices.Concat([]byte{kindMore}, value[:ChunkSize])})
		}
		records = append(records, kafka.Record{Topic: name, Key: key, Value: slices.Concat([]byte{kindPart}, value)})
	}
	return records, nil
}

// AppendGap tells all mirrors that the feed may be incomplete from now on.
func AppendGap(l Log, why string) error {
	_, err := l.Append([]byte("gap"), append([]byte{kindGap}, why...))
	return err
}

// AppendAttempts tells all mirrors about an outside call that has no outcome.
func AppendAttempts(l Log, a process.Attempts) error {
	a.Last = a.Last[:min(len(a.Last), 4<<10)]
	text, err := json.Marshal(a)
	if err == nil {
		_, err = l.Append([]byte("attempts"), append([]byte{kindAttempts}, text...))
	}
	return err
}

// AttemptsIn returns what [AppendAttempts] has written in a record. It returns false for other records.
func AttemptsIn(r kafka.Record) (a process.Attempts, ok bool) {
	ok = len(r.Value) > 0 && r.Value[0] == kindAttempts && json.Unmarshal(r.Value[1:], &a) == nil
	return a, ok
}

// A Decoder decodes the committed records of a feed. The zero value is ready to use.
type Decoder struct {
	begun map[string]chunks // by key
}

// chunks is the beginning of a part.
type chunks struct {
	value   []byte
	offsets []int64
}

// Decode takes the next record. If that completes a part, Decode returns it, with the offsets of its records. The error says why
// parts may be missing.
func (d *Decoder) Decode(r kafka.Record) (*txn.Part, []int64, error) {
	if len(r.Value) == 0 {
		return nil, nil, nil
	}
	kind, key := r.Value[0], string(r.Key)
	switch kind {
	case kindGap:
		return nil, nil, fmt.Errorf("%s", r.Value[1:])
	case kindAttempts:
		return nil, nil, nil
	case kindPart, kindMore:
	default:
		return nil, nil, fmt.Errorf("record %d of the feed has the kind %d, which this release of sfc does not know", r.Offset, kind)
	}
	c := d.begun[key]
	c = chunks{append(c.value, r.Value[1:]...), append(c.offsets, r.Offset)}
	if kind == kindMore {
		if d.begun == nil {
			d.begun = map[string]chunks{}
		}
		d.begun[key] = c
		return nil, nil, nil
	}
	delete(d.begun, key)
	p, err := txn.DecodePart(c.value)
	if err != nil {
		return nil, nil, fmt.Errorf("record %d of the feed cannot be read: %w", r.Offset, err)
	}
	return p, c.offsets, nil
}

// Offsets returns the offsets of the records whose parts are incomplete.
func (d *Decoder) Offsets() (all []int64) {
	for _, c := range d.begun {
		all = append(all, c.offsets...)
	}
	return all
}
