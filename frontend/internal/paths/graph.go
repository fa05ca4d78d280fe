// This file has the call graph.

package paths

import (
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// A Graph has the calls of a program, including those to other entities. Starting a process is no call.
type Graph struct {
	Program *ir.Program
	Facts   *ir.Facts

	scopes         map[*ir.Func]*ir.Scope
	callees        map[ir.Step][]*ir.Func
	calls, callers map[*ir.Func][]*ir.Func
	withMethod     map[string][]*ir.Type // results of receivers
}

// NewGraph returns the call graph of a program with the given facts.
func NewGraph(p *ir.Program, facts *ir.Facts) *Graph {
	g := &Graph{p, facts, map[*ir.Func]*ir.Scope{}, map[ir.Step][]*ir.Func{}, map[*ir.Func][]*ir.Func{}, map[*ir.Func][]*ir.Func{}, map[string][]*ir.Type{}}
	for _, fn := range p.Funcs {
		g.scopes[fn] = ir.NewScope(p, fn)
		for step := range fn.Steps() {
			for _, to := range append(facts.Callees(g.scopes[fn], step), g.invoked(fn, step)...) {
				g.callees[step], g.calls[fn], g.callers[to] = append(g.callees[step], to), append(g.calls[fn], to), append(g.callers[to], fn)
			}
		}
	}
	return g
}

// invoked returns the methods of other entities that a step of fn may call.
func (g *Graph) invoked(fn *ir.Func, step ir.Step) (list []*ir.Func) {
	switch s := step.(type) {
	case *ir.Invoke:
		return []*ir.Func{g.Program.Func(s.Method)}
	case *ir.CallInterface:
		face, err := g.scopes[fn].TypeOf(s.Recv)
		for _, ref := range g.receivers(s.Method) {
			if m, _ := ir.MethodOf(g.Program, ref, s.Method); err == nil && ir.Implements(g.Program, ref, face) {
				list = append(list, m)
			}
		}
	}
	return list
}

// receivers returns the types of the references that have a method with the given name.
func (g *Graph) receivers(method string) []*ir.Type {
	list, ok := g.withMethod[method]
	if ok {
		return list
	}
	for _, e := range g.Program.Entities {
		if m, _ := ir.MethodOf(g.Program, ir.RefType(e.Name), method); m != nil {
			list = append(list, ir.RefType(e.Name))
		}
	}
	g.withMethod[method] = list
	return list
}

// Scope returns the scope of a function.
func (g *Graph) Scope(fn *ir.Func) *ir.Scope { return g.scopes[fn] }

// Callees returns the functions that a step may call.
func (g *Graph) Callees(step ir.Step) []*ir.Func { return g.callees[step] }

// Waits reports whether fn may wait.
func (g *Graph) Waits(fn *ir.Func) bool { return g.Facts.Func(fn.Name).Waits }

// Below returns the set of the functions for which isRoot is true, and of those that they may call.
func (g *Graph) Below(isRoot func(*ir.Func) bool) map[*ir.Func]bool {
	_, set := closure(slices.DeleteFunc(slices.Clone(g.Program.Funcs), func(fn *ir.Func) bool { return !isRoot(fn) }), g.calls)
	return set
}

// Above returns the given functions, and then those that may call them.
func (g *Graph) Above(funcs ...*ir.Func) []*ir.Func {
	list, _ := closure(slices.Clone(funcs), g.callers)
	return list
}

// Repeats reports whether a step of fn is in a loop, in fn or in a function that may call it.
func (g *Graph) Repeats(fn *ir.Func, step ir.Step) bool {
	funcs, above := closure([]*ir.Func{fn}, g.callers)
	leads := func(s ir.Step) bool {
		return s == step || slices.ContainsFunc(g.callees[s], func(to *ir.Func) bool { return above[to] })
	}
	for _, fn := range funcs {
		next := map[string][]string{}
		for _, b := range fn.Blocks {
			next[b.Name] = ir.Successors(b.End)
		}
		for _, b := range fn.Blocks {
			if !slices.ContainsFunc(b.Steps(), leads) {
				continue
			}
			if _, reached := closure(slices.Clone(next[b.Name]), next); reached[b.Name] {
				return true
			}
		}
	}
	return false
}

// ReturnsError reports whether the last result of fn is an error.
func ReturnsError(fn *ir.Func) bool {
	return len(fn.Results) > 0 && fn.Results[len(fn.Results)-1].Type.Kind == ir.Error
}

func closure[T comparable](queue []T, edges map[T][]T) (list []T, set map[T]bool) {
	for set = map[T]bool{}; len(queue) > 0; queue = queue[1:] {
		if fn := queue[0]; !set[fn] {
			set[fn], list, queue = true, append(list, fn), append(queue, edges[fn]...)
		}
	}
	return list, set
}
