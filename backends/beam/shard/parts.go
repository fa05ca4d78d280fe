// This file splits long values and messages over several Kafka records, and joins them again.
//
// In the log, a value keeps its first partSize bytes under its own key. The rest is in parts, which precede that record:
//
//	part v1 1 log Account/ann   the second MiB
//	part v1 2 log Account/ann   the rest
//	log Account/ann             the first MiB
//
// A change writes all parts again and deletes those that the new value does not have, in one transaction. So the newest
// record of each part belongs to the newest value and comes before it, whichever older records compaction has removed. An
// older value may be joined with the wrong parts, but the newest one replaces it before the shard uses it.
//
// A long message is a sequence of envelopes, of which all but the last have the type typePart. Records of other senders
// may lie between them, and the receiver may commit at any record. So its position contains what has arrived so far.

package shard

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

const (
	partSize = 1 << 20   // maximum size of a part that a shard writes, in bytes; it reads parts of any size
	keyPart  = "part "   // begins the key of a part; the version, the part's number and the value's key follow
	version  = "v1"      // of the form of parts
	typePart = "part v1" // in an envelope; no entity type has a space in its name
)

// cut returns the pieces of a value. There is at least one, and it is nil only if the value is.
func cut(value []byte) [][]byte {
	if len(value) <= partSize {
		return [][]byte{value}
	}
	return slices.Collect(slices.Chunk(value, partSize))
}

// parts has the number of parts in the log for each key whose value is split.
type parts map[string]int

// set records the number of parts of a key.
func (p parts) set(key string, n int) {
	if n == 0 {
		delete(p, key)
	} else {
		p[key] = n
	}
}

// had notes that the log has the given value for a key. All releases that split values use the same partSize.
func (p parts) had(key string, value []byte) { p.set(key, max(0, len(value)-1)/partSize) }

// split returns the records that write the given keys and values to the log.
func (p parts) split(records []kafka.Record) []kafka.Record {
	if len(p) == 0 && !slices.ContainsFunc(records, func(r kafka.Record) bool { return len(r.Value) > partSize }) {
		return records
	}
	out := make([]kafka.Record, 0, len(records))
	for _, r := range records {
		key, pieces := string(r.Key), cut(r.Value)
		for i := 1; i < len(pieces) || i <= p[key]; i++ {
			part := kafka.Record{Topic: r.Topic, Partition: r.Partition, Key: fmt.Appendf(nil, "%s%s %d %s", keyPart, version, i, key)}
			if i < len(pieces) {
				part.Value = pieces[i]
			}
			out = append(out, part)
		}
		p.set(key, len(pieces)-1)
		r.Value = pieces[0]
		out = append(out, r)
	}
	return out
}

// join returns a function that takes the records of a log in their order. It calls f with each whole value, and with an
// error for each part that it cannot read.
func (p parts) join(f func(kafka.Record, error)) func(kafka.Record) {
	waiting := map[string]map[int][]byte{} // parts whose value has not come yet, by key and number
	return func(r kafka.Record) {
		key := string(r.Key)
		if !strings.HasPrefix(key, keyPart) {
			rest := waiting[key]
			delete(waiting, key)
			if p.set(key, len(rest)); len(rest) > 0 {
				pieces := [][]byte{r.Value}
				for _, i := range slices.Sorted(maps.Keys(rest)) {
					pieces = append(pieces, rest[i])
				}
				r.Value = slices.Concat(pieces...)
			}
			f(r, nil)
			return
		}
		number, key, _ := strings.Cut(strings.TrimPrefix(key, keyPart+version+" "), " ")
		switch i, err := strconv.Atoi(number); {
		case err != nil:
			f(r, fmt.Errorf("record %d of topic %q has the key %q, which a newer release has written: use that release", r.Offset, r.Topic, r.Key))
		case r.Value == nil:
			delete(waiting[key], i)
		case waiting[key] == nil:
			waiting[key] = map[int][]byte{i: r.Value}
		default:
			waiting[key][i] = r.Value
		}
	}
}

// whole is like [parts.join], but does not keep the numbers of parts.
func whole(f func(kafka.Record, error)) func(kafka.Record) {
	p := parts{}
	return p.join(func(r kafka.Record, err error) {
		clear(p)
		f(r, err)
	})
}

// assemble takes the type and the body of an envelope from the shard from. If the envelope is the last one of its
// message, assemble returns the whole message and true.
func (p *position) assemble(from uint64, ty string, body []byte) ([]byte, bool) {
	if begun := p.Partial[from]; begun != nil {
		body = append(begun, body...)
	} else if ty == typePart {
		body = slices.Clone(body) // the record shares its memory with others
	}
	if ty != typePart {
		delete(p.Partial, from)
		return body, true
	}
	if p.Partial == nil {
		p.Partial = map[uint64][]byte{}
	}
	p.Partial[from] = body
	return nil, false
}
