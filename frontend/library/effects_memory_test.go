// This file finds the memory that values reach, and whether it has changed.

package library

import (
	"fmt"
	"reflect"
	"slices"
	"unsafe"
)

// A region says how a value leads to a block. The effects of the table make the same distinction.
type region int

const (
	inValue region = iota // not a block, but the value itself
	direct                // what the value points to
	deep                  // what other blocks point to
	spare                 // behind the length of the value, a slice
)

// A block is a piece of memory: a variable, the elements of a slice, or a map.
type block struct {
	at      unsafe.Pointer
	size    uintptr
	entries reflect.Value // valid for a map
	region  region
	hidden  bool   // it is behind an unexported field
	before  string // its contents when it was found
}

func (b block) contents() string {
	if b.entries.IsValid() {
		return fmt.Sprint(b.entries) // ordered, and with the addresses of pointers
	}
	return string(unsafe.Slice((*byte)(b.at), b.size))
}

func (b block) overlaps(c block) bool {
	return uintptr(b.at) < uintptr(c.at)+c.size && uintptr(c.at) < uintptr(b.at)+b.size
}

// isPermuted reports whether b has the same elements as before, in any order. size is that of an element.
func (b block) isPermuted(size uintptr) bool {
	sorted := func(s string) [][]byte {
		return slices.SortedFunc(slices.Chunk([]byte(s), int(size)), slices.Compare)
	}
	return slices.EqualFunc(sorted(b.before), sorted(b.contents()), slices.Equal)
}

// immutable has the types of the library whose memory nothing changes, so that it does not matter who shares it. Strings are such, too.
var immutable = []string{"*time.Location", "*reflect.rtype", "*netip.addrDetail", "slog.stringptr", "slog.timeLocation", "*jsonopts.Struct"}

// A walker collects blocks.
//
// What a value of the library keeps in unexported fields, such as the digits of a number, counts as a part of that value, unless the program
// has given it that memory, as to bytes.NewBuffer.
type walker struct {
	given  map[unsafe.Pointer]bool
	blocks []block
}

// walk adds the blocks that v reaches. v is in the region from. hidden tells whether it is behind an unexported field.
func (w *walker) walk(v reflect.Value, from region, hidden bool) {
	switch v.Kind() {
	case reflect.Interface:
		w.walk(v.Elem(), from, hidden)
	case reflect.Struct:
		for i := range v.NumField() {
			w.walk(v.Field(i), from, hidden || !v.Type().Field(i).IsExported())
		}
	case reflect.Array:
		w.elements(v, from, hidden)
	case reflect.Pointer, reflect.Slice, reflect.Map:
		if v.IsNil() || slices.Contains(immutable, v.Type().String()) {
			return
		}
		to := min(from+1, deep)
		if hidden = hidden && !w.given[v.UnsafePointer()]; hidden {
			to = max(from, direct)
		}
		w.follow(v, to, hidden)
	}
}

// follow adds the block that the pointer, slice or map v points to, and what that reaches.
func (w *walker) follow(v reflect.Value, to region, hidden bool) {
	at, size := v.UnsafePointer(), v.Type().Elem().Size()
	switch v.Kind() {
	case reflect.Pointer:
		if w.add(block{at: at, size: size, region: to, hidden: hidden}) {
			w.walk(v.Elem(), to, hidden)
		}
	case reflect.Map:
		if w.add(block{at: at, size: 1, entries: v, region: to, hidden: hidden}) {
			for entry := v.MapRange(); entry.Next(); {
				w.walk(entry.Key(), to, hidden)
				w.walk(entry.Value(), to, hidden)
			}
		}
	case reflect.Slice:
		if v.Len() < v.Cap() {
			rest := block{at: unsafe.Add(at, uintptr(v.Len())*size), size: uintptr(v.Cap()-v.Len()) * size, region: to, hidden: hidden}
			if to == direct && !hidden {
				rest.region = spare
			}
			w.add(rest)
		}
		if w.add(block{at: at, size: uintptr(v.Len()) * size, region: to, hidden: hidden}) {
			w.elements(v, to, hidden)
		}
	}
}

func (w *walker) elements(v reflect.Value, in region, hidden bool) {
	if v.Type().Elem().Kind() > reflect.Complex128 { // no number
		for i := range v.Len() {
			w.walk(v.Index(i), in, hidden)
		}
	}
}

// add adds a block, and reports whether it is new.
func (w *walker) add(b block) bool {
	if b.size == 0 || slices.ContainsFunc(w.blocks, func(c block) bool { return c.at == b.at && c.size == b.size }) {
		return false
	}
	b.before = b.contents()
	w.blocks = append(w.blocks, b)
	return true
}
