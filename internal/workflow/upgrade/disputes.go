// This file finds the names and numbers on whose meaning two versions disagree.

package upgrade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// A symbol is something that two versions must both know, and in the same meaning, if it passes between them.
type symbol struct{ kind, name string }

// The kinds of symbols.
const (
	errorVariable = "error variable"
	dynamicType   = "type"
	enumeration   = "enumeration"
	durableLock   = "lock"
)

type symbols map[symbol]bool

// mentioned returns the symbols in some steps. The constants of a function count for each of its steps.
func (v *version) mentioned(steps []*node) symbols {
	found := symbols{}
	for _, n := range steps {
		for _, x := range n.vars {
			found[symbol{errorVariable, x.Name}] = true
		}
		for _, t := range n.boxed() {
			for t.Elem != nil {
				t = t.Elem
			}
			found[symbol{dynamicType, t.Name}] = true
		}
		for _, c := range n.in.Constants {
			found[symbol{enumeration, c.Of}] = true
		}
		if name := lockOf(n.step); name != "" {
			found[symbol{durableLock, name}] = true
		}
		if path, _, ok := cutLast(n.in.Outside); ok { // an outside function may return any error of its package
			for _, x := range filter(v.Vars, func(x *ir.Var) bool { return x.Outside != "" }) {
				found[symbol{errorVariable, x.Name}] = true
			}
			for _, d := range filter(v.Types, func(d *ir.TypeDef) bool { return d.Package == path }) {
				found[symbol{dynamicType, d.Name}] = true
			}
		}
	}
	return found
}

func cutLast(name string) (before, last string, found bool) {
	i := strings.LastIndexByte(name, '.')
	return name[:max(i, 0)], name[i+1:], i >= 0
}

// currentSteps returns the steps of p that are no old code.
func currentSteps(p *ir.Program) (steps []ir.Step) {
	for _, f := range filter(p.Funcs, func(f *ir.Func) bool { return f.Kept == nil }) {
		steps = slices.AppendSeq(steps, f.Steps())
	}
	return steps
}

// disputes returns the symbols of the old version that the new one lacks or has changed, each with the way out.
func (p *pair) disputes() map[symbol]error {
	if p.disputed != nil {
		return p.disputed
	}
	p.disputed = map[symbol]error{}
	for _, x := range filter(p.old.Vars, func(x *ir.Var) bool { return x.Kept == nil && ir.IsSentinel(p.old.Program, x) }) {
		if y := p.twinVar(x); y == nil || y.Kept != nil {
			p.disputed[symbol{errorVariable, x.Name}] = gone(symbol{errorVariable, x.Name})
		}
	}
	asserted := map[string]bool{}
	for _, step := range currentSteps(p.old.Program) {
		if s, ok := step.(*ir.Assert); ok {
			asserted[cmp.Or(s.Type.Elem, s.Type).Name] = !ir.IsInterface(p.old.Program, s.Type)
		}
	}
	for _, d := range filter(p.old.Types, func(d *ir.TypeDef) bool { return d.Kept == nil && !isLibraryType(d.Name) }) {
		if now := p.new.Type(d.Name); (now == nil || now.Kept != nil) && (asserted[d.Name] || isErrorType(d) || p.old.inContexts()[symbol{dynamicType, d.Name}]) {
			p.disputed[symbol{dynamicType, d.Name}] = gone(symbol{dynamicType, d.Name})
		}
	}
	for _, c := range slices.Backward(p.old.Constants) {
		if c.Of == "" || p.isOnlyRemoved(c) {
			continue
		}
		if err := p.sameConstant(c); err != nil {
			p.disputed[symbol{enumeration, c.Of}] = err
		}
	}
	p.disputeLocks()
	return p.disputed
}

// findContextTypes returns the types of the keys and values that the program puts into contexts.
// Outside functions may look up these types, and the IR does not show that, because it lacks their
// code.
func (v *version) findContextTypes() symbols {
	found := symbols{}
	for _, f := range v.Funcs {
		for _, n := range v.graph(f).nodes {
			call, isCall := n.step.(*ir.Call)
			if !isCall || origin(n.callee()) != "sfc.WithValue" {
				continue
			}
			parts := typeSet{}
			for _, x := range call.Args[1:] {
				v.addOperand(parts, n.in, x)
			}
			for _, d := range v.declared(parts) {
				found[symbol{dynamicType, d.Name}] = true
			}
		}
	}
	return found
}

// getsContext reports whether f has a context parameter that carries the context's values.
func getsContext(f *ir.Func) bool {
	return slices.ContainsFunc(f.Params, func(l *ir.Local) bool { return l.Type.Name == "sfc.Context" })
}

func isErrorType(d *ir.TypeDef) bool {
	return !isLibraryType(d.Name) && slices.ContainsFunc(d.Methods, func(m *ir.Method) bool { return m.Name == "Error" })
}

func gone(s symbol) error {
	name := madeUp.ReplaceAllString(s.name, "")
	return fmt.Errorf("the %s %s is gone: if it has another name now, say //sfc:was %[2]s above it, or else declare it again", s.kind, name)
}

func (v *version) constant(is func(*ir.Constant) bool) *ir.Constant {
	if i := slices.IndexFunc(v.Constants, is); i >= 0 {
		return v.Constants[i]
	}
	return nil
}

func named(v *version, name string) *ir.Constant {
	return v.constant(func(x *ir.Constant) bool { return x.Name == name })
}

// isOnlyRemoved reports whether c is gone from an enumeration that has gained no constant which could stand for it.
func (p *pair) isOnlyRemoved(c *ir.Constant) bool {
	return named(p.new, c.Name) == nil && p.new.constant(func(x *ir.Constant) bool { return p.maySucceed(c, x) }) == nil
}

// maySucceed reports whether x is a new name in the enumeration of c. One without a type has no lasting name, so any such enumeration may be it.
func (p *pair) maySucceed(c, x *ir.Constant) bool {
	bothUntyped := x.Of != "" && p.old.Type(c.Of) == nil && p.new.Type(x.Of) == nil
	return (x.Of == c.Of || bothUntyped) && named(p.old, x.Name) == nil
}

// sameConstant returns nil if the value of c has its meaning in the new version. If the name is gone, a new name must have that value, in an
// enumeration of the same size: the constant has then only been renamed.
func (p *pair) sameConstant(c *ir.Constant) error {
	size := func(v *version, of string) int {
		return len(filter(v.Constants, func(x *ir.Constant) bool { return x.Of == of }))
	}
	if named(p.old, c.Name) == nil { // old code knows it by an earlier name
		c = cmp.Or(p.old.constant(func(x *ir.Constant) bool { return x.Of == c.Of && x.Value == c.Value }), c)
	}
	now := cmp.Or(named(p.new, c.Name), p.new.constant(func(x *ir.Constant) bool {
		return x.Value == c.Value && p.maySucceed(c, x) && size(p.old, c.Of) == size(p.new, x.Of)
	}))
	switch {
	case now == nil:
		return fmt.Errorf("the constant %s is gone: declare it again, with the value %s", c.Name, c.Value)
	case now.Value != c.Value:
		return fmt.Errorf("the constant %s has changed from %s to %s: keep its value, and add new constants at the end", c.Name, c.Value, now.Value)
	}
	return nil
}

// Renumbered describes the constants that have changed their values although states may hold the old ones, one for each entity type. It leaves out
// the types that have gained a migration.
func Renumbered(old, now *ir.Program) (list []string) {
	for _, e := range old.Entities {
		if after := now.Entity(e.Name); after == nil || after.Migrations != e.Migrations {
			continue
		}
		for _, c := range old.Constants {
			i := slices.IndexFunc(now.Constants, func(x *ir.Constant) bool { return x.Name == c.Name && x.Value != c.Value })
			if i >= 0 && c.Of != "" && ir.FindType(old, ir.NamedType(e.Name), true, ir.NamedType(c.Of).Equal) != nil {
				list = append(list, fmt.Sprintf("the constant %s has changed from %s to %s, but stored states of %s keep their values: add new constants at the end, or write a migration",
					c.Name, c.Value, now.Constants[i].Value, e.Name))
				break
			}
		}
	}
	return list
}
