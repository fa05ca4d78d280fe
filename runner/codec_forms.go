// This file implements the forms of a Codec. They write the same bytes as the generic functions that the code of earlier releases calls.

package runner

import (
	"reflect"
	"slices"
	"strings"
	"unsafe"
)

// linkAs links the codec of a type whose memory is that of a T.
func linkAs[T any](c *Codec, enc func(*Enc, T), dec func(*Dec) T) {
	c.Put = func(e *Enc, p unsafe.Pointer) { enc(e, *(*T)(p)) }
	c.Fill = func(d *Dec, p unsafe.Pointer) { *(*T)(p) = dec(d) }
}

func linkSigned[T Integer](c *Codec) {
	c.Put = func(e *Enc, p unsafe.Pointer) { e.Int(int64(*(*T)(p))) }
	c.Fill = func(d *Dec, p unsafe.Pointer) { *(*T)(p) = T(d.Int()) }
}

func linkUnsigned[T Integer](c *Codec) {
	c.Put = func(e *Enc, p unsafe.Pointer) { e.Uint(uint64(*(*T)(p))) }
	c.Fill = func(d *Dec, p unsafe.Pointer) { *(*T)(p) = T(d.Uint()) }
}

var linkInteger = map[reflect.Kind]func(*Codec){
	reflect.Int: linkSigned[int], reflect.Int8: linkSigned[int8], reflect.Int16: linkSigned[int16], reflect.Int32: linkSigned[int32], reflect.Int64: linkSigned[int64],
	reflect.Uint: linkUnsigned[uint], reflect.Uint8: linkUnsigned[uint8], reflect.Uint16: linkUnsigned[uint16], reflect.Uint32: linkUnsigned[uint32],
	reflect.Uint64: linkUnsigned[uint64],
}

func (c *Codec) linkBasic() {
	switch kind := c.described().Kind(); kind {
	case reflect.Bool:
		linkAs(c, (*Enc).Bool, (*Dec).Bool)
	case reflect.String:
		linkAs(c, (*Enc).String, (*Dec).String)
	case reflect.Float32:
		linkAs(c, (*Enc).Float32, (*Dec).Float32)
	case reflect.Float64:
		linkAs(c, (*Enc).Float, (*Dec).Float)
	case reflect.Complex64:
		linkAs(c, func(e *Enc, x complex64) { e.Complex(complex128(x)) }, func(d *Dec) complex64 { return complex64(d.Complex()) })
	case reflect.Complex128:
		linkAs(c, (*Enc).Complex, (*Dec).Complex)
	default:
		linkInteger[kind](c)
	}
}

func (c *Codec) linkInterface() {
	t := c.described()
	if t.Kind() == reflect.Struct {
		t = t.Field(0).Type
	}
	if t.NumMethod() == 0 {
		linkAs(c, (*Enc).Any, (*Dec).Any)
		return
	}
	if t == reflect.TypeFor[error]() {
		linkAs(c, func(e *Enc, err error) { e.Any(err) }, DecFace[error])
		return
	}
	pointer := nilPointerTo(t)
	c.Put = func(e *Enc, p unsafe.Pointer) { e.Any(reflect.ValueOf(typed(pointer, p)).Elem().Interface()) }
	c.Fill = func(d *Dec, p unsafe.Pointer) { d.assign(typed(pointer, p), d.Any()) }
}

// assign stores v in the variable that to points to. It fails if the types do not fit, as they may not if an earlier version of the program has stored v.
func (d *Dec) assign(to, v any) {
	switch place := reflect.ValueOf(to).Elem(); {
	case v == nil:
		place.SetZero()
	case reflect.TypeOf(v).AssignableTo(place.Type()):
		place.Set(reflect.ValueOf(v))
	default:
		d.fail("a value of type %T where one of type %s is wanted", v, place.Type())
	}
}

// sliceHeader is the memory of any slice.
type sliceHeader struct {
	base     unsafe.Pointer
	len, cap int
}

// putEach writes the n variables of the given size that begin at base.
func (c *Codec) putEach(e *Enc, base unsafe.Pointer, n int, size uintptr) {
	for i := range uintptr(n) {
		c.Put(e, unsafe.Add(base, i*size))
	}
}

func (c *Codec) fillEach(d *Dec, base unsafe.Pointer, n int, size uintptr) {
	for i := range uintptr(n) {
		c.Fill(d, unsafe.Add(base, i*size))
	}
}

// linkList links the codec of a slice. vars says that other values may point into the elements.
func (c *Codec) linkList(elem *Codec, vars bool) {
	t := c.described()
	if t.Name() != "" {
		t = reflect.SliceOf(t.Elem())
	}
	first, size, zero := nilPointerTo(t.Elem()), t.Elem().Size(), reflect.Zero(t).Interface()
	c.Put = func(e *Enc, p unsafe.Pointer) {
		xs := (*sliceHeader)(p)
		e.slice(anySlice{typed(first, xs.base), xs.len, xs.cap}, func(base unsafe.Pointer, n int) {
			e.Array(n)
			elem.putEach(e, base, n, size)
		})
	}
	c.Fill = func(d *Dec, p unsafe.Pointer) {
		d.assign(typed(c.Type, p), d.slice(zero, func(keep func(any)) {
			start := d.i
			spare := d.spare(size)
			n := d.reserve(d.count(majorArray, 1), size)
			all := reflect.MakeSlice(t, n+spare, n+spare)
			if vars && d.made != nil {
				all = reflect.ValueOf(d.remade(start, all.Interface()))
				all.Clear() // filled by an earlier reading
			}
			keep(all.Interface())
			elem.fillEach(d, all.UnsafePointer(), n, size)
		}))
	}
}

func (c *Codec) linkArray(elem *Codec, sliced bool) {
	t, n := c.described().Elem(), c.described().Len()
	first, size := nilPointerTo(t), t.Size()
	c.Put = func(e *Enc, p unsafe.Pointer) {
		if total := uintptr(n) * size; sliced && e.Graph && total > 0 {
			e.home(e.windowAt(typed(first, p)), total, tagHome)
		}
		e.Array(n)
		elem.putEach(e, p, n, size)
	}
	c.Fill = func(d *Dec, p unsafe.Pointer) {
		d.arrayHead(n, func() any { return reflect.SliceAt(t, p, n).Interface() })
		elem.fillEach(d, p, n, size)
	}
}

func (c *Codec) linkBox(elem *Codec, host bool) {
	c.Put = func(e *Enc, p unsafe.Pointer) {
		e.Array(1)
		elem.Put(e, p)
	}
	c.Fill = func(d *Dec, p unsafe.Pointer) {
		if host {
			d.Boxed()
		} else {
			d.ArrayOf(1)
		}
		elem.Fill(d, p)
	}
}

// linkPointer links the codec of a pointer. list, unless nil, is that of the slices which stand for pointers into other values; see inner.go.
func (c *Codec) linkPointer(elem, list *Codec, inner, inherited bool) {
	t := c.described().Elem()
	zero, size, n := nilPointerTo(t), t.Size(), 1
	toArray := strings.HasPrefix(elem.Form, "array") || strings.HasPrefix(elem.Form, "sliced")
	if toArray {
		n = t.Len()
	}
	c.Put = func(e *Enc, p unsafe.Pointer) {
		to := *(*unsafe.Pointer)(p)
		variable := func() { elem.Put(e, to) }
		slice := func() { list.Put(e, unsafe.Pointer(&sliceHeader{to, n, n})) }
		switch {
		case to == nil:
			e.Nil()
		case inner && toArray:
			e.tag(tagInner)
			slice()
		case inner, inherited && e.inherited:
			e.inner(typed(zero, to), size, variable, slice)
		default:
			e.pointer(typed(zero, to), size, variable)
		}
	}
	c.Fill = func(d *Dec, p unsafe.Pointer) {
		if d.isPlainVariable() {
			*(*unsafe.Pointer)(p) = d.plainVariable(t, elem)
			return
		}
		if list == nil || !d.isTag(tagInner) {
			d.assign(typed(c.Type, p), d.pointer(zero, func(to any) { elem.Fill(d, reflect.ValueOf(to).UnsafePointer()) }))
			return
		}
		if inherited {
			d.p.inherited.Store(true)
		}
		var all sliceHeader
		d.tag()
		list.Fill(d, unsafe.Pointer(&all))
		d.checkInner(all.len, n, all.base == nil)
		*(*unsafe.Pointer)(p) = all.base
	}
}

func (c *Codec) linkNamed(fields []codedField) {
	var renamed []string
	for _, f := range fields {
		if f.was != "" {
			renamed = append(renamed, f.was, f.name)
		}
	}
	c.Put = func(e *Enc, p unsafe.Pointer) {
		e.Map(len(fields))
		for i := range fields {
			e.String(fields[i].name)
			fields[i].put(e, p)
		}
	}
	c.Fill = func(d *Dec, p unsafe.Pointer) {
		for i := range d.Map() {
			name := d.Field(typed(c.Type, p), renamed...)
			if i >= len(fields) || fields[i].name != name { // another version has stored it
				i = slices.IndexFunc(fields, func(f codedField) bool { return f.name == name || f.was == name })
			}
			if i < 0 {
				d.Skip()
			} else {
				fields[i].fill(d, p)
			}
		}
	}
}

// linkOrdered links the codec of a struct that is written as an array. named, unless nil, is its codec in stored processes.
func (c *Codec) linkOrdered(named *Codec, fields []codedField) {
	released := slices.IndexFunc(fields, func(f codedField) bool { return f.added })
	c.Put = func(e *Enc, p unsafe.Pointer) {
		if named != nil && e.ByName {
			named.Put(e, p)
			return
		}
		e.Array(len(fields))
		for i := range fields {
			fields[i].put(e, p)
		}
	}
	c.Fill = func(d *Dec, p unsafe.Pointer) {
		if named != nil && d.AtMap() {
			named.Fill(d, p)
			return
		}
		stored := fields
		if short := d.ArrayOfEither(released, len(fields)); short {
			stored = fields[:released]
		}
		for i := range stored {
			if stored[i].home && d.isTag(tagField) {
				d.home(d.field(), stored[i].in(p))
			}
			stored[i].fill(d, p)
		}
	}
}
