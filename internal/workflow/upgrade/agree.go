// This file refuses a process whose code or values would meet a version that means something else by a name or a number.

package upgrade

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
)

// errorSymbols returns the error variables and types of v by their names, which stored values contain.
func (v *version) errorSymbols() map[string]symbol {
	if v.errors == nil {
		v.errors = map[string]symbol{}
		for _, x := range filter(v.Vars, func(x *ir.Var) bool { return ir.IsSentinel(v.Program, x) }) {
			v.errors[x.Name] = symbol{errorVariable, x.Name}
		}
		for _, d := range filter(v.Types, isErrorType) {
			v.errors[d.Name] = symbol{dynamicType, d.Name}
		}
	}
	return v.errors
}

// errorsIn returns stack.Outline.Errors for the encoded values of a process.
func (v *version) errorsIn(stored []byte) (names []string) {
	hasVariables := runner.MayHold(stored, "sentinel") || runner.MayHold(stored, "typed sentinel")
	for name, s := range v.errorSymbols() {
		holds := hasVariables && bytes.Contains(stored, encoded(name))
		if s.kind == dynamicType {
			holds = runner.MayHold(stored, name) || runner.MayHold(stored, "ptr "+name)
		}
		if holds {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// encoded returns a name as stored values have it.
func encoded(name string) []byte {
	b, _ := new(runner.Program).Encode(false, func(e *runner.Enc) { e.String(name) }) // a string has an encoding
	return b
}

// possibleErrors returns the most that stack.Outline.Errors can be at a place.
func (p *pair) possibleErrors(of stack.Outline) (names []string) {
	for s := range p.disputes() {
		if p.old.errorSymbols()[s.name] != s {
			continue
		}
		if o := p.old.outlook(of); (o.held["error"] != nil || o.held["any"] != nil) && p.old.known(o.root)[s] {
			names = append(names, s.name)
		}
	}
	slices.Sort(names)
	return names
}

// known returns the symbols that a process of root or its starter may ever use.
func (v *version) known(root *ir.Func) symbols {
	return cached(v.symbols, root, func() symbols { return v.mentioned(v.allSteps(everyStep, append(v.starters(root), root)...)) })
}

// heldErrors returns the names that the errors of a process have in the new version, or an error if it lacks one.
func (p *pair) heldErrors(before []string) (names []string, err error) {
	for _, name := range before {
		x := p.old.Var(name)
		switch {
		case x != nil && p.twinVar(x) != nil:
			name = p.twinVar(x).Name
		case x != nil || p.new.Type(name) == nil:
			return nil, gone(p.old.errorSymbols()[name])
		}
		names = append(names, name)
	}
	return names, nil
}

// agree returns nil if a process can keep its code and values, and still exchange values with the new version.
func (p *pair) agree(of stack.Outline) error {
	return cached(p.faults, any(fmt.Sprint(placeOf(of), of.Errors)), func() error {
		o := p.old.outlook(of)
		for _, n := range o.steps { // a call by name has become a placeholder
			for _, f := range filter(p.old.implementations(n), p.old.isShared) {
				if g := p.new.namesake(f); g != nil && movedName(f, g) != "" {
					return moved(f, g)
				}
			}
		}
		own := p.ownDisputes(o, of.Errors)
		for _, s := range slices.SortedFunc(maps.Keys(own), func(a, b symbol) int { return strings.Compare(a.name, b.name) }) {
			if own[s] != nil && (s.kind == durableLock || p.old.passes(o, s)) {
				return own[s]
			}
		}
		return nil
	})
}

func moved(f, g *ir.Func) error {
	return fmt.Errorf("%s of %s has another place than before: keep the old order under this name, and give the new function another", movedName(f, g), described(g))
}

// ownDisputes returns the disputed symbols that a process may use or hold.
func (p *pair) ownDisputes(o *outlook, held []string) map[symbol]error {
	v, own := p.old, map[symbol]error{}
	if len(p.disputes()) > 0 {
		used := v.mentioned(o.steps)
		for s, err := range p.disputes() {
			switch {
			case s.kind == durableLock:
				used[s] = used[s] || origin(o.root) == "sfc.lockHolder" || o.held["sfc.waiter"] != nil && v.known(o.root)[s]
			case s.kind != enumeration:
				isInContext := o.held["sfc.Context"] != nil && v.inContexts()[s] && v.known(o.root)[s]
				used[s] = used[s] || slices.Contains(held, s.name) || isInContext
			default:
				used[s] = v.holdsConstant(o, s)
			}
			if used[s] {
				own[s] = err
			}
		}
	}
	seen := map[*graph]bool{}
	for _, n := range o.steps {
		for _, c := range filter(n.in.Constants, func(*ir.Constant) bool { return !seen[n.in] }) {
			s := symbol{enumeration, c.Of}
			err := cached(p.faults, any(*c), func() error { return p.sameConstant(c) })
			if err != nil && p.mayUse(o, n.in, c) {
				own[s] = cmp.Or(own[s], err)
			}
		}
		seen[n.in] = true
	}
	return own
}

// holdsConstant reports whether a process may hold a value of an enumeration. If that has no type, any number may be one.
func (v *version) holdsConstant(o *outlook, s symbol) bool {
	if v.Type(s.name) != nil {
		return o.held[s.name] != nil
	}
	return o.held.hasNumber() && v.known(o.root)[s]
}

func (set typeSet) hasNumber() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(set)), func(t *ir.Type) bool { return t.Kind > ir.Bool && t.Kind < ir.String })
}

// passes reports whether s may pass between a process and the newest code: through a function that the process calls, or through a state or
// signal that other code uses too.
func (v *version) passes(o *outlook, s symbol) bool {
	if v.mentioned(v.allSteps(everyStep, o.newest...))[s] {
		return true
	}
	isCalling := o.held["sfc.Call"] != nil
	if v.inContexts()[s] && (isCalling || slices.ContainsFunc(o.newest, getsContext)) {
		return true
	}
	border := typeSet{}
	crossing := slices.Clone(o.newest)
	for _, n := range filter(o.steps, func(n *node) bool { return n.in.Self != "" }) {
		crossing = append(crossing, n.in.Func)
		for _, f := range n.fields {
			v.addParts(border, f.Type)
		}
	}
	for _, f := range crossing {
		for _, l := range slices.Concat(f.Params, f.Results) {
			v.addParts(border, l.Type)
		}
	}
	if s.kind == enumeration && v.Type(s.name) != nil {
		for _, l := range o.root.Results { // a client may wait for them
			v.addParts(border, l.Type)
		}
		return border[s.name] != nil
	}
	carried := border["error"] != nil || border["any"] != nil || border[s.name] != nil
	if s.kind == enumeration {
		carried = border.hasNumber()
	}
	return carried && v.mentioned(v.allSteps(func(n *node) bool { return !slices.Contains(n.funcs, o.root) }, v.requests()...))[s]
}
