// This file follows func values through parameters, to find the transactions that only seem to wait.

package ir

import "slices"

// A callbackFacts value tells when a function waits: always, or if one of some parameters is a function that waits.
type callbackFacts struct {
	always bool
	params map[string]bool
}

// callbacks has the facts of the functions with WaitsByType.
type callbacks map[*Func]*callbackFacts

// sparedTransactions returns the functions with WaitsByType that must not wait, and do not.
func (x *Facts) sparedTransactions(p *Program) map[*Func]bool {
	closures := map[string]bool{}
	for _, f := range p.Funcs {
		for step := range f.Steps() {
			if c, ok := step.(*Closure); ok {
				closures[c.Func] = true
			}
		}
	}
	all, spared := callbacks{}, map[*Func]bool{}
	for _, f := range p.Funcs {
		if x.funcs[f.Name].WaitsByType {
			all[f] = &callbackFacts{always: f.Outside != "" || f.Stepwise, params: map[string]bool{}}
			if !closures[f.Name] && !f.Process && (f.Exported || f.Self != "" || f.Creates != "") {
				spared[f] = true
			}
		}
	}
	for changed := len(spared) > 0; changed; {
		changed = false
		for f, facts := range all {
			if known := len(facts.params); !facts.always {
				all.update(x, f)
				changed = changed || facts.always || len(facts.params) > known
			}
		}
	}
	for f := range spared {
		spared[f] = !all.mayWait(f)
	}
	return spared
}

// mayWait reports whether f may wait if nothing is known about its arguments.
func (c callbacks) mayWait(f *Func) bool {
	if facts := c[f]; facts != nil {
		return facts.always || len(facts.params) > 0
	}
	return f.Kept != nil && (f.Kept.Waits || f.Outside != "")
}

// update adds to the facts of f what follows from those of its callees.
func (c callbacks) update(x *Facts, f *Func) {
	s, facts := x.graph.scopes[f.Name], c[f]
	values, assigned := x.FuncValues(s), map[string]bool{}
	for step := range f.Steps() {
		for _, name := range s.Defs(step) {
			assigned[name] = true
		}
	}
	isCalled := func(e Expr) {
		n, _ := e.(*Name)
		if n != nil && !assigned[n.Name] && slices.ContainsFunc(f.Params, func(l *Local) bool { return l.Name == n.Name && !l.Cell }) {
			facts.params[n.Name] = true
			return
		}
		facts.always = facts.always || slices.ContainsFunc(values.of(e), c.mayWait)
	}
	for step := range f.Steps() {
		switch i := step.(type) {
		case *CallFunc:
			isCalled(i.Fn)
		case *CallExtern:
		case *Call:
			to := s.Program.Func(i.Func)
			if of := c[to]; of == nil || of.always || len(i.Args) != len(to.Params) {
				facts.always = facts.always || to != nil && c.mayWait(to)
				continue
			}
			for k, l := range to.Params {
				if c[to].params[l.Name] {
					isCalled(i.Args[k])
				}
			}
		default:
			facts.always = facts.always || slices.ContainsFunc(x.Callees(s, step), c.mayWait)
		}
	}
}
