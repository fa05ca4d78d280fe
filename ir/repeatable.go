// This file finds the functions that cannot use crypto/rand.

package ir

import (
	"slices"
	"strings"
)

// findRepeatable sets Repeatable in the facts of every function.
func (x *Facts) findRepeatable(p *Program) {
	for _, f := range p.Funcs {
		facts := x.funcs[f.Name]
		facts.Repeatable = true
		for step := range f.Steps() {
			facts.Repeatable = facts.Repeatable && !mayDraw(p, step)
		}
	}
	x.fixpoint(p, func(facts, of *FuncFacts, _ callee) bool {
		if !facts.Repeatable || of.Repeatable {
			return false
		}
		facts.Repeatable = false
		return true
	})
}

// mayDraw reports whether a step may take random numbers from the operating system. Any reader may be rand.Reader.
func mayDraw(p *Program, step Step) bool {
	switch i := step.(type) {
	case *CallInterface:
		return i.Method == "Read"
	case *CallExtern:
		x := p.Extern(i.Extern)
		return x == nil || x.Link != "" || randomExtern.MatchString(x.Name) || slices.ContainsFunc(x.Params, func(t *Type) bool { return strings.HasSuffix(t.Name, "Reader") })
	}
	return false
}
