// This file encodes and decodes pointers into other values, such as &rooms[2] or &order.total.
//
// Such a pointer is written as the slice of one element that begins where it points. So it is one more slice of the array
// that contains the element. If it points to a field, the field is an array of one element with a home; see share.go.

package runner

import (
	"reflect"
	"unsafe"
)

// EncInner is like [EncPtr], but p may point to an element of a slice or array, or to a field whose encoding begins with
// [EncField]. The function list writes a slice. All pointers to variables of type T must be written by EncInner.
func EncInner[T any](e *Enc, p *T, to func(*Enc, *T), list func(*Enc, []T)) {
	if p == nil {
		e.Nil()
		return
	}
	e.inner(p, unsafe.Sizeof(*p), func() { to(e, p) }, func() { list(e, unsafe.Slice(p, 1)) })
}

// inner is like [Enc.pointer] for [EncInner]. The function slice writes the slice that stands for p.
func (e *Enc) inner(p any, size uintptr, variable, slice func()) {
	if !e.Graph || size == 0 {
		e.pointer(p, size, variable)
		return
	} else if e.constants != nil && e.constant(p) {
		return
	} else if w := e.windowAt(p); e.share.scan {
		e.enter()
		e.looked += sharedItem
		if e.share.covered(w, size, size, false) {
			variable()
		}
		e.leave()
		return
	} else if sp := e.share.span(w, false); sp == nil {
		e.fail("memory that was not there when the encoding began")
	} else if !sp.isHome && !sp.list {
		e.enter()
		encAlone(e, sp, variable)
		e.leave()
		return
	}
	e.tag(tagInner)
	slice()
}

// encAlone writes a pointer to a variable that is not a part of another value. The encoding is that of [EncPtr].
func encAlone(e *Enc, sp *span, variable func()) {
	if sp.number < 0 {
		e.tag(tagShared)
		e.Uint(uint64(-1 - sp.number))
		return
	}
	if sp.met > 1 {
		sp.number = e.share.number()
		e.tag(tagShareable)
	}
	variable()
}

// DecInner reads a pointer that [EncInner] or [EncPtr] wrote.
func DecInner[T any](d *Dec, fill func(*Dec, *T), list func(*Dec) []T) *T {
	if !d.isTag(tagInner) {
		return DecPtr(d, fill)
	}
	if all := decInner(d, 1, list); all != nil {
		return &all[0]
	}
	return nil
}

// DecInherited is like [DecInner], for a type into whose variables only an earlier version of the program can have taken pointers.
func DecInherited[T any](d *Dec, fill func(*Dec, *T), list func(*Dec) []T) *T {
	if d.isTag(tagInner) {
		d.p.inherited.Store(true)
	}
	return DecInner(d, fill, list)
}

// Inherited reports whether [DecInherited] had read a pointer into another value when the encoding began. Until then, no such pointer is in memory, so
// [EncPtr] writes the same bytes for these types as [EncInner] and [EncField], and is several times as fast.
func (e *Enc) Inherited() bool { return e.inherited }

// EncInnerArray writes a pointer to an array as a slice of the whole array. The array may be a field, an element, or a part
// of the array behind a slice.
func EncInnerArray[T any](e *Enc, all []T, list func(*Enc, []T)) {
	e.tag(tagInner)
	list(e, all)
}

// DecInnerArray reads a pointer to an array of n elements that [EncInnerArray] wrote, and returns the slice of the array. It
// returns false if the pointer was written by [EncPtr].
func DecInnerArray[T any](d *Dec, n int, list func(*Dec) []T) ([]T, bool) {
	if !d.isTag(tagInner) {
		return nil, false
	}
	return decInner(d, n, list), true
}

// decInner reads a slice of n elements. It returns nil if the array comes later in the input; see the top of dec.go.
func decInner[T any](d *Dec, n int, list func(*Dec) []T) []T {
	d.tag()
	all := list(d)
	d.checkInner(len(all), n, all == nil)
	return all
}

// checkInner fails unless the slice that stands for a pointer has the wanted length, or its array comes later.
func (d *Dec) checkInner(length, want int, isNil bool) {
	if length != want && (!isNil || d.runs != 2) {
		d.fail("a pointer to %d elements, not %d", length, want)
	}
}

// EncField must be called before the value of a field is written if the program takes the field's address. It writes
// nothing unless a pointer to the field is part of the encoding.
func EncField[T any](e *Enc, p *T) {
	if size := unsafe.Sizeof(*p); e.Graph && size > 0 {
		e.home(e.windowAt(p), size, tagField)
	}
}

// home records in the first pass that the memory from w on, of size bytes, is a variable within another value. In the second
// pass it writes the tag and the number of the variable, if a slice or a pointer refers to it.
func (e *Enc) home(w window, size uintptr, tag uint64) {
	if e.share.scan {
		lo := uintptr(w.base)
		e.share.spans = append(e.share.spans, span{window: w, lo: lo, hi: lo + size, reach: lo + size, isHome: true})
		return
	}
	if sp := e.share.span(w, false); sp != nil && sp.met > 0 {
		e.tag(tag)
		e.Array(2)
		e.Uint(e.share.homeNumber(sp))
		if tag == tagField {
			e.Array(1)
			e.pointedTo = len(e.buf)
		}
	}
}

// DecField reads what [EncField] wrote before the value of the field at p.
func DecField[T any](d *Dec, p *T) {
	if d.isTag(tagField) {
		d.home(d.field(), p)
	}
}

// field reads the number of a field that is a home.
func (d *Dec) field() uint64 {
	d.tag()
	d.ArrayOf(2)
	n := d.Uint()
	d.ArrayOf(1)
	return n
}

// Field reads the name of a field of the struct that v points to, and what [EncField] wrote after it. In a state, any field
// may have been written by an earlier program that took its address. renamed holds pairs of an earlier and the present name
// of a field.
func (d *Dec) Field(v any, renamed ...string) string {
	name := d.fieldName()
	d.name = name
	if name == "" {
		d.had(0)
		d.fail("a field without a name")
	}
	if d.unknown != nil {
		d.noteUnknown(v, renamed)
	}
	if d.i >= len(d.b) || d.b[d.i] != majorTag|26 || !d.isTag(tagField) {
		return name
	}
	now := name
	for i := 0; i < len(renamed); i += 2 {
		if renamed[i] == name {
			now = renamed[i+1]
		}
	}
	x := reflect.ValueOf(v).Elem()
	if f, ok := x.Type().FieldByName(now); ok && len(f.Index) == 1 {
		p := reflect.NewAt(f.Type, x.Field(f.Index[0]).Addr().UnsafePointer())
		d.home(d.field(), p.Interface())
	}
	return name
}
