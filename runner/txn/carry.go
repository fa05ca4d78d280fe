// This file lets a token carry its root, so that a callee continues the caller without a message.
//
// A transfer from alice to bob then takes three steps instead of four, and bob is locked only during one:
//
//	start   Account/alice   lock alice, run Send up to the call
//	call    Account/bob     lock bob, run Deposit, run the rest of Send, decide, commit bob
//	commit  Account/alice   store the new state, answer
//
// This is safe because the root stays locked until the decision arrives, and there is only one token. So nobody reads or changes what the
// token has copied. While a token carries the root, its copy is the current one; the root takes it back when the token arrives.

package txn

import (
	"slices"

	"github.com/stateful-entities/sfc/internal/base/logging"
	"github.com/stateful-entities/sfc/runner"
)

// maxCarried is the size up to which a token carries its root, in bytes. Each step at an address encodes all tokens that wait there.
const maxCarried = 4 << 10

// carried is a copy of what a transaction has at its root. In a commit or abort, only the new state in holder is set.
type carried struct {
	committed []byte
	holder    holder
	request   *Request
}

func (c *carried) size() int {
	if c == nil {
		return 0
	}
	size := len(c.committed) + len(c.holder.record) + len(c.holder.value)
	if c.request != nil {
		size += c.request.size()
	}
	return size
}

// addressed is a message that is not encoded yet.
type addressed struct {
	to runner.Address
	message
}

// pack makes the token x, which leaves its root, carry the root if that is small. A proxy has nowhere to leave it, so it packs any size.
func (s *step) pack(x *message) {
	c := &carried{holder: *s.holder(x.tx), request: s.request(x.tx)}
	if s.at.Type >= 0 {
		c.committed = s.c.Value
	}
	if c.request != nil && c.request.Kind == Call && (s.proxy != nil || c.size() <= s.maxCarried) {
		x.carried = c
	}
}

// unpack moves what the message x carries back into its root, which is this address.
func (s *step) unpack(x *message) {
	h, c := s.holder(x.tx), x.carried.holder
	h.record, h.changed, h.value, x.carried = c.record, c.changed, c.value, nil
}

// continueRoot delivers the reply x to a proxy: a step that runs here, on the root that x carries. If the root or the answer has become too
// large to carry, it discards the proxy's work and sends x to the root, which does the same work again.
func (s *step) continueRoot(x message) error {
	var sent []addressed
	var printed []*logging.Entry
	m, c, ev := *s.Machine, x.carried, withOwnTrace(*x.event)
	m.hold = func(e *logging.Entry) { printed = append(printed, e) }
	proxy := &step{Machine: &m, at: x.root, c: &Cell{Value: c.committed}, cell: cell{holders: []holder{c.holder}, running: []Request{*c.request}}, now: s.now, proxy: &sent}
	if err := proxy.activate(x, ev); err != nil {
		return err
	}
	if slices.ContainsFunc(sent, func(y addressed) bool {
		return y.carried.size() > s.maxCarried || y.answer != nil && len(y.answer.Result)+errorSize(y.answer.Error) > s.maxCarried
	}) {
		return s.send(x.root, x)
	}
	for _, e := range printed {
		s.output(e)
	}
	for _, y := range sent {
		if err := s.forward(y.to, y.message); err != nil {
			return err
		}
	}
	return nil
}

// forward sends a message in place of a caller that this step has continued.
func (s *step) forward(to runner.Address, x message) error {
	if (x.kind == call || x.kind == reply) && to == s.at && s.proxy == nil { // a loop of such calls must not run in one step
		if s.ran++; s.exhausted() {
			return s.post(to, x)
		}
	}
	return s.send(to, x)
}

// withOwnTrace returns ev with a copy of its trace, which activations change in place.
func withOwnTrace(ev runner.Event) runner.Event {
	if t := ev.Meter.Trace; t != nil {
		ev.Meter.Trace = new(*t)
		ev.Meter.Trace.Spans = slices.Clone(t.Spans)
	}
	return ev
}

// tellRoot sends the decision of a proxy to the root. before is the root's value before the transaction.
func (s *step) tellRoot(x message, t tag, a Answer, before []byte) error {
	y := message{kind: commit, tx: x.tx, floor: x.floor, tag: t, answer: &a, carried: &carried{}}
	if a.Error != nil {
		y.kind = abort
	}
	if !Same(before, s.c.Value) {
		y.carried.holder = holder{changed: true, value: s.c.Value}
	}
	return s.send(s.at, y)
}

// decided ends a request at its root with the decision of a proxy.
func (s *step) decided(x message) error {
	r, before := s.request(x.tx), s.c.Value
	if r == nil || s.holder(x.tx) == nil {
		return s.broken(x, "is decided for a root that it does not hold")
	}
	s.unpack(&x)
	s.release(x.tx, x.floor, x.kind == commit)
	if x.tag.epoch == 0 { // a feed may have begun since the decision
		s.released(x.tag, before)
	}
	return s.conclude(x.tag, *r, *x.answer, before)
}
