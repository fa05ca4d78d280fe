// This file charges for comparing and hashing strings. A single operation of Go may read megabytes.

package runner

import "reflect"

// Weighed returns s unchanged. Generated code calls it before it uses s as a map key or in a comparison such as s < x.
// Weighed charges for reading s.
func Weighed[S ~string](t *Thread, s S) S {
	if len(s) >= moved {
		t.weigh(len(s))
	}
	return s
}

// SameText returns a == b. It charges only for strings of equal length, because Go does not read others.
func SameText[S ~string](t *Thread, a, b S) bool {
	if len(a) >= moved && len(a) == len(b) {
		t.weigh(len(a))
	}
	return a == b
}

// weighed is the number of bytes that can be compared or hashed in one step, if they are not in the processor's cache.
const weighed = moved / 2

// weigh charges for reading bytes. It is not inlined, so that its callers are.
//
//go:noinline
func (t *Thread) weigh(bytes int) { t.Spend(int64(bytes / weighed)) }

// Compared returns the number of bytes that a library call reads if it compares or hashes v. The cost of the call depends
// on this number. For a slice or map, all elements or entries count once. For a slice of slices, the result is the number
// of bytes that slices.Concat copies. Compared charges for its own running time, and stops the request if a value is nested
// too deeply.
func Compared(t *Thread, v any) int64 {
	if list, ok := v.([]string); ok {
		return Size(t, list)
	}
	if v == nil {
		return 0
	}
	before := t.Budget
	size := t.look(reflect.ValueOf(v))
	return Sum(size, (before-t.Budget)*weighed)
}

// look charges for the strings and interface values that are read when x is compared. It returns the size in bytes of x
// itself or, for a slice or map, of all elements or entries.
func (t *Thread) look(x reflect.Value) int64 {
	ty := x.Type()
	switch x.Kind() {
	case reflect.Slice:
		if ty.Elem().Kind() == reflect.Slice { // slices.Concat
			total := int64(x.Len()) * int64(ty.Elem().Size())
			for i := range x.Len() {
				total = Sum(total, int64(x.Index(i).Len())*int64(ty.Elem().Elem().Size()))
			}
			return total
		}
		if heavy(ty.Elem()) {
			t.Spend(int64(x.Len()))
			for i := range x.Len() {
				t.checkLevels(x.Index(i), 0)
			}
		}
		return Product(int64(x.Len()), int64(ty.Elem().Size()))
	case reflect.Map:
		if heavy(ty.Elem()) || heavy(ty.Key()) {
			t.Spend(int64(x.Len()))
			for it := x.MapRange(); it.Next(); {
				t.checkLevels(it.Key(), 0)
				t.checkLevels(it.Value(), 0)
			}
		}
		return Product(int64(x.Len()), int64(ty.Key().Size()+ty.Elem().Size()))
	}
	t.checkLevels(x, 0)
	return int64(ty.Size())
}

// heavy reports whether comparing values of a type may read more memory than the values take themselves.
func heavy(ty reflect.Type) bool {
	return holds(ty, func(ty reflect.Type) bool { return ty.Kind() == reflect.String || ty.Kind() == reflect.Interface }, nil)
}
