// This file finds the requests that send to the signals of a process. Once the process has received
// from a signal, these requests belong to its past. Until then, they belong to its future.

package upgrade

import (
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// elementOf returns the text of the type T if n calls one of the named functions for a chan T.
// Otherwise it returns "".
func (n *node) elementOf(functions ...string) string {
	if n.callee() == nil {
		return ""
	}
	name, argument, _ := strings.Cut(origin(n.callee()), "[")
	if !slices.Contains(functions, name) {
		return ""
	}
	return strings.TrimSuffix(argument, "]")
}

// receives returns the operations by which n, a step of the user's code, may have received from a
// signal. If n is a select and r is not nil, only the cases on the route r count.
func (n *node) receives(r *route) []*node {
	if n.callee() == nil || isLibrary(n.in.Func) {
		return nil
	}
	var operations []*node
	switch name, _, _ := strings.Cut(origin(n.callee()), "["); name {
	case "sfc.Receive":
		operations = []*node{n}
	case "sfc.Select", "sfc.Poll":
		operations = n.cases(r)
	}
	return filter(operations, func(m *node) bool {
		return n.in.of.Type("sfc.signal["+m.received()+"]") != nil
	})
}

// received returns the text of T if n is an operation that receives from a chan T, or else "".
func (n *node) received() string { return n.elementOf("sfc.Receive", "sfc.Receiving") }

// cases returns the operations, both sends and receives, of the select n. As in receives, r limits
// the cases that count. The step before n lists the operations, and the step after n switches on
// the index of the chosen operation; see frontend/lower/channel.go.
func (n *node) cases(r *route) (list []*node) {
	choice := n.next[0]
	_, switches := choice.step.(*ir.Switch)
	isDecided := switches && r != nil && r.steps[n] && !slices.ContainsFunc(r.points[n], r.endsAt)
	if len(n.prev) != 1 || len(n.prev[0].boxes) == 0 { // the select is empty, or has another form
		return n.in.nodes
	}
	for i, name := range n.prev[0].reads {
		if !isDecided || i >= len(choice.next) || r.steps[choice.next[i]] {
			list = append(list, filter(n.in.nodes, func(m *node) bool { return m.writes(name) })...)
		}
	}
	return list
}

// sending returns the event in which a request sends to, or closes, the signal that the given
// operation receives from.
func (v *version) sending(receive *node) *event {
	element, channel := receive.received(), receive.channelOf()
	return cached(v.events, any([2]any{element, channel}), func() *event {
		sends := func(m *node) bool {
			fits := m.elementOf("sfc.Send", "sfc.SendNow", "sfc.Sending", "sfc.Close") == element
			return fits && m.channelOf() == channel
		}
		return newEvent(sends, func(m *node) bool { return !m.isStart() })
	})
}

// causes returns the requests that may cause e.
func (v *version) causes(e *event) []*ir.Func {
	return filter(v.requests(), func(f *ir.Func) bool { return e.mayFollow(v, f) })
}

// senders returns the requests that may send what n receives, or close its signal.
func (v *version) senders(n *node) (list []*ir.Func) {
	for _, receive := range n.receives(nil) {
		list = append(list, v.causes(v.sending(receive))...)
	}
	return list
}
