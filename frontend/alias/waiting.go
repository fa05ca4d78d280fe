// This file finds the functions that wait, in the call graph that the analysis has built.

package alias

import "github.com/stateful-entities/sfc/ir"

// Waiting reports for each function that the analysis has reached whether it may wait in any of its calling contexts. It returns nil if the
// program is too large.
func (r *Report) Waiting() map[*ir.Func]bool {
	all := map[*ir.Func]bool{}
	for _, a := range r.parts {
		if !a.ended {
			return nil
		}
		waits := map[*instance]bool{}
		var mark func(in *instance)
		mark = func(in *instance) {
			if waits[in] {
				return
			}
			waits[in] = true
			for _, call := range in.incoming {
				mark(call.in)
			}
		}
		for _, in := range a.insts {
			if in.f.fn.Outside != "" || a.callsInstead(in) {
				mark(in)
			}
		}
		for _, in := range a.insts {
			all[in.f.fn] = all[in.f.fn] || waits[in]
		}
	}
	return all
}

// callsInstead reports whether a call through an interface runs another function than the one that the analysis has followed. That one may wait.
func (a *analysis) callsInstead(in *instance) bool {
	for o, callees := range in.called {
		for callee := range callees {
			if call, ok := o.step.(*ir.CallInterface); ok && call.Callee(a.p, callee.f.fn) != callee.f.fn {
				return true
			}
		}
	}
	return false
}
