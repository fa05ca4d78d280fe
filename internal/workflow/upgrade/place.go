// This file maps the frames and values of a stored process to the functions of the next version.

package upgrade

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
)

// A policy says in which code a process is to continue.
type policy uint8

const (
	same     policy = iota // in code that equals its own
	onward                 // in new code that equals its own from its waits on
	certain                // in new code that could have reached its state
	trusting               // like certain, but of shared functions only those count whose results it may hold
	retrying               // in new code that differs only where the process may come again, and makes the same calls there
	forced                 // in new code that its variables fit
)

func (p policy) comparesPast() bool { return p == certain || p == trusting }

// A placer makes one attempt to place one process.
type placer struct {
	*pair
	policy  policy
	root    *ir.Func
	partial bool                  // the outline has only some of the goroutines
	open    map[*ir.Func]*ir.Func // the literals of goroutines that have changed, with their successors
	notes   []string              // what differs, for an operator
}

// goneEntity returns an error if the code of f cannot be kept, because it mentions an entity type that the new version lacks.
func (p *pair) goneEntity(f *ir.Func) error {
	return cached(p.faults, any(comparison{f: f}), func() (err error) {
		isGone := func(t *ir.Type) bool {
			return p.old.Entity(t.Name) != nil && p.new.Entity(t.Name) == nil && !isLibraryType(t.Name)
		}
		check := func(t *ir.Type) {
			if t = ir.FindType(p.old.Program, t, true, isGone); t != nil {
				err = fmt.Errorf("the entity type %s is gone: declare it again, or give its new name a //sfc:was", t.Name)
			}
		}
		for _, g := range p.old.code(f) {
			check(ir.RefType(g.Entity))
			eachType(reflect.ValueOf(slices.Concat(g.Params, g.Captures, g.Results)), check)
		}
		return err
	})
}

func hasBegun(o stack.Outline) bool {
	return len(o.Goroutines) > 1 || len(o.Goroutines) == 1 && (o.Goroutines[0].Frames[0].PC != 0 || o.Goroutines[0].Frames[0].Pending)
}

// canReplace returns nil if g, which may be nil, can be the function of a process that was started with f.
func (p *pair) canReplace(f, g *ir.Func) error {
	switch {
	case g == nil && isPart(f):
		return errors.New("the function literal is gone, or cannot be told from another one that has changed")
	case g == nil || !p.new.canStart(g):
		return fmt.Errorf("the new code does not start %s", inWords(f))
	case p.mayBeAnother(f, g):
		return fmt.Errorf("%s is gone, and %s may be another function", inWords(f), described(g))
	}
	return p.fitsArguments(f, g)
}

// identify returns nil if the new version would have started g with the arguments with which the old one has started f. Unless strict is set, a
// declared function only needs fitting parameters.
func (p *pair) identify(f, g *ir.Func, strict bool) error {
	switch err := p.canReplace(f, g); {
	case err != nil, p.old.alwaysNewest(f), !isPart(f) && !strict:
		return err
	case p.sameFunc(f, g, tolerant) == nil:
		return nil
	case !isPart(f):
		return p.sameArguments(f, g)
	}
	return cached(p.faults, any(f), func() error {
		starts := p.old.starts(f)
		if len(starts) != 1 || f.Kept != nil || p.new.Func(starts[0].in.Name) == nil || isLibrary(starts[0].in.Func) {
			return fmt.Errorf("%s has changed", described(g))
		}
		m := p.newMatch(starts[0].in.Func, p.new.Func(starts[0].in.Name), tolerant)
		m.wait, m.inside, m.region = starts[0], true, starts[0].prefix()
		if m.run() != nil || m.counterpart() == nil || m.counterpart().funcs[0] != g {
			return fmt.Errorf("both %s and the code that starts it have changed", described(g))
		}
		return p.sameArguments(f, g)
	})
}

// mayBeAnother reports whether the successor g of a declared function has neither its name nor its code.
func (p *pair) mayBeAnother(f, g *ir.Func) bool {
	return !isPart(f) && p.new.namesake(f) != g && p.sameFunc(f, g, tolerant) != nil
}

// fitsArguments returns nil if g can read the stored arguments of f.
func (p *pair) fitsArguments(f, g *ir.Func) error {
	return cached(p.faults, any(comparison{f: f, g: g}), func() error {
		if f.Self != "" && f.Entity != g.Entity || (f.Self == "") != (g.Self == "") || len(f.Params) != len(g.Params) {
			return fmt.Errorf("%s takes other arguments than before", described(g))
		}
		if name := movedParameter(f, g); name != "" && p.sameFunc(f, g, exact) != nil {
			return fmt.Errorf("the parameter %s of %s has another place than before", name, described(g))
		}
		return p.fitAll(f, f.Params, g.Params)
	})
}

// fitAll returns nil if each variable in to can read the stored value of that in from, which belongs to f.
func (p *pair) fitAll(f *ir.Func, from, to []*ir.Local) error {
	for i, l := range from {
		if err := p.fits(l.Type, to[i].Type); err != nil {
			return fmt.Errorf("%s of %s no longer fits: %w", variableInWords(l), described(f), err)
		}
	}
	return nil
}

func (p *pair) fits(from, to *ir.Type) error {
	return cached(p.faults, any([2]*ir.Type{from, to}), func() error {
		if why := ir.TypeFault(p.old.Program, p.new.Program, from, to); why != "" {
			return errors.New(why)
		}
		return nil
	})
}

func variableInWords(l *ir.Local) string {
	if l.Temp || l.Name == "_" {
		return "an intermediate value"
	}
	return "the variable " + sourceName(l)
}

func notStored(l *ir.Local, at *node) error {
	return fmt.Errorf("the new code needs %s after %s, which is not stored or is computed in another way", variableInWords(l), at.position())
}

// unreachable returns an error if placeholder is not nil.
func unreachable(placeholder *ir.Func) error {
	if placeholder == nil {
		return nil
	}
	return errors.New(placeholder.Kept.Missing)
}

// process places a process whose function becomes g.
func (x *placer) process(m *stack.Mapping, g *ir.Func) (*stack.Mapping, error) {
	x.open = map[*ir.Func]*ir.Func{}
	to := x.names(m, g)
	if isMissing(g) {
		return nil, unreachable(g)
	}
	if g.Self == "" && !x.new.canStart(g) {
		return nil, fmt.Errorf("the new code does not start it, and %w", errNotKept)
	}
	if x.policy == onward && !hasBegun(m.Outline) && x.sameFunc(x.root, g, ahead) != nil {
		return nil, difference{}
	}
	if err := x.fitsArguments(x.root, g); err != nil || !hasBegun(m.Outline) {
		return to, cmp.Or(err, unreachable(x.new.missingIn(g)))
	}
	if x.policy.comparesPast() && !slices.ContainsFunc(m.Goroutines, func(g stack.Goroutine) bool { return g.Main }) { // its function has returned
		if a := x.ask(x.root, 0, g, nil, true); a.err != nil {
			return nil, a.err
		}
	}
	// A goroutine comes after the one that has started it, if its literal has changed.
	isKnown := func(g stack.Goroutine) bool {
		return g.Main || slices.ContainsFunc(g.Frames, func(f stack.Frame) bool { return x.open[x.old.Func(f.Func)] != nil })
	}
	to.Goroutines = make([]stack.Goroutine, len(m.Goroutines))
	running := map[string]bool{}
	for all, done := false, false; !done; {
		known := len(x.open)
		for i, from := range m.Goroutines {
			if to.Goroutines[i].Frames != nil || !all && !isKnown(from) {
				continue
			}
			frames, err := x.goroutine(from, g)
			if err != nil {
				return nil, err
			}
			to.Goroutines[i] = stack.Goroutine{Main: from.Main, Frames: frames}
			for _, f := range from.Frames {
				running[f.Func] = true
			}
		}
		all, done = len(x.open) == known, all
	}
	return to, x.checkOpen(running)
}

// checkOpen returns an error if a changed goroutine may have run to its end.
func (x *placer) checkOpen(running map[string]bool) error {
	for _, f := range slices.SortedFunc(maps.Keys(x.open), func(a, b *ir.Func) int { return strings.Compare(a.Name, b.Name) }) {
		switch g := x.open[f]; {
		case running[f.Name] || !x.policy.comparesPast():
		case x.partial:
			x.notes = append(x.notes, fmt.Sprintf("if the goroutine of %s:%d still waits", f.File, f.At))
		case x.policy == certain:
			return cmp.Or(x.sameFunc(f, g, deep), x.sameFunc(f, g, tolerant))
		default:
			return x.sameFunc(f, g, tolerant)
		}
	}
	return nil
}

// goroutine places the frames of one goroutine. root is the new function of the process.
func (x *placer) goroutine(from stack.Goroutine, root *ir.Func) (frames []stack.Frame, err error) {
	var caller *node // in the new version
	for i, frame := range from.Frames {
		f, g := x.old.Func(frame.Func), root
		if x.policy == onward && frame.PC > 0 && x.old.closures[f] && x.current(f) == nil && x.old.runsOnce(f, x.root) {
			x.open[f] = x.successor(f) // this frame is all that is left of the literal
		}
		if i > 0 || !from.Main {
			if g, err = x.callee(f, caller); err != nil {
				return nil, err
			}
		}
		if x.policy == onward && !isLibrary(g) && !frame.Pending && !x.new.material(root)[g] {
			return nil, difference{what: inWords(f)}
		}
		if frame.Func = g.Name; frame.PC <= 0 {
			frames, err = append(frames, frame), x.call(f, g, frame)
		} else if a := x.ask(f, frame.PC, g, from.Frames[i+1:], i == 0 && from.Main); a.err != nil {
			err = a.err
		} else {
			frames, caller = append(frames, a.apply(frame)), a.to
		}
		if err != nil {
			return nil, err
		}
	}
	return frames, nil
}

// callee returns the function that the step caller of the new version runs in place of f. The first frame of a goroutine has no caller.
func (x *placer) callee(f *ir.Func, caller *node) (*ir.Func, error) {
	if caller == nil {
		return x.value(f)
	}
	if g := caller.callee(); g != nil {
		return g, nil
	}
	if _, ok := caller.step.(*ir.CallInterface); !ok {
		return x.value(f)
	}
	if g := x.methodFor(f, caller); g != nil {
		return g, nil
	}
	return nil, fmt.Errorf("%s is gone: declare it again", described(f))
}

// value returns the function that takes the place of the func value f.
func (x *placer) value(f *ir.Func) (*ir.Func, error) {
	g := x.twin(f, exact)
	switch {
	case x.open[f] != nil:
		return x.open[f], nil
	case x.policy == onward:
		g = x.current(f)
	case x.policy == same, g != nil && g.Kept == nil:
	case x.policy.comparesPast():
		g = cmp.Or(x.twin(f, tolerant), g)
	case isLibrary(f):
	default:
		sameName := func(a, b *ir.Local) bool { return sourceName(a) == sourceName(b) }
		if g = x.successor(f); g == nil || !sameSignature(f, g) || !slices.EqualFunc(f.Captures, g.Captures, sameName) {
			return nil, fmt.Errorf("the new code has nothing that can take the place of %s", described(f))
		}
	}
	if g == nil {
		return nil, fmt.Errorf("%s has changed, and %w", described(f), errNotKept)
	}
	return g, x.fitAll(f, f.Captures, g.Captures)
}

// call checks a frame that has not begun, or has returned.
func (x *placer) call(f, g *ir.Func, frame stack.Frame) error {
	switch {
	case !sameSignature(f, g) || !x.new.facts.Func(g.Name).Suspends && g.Self == "":
		return fmt.Errorf("%s takes or returns other values than before", described(g))
	case frame.PC < 0:
		return x.fitAll(f, f.Results, g.Results)
	case x.new.missingIn(g) != nil:
		return unreachable(x.new.missingIn(g))
	case x.policy == onward && x.sameFunc(f, g, ahead) != nil, x.old.waits(f) != x.new.waits(g) || (f.Outside == "") != (g.Outside == ""):
		return difference{at: x.new.graph(g).nodes[0]}
	}
	return x.fitAll(f, f.Params, g.Params)
}

// names returns a mapping without frames, whose functions apply those of m first.
func (x *placer) names(m *stack.Mapping, root *ir.Func) *stack.Mapping {
	return &stack.Mapping{
		Outline:  stack.Outline{Func: root.Name},
		Outside:  func(name string) string { return x.outside(m.Outside(name)) },
		Constant: func(name string) string { return x.constant(m.Constant(name)) },
		Dynamic: func(name string) (string, error) {
			name, err := m.Dynamic(name)
			if err != nil {
				return "", err
			}
			return x.dynamic(name)
		},
	}
}

// outside translates the name of a function for which the process waits.
func (p *pair) outside(name string) string {
	if f := p.old.Func(name); f != nil && p.latest(f) != nil {
		return p.latest(f).Name
	}
	return name
}

// constant translates the name of a place, which begins with that of its package variable.
func (x *placer) constant(name string) string {
	for _, v := range x.old.Vars {
		if rest, ok := strings.CutPrefix(name, v.Name); ok && (rest == "" || strings.ContainsAny(rest[:1], ".*[")) {
			if y := x.twinVar(v); y != nil && (x.policy == same || y.Kept == nil) {
				return y.Name + rest
			}
			return varOrigin(v) + rest
		}
	}
	return name
}

// closureName returns the name under which closures of f are stored.
func (v *version) closureName(f *ir.Func) string { return "closure " + f.Name + " " + v.layout(f) }

// dynamic translates the name of the dynamic type of a stored value.
func (x *placer) dynamic(name string) (string, error) {
	kind, function, _ := strings.Cut(name, " ")
	if kind == "closure" {
		function = function[:max(0, strings.LastIndexByte(function, ' '))]
	}
	f := x.old.Func(function)
	if f == nil || kind != "closure" && kind != "func" {
		return name, cached(x.faults, any(name), func() error { return x.fitsDynamic(name) })
	}
	g, err := x.value(f)
	if err != nil && kind == "func" && x.new.values[x.new.Func(f.Name)] { // a transaction has returned it
		return name, nil
	} else if err != nil {
		return "", err
	} else if kind == "func" {
		return "func " + g.Name, unreachable(x.new.missingIn(g))
	}
	return x.new.closureName(g), unreachable(x.new.missingIn(g))
}

func (p *pair) fitsDynamic(name string) error {
	t, err := ir.ParseType(name)
	if err != nil {
		return nil // the runner knows it
	}
	if base := cmp.Or(t.Elem, t); p.old.Type(base.Name) != nil && p.new.Type(base.Name) == nil {
		if isLibraryType(base.Name) {
			return fmt.Errorf("it holds a timer or channel of the old code, and %w", errNotKept)
		}
		return fmt.Errorf("it holds a value of the type %s, which is gone: declare it again, and keep a type assertion to it", ir.Spelled(p.old.Program, t))
	}
	if err := p.fits(t, t); err != nil {
		return fmt.Errorf("an interface or channel holds a value that no longer fits: %w", err)
	}
	return nil
}
