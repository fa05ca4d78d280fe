// This file encodes cells and messages. A single description of each type serves both for writing and for reading.

package txn

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/runner"
)

// coder writes or reads the parts of a value, so that a single function can describe both directions. It writes if e is set,
// and reads if d is set.
type coder struct {
	p *runner.Program
	e *runner.Enc
	d *runner.Dec

	version byte // of the format; 0 for values without one
}

// encode returns the encoding of a value. The function describe must pass each part of the value to the coder. Equal values
// have equal encodings.
func encode(p *runner.Program, describe func(coder)) ([]byte, error) {
	return p.Encode(false, func(e *runner.Enc) { describe(coder{p: p, e: e}) })
}

// decode reads the encoding b. The function describe must pass the variables for the parts of the value to the coder, in the
// same order as for encode.
func decode(p *runner.Program, b []byte, describe func(coder)) error {
	return p.Decode(b, func(d *runner.Dec) { describe(coder{p: p, d: d}) })
}

// formatVersion is the first byte of messages and logs. Those of earlier releases have none: they begin with the head of a CBOR array.
const (
	formatVersion = 2
	cborArray     = 0x80
)

// encodeVersioned is like encode, for a message or a log.
func encodeVersioned(p *runner.Program, describe func(coder)) ([]byte, error) {
	return p.Encode(false, func(e *runner.Enc) {
		e.Int(formatVersion)
		describe(coder{p: p, e: e, version: formatVersion})
	})
}

// decodeVersioned is like decode, for a message or a log.
func decodeVersioned(p *runner.Program, b []byte, describe func(coder)) error {
	if len(b) == 0 || b[0] >= cborArray {
		return decode(p, b, describe)
	}
	if b[0] != formatVersion {
		return fmt.Errorf("it has the format version %d, which a newer release of sfc has written: use that release", b[0])
	}
	return p.Decode(b[1:], func(d *runner.Dec) { describe(coder{p: p, d: d, version: b[0]}) })
}

// fields must be called before the parts of a struct are written or read. n is the number of parts.
func (c coder) fields(n int) {
	if c.e != nil {
		c.e.Array(n)
	} else {
		c.d.ArrayOf(n)
	}
}

// extended is like fields for a struct that has grown, and returns the number of parts. In a value without a version, that is one of earlier.
func (c coder) extended(n int, earlier ...int) int {
	if c.version > 0 || c.e != nil {
		c.fields(n)
	} else if n = c.d.Array(); !slices.Contains(earlier, n) {
		c.d.ArrayOf(-1) // fails
	}
	return n
}

// either returns long if the condition holds, and otherwise short.
func either(condition bool, long, short int) int {
	if condition {
		return long
	}
	return short
}

func number[N ~int | ~int64 | ~uint8](c coder, n *N) {
	if c.e != nil {
		c.e.Int(int64(*n))
	} else {
		*n = N(c.d.Int())
	}
}

func (c coder) flag(b *bool) {
	if c.e != nil {
		c.e.Bool(*b)
	} else {
		*b = c.d.Bool()
	}
}

func (c coder) text(s *string) {
	if c.e != nil {
		c.e.String(*s)
	} else {
		*s = c.d.String()
	}
}

// bytes writes or reads a slice of bytes. It distinguishes nil from empty.
func (c coder) bytes(b *[]byte) {
	if c.e != nil {
		c.e.Bytes(*b)
	} else {
		*b = c.d.Bytes()
	}
}

func (c coder) raw(b *json.RawMessage) { c.bytes((*[]byte)(b)) }

func (c coder) time(t *time.Time) {
	if c.e != nil {
		c.e.Time(t.UTC())
	} else {
		*t = c.d.Time()
	}
}

// address writes an entity type as its rank, which stays the same in all versions of a program. When it reads a rank
// that the program does not have, the type is [Unknown].
func (c coder) address(a *runner.Address) {
	rank := a.Type
	if c.e != nil && a.Type >= 0 {
		rank = c.p.Types[a.Type].Rank
	}
	number(c, &rank)
	if c.d != nil {
		if a.Type = rank; rank >= 0 {
			a.Type = Unknown
			for _, ty := range c.p.Types {
				if ty.Rank == rank {
					a.Type = ty.ID
				}
			}
		}
	}
	c.text(&a.Key)
}

// Unknown is the type of an address whose entity type the program no longer has.
const Unknown = -99

// list writes or reads a slice. It calls the function element for each element.
func list[T any](c coder, all *[]T, element func(*T)) {
	if c.e != nil {
		c.e.Array(len(*all))
	} else {
		*all = nil
		if n := c.d.Array(); n > 0 {
			*all = make([]T, n)
		}
	}
	for i := range *all {
		element(&(*all)[i])
	}
}

// maybe writes or reads the pointer *v. If the pointer is not nil, maybe calls value for the variable that it points to.
func maybe[T any](c coder, v **T, value func(*T)) {
	if c.e != nil {
		if c.e.Array(either(*v != nil, 1, 0)); *v != nil {
			value(*v)
		}
		return
	}
	var there []T
	list(c, &there, value)
	*v = nil
	if len(there) > 0 {
		*v = &there[0]
	}
}

func (c coder) fault(e *sfc.Error) {
	fields := []*string{&e.Code, &e.Message, &e.Entity, &e.Method, &e.At, &e.Errors, &e.Fields}
	var texts []string
	if c.e != nil {
		for _, f := range fields {
			texts = append(texts, *f)
		}
		if e.Fields == "" {
			texts = texts[:len(texts)-1]
		}
	}
	list(c, &texts, c.text)
	for i := range min(len(texts), len(fields)) { // earlier versions wrote fewer fields
		*fields[i] = texts[i]
	}
}

func (c coder) event(ev *runner.Event) {
	n := c.extended(either(c.version > 0 || len(ev.Meter.Started) > 0, 19, 18), 18, 19) // journals have digests of the short form
	number(c, &ev.Kind)
	c.address(&ev.To)
	c.address(&ev.From)
	number(c, &ev.Func)
	c.bytes(&ev.Body)
	c.flag(&ev.Yes)
	c.text(&ev.At)
	c.text(&ev.Method)
	m := &ev.Meter
	number(c, &m.Steps)
	number(c, &m.Bytes)
	number(c, &m.Depth)
	number(c, &m.Invocations)
	number(c, &m.Entities)
	c.flag(&m.Clock)
	c.bytes(&m.Random)
	c.trace(&m.Trace)
	if n > 18 {
		list(c, &m.Started, c.start)
	}
}

func (c coder) start(s *runner.Start) {
	c.fields(4)
	var name string
	if c.e != nil {
		name = s.Func.Name
	}
	c.text(&name)
	if c.d != nil { // a token from another version of the program may name a function that is gone
		s.Func = cmp.Or(c.p.Func(name), &runner.Func{Name: name})
	}
	c.text(&s.Key)
	c.bytes(&s.Arguments)
	number(c, &s.After)
}

func (c coder) trace(t **runner.Trace) {
	maybe(c, t, func(t *runner.Trace) {
		c.fields(4)
		list(c, &t.Spans, func(s *runner.Span) {
			c.fields(7)
			number(c, &s.Parent)
			for _, text := range []*string{&s.Name, &s.Type, &s.Key} {
				c.text(text)
			}
			number(c, &s.Start)
			number(c, &s.End)
			c.flag(&s.Failed)
		})
		number(c, &t.Dropped)
		number(c, &t.Open)
		number(c, &t.Skipped)
	})
}

func (c coder) request(r *Request) {
	c.fields(12)
	c.text(&r.ID)
	c.flag(&r.Client)
	c.text((*string)(&r.Kind))
	c.text(&r.Method)
	c.text(&r.Key)
	c.raw(&r.Arguments)
	c.time(&r.Time)
	c.time(&r.Deadline)
	c.text(&r.Caller)
	c.text(&r.Reply)
	c.flag(&r.Trace)
	number(c, &r.run)
}

func (c coder) holds(all *[]hold) {
	list(c, all, func(h *hold) {
		c.fields(5)
		c.address(&h.at)
		number(c, &h.mode)
		c.flag(&h.changed)
		c.text(&h.fault)
	})
}

func (c coder) identity(x *identity) {
	c.text(&x.id)
	number(c, &x.run)
	number(c, &x.attempt)
}

func (c coder) message(m *message) {
	n := c.extended(28, 19, 22, 23, 24, 26)
	number(c, &m.kind)
	c.identity(&m.tx)
	number(c, &m.version)
	c.address(&m.root)
	number(c, &m.fn)
	number(c, &m.time)
	number(c, &m.deadline)
	c.text(&m.caller)
	number(c, &m.floor)
	c.holds(&m.held)
	c.holds(&m.plan)
	number(c, &m.next)
	maybe(c, &m.event, c.event)
	maybe(c, &m.request, c.request)
	maybe(c, &m.answer, c.answer)
	c.flag(&m.refused)
	if n > 19 {
		number(c, &m.tag.epoch)
		number(c, &m.tag.tx)
		number(c, &m.tag.parts)
	}
	if n > 22 {
		c.bytes(&m.process)
	}
	if n > 23 {
		maybe(c, &m.carried, func(x *carried) {
			c.fields(3)
			c.bytes(&x.committed)
			c.holder(&x.holder)
			maybe(c, &x.request, c.request)
		})
	}
	if n > 24 {
		c.bytes(&m.packed)
		list(c, &m.tails, func(t *tail) {
			c.fields(6)
			c.address(&t.at)
			c.bytes(&t.base)
			number(c, &t.work)
			number(c, &t.limit)
			c.bytes(&t.entries)
		})
	}
	if c.version >= 2 {
		c.flag(&m.last)
		list(c, &m.copies, func(x *copied) {
			c.fields(5)
			c.address(&x.at)
			number(c, &x.heat)
			number(c, &x.mode)
			c.bytes(&x.value)
		})
	}
}

func (c coder) holder(h *holder) {
	c.fields(8)
	c.identity(&h.tx)
	number(c, &h.mode)
	c.bytes(&h.record)
	c.flag(&h.visited)
	c.flag(&h.changed)
	c.bytes(&h.value)
}

func (c coder) answer(a *Answer) {
	c.fields(5)
	c.text(&a.ID)
	c.raw(&a.Result)
	maybe(c, &a.Error, c.fault)
	list(c, &a.Changed, c.text)
	c.trace(&a.Trace)
}

func (c coder) cell(x *cell) {
	n := c.extended(6, 5, 6)
	number(c, &x.last)
	list(c, &x.holders, c.holder)
	list(c, &x.queue, c.message)
	list(c, &x.running, c.request)
	maybe(c, &x.asked, func(a *asked) {
		c.fields(5)
		number(c, &a.status)
		number(c, &a.run)
		c.bytes(&a.print)
		maybe(c, &a.request, c.request)
		list(c, &a.waiting, func(w *waiter) {
			c.fields(2)
			c.text(&w.reply)
			c.time(&w.deadline)
		})
	})
	if n > 5 {
		maybe(c, &x.process, c.resident)
	}
}

func (c coder) resident(r *resident) {
	c.fields(4)
	c.bytes(&r.stored)
	number(c, &r.revision)
	number(c, &r.legs)
	maybe(c, &r.turn, func(t *turn) {
		c.fields(4)
		c.text(&t.id)
		c.bytes(&t.during)
		c.bytes(&t.ahead)
		number(c, &t.legs)
	})
}
