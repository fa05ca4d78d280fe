// This file recognizes references by reflection.

// Package refs recognizes references to entities, for queries and for the JSON encoding of states.
// In generated code, references implement runner.Ref. In a Go test, they are plain pointers.
package refs

import (
	"reflect"

	"github.com/stateful-entities/sfc/runner"
)

// Plain returns the reference that pointer stands for, or nil if the pointer's type is not a
// reference type. Plain is nil except in Go tests.
var Plain func(pointer reflect.Value) runner.Ref

// IsPlain reports whether t is the type of a reference in a Go test.
func IsPlain(t reflect.Type) bool {
	return Plain != nil && t.Kind() == reflect.Pointer && Plain(reflect.Zero(t)) != nil
}

// Is reports whether t is the type of a reference.
func Is(t reflect.Type) bool { return t.Implements(reflect.TypeFor[runner.Ref]()) || IsPlain(t) }

// Of returns the reference in v. [Is] must be true for the type of v.
func Of(v reflect.Value) runner.Ref {
	if IsPlain(v.Type()) {
		return Plain(v)
	}
	return v.Interface().(runner.Ref)
}
