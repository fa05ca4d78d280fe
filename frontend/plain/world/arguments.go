// This file takes back what a failed attempt has written through its arguments. On a server, each attempt gets its own copy of them.

package world

import (
	"bytes"
	"io"
	"reflect"
	"slices"
	"strings"
	"unsafe"
)

// An argumentSnapshot has shallow copies of the memory that arguments lead to.
type argumentSnapshot struct {
	seen  map[[3]any]bool
	parts [][2]reflect.Value // each slice or map, and its copy
}

func snapshotOf(args []reflect.Value) *argumentSnapshot {
	s := &argumentSnapshot{seen: map[[3]any]bool{}}
	for _, v := range args {
		s.visit(v)
	}
	return s
}

func (s *argumentSnapshot) restore() {
	for _, part := range s.parts {
		if hasChanged(part) {
			refill(part[0], part[1])
		}
	}
}

// discard is like restore after a completed call. Its results may point into the arguments, and keep what the call has written there.
func (s *argumentSnapshot) discard(results []reflect.Value) {
	if !slices.ContainsFunc(s.parts, hasChanged) {
		return
	}
	var pointers []any
	for i, v := range results {
		if v.Type() != reflect.TypeFor[error]() {
			results[i] = addressable(v)
			pointers = append(pointers, results[i].Addr().Interface())
		}
	}
	copyAll(pointers)
	s.restore()
}

func (s *argumentSnapshot) visit(v reflect.Value) {
	switch v.Kind() {
	case reflect.Interface:
		if v.NumMethod() == 0 || isRemade(v.Interface()) {
			s.visit(v.Elem())
		}
	case reflect.Struct:
		own := reflect.New(v.Type()).Elem()
		own.Set(v)
		for i := range v.NumField() {
			s.visit(reflect.NewAt(v.Field(i).Type(), own.Field(i).Addr().UnsafePointer()).Elem())
		}
	case reflect.Array:
		for _, x := range v.Seq2() {
			s.visit(x)
		}
	case reflect.Pointer:
		if !v.IsNil() && !isConnection(v.Type().Elem()) {
			s.visit(reflect.SliceAt(v.Type().Elem(), v.UnsafePointer(), 1))
		}
	case reflect.Slice, reflect.Map:
		key := [3]any{v.UnsafePointer(), v.Len(), v.Type()}
		if v.IsNil() || s.seen[key] {
			return
		}
		s.seen[key] = true
		s.parts = append(s.parts, [2]reflect.Value{reflect.ValueOf(v.Interface()), shallowCopy(v)})
		for _, x := range v.Seq2() {
			s.visit(x)
		}
	default:
	}
}

// isRemade reports whether v is a reader that a server makes again for each attempt.
func isRemade(v any) bool {
	made := []any{&bytes.Reader{}, &bytes.Buffer{}, &strings.Reader{}, io.NopCloser(&bytes.Reader{})}
	return slices.ContainsFunc(made, func(x any) bool { return reflect.TypeOf(x) == reflect.TypeOf(v) })
}

// isConnection reports whether other goroutines may use a variable of type t, as they do a client in a compound call.
func isConnection(t reflect.Type) bool {
	first, _, _ := strings.Cut(t.PkgPath(), "/")
	if t.Kind() == reflect.Chan || first == "sync" || first == "os" || t.String() == "time.Location" {
		return true
	}
	for i := 0; t.Kind() == reflect.Struct && i < t.NumField(); i++ {
		if isConnection(t.Field(i).Type) {
			return true
		}
	}
	return false
}

func shallowCopy(v reflect.Value) reflect.Value {
	if v.Kind() == reflect.Slice {
		return reflect.AppendSlice(reflect.Zero(v.Type()), v)
	}
	m := reflect.MakeMap(v.Type())
	refill(m, v)
	return m
}

// refill gives a slice or a map the elements of another one.
func refill(to, from reflect.Value) {
	if to.Kind() == reflect.Slice {
		reflect.Copy(to, from)
		return
	}
	to.Clear()
	for k, x := range from.Seq2() {
		to.SetMapIndex(k, x)
	}
}

func hasChanged(part [2]reflect.Value) bool {
	if part[0].Kind() == reflect.Map {
		return !reflect.DeepEqual(part[0].Interface(), part[1].Interface())
	}
	bits := func(xs reflect.Value) string {
		return unsafe.String((*byte)(xs.UnsafePointer()), uintptr(xs.Len())*xs.Type().Elem().Size())
	}
	return bits(part[0]) != bits(part[1])
}
