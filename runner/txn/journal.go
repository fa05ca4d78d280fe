// This file keeps a loop of calls from encoding a large record for each call.
//
// Such a record is stored as a journal: a snapshot, and the events that have arrived since. The machine caches the decoded record. If the next
// step runs on another machine, or is repeated, it replays the events. A new snapshot is taken when the work since the last one reaches its size,
// so that snapshots cost no more than a constant factor.
//
// Each entry has a digest of the event that the frames sent in response. A replay with the same digests is a valid execution, since other addresses
// have seen nothing else. One that differs, as after uuid.New, restarts the transaction.

package txn

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"hash/maphash"
	"slices"
	"sync"

	"github.com/stateful-entities/sfc/runner"
)

const (
	minJournaled      = 4 << 10  // size of a record from which it gets a journal, in bytes
	journaledAttempts = 4        // later attempts of a transaction have no journal, so that failing replays cannot starve it
	maxCached         = 16 << 20 // total size of the journals whose decoded records a machine keeps, in bytes
	maxCachedRecords  = 256
)

// A journal begins with journalV1, as no record does. Then come the work since the snapshot in 4 bytes, the snapshot, and an event and a
// digest for each entry. Each of these three has its length in front, in 4 bytes.
const (
	journalV1   = "\xff\x01"
	journalHead = len(journalV1) + 4
)

var (
	errDiverged = errors.New("the replay differs from the first execution")
	errJournal  = errors.New("the journal of a transaction is truncated")
)

func isJournal(record []byte) bool {
	return len(record) >= journalHead && bytes.HasPrefix(record, []byte(journalV1))
}

func appendSized(b, item []byte) []byte {
	return append(binary.BigEndian.AppendUint32(b, uint32(len(item))), item...)
}

// cutSized is the inverse of appendSized. It returns nil if b is too short.
func cutSized(b []byte) (item, rest []byte) {
	if len(b) < 4 || int64(binary.BigEndian.Uint32(b)) > int64(len(b)-4) {
		return nil, nil
	}
	end := 4 + int(binary.BigEndian.Uint32(b))
	return b[4:end], b[end:]
}

// resume is like [runner.Activate], but the records that it takes and returns may be journals.
func (s *step) resume(tx identity, home runner.Participant, ev runner.Event) (record []byte, out runner.Event, err error) {
	journal := home.Record
	if !isJournal(journal) {
		if len(journal) < s.minJournaled || tx.attempt >= journaledAttempts {
			return runner.Activate(s.Program, s.Limits, home, ev)
		}
		journal = appendSized(binary.BigEndian.AppendUint32([]byte(journalV1), 0), journal)
	}
	var entries []byte
	if home.Record, entries = cutSized(journal[journalHead:]); home.Record == nil {
		return nil, out, errJournal
	}
	key := cacheKey{s.at, tx, maphash.Bytes(cacheSeed, home.Committed), maphash.Bytes(cacheSeed, journal)}
	frames := s.cache.take(key)
	if frames == nil {
		if frames, err = s.replay(home, entries, ev.Meter.Request); err != nil {
			return nil, out, err
		}
	}
	if out, err = frames.Deliver(s.Limits, home, ev); err != nil {
		return nil, out, err
	}
	entry := appendSized(appendSized(nil, s.encodeEvent(ev)), s.digest(out))
	work := int64(binary.BigEndian.Uint32(journal[len(journalV1):])) + int64(len(entry)) + max(0, ev.Meter.Steps-out.Meter.Steps) + max(0, ev.Meter.Bytes-out.Meter.Bytes)
	if !frames.Waits() || work > int64(max(len(home.Record), minJournaled)) || len(journal)+len(entry) > s.suspendedLimit() {
		return frames.Close(out)
	}
	journal = slices.Concat(journal, entry)
	binary.BigEndian.PutUint32(journal[len(journalV1):], uint32(work))
	key.journal = maphash.Bytes(cacheSeed, journal)
	s.cache.put(cached{key, frames, len(journal) + len(home.Committed)})
	return journal, out, nil
}

// replay delivers the events in entries to the snapshot in home. The time of r may be later than at first only if no code has read it.
func (s *step) replay(home runner.Participant, entries []byte, r runner.Request) (*runner.Suspended, error) {
	frames := runner.NewSuspended(s.Program)
	for home.Debug = nil; len(entries) > 0; {
		var event, digest []byte
		event, entries = cutSized(entries)
		if digest, entries = cutSized(entries); digest == nil {
			return nil, errJournal
		}
		ev := runner.Event{Meter: runner.Meter{Request: r}}
		if err := decode(s.Program, event, func(c coder) { c.event(&ev) }); err != nil {
			return nil, err
		}
		out, err := frames.Deliver(s.Limits, home, ev)
		if err != nil {
			return nil, err
		}
		if !bytes.Equal(digest, s.digest(out)) {
			return nil, errDiverged
		}
	}
	return frames, nil
}

// encodeEvent encodes an event without its trace. It returns nil if the event is longer than any message can be.
func (s *step) encodeEvent(ev runner.Event) []byte {
	ev.Meter.Trace = nil
	b, _ := encode(s.Program, func(c coder) { c.event(&ev) })
	return b
}

func (s *step) digest(ev runner.Event) []byte {
	b := s.encodeEvent(ev)
	if ev.Meter.Clock {
		b = binary.AppendVarint(b, ev.Meter.Request.Time.UnixNano())
	}
	sum := sha256.Sum256(b)
	return sum[:16]
}

// A cacheKey identifies a decoded record. After the recovery of an engine, an attempt may run again on other states, so it includes hashes of these.
type cacheKey struct {
	at                 runner.Address
	tx                 identity
	committed, journal uint64
}

var cacheSeed = maphash.MakeSeed()

type cached struct {
	key    cacheKey
	frames *runner.Suspended
	size   int
}

// A recordCache has the decoded records of recent journals.
type recordCache struct {
	mu      sync.Mutex
	entries []cached // the oldest first
	size    int
}

// take removes a record from the cache, because the next event changes it. It returns nil if the cache does not have it.
func (c *recordCache) take(key cacheKey) *runner.Suspended {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.IndexFunc(c.entries, func(e cached) bool { return e.key == key }); i >= 0 {
		return c.remove(i)
	}
	return nil
}

func (c *recordCache) put(e cached) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.entries) > 0 && c.size+e.size > maxCached || len(c.entries) == maxCachedRecords {
		c.remove(0)
	}
	c.entries, c.size = append(c.entries, e), c.size+e.size
}

func (c *recordCache) remove(i int) *runner.Suspended {
	e := c.entries[i]
	c.entries, c.size = slices.Delete(c.entries, i, i+1), c.size-e.size
	return e.frames
}
