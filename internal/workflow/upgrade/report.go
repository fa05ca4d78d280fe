// This file tells, before a deployment, what it will do to the processes.

package upgrade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
)

// A Wait is a place at which a goroutine of a process can be stored. A process continues in the new code if that is the verdict for all its goroutines.
type Wait struct {
	Process string   `json:"process"`           // its function
	Version int      `json:"version,omitempty"` // of that function, if it is old code already
	At      string   `json:"at,omitempty"`      // file:line in the old version
	From    []string `json:"from,omitempty"`    // the calls that lead there, innermost first
	State   string   `json:"state"`             // such as "waits for time.Sleep"
	Brief   bool     `json:"-"`                 // a process is there only between two steps, or if it has failed
	Verdict Verdict  `json:"verdict"`
	Why     string   `json:"why,omitempty"`
	Count   int      `json:"count,omitempty"`  // of the processes whose first goroutine is there
	Failed  int      `json:"failed,omitempty"` // how many of these have failed; they prevent no upgrade
}

// String describes the place.
func (w Wait) String() string {
	text := w.Process
	if w.Version > 0 {
		text += fmt.Sprintf(" of version %d", w.Version)
	}
	if text += " " + w.State; w.At != "" {
		text += " (" + strings.Join(append([]string{w.At}, w.From...), ", from ") + ")"
	}
	return text
}

// A Report says what an upgrade does to processes.
type Report struct {
	Waits   []Wait   `json:"waits"`
	Changed []string `json:"changed"` // transactions and outside functions that processes call
	// Warnings name a change in the past of a process, and one ahead of it that it will run. An effect that has moved between the two is lost or doubled.
	Warnings   []string `json:"warnings"`
	Renumbered []string `json:"-"` // see [Renumbered]
}

// Compare reports on the upgrade from c to now, which should be a result of [Keep].
func Compare(c *Census, now *ir.Program) Report {
	chain := c.chain(now)
	p := chain.pair(chain.last()-1, chain.last())
	r, index := Report{[]Wait{}, []string{}, []string{}, Renumbered(c.Latest(), now)}, map[string]int{}
	warn := func(to placement) {
		if to.Warning != "" && !slices.Contains(r.Warnings, to.Warning) {
			r.Warnings = append(r.Warnings, to.Warning)
		}
	}
	add := func(w Wait, to placement, err error) *Wait {
		if w.Verdict, w.Why = to.Verdict, to.Why; err != nil {
			w.Verdict, w.Why = Refused, strings.TrimPrefix(err.Error(), w.String()+": ")
		}
		i := cached(index, fmt.Sprint(w, w.Verdict), func() int { r.Waits = append(r.Waits, w); return len(r.Waits) - 1 })
		return &r.Waits[i]
	}
	for _, f := range filter(p.old.Funcs, func(f *ir.Func) bool { return p.old.started[f] && !isLibrary(f) && !isMissing(f) }) {
		for _, o := range p.old.outlines(f) {
			if c.Complete && (f.Kept != nil || p.old.root(f) != nil) { // no further process begins there, so the counted ones tell all
				break
			}
			o.Errors = p.possibleErrors(o)
			to, err := p.place(stack.Same(o), true, acceptAny)
			if f.Past != "" && !c.Complete && err == nil && to.Past.Changed == "" { // it may be from a still earlier version
				o.Past.Changed = f.Past
				other, refusal := p.place(stack.Same(o), true, acceptAny)
				warn(other)
				if refusal != nil {
					err = fmt.Errorf("if it began before %s changed, %w", f.Past, refusal)
				} else if other.Verdict == Old {
					to.Why = cmp.Or(to.Why, "unless it began before "+f.Past+" changed")
				}
			}
			o.Goroutines = o.Goroutines[max(0, len(o.Goroutines)-1):]
			if w := add(p.old.wait(o), to, err); !w.Brief || !c.Complete {
				warn(to)
			}
		}
		for _, called := range filter(p.old.code(f), func(g *ir.Func) bool { return p.old.isShared(g) && !isLibrary(g) && !isMissing(g) }) {
			if g := p.latest(called); g != nil && p.sameFunc(called, g, deep) != nil && !slices.Contains(r.Changed, described(g)) {
				r.Changed = append(r.Changed, described(g))
			}
		}
	}
	for i, v := range c.Versions {
		for _, g := range v.Groups {
			to, err := chain.place(i, stack.Same(g.Outline), acceptAny)
			warn(to)
			w := add(chain.version(i).wait(g.Outline), to, err)
			if w.Count += g.Count; g.Failed {
				w.Failed += g.Count
			}
		}
	}
	return r
}

// maxPaths bounds the chains of calls that a report follows into one function.
const maxPaths = 16

// outlines returns an outline for each place at which a goroutine of a process of root can be stored. That goroutine is the last; those before it are
// where they start it. The frames of the library are left out.
func (v *version) outlines(root *ir.Func) []stack.Outline {
	all, code, paths := []stack.Outline{{Func: root.Name}}, v.code(root), map[*ir.Func]int{}
	var visit func(f *ir.Func, others []stack.Goroutine, callers []stack.Frame)
	visit = func(f *ir.Func, others []stack.Goroutine, callers []stack.Frame) {
		if paths[f]++; paths[f] > maxPaths || !v.waits(f) || slices.ContainsFunc(callers, func(c stack.Frame) bool { return c.Func == f.Name }) {
			return
		}
		for _, n := range v.graph(f).splits {
			frames := append(slices.Clip(callers), stack.Frame{Func: f.Name, PC: n.pc})
			with := func(more ...stack.Frame) []stack.Goroutine {
				return append(slices.Clip(others), stack.Goroutine{Main: others == nil, Frames: slices.Concat(frames, more)})
			}
			for _, g := range v.facts.Callees(n.in.scope, n.step) {
				if !isLibrary(g) && slices.Contains(code, g) {
					visit(g, others, frames)
				}
			}
			if to := n.callee(); to != nil && to.Outside != "" {
				all = append(all, stack.Outline{Func: root.Name, Goroutines: with(stack.Frame{Func: to.Name, Pending: true})})
			} else {
				all = append(all, stack.Outline{Func: root.Name, Goroutines: with()})
			}
			if to := n.callee(); to != nil && isLibrary(to) && len(n.prev) == 1 && len(n.prev[0].funcs) == 1 && v.closures[n.prev[0].funcs[0]] {
				visit(n.prev[0].funcs[0], with(), nil)
			}
		}
	}
	visit(root, nil, nil)
	return all
}

// wait describes the main goroutine of a process, or another one if that has returned.
func (v *version) wait(o stack.Outline) Wait {
	root := cmp.Or(v.Func(o.Func), &ir.Func{Name: o.Func})
	w := Wait{Process: inWords(root), State: "has not begun"}
	if origin(root) != root.Name {
		w.Version = root.Kept.Version
	}
	if root.File != "" {
		w.At = fmt.Sprintf("%s:%d", root.File, root.At)
	}
	if !hasBegun(o) {
		return w
	}
	w.State = "waits"
	var places []string
	for _, frame := range o.Goroutines[max(0, slices.IndexFunc(o.Goroutines, func(g stack.Goroutine) bool { return g.Main }))].Frames {
		if f := v.Func(frame.Func); f != nil && !isLibrary(f) && frame.PC > 0 && frame.PC <= len(v.graph(f).splits) {
			n := v.graph(f).splits[frame.PC-1]
			places = slices.Compact(slices.Insert(places, 0, n.position()))
			w.At, w.From = places[0], places[1:]
			w.State, w.Brief = n.state()
		}
	}
	return w
}

// libraryWaits says what the functions of the library wait for, by the ends of their names.
var libraryWaits = map[string]string{
	"Select": "in a select", "Receive": "to receive", "Send": "to send", "Wait": "for its goroutines",
	"Lock": "for a lock", "RLock": "for a lock", "Acquire": "for a semaphore", "Do": "for a sync.Once",
}

// state describes a goroutine at the split point n.
func (n *node) state() (text string, brief bool) {
	to := n.callee()
	switch {
	case to == nil:
		return "has made a call", true
	case to.Outside != "":
		return "waits for " + inWords(to), false
	case isLibrary(to) && n.in.of.waits(to):
		name, _, _ := strings.Cut(origin(to), "[")
		if what := libraryWaits[name[strings.LastIndexByte(name, '.')+1:]]; what != "" {
			return "waits " + what, false
		}
	}
	return "is past " + inWords(to), true
}
