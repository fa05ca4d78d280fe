// This file finds the place of one frame in another function.

package upgrade

import (
	"fmt"
	"maps"
	"slices"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
)

// A frameQuestion asks where a frame of f, in a process of root, continues in g.
type frameQuestion struct {
	root, f, g    *ir.Func
	pc            int  // 0 if f has returned
	inside, first bool // see match
	blocked       bool // it waits for an outside call, or in the library
	policy        policy
}

type frameAnswer struct {
	from, to *node
	values   []int // see stack.Frame
	open     map[*ir.Func]*ir.Func
	notes    []string
	err      error
}

// ask places a frame of f. callees are the frames above it.
func (x *placer) ask(f *ir.Func, pc int, g *ir.Func, callees []stack.Frame, first bool) *frameAnswer {
	q := frameQuestion{root: x.root, f: f, g: g, pc: pc, first: first, policy: x.policy}
	if len(callees) > 0 {
		q.inside, q.blocked = !callees[0].Pending, callees[0].Pending && callees[0].PC == 0
	} else if pc > 0 { // the outlines of a report leave out the frames of the library
		to := x.old.graph(f).splits[pc-1].callee()
		q.blocked = to != nil && isLibrary(to) && x.old.waits(to)
	}
	a := cached(x.frames, q, func() *frameAnswer {
		if isMissing(g) {
			return &frameAnswer{err: unreachable(g)}
		}
		a := x.matchFrame(q)
		if a.err == nil && q.policy == certain {
			a.err = x.samePast(q, a)
		}
		if a.err != nil && q.policy >= retrying {
			a = x.alignFrame(q)
		}
		if a.err == nil && pc > 0 {
			a.err = x.checkFrame(a)
		}
		if a.err != nil {
			return a
		}
		if a.err = x.sameResults(q, a.to); a.err != nil && q.policy == forced {
			a.notes, a.err = append(a.notes, a.err.Error()), nil
		}
		return a
	})
	maps.Copy(x.open, a.open)
	x.notes = append(x.notes, filter(a.notes, func(note string) bool { return !slices.Contains(x.notes, note) })...)
	return a
}

// matchFrame answers q if the new function could have reached the state of the frame.
func (p *pair) matchFrame(q frameQuestion) *frameAnswer {
	m := p.newMatch(q.f, q.g, exact)
	if p.sameFunc(q.f, q.g, exact) != nil {
		if q.policy == onward {
			return p.matchFuture(q)
		}
		m.mode = tolerant
		m.mayDiffer = q.spawnsOnce
	}
	if q.pc > 0 {
		m.wait, m.inside, m.first = m.f.splits[q.pc-1], q.inside, q.first
		m.region = m.wait.prefix()
		if m.mode.isForPast() {
			m.route = m.f.route(outcome{wait: m.wait})
		}
	}
	a := &frameAnswer{from: m.wait, open: m.open, err: m.run()}
	if a.err != nil || q.pc == 0 {
		return a
	}
	if a.to = m.counterpart(); a.to == nil || a.to.pc == 0 {
		a.err = fmt.Errorf("the call at %s has no single counterpart in the new code", m.wait.position())
	} else {
		a.values, a.err = m.values(a.to)
	}
	return a
}

func (q frameQuestion) spawnsOnce(n *node) bool {
	return n.spawned() != nil && n.in.of.runsOnce(n.spawned(), q.root)
}

// samePast returns nil if also the shared functions and the types are unchanged that the frame in q may have used. An outside call that has no
// outcome yet is still to come.
func (p *pair) samePast(q frameQuestion, a *frameAnswer) error {
	if p.sameFunc(q.f, q.g, deep) == nil {
		return nil
	}
	m := p.newMatch(q.f, q.g, deep)
	m.mayDiffer, m.open = q.spawnsOnce, a.open
	if q.pc > 0 {
		m.wait, m.region, m.inside = a.from, a.from.prefix(), q.inside || q.blocked
		m.route = m.f.route(outcome{wait: m.wait})
	}
	return m.run()
}

func (p *pair) checkFrame(a *frameAnswer) error {
	if !p.new.waits(a.to.in.Func) {
		return fmt.Errorf("%s no longer waits", described(a.to.in.Func))
	}
	for i, from := range a.values {
		if from < 0 {
			continue
		}
		if err := p.fitAll(a.from.in.Func, a.from.stored[from:from+1], a.to.stored[i:]); err != nil {
			return err
		}
	}
	return unreachable(p.new.missingAfter(a.to))
}

// apply moves a frame, which may have been moved before.
func (a *frameAnswer) apply(frame stack.Frame) stack.Frame {
	values, inOrder := slices.Clone(a.values), true
	if frame.Values == nil {
		frame.Stored = len(a.from.stored)
	}
	for i, from := range values {
		if from >= 0 && frame.Values != nil {
			values[i] = frame.Values[from]
		}
		inOrder = inOrder && values[i] == i
	}
	if frame.PC, frame.Values = a.to.pc, values; inOrder && len(values) == frame.Stored {
		frame.Values = nil
	}
	return frame
}

// runsOnce reports whether a process of root runs f at most once. Only then does a frame of f tell all that f has done.
func (v *version) runsOnce(f, root *ir.Func) bool {
	users := cached(v.users, root, func() map[*ir.Func][]*node {
		users := map[*ir.Func][]*node{}
		for _, g := range v.code(root) {
			for _, n := range filter(v.graph(g).nodes, func(n *node) bool { return !n.isStart() }) {
				for _, used := range v.uses(n) {
					users[used] = append(users[used], n)
				}
			}
		}
		return users
	})
	for ; f != root; f = users[f][0].in.Func { // root reaches f, so a cycle has a function with two users
		if n := users[f]; len(n) != 1 || n[0].callee() != f && n[0].spawned() != f || n[0].later()[n[0]] {
			return false
		}
	}
	return users[root] == nil
}
