// This file finds the names that stand for another type or error variable than before.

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

// hasPassed reports whether the name that old and now share has passed from one type to another.
// That is so if one of the two versions has both types, or both of their packages. Otherwise the
// type may only have been moved or renamed.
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

// passedErrors is like [differ.hasPassed] for all error variables, whose packages are known only
// by their folders.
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

// storedErrors reports the error variables whose names have passed on, if states may hold them.
func (d *differ) storedErrors() {
	for _, x := range d.passedErrors() {
		d.stored = "sentinel" // the type under which package runner stores them
		if x.Type.Kind == PtrKind {
			d.stored = "typed sentinel"
		}
		d.breaks("error variable "+x.Name+" in state", passedAdvice)
	}
	d.stored = ""
}

// isDynamic reports whether name may be a part of the name of a type that interfaces hold.
func isDynamic(p *Program, name string) bool {
	return slices.ContainsFunc(DynamicTypes(p), func(t *Type) bool {
		return strings.Contains(t.String(), name)
	})
}

// passedNames reports each name that has passed on as a change for clients, with the name in
// Change.Stored. Clients name types in their arguments, and get the names of errors.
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

// hasDrops reports whether t, or a struct within it, has dropped fields, or ones whose loss is accepted.
func hasDrops(p *Program, t *Type) bool {
	isLost := func(f *FieldDef) bool { return f.Abandoned == AbandonedLost }
	return FindType(p, t, false, func(t *Type) bool {
		def := p.Type(t.Name)
		return t.Kind == NamedKind && def != nil && (len(def.Drop) > 0 || slices.ContainsFunc(def.Struct, isLost))
	}) != nil
}
