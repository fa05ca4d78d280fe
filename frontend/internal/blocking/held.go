// This file finds out whether a mutex may be held beyond the transaction that locks it.

package blocking

import (
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/internal/paths"
	"github.com/stateful-entities/sfc/ir"
)

// maxCount is the greatest number of locks that is counted exactly.
const maxCount = 4

// A holding is what a function has done to the mutexes of a class.
type holding struct {
	count    int8 // locks minus unlocks; it stays at maxCount
	deferred bool // it holds further locks until it returns
	worked   bool // it has made a transaction since it has locked
}

func (h holding) holds() bool { return h.count > 0 || h.deferred }

func (h holding) plus(n int8) holding {
	if h.count < maxCount {
		h.count = max(-maxCount, min(maxCount, h.count+n))
	}
	h.worked = h.worked && h.holds()
	return h
}

// held describes how a class of mutexes is held.
type held struct {
	*decider
	uses      map[ir.Step]use
	summaries map[*ir.Func][]paths.Outcome[holding]
	always    map[ir.Step]bool // whether the function holds one on all paths to the step

	beyond  Place // where one is held beyond a transaction; zero if none is
	certain bool  // a process holds it while it waits, or for several transactions
}

func (d *decider) findHeld(class []use) *held {
	h := &held{decider: d, uses: map[ir.Step]use{}, summaries: map[*ir.Func][]paths.Outcome[holding]{}, always: map[ir.Step]bool{}}
	var funcs []*ir.Func
	for _, u := range class {
		h.uses[u.Step], funcs = u, append(funcs, u.Func)
	}
	funcs = d.Above(funcs...)
	paths.Summarize(d.Graph, funcs, h.summaries, h.transfer)
	for _, u := range class {
		if u.Tries() && u.OfEntity { // it needs a result
			h.found(u.Func, u.Step)
		}
	}
	handed := false // a request takes it for a process
	for _, fn := range funcs {
		leaks := slices.ContainsFunc(h.summaries[fn], func(o paths.Outcome[holding]) bool { return o.Property.count > 0 })
		if leaks && h.beyond.Func == nil && (fn.Exported || d.started[fn] || d.Waits(fn)) {
			h.beyond.Func = fn
		}
		if all := h.summaries[fn]; fn.Exported && leaks && !slices.ContainsFunc(all, func(o paths.Outcome[holding]) bool { return o.Property.count < 0 }) {
			handed = true
		}
	}
	h.certain = h.certain || handed && slices.ContainsFunc(funcs, func(fn *ir.Func) bool { return d.started[fn] && d.Waits(fn) && h.unbalanced(fn) })
	return h
}

// unbalanced reports whether fn may return with more or fewer locks than it was called with.
func (h *held) unbalanced(fn *ir.Func) bool {
	return slices.ContainsFunc(h.summaries[fn], func(o paths.Outcome[holding]) bool { return o.Property.count != 0 })
}

func (h *held) found(fn *ir.Func, step ir.Step) {
	if !h.certain || h.beyond.Func.File == "" {
		h.beyond, h.certain = Place{fn, step}, true
	}
}

func (h *held) transfer(fn *ir.Func, step ir.Step, before holding) (list []paths.Outcome[holding]) {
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
	callees := h.Callees(step)
	if h.Waits(fn) {
		works := slices.ContainsFunc(callees, h.touchesEntities) || callees == nil && ir.IsSplit(step)
		if before.holds() && (works && before.worked || slices.ContainsFunc(callees, h.Waits)) {
			h.found(fn, step)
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
			add(o.Property.count, o.Last)
		}
	}
	return list
}

// touchesEntities reports whether a call of fn by a process is a transaction that does more than lock or unlock.
func (h *held) touchesEntities(fn *ir.Func) bool {
	facts := h.Facts.Func(fn.Name)
	return !strings.HasPrefix(fn.Name, "sfc.Mutex") && (facts.Suspends || fn.Self != "" && facts.Effects != "")
}
