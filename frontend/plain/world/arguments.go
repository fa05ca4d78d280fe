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
	seen      map[[3]any]bool
	undos     []func()
	connected bool // they lead to a connection
}

func snapshotOf(args []reflect.Value) *argumentSnapshot {
	s := &argumentSnapshot{seen: map[[3]any]bool{}}
	for _, v := range args {
		s.visit(v)
	}
	return s
}

// copyArguments replaces the arguments that are data by deep copies.
func copyArguments(args []reflect.Value) {
	var pointers []any
	for i, v := range args {
		hasMethods := v.Kind() == reflect.Interface && v.NumMethod() > 0
		if !hasMethods && !snapshotOf(args[i:i+1]).connected {
			args[i] = addressable(v)
			pointers = append(pointers, args[i].Addr().Interface())
		}
	}
	copyAll(pointers)
}

func (s *argumentSnapshot) restore() {
	for _, undo := range s.undos {
		undo()
	}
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
		switch {
		case v.IsNil():
		case isConnection(v.Type().Elem()):
			s.connected = s.connected || !opaque(v.Type())
		default:
			s.visit(reflect.SliceAt(v.Type().Elem(), v.UnsafePointer(), 1))
		}
	case reflect.Slice, reflect.Map:
		key := [3]any{v.UnsafePointer(), v.Len(), v.Type()}
		if v.IsNil() || s.seen[key] {
			return
		}
		s.seen[key] = true
		s.undos = append(s.undos, restorerOf(reflect.ValueOf(v.Interface())))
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

// restorerOf returns a function that restores the elements of a slice or a map, if they have changed.
func restorerOf(v reflect.Value) func() {
	if v.Kind() == reflect.Slice {
		was := reflect.AppendSlice(reflect.Zero(v.Type()), v)
		bits := func(xs reflect.Value) string {
			return unsafe.String((*byte)(xs.UnsafePointer()), uintptr(xs.Len())*xs.Type().Elem().Size())
		}
		return func() {
			if bits(v) != bits(was) {
				reflect.Copy(v, was)
			}
		}
	}
	was := reflect.MakeMap(v.Type())
	fill := func(to, from reflect.Value) {
		to.Clear()
		for k, x := range from.Seq2() {
			to.SetMapIndex(k, x)
		}
	}
	fill(was, v)
	return func() {
		if !reflect.DeepEqual(v.Interface(), was.Interface()) {
			fill(v, was)
		}
	}
}
