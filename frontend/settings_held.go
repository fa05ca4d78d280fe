// This file warns of processes that could not go on under other settings.
//
// A pointer into a package variable is stored by name, and without its value, which may be a secret.
// A field keeps its name under all settings, but an element or an entry does not.

package frontend

import (
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// heldSettings warns of the first wait in each function that may store a pointer to an element or entry of a setting. It judges by types.
func (c *compilation) heldSettings() {
	if !c.Settings.Allowed {
		return
	}
	for _, v := range c.IR.Vars {
		if ir.FindType(c.IR, v.Type, true, hasElements) == nil || !c.isSetting(v) {
			continue
		}
		s := c.settingTypes(v)
		for _, fn := range c.IR.Funcs {
			if step := s.firstHolder(fn); step != nil {
				c.refuse("SF1612", fn, step, "%s may wait with a pointer to an element of the setting %s: it fails if a restart changes or removes that element", inWords(fn.Name), v.Name).
					AsWarning().WithHelp("keep a key and look the element up after the wait, or keep a copy of the fields that are no secrets")
			}
		}
	}
}

// isSetting reports whether the value of v may depend on the environment.
func (c *compilation) isSetting(v *ir.Var) bool {
	for o := range c.Vars {
		if strings.HasSuffix(v.Name, o.Name()) && c.At(o.Pos()) == v.At {
			is := c.fromEnvironment()
			if is(o) || c.OutsideCode().Needs(o, is) {
				return true
			}
		}
	}
	return false
}

// settingTypes has sets of the types in a package variable, by their text.
type settingTypes struct {
	*compilation
	all      map[string]bool
	unstable map[string]bool // pointers that may lead to or into its elements
}

func (c *compilation) settingTypes(v *ir.Var) settingTypes {
	s := settingTypes{c, map[string]bool{}, map[string]bool{}}
	c.eachType(v.Type, func(t *ir.Type) {
		s.all[t.String()] = true
		if hasElements(t) {
			c.eachType(t, func(t *ir.Type) { s.unstable[t.String()] = t.Kind == ir.PtrKind })
		}
	})
	for _, fn := range c.IR.Funcs {
		scope := ir.NewScope(c.IR, fn)
		ir.WalkExprs(fn, func(e ir.Expr) {
			if addr, ok := e.(*ir.Addr); ok && s.inElement(scope, addr.X) {
				s.unstable[typeText(scope, e)] = true
			}
		})
	}
	return s
}

func hasElements(t *ir.Type) bool {
	return t.Kind == ir.ListKind || t.Kind == ir.ArrayKind || t.Kind == ir.MapKind
}

// eachType calls visit for t and the types that it leads to.
func (c *compilation) eachType(t *ir.Type, visit func(*ir.Type)) {
	ir.FindType(c.IR, t, true, func(t *ir.Type) bool {
		visit(t)
		return false
	})
}

// typeText returns the text of the type of e, or "".
func typeText(scope *ir.Scope, e ir.Expr) string {
	t, err := scope.TypeOf(e)
	if err != nil {
		return ""
	}
	return t.String()
}

// inElement reports whether a place may be an element of the variable, or a field of one.
func (s settingTypes) inElement(scope *ir.Scope, place ir.Expr) bool {
	switch e := place.(type) {
	case *ir.Index:
		return s.all[typeText(scope, e.X)]
	case *ir.Field:
		return s.unstable[typeText(scope, e.X)] || s.inElement(scope, e.X)
	}
	return false
}

// firstHolder returns the first wait of fn that stores an unstable pointer, in a variable or as an argument of an outside call. It returns nil if there is none.
func (s settingTypes) firstHolder(fn *ir.Func) ir.Step {
	if fn.File == "" || !s.calls.Waits(fn) {
		return nil
	}
	scope := ir.NewScope(s.IR, fn)
	for _, split := range s.facts.Func(fn.Name).Splits {
		var stored []*ir.Local
		for _, name := range split.Live {
			stored = append(stored, scope.Local(name))
		}
		step, waits := splitStep(split), false
		for _, n := range s.calls.Of(fn) {
			for _, to := range n.Callees(step) {
				waits = waits || to.Waits
				if to.Func.Outside != "" {
					stored = append(stored, to.Func.Params...)
				}
			}
		}
		if waits && slices.ContainsFunc(stored, func(v *ir.Local) bool { return v != nil && s.holds(v.Type, map[string]bool{}) }) {
			return step
		}
	}
	return nil
}

// holds reports whether a stored value of type t may have an unstable pointer. It skips the types in seen.
func (s settingTypes) holds(t *ir.Type, seen map[string]bool) bool {
	return ir.FindType(s.IR, t, false, func(t *ir.Type) bool {
		text := t.String()
		byName := t.Kind == ir.PtrKind && s.all[t.Elem.String()]
		if byName || seen[text] {
			return s.unstable[text]
		}
		seen[text] = true
		return s.holds(t.Key, seen) || s.holds(t.Elem, seen)
	}) != nil
}
