// This file finds the steps of a function that can have run, given how its call has ended.
//
// For example, a request that has started a process has passed the go statement and returned no
// error. So it has not taken the branch of `if err := check(n); err != nil { return err }`, and
// check has not reached any statement that returns an error. Edits to that code do not change the
// past of the process.

package upgrade

import (
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// An outcome is what is known about a past call. The zero value says nothing.
type outcome struct {
	returned  bool   // the call has ended without a panic
	succeeded bool   // the call has ended without a panic or an error
	caused    *event // an event that the call has caused, or nil if none is known
	wait      *node  // if set, the call is still at this step, and the other fields are zero
}

// An event is something that steps can cause, such as the start of a certain function.
type event struct {
	is     func(*node) bool
	follow func(*node) bool // see allSteps
	causes map[*ir.Func]bool
}

func newEvent(is, follow func(*node) bool) *event {
	return &event{is, follow, map[*ir.Func]bool{}}
}

// mayFollow reports whether a call of f may cause e.
func (e *event) mayFollow(v *version, f *ir.Func) bool {
	return cached(e.causes, f, func() bool {
		return slices.ContainsFunc(v.allSteps(e.follow, f), e.is)
	})
}

// mayCause reports whether n, or what it runs, may cause e.
func (n *node) mayCause(e *event) bool {
	v := n.in.of
	causes := func(f *ir.Func) bool { return e.mayFollow(v, f) }
	return e.is(n) || e.follow(n) && slices.ContainsFunc(v.runs(n), causes)
}

// committed returns the outcome of a request that has caused e. Such a request must have succeeded,
// because a failed request has no effects.
func committed(e *event) outcome { return outcome{returned: true, succeeded: true, caused: e} }

// A point is a step, together with what is known when a certain path arrives at that step.
type point struct {
	*node
	failure  string // a variable that holds an error, or ""
	panicked string // a variable that holds a panic, or ""
	pending  *event // an event that the path has yet to cause, or nil
}

// A route holds the paths through a function that end in a given outcome.
//
// Invariant: a route is an over-approximation. It may include steps that no call with that outcome
// runs, but it never lacks a step that such a call runs.
type route struct {
	outcome
	steps  map[*node]bool
	points map[*node][]point
}

func (g *graph) route(o outcome) *route {
	return cached(g.routes, o, func() *route {
		r := &route{o, map[*node]bool{}, map[*node][]point{}}
		var ends []point
		before := map[point][]point{}
		for p := range closure([]point{{node: g.nodes[0], pending: o.caused}}, point.successors) {
			for _, next := range p.successors() {
				before[next] = append(before[next], p)
			}
			if r.endsAt(p) {
				ends = append(ends, p)
			}
		}
		for p := range closure(ends, func(p point) []point { return before[p] }) {
			r.steps[p.node] = true
			r.points[p.node] = append(r.points[p.node], p)
		}
		return r
	})
}

// endsAt reports whether p can be the last step that the call has taken.
func (r *route) endsAt(p point) bool {
	switch {
	case r.wait != nil:
		return p.node == r.wait
	case p.done().pending != nil:
		return false
	case !r.returned:
		return true
	}
	end, returns := p.step.(*ir.Return)
	if returns && r.succeeded && returnsError(p.in.Func) {
		return !p.isFailure(end.Values[len(end.Values)-1])
	}
	return returns
}

// canEnd reports whether a path from p can end in the outcome.
func (r *route) canEnd(p point) bool {
	for later := range closure([]point{p}, point.successors) {
		if r.endsAt(later) {
			return true
		}
	}
	return false
}

// outcomeOf returns what is known about the function that n calls or starts. r may be nil.
func (r *route) outcomeOf(n *node) (o outcome) {
	if r == nil || !r.steps[n] || n.callee() == nil && !n.isStart() {
		return o
	}
	if r.isOnlyCause(n) {
		o.caused = r.caused
	}
	mayPanic := func(p point) bool { return r.endsAt(p) || n.unwind != nil && r.canEnd(p.unwound()) }
	mayFail := func(p point) bool {
		next := p.done()
		next.node, next.failure = n.next[0], n.lastTarget()
		return r.canEnd(next)
	}
	o.returned = !n.isStart() && !slices.ContainsFunc(r.points[n], mayPanic)
	o.succeeded = o.returned && returnsError(n.callee()) && !slices.ContainsFunc(r.points[n], mayFail)
	return o
}

// isOnlyCause reports whether the event of r must have been caused by the function that n calls or
// starts. That requires that n has a single callee and runs only once, and that no other step of r
// may cause the event.
func (r *route) isOnlyCause(n *node) bool {
	if r.caused == nil || r.caused.is(n) || len(n.in.of.runs(n)) != 1 || n.later()[n] {
		return false
	}
	causes := filter(n.in.nodes, func(m *node) bool { return r.steps[m] && m.mayCause(r.caused) })
	return slices.Equal(causes, []*node{n})
}

// done returns what is still known after the step of p has run: it clears the facts that the step
// may invalidate.
func (p point) done() point {
	if slices.Contains(p.sets, p.failure) {
		p.failure = ""
	}
	if slices.Contains(p.sets, p.panicked) {
		p.panicked = ""
	}
	if p.pending != nil && p.mayCause(p.pending) {
		p.pending = nil
	}
	return p
}

// unwound returns the point at which execution continues if the step of p panics. The step must
// have an unwind edge.
func (p point) unwound() point {
	next := p.done()
	next.node, next.panicked = p.unwind, p.slot
	return next
}

func (p point) successors() (list []point) {
	for i, n := range p.next {
		next := p.done()
		next.node = n
		if name := p.newFailure(); name != "" {
			next.failure = name
		}
		if test, ok := p.step.(*ir.If); !ok || next.assume(test.Cond, i == 0) {
			list = append(list, next)
		}
	}
	if p.unwind != nil {
		list = append(list, p.unwound())
	}
	return list
}

// assume notes that a condition has the given value, and reports whether that is possible.
func (p *point) assume(condition ir.Expr, value bool) bool {
	switch test := condition.(type) {
	case *ir.Panicking:
		return value || test.Slot != p.panicked
	case *ir.IsNil:
		x, ok := test.X.(*ir.Name)
		if !ok || !p.in.isValue(x.Name) || p.in.scope.Local(x.Name).Type.Kind != ir.Error {
			return true
		}
		if value {
			return x.Name != p.failure
		}
		p.failure = x.Name
	}
	return true
}
