// This file writes the feed: what each address tells about the decided transactions that have locked it.
//
// Participants commit after the decision, so no checkpoint of an engine shows whole transactions only. Instead, the root counts the
// locks in its decision, and each address emits a part when it releases its lock. An address that was only read emits one too, also
// if the request failed: without it a reader could not tell that the transaction precedes the next write there. A restart emits
// nothing. order.go turns the parts into a serial order.

package txn

import (
	"fmt"
	"hash/crc32"
	"hash/fnv"
	"time"

	"github.com/stateful-entities/sfc/runner"
)

// A Deployment tells a [Machine] what holds for all of its addresses. Its methods must not block, and may be called concurrently.
type Deployment interface {
	// Epoch identifies the current feed. It is 0 if no feed is kept.
	Epoch() int64
	// Forgot reports whether a request with this id may have run before the data was restored, although no cell knows the id.
	Forgot(id string) bool
}

// A Part is what one address tells about a decided transaction. The engine must append the parts of an address to the feed in order,
// and atomically with the other effects of their step.
type Part struct {
	Epoch int64 // of the feed when the transaction was decided
	Tx    int64 // identifies the transaction
	Of    int   // number of its parts

	Type   string // of the entity; empty at the address of a request or a process
	IntKey bool   // whether the type has integer keys
	Key    string
	Access Access
	Before int64  // Checksum of the state that Value replaces, or Revision of the process
	Value  []byte // the state, or the process as JSON, unless Access is Read; nil if there is none

	// Only one part of a transaction has the following fields.
	ID     string    // of the request
	Time   time.Time // no later than what time.Now has returned to it; in the report of a process, zero unless a turn is running
	Record *Record   // nil unless the answer is recorded; but see [step.succeed]
}

// Name returns the name of the part's address: Type/key, or /id.
func (p *Part) Name() string { return p.Type + "/" + p.Key }

// An Access is what a transaction has done at an address.
type Access uint8

// The accesses.
const (
	Read     Access = iota // it has left the state as it was
	Written                // it has replaced the state
	Reported               // a request of kind Report has copied the state
	Erased                 // a request of kind Erase has erased the record of the request whose id is in Key
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Checksum returns the checksum of the value of a cell. Only that of nil is 0.
func Checksum(value []byte) int64 {
	if value == nil {
		return 0
	}
	return int64(len(value)+1)<<32 | int64(crc32.Checksum(value, castagnoli))
}

// A tag is what all parts of a transaction have in common. The zero tag means that the transaction emits none.
type tag struct {
	epoch, tx int64
	parts     int
}

// epoch returns the epoch of the feed, or 0.
func (m *Machine) epoch() int64 {
	if m.Deployment == nil {
		return 0
	}
	return m.Deployment.Epoch()
}

// newTag returns the tag of the request r, which this step ends while it holds the given locks, and which starts the given number of processes.
// The root emits a part even if it is not among the locks.
func (s *step) newTag(r *Request, held []hold, starts int) tag {
	t := tag{epoch: s.epoch(), parts: 1 + starts}
	if t.epoch == 0 {
		return tag{}
	}
	for _, h := range held {
		if h.at != s.at {
			t.parts++
		}
	}
	t.tx = int64(s.hash(r))
	return t
}

// hash returns the hash of [step.seed].
func (s *step) hash(r *Request) uint64 {
	sum := fnv.New64a()
	fmt.Fprint(sum, s.seed(r))
	return sum.Sum64()
}

// seed identifies the transaction of the request r, which this step ends. An id and a run may recur after the id is forgotten, so it includes the
// time of the step. One step may answer several requests with the same unchecked id.
func (s *step) seed(r *Request) string {
	return fmt.Sprintln(r.ID, r.run, s.at.Type, s.at.Key, s.now.UnixNano(), len(s.out.Answers))
}

// part returns the part of this address. before is its value before the transaction, which must have released its lock.
func (s *step) part(t tag, before []byte, written bool) Part {
	p := Part{Epoch: t.epoch, Tx: t.tx, Of: t.parts, Key: s.at.Key}
	if s.at.Type >= 0 {
		ty := s.Program.Types[s.at.Type]
		p.Type, p.IntKey = ty.Name, ty.IntKey
		if written {
			p.Access, p.Before, p.Value = Written, Checksum(before), s.c.Value
		}
	}
	return p
}

// released emits the part of an address other than the root. A transaction that was decided before the feed began has no tag. Its writes
// are emitted with the epoch 0, so that a mirror does not miss them.
func (s *step) released(t tag, before []byte) {
	written := !Same(before, s.c.Value)
	if t.epoch != 0 || written && s.epoch() != 0 {
		s.out.Parts = append(s.out.Parts, s.part(t, before, written))
	}
}

// conclude ends a request that has run, and emits the part of its root. That part contains the record, so an effect and its recorded
// answer are always in the same snapshot. before is the root's value before the request.
func (s *step) conclude(t tag, r Request, a Answer, before []byte) error {
	return s.concludeIn(s.part(t, before, t.epoch != 0 && !Same(before, s.c.Value)), r, a, s.cell.last)
}

// concludeIn is like conclude, with p for the root's part. The request has had no earlier time than floor.
func (s *step) concludeIn(p Part, r Request, a Answer, floor int64) error {
	a.Error = bounded(a.Error)
	if p.Epoch != 0 {
		p.ID, p.Time = r.ID, time.Unix(0, max(r.Time.UnixNano(), floor)).UTC()
		if r.run > 0 && s.isRecorded(&r, a) {
			p.Record = s.record(&r, a, r.Time)
		}
		if p.Of > 1 || p.Access != Read || p.Record != nil { // a single read orders nothing
			s.out.Parts = append(s.out.Parts, p)
		}
	}
	return s.finish(r, a, false)
}

// size estimates the encoded size of a part.
func (p *Part) size() int {
	size := entrySize + len(p.Key) + len(p.Value) + len(p.ID)
	if p.Record != nil {
		size += len(p.Record.Arguments) + p.Record.Answer().size()
	}
	return size
}

// partCodec encodes parts. They contain no values of a program, so all versions of a program read them alike.
var partCodec = &runner.Program{}

// Encode returns the part as CBOR.
func (p *Part) Encode() ([]byte, error) { return encode(partCodec, func(c coder) { c.part(p) }) }

// DecodePart decodes the result of [Part.Encode].
func DecodePart(b []byte) (*Part, error) {
	p := &Part{}
	return p, decode(partCodec, b, func(c coder) { c.part(p) })
}

func (c coder) part(p *Part) {
	c.fields(12)
	number(c, &p.Epoch)
	number(c, &p.Tx)
	number(c, &p.Of)
	c.text(&p.Type)
	c.flag(&p.IntKey)
	c.text(&p.Key)
	number(c, &p.Access)
	number(c, &p.Before)
	c.bytes(&p.Value)
	c.text(&p.ID)
	c.time(&p.Time)
	maybe(c, &p.Record, func(r *Record) {
		c.fields(6)
		a := r.Answer()
		if c.answer(&a); c.d != nil {
			r.Outcome = a.Outcome()
		}
		c.time(&r.Time)
		c.text(&r.Method)
		c.text(&r.Entity)
		c.text(&r.Caller)
		c.raw(&r.Arguments)
	})
}
