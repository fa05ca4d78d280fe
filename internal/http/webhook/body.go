// This file turns a delivery into the arguments of an ordinary request, which every target can decode.

package webhook

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/jsontag"
	"github.com/stateful-entities/sfc/internal/base/textfile"
	"github.com/stateful-entities/sfc/runner"
)

// Arguments returns the arguments of the function as a JSON array. t is the type of its first parameter.
func (h Hook) Arguments(t reflect.Type, header http.Header, body []byte) ([]byte, error) {
	args := []any{body}
	if t != reflect.TypeFor[[]byte]() {
		if h.Scheme == GitHub && bytes.HasPrefix(body, []byte("payload=")) { // the body decides, because Content-Type is not signed
			form, err := url.ParseQuery(string(body))
			if err != nil {
				return nil, err
			}
			body = []byte(form.Get("payload"))
		}
		var err error
		if args[0], err = Fitted(t, body); err != nil {
			return nil, err
		}
	}
	for _, name := range h.Headers {
		args = append(args, strings.Join(header.Values(name), ", "))
	}
	return Marshal(args)
}

// Fitted returns what a parameter of type t gets of the JSON that another service has written.
func Fitted(t reflect.Type, body []byte) (any, error) {
	var text json.RawMessage
	if err := json.Unmarshal(body, &text); err != nil {
		return nil, err
	}
	if string(text) == "null" {
		return nil, errors.New("want an object, got null")
	}
	textfile.ReplaceLoneSurrogates(text) // a refusal would lose the event for good
	return known(t, text), nil
}

// Marshal returns v as JSON, without the escapes for HTML, which could make it six times as long.
func Marshal(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return bytes.TrimSpace(b.Bytes()), err
}

// known returns text without the members that are null or have no field in t. As in encoding/json, a name may differ in case. What does
// not fit t is left for the decoder to report.
func known(t reflect.Type, text json.RawMessage) any {
	if string(text) == "null" {
		return zero(t)
	}
	for seen := map[reflect.Type]bool{}; t.Kind() == reflect.Pointer && !seen[t]; t = t.Elem() {
		seen[t] = true
	}
	var list []json.RawMessage
	var members map[string]json.RawMessage
	out := map[string]any{}
	switch k := t.Kind(); {
	case Unmarshals(t):
		return text
	case k == reflect.Interface && t.NumMethod() == 0: // with an escape, the decoder takes the member for data, and not for a type of the program
		return json.RawMessage(bytes.ReplaceAll(text, []byte(`"$type"`), []byte(`"\u0024type"`)))
	case (k == reflect.Slice || k == reflect.Array) && json.Unmarshal(text, &list) == nil && list != nil:
		elements := make([]any, len(list))
		for i, x := range list {
			elements[i] = known(t.Elem(), x)
		}
		return elements
	case k != reflect.Map && k != reflect.Struct || json.Unmarshal(text, &members) != nil || members == nil:
		return text
	case k == reflect.Map:
		for name, x := range members {
			out[name] = known(t.Elem(), x)
		}
		return out
	}
	fields, names := fieldsOf(t), slices.Sorted(maps.Keys(members))
	for field, of := range fields {
		x := members[field]
		for _, name := range names {
			differsOnlyInCase := fields[name] == nil && strings.EqualFold(name, field)
			if x == nil && differsOnlyInCase && !jsontag.Of(of.Tag).Has("case:strict") {
				x = members[name]
			}
		}
		if x != nil && string(x) != "null" {
			out[field] = known(of.Type, x)
		}
	}
	return out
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
		return slices.Repeat([]any{zero(t.Elem())}, t.Len())
	}
	return nil
}

// fieldsOf returns the fields of a struct, and of those that it embeds, by their names in JSON.
func fieldsOf(t reflect.Type) map[string]*reflect.StructField {
	fields := map[string]*reflect.StructField{}
	structs := []reflect.Type{t}
	for i := 0; i < len(structs); i++ {
		for f := range structs[i].Fields() {
			tag, inner := jsontag.Of(f.Tag), f.Type
			if inner.Kind() == reflect.Pointer {
				inner = inner.Elem()
			}
			embeds := (f.Anonymous || f.Tag.Get("sfc") == "embedded") && inner.Kind() == reflect.Struct
			switch name := cmp.Or(tag.Name, f.Name); {
			case tag.Hidden || !f.IsExported() && !embeds:
			case embeds && tag.Name == "":
				if !slices.Contains(structs, inner) {
					structs = append(structs, inner)
				}
			case fields[name] == nil:
				fields[name] = &f
			}
		}
	}
	return fields
}
