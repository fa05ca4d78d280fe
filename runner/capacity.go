// This file stores the capacity of slices, for the element types in Program.Capacities.
//
// Such a slice is written with the elements behind its length, because slicing can bring them back. Zero elements at the end of
// the array are only counted, so make([]T, 0, n) takes a few bytes.

package runner

import (
	"math"
	"reflect"
	"slices"
	"unsafe"
)

// maxSpare is the memory that the counted elements of one state may take when it is decoded, in bytes.
const maxSpare = maxDecoded / 2

// encodeState is like [Enc.encode], for the state of an entity.
func (e *Enc) encodeState(ty *EntityType, state any, limit int) ([]byte, error) {
	return e.encodeStates(ty.Graph, true, limit, func(e *Enc) { ty.Enc(e, state) })
}

// encodeStates is like [Enc.encode], for values that contain states.
func (e *Enc) encodeStates(graph, clip bool, limit int, write func(*Enc)) ([]byte, error) {
	e.capacities = len(e.p.Capacities) > 0
	b, err := e.encode(graph, clip, limit, write)
	e.capacities = false
	return b, err
}

// keeps reports whether e writes the capacity of xs, and counts the zero elements at its end.
func (e *Enc) keeps(xs anySlice) bool {
	return e.capacities && e.p.keeps(xs.elem())
}

// keeps reports whether states keep the capacity of slices with elements of type t. Types whose slices may share an array are
// treated alike.
func (p *Program) keeps(t reflect.Type) bool {
	alike := p.alike()
	return slices.ContainsFunc(p.Capacities, func(kept reflect.Type) bool {
		return kept == t || alike[typeNumber(t)] != 0 && alike[typeNumber(t)] == alike[typeNumber(kept)]
	})
}

// used returns the number of elements of xs that must be written: all up to its length, and those behind it up to the last one that
// is not zero.
func (xs anySlice) used() int {
	size := int(xs.elem().Size())
	if size == 0 {
		return xs.len
	}
	all := unsafe.Slice((*byte)(reflect.ValueOf(xs.first).UnsafePointer()), xs.cap*size)
	end := len(all)
	for end-len(zeros) >= xs.len*size && string(all[end-len(zeros):end]) == string(zeros[:]) {
		end -= len(zeros)
	}
	for end > xs.len*size && all[end-1] == 0 {
		end--
	}
	// Padding and empty strings may have bytes that are not zero, and the encoding must not depend on these.
	n := (end + size - 1) / size
	for v := reflect.SliceAt(xs.elem(), unsafe.Pointer(unsafe.SliceData(all)), n); n > xs.len && isZero(v.Index(n-1)); {
		n--
	}
	return n
}

var zeros [256]byte

// isZero reports whether v is the zero value of its type. Unlike [reflect.Value.IsZero], it returns false for a negative zero.
func isZero(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Float32, reflect.Float64:
		return 1/v.Float() > 0 && v.IsZero()
	case reflect.Complex64, reflect.Complex128:
		return isZero(reflect.ValueOf(real(v.Complex()))) && isZero(reflect.ValueOf(imag(v.Complex())))
	case reflect.Struct:
		for i := range v.NumField() {
			if !isZero(v.Field(i)) {
				return false
			}
		}
		return true
	case reflect.Array:
		for i := range v.Len() {
			if !isZero(v.Index(i)) {
				return false
			}
		}
		return true
	}
	return v.IsZero()
}

// spareElements must be called before an array is written that ends with n more elements of the given size, all zero.
func (e *Enc) spareElements(n int, size uintptr) {
	if n == 0 {
		return
	}
	e.countSpare(n, size)
	e.tag(tagSpare)
	e.Array(2)
	e.Uint(uint64(n))
}

// countSpare fails if the state, with n more elements of the given size, could not be decoded.
func (e *Enc) countSpare(n int, size uintptr) {
	if e.spare += uintptr(n) * size; e.spare > maxSpare {
		panic(exceeded("bytes of unused capacity in a state", maxSpare))
	}
}

// roomySlice writes a slice with its capacity. No other slice shares its array.
func (e *Enc) roomySlice(xs anySlice, array arrayWriter) {
	used := xs.used()
	e.tag(tagWindow)
	e.Array(4)
	e.spareElements(xs.cap-used, xs.elem().Size())
	array(reflect.ValueOf(xs.first).UnsafePointer(), used)
	e.Uint(0)
	e.Uint(uint64(xs.len))
	e.Uint(uint64(xs.cap))
}

// spare reads what [Enc.spareElements] wrote, and returns the number of the elements, which have the given size.
func (d *Dec) spare(size uintptr) int {
	if d.peek() != majorTag|26 || !d.isTag(tagSpare) {
		return 0
	}
	d.tag()
	d.ArrayOf(2)
	n := d.reserve(int(min(d.Uint(), math.MaxInt)), size)
	d.unused += n * int(size)
	return n
}
