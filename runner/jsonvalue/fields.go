// This file finds the JSON fields of a struct type by the rules of encoding/json for names, tags and embedded
// structs.

package jsonvalue

import (
	"reflect"

	"github.com/stateful-entities/sfc/internal/base/jsontag"
	"github.com/stateful-entities/sfc/internal/query/refs"
)

// A field is a JSON field of a struct type.
type field struct {
	name      string
	key       []byte // the name as a JSON string, and a colon
	index     []int  // index path through embedded structs
	typ       reflect.Type
	omitEmpty bool
	omitZero  bool
	quoted    bool   // tag option "string", on a bool, number or string
	absent    string // in a strict program, the JSON text of its default, or ""
}

type fieldsKey struct {
	typ reflect.Type
	all bool
}

// fieldsOf returns the JSON fields of a struct type in order. If all is set, it includes unexported fields.
func (c *Codec) fieldsOf(t reflect.Type, all bool) []field {
	all = all || c.strict
	key := fieldsKey{t, all}
	if fs, ok := c.fields.Load(key); ok {
		return fs.([]field)
	}
	var fields []field
	for _, f := range (jsontag.Finder{Unexported: all, IsReference: refs.IsPlain}).Fields(t) {
		fields = append(fields, field{
			name: f.Key, key: append(quote(f.Key), ':'), index: f.Index, typ: f.Type,
			omitEmpty: f.Has("omitempty"), omitZero: f.Has("omitzero"), quoted: f.Has("string") && quotable(f.Type),
			absent: t.FieldByIndex(f.Index).Tag.Get("default"),
		})
	}
	fs, _ := c.fields.LoadOrStore(key, fields)
	return fs.([]field)
}

// quotable reports whether the tag option "string" applies to a field of type t.
func quotable(t reflect.Type) bool {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch k, p := t.Kind(), reflect.PointerTo(t); {
	case t.Implements(refType), p.Implements(jsonMarshaler), p.Implements(textMarshaler):
		return false
	default:
		return k == reflect.Bool || k == reflect.String || k >= reflect.Int && k <= reflect.Float64
	}
}
