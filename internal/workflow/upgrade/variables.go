// This file finds the code that initializes a package variable.

package upgrade

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/clone"
	"github.com/stateful-entities/sfc/ir"
)

// isSharedVar reports whether old code uses the latest version of x, because transactions or outside functions know it by its identity.
func (v *version) isSharedVar(x *ir.Var) bool {
	return x.Outside != "" || ir.IsSentinel(v.Program, x) || x.Kept != nil && x.Kept.Name == x.Name
}

func varOrigin(x *ir.Var) string {
	if x.Kept != nil {
		return x.Kept.Name
	}
	return x.Name
}

// initOf returns a function that sets x and the variables that may share memory with it, and nothing else. It returns nil if x stays zero.
func (v *version) initOf(x *ir.Var) *ir.Func {
	if x.Kept != nil {
		return v.Func(x.Kept.Init)
	}
	if v.inits == nil {
		if v.inits = map[string]*ir.Func{}; v.Init != "" {
			v.splitInit(v.graph(v.Func(v.Init)))
		}
	}
	return v.inits[x.Name]
}

// ownInit returns the initializer of x without the assignments that a copy of it may lack. They stay if x may hold what they assign.
func (v *version) ownInit(x *ir.Var) *ir.Func {
	return cached(v.ownInits, x, func() *ir.Func {
		f := clone.Of(v.initOf(x))
		f.Name = "init$" + x.Name // facts are found by name, and describe other steps
		v.unassign(f, func(y *ir.Var) bool {
			return v.isSharedVar(y) && ir.FindType(v.Program, x.Type, true, func(t *ir.Type) bool {
				_, isInterface := ir.Sigs(v.Program, t)
				return isInterface || t.Kind == ir.FuncKind || t.Kind == ir.PtrKind && ir.FindType(v.Program, y.Type, true, t.Equal) != nil ||
					ir.Implements(v.Program, t, y.Type)
			}) == nil
		})
		return f
	})
}

// registersShared reports whether the code that makes a shared variable may also put it into x. A copy of x would hold another value, so x is shared too.
func (v *version) registersShared(x *ir.Var) bool {
	return slices.ContainsFunc(v.graph(v.ownInit(x)).nodes, func(n *node) bool { return n.assigned() != nil && v.isSharedVar(n.assigned()) })
}

// unassign removes the steps of f that assign those variables of v for which drop is true.
func (v *version) unassign(f *ir.Func, drop func(*ir.Var) bool) {
	for _, b := range f.Blocks {
		b.Do = slices.DeleteFunc(b.Do, func(i ir.Instr) bool {
			x := (&node{step: i, in: &graph{of: v}}).assigned()
			return x != nil && drop(x)
		})
	}
}

// A partition is a union-find structure.
type partition map[any]any

func (p partition) find(x any) any {
	if p[x] == nil {
		return x
	}
	p[x] = p.find(p[x])
	return p[x]
}

func (p partition) join(x, y any) {
	if x, y = p.find(x), p.find(y); x != y {
		p[x] = y
	}
}

// with returns the steps whose part has one that matches.
func (p partition) with(steps []*node, matches func(*node) bool) map[*node]bool {
	parts, found := map[any]bool{}, map[*node]bool{}
	for _, n := range filter(steps, matches) {
		parts[p.find(n)] = true
	}
	for _, n := range steps {
		found[n] = parts[p.find(n)]
	}
	return found
}

// splitInit partitions the steps of the program's init function. Steps belong together if they mention the same local, or the same package variable
// that one of them may change. All branches and the steps that depend on them form one part, which g itself stands for.
func (v *version) splitInit(g *graph) {
	parts := partition{}
	steps := filter(g.nodes, func(n *node) bool { return n.callee() == nil || n.callee().Kept == nil })
	readers, writers := map[*ir.Var][]*node{}, map[*ir.Var][]*node{}
	for _, n := range steps {
		for _, name := range filter(slices.Concat(n.reads, n.sets), func(name string) bool { return name != "_" }) {
			parts.join(n, name)
		}
		for m := range closure([]*node{n}, v.stepsOfCallees) {
			for _, x := range m.vars {
				readers[x] = append(readers[x], n)
			}
			if x := m.assigned(); x != nil {
				writers[x] = append(writers[x], n)
			}
		}
	}
	own := parts.with(steps, func(n *node) bool { // the statements that mention a variable which is not shared
		return slices.ContainsFunc(v.Vars, func(x *ir.Var) bool { return slices.Contains(readers[x], n) && !v.isSharedVar(x) })
	})
	steers := parts.with(steps, func(n *node) bool { _, ends := n.step.(ir.Term); return ends })
	for _, n := range filter(steps, func(n *node) bool { return len(n.next) > 1 || len(g.Blocks) > 1 && !n.runsOnce() }) {
		parts.join(n, g)
	}
	for x, all := range readers {
		if v.isSharedVar(x) { // the copy of a variable that reads x must not build x again
			all = slices.Concat(writers[x], filter(all, func(n *node) bool { return !own[n] }))
		}
		if ir.IsSentinel(v.Program, x) || len(writers[x]) == 1 && !ir.HasPointers(v.Program, x.Type) && !slices.ContainsFunc(all, (*node).takesAddress) {
			all = writers[x]
		}
		for _, n := range all {
			parts.join(n, x)
		}
	}
	made := map[[2]any]*ir.Func{}
	for _, x := range filter(v.Vars, func(x *ir.Var) bool { return readers[x] != nil }) {
		part, isOwn := parts.find(x), !v.isSharedVar(x) || slices.ContainsFunc(writers[x], func(n *node) bool { return own[n] })
		v.inits[x.Name] = cached(made, [2]any{part, isOwn}, func() *ir.Func {
			belongs := func(n *node) bool {
				return parts.find(n) == part && (own[n] == isOwn || steers[n] && n.assigned() == nil)
			}
			return g.slice(x, filter(steps, belongs), part == parts.find(g))
		})
	}
}

func (v *version) stepsOfCallees(n *node) (list []*node) {
	for _, f := range v.facts.Callees(n.in.scope, n.step) {
		_, byHost := n.step.(*ir.CallExtern)
		if f.Kept == nil && (!byHost || v.values[f] || v.closures[f] && around(f) == around(n.in.Func)) {
			list = append(list, v.graph(f).nodes...)
		}
	}
	return list
}

// assigned returns the package variable that n assigns, wholly or in part, or nil.
func (n *node) assigned() *ir.Var {
	switch n.step.(type) {
	case *ir.Set, *ir.MapSet, *ir.MapDel, *ir.Copy, *ir.Clear:
		if x, ok := baseOf(ir.Operands(n.step)[0]).(*ir.Global); ok {
			return n.in.of.Var(x.Name)
		}
	}
	return nil
}

// leadsToStore reports whether its function assigns through a pointer or map that n has copied into a variable, or through a copy of that.
func (n *node) leadsToStore() (found bool) {
	closure([]*node{n}, func(from *node) []*node {
		if _, asserts := from.step.(*ir.Assert); len(from.sets) == 0 || !asserts && !from.isPlainSet() {
			return nil
		}
		readers := filter(n.in.nodes, func(m *node) bool { return slices.Contains(m.reads, from.sets[0]) })
		for _, m := range readers {
			switch m.step.(type) {
			case *ir.Set, *ir.MapSet, *ir.MapDel, *ir.Copy, *ir.Clear:
				found = found || m.reads[0] == from.sets[0] && !m.isPlainSet() && m.assigned() == nil
			}
		}
		return readers
	})
	return found
}

// isPlainSet reports whether n gives a whole variable a new value.
func (n *node) isPlainSet() bool {
	set, ok := n.step.(*ir.Set)
	return ok && len(n.in.scope.Defs(set)) > 0
}

func (n *node) takesAddress() bool { return strings.Contains(n.shape, "(Addr") }

// runsOnce reports whether each call that returns has run n exactly once.
func (n *node) runsOnce() bool {
	for m := range closure(n.in.nodes[:1], func(m *node) []*node { return filter(m.exits(), func(*node) bool { return m != n }) }) {
		if _, returns := m.step.(*ir.Return); returns && m != n {
			return false
		}
	}
	return n.unwind == nil && !n.later()[n]
}

// slice returns an initializer for x that has only the given instructions of g, with or without its control flow.
func (g *graph) slice(x *ir.Var, nodes []*node, branches bool) *ir.Func {
	file, _, _ := strings.Cut(x.At, ":")
	f := &ir.Func{Name: "init[" + x.Name + "]", File: cmp.Or(file, g.File), At: g.At, Constants: g.Constants}
	has, straight := map[any]bool{}, &ir.Block{Name: "b0", End: &ir.Return{}}
	for _, n := range nodes {
		has[n.step], has[n.slot] = true, true
		for _, name := range slices.Concat(n.reads, n.sets) {
			has[name] = true
		}
	}
	f.Locals = filter(g.Locals, func(l *ir.Local) bool { return has[l.Name] })
	for _, b := range g.Blocks {
		do := filter(b.Do, func(i ir.Instr) bool { return has[i] })
		f.Blocks, straight.Do = append(f.Blocks, &ir.Block{Name: b.Name, Unwind: b.Unwind, Do: do, End: b.End}), append(straight.Do, do...)
	}
	if !branches {
		f.Blocks = []*ir.Block{straight}
	}
	return f
}
