// This file encodes and decodes slices, arrays, maps and pointers. See share.go for memory that is reached by several
// paths.
//
// Go compiles a generic function anew for each program and each type of element. So the generic functions here only touch the
// elements, and leave the rest to methods of Enc and Dec, which are compiled once.

package runner

import (
	"bytes"
	"reflect"
	"slices"
	"unsafe"
)

// EncList writes a slice. It distinguishes nil from empty. In a graph, slices of the same array still share it after
// decoding.
func EncList[T any](e *Enc, xs []T, elem func(*Enc, T)) {
	e.slice(anySlice{unsafe.SliceData(xs), len(xs), cap(xs)}, func(base unsafe.Pointer, n int) {
		e.Array(n)
		for _, x := range unsafe.Slice((*T)(base), n) {
			elem(e, x)
		}
	})
}

// EncVars is like [EncList], but elem gets a pointer to the element in the slice. It is for elements that contain
// arrays, which other slices may refer to.
func EncVars[T any](e *Enc, xs []T, elem func(*Enc, *T)) {
	e.slice(anySlice{unsafe.SliceData(xs), len(xs), cap(xs)}, func(base unsafe.Pointer, n int) {
		e.Array(n)
		all := unsafe.Slice((*T)(base), n)
		for i := range all {
			elem(e, &all[i])
		}
	})
}

// EncArray writes the head of an array that is a variable, such as a field of type [4]int, so that slices can refer to the
// array. all is the slice of the whole array. The caller must then write the elements.
func EncArray[T any](e *Enc, all []T) {
	if size := unsafe.Sizeof(*new(T)); e.Graph && len(all) > 0 && size > 0 {
		e.home(e.windowAt(&all[0]), uintptr(len(all))*size, tagHome)
	}
	e.Array(len(all))
}

// Bytes writes a slice of bytes as a byte string. It distinguishes nil from empty.
func (e *Enc) Bytes(b []byte) {
	e.slice(anySlice{unsafe.SliceData(b), len(b), cap(b)}, func(base unsafe.Pointer, n int) {
		e.head(majorBytes, uint64(n))
		e.bytes(unsafe.Slice((*byte)(base), n)...)
	})
}

// anySlice is a slice of any type. Unlike a slice in an interface value, it needs no allocation.
type anySlice struct {
	first    any // pointer to the first element; a nil pointer for a nil slice
	len, cap int
}

// elem returns the type of the elements.
func (xs anySlice) elem() reflect.Type { return reflect.TypeOf(xs.first).Elem() }

// An arrayWriter writes the n elements that begin at base.
type arrayWriter func(base unsafe.Pointer, n int)

// slice writes a slice.
func (e *Enc) slice(xs anySlice, array arrayWriter) {
	e.enter()
	if e.constants != nil {
		e.constantSlice(xs)
	}
	switch base := reflect.ValueOf(xs.first).UnsafePointer(); {
	case base == nil:
		e.Nil()
	case xs.cap > xs.len && e.keeps(xs) && (!e.Graph || xs.elem().Size() == 0):
		e.roomySlice(xs, array)
	case !e.Graph || xs.cap == 0 || xs.elem().Size() == 0:
		array(base, xs.len)
	default:
		e.sharedSlice(xs, array)
	}
	e.leave()
}

// sharedSlice writes a slice in a graph, where other slices may share its array.
func (e *Enc) sharedSlice(xs anySlice, array arrayWriter) {
	size, w := xs.elem().Size(), e.windowAt(xs.first)
	extent, reach := xs.len, xs.len
	if !e.clip {
		extent = xs.cap
	}
	keeps := e.keeps(xs)
	if keeps {
		extent = xs.used()
	}
	if !e.clip || keeps || e.isPlain(xs.elem()) {
		reach = xs.cap
	}
	switch {
	case e.share.scan:
		e.looked += sharedItem
		if e.share.covered(w, uintptr(extent)*size, uintptr(reach)*size, true) {
			array(w.base, extent)
		}
	case extent == 0 && !keeps && e.share.span(w, false) == nil: // nothing else is in its room
		array(w.base, 0)
	default:
		e.window(xs, extent, array)
	}
}

// isPlain reports whether values of type t contain no pointers. The elements behind the length of a slice can be encoded only then: the first pass does not
// visit them.
func (e *Enc) isPlain(t reflect.Type) bool {
	plain, known := e.plain[t]
	if !known {
		plain = !holds(t, func(t reflect.Type) bool {
			switch t.Kind() {
			case reflect.Pointer, reflect.Interface, reflect.Slice, reflect.Map, reflect.Func:
				return true
			}
			return false
		}, nil)
		if e.plain == nil {
			e.plain = map[reflect.Type]bool{}
		}
		e.plain[t] = plain
	}
	return plain
}

// window writes a slice in a graph: the array that contains it, or a reference to that array, and then the offset,
// length and capacity of the slice. It omits these three if the slice is simply the whole array.
func (e *Enc) window(xs anySlice, extent int, array arrayWriter) {
	size, w := xs.elem().Size(), e.windowAt(xs.first)
	keeps := e.keeps(xs)
	sp := e.share.span(w, keeps)
	if sp == nil {
		e.fail("memory that was not there when the encoding began")
	}
	offset, total := int((uintptr(w.base)-sp.lo)/size), int((sp.hi-sp.lo)/size)
	spare := 0
	if keeps {
		spare = int((sp.reach - sp.hi) / size)
	}
	if e.clip || keeps {
		extent = min(xs.cap, total+spare-offset)
	}
	part := sp.isHome || offset != 0 || xs.len != total || extent != total || spare > 0
	if part {
		e.tag(tagWindow)
		e.Array(4)
	}
	switch {
	case sp.isHome:
		e.tag(tagHome)
		e.Uint(e.share.homeNumber(sp))
	case sp.number < 0:
		e.tag(tagShared)
		e.Uint(uint64(-1 - sp.number))
	default:
		if sp.met > 1 {
			sp.number = e.share.number()
			e.tag(tagShareable)
		}
		e.spareElements(spare, size)
		array(sp.base, total)
	}
	if part {
		e.Uint(uint64(offset))
		e.Uint(uint64(xs.len))
		e.Uint(uint64(extent))
	}
}

// EncPtr writes a pointer. It calls to(e, p) to write the variable that p points to. The encoding of this variable must
// not be nil or begin with a tag for sharing (28 or 29): the decoder would take these for the pointer's own.
func EncPtr[T any](e *Enc, p *T, to func(*Enc, *T)) {
	if p == nil {
		e.Nil()
		return
	}
	e.pointer(p, unsafe.Sizeof(*p), func() { to(e, p) })
}

// pointer writes p, a pointer to a variable of the given size, which the function variable writes.
func (e *Enc) pointer(p any, size uintptr, variable func()) {
	if e.constants != nil && e.constant(p) {
		return
	}
	e.enter()
	if size == 0 || e.enterShared(reflect.ValueOf(p).UnsafePointer()) {
		variable()
	}
	e.leave()
}

// EncMap writes a map. It distinguishes nil from empty. The entries are in the order of their encoded keys or, if keys may
// hold pointers, in the order of [CompareKeys].
func EncMap[K comparable, V any](e *Enc, m map[K]V, key func(*Enc, K), value func(*Enc, V)) {
	if m == nil {
		e.Nil()
		return
	}
	e.enter()
	if e.t != nil {
		e.t.walk(mapAddress(m))
	}
	if e.enterShared(mapAddress(m)) {
		switch {
		case e.scanning():
			for k, v := range m {
				key(e, k)
				value(e, v)
			}
		case mayPoint(reflect.TypeFor[K]()):
			encPairs(e, m, key, value)
		default:
			encEntries(e, m, key, value)
		}
	}
	e.leave()
}

// mayPoint reports whether values of a type can hold pointers to memory of the program.
func mayPoint(ty reflect.Type) bool {
	return holds(ty, func(ty reflect.Type) bool { return ty.Kind() == reflect.Pointer || ty.Kind() == reflect.Interface }, nil)
}

// encPairs writes a map whose keys may hold pointers, as an array: key, value, key, value … The encoding of a pointer
// depends on what was written before. So the entries are not ordered by their encoded keys, but by the values that the
// pointers point to.
func encPairs[K comparable, V any](e *Enc, m map[K]V, key func(*Enc, K), value func(*Enc, V)) {
	keys, values := make([]K, 0, len(m)), make([]V, 0, len(m))
	for k, v := range m {
		keys, values = append(keys, k), append(values, v)
	}
	sortEntries(keys, values)
	e.tag(tagPairs)
	e.Array(2 * len(m))
	for i, k := range keys {
		key(e, k)
		value(e, values[i])
	}
}

// encEntries writes a map in the order of its encoded keys.
func encEntries[K comparable, V any](e *Enc, m map[K]V, key func(*Enc, K), value func(*Enc, V)) {
	e.Map(len(m))
	keys, values := make([]encodedKey, 0, len(m)), make([]V, 0, len(m))
	aside := newEnc(e.p)
	aside.ByName = e.ByName
	aside.limit, aside.depth = e.limit, e.depth
	for k, v := range m {
		start := len(aside.buf)
		key(aside, k)
		keys, values = append(keys, encodedKey{aside.buf[start:], len(values)}), append(values, v)
	}
	sortKeys(keys, func(i, j int) int { return compareVars(&values[i], &values[j], comparison{}) })
	for _, k := range keys {
		e.bytes(k.bytes...)
		value(e, values[k.entry])
	}
}

// encodedKey is the key of a map entry.
type encodedKey struct {
	bytes []byte
	entry int // number of the entry
}

// sortKeys sorts keys by their bytes. NaN keys have the same bytes, but are different keys: compare orders their entries.
func sortKeys(keys []encodedKey, compare func(i, j int) int) {
	slices.SortFunc(keys, func(a, b encodedKey) int {
		if c := bytes.Compare(a.bytes, b.bytes); c != 0 {
			return c
		}
		return compare(a.entry, b.entry)
	})
}

// DecList reads a slice that [EncList] wrote.
func DecList[T any](d *Dec, elem func(*Dec) T) []T {
	return d.slice([]T(nil), func(keep func(any)) {
		spare := d.spare(unsafe.Sizeof(*new(T)))
		n := d.reserve(d.count(majorArray, 1), unsafe.Sizeof(*new(T)))
		all := make([]T, n+spare)
		keep(all)
		for i := range n {
			all[i] = elem(d)
		}
	}).([]T)
}

// DecVars reads a slice that [EncVars] wrote.
func DecVars[T any](d *Dec, elem func(*Dec, *T)) []T {
	return d.slice([]T(nil), func(keep func(any)) {
		start := d.i
		spare := d.spare(unsafe.Sizeof(*new(T)))
		n := d.reserve(d.count(majorArray, 1), unsafe.Sizeof(*new(T)))
		all := make([]T, n+spare)
		if d.made != nil {
			all = d.remade(start, all).([]T)
			clear(all) // filled by an earlier reading
		}
		keep(all)
		for i := range n {
			elem(d, &all[i])
		}
	}).([]T)
}

// DecArray reads the head of an array that [EncArray] wrote. all is the slice of the whole array variable. The caller must
// then read the elements into it.
func DecArray[T any](d *Dec, all []T) { d.arrayHead(len(all), func() any { return all }) }

// arrayHead does the work of [DecArray] for an array of n elements.
func (d *Dec) arrayHead(n int, all func() any) {
	if d.isTag(tagHome) {
		d.tag()
		d.ArrayOf(2)
		d.home(d.Uint(), all())
	}
	d.ArrayOf(n)
}

// Bytes reads a byte string, or nil.
func (d *Dec) Bytes() []byte {
	return d.slice([]byte(nil), func(keep func(any)) {
		if d.peek()&0xe0 == majorArray { // written as an array of bytes with a home, which the program no longer has
			all := make([]byte, d.Array())
			for i := range all {
				all[i] = DecUint[byte](d)
			}
			keep(all)
			return
		}
		spare := d.spare(1)
		n := d.count(majorBytes, 1)
		d.reserve(n, 1)
		keep(append(make([]byte, 0, n+spare), d.take(n)...)[:n+spare])
	}).([]byte)
}

// An arrayReader reads an array. It must allocate the array, and pass a slice of all of it to keep before it reads the elements, because
// these may refer to the array.
type arrayReader func(keep func(all any))

// slice reads a slice in any form that [Enc.slice] writes. The result has the type of zero, which is a nil slice.
func (d *Dec) slice(zero any, array arrayReader) any {
	if d.Nil() {
		return zero
	}
	d.enter()
	defer d.leave()
	if d.isTag(tagConstant) {
		return d.constantSlice(func() any { return d.slice(zero, array) })
	}
	if !d.isTag(tagWindow) {
		return d.wholeArray(zero, array)
	}
	d.tag()
	d.ArrayOf(4)
	var all reflect.Value
	if d.isTag(tagHome) {
		all = reflect.ValueOf(d.homeArray(zero, array))
	} else {
		all = reflect.ValueOf(d.wholeArray(zero, array))
	}
	offset, length, capacity := d.Uint(), d.Uint(), d.Uint()
	if all.IsNil() { // the array comes later
		return zero
	}
	total := uint64(all.Len())
	if offset > total || capacity > total-offset || length > capacity {
		d.fail("window %d:%d:%d of an array of %d", offset, length, capacity, total)
	}
	return all.Slice3(int(offset), int(offset+length), int(offset+capacity)).Interface()
}

// home records an array that is a variable inside another value, such as a field of type [4]int, as the slice of the whole
// array. For other fields, all is a pointer to the field. Slices and pointers refer to it by the number n; see share.go.
func (d *Dec) home(n uint64, all any) {
	if field := reflect.ValueOf(all); field.Kind() == reflect.Pointer {
		all = reflect.SliceAt(field.Type().Elem(), field.UnsafePointer(), 1).Interface()
	}
	if d.homes == nil {
		d.homes = map[uint64][]any{}
	}
	d.homes[n] = append(slices.DeleteFunc(d.homes[n], func(old any) bool { return reflect.TypeOf(old) == reflect.TypeOf(all) }), all)
	if d.runs == 3 && len(d.homeCopies) > 0 { // it may be within a copy, and have been copied alone before
		d.provisional = true
	}
}

// homeArray reads a reference to an array that is a variable inside another value, and returns this array. If the array
// comes later in the input, the first reading ends with errLater, and the second one gets zero; see the top of dec.go. If
// the program no longer has the field with the array, or has it with another type, homeArray calls the function array to read it.
func (d *Dec) homeArray(zero any, array arrayReader) (all any) {
	d.tag()
	n := d.Uint()
	for _, homes := range [...][]any{d.homes[n], d.homeCopies[n]} {
		for _, home := range homes {
			if all := convert(home, zero); all != nil {
				return all
			}
		}
	}
	start, found := d.homeAt[n]
	switch {
	case d.runs == 1:
		panic(errLater)
	case !found:
		d.fail("a slice of an array that is not there")
	case d.runs == 2:
		return zero
	}
	end := d.i
	d.i = start
	array(func(xs any) { all, d.homeCopies[n] = xs, append(d.homeCopies[n], xs) })
	d.i = end
	return all
}

// wholeArray reads an array that only slices refer to, or a reference to one. It returns a slice with the type of zero.
func (d *Dec) wholeArray(zero any, array arrayReader) (all any) {
	d.shareable(
		func(slot int) {
			array(func(xs any) { all = xs; d.define(slot, xs) })
		},
		func(old any) bool { all = convert(old, zero); return all != nil })
	return all
}

// DecPtr reads a pointer that [EncPtr] wrote. It allocates the variable before it calls fill, so that the variable may
// contain pointers to itself.
func DecPtr[T any](d *Dec, fill func(*Dec, *T)) *T {
	return d.pointer((*T)(nil), func(p any) { fill(d, p.(*T)) }).(*T)
}

// pointer reads a pointer. The result has the type of zero, which is a nil pointer.
func (d *Dec) pointer(zero any, fill func(p any)) (p any) {
	if d.Nil() {
		return zero
	}
	if d.isTag(tagConstant) {
		return d.constant(zero)
	}
	d.enter()
	d.shareable(
		func(slot int) {
			ty := reflect.TypeOf(zero).Elem()
			d.reserve(1, ty.Size())
			p = d.variable(reflect.New(ty).Interface())
			d.define(slot, p)
			fill(p)
		},
		func(old any) bool { p = convert(old, zero); return p != nil })
	d.leave()
	return p
}

// DecMap reads a map that [EncMap] wrote. Equal keys are an error.
func DecMap[K comparable, V any](d *Dec, key func(*Dec) K, value func(*Dec) V) map[K]V {
	if d.Nil() {
		return nil
	}
	d.enter()
	var m map[K]V
	d.shareable(
		func(slot int) {
			asPairs := d.isTag(tagPairs)
			n := 0
			if asPairs {
				d.tag()
				n = d.count(majorArray, 1) / 2
			} else {
				n = d.count(majorMap, 2)
			}
			d.reserve(n, unsafe.Sizeof(*new(K))+unsafe.Sizeof(*new(V)))
			m = make(map[K]V, n)
			d.define(slot, m)
			if asPairs {
				decPairs(d, m, n, key, value)
			} else {
				decEntries(d, m, n, key, value)
			}
		},
		func(old any) bool { q, ok := old.(map[K]V); m = q; return ok })
	d.leave()
	return m
}

// decPairs reads the entries that encPairs wrote.
func decPairs[K comparable, V any](d *Dec, m map[K]V, n int, key func(*Dec) K, value func(*Dec) V) {
	for range n {
		start := d.i
		k := key(d)
		if _, again := m[k]; again && !d.provisional {
			d.fail("map key at byte %d is there already", start)
		}
		m[k] = value(d)
	}
}

// decEntries reads the entries of a map, whose keys must be in order.
func decEntries[K comparable, V any](d *Dec, m map[K]V, n int, key func(*Dec) K, value func(*Dec) V) {
	var last []byte
	for i := range n {
		start := d.i
		k := key(d)
		this := d.b[start:d.i]
		if c := bytes.Compare(last, this); i > 0 && (c > 0 || c == 0 && k == k) {
			d.fail("map key at byte %d out of order", start)
		}
		last = this
		m[k] = value(d)
	}
}
