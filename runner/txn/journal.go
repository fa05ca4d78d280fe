// This file keeps a loop of calls from encoding a large record for each call.
//
// Such a record is stored as a journal: a snapshot, and the events that have arrived since. The machine caches the decoded record. If the next
// step runs on another machine, or is repeated, it replays the events. A new snapshot is taken when the work since the last one reaches its size,
// so that snapshots cost no more than a constant factor.
//
// Each entry has a digest of the event that the frames sent in response. A replay with the same digests is a valid execution, since other addresses
// have seen nothing else. One that differs, as after uuid.New, restarts the transaction.
//
// If the callee's machine has the caller's record in its cache, it continues the caller and runs callbacks to it itself, so that the engine need
// not move the snapshot. The token then carries the new entries until it comes to the caller again. As in carry.go, this is safe because the
// caller stays locked.

package txn

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/stateful-entities/sfc/runner"
)

const (
	minJournaled      = 4 << 10 // size of a record from which it gets a journal, in bytes
	journaledAttempts = 4       // later attempts of a transaction have no journal, so that failing replays cannot starve it
	maxTail           = 8 << 10 // size of the entries that a token carries for one journal, in bytes
	maxTails          = 4       // journals for which a token carries entries; each of several nested loops has its own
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

// A tail is the part of a journal that a token carries.
type tail struct {
	at          runner.Address // where the journal is
	base        []byte         // hash of the state and the journal there
	work, limit int64          // since the snapshot, and until the next one
	entries     []byte
}

// cutTail returns the tail for an address, and a copy of the other tails. If there is none, it returns all and false.
func cutTail(all []tail, at runner.Address) (t tail, rest []tail, found bool) {
	i := slices.IndexFunc(all, func(t tail) bool { return t.at == at })
	if i < 0 {
		return t, all, false
	}
	return all[i], slices.Concat(all[:i], all[i+1:]), true
}

// withTail returns the tails in all, and t if there is room. Only a tail without entries can make room: nothing else stores the entries.
func withTail(all []tail, t tail) []tail {
	if i := slices.IndexFunc(all, func(t tail) bool { return len(t.entries) == 0 }); len(all) >= maxTails && i >= 0 {
		all = slices.Concat(all[:i], all[i+1:])
	}
	if len(all) >= maxTails {
		return all
	}
	return append(slices.Clip(all), t)
}

func (s *step) newTail(committed, journal []byte) tail {
	sum := sha256.New()
	sum.Write(committed)
	sum.Write(journal)
	snapshot, _ := cutSized(journal[journalHead:])
	return tail{
		at: s.at, base: sum.Sum(nil)[:16], work: int64(binary.BigEndian.Uint32(journal[len(journalV1):])),
		limit: int64(min(max(len(snapshot), minJournaled), s.suspendedLimit()-journalHead-4-len(snapshot))),
	}
}

// extend adds the entry for the event ev, whose encoding is given, and to which the frames of c have responded. It returns false if a snapshot is due.
func (s *step) extend(t *tail, ev runner.Event, encoded []byte, c *cached) bool {
	entry := appendSized(appendSized(nil, encoded), s.digest(c.out))
	t.work += int64(len(entry)) + max(0, ev.Meter.Steps-c.out.Meter.Steps) + max(0, ev.Meter.Bytes-c.out.Meter.Bytes)
	t.entries = slices.Concat(t.entries, entry)
	return c.frames.Waits() && t.work <= t.limit
}

// resume is like [runner.Activate] for the token x, but the records that it takes and returns may be journals.
func (s *step) resume(x *message, home runner.Participant, ev runner.Event) (record []byte, out runner.Event, err error) {
	journal := home.Record
	if !isJournal(journal) {
		if len(journal) < s.minJournaled || x.tx.attempt >= journaledAttempts {
			return runner.Activate(s.Program, s.Limits, home, ev)
		}
		journal = appendSized(binary.BigEndian.AppendUint32([]byte(journalV1), 0), journal)
	}
	t, rest, carried := cutTail(x.tails, s.at)
	if x.tails = rest; !carried {
		t = s.newTail(home.Committed, journal)
	}
	key, encoded := t.key(x.tx), s.encodeEvent(ev)
	c := s.cache.take(key.after(ev, encoded))
	if c == nil {
		var entries []byte
		if home.Record, entries = cutSized(journal[journalHead:]); home.Record == nil {
			return nil, out, errJournal
		}
		if c = s.cache.take(key); c == nil {
			c = &cached{}
			if c.frames, err = s.replay(home, slices.Concat(entries, t.entries), ev.Meter.Request); err != nil {
				return nil, out, err
			}
		}
		if c.out, err = c.frames.Deliver(s.Limits, home, ev); err != nil {
			return nil, out, err
		}
	}
	if out = c.out; !s.extend(&t, ev, encoded, c) {
		return c.frames.Close(out)
	}
	journal = slices.Concat(journal, t.entries)
	binary.BigEndian.PutUint32(journal[len(journalV1):], uint32(t.work))
	t = s.newTail(home.Committed, journal)
	x.tails = withTail(x.tails, t)
	s.cache.put(&cached{key: t.key(x.tx), frames: c.frames, size: len(journal) + len(home.Committed)})
	return journal, out, nil
}

// continueCached delivers the reply or callback x to the cached record of its tail t; rest are its other tails. Unless frames then still wait and
// send an event to another address, it sends x on, and leaves the outcome in the cache. A callback needs no further lock, because the record's
// first event has acquired it in the same mode.
func (s *step) continueCached(x message, t tail, rest []tail) (err error) {
	ev := withOwnTrace(*x.event)
	c := s.cache.take(t.key(x.tx))
	if c == nil {
		return s.send(t.at, x)
	}
	x.meter(&ev)
	if c.out, err = c.frames.Deliver(s.Limits, runner.Participant{Debug: s.debug()}, ev); err != nil {
		return err
	}
	out, encoded := c.out, s.encodeEvent(ev)
	sends := out.To.Type != runner.Client && out.To != t.at && len(out.Body) <= s.suspendedLimit() && tooManyStarts(out.Meter.Started, x.caller) == nil
	if !sends || !s.extend(&t, ev, encoded, c) || len(t.entries) > maxTail {
		c.key = c.key.after(ev, encoded)
		c.size += int(min(max(0, ev.Meter.Bytes-out.Meter.Bytes), maxCached))
		s.cache.put(c)
		return s.send(t.at, x)
	}
	s.cache.put(&cached{key: t.key(x.tx), frames: c.frames, size: c.size})
	x.carry(&out)
	if x.tails = append(rest, t); out.Meter.Clock {
		x.floor = ev.Meter.Request.Time.UnixNano()
	}
	return s.forward(out.To, x)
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
