// This file finds the functions that wait.

package ir

import "slices"

// findWaiting finds the functions that wait: those that the engine provides, and those that may call one that waits.
//
// Whether the function of a process waits decides which transactions the process makes, so that must not depend on the precision of an analysis.
// A function that must not wait is judged more precisely, because the alternative is to refuse it.
func (x *Facts) findWaiting(p *Program) {
	var outside []string
	for _, f := range p.Funcs {
		if f.Kept != nil {
			x.funcs[f.Name].Waits = f.Kept.Waits || f.Outside != ""
		}
		if f.Outside != "" || f.Stepwise {
			outside = append(outside, f.Name)
		}
	}
	if len(outside) == 0 {
		return
	}
	callers := x.callers(p)
	spread := func(mark func(*FuncFacts) bool) {
		for list := slices.Clone(outside); len(list) > 0; list = list[1:] {
			if facts := x.funcs[list[0]]; facts.of.Kept == nil && mark(facts) {
				list = append(list, callers[list[0]]...)
			}
		}
	}
	spread(func(facts *FuncFacts) (isNew bool) {
		isNew, facts.WaitsByType = !facts.WaitsByType, true
		return isNew
	})
	spared := x.sparedTransactions(p)
	spread(func(facts *FuncFacts) bool {
		isNew := !facts.Waits && !spared[facts.of] && !facts.of.Atomic
		facts.Waits = facts.Waits || isNew
		return isNew
	})
}

// callers returns the callers of each function, by name. The host library is none: it cannot wait.
func (x *Facts) callers(p *Program) map[string][]string {
	callers := map[string][]string{}
	for _, f := range p.Funcs {
		s := x.graph.scopes[f.Name]
		values := x.FuncValues(s)
		for step := range f.Steps() {
			if isLocal(step) {
				continue
			}
			var callees []*Func
			switch i := step.(type) {
			case *CallFunc:
				callees = values.of(i.Fn)
			case *CallExtern:
			default:
				callees = x.Callees(s, step)
			}
			for _, g := range callees {
				callers[g.Name] = append(callers[g.Name], f.Name)
			}
		}
	}
	return callers
}

// IsLock reports whether t is the type of mutexes. A field of an entity with this type is not stored.
func IsLock(t *Type) bool { return t.Kind == NamedKind && t.Name == "sfc.Mutex" }
