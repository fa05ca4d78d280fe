// This file keeps appends out of the memory of package variables, which all runs share.
//
// The compiler refuses every other write to that memory. It accepts append(variable, x), which only reads the variable unless that has spare
// capacity. So each append that would write in place first looks at the address, and goes to a copy if the array is frozen.

package runner

import (
	"cmp"
	"reflect"
	"slices"
	"sync/atomic"
	"unsafe"
)

// An addressRange is the addresses from start up to end.
type addressRange struct{ start, end uintptr }

// frozen has the sorted and disjoint ranges of the arrays that package variables lead to. The variables keep them alive, and the heap does not move.
// It serves all programs, because the thread of a method that the library calls has none.
var frozen atomic.Pointer[[]addressRange]

// Freeze protects the arrays that package variables lead to from appends; see [Writable]. Generated code calls it after initialization, with
// pointers to the variables.
func Freeze(variables ...any) {
	arrays := arraysOf(variables)
	for len(arrays) > 0 {
		old, all := frozen.Load(), slices.Clone(arrays)
		if old != nil {
			all = append(all, *old...)
		}
		if frozen.CompareAndSwap(old, new(disjoint(all))) {
			return
		}
	}
}

// disjoint sorts ranges, and joins those that overlap or touch.
func disjoint(all []addressRange) (joined []addressRange) {
	slices.SortFunc(all, func(a, b addressRange) int { return cmp.Compare(a.start, b.start) })
	for _, x := range all {
		if last := len(joined) - 1; last >= 0 && x.start <= joined[last].end {
			joined[last].end = max(joined[last].end, x.end)
		} else {
			joined = append(joined, x)
		}
	}
	return joined
}

// arraysOf returns the arrays that the given pointers lead to. Func values need no case, because generated code keeps their variables in structs.
func arraysOf(pointers []any) (arrays []addressRange) {
	var todo []reflect.Value
	seen := map[memoryOf]bool{}
	visit := func(v reflect.Value) {
		if k := v.Kind(); k == reflect.Pointer || k == reflect.Slice || k == reflect.Map {
			key := memoryOf{at: v.UnsafePointer(), to: v.Type()}
			if k == reflect.Slice {
				key.len = v.Cap()
			}
			if seen[key] || key.to == locationType { // another goroutine may be filling a location
				return
			}
			seen[key] = true
		}
		todo = append(todo, v)
	}
	for _, p := range pointers {
		visit(reflect.ValueOf(p))
	}
	for len(todo) > 0 {
		v := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		switch v.Kind() {
		case reflect.Pointer, reflect.Interface:
			visit(v.Elem())
		case reflect.Struct:
			for i := range v.NumField() {
				visit(v.Field(i))
			}
		case reflect.Map:
			for entry := v.MapRange(); entry.Next(); {
				visit(entry.Key())
				visit(entry.Value())
			}
		case reflect.Slice, reflect.Array:
			elem := v.Type().Elem()
			if v.Cap() == 0 || elem.Size() == 0 {
				continue
			}
			if v.Kind() == reflect.Slice || v.CanAddr() { // no other array can be sliced
				v = v.Slice(0, v.Cap())
				arrays = append(arrays, addressRange{v.Pointer(), v.Pointer() + uintptr(v.Len())*elem.Size()})
			}
			for i := 0; i < v.Len() && elem.Kind() > reflect.Complex128; i++ {
				visit(v.Index(i))
			}
		default:
		}
	}
	return arrays
}

// isFrozen reports whether an address is in a frozen array.
func isFrozen(at uintptr) bool {
	all := frozen.Load()
	if all == nil {
		return false
	}
	for rest := *all; len(rest) > 0; {
		switch i := len(rest) / 2; {
		case at < rest[i].start:
			rest = rest[:i]
		case at >= rest[i].end:
			rest = rest[i+1:]
		default:
			return true
		}
	}
	return false
}

// A thawedKey identifies the copy that a thread has of a frozen array.
type thawedKey struct {
	end  uintptr // of the capacity, which slicing keeps
	elem reflect.Type
	home *entry // entities never share memory
}

// Writable returns s, unless an append to s could write to an array that [Freeze] protects. It then returns the same slice of the thread's own copy of
// that array. The thread keeps the copy, so that two appends to one variable overwrite each other's elements, as in Go.
func Writable[S ~[]E, E any](t *Thread, s S) S {
	if len(s) == cap(s) || !isFrozen(uintptr(unsafe.Pointer(unsafe.SliceData(s)))) {
		return s
	}
	return thaw(t, s)
}

// thaw implements [Writable] for a slice of a frozen array.
func thaw[E any](t *Thread, s []E) []E {
	key := thawedKey{elem: reflect.TypeFor[E]()}
	key.end = uintptr(unsafe.Pointer(unsafe.SliceData(s))) + uintptr(cap(s))*key.elem.Size()
	if len(t.stack) > 0 {
		key.home = t.stack[len(t.stack)-1].home
	}
	own, _ := t.thawed[key].([]E)
	if len(own) < cap(s) {
		own = MakeList[[]E](t, cap(s), cap(s))
		copy(own, s[:cap(s)])
		if t.thawed == nil {
			t.thawed = map[thawedKey]any{}
		}
		t.thawed[key] = own
	}
	return own[len(own)-cap(s):][:len(s)]
}
