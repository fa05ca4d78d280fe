// This file finds what a stored process may hold, and what it may still run.

package upgrade

import (
	"fmt"
	"slices"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
)

// An outlook describes the processes with one outline, if they keep the code that they have.
type outlook struct {
	root   *ir.Func
	held   typeSet    // of their stored values, and of the parts of these
	boxed  typeSet    // those that an interface may hold
	values []*ir.Func // the function values that they may hold
	steps  []*node    // that they may still run in that code, or start in it
	newest []*ir.Func // what these steps run in its newest version
}

func (v *version) outlook(of stack.Outline) *outlook {
	return cached(v.outlooks, placeOf(of), func() *outlook {
		o := &outlook{root: v.Func(of.Func), held: typeSet{}, boxed: typeSet{}}
		var frames []stack.Frame
		for _, g := range of.Goroutines {
			frames = append(frames, g.Frames...)
		}
		if frames == nil {
			frames = []stack.Frame{{Func: of.Func}}
		}
		entered := map[*ir.Func]bool{}
		enter := func(f *ir.Func, newest bool) {
			switch {
			case newest && !slices.Contains(o.newest, f):
				o.newest = append(o.newest, f)
			case !newest && !entered[f]:
				entered[f], o.steps = true, append(o.steps, v.graph(f).nodes...)
			}
		}
		for _, frame := range frames {
			f := v.Func(frame.Func)
			switch {
			case frame.PC < 0:
				v.hold(o, f.Results)
			case frame.PC == 0:
				v.hold(o, slices.Concat(f.Params, f.Captures))
				enter(f, v.isShared(f) || f == o.root && v.alwaysNewest(f))
			default:
				n := v.graph(f).splits[frame.PC-1]
				later := n.later()
				for _, f := range v.senders(n) {
					enter(f, true)
				}
				v.hold(o, slices.Concat(n.stored, f.Captures))
				o.steps = append(o.steps, filter(n.in.nodes, func(m *node) bool { return later[m] })...)
			}
		}
		v.findValues(o)
		for _, f := range o.values {
			enter(f, v.isShared(f))
		}
		for i := 0; i < len(o.steps); i++ {
			if n := o.steps[i]; !n.logs {
				for _, f := range slices.Concat(v.runs(n), v.senders(n)) {
					enter(f, v.isShared(f) || !slices.Contains(v.uses(n), f) || n.isStart() && f == n.funcs[0] && v.startsNewest(n))
				}
			}
		}
		o.steps = filter(o.steps, func(n *node) bool { return !n.logs })
		for text := range o.held {
			for _, t := range v.implementers[text] {
				o.boxed[t.String()] = t
			}
		}
		return o
	})
}

func (v *version) hold(o *outlook, variables []*ir.Local) {
	for _, l := range variables {
		v.addParts(o.held, l.Type)
	}
}

// findValues sets o.values to the function values of the process that have a held type. What they capture is held, too. A literal that only one
// goroutine runs is left to the frame of that goroutine.
func (v *version) findValues(o *outlook) {
	made := cached(v.made, o.root, func() []*ir.Func {
		return filter(slices.Concat(v.code(o.root), v.handedOut(o.root)), func(f *ir.Func) bool {
			return v.values[f] || v.closures[f] && !v.runsOnce(f, o.root)
		})
	})
	for known := -1; known < len(o.values); {
		known = len(o.values)
		o.values = filter(made, func(f *ir.Func) bool { return o.held[ir.FuncType(f).String()] != nil })
		for _, f := range o.values {
			v.hold(o, f.Captures)
		}
	}
}

// warning describes the one mixture of versions that no placement avoids: the past of a process has changed, and so has a function that it will
// run in its newest version. It returns "" if there is none.
func (p *pair) warning(of stack.Outline, past string) string {
	o := p.old.outlook(of)
	newest := o.newest
	if !hasBegun(of) && p.old.timed[o.root] && !isPart(o.root) { // a timer that an entity keeps has no process of this function yet
		newest = append(slices.Clip(newest), o.root)
	}
	for _, f := range newest {
		g := p.new.namesake(f)
		if g != nil && !isRuntime(f) && p.sameFunc(f, g, deep) != nil {
			return mixture(o.root, past, described(g))
		}
	}
	for _, n := range o.steps { // what Go's library does depends on the newest types
		if _, byHost := n.step.(*ir.CallExtern); !byHost {
			continue
		}
		for _, d := range p.old.exchanged(n) {
			if p.sameType(d, true, n.hostMethods) != nil {
				return mixture(o.root, past, fmt.Sprintf("encoding of %s (%s)", madeUp.ReplaceAllString(d.Name, ""), n.position()))
			}
		}
	}
	return ""
}

func mixture(root *ir.Func, past, ahead string) string {
	return fmt.Sprintf("%s has changed in the past of a process of %s, which will also run the changed %s", past, inWords(root), ahead)
}
