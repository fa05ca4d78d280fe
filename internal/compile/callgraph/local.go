// This file records in the IR that calls reach no entity, although their types allow it.

package callgraph

import (
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// Confine marks the calls of func values and interfaces as local that a step of fn leads to, or all of fn if the step is nil, and that reach no
// entity and do not wait in any context. They are then no split points. Confine reports whether it has marked any.
//
// Stored frames depend on their split points, so it is only for code that cannot have one.
func (g *Graph) Confine(fn *ir.Func, step ir.Step) (changed bool) {
	leaves := func(n *Node) bool { return n.Works || n.Waits }
	mayLeave := func(to *ir.Func) bool { return slices.ContainsFunc(g.of[to], leaves) }
	var marks []*bool
	seen := map[*ir.Func]bool{}
	var stays func(fn *ir.Func, only ir.Step) bool
	stays = func(fn *ir.Func, only ir.Step) bool {
		if seen[fn] || !fn.Suspends {
			return true
		}
		seen[fn] = only == nil
		for step := range fn.Steps() {
			if only != nil && step != only {
				continue
			}
			_, byInterface := step.(*ir.CallInterface)
			var callees []*Node
			for _, n := range g.of[fn] {
				callees = append(callees, n.Callees(step)...)
			}
			for _, to := range Funcs(callees) {
				if byInterface && to.Self != "" || mayLeave(to) || !stays(to, nil) {
					return false
				}
			}
			switch s := step.(type) {
			case *ir.CallFunc:
				marks = append(marks, &s.Local)
			case *ir.CallInterface:
				marks = append(marks, &s.Local)
			}
		}
		return !slices.ContainsFunc(g.of[fn], func(n *Node) bool { return n.assumed })
	}
	if !stays(fn, step) {
		return false
	}
	for _, local := range marks {
		changed = changed || !*local
		*local = true
	}
	return changed
}
