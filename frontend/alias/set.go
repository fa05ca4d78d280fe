// This file defines sets of pointers and sets of objects. Both have numbers that are assigned in order of creation. So unions
// are fast, and iteration has a defined order.

package alias

import (
	"iter"
	"slices"

	"golang.org/x/tools/container/intsets"
)

// A pointer refers to a place inside an object. See object.go for the form of paths.
type pointer struct {
	o     *object
	path  string
	short bool // a slice that was cut below the length of its array: appending to it overwrites elements
	mem   bool // was loaded from memory; false if it only passed through variables, parameters and results
}

// part returns a pointer to a part of the place that p refers to. path leads from that place to the part.
func (p pointer) part(path string) pointer { return pointer{o: p.o, path: p.path + path, mem: p.mem} }

// A numbering assigns numbers to the pointers of one analysis, in order of creation. Two pointers that differ only in the
// mem flag have the numbers n and n+1: n is even and stands for the pointer without the flag.
type numbering struct {
	list []pointer
	*meter
	reader site // the operation that is being applied, or zero
}

// number returns the number of p, and assigns one if p is new.
func (n *numbering) number(p pointer) int32 {
	var mem int32
	if p.mem {
		p.mem, mem = false, 1
	}
	for _, k := range p.o.numbers {
		if n.list[k] == p {
			return k | mem
		}
	}
	k, loaded := int32(len(n.list)), p
	loaded.mem = true
	n.list, p.o.numbers = append(n.list, p, loaded), append(p.o.numbers, k)
	return k | mem
}

// A set is a set of pointers. A nil *set is empty; nothing may be added to it.
type set struct {
	in      *numbering
	numbers []int32 // sorted
}

// one returns a set that contains only p.
func one(p pointer) *set { return &set{p.o.in, []int32{p.o.in.number(p)}} }

// put adds a pointer and reports whether it is new.
func (s *set) put(p pointer) (changed bool) {
	s.in = p.o.in
	s.in.spend(1)
	k := s.in.number(p)
	i, found := slices.BinarySearch(s.numbers, k)
	if !found {
		s.numbers = slices.Insert(s.numbers, i, k)
	}
	return !found
}

// add adds all pointers of t and reports whether any is new.
func (s *set) add(t *set) (changed bool) {
	if t.empty() {
		return false
	}
	s.in = t.in
	s.in.spend(len(t.numbers))
	missing, rest := make([]int32, 0, small), s.numbers
	for _, k := range t.numbers {
		if len(rest) > 0 && rest[0] < k {
			i, _ := slices.BinarySearch(rest, k)
			rest = rest[i:]
		}
		if len(rest) > 0 && rest[0] == k {
			rest = rest[1:]
		} else {
			missing = append(missing, k)
		}
	}
	old := len(s.numbers) - 1
	s.numbers = append(s.numbers, missing...)
	for i, k := range slices.Backward(missing) { // merge from the end
		for ; old >= 0 && s.numbers[old] > k; old-- {
			s.numbers[old+i+1] = s.numbers[old]
		}
		s.numbers[old+i+1] = k
	}
	return len(missing) > 0
}

// small is a number of pointers that few sets exceed.
const small = 16

func (s *set) empty() bool { return s == nil || len(s.numbers) == 0 }

// all returns an iterator over the pointers, in the order of their numbers. It does not visit pointers that are added
// during the iteration.
func (s *set) all() iter.Seq[pointer] {
	return func(yield func(pointer) bool) {
		if s.empty() {
			return
		}
		s.in.spend(len(s.numbers))
		for _, k := range append(make([]int32, 0, small), s.numbers...) {
			if !yield(s.in.list[k]) {
				return
			}
		}
	}
}

// filter returns the pointers of s for which keep is true.
func (s *set) filter(keep func(pointer) bool) *set {
	out := &set{}
	for p := range s.all() {
		if keep(p) {
			out.put(p)
		}
	}
	return out
}

// fromMemory returns a copy of s in which all pointers are marked as loaded from memory.
func fromMemory(s *set) *set { return s.withMark(1) }

// throughLocals returns a copy of s in which no pointer is marked as loaded from memory.
func throughLocals(s *set) *set { return s.withMark(0) }

func (s *set) withMark(mem int32) *set {
	if s.empty() {
		return nil
	}
	numbers := make([]int32, len(s.numbers))
	for i, k := range s.numbers {
		numbers[i] = k&^1 | mem
	}
	return &set{s.in, slices.Compact(numbers)}
}

// An objects value is a set of objects. A nil *objects is empty.
type objects struct {
	a    *analysis
	bits intsets.Sparse
}

// objectsOf returns the objects that the pointers of s refer to.
func (a *analysis) objectsOf(s *set) *objects {
	out := &objects{a: a}
	for p := range s.all() {
		out.put(p.o)
	}
	return out
}

func (s *objects) put(o *object) { s.bits.Insert(o.id) }

func (s *objects) add(t *objects) { s.bits.UnionWith(&t.bits) }

// where returns the objects of s for which keep is true.
func (s *objects) where(keep func(*object) bool) *objects {
	out := &objects{a: s.a}
	for o := range s.all() {
		if keep(o) {
			out.put(o)
		}
	}
	return out
}

func (s *objects) has(o *object) bool { return s != nil && s.bits.Has(o.id) }

// all returns an iterator over the objects, in order of creation.
func (s *objects) all() iter.Seq[*object] {
	return func(yield func(*object) bool) {
		if s == nil {
			return
		}
		ids := s.bits.AppendTo(nil)
		s.a.numbering.spend(len(ids))
		for _, id := range ids {
			if !yield(s.a.objects[id]) {
				return
			}
		}
	}
}

// meets reports whether two sets have an object in common.
func (s *objects) meets(t *objects) bool {
	if s == nil || t == nil {
		return false
	}
	s.a.numbering.spend(1)
	return s.bits.Intersects(&t.bits)
}
