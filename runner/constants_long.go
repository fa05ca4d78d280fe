// This file computes the names of the elements of long lists of numbers on demand. Storing those
// names in the maps of [places] would take hundreds of bytes for each byte of an embedded file.
// Both ways must give the same names, because stored processes contain the names.

package runner

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"unsafe"
)

const longListFrom = 1 << 14 // the number of elements from which a list is long

// A longList is a long slice of numbers or bools in the memory of package variables.
type longList struct {
	name     string
	all      reflect.Value
	byDigest func() map[uint64][]uint32 // computed when something first points into the list
}

func newLongList(name string, v reflect.Value) longList {
	index := func() map[uint64][]uint32 { return indexesByDigest(v) }
	return longList{name, v.Slice(0, v.Len()), sync.OnceValue(index)}
}

func isLongList(v reflect.Value) bool {
	return v.Len() >= longListFrom && v.Type().Elem().Kind() <= reflect.Float64 && v.Index(0).CanAddr()
}

// nameOf returns a name of the place at the given address, or "".
func (p *places) nameOf(at unsafe.Pointer) string {
	if name := p.names[at]; name != "" {
		return name
	}
	for _, l := range p.long {
		i := (uintptr(at) - l.all.Pointer()) / l.all.Type().Elem().Size() // huge if at lies before l
		if i < uintptr(l.all.Len()) {
			return l.nameOf(int(i))
		}
	}
	return ""
}

// find returns the place with the given name, in the form of p.named.
func (p *places) find(name string) (reflect.Value, bool) {
	if v, ok := p.named[name]; ok {
		return v, true
	}
	for _, l := range p.long {
		if i := l.indexOf(name); i >= 0 {
			return l.all.Slice(i, l.all.Len()), true
		}
	}
	return reflect.Value{}, false
}

func (l longList) nameOf(i int) string {
	sum := digest(l.all.Index(i))
	before, _ := slices.BinarySearch(l.byDigest()[sum], uint32(i))
	return l.name + fmt.Sprintf(elementName, sum, before+1)
}

// indexOf returns the index of the element with the given name, or -1.
func (l longList) indexOf(name string) int {
	element, isInside := strings.CutPrefix(name, l.name)
	if !isInside {
		return -1
	}
	var sum uint64
	var count int
	_, err := fmt.Sscanf(element, elementName+"\n", &sum, &count)
	if err != nil || count < 1 || count > len(l.byDigest()[sum]) {
		return -1
	}
	return int(l.byDigest()[sum][count-1])
}

// indexesByDigest returns the ascending indexes of the elements with each digest.
func indexesByDigest(list reflect.Value) map[uint64][]uint32 {
	sum := digest
	if list.Type().Elem().Kind() == reflect.Uint8 {
		// There are only 256 different bytes, and computing a digest is slow, so use a table.
		var sums [256]uint64
		for b := range sums {
			sums[b] = digest(reflect.ValueOf(byte(b)))
		}
		sum = func(v reflect.Value) uint64 { return sums[v.Uint()] }
	}
	indexes := map[uint64][]uint32{}
	for i := range list.Len() {
		d := sum(list.Index(i))
		indexes[d] = append(indexes[d], uint32(i))
	}
	return indexes
}
