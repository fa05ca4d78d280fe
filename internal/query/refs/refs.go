// This file recognizes references by reflection.

// Package refs tells queries and the JSON of states which values refer to entities. In generated
// code, these implement runner.Ref. In a Go test, they are plain pointers.
package refs

import (
	"reflect"

	"github.com/stateful-entities/sfc/runner"
)

// Plain returns the reference that a pointer stands for, or nil if its type is no reference. It is
// only set in Go tests.
var Plain func(pointer reflect.Value) runner.Ref

// IsPlain reports whether t is the type of a reference in a Go test.
func IsPlain(t reflect.Type) bool {
	return Plain != nil && t.Kind() == reflect.Pointer && Plain(reflect.Zero(t)) != nil
}

// Is reports whether t is the type of a reference.
func Is(t reflect.Type) bool { return t.Implements(reflect.TypeFor[runner.Ref]()) || IsPlain(t) }

// Of returns the reference in v, for whose type [Is] must be true.
func Of(v reflect.Value) runner.Ref {
	if IsPlain(v.Type()) {
		return Plain(v)
	}
	return v.Interface().(runner.Ref)
}
