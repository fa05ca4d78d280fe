// This file keeps the buffer of a signal in segments, so that a send or receive costs the same however many values wait.

package concurrent

import (
	"strconv"
	"time"

	"github.com/stateful-entities/sfc"
)

// recordSize is the number of values, or listeners, that one record of a signal takes. The keys of stored segments depend on it.
const recordSize = 32

// A backlog describes the values that follow those in the signal's own buffer, which is then not empty. They are in the buffers of segments.
type backlog struct {
	taken, added int
	missedClose  bool // the time of the close follows theirs in mailbox.missed
}

// segmentKey returns the key of the segment for the value with the given number.
func segmentKey(id string, value int) string { return id + "#v" + strconv.Itoa(value/recordSize) }

func (m *mailbox) length() int {
	if m.backlog == nil {
		return len(m.buffer)
	}
	return len(m.buffer) + m.backlog.added - m.backlog.taken
}

// push adds a value to the signal. missed is its entry in mailbox.missed.
func (m *mailbox) push(value payload, missed time.Time) {
	if m.backlog == nil && len(m.buffer) < recordSize {
		m.pushHere(value, missed)
		return
	}
	if m.backlog == nil {
		m.backlog = &backlog{}
	}
	key := segmentKey(m.id, m.backlog.added)
	if m.backlog.added%recordSize == 0 {
		_ = &mailbox{id: key}
	}
	m.backlog.added++
	sfc.Get[mailbox](key).pushHere(value, missed)
}

func (m *mailbox) pushHere(value payload, missed time.Time) {
	m.noteMissed(missed)
	m.buffer = append(m.buffer, value)
}

// noteMissed sets the entry in m.missed for what follows the buffer.
func (m *mailbox) noteMissed(at time.Time) {
	if !at.IsZero() {
		m.missed = append(append(m.missed, make([]time.Time, len(m.buffer)-len(m.missed))...), at)
	}
}

// pop takes the oldest value of the signal. Values move between records one at a time, since several may exceed the limit of a message.
func (m *mailbox) pop() payload {
	value, _ := m.popHere()
	if b := m.backlog; b != nil && len(m.buffer) == 0 {
		m.pushHere(sfc.Get[mailbox](segmentKey(m.id, b.taken)).popSegment())
		if b.taken++; b.taken == b.added {
			if m.backlog = nil; b.missedClose {
				m.noteMissed(m.closed)
			}
		}
	}
	return value
}

func (m *mailbox) popHere() (value payload, missed time.Time) {
	if len(m.missed) > 0 {
		missed, m.missed = m.missed[0], m.missed[1:]
	}
	value, m.buffer = m.buffer[0], m.buffer[1:]
	return value, missed
}

func (m *mailbox) popSegment() (payload, time.Time) {
	value, missed := m.popHere()
	m.deleteIfIdle()
	return value, missed
}
