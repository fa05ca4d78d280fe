// This file finds out whether a mutex may be held beyond the transaction that locks it.

package blocking

import (
	"maps"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/internal/paths"
	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/ir"
)

// maxCount is the greatest number of locks that is counted exactly.
const maxCount = 4

// A holding is what a function has done to the mutexes of a class.
type holding struct {
	count    int8 // locks minus unlocks; it stays at maxCount
	deferred bool // it holds further locks until it returns
	worked   bool // it has made a transaction since it has locked
	doubted  bool // it only holds one if a callee returns in a way that may be impossible
}

func (h holding) holds() bool { return h.count > 0 || h.deferred }

func (h holding) plus(n int8) holding {
	if h.count < maxCount {
		h.count = max(-maxCount, min(maxCount, h.count+n))
	}
	h.worked, h.doubted = h.worked && h.holds(), h.doubted && h.holds()
	return h
}

// held describes how a class of mutexes is held.
type held struct {
	*decider
	uses      map[ir.Step]use
	summaries map[*callgraph.Node][]paths.Outcome[holding]
	complete  map[*callgraph.Node][]paths.Outcome[holding] // the summaries of a first pass, for doubts
	always    map[ir.Step]bool                             // whether the function holds one on all paths to the step

	beyond  Place // where one is held beyond a transaction; zero if none is
	certain bool  // no doubt was needed to find that
}

func (d *decider) findHeld(class []use) *held {
	h := &held{decider: d, uses: map[ir.Step]use{}, summaries: map[*callgraph.Node][]paths.Outcome[holding]{}, always: map[ir.Step]bool{}}
	var nodes []*callgraph.Node
	for _, u := range class {
		h.uses[u.Step], nodes = u, append(nodes, d.Of(u.Func)...)
	}
	nodes = callgraph.Above(nodes, callgraph.Runs)
	paths.Summarize(d.Program, nodes, h.summaries, h.transfer)
	h.complete, h.beyond, h.certain = maps.Clone(h.summaries), Place{}, false
	paths.Summarize(d.Program, nodes, h.summaries, h.transfer)
	for _, u := range class {
		if u.Tries() && u.OfEntity { // it needs a result
			h.found(u.Place, true)
		}
	}
	for _, n := range nodes {
		fn := n.Func
		for _, o := range h.summaries[n] {
			if isRoot := fn.Exported || d.started[fn]; o.Property.count > 0 && (isRoot || n.Waits) {
				h.found(Place{Func: fn}, isRoot && !h.doubts(n, o) && (o.Last == paths.No || !paths.ReturnsError(fn)))
			}
		}
	}
	return h
}

// doubts reports whether n may never return with the locks of the outcome o. That is so if it can return the same without them: it probably
// locks and unlocks under one condition, or in two loops. Such a lock is checked, but no transaction is split for it.
func (h *held) doubts(n *callgraph.Node, o paths.Outcome[holding]) bool {
	return o.Property.doubted || slices.ContainsFunc(h.complete[n], func(other paths.Outcome[holding]) bool {
		return other.Property.count <= 0 && other.Last == o.Last && !n.Waits
	})
}

// unbalanced reports whether fn may return with more or fewer locks than it was called with.
func (h *held) unbalanced(fn *ir.Func) bool {
	return slices.ContainsFunc(h.Of(fn), func(n *callgraph.Node) bool {
		return slices.ContainsFunc(h.summaries[n], func(o paths.Outcome[holding]) bool { return o.Property.count != 0 })
	})
}

func (h *held) found(at Place, certain bool) {
	if h.beyond.Func == nil || certain && !h.certain || h.beyond.Func.File == "" {
		h.beyond, h.certain = at, certain || h.certain
	}
}

func (h *held) transfer(n *callgraph.Node, step ir.Step, before holding) (list []paths.Outcome[holding]) {
	always, seen := h.always[step]
	h.always[step] = before.holds() && (always || !seen)
	add := func(n int8, last paths.Truth) {
		list = append(list, paths.Outcome[holding]{Property: before.plus(n), Last: last})
	}
	switch u := h.uses[step]; {
	case u.Site == nil || u.Op == Address:
	case u.Unlocks():
		before.deferred = before.deferred || u.Deferred
		add(-1, paths.Maybe)
		return list
	default:
		if add(1, paths.Yes); u.Tries() {
			add(0, paths.No)
		}
		return list
	}
	callees := n.Callees(step)
	if n.Waits {
		works := slices.ContainsFunc(callees, touchesEntities) || callees == nil && ir.IsSplit(step)
		if before.holds() && (works && before.worked || slices.ContainsFunc(callees, func(to *callgraph.Node) bool { return to.Waits })) {
			h.found(Place{n.Func, step}, !before.doubted)
		}
		before.worked = before.worked || works
	}
	if _, optional := step.(*ir.CallExtern); optional || callees == nil {
		add(0, paths.Maybe)
	}
	for _, to := range callees {
		if h.summaries[to] == nil {
			add(0, paths.Maybe)
		}
		for _, o := range h.summaries[to] {
			after := before
			after.doubted = before.doubted || !before.holds() && h.doubts(to, o)
			list = append(list, paths.Outcome[holding]{Property: after.plus(o.Property.count), Last: o.Last})
		}
	}
	return list
}

// touchesEntities reports whether a call of n by a process is a transaction that does more than lock or unlock.
func touchesEntities(n *callgraph.Node) bool {
	fn := n.Func
	return !strings.HasPrefix(fn.Name, "sfc.Mutex") && (n.Works && fn.Suspends || fn.Self != "" && fn.Effects != "")
}
