// This file finds the requests that send to the signals of a process. They belong to its past once it has received, and lie ahead of it until then.

package upgrade

import (
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// elementOf returns the text of T if n calls one of the named functions for a chan T, and otherwise "".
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

// received returns the element types of the signals from which a step of the user's code may receive.
func (n *node) received() (elements []string) {
	if n.callee() == nil || isLibrary(n.in.Func) {
		return nil
	}
	elements = []string{n.elementOf("sfc.Receive")}
	if name := origin(n.callee()); name == "sfc.Select" || name == "sfc.Poll" {
		prefix := n.prefix()
		for _, m := range filter(n.in.nodes, func(m *node) bool { return prefix[m] }) {
			elements = append(elements, m.elementOf("sfc.Receiving"))
		}
	}
	return filter(elements, func(t string) bool { return t != "" && n.in.of.Type("sfc.signal["+t+"]") != nil })
}

// senders returns the requests that may send what n receives, or close its signal. It knows signals only by their types.
func (v *version) senders(n *node) (list []*ir.Func) {
	for _, t := range n.received() {
		sends := func(m *node) bool { return m.elementOf("sfc.Sending", "sfc.Close") == t }
		list = append(list, cached(v.sending, t, func() []*ir.Func {
			return filter(v.requests(), func(f *ir.Func) bool {
				return slices.ContainsFunc(v.allSteps(func(m *node) bool { return !m.isStart() }, f), sends)
			})
		})...)
	}
	return list
}
