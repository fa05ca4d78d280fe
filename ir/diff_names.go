// This file finds the names that denote a different type or error variable in the new version than
// in the old version.

package ir

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
)

const passedAdvice = "now stands for another declaration: compile with --previous, " +
	"or say with //sfc:was which package or type has had this name"

// hasPassed reports whether old and now, which have the same name, are different types, so that the
// name has passed from one type to another. That is certain if one of the two versions contains
// both types, or the packages of both. Otherwise the type may only have been moved or renamed.
func (d *differ) hasPassed(old, now *TypeDef) bool {
	if old.Package == now.Package {
		source := SourceName(d.old, old.Name)
		isOld := func(other *TypeDef) bool {
			return other.Kept == nil && other.Name == qualifierOf(old.Name)+source
		}
		lostDirective := old.Local != "" && now.Local == "" && source != SourceName(d.new, now.Name)
		return lostDirective && slices.ContainsFunc(d.new.Types, isOld)
	}
	if hasMoved(old) || hasMoved(now) || now.Kept != nil {
		return false
	}
	return hasPackage(d.new, old.Package) || hasPackage(d.old, now.Package)
}

func hasPackage(p *Program, importPath string) bool {
	return slices.ContainsFunc(p.Types, func(d *TypeDef) bool {
		return d.Package == importPath && d.Kept == nil
	})
}

// qualifierOf returns "events." for events.Opened, and "" for a name without a package.
func qualifierOf(name string) string { return name[:strings.IndexByte(name, '.')+1] }

// passedErrors returns the old error variables whose names now denote different variables. It is
// like [differ.hasPassed], except that the IR does not record the package of a variable, so
// packages are identified by their folders.
func (d *differ) passedErrors() (list []*Var) {
	hasRenumbered := func(p *Program, x *Var) bool {
		return slices.ContainsFunc(p.Vars, func(y *Var) bool {
			before, after := qualifierOf(x.Name), qualifierOf(y.Name)
			const number = ".0123456789"
			areNamesakes := strings.TrimRight(before, number) == strings.TrimRight(after, number)
			return areNamesakes && before != after && path.Dir(x.At) == path.Dir(y.At)
		})
	}
	for _, old := range d.old.Vars {
		now := d.new.Var(old.Name)
		if now == nil || !IsSentinel(d.old, old) || path.Dir(old.At) == path.Dir(now.At) {
			continue
		}
		if hasRenumbered(d.new, old) || hasRenumbered(d.old, now) {
			list = append(list, old)
		}
	}
	return list
}

// storedErrors reports a breaking change for each result of passedErrors. The change matters only
// if stored states hold error variables.
func (d *differ) storedErrors() {
	for _, x := range d.passedErrors() {
		d.stored = "sentinel" // the type name under which package runner stores them
		if x.Type.Kind == PtrKind {
			d.stored = "typed sentinel"
		}
		d.breaks("error variable "+x.Name+" in state", passedAdvice)
	}
	d.stored = ""
}

// isDynamic reports whether name occurs in the name of a type whose values p may put into
// interfaces.
func isDynamic(p *Program, name string) bool {
	return slices.ContainsFunc(DynamicTypes(p), func(t *Type) bool {
		return strings.Contains(t.String(), name)
	})
}

// passedNames reports a change for clients for each name that now denotes a different type or error
// variable, with the name in Change.Stored. Clients are affected because they name types in their
// arguments, and receive the names of errors.
func (d *differ) passedNames() {
	for _, old := range d.old.Types {
		now := d.new.Type(old.Name)
		if now == nil || old.IsInterface() || d.old.Entity(old.Name) != nil {
			continue
		}
		if d.hasPassed(old, now) && isDynamic(d.old, old.Name) {
			d.stored = old.Name
			d.breaks("type "+old.Name, passedAdvice)
		}
	}
	for _, x := range d.passedErrors() {
		d.stored = x.Name
		d.breaks("error variable "+x.Name, passedAdvice)
	}
	d.stored = ""
}

// libraryAdvice returns the end of the message about a field that t no longer has. It is "" for a
// type of the program's own package.
func libraryAdvice(t *TypeDef, gone *FieldDef) string {
	if t.Package == "" {
		return ""
	}
	name, _, _ := strings.Cut(cmp.Or(t.Local, t.Name), "[")
	const form = "; if that is in a library, declare `was: {NewName: %s}` or `drop: [%[1]s]` for %s.%s under `fields` in sfc.yaml"
	return fmt.Sprintf(form, gone.Name, t.Package, name[strings.LastIndexByte(name, '.')+1:])
}

// hasDrops reports whether t, or a struct within t, has fields that are dropped or marked
// [AbandonedLost].
func hasDrops(p *Program, t *Type) bool {
	isLost := func(f *FieldDef) bool { return f.Abandoned == AbandonedLost }
	return FindType(p, t, false, func(t *Type) bool {
		def := p.Type(t.Name)
		return t.Kind == NamedKind && def != nil && (len(def.Drop) > 0 || slices.ContainsFunc(def.Struct, isLost))
	}) != nil
}
