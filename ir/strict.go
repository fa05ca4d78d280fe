// This file supports source languages that have no zero values, and that have tuples, sets and
// ordered maps. It defines the forms of types, and the values of absent fields and arguments.

package ir

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// The values of TypeDef.Form.
const (
	// TupleForm marks a struct whose JSON is an array with its fields in order.
	TupleForm = "tuple"
	// MemberForm marks a bool type. A map with elements of this type is a set, whose JSON is an array
	// of its keys.
	MemberForm = "member"
	// EntryForm marks a struct with three fields: a position, the last position, and a value. A map
	// with elements of this type keeps the insertion order of its keys; see docs/internals/ir.md.
	EntryForm = "entry"
	// FailureForm marks a struct. A panic with a value of this type fails its request with the code
	// Application instead of Panic.
	FailureForm = "failure"
)

// FormOf returns the form of a declared type, and "" for all other types.
func FormOf(p *Program, t *Type) string {
	if t == nil || t.Kind != NamedKind || p.Type(t.Name) == nil {
		return ""
	}
	return p.Type(t.Name).Form
}

// Members returns the constants of the enumeration with the given name.
func Members(p *Program, enumeration string) (members []*Constant) {
	for _, c := range p.Constants {
		if c.Of == enumeration {
			members = append(members, c)
		}
	}
	return members
}

// form checks that the definition of a type fits its form.
func (v *verifier) form(d *TypeDef) {
	isPlainStruct := len(d.Struct) > 0 && !d.Alias && v.p.Entity(d.Name) == nil
	isPosition := func(i int) bool { return d.Struct[i].Type.Equal(Basic(Int)) }
	switch d.Form {
	case "":
		return
	case TupleForm, FailureForm:
		if !isPlainStruct {
			v.fail("the form %q is for a struct with fields that is no entity type", d.Form)
		}
	case MemberForm:
		if d.Is == nil || d.Is.Kind != Bool {
			v.fail("the form %q is for a type that is a bool", d.Form)
		}
	case EntryForm:
		if !isPlainStruct || len(d.Struct) != 3 || !isPosition(0) || !isPosition(1) {
			v.fail("the form %q is for a struct with two fields of type int, and then a value", d.Form)
		}
	default:
		v.fail("there is no form %q: want tuple, member, entry or failure", d.Form)
	}
	if d.Form != FailureForm && !v.p.Strict {
		v.fail("the form %q needs a strict program", d.Form)
	}
}

// absentValues checks Default and Initial in the fields of a type.
func (v *verifier) absentValues(d *TypeDef) {
	e := v.p.Entity(d.Name)
	for _, f := range d.Struct {
		v.in(f, func() {
			v.jsonText("default", f.Default, f.Type)
			v.jsonText("initial", f.Initial, f.Type)
			if f.Initial != "" && e != nil && e.Migrations != "" {
				v.fail("an entity type with migrations has no initial values: let a migration set the field")
			}
		})
	}
}

// defaults checks the defaults of a function's parameters.
func (v *verifier) defaults(f *Func) {
	for _, p := range f.Params {
		v.jsonText("default", p.Default, p.Type)
		if p.Default != "" && f.Variadic {
			v.fail("parameter %q: a variadic function has no defaults", p.Name)
		}
	}
}

func (v *verifier) jsonText(key, text string, t *Type) {
	switch {
	case text == "":
	case !v.p.Strict:
		v.fail("the key %s needs a strict program", key)
	case !json.Valid([]byte(text)):
		v.fail("%s: %q is not a JSON text", key, text)
	case t != nil && !mayBeOfKind(strings.TrimSpace(text), t.Kind):
		v.fail("%s: %s is no value of type %s", key, text, t)
	}
}

// mayBeOfKind reports whether a JSON text may be a value of the kind k. It only checks some basic
// kinds, and returns true for the rest: other types may have marshalers, so only the running
// program can check their values.
func mayBeOfKind(text string, k Kind) bool {
	switch k {
	case Bool:
		return text == "true" || text == "false"
	case String:
		return text[0] == '"'
	case Int, I64:
		_, err := strconv.ParseInt(text, 10, 64)
		return err == nil
	}
	return true
}

// meaningOf returns a label for what a type of a strict program represents, ignoring the types of
// its elements and fields. A stored value can only be read as a type with the same label. For
// example, a date cannot be read as a duration, although both are declared as integers.
func meaningOf(p *Program, t *Type) string {
	u := Underlying(p, t)
	switch {
	case t.Kind == MapKind:
		return FormOf(p, t.Elem)
	case t.Kind != NamedKind:
		return ""
	case u.Kind == PtrKind:
		return "optional"
	case FormOf(p, t) == TupleForm:
		return fmt.Sprint(TupleForm, len(p.Type(t.Name).Struct))
	case u.Kind == NamedKind, FormOf(p, t) != "":
		return "declared " + FormOf(p, t)
	case len(Members(p, t.Name)) > 0:
		return "enumeration"
	}
	return t.Name
}

// members compares the constants of two versions of an enumeration in a strict program.
func (d *differ) members(from, to *Type, m mode) {
	if !d.new.Strict || m == inResult {
		return
	}
	after := Members(d.new, to.Name)
	for _, c := range Members(d.old, from.Name) {
		name := to.Name + strings.TrimPrefix(c.Name, from.Name) // the enumeration may have been renamed
		named := slices.IndexFunc(after, func(x *Constant) bool { return x.Name == c.Name || x.Name == name })
		hasValue := slices.ContainsFunc(after, func(x *Constant) bool { return x.Value == c.Value })
		switch {
		case named >= 0 && after[named].Value != c.Value:
			d.note(true, "%s has the value %q, had %q: keep the value", c.Name, after[named].Value, c.Value)
		case !hasValue:
			d.note(true, "%s is gone: keep a member with the value %q", c.Name, c.Value)
		}
	}
}

// atField is like at, for the field fd of the struct type def. The fields of an [EntryForm] struct
// do not appear in the user's source, so they are left out of the place that a change names.
func (d *differ) atField(def *TypeDef, fd *FieldDef, compare func()) {
	switch {
	case def.Form == EntryForm:
		compare()
	case def.Form == TupleForm:
		d.at(fmt.Sprint("item ", slices.Index(def.Struct, fd)), compare)
	case d.new.Strict:
		d.at("field "+key(fd, inResult), compare)
	default:
		d.at("field "+fd.Name, compare)
	}
}

// added reports a field that the old version of its struct type lacks.
func (d *differ) added(fd *FieldDef, m mode) {
	switch {
	case !d.new.Strict:
		d.note(false, "is new: zero where it is absent")
	case m == inResult:
		d.note(false, "is new")
	case m == inState && fd.Initial != "":
		d.note(false, "is new: %s where it is absent", fd.Initial)
	case m == inState:
		d.note(true, "is new, and stored states have no value for it: give it a constant initial value")
	case fd.Default != "":
		d.note(false, "is new: %s where it is absent", fd.Default)
	default:
		d.note(true, "is new, and requests lack it: give it a constant default")
	}
}

// requires compares the old and the new default of a parameter, or of a field of a parameter.
func (d *differ) requires(before, after string) {
	switch {
	case before != "" && after == "":
		d.note(true, "has no default any more: requests may leave it out")
	case before != "" && before != after:
		d.note(false, "has the default %s, had %s", after, before)
	}
}

// addsOptionalParams reports whether g has more parameters than f, and all the additional
// parameters have defaults.
func addsOptionalParams(f, g *Func) bool {
	isRequired := func(p *Local) bool { return p.Default == "" }
	return len(g.Params) > len(f.Params) && !slices.ContainsFunc(g.Params[len(f.Params):], isRequired)
}
