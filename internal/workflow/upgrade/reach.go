// This file finds all that a step may run, in the code of processes and beyond it.

package upgrade

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// isRuntime reports whether f is a part of sfc that does not stand for code of the user.
func isRuntime(f *ir.Func) bool {
	return isLibrary(f) && !strings.HasSuffix(origin(f), "$go") && !strings.HasPrefix(f.Name, timerPrefix)
}

// implementations returns the user's methods that the step n may call through an interface, those of entities included.
func (v *version) implementations(n *node) []*ir.Func {
	call, ok := n.step.(*ir.CallInterface)
	if !ok {
		return nil
	}
	list := v.facts.Callees(n.in.scope, call)
	t, _ := n.in.scope.TypeOf(call.Recv) // the program is verified
	for _, e := range v.Entities {
		if m, _ := ir.MethodOf(v.Program, ir.RefType(e.Name), call.Method); m != nil && ir.Implements(v.Program, ir.RefType(e.Name), t) {
			list = append(list, m)
		}
	}
	return filter(list, func(m *ir.Func) bool { return !isLibrary(m) && (m.Kept == nil || n.in.Kept != nil) })
}

// A typeSet has types by their text.
type typeSet map[string]*ir.Type

// addParts adds t to set, and the types of all that a value of t may contain, also in interfaces.
func (v *version) addParts(set typeSet, t *ir.Type) {
	if t == nil || set[t.String()] != nil {
		return
	}
	set[t.String()] = t
	inside := []*ir.Type{t.Key, t.Elem}
	if ir.IsInterface(v.Program, t) {
		inside = cached(v.implementers, t.String(), func() []*ir.Type {
			return filter(v.dynamic(), func(held *ir.Type) bool { return ir.Implements(v.Program, held, t) })
		})
	} else if d := v.Type(t.Name); d != nil && t.Kind == ir.NamedKind {
		inside = []*ir.Type{d.Is}
		for _, f := range d.Struct {
			inside = append(inside, f.Type)
		}
	}
	for _, part := range inside {
		v.addParts(set, part)
	}
}

// declared returns the user's declarations of the types in set.
func (v *version) declared(set typeSet) []*ir.TypeDef {
	return filter(v.Types, func(d *ir.TypeDef) bool { return set[d.Name] != nil && !isLibraryType(d.Name) })
}

// exchanged returns the declared types whose values n gives to Go's library, or gets from a transaction, a signal or an outside function.
func (v *version) exchanged(n *node) []*ir.TypeDef {
	return cached(v.exchanges, n, func() []*ir.TypeDef {
		set := typeSet{}
		if call, ok := n.step.(*ir.CallExtern); ok && v.Extern(call.Extern).Calls {
			for _, x := range call.Args {
				v.addOperand(set, n.in, x)
			}
		}
		for _, f := range append(v.implementations(n), n.callee()) {
			if f == nil || isLibrary(f) || !v.isShared(f) && f.Self == "" {
				continue
			}
			for _, l := range f.Results {
				if l.Type.Kind != ir.Error || f.Outside != "" { // the body of a transaction shows which errors it makes
					v.addParts(set, l.Type)
				}
			}
		}
		for _, receive := range n.receives(nil) {
			v.addParts(set, ir.NamedType("sfc.message["+receive.received()+"]"))
		}
		return v.declared(set)
	})
}

// addOperand is like addParts for the value of x. It knows what an interface holds if the same statement has put it there.
func (v *version) addOperand(set typeSet, g *graph, x ir.Expr) {
	var values []ir.Expr
	switch x := x.(type) {
	case *ir.Nil:
		return
	case *ir.Box:
		values = []ir.Expr{x.X}
	case *ir.Convert:
		if x.To.Kind == ir.Host || ir.IsInterface(v.Program, x.To) {
			values = []ir.Expr{x.X}
		}
	case *ir.Name:
		values = g.madeOf(x.Name)
	}
	for _, value := range values {
		v.addOperand(set, g, value)
	}
	if values == nil {
		t, _ := g.scope.TypeOf(x) // the program is verified
		v.addParts(set, t)
	}
}

// madeOf returns the value of a temporary that is set once, or its elements if it is a list without methods. Otherwise it returns nil.
func (g *graph) madeOf(name string) []ir.Expr {
	writers := filter(g.nodes, func(n *node) bool { return n.writes(name) })
	if l := g.scope.Local(name); l == nil || !l.Temp || l.Cell || len(writers) != 1 || slices.Contains(writers[0].reads, name) {
		return nil
	}
	switch s := writers[0].step.(type) {
	case *ir.Set:
		return []ir.Expr{s.To}
	case *ir.List:
		if s.Type.Kind == ir.ListKind {
			return s.Elems
		}
	}
	return nil
}

// hostMethods returns the methods of d that Go's library may call during the step n, sorted by name.
func (n *node) hostMethods(d *ir.TypeDef) []*ir.Method {
	call, ok := n.step.(*ir.CallExtern)
	if !ok {
		return nil
	}
	uses := n.in.of.Extern(call.Extern).Uses(n.in.of.Program)
	list := filter(d.Methods, func(m *ir.Method) bool { return ir.UsedByHost(m.Name)&uses != 0 })
	slices.SortFunc(list, func(a, b *ir.Method) int { return cmp.Compare(a.Name, b.Name) })
	return list
}

// runs is like uses, but also has the shared functions that n reaches through an interface, Go's library or a timer.
func (v *version) runs(n *node) []*ir.Func {
	return cached(v.running, n, func() []*ir.Func {
		list := slices.Concat(v.uses(n), v.implementations(n), n.timers)
		for _, d := range v.exchanged(n) {
			for _, m := range n.hostMethods(d) {
				list = append(list, v.Func(m.Func))
			}
		}
		return list
	})
}

func everyStep(*node) bool { return true }

// allSteps returns the steps of the given functions and of all that these run, without log lines. It goes on from the steps for which follow is true.
func (v *version) allSteps(follow func(*node) bool, from ...*ir.Func) (steps []*node) {
	seen := map[*ir.Func]bool{}
	for list := slices.Clone(from); len(list) > 0; list = list[1:] {
		if seen[list[0]] {
			continue
		}
		seen[list[0]] = true
		for _, n := range v.graph(list[0]).nodes {
			if n.logs {
				continue
			}
			steps = append(steps, n)
			if follow(n) {
				list = append(list, v.runs(n)...)
			}
		}
	}
	return steps
}

// boxed returns the types whose values n puts into interfaces, or looks for there.
func (n *node) boxed() (list []*ir.Type) {
	if s, ok := n.step.(*ir.Assert); ok {
		list = append(list, s.Type)
	}
	return append(list, n.boxes...)
}
