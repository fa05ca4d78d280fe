// This file finds the types that an edit has renamed, and the names that now stand for a different
// type.

package upgrade

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
)

// typeWord matches each name in the text of a type, such as ptr sfc.Op[events.Opened].
var typeWord = regexp.MustCompile(`[\pL\pN_.]+`)

// names returns the names in the texts of the types in set.
func (set typeSet) names() map[string]bool {
	names := map[string]bool{}
	for text := range set {
		for _, name := range typeWord.FindAllString(text, -1) {
			names[name] = true
		}
	}
	return names
}

// sameNames returns an error if a process may have stored a value under a name that now stands for
// another type or error variable.
func (p *pair) sameNames(of stack.Outline) error {
	for _, c := range p.changes() {
		if !c.Clients || c.Stored == "" {
			continue
		}
		name := typeWord.FindString(c.Stored)
		if slices.Contains(of.Errors, name) || p.old.outlook(of).boxed.names()[name] {
			return fmt.Errorf("it may hold a value of the %s, whose name %s", c.Where, c.What)
		}
	}
	return nil
}

// renamedTypes returns the entries for frontend.Options.Retain that give renamed types their former
// names in the IR. Old and new code then agree on these names, as they do after //sfc:was.
//
// It leaves out the types that interfaces may hold, because stored values and requests may contain
// their names. For the remaining types, the result is the same as if the type had been edited under
// its old name.
func (p *pair) renamedTypes() (entries []string) {
	gone, added := p.old.typesBeyond(p.new), p.new.typesBeyond(p.old)
	if len(gone) == 0 || len(added) == 0 {
		return nil
	}
	blank := map[string]bool{}
	for _, d := range slices.Concat(gone, added) {
		blank[d.Name] = true
	}
	used, before, after := p.old.typesOfProcesses(), p.old.boxedNames(), p.new.boxedNames()
	gone = filter(gone, func(d *ir.TypeDef) bool { return used[d.Name] && !before[d.Name] })
	added = filter(added, func(d *ir.TypeDef) bool { return !after[d.Name] })
	pairOff := func(describe func(*version, *ir.TypeDef) string) {
		gone = slices.DeleteFunc(gone, func(d *ir.TypeDef) bool {
			text := describe(p.old, d)
			i := slices.IndexFunc(added, func(now *ir.TypeDef) bool { return describe(p.new, now) == text })
			if i >= 0 {
				entries = append(entries, "was "+added[i].Name+" "+d.Name)
				added = slices.Delete(added, i, i+1)
			}
			return i >= 0
		})
	}
	// A type that an earlier version has renamed keeps its first name, however it is edited.
	pairOff(func(v *version, d *ir.TypeDef) string {
		_, name, _ := cutLast(ir.SourceName(v.Program, d.Name))
		return d.Package + " " + name
	})
	pairOff(func(v *version, d *ir.TypeDef) string { return v.structure(d, blank) })
	return entries
}

// typesBeyond returns the types that v has and other lacks. It only returns the kinds of types that
// can be renamed without a directive.
func (v *version) typesBeyond(other *version) []*ir.TypeDef {
	return filter(v.Types, func(d *ir.TypeDef) bool {
		isDeclared := d.At != "" && d.Kept == nil && !strings.ContainsAny(d.Name, "[@$")
		return isDeclared && other.Type(d.Name) == nil && v.Entity(d.Name) == nil && !isErrorType(d)
	})
}

// structure returns a description of d in which the type names in blank are replaced by "_". If d
// is a numeric type without constants, the description includes the code that uses d, because a new
// name, such as Cents for Euros, may come with a new unit.
func (v *version) structure(d *ir.TypeDef, blank map[string]bool) string {
	spell := func(text string) string {
		return typeWord.ReplaceAllStringFunc(text, func(name string) string {
			if blank[name] {
				return "_"
			}
			return name
		})
	}
	parts := []string{d.Empty, spell(d.Is.String())}
	for i, f := range d.Struct {
		parts = append(parts, fmt.Sprintln(i, f.Name, spell(f.Type.String()), f.Tag, f.Embedded))
	}
	for _, m := range d.Iface {
		parts = append(parts, m.Name+spell(m.Type.String()))
	}
	for _, m := range d.Methods {
		parts = append(parts, m.Name)
	}
	if t := ir.NamedType(d.Name); d.Is != nil && (typeSet{"": d.Is}).hasNumber() && v.valuesOf(t) == nil {
		for _, n := range v.allSteps(everyStep, v.requests()...) {
			if n.usesType(t) {
				parts = append(parts, fmt.Sprint(strings.ReplaceAll(n.shape, d.Name, "_"), n.literals))
			}
		}
	}
	slices.Sort(parts)
	return strings.Join(parts, ";")
}

// usesType reports whether an expression of n has the type t.
func (n *node) usesType(t *ir.Type) bool {
	return n.hasExpr(func(x ir.Expr) bool { return n.hasType(x, t) })
}

// hasType reports whether the expression x of n has the type t.
func (n *node) hasType(x ir.Expr, t *ir.Type) bool {
	has, err := n.in.scope.TypeOf(x)
	return err == nil && t.Equal(has)
}

// hasExpr reports whether is holds for an operand of n, or for a part of one.
func (n *node) hasExpr(is func(ir.Expr) bool) (found bool) {
	for _, operand := range ir.Operands(n.step) {
		ir.WalkExpr(operand, func(x ir.Expr) bool {
			found = found || is(x)
			return !found
		})
	}
	return found
}

// typesOfProcesses returns the names of the types that processes use, or have in their past.
func (v *version) typesOfProcesses() map[string]bool {
	var from []*ir.Func
	for f := range v.started {
		from = append(append(from, f), v.starters(f)...)
	}
	for _, n := range v.allSteps(everyStep, from...) {
		from = append(from, v.senders(n)...)
	}
	set, seen := typeSet{}, map[*graph]bool{}
	for _, n := range v.allSteps(everyStep, from...) {
		if !seen[n.in] {
			seen[n.in] = true
			for _, l := range slices.Concat(n.in.Params, n.in.Results, n.in.Locals) {
				v.addParts(set, l.Type)
			}
		}
		eachType(reflect.ValueOf(n.step), func(t *ir.Type) { v.addParts(set, t) })
	}
	return set.names()
}

// boxedNames returns the type names that may occur in stored values and requests. These are the
// names of the types that are put into interfaces or sent through signals.
func (v *version) boxedNames() map[string]bool {
	set, sent := typeSet{}, typeSet{}
	for _, f := range filter(v.Funcs, func(f *ir.Func) bool { return !isLibrary(f) }) {
		for _, n := range v.graph(f).nodes {
			for _, t := range n.boxes {
				if !n.onlyLends() && !strings.HasPrefix(t.String(), "ptr sfc.Op[") {
					set[t.String()] = t
				}
			}
		}
	}
	for _, d := range v.Types {
		if strings.HasPrefix(d.Name, "sfc.signal[") {
			set[d.Name] = ir.NamedType(d.Name)
		}
	}
	for _, f := range v.requests() {
		for _, l := range filter(f.Params, hasUnit) {
			v.addParts(sent, l.Type)
		}
	}
	for text := range sent {
		for _, t := range v.implementers[text] {
			set[t.String()] = t
		}
	}
	return set.names()
}

// onlyLends reports whether the operands of n are only passed to Go's library, as in fmt.Sprint(x).
func (n *node) onlyLends() bool {
	lends := func(m *node) bool {
		_, byHost := m.step.(*ir.CallExtern)
		return byHost || m.logs
	}
	list, ok := n.step.(*ir.List)
	if !ok {
		return lends(n)
	}
	return !slices.ContainsFunc(n.in.nodes, func(m *node) bool {
		return slices.Contains(m.reads, list.Into) && !lends(m)
	})
}

// signatureAdvice says what to do about a shared function f whose signature has changed.
func (p *pair) signatureAdvice(f *ir.Func) string {
	const keep = "keep its old signature under this name, and give the new one another"
	for _, name := range typeWord.FindAllString(ir.FuncType(f).String(), -1) {
		if p.old.Type(name) != nil && p.new.Type(name) == nil && !isLibraryType(name) {
			return keep + ", or say //sfc:was " + name + " above that type if it is only renamed"
		}
	}
	return keep
}
