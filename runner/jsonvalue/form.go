// This file describes the JSON form of a type.

package jsonvalue

import (
	"reflect"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/query/refs"
)

// A Form describes the JSON form that the values of a type have in states. The Form of a recursive type is cyclic.
type Form struct {
	Is     FormKind
	Null   bool        // may also be null: pointers, references, slices and maps
	Coded  bool        // of a Text: it encodes a value of another type, so comparing texts does not compare the values
	Name   string      // of an Object: its type, as Go prints it
	Fields []FormField // of an Object: the members, in order
	Elem   *Form       // of a List or Map: the elements or values
	Key    *Form       // of a Map: Int, Uint or Text, the form of the keys, which are written as names of members

	// Type is the Go type, or for a pointer the type that it points to. It is nil for the keys of
	// maps, for [key, value] pairs, and for fields with the option "string".
	Type reflect.Type
}

// A FormField is a member of an object.
type FormField struct {
	Name string
	Form *Form
	Omit bool   // may be absent: the value is zero, or the embedded pointer around the field is nil
	Path string // Go names of the enclosing embedded fields and of the field, joined by dots
}

// A FormKind is a kind of JSON value.
type FormKind uint8

// The kinds of JSON values. An Object, List or Map may also be {"$cycle": n}, see the package comment.
const (
	Anything FormKind = iota // unknown: values of interfaces, and of types with a MarshalJSON method
	Bool
	Int
	Uint
	Float // a number, "NaN", "+Inf" or "-Inf"; a json.Number may be any text
	Text
	Time // a string in RFC 3339 format
	Object
	List
	Map
)

// StateForm returns the form in which [Codec.State] writes the states of a struct type.
func (c *Codec) StateForm(t reflect.Type) *Form {
	m := &former{c: c, done: map[reflect.Type]*Form{}}
	f := &Form{Is: Object, Name: t.String(), Fields: m.members(t), Type: t}
	for _, p := range m.pointers {
		*p.to = *p.from
		p.to.Null = true
	}
	return f
}

// A former builds one Form for each type.
type former struct {
	c        *Codec
	done     map[reflect.Type]*Form
	pointers []copied // forms to copy at the end: the form of a pointer's element may not be complete before
}

type copied struct{ to, from *Form }

func (m *former) form(t reflect.Type) *Form {
	if f := m.done[t]; f != nil {
		return f
	}
	f := &Form{Type: t}
	m.done[t] = f
	m.fill(f, t)
	return f
}

func (m *former) fill(f *Form, t reflect.Type) {
	switch k := t.Kind(); {
	case k == reflect.Interface:
		if t.Implements(errorType) {
			f.Is, f.Null = Text, true
		}
	case refs.Is(t):
		f.Is, f.Null = refKind(t), true
	case t == reflect.TypeFor[time.Time]():
		f.Is = Time
	case marshalsText(t):
		f.Is, f.Coded = Text, true
	case marshalsItself(t), containerForm(t) != "": // every value may have another form
	case k == reflect.Bool:
		f.Is = Bool
	case k >= reflect.Int && k <= reflect.Int64:
		f.Is = Int
	case k >= reflect.Uint && k <= reflect.Uintptr:
		f.Is = Uint
	case k == reflect.Float32 || k == reflect.Float64 || t == numberType:
		f.Is = Float
	case k == reflect.String:
		f.Is = Text
	case t == locationType:
		f.Is, f.Null, f.Coded = Text, true, true
	case k == reflect.Pointer:
		m.pointers = append(m.pointers, copied{f, m.form(t.Elem())})
	case k == reflect.Slice && isBytes(t):
		f.Is, f.Null, f.Coded = Text, true, true
	case k == reflect.Slice || k == reflect.Array:
		f.Is, f.Null, f.Elem = List, k == reflect.Slice, m.form(t.Elem())
	case k == reflect.Map && textKey(t.Key()):
		f.Is, f.Null, f.Key, f.Elem = Map, true, m.key(t.Key()), m.form(t.Elem())
	case k == reflect.Map:
		f.Is, f.Null, f.Elem = List, true, &Form{Is: List, Elem: &Form{}}
	case k == reflect.Struct:
		f.Is, f.Name = Object, t.String()
		f.Fields = m.members(t)
	}
}

func refKind(t reflect.Type) FormKind {
	if refs.Of(reflect.Zero(t)).EntityType().IntKey {
		return Int
	}
	return Text
}

// marshalsText reports whether all values of a type are encoded by MarshalText.
func marshalsText(t reflect.Type) bool {
	return t.Implements(textMarshaler) && !t.Implements(jsonMarshaler) && t.Kind() != reflect.Pointer &&
		!reflect.PointerTo(t).Implements(jsonMarshaler)
}

// marshalsItself reports whether values of a type may be encoded by one of its own methods. A method with a pointer
// receiver is used for addressable values only.
func marshalsItself(t reflect.Type) bool {
	p := reflect.PointerTo(t)
	return p.Implements(jsonMarshaler) || p.Implements(textMarshaler)
}

// key returns the form of the keys of a map.
func (m *former) key(t reflect.Type) *Form {
	switch k := t.Kind(); {
	case refs.Is(t):
		return &Form{Is: refKind(t)}
	case k == reflect.String:
		return &Form{Is: Text}
	case t.Implements(textMarshaler):
		return &Form{Is: Text, Coded: true}
	case k <= reflect.Int64:
		return &Form{Is: Int}
	}
	return &Form{Is: Uint}
}

func (m *former) members(t reflect.Type) []FormField {
	var fields []FormField
	for _, f := range m.c.fieldsOf(t, true) {
		form := m.form(f.typ)
		if f.quoted {
			form = &Form{Is: Text, Null: form.Null, Coded: true}
		}
		var path []string
		for n := range f.index {
			path = append(path, t.FieldByIndex(f.index[:n+1]).Name)
		}
		fields = append(fields, FormField{f.name, form, f.omitEmpty || f.omitZero || len(f.index) > 1, strings.Join(path, ".")})
	}
	return fields
}
