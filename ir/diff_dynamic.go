// This file compares the types of values that are stored in interfaces. Such a value is stored with the text of its type.

package ir

import (
	"cmp"
	"slices"
	"strings"
)

// boxed compares the old and the new version of each concrete type whose values may be stored in an interface in a state.
func (d *differ) boxed() {
	if len(d.interfaces) == 0 {
		return
	}
	waiting, storable, readable := storableTypes(d.old), storableTypes(d.new), DynamicTypes(d.new)
	// A type that is compared may contain further interfaces, so that more types fit.
	for known := 0; known < len(d.interfaces); {
		known = len(d.interfaces)
		waiting = slices.DeleteFunc(waiting, func(t *Type) bool {
			fits := func(face [2]*Type) bool { return Implements(d.old, t, face[0]) }
			// A value of the library can wrap an error, whatever interface it is in.
			if !slices.ContainsFunc(d.interfaces, fits) && !Implements(d.old, t, Basic(Error)) {
				return false
			}
			d.stored = t.String()
			d.at(boxedPlace(d.old, t), func() { d.dynamic(t, storable, readable) })
			return true
		})
	}
	d.storedErrors()
}

// dynamic compares the old and the new version of the type t. The new program may store values of the types in storable, and can read those in readable.
func (d *differ) dynamic(t *Type, storable, readable []*Type) {
	defer d.enter(t)()
	switch lost := d.lost(t); {
	case lost != nil, d.hidden && !slices.ContainsFunc(readable, t.Equal):
		d.note(true, "%s", d.goneAdvice(t, lost))
		return
	case FindType(d.old, t, true, d.ambiguous) != nil:
		d.note(true, "could be taken for another type, because packages, or local types of one function, have the same name: compile with --previous, or leave that function as it was")
		return
	case BuiltIn(t), isHost(d.old, t):
	case !slices.ContainsFunc(readable, t.Equal):
		d.note(true, "is gone from the types that interfaces hold: keep a type assertion to it, as in `_, ok := v.(%s)`", Spelled(d.old, t))
		return
	case !slices.ContainsFunc(storable, t.Equal): // later versions must still be compared with the old one
		d.note(false, "is not stored any more")
	}
	faces := d.interfaces
	d.seen = map[string]bool{}
	d.inKey = slices.ContainsFunc(d.keyFaces, func(face *Type) bool { return Implements(d.old, t, face) })
	d.types(t, t, inState)
	d.inKey = false
	for _, face := range faces {
		if Implements(d.old, t, face[0]) && IsInterface(d.new, face[1]) && !Implements(d.new, t, face[1]) {
			if d.hidden {
				d.note(true, "is in a field that is now of type %s: "+useNewField, Spelled(d.new, face[1]))
			} else {
				d.note(true, "does not implement %s any more", Spelled(d.new, face[1]))
			}
			return
		}
	}
}

// noteKeyFaces adds to d.keyFaces the interface types that are part of t, the old key type of a
// map. Their dynamic values take part in deciding whether two keys are equal.
func (d *differ) noteKeyFaces(t *Type) {
	switch u := Underlying(d.old, t); {
	case u == nil:
	case IsInterface(d.old, u):
		d.keyFaces = append(d.keyFaces, t)
	case u.Kind == ArrayKind:
		d.noteKeyFaces(u.Elem)
	case u.Kind == NamedKind:
		fields, _ := Fields(d.old, u)
		for _, f := range fields {
			d.noteKeyFaces(f.Type)
		}
	}
}

// lost returns the innermost declared type that the text of t names and the new program lacks, or nil.
func (d *differ) lost(t *Type) *Type {
	switch {
	case t == nil:
		return nil
	case t.Kind != NamedKind || d.new.Type(t.Name) != nil:
		return cmp.Or(d.lost(t.Key), d.lost(t.Elem))
	}
	for _, argument := range typeArguments(t) {
		if inner := d.lost(argument); inner != nil {
			return inner
		}
	}
	return t
}

// ambiguous reports whether the name of a declared type may mean another type in the new program. The frontend numbers what it cannot
// tell apart otherwise: packages of the same name, as in money2.Amount, and equal local types of one function, as in T@5c1e09a2$1.
func (d *differ) ambiguous(t *Type) (is bool) {
	if t == nil {
		return false
	}
	old, now := d.old.Type(t.Name), d.new.Type(t.Name)
	if t.Kind != NamedKind || old == nil || now == nil {
		return d.ambiguous(t.Key) || d.ambiguous(t.Elem)
	}
	if d.hasPassed(old, now) {
		return true
	}
	if first, _, _ := strings.Cut(t.Name, "$"); strings.Contains(first, "@") && (d.old.Type(first+"$1") != nil || d.new.Type(first+"$1") != nil) {
		return !slices.Equal(bodiesWith(d.old, first), bodiesWith(d.new, first))
	}
	Instance(t.Name, "", func(argument *Type) string {
		is = is || d.ambiguous(argument)
		return ""
	})
	return is
}

// bodiesWith returns the hashes of the functions that put a type whose text contains name into an interface, or assert it.
func bodiesWith(p *Program, name string) (hashes []string) {
	facts := Analyze(p)
	for _, f := range p.Funcs {
		set := typeSet{p, map[string]*Type{}}
		set.addUsed(f)
		if slices.ContainsFunc(set.sorted(), func(t *Type) bool { return strings.Contains(t.String(), name) }) {
			hashes = append(hashes, facts.BodyHash(f))
		}
	}
	return hashes
}

// hasMoved reports whether the source says under which name a type was stored before it moved to its package.
func hasMoved(d *TypeDef) bool {
	name, _, _ := strings.Cut(d.Local, "[")
	return strings.Contains(name, ".")
}
