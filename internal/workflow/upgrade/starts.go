// This file finds what starts a process, and decides which version of a function old code starts.

package upgrade

import (
	"cmp"
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

func (n *node) isStart() bool { _, ok := n.step.(*ir.Start); return ok }

// requests returns the functions that clients can call.
func (v *version) requests() []*ir.Func {
	return filter(v.Funcs, func(f *ir.Func) bool { return f.Exported })
}

// starting returns the event in which a process is started with the function f.
func (v *version) starting(f *ir.Func) *event {
	return cached(v.events, any(f), func() *event {
		starts := func(n *node) bool { return n.isStart() && ir.StartedAs(v.Program, n.funcs[0].Name) == f }
		return newEvent(starts, everyStep)
	})
}

// starters returns the requests that lead to a start of f, directly or through other processes. f is among them if it may start itself.
func (v *version) starters(f *ir.Func) []*ir.Func {
	return filter(append(v.requests(), f), func(from *ir.Func) bool {
		starts := cached(v.startsFrom, from, func() []*node { return filter(v.allSteps(everyStep, from), (*node).isStart) })
		return slices.ContainsFunc(starts, v.starting(f).is)
	})
}

// closesCycle reports whether the start n is a back edge in a depth-first search of the starts, which begins at the requests. If a request starts
// a, a starts b and b starts a, that is the last one. Every cycle has such an edge, so no chain of processes stays in old code without end.
//
// All versions of a function are one vertex, because old code starts the new function there.
func (v *version) closesCycle(n *node) bool {
	if v.closing != nil {
		return v.closing[n]
	}
	v.closing = map[*node]bool{}
	vertex := func(f *ir.Func) string { return origin(cmp.Or(v.namesake(f), f)) }
	begin := append(v.requests(), filter(v.Funcs, func(f *ir.Func) bool { return v.started[f] })...)
	edges := map[string][]*node{}
	for _, f := range begin {
		steps := v.allSteps(func(m *node) bool { return !m.isStart() }, f)
		edges[vertex(f)] = append(edges[vertex(f)], filter(steps, (*node).isStart)...)
	}
	onPath := map[string]bool{} // false once a vertex is finished
	var visit func(name string)
	visit = func(name string) {
		if _, seen := onPath[name]; seen {
			return
		}
		onPath[name] = true
		for _, start := range edges[name] {
			to := vertex(start.funcs[0])
			v.closing[start] = v.closing[start] || onPath[to]
			visit(to)
		}
		onPath[name] = false
	}
	for _, f := range begin {
		visit(vertex(f))
	}
	return v.closing[n]
}

// alwaysNewest reports whether a process of f has no code of its own: f is one transaction, an outside function, or a part of sfc.
func (v *version) alwaysNewest(f *ir.Func) bool {
	return !isPart(f) && (!v.waits(f) || f.Outside != "" || isLibrary(f))
}

// startsNewest reports whether the start n takes the newest version of its function, also in old code.
func (v *version) startsNewest(n *node) bool {
	f := n.funcs[0]
	ofKeptTimer := isLibrary(n.in.Func) && !isPart(f)
	return v.alwaysNewest(f) || ofKeptTimer || v.closesCycle(n)
}

// newestFor returns the function of the new code that a copy of the start n starts. It returns nil if the copy must start the same code as n.
func (p *pair) newestFor(n *node) *ir.Func {
	f := n.funcs[0]
	g := p.new.namesake(f)
	switch {
	case !p.old.startsNewest(n), g == nil, !sameSignature(f, g), movedParameter(f, g) != "":
		return nil
	case f.Name != origin(f) && isPart(f), isPart(f) && !slices.ContainsFunc(p.new.starts(g), p.new.closesCycle): // a literal's name is only a position
		return nil
	case !p.old.alwaysNewest(f) && p.sameArguments(f, g) != nil:
		return nil
	}
	return g
}

// startsAlike reports whether the starts a and b count as the same, whatever the bodies of their functions are.
func (m *match) startsAlike(a, b *node) bool {
	f, g := a.funcs[0], b.funcs[0]
	byName := !isPart(f) && m.new.namesake(f) == g && sameSignature(f, g) && movedParameter(f, g) == ""
	switch m.mode {
	case deep:
		isOwn := ir.StartedAs(m.old.Program, f.Name) == m.own[0] && ir.StartedAs(m.new.Program, g.Name) == m.own[1]
		return isOwn || byName && isRuntime(f)
	case tolerant:
		return byName
	}
	// The copies that earlier releases have made start all named functions in their newest version.
	kept := b.in.Kept
	isCopy := kept != nil && a.in.Kept == nil && kept.Version == m.old.Version && kept.Layout == m.old.originalLayout(a.in.Func)
	return byName && isCopy || m.newestFor(a) == g
}
