// This file writes JSON without repairing text. It is part of typed clients, as typed.go is.

package api

import (
	"bytes"
	"encoding/json"
	"errors"
	"reflect"
)

// marshalExact is like [json.Marshal], but refuses text that is not valid UTF-8. Package json
// replaces each invalid byte, so that different keys would become one.
//
// Package json writes a replaced byte as the escape \ufffd, and a genuine U+FFFD unescaped. So each
// such escape stands for an invalid byte, unless it was already in a [json.RawMessage].
func marshalExact(v any) ([]byte, error) {
	text, err := json.Marshal(v)
	if n := countReplaced(text); n > 0 && n > countReplacedInRaw(reflect.ValueOf(v)) {
		return nil, errors.New("a string is not valid UTF-8: send binary data as []byte, or encode it as text")
	}
	return text, err
}

// countReplaced returns the number of escapes \ufffd in a JSON text.
func countReplaced(text []byte) int {
	escape := []byte(`\ufffd`)
	if !bytes.Contains(text, escape) {
		return 0
	}
	return bytes.Count(bytes.ReplaceAll(text, []byte(`\\`), nil), escape)
}

// countReplacedInRaw is like countReplaced for the raw messages that package json finds in v.
func countReplacedInRaw(v reflect.Value) (n int) {
	switch kind := v.Kind(); {
	case !v.IsValid():
	case v.Type() == reflect.TypeFor[json.RawMessage]():
		return countReplaced(v.Bytes())
	case kind == reflect.Pointer, kind == reflect.Interface:
		return countReplacedInRaw(v.Elem())
	case reflect.PointerTo(v.Type()).Implements(reflect.TypeFor[json.Marshaler]()):
	case kind == reflect.Slice, kind == reflect.Array, kind == reflect.Map:
		for _, element := range v.Seq2() {
			n += countReplacedInRaw(element)
		}
	case kind == reflect.Struct:
		for i := range v.NumField() {
			field := v.Type().Field(i)
			if (field.IsExported() || field.Anonymous) && field.Tag.Get("json") != "-" {
				n += countReplacedInRaw(v.Field(i))
			}
		}
	}
	return n
}
