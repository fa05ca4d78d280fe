// This file recognizes a log that has lost its tail.
//
// Kafka acknowledges a record before it syncs it. After a power failure, the log may be shorter than what a server has read, and another
// server may continue it from there:
//
//	folder:  a1 a2 a3
//	log:     a1 a2 b1 b2
//
// While the log has the offset of a3, the server finds b1 there. Once that is trimmed, only [Ends] shows that the term of a has ended with a2.
//
// Invariant: a folder has the same data at all positions from [State.Changed] to its tip. So a loss
// matters only if the log lacks the record at Changed. In the example, if a2 is a batch and a3 is a
// heartbeat, the server falls back to a2, and continues with b1.
//
// A writer may therefore keep running after the log has lost some of its own records. Two rules for
// ids keep such a writer from hiding the loss of a batch from another server:
//
//   - No id is sent twice. Suppose that the log loses the heartbeat a3 and the batch a4, and that
//     the writer a repeats a4. The repetition is invalid, but may land at the former offset of a4.
//     If it had the same id, a server that has applied a4 would conclude that nothing was lost.
//   - Each claim has a new ID.Writer. Suppose that the log loses the claim b1 and the batch b2, and
//     that the server b claims the same term again. If that claim had the id b3, Ends would say
//     that the term includes b2.

package chain

import (
	"encoding/binary"
	"slices"
)

// Length returns the number of records up to the last valid one. A shorter log has lost it.
func (p Position) Length() int64 {
	if p.IsEmpty() {
		return 0
	}
	return p.Offset + 1
}

// Rewind forgets the invalid records after the tip. A server must call it after a broken connection, and must then find the tip at its offset:
// valid records may have replaced the others.
func (s *State) Rewind() {
	switch {
	case s.IsEmpty():
		*s = State{}
	case s.Tip == s.Settled.Tip:
		s.Position = s.Settled
	default:
		s.Next = s.Offset + 1
	}
}

// FallBack forgets the records after [State.Changed], and reports whether any of them was valid. A
// server calls FallBack when the log lacks the tip, and must then find the new tip at its offset.
// If FallBack returns false, the missing tip had changed data, so the log has lost data.
func (s *State) FallBack() bool {
	if s.Tip == s.Changed.Tip {
		return false
	}
	*s = Resume(s.Changed, s.Changed)
	return true
}

// Ends has the encoded id of the last valid record of each of the latest terms, in their order. It is stored.
type Ends []byte

const maxEnds = 1000

// With returns e with a further term.
func (e Ends) With(last ID) Ends {
	kept := e[max(0, len(e)-(maxEnds-1)*idSize):]
	return binary.BigEndian.AppendUint64(slices.Concat(kept, last.Writer[:]), last.Sequence)
}

// Has reports whether the chain has a record that was valid the given number of terms before the last one in e. known is false if e does
// not go back that far.
func (e Ends) Has(id ID, ago int) (has, known bool) {
	switch {
	case ago < 0:
		return false, true
	case ago >= len(e)/idSize:
		return false, false
	}
	last := decodeID(e[len(e)-(ago+1)*idSize:])
	return id.Writer == last.Writer && id.Sequence <= last.Sequence, true
}
