// This file rewrites JSON from another service, so that the strict decoder for request arguments
// accepts it and yields the same values as encoding/json would.

package webhook

import (
	"bytes"
	"encoding"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"iter"
	"math"
	"reflect"
	"strconv"
	"strings"
	"sync"

	"github.com/stateful-entities/sfc/internal/base/jsontag"
	"github.com/stateful-entities/sfc/internal/base/textfile"
	"github.com/stateful-entities/sfc/runner"
)

// Fitted adapts body, which is JSON from another service, to a parameter of type t. The result can
// be marshaled as an argument that the strict decoder accepts.
func Fitted(t reflect.Type, body []byte) (any, error) {
	var text json.RawMessage
	if err := json.Unmarshal(body, &text); err != nil {
		return nil, err
	}
	if isNull(text) {
		return nil, errors.New("want an object, got null")
	}
	textfile.ReplaceLoneSurrogates(text) // refusing the event would lose it for good
	return known(t, text), nil
}

// known returns text, which must be valid JSON, without the object members that are null or have no
// field in t. It keeps values that do not fit t, so that the decoder reports them.
func known(t reflect.Type, text json.RawMessage) any {
	if isNull(text) {
		return zero(t)
	}
	t = pointedTo(t)
	var list []json.RawMessage
	switch k := t.Kind(); {
	case Unmarshals(t):
	case k == reflect.Interface && t.NumMethod() == 0:
		// The decoder takes a member "$type" for the name of a type of the program. Escaping the $ makes
		// the decoder treat the member as ordinary data.
		return json.RawMessage(bytes.ReplaceAll(text, []byte(`"$type"`), []byte(`"\u0024type"`)))
	case (k == reflect.Slice || k == reflect.Array) && json.Unmarshal(text, &list) == nil:
		elements := make([]any, len(list))
		for i, x := range list {
			elements[i] = known(t.Elem(), x)
		}
		return elements
	case k == reflect.Map && isObject(text):
		return knownEntries(t, text)
	case k == reflect.Struct && isObject(text):
		return knownFields(t, text)
	}
	return text
}

// knownEntries is like known for a map and an object.
func knownEntries(t reflect.Type, object json.RawMessage) any {
	entries := map[string]any{}
	for name, value := range members(object) {
		entries[name] = known(t.Elem(), value)
	}
	hasFloatKeys := t.Key().Kind() == reflect.Float32 || t.Key().Kind() == reflect.Float64
	if !hasFloatKeys || Unmarshals(t.Key()) {
		return entries
	}
	pairs := [][2]any{} // the decoder reads a map with float keys only as [key, value] pairs
	for name := range members(object) {
		if value, isNew := entries[name]; isNew {
			pairs = append(pairs, [2]any{floatKey(name, t.Key().Bits()), value})
			delete(entries, name)
		}
	}
	return pairs
}

// floatKey converts the name of an object member to the key of a map with float keys. The result is
// normally a JSON number. It is a string for NaN and the infinities, for which JSON has no numbers,
// and for a name that is not a float, which the decoder then refuses.
func floatKey(name string, bits int) any {
	f, err := strconv.ParseFloat(name, bits)
	if err != nil {
		return name
	}
	text := strconv.FormatFloat(f, 'g', -1, bits)
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return text
	}
	return json.Number(text)
}

// knownFields is like known for a struct and an object.
func knownFields(t reflect.Type, object json.RawMessage) map[string]any {
	fields := fieldsOf(t)
	values := map[*jsontag.Field]json.RawMessage{}
	for name, value := range members(object) {
		if f := fieldFor(fields, name); f != nil {
			values[f] = overlaid(f.Type, values[f], value)
		}
	}
	out := map[string]any{}
	for f, value := range values {
		if !isNull(value) {
			out[f.Key] = known(f.Type, value)
		}
	}
	return out
}

// fieldFor returns the field that receives the member with the given name, or nil. A field with
// exactly that name wins. Otherwise names are compared without regard to case, and the least deeply
// embedded of the matching fields wins.
func fieldFor(fields []jsontag.Field, name string) (found *jsontag.Field) {
	for i := range fields {
		f := &fields[i]
		if f.Key == name {
			return f
		}
		isOutermost := found == nil || len(f.Index) < len(found.Index)
		if isOutermost && strings.EqualFold(f.Key, name) && !f.Has("case:strict") {
			found = f
		}
	}
	return found
}

// overlaid merges two JSON values for the same field of type t. Decoding the result has the same
// effect as decoding earlier and then later into the field. For example, {"A":1} and {"B":2} set
// both fields of a struct. earlier is nil for the field's first value. overlaid may modify earlier.
func overlaid(t reflect.Type, earlier, later json.RawMessage) json.RawMessage {
	k, inner := t.Kind(), pointedTo(t)
	canBeNil := k == reflect.Pointer || k == reflect.Map || k == reflect.Slice || k == reflect.Interface
	keepsMembers := (inner.Kind() == reflect.Struct || inner.Kind() == reflect.Map) && !Unmarshals(inner)
	switch {
	case earlier == nil:
		return later
	case isNull(later) && !canBeNil:
		return earlier
	case !keepsMembers || !isObject(earlier) || !isObject(later) || isEmptyObject(earlier):
		return later
	case isEmptyObject(later):
		return earlier
	}
	earlier[len(earlier)-1] = ','
	return append(earlier, later[1:]...)
}

// members returns the names and copies of the values of a valid object, in order. Names may repeat.
func members(object json.RawMessage) iter.Seq2[string, json.RawMessage] {
	return func(yield func(string, json.RawMessage) bool) {
		d := jsontext.NewDecoder(bytes.NewBuffer(object), json.DefaultOptionsV1())
		_, _ = d.ReadToken() // the brace; reading valid JSON from memory never fails
		for d.PeekKind() == '"' {
			token, _ := d.ReadToken()
			name := token.String()
			value, _ := d.ReadValue()
			if !yield(name, value.Clone()) {
				return
			}
		}
	}
}

func isNull(text json.RawMessage) bool   { return string(text) == "null" }
func isObject(text json.RawMessage) bool { return text[0] == '{' }

func isEmptyObject(object json.RawMessage) bool {
	return len(bytes.TrimSpace(object[1:len(object)-1])) == 0
}

// pointedTo returns t with all levels of pointers removed.
func pointedTo(t reflect.Type) reflect.Type {
	for seen := map[reflect.Type]bool{}; t.Kind() == reflect.Pointer && !seen[t]; t = t.Elem() {
		seen[t] = true
	}
	return t
}

// Unmarshals reports whether a type reads its JSON with a method of its own.
func Unmarshals(t reflect.Type) bool {
	p := reflect.PointerTo(t)
	return p.Implements(reflect.TypeFor[json.Unmarshaler]()) || p.Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}

// zero returns the JSON value that replaces null as an element of type t. It runs no marshaler of
// the program.
func zero(t reflect.Type) any {
	switch k := t.Kind(); {
	case Unmarshals(t), t.Implements(reflect.TypeFor[runner.Ref]()):
	case k == reflect.Bool:
		return false
	case k >= reflect.Int && k <= reflect.Float64, t == reflect.TypeFor[json.Number]():
		return 0
	case k == reflect.String:
		return ""
	case k == reflect.Struct:
		return struct{}{}
	case k == reflect.Array:
		elements := make([]any, t.Len())
		for i := range elements {
			elements[i] = zero(t.Elem())
		}
		return elements
	}
	return nil
}

var knownStructs sync.Map // from a struct type to its []jsontag.Field

// fieldsOf returns the JSON fields of a struct type.
func fieldsOf(t reflect.Type) []jsontag.Field {
	fields, isKnown := knownStructs.Load(t)
	if !isKnown {
		fields, _ = knownStructs.LoadOrStore(t, jsontag.Finder{}.Fields(t))
	}
	return fields.([]jsontag.Field)
}
