// This file contains the operations of generated code that charge for memory before they allocate it, and arithmetic
// for costs. They are here and not in the generated package, so that a panic in them has the position of the user's
// line.

package runner

import (
	"reflect"
	"slices"
)

// Hide returns x, but the Go compiler does not treat the result as a constant. Errors that the compiler would report for
// a constant, such as an overflow, a division by zero or an index out of range, therefore happen at run time.
func Hide[T any](x T) T { return x }

// Concat returns the concatenation of parts. It charges for the memory first.
func Concat[S ~string](t *Thread, parts ...S) S {
	n := 0
	for _, p := range parts {
		n += len(p)
	}
	t.Charge(int64(n))
	switch len(parts) {
	case 2:
		return parts[0] + parts[1]
	case 3:
		return parts[0] + parts[1] + parts[2]
	case 4:
		return parts[0] + parts[1] + parts[2] + parts[3]
	}
	b := make([]byte, 0, n)
	for _, p := range parts {
		b = append(b, p...)
	}
	return S(b)
}

// Text returns s unchanged. Generated code calls it before it converts s to a string, and Text charges for the memory of
// that string.
func Text[S ~[]E, E ~byte | ~rune](t *Thread, s S) S {
	t.Charge(int64(reflect.TypeFor[E]().Size()) * int64(len(s)))
	return s
}

// RuneText returns string(x) for an integer x: the character with that code, or "\uFFFD" if there is none.
func RuneText[T Integer](x T) string {
	if x < 0 || uint64(x) > 0x10FFFF {
		return "\uFFFD"
	}
	return string(rune(x))
}

// Copy does what copy(dst, src) does, and charges for it.
func Copy[D, S ~[]E, E any](t *Thread, dst D, src S) int {
	t.move(min(len(dst), len(src)), reflect.TypeFor[E]().Size())
	return copy(dst, src)
}

// CopyText does what copy(dst, src) does for a string src, and charges for it.
func CopyText[D ~[]byte, S ~string](t *Thread, dst D, src S) int {
	t.move(min(len(dst), len(src)), 1)
	return copy(dst, src)
}

// ClearList does what clear(s) does for a slice, and charges for it.
func ClearList[S ~[]E, E any](t *Thread, s S) {
	t.move(len(s), reflect.TypeFor[E]().Size())
	clear(s)
}

// ClearMap does what clear(m) does for a map, and charges for it.
func ClearMap[M ~map[K]V, K comparable, V any](t *Thread, m M) {
	NoteDeletion(t, m)
	t.Spend(Slots(t, m))
	clear(m)
}

// moved is the number of bytes that can be moved in memory in one step.
const moved = 512

// move charges for moving n elements of size bytes each.
func (t *Thread) move(n int, size uintptr) {
	if bytes := n * int(size); bytes >= moved {
		t.Spend(int64(bytes / moved))
	}
}

// Room returns s, or its copy from [Writable]. Generated code calls it before it appends n elements to s. Room charges for the memory that
// append will allocate, and for copying the n elements if they are many.
func Room[S ~[]E, E any](t *Thread, s S, n int) S {
	if n > 1 {
		t.move(n, reflect.TypeFor[E]().Size())
	}
	if c := cap(s); n > c-len(s) {
		grown := 2 * c
		if c > 256 {
			grown = c + c/4 + 192
		}
		t.Charge(int64(max(grown, len(s)+n)) * int64(reflect.TypeFor[E]().Size()))
	} else if n > 0 && frozen.Load() != nil {
		return Writable(t, s)
	}
	return s
}

// Grow does what slices.Grow does, and charges for the memory first.
func Grow[S ~[]E, E any](t *Thread, s S, n int) S { return slices.Grow(Room(t, s, n), n) }

// MakeList does what make([]E, n, c) does. It charges for the memory first, because a single make could exhaust the memory
// of the process. Lengths that Go refuses cost nothing and panic as in Go.
func MakeList[S ~[]E, E any](t *Thread, n, c int) S {
	const most = 1 << 47 // bytes: Go's allocator refuses more
	size := int(reflect.TypeFor[E]().Size())
	if n >= 0 && n <= c && (size == 0 || c <= most/size) {
		t.Charge(int64(c) * int64(size))
	}
	return make(S, n, c)
}

// KeyOf returns the key of a reference. It panics for the nil reference, like a nil pointer in Go.
func KeyOf(ref Ref) string {
	key := ref.RefKey()
	if key == "" {
		NilDeref()
	}
	return key
}

// IntKeyOf returns the key of a reference as an integer. The reference must be to an entity with integer keys.
func IntKeyOf[T Integer](ref Ref) T {
	v, err := ParseIntKey[T](KeyOf(ref))
	if err != nil {
		panic(&Error{Code: "InvalidArgument", Message: err.Error()})
	}
	return v
}

// Amount converts x to a cost. A negative x costs 0. An x above the greatest int64 costs the greatest int64.
func Amount[T Integer](x T) int64 {
	if x < 0 {
		return 0
	}
	return int64(min(uint64(x), 1<<63-1))
}

// Product returns the product of two costs, or the greatest int64 if that overflows.
func Product(a, b int64) int64 {
	if a > 0 && b > (1<<63-1)/a {
		return 1<<63 - 1
	}
	return a * b
}

// Sum returns the sum of two costs, or the greatest int64 if that overflows.
func Sum(a, b int64) int64 {
	if a > 1<<63-1-b {
		return 1<<63 - 1
	}
	return a + b
}
