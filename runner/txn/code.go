// This file encodes cells and messages. A single description of each type serves both for writing and for reading.

package txn

import (
	"encoding/json"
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

// fields must be called before the parts of a struct are written or read. n is the number of parts.
func (c coder) fields(n int) {
	if c.e != nil {
		c.e.Array(n)
	} else {
		c.d.ArrayOf(n)
	}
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
	var there []T
	if *v != nil {
		there = []T{**v}
	}
	list(c, &there, value)
	*v = nil
	if len(there) > 0 {
		*v = &there[0]
	}
}

func (c coder) fault(e *sfc.Error) {
	fields := []*string{&e.Code, &e.Message, &e.Entity, &e.Method, &e.At, &e.Errors}
	var texts []string
	if c.e != nil {
		for _, f := range fields {
			texts = append(texts, *f)
		}
	}
	list(c, &texts, c.text)
	for i := range min(len(texts), len(fields)) { // earlier versions wrote fewer fields
		*fields[i] = texts[i]
	}
}

func (c coder) event(ev *runner.Event) {
	c.fields(18)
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
	// Earlier releases only read messages without a tag, and these are the only ones as long as there is no feed.
	const untagged, tagged = 19, 22
	n := untagged
	if m.tag != (tag{}) {
		n = tagged
	}
	if c.e != nil {
		c.e.Array(n)
	} else {
		n = c.d.Array() // if it is neither, decoding fails below or at the end
	}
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
	if n != untagged {
		number(c, &m.tag.epoch)
		number(c, &m.tag.tx)
		number(c, &m.tag.parts)
	}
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
	c.fields(5)
	number(c, &x.last)
	list(c, &x.holders, func(h *holder) {
		c.fields(8)
		c.identity(&h.tx)
		number(c, &h.mode)
		c.bytes(&h.record)
		c.flag(&h.visited)
		c.flag(&h.changed)
		c.bytes(&h.value)
	})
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
}
