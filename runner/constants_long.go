// This file names the elements of long lists of numbers on demand. The maps of [places] would take
// hundreds of bytes for each byte of an embedded file. The names are the same either way, because
// stored processes have them.

package runner

import (
	"fmt"
	"math"
	"reflect"
	"strings"
	"unsafe"
)

const longListFrom = 1 << 14 // elements

// A longList is a long slice of numbers or bools in the memory of package variables.
type longList struct {
	name string
	all  reflect.Value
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
	wanted, count := l.bits(i), 1
	for j := range i {
		if l.bits(j) == wanted {
			count++
		}
	}
	return l.name + fmt.Sprintf(elementName, digest(l.all.Index(i)), count)
}

// indexOf returns the index of the element with the given name, or -1.
func (l longList) indexOf(name string) int {
	var sum uint64
	var count int
	element, isInside := strings.CutPrefix(name, l.name)
	_, err := fmt.Sscanf(element, elementName+"\n", &sum, &count)
	if !isInside || err != nil {
		return -1
	}
	first := l.firstWith(sum)
	if first < 0 {
		return -1
	}
	wanted := l.bits(first)
	for i := first; i < l.all.Len(); i++ {
		if l.bits(i) == wanted {
			count--
		}
		if count == 0 {
			return i
		}
	}
	return -1
}

// firstWith returns the index of the first element with the given digest, or -1.
func (l longList) firstWith(sum uint64) int {
	var tried [256]bool // small numbers recur, and a digest is slow
	for i := range l.all.Len() {
		if bits := l.bits(i); bits < uint64(len(tried)) {
			if tried[bits] {
				continue
			}
			tried[bits] = true
		}
		if digest(l.all.Index(i)) == sum {
			return i
		}
	}
	return -1
}

// bits returns a number that is equal for elements with equal digests.
func (l longList) bits(i int) uint64 {
	switch v := l.all.Index(i); {
	case v.CanUint():
		return v.Uint()
	case v.CanInt():
		return uint64(v.Int())
	case v.IsZero():
		return 0
	case v.CanFloat() && !math.IsNaN(v.Float()):
		return math.Float64bits(v.Float())
	}
	return math.MaxUint64 // true, or any NaN
}
