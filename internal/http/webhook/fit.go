// This file rewrites the JSON of another service, so that the strict decoder of arguments reads
// what encoding/json would read.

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

// Fitted returns what a parameter of type t gets of the JSON that another service has written.
func Fitted(t reflect.Type, body []byte) (any, error) {
	var text json.RawMessage
	if err := json.Unmarshal(body, &text); err != nil {
		return nil, err
	}
	if isNull(text) {
		return nil, errors.New("want an object, got null")
	}
	textfile.ReplaceLoneSurrogates(text) // a refusal would lose the event for good
	return known(t, text), nil
}

// known returns the valid JSON text without the members that are null or have no field in t. What
// does not fit t is left for the decoder to report.
func known(t reflect.Type, text json.RawMessage) any {
	if isNull(text) {
		return zero(t)
	}
	t = pointedTo(t)
	var list []json.RawMessage
	switch k := t.Kind(); {
	case Unmarshals(t):
	case k == reflect.Interface && t.NumMethod() == 0:
		// With an escape, the decoder takes the member for data, and not for a type of the program.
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
	pairs := [][2]any{} // the decoder reads such a map only from pairs
	for name := range members(object) {
		if value, isNew := entries[name]; isNew {
			pairs = append(pairs, [2]any{floatKey(name, t.Key().Bits()), value})
			delete(entries, name)
		}
	}
	return pairs
}

// floatKey returns the argument for the key of a map that a name stands for. JSON has no number for
// NaN and the infinities, so they are texts, as is a name that the decoder must refuse.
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

// fieldFor returns the field that receives the member with the given name, or nil. The name may
// differ in case, unless another field has exactly that name. Then the outermost field counts.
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

// overlaid returns one value with the effect of two values that a field of type t gets in turn.
// For example, {"A":1} and {"B":2} give a struct both fields. It may change earlier, which is nil
// for the first value.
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

// pointedTo returns the type behind all pointers of t.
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

// zero returns what stands for an element that is null. It runs no marshaler of the program.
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
