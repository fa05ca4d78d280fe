// This file relates the memory of one graph of values to that of its copy.

package runner

import (
	"cmp"
	"reflect"
	"slices"
	"sort"
	"unsafe"
)

// A memoryPair is a pointer, slice or map, with its counterpart in another graph.
type memoryPair struct {
	from, to reflect.Value
	reach    uintptr // the greatest end of this memory and of all that begins before it
}

// memoryPairs finds the counterparts of pointers, maps and slices, and of their parts. All calls of add must precede those of find.
type memoryPairs struct {
	exact  map[memoryOf]reflect.Value
	all    []memoryPair // in the order of their addition
	sorted []memoryPair // the pointers and slices, by address; computed on demand
}

// identityOf identifies the memory that v refers to. It returns false if there is none, or if it never changes.
func identityOf(v reflect.Value) (memoryOf, bool) {
	key := memoryOf{at: v.UnsafePointer(), len: -1, to: v.Type().Elem()}
	if v.Kind() == reflect.Slice {
		key.len = v.Len()
	}
	empty := key.len == 0 || v.Kind() != reflect.Map && key.to.Size() == 0
	return key, !v.IsNil() && !empty && v.Type() != locationType
}

// add records the counterpart of from, and reports whether that is new.
func (m *memoryPairs) add(from, to reflect.Value) bool {
	key, ok := identityOf(from)
	if !ok || m.exact[key].IsValid() {
		return false
	}
	if m.exact == nil {
		m.exact = map[memoryOf]reflect.Value{}
	}
	from, to = addressable(from), addressable(to) // their variables may change
	m.exact[key], m.all = to, append(m.all, memoryPair{from: from, to: to})
	return true
}

// find returns the counterpart of v as a value of type t, or the zero Value.
func (m *memoryPairs) find(v reflect.Value, t reflect.Type) reflect.Value {
	if v.Kind() == reflect.Slice && v.Len() == 0 && v.Cap() > 0 { // only its capacity identifies it
		first := m.find(v.Slice(0, 1), t)
		if !first.IsValid() {
			return first
		}
		return first.Slice(0, 0)
	}
	key, ok := identityOf(v)
	to := m.exact[key]
	if ok && !to.IsValid() {
		_, to = m.around(v)
	}
	if !to.IsValid() || !to.CanConvert(t) {
		return reflect.Value{}
	}
	if to.Kind() == reflect.Slice {
		to = to.Slice3(0, v.Len(), min(v.Cap(), to.Cap()))
	}
	return to.Convert(t)
}

// around returns the outermost other pair whose memory contains that of v, and the counterpart of v there. part is the zero Value if there is none.
func (m *memoryPairs) around(v reflect.Value) (outer memoryPair, part reflect.Value) {
	if v.Kind() == reflect.Map {
		return outer, part
	}
	if m.sorted == nil {
		m.sorted = slices.DeleteFunc(slices.Clone(m.all), func(p memoryPair) bool { return p.from.Kind() == reflect.Map })
		slices.SortFunc(m.sorted, func(a, b memoryPair) int {
			return cmp.Or(cmp.Compare(a.from.Pointer(), b.from.Pointer()), cmp.Compare(endOf(b.from), endOf(a.from)))
		})
		for i, p := range m.sorted {
			m.sorted[i].reach = max(endOf(p.from), m.sorted[max(i-1, 0)].reach)
		}
	}
	first := sort.Search(len(m.sorted), func(i int) bool { return m.sorted[i].reach >= endOf(v) })
	for _, p := range m.sorted[first:] {
		if p.from.Pointer() > v.Pointer() {
			break
		}
		same := p.from.Type().Elem() == v.Type().Elem() && endOf(p.from)-p.from.Pointer() == endOf(v)-v.Pointer()
		if endOf(p.from) < endOf(v) || same && (p.from.Kind() != reflect.Slice || v.Kind() != reflect.Pointer) {
			continue
		}
		if part := p.part(v); part.IsValid() {
			return p, part
		}
	}
	return outer, part
}

// part returns the counterpart of the pointer or slice v, whose memory is within that of p.from. It returns the zero Value if that has none.
func (p memoryPair) part(v reflect.Value) reflect.Value {
	from, to, want := variablesOf(p.from), variablesOf(p.to), v.Type().Elem()
	for {
		switch {
		case v.Kind() == reflect.Pointer && from.Type() == want && from.CanAddr() && from.UnsafeAddr() == v.Pointer():
			return to.Addr()
		case from.Kind() != to.Kind(): // an omitted field
			return reflect.Value{}
		case from.Kind() == reflect.Struct:
			i := from.NumField() - 1
			for from.Field(i).UnsafeAddr() > v.Pointer() {
				i--
			}
			if i >= to.NumField() {
				return reflect.Value{}
			}
			from, to = settable(from.Field(i)), settable(to.Field(i))
		case from.Kind() == reflect.Array, from.Kind() == reflect.Slice && from.Pointer() == p.from.Pointer():
			i := int((v.Pointer() - from.Index(0).UnsafeAddr()) / from.Type().Elem().Size())
			if v.Kind() == reflect.Slice && from.Type().Elem() == want {
				return to.Slice3(i, i+v.Len(), min(i+v.Cap(), to.Cap()))
			}
			from, to = from.Index(i), to.Index(i)
		default:
			return reflect.Value{}
		}
	}
}

// endOf returns the address behind what the pointer or slice v refers to.
func endOf(v reflect.Value) uintptr {
	if v.Kind() == reflect.Pointer {
		return v.Pointer() + v.Type().Elem().Size()
	}
	return v.Pointer() + uintptr(v.Len())*v.Type().Elem().Size()
}

// variablesOf returns a slice of the variables that the pointer or slice v refers to.
func variablesOf(v reflect.Value) reflect.Value {
	if v.Kind() == reflect.Pointer {
		return reflect.SliceAt(v.Type().Elem(), v.UnsafePointer(), 1)
	}
	return v
}

// eachLeaf calls visit for the corresponding leaves behind two pointers or slices, with their numbers. ours has a type of the program. A leaf is a
// variable, a field or an element that is neither an array nor a struct of the program.
func (p *Program) eachLeaf(ours, other reflect.Value, visit func(n int, ours, other reflect.Value)) {
	n := 0
	var walk func(a, b reflect.Value)
	elements := func(a, b reflect.Value) {
		for i := range a.Len() {
			walk(a.Index(i), b.Index(i))
		}
	}
	walk = func(a, b reflect.Value) {
		switch {
		case a.Kind() == reflect.Array:
			elements(a, b)
		case a.Kind() == reflect.Struct && !p.isLibraryStruct(a.Type()):
			for i := range a.NumField() {
				if !isOmitted(a.Type().Field(i)) {
					walk(settable(a.Field(i)), settable(b.Field(i)))
				}
			}
		default:
			visit(n, a, b)
			n++
		}
	}
	elements(variablesOf(ours), variablesOf(other))
}

// sameBits reports whether two pieces of memory of the given size are equal.
func sameBits(a, b unsafe.Pointer, size uintptr) bool {
	return unsafe.String((*byte)(a), size) == unsafe.String((*byte)(b), size)
}
