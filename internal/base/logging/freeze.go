// This file detaches attributes from the memory of a program.

package logging

import (
	"bytes"
	"encoding"
	"encoding/json"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"time"
)

// Freeze returns a with a value that later changes of the program's memory cannot affect.
//
// It calls the methods of the program that [slog.TextHandler] would call, and no others, so that no result or cost depends on the format of the log.
// So a value whose JSON needs such a method appears in JSON as its text.
func Freeze(a slog.Attr) slog.Attr {
	if ref, ok := a.Value.Any().(interface{ RefKey() string }); ok && reflect.TypeOf(ref).Kind() == reflect.String {
		return slog.String(a.Key, ref.RefKey()) // the methods of an entity cannot run here
	}
	switch a.Value = a.Value.Resolve(); a.Value.Kind() {
	case slog.KindGroup:
		members := slices.Clone(a.Value.Group())
		for i, member := range members {
			members[i] = Freeze(member)
		}
		a.Value = slog.GroupValue(members...)
	case slog.KindAny:
		if v := a.Value.Any(); v != nil {
			a.Value = freeze(v)
		}
	default:
	}
	return a
}

// frozen is a value in both formats.
type frozen struct {
	text string
	json []byte
}

func (f frozen) String() string               { return f.text }
func (f frozen) MarshalJSON() ([]byte, error) { return f.json, nil }

func freeze(v any) slog.Value {
	text, budget := textOf(v), maxParts
	if _, isError := v.(error); !isError && isData(reflect.ValueOf(v), &budget) {
		var encoded bytes.Buffer
		enc := json.NewEncoder(&encoded)
		enc.SetEscapeHTML(false)
		if err := enc.Encode(v); err == nil {
			return slog.AnyValue(frozen{text, encoded.Bytes()})
		}
	}
	return slog.StringValue(text)
}

// textOf returns what [slog.TextHandler] shows for v.
func textOf(v any) (text string) {
	x := reflect.ValueOf(v)
	defer func() {
		if r := recover(); r != nil && x.Kind() == reflect.Pointer && x.IsNil() {
			text = "<nil>"
		} else if r != nil {
			text = fmt.Sprintf("!PANIC: %v", r)
		}
	}()
	if m, ok := v.(encoding.TextMarshaler); ok {
		b, err := m.MarshalText()
		if err != nil {
			return fmt.Sprintf("!ERROR:%v", err)
		}
		return string(b)
	}
	if x.Kind() == reflect.Slice && x.Type().Elem().Kind() == reflect.Uint8 {
		return string(x.Bytes())
	}
	return fmt.Sprintf("%+v", v)
}

// maxParts bounds the work for the JSON of one value, which the request does not pay for, and which may have cycles.
const maxParts = 10_000

// isData reports whether package json can encode v without calling the program, and within the budget.
func isData(v reflect.Value, budget *int) bool {
	*budget--
	switch {
	case *budget < 0:
		return false
	case !v.IsValid(), v.Type() == reflect.TypeFor[time.Time]():
		return true
	case v.Type() != reflect.TypeFor[json.RawMessage]() && marshalsItself(reflect.PointerTo(v.Type())):
		return false
	}
	ok := true
	switch v.Kind() {
	case reflect.String:
		*budget -= v.Len() / 64
	case reflect.Pointer, reflect.Interface:
		ok = isData(v.Elem(), budget)
	case reflect.Struct:
		for i := 0; ok && i < v.NumField(); i++ {
			ok = isData(v.Field(i), budget)
		}
	case reflect.Slice, reflect.Array:
		for i := 0; ok && i < v.Len(); i++ {
			ok = isData(v.Index(i), budget)
		}
	case reflect.Map:
		for key, value := range v.Seq2() {
			ok = ok && isData(key, budget) && isData(value, budget)
		}
	default:
	}
	return ok
}

func marshalsItself(t reflect.Type) bool {
	return slices.ContainsFunc([]reflect.Type{
		reflect.TypeFor[json.Marshaler](), reflect.TypeFor[encoding.TextMarshaler](), reflect.TypeFor[interface{ IsZero() bool }](),
	}, t.Implements)
}
