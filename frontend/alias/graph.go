// This file returns the call graph that the analysis has built.

package alias

import (
	"cmp"
	"slices"

	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/ir"
)

// Calls returns the call graph of the program, with a node for each instance. facts must describe
// the same program.
func (r *Report) Calls(facts *ir.Facts) *callgraph.Graph {
	a := r.a
	g := callgraph.New(a.p, facts)
	g.Values = dynamicValues{a, r}
	for _, in := range a.insts {
		n := g.Add(in.f.fn)
		n.Waits, n.Merged, n.Signal = in.f.waits, in.merged, a.getsSignal(in)
		hasPointers := slices.ContainsFunc(in.f.params, func(v *value) bool { return v != nil })
		n.Sealed = !hasPointers && in.f.self == nil && len(in.f.captures) == 0
		n.Works = n.Works || in.f.modeled && in.f.fn.Suspends
		n.Writes = n.Writes || slices.ContainsFunc(in.events, func(w *event) bool { return a.known.heldByEntity(w.o) })
		n.WritesUnknown = in.writesUnknown
	}
	for _, in := range a.insts {
		n := g.Nodes[in.id]
		for o := range in.f.ops() {
			for _, callee := range in.called[o] {
				g.Link(n, o.step, kindOf(o, callee), g.Nodes[callee.id])
			}
			if o.kind == opCallFace && in.f.fn.File != "" && a.known.mayBeStored(a.all(in, o.args[0])) {
				n.OnStored = append(n.OnStored, o.step.(*ir.CallInterface))
			}
			if calls(site{in, o}, "SendNow") {
				for p := range a.all(in, o.args[0]).all() {
					g.Channels[o.step] = append(g.Channels[o.step], p.o.class.boxedAt.Step)
				}
			}
		}
		for _, closure := range in.closures {
			if made := closure.closedAt; made.in != nil {
				g.Link(g.Nodes[made.in.id], made.at.step, callgraph.Make, n)
			}
		}
	}
	for o := range a.known.stateObjects().all() {
		if o.box && o.typ != nil {
			g.Stored[cmp.Or(o.typ.Elem, o.typ).Name] = true
		}
	}
	g.Complete()
	return g
}

// mayBeStored reports whether a value with the pointers s may come from a state. If it has none, only an earlier version can have set it.
func (f *facts) mayBeStored(s *set) bool {
	return s.empty() || !s.filter(func(p pointer) bool { return f.inEntity(p.o.class) }).empty()
}

// getsSignal returns the value of callgraph.Node.Signal.
func (a *analysis) getsSignal(in *instance) bool {
	if in.f.fn.File != "" || len(in.f.params) == 0 {
		return false
	}
	return !a.all(in, in.f.params[0]).filter(func(p pointer) bool { return a.isToken(p.o) || !p.o.at(".action").empty() }).empty()
}

func kindOf(o *op, callee *instance) callgraph.Kind {
	switch {
	case o.starts:
		return callgraph.Start
	case o.kind == opInvoke, o.kind == opCallFace && callee.f.self != nil:
		return callgraph.Invoke
	case o.kind == opExtern:
		return callgraph.Callback
	}
	return callgraph.Call
}

// Waiting reports for each function that the analysis has reached whether it may wait in any of its
// calling contexts.
func (r *Report) Waiting() map[*ir.Func]bool {
	g := r.Calls(ir.Analyze(r.a.p))
	all := map[*ir.Func]bool{}
	for _, in := range r.a.insts {
		all[in.f.fn] = g.Waits(in.f.fn)
	}
	return all
}
