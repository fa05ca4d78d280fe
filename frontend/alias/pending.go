// This file finds where a goroutine is pending: at the operations that control can reach from its start without passing a join. A join is a
// Wait for the goroutine's group, or a receive from a channel that only this goroutine sends to or closes.
//
// Programs also wait for goroutines in ways that no analysis of this kind can follow, such as by counting results. So if anything that waits
// may come between the start and an operation, the analysis is unsure about that operation.

package alias

import (
	"slices"
	"strings"
)

// A chance is the answer to whether two operations may run in either order.
type chance uint8

const (
	never    chance = iota
	unsure          // the program may order them by a wait that is no join
	possible        // nothing orders them
)

// An order says which operations come after the start of a goroutine.
type order struct {
	started map[site]bool // all of them
	waited  map[site]bool // those that may come after a wait, since the latest start
	joins   []join
}

// A join is a group or channel by which the program waits for a goroutine.
type join struct {
	pending map[site]bool // the operations that can be reached from the start without waiting for it
	late    map[site]bool // the operations of the goroutine that may come after it has ended that wait
}

// overlaps returns the chance that g may run its operation inner before or after the operation outer of another goroutine.
func (f *facts) overlaps(g *goroutine, inner, outer site) chance {
	if !g.runs[inner.in] {
		return never
	}
	switch o := f.orderOf(g); {
	case !o.started[outer] || slices.ContainsFunc(o.joins, func(j join) bool { return !j.pending[outer] && !j.late[inner] }):
		return never
	case o.waited[outer] || inner.in.merged || outer.in.merged:
		return unsure
	}
	return possible
}

func (f *facts) orderOf(g *goroutine) *order {
	if g.order != nil {
		return g.order
	}
	restarts := func(s site) bool { return s == g.start }
	o := &order{started: f.reached(g, restarts, g.start)}
	var waits []site
	var joined []pointer
	for s := range o.started {
		onlyStarts := calls(s, "Go", "AfterFunc", "WaitGroup.Go") || g.startedBy(s) // the Go of an errgroup may wait for earlier goroutines
		if s.at.kind == opCall && s.in.f.fn.File != "" && s.at.fn.File == "" && f.switches(s) && !onlyStarts {
			waits = append(waits, s)
		}
		if p, ok := f.awaited(s); ok && !slices.Contains(joined, p) {
			joined = append(joined, p)
		}
	}
	o.waited = f.reached(g, restarts, waits...)
	for _, p := range joined {
		if j, ok := f.joinBy(g, p); ok {
			o.joins = append(o.joins, j)
		}
	}
	g.order = o
	return o
}

// startedBy reports whether s is the call that gets the func value of g.
func (g *goroutine) startedBy(s site) bool {
	return s.in == g.start.in && slices.Contains(s.at.args, g.start.at.dst)
}

// calls reports whether s calls one of the given functions of package concurrent.
func calls(s site, names ...string) bool {
	name, _, _ := strings.Cut(s.at.name, "[")
	name, ok := strings.CutPrefix(name, "sfc.")
	return ok && s.at.kind == opCall && s.in.f.fn.File != "" && slices.Contains(names, name)
}

// operand returns the groups or channels that the call s may be about.
func (f *facts) operand(s site) []pointer {
	return slices.Collect(throughLocals(unboxed(f.a.all(s.in, s.at.args[0]))).all())
}

// awaited returns the group or channel that s certainly waits for.
func (f *facts) awaited(s site) (pointer, bool) {
	if calls(s, "WaitGroup.Wait", "Group.Wait", "Receive") && len(slices.Collect(throughLocals(f.a.all(s.in, s.at.args[0])).all())) == 1 {
		if ps := f.operand(s); len(ps) == 1 && ps[0].o.allocatedAt.in != nil && !strings.Contains(ps[0].path, "[]") {
			return ps[0], true
		}
	}
	return pointer{}, false
}

// joinBy reports whether waiting for the group or channel p is a join of g.
func (f *facts) joinBy(g *goroutine, p pointer) (j join, ok bool) {
	made := p.o.allocatedAt
	remakes := func(s site) bool { return s == made }
	var releases []site
	member := false
	for _, body := range g.bodies {
		for s := range body.callsAbove() {
			if calls(s, "Timer.Reset") { // starts g again
				return j, false
			}
		}
	}
	for _, s := range f.signalers[p] {
		only := len(f.operand(s)) == 1
		switch {
		case calls(s, "WaitGroup.Go", "Group.Go", "Group.TryGo") && g.startedBy(s):
			member = only
		case calls(s, "WaitGroup.Done") && g.runs[s.in] && only:
			releases = append(releases, s)
		case calls(s, "Send", "SendNow", "Sending", "Close"):
			if !g.runs[s.in] || f.reached(g, remakes, g.start)[g.start] { // the value may come from another goroutine
				return j, false
			}
			releases = append(releases, s)
		}
	}
	if !member && len(releases) == 0 {
		return j, false
	}
	j.pending = f.reached(g, func(s site) bool { q, ok := f.awaited(s); return ok && q == p }, g.start)
	if !member {
		for _, in := range g.insts {
			for at := range in.f.ops() {
				if inner := f.startedAt[site{in, at}]; inner != nil && inner != g { // it may outlast a release
					releases = append(releases, site{in, &op{block: at.block, index: at.index - 1}})
				}
			}
		}
		j.late = f.reached(g, func(site) bool { return false }, releases...)
	}
	// The wait must be for the same concrete object. A loop that makes several before the start, or before the wait, leaves that open.
	if from := made.in.sourceCalls(); len(from) == 1 {
		made = from[0]
	}
	several := made.in.f.follows(made.at, made.at, nil) &&
		!slices.ContainsFunc(append(slices.Clone(f.callsTo(made.in, g.start.in)), g.start.at), func(at *op) bool {
			return (at != g.start.at || made.in == g.start.in) && made.in.f.follows(at, made.at, nil)
		})
	return j, !several && !j.pending[made]
}

// A search follows the control flow through calls, returns and the starts of goroutines. It neither enters nor leaves the goroutine g.
type search struct {
	f       *facts
	g       *goroutine
	stop    func(site) bool
	reached map[site]bool
	resumed map[site]bool
	returns map[*instance]bool // results of enter
}

// reached returns the operations that may run after one in from, up to and including those for which stop holds.
func (f *facts) reached(g *goroutine, stop func(site) bool, from ...site) map[site]bool {
	s := &search{f, g, stop, map[site]bool{}, map[site]bool{}, map[*instance]bool{}}
	for _, at := range from {
		s.resume(at)
	}
	return s.reached
}

// resume searches from the operation after at, and goes on in the callers.
func (s *search) resume(at site) {
	if s.resumed[at] {
		return
	}
	s.resumed[at] = true
	if !s.walk(at.in, at.at.block, at.at.index+1, map[*block]bool{}) {
		return
	}
	if !isTask(at.in.f.fn) {
		for _, call := range at.in.incoming {
			s.resume(call)
		}
	}
	for _, closure := range at.in.closures {
		for _, start := range closure.starts {
			if start != s.g.start {
				s.resume(start)
			}
		}
	}
}

// enter searches a whole instance, and reports whether it may return.
func (s *search) enter(in *instance) bool {
	return cached(s.returns, in, func() bool {
		s.returns[in] = true // for recursive calls
		return s.walk(in, in.f.blocks[0], 0, map[*block]bool{})
	})
}

// walk searches an instance from k.ops[i], and reports whether it may return.
func (s *search) walk(in *instance, k *block, i int, seen map[*block]bool) (returns bool) {
	next := k.succs
	for _, o := range k.ops[i:] {
		if !s.passes(site{in, o}) {
			next = []*block{k.unwind}
			break
		}
		returns = returns || o.kind == opReturn
	}
	for _, to := range next {
		if to != nil && !seen[to] && (to != k.unwind || recovers(in)) {
			seen[to] = true
			returns = s.walk(in, to, 0, seen) || returns
		}
	}
	return returns
}

// recovers reports whether a panic may end in the frame of in or in one of its callers. Any other panic stops all goroutines.
func recovers(in *instance) bool {
	for _, caller := range in.stack(func(*instance) bool { return false }) {
		if defers(caller.f.fn) && callsRecover(caller, 2) { // a deferred call may be wrapped
			return true
		}
	}
	return false
}

// callsRecover reports whether a chain of at most depth direct calls leads from in to a function that recovers.
func callsRecover(in *instance, depth int) bool {
	recovers := func(c *instance) bool { return c.f.has(opRecover) || depth > 1 && callsRecover(c, depth-1) }
	for at, callees := range in.called {
		if at.kind != opInvoke && slices.ContainsFunc(callees, recovers) {
			return true
		}
	}
	return false
}

// passes searches what runs during an operation, and reports whether the search goes on after it.
func (s *search) passes(at site) bool {
	if s.reached[at] = true; s.stop(at) {
		return false
	}
	if g := s.f.startedAt[at]; g != nil && g != s.g {
		for _, body := range g.bodies {
			s.enter(body)
		}
	}
	passes := len(at.in.called[at.at]) == 0 || at.at.starts || at.in.back[at.at] || at.at.kind == opCallFace
	for _, callee := range at.in.called[at.at] {
		passes = isTask(callee.f.fn) || s.enter(callee) || passes
	}
	return passes
}
