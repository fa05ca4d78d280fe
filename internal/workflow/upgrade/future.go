// This file places a frame in new code that does, from there on, what its old code would do.
//
// Any step and any assignment of the stored values will do if the lockstep run succeeds, because the process then cannot tell the new code from the
// old. So a wrong guess here only costs the placement. Nothing is inferred from the code before the wait, which the process may never have run.

package upgrade

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
)

// matchFuture answers q if all that can follow the frame's step can also follow a step of the new function.
func (p *pair) matchFuture(q frameQuestion) *frameAnswer {
	a, g := p.old.graph(q.f).splits[q.pc-1], p.new.graph(q.g)
	for _, b := range append([]*node{alignWait(a, g)}, g.splits...) {
		if b == nil || !p.returnsAlike(a, b) {
			continue
		}
		if values := guessValues(a, b, q.first); values != nil && p.newMatch(q.f, q.g, ahead).resume(a, b, values) == nil {
			return &frameAnswer{from: a, to: b, values: values}
		}
	}
	return &frameAnswer{err: fmt.Errorf("the code after %s has changed", a.position())}
}

// returnsAlike reports whether the call that a has made can return to b.
func (p *pair) returnsAlike(a, b *node) bool {
	if _, early := a.step.(*ir.Create); early || reflect.TypeOf(a.step) != reflect.TypeOf(b.step) {
		return false
	}
	if call, ok := a.step.(*ir.CallInterface); ok {
		return call.Method == b.step.(*ir.CallInterface).Method
	}
	f, g := a.callee(), b.callee()
	switch {
	case f == nil:
		return true
	case p.old.isShared(f):
		return p.latest(f) == g
	}
	return sameTypes(f.Results, g.Results) // its own frame decides
}

// guessValues returns a stack.Frame.Values for a frame that moves from a to b, or nil. It pairs the variables in the order of their next use, and
// those that only the log reads by their names.
func guessValues(a, b *node, first bool) []int {
	before, after := a.nextReads(), b.nextReads()
	if !sameTypes(before, after) {
		return nil
	}
	values := []int{}
	for _, l := range b.stored {
		found := slices.IndexFunc(a.stored, func(x *ir.Local) bool { return !l.Temp && x.Name == l.Name && !slices.Contains(before, x) })
		if i := slices.Index(after, l); i >= 0 {
			found = slices.Index(a.stored, before[i])
		}
		switch {
		case found >= 0 && a.stored[found].Cell == l.Cell && !isAnother(a.in, b.in, a.stored[found], l):
		case found < 0 && first && b.argument(l) != stack.Zero:
			found = b.argument(l)
		default:
			return nil
		}
		values = append(values, found)
	}
	return values
}

// isAnother reports whether y is no new name for x, because both functions have both. The edit is then meant to use another value.
func isAnother(f, g *graph, x, y *ir.Local) bool {
	return !x.Temp && !y.Temp && sourceName(x) != sourceName(y) && f.scope.Local(y.Name) != nil && g.scope.Local(x.Name) != nil
}

// nextReads returns the stored variables of n that more than the log reads, in the order of a depth-first search.
func (n *node) nextReads() (list []*ir.Local) {
	note := func(names []string) {
		for _, name := range names {
			if l := n.in.scope.Local(name); slices.Contains(n.stored, l) && !slices.Contains(list, l) {
				list = append(list, l)
			}
		}
	}
	seen := map[*node]bool{}
	var visit func(steps ...*node)
	visit = func(steps ...*node) {
		for _, m := range steps {
			if seen[m] {
				continue
			}
			seen[m] = true
			if !m.logs {
				note(m.reads)
			}
			if m.skip != nil {
				visit(m.skip)
			} else {
				visit(m.exits()...)
			}
		}
	}
	note(ir.Targets(n.step))
	visit(n.exits()...)
	return list
}

// resume is like run, but begins with the return of the calls a and b. values says which of their stored variables are equal.
func (m *match) resume(a, b *node, values []int) error {
	sameReceiver := m.f.Entity == m.g.Entity && (m.f.Self == "") == (m.g.Self == "")
	if !sameReceiver || !sameTypes(m.f.Captures, m.g.Captures) || !sameTypes(m.f.Results, m.g.Results) {
		return difference{}
	}
	s := make(numbers, len(m.f.index)+len(m.g.index))
	m.define(s, m.f.Self, m.g.Self)
	for i, l := range m.f.Captures {
		m.define(s, l.Name, m.g.Captures[i].Name)
	}
	for i, from := range values {
		if from >= 0 {
			m.define(s, a.stored[from].Name, b.stored[i].Name)
		}
	}
	sameTarget := func(x, y string) bool {
		if slices.Contains(a.sets, x) {
			return slices.Contains(b.sets, y)
		}
		return m.equal(s, x, y)
	}
	if !slices.EqualFunc(ir.Targets(a.step), ir.Targets(b.step), sameTarget) {
		return difference{}
	}
	if err := m.leave(a, b, s); err != nil {
		return err
	}
	return m.drain()
}

// sameHoldings returns nil if the code of g has, unchanged, each function value, package variable and dynamic type that the stored values of a
// process may refer to. Otherwise the process would depend on old code that the next build drops.
func (p *pair) sameHoldings(o *outlook, g *ir.Func) error {
	has := p.new.material(g)
	for _, f := range o.values {
		if !has[p.current(f)] {
			return difference{what: inWords(f)}
		}
	}
	for _, f := range filter(p.old.code(o.root), func(f *ir.Func) bool { return !p.old.isShared(f) }) {
		for _, n := range filter(p.old.graph(f).nodes, func(n *node) bool { return !n.logs }) {
			for _, x := range n.vars {
				mayPoint := !p.old.isSharedVar(x) && (n.takesAddress() || ir.HasPointers(p.old.Program, x.Type))
				if mayPoint && !has[p.twinVar(x)] && p.old.mayPointInto(o.held, x) {
					return difference{what: varOrigin(x)}
				}
			}
			for _, t := range n.boxes {
				if o.boxed[t.String()] != nil && !ir.BuiltIn(t) && !has[t.String()] {
					return difference{at: p.new.graph(g).nodes[0]}
				}
			}
		}
	}
	return nil
}

// material returns the functions and package variables that a process of g may use, and the texts of its dynamic types.
func (v *version) material(g *ir.Func) map[any]bool {
	return cached(v.materials, g, func() map[any]bool {
		all := map[any]bool{}
		for _, n := range v.allSteps(everyStep, g) {
			all[n.in.Func] = true
			for _, x := range n.vars {
				all[x] = true
			}
			for _, t := range n.boxed() {
				all[t.String()] = true
			}
		}
		return all
	})
}

// current returns the function of the new code that does what f does, or nil.
func (p *pair) current(f *ir.Func) *ir.Func {
	for _, g := range []*ir.Func{p.twin(f, ahead), p.twin(f, exact)} {
		if g != nil && g.Kept == nil {
			return g
		}
	}
	return nil
}

// mayPointInto reports whether a value of one of the held types may share memory with x.
func (v *version) mayPointInto(held typeSet, x *ir.Var) bool {
	parts := typeSet{}
	v.addParts(parts, x.Type)
	for _, t := range held {
		shares := t.Kind == ir.PtrKind || t.Kind == ir.ListKind || t.Kind == ir.MapKind || t.Kind == ir.FuncKind || t.Kind == ir.Error
		if shares && parts[cmp.Or(t.Elem, t).String()] != nil {
			return true
		}
	}
	return false
}
