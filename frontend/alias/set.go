// This file defines sets of pointers and sets of objects. Both are bit sets over numbers that are assigned in order of
// creation. So unions are fast, and iteration has a defined order.

package alias

import (
	"iter"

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
// mem flag have the numbers n and n+1: n is even and stands for the pointer without the flag. A numbering also counts the
// work of the analysis.
type numbering struct {
	numbers map[pointer]int
	list    []pointer
	work    int // in units: roughly one for each pointer visited, and one for each machine word of a set that is added to another
	limit   int // of work
}

// exhausted is the value that spend panics with; [analysis.attempt] recovers it.
type exhausted struct{}

// spend adds units to the work done. If the sum exceeds the limit, it ends the attempt with a panic.
func (n *numbering) spend(units int) {
	n.work += units
	if n.work > n.limit {
		panic(exhausted{})
	}
}

// number returns the number of p, and assigns one if p is new.
func (n *numbering) number(p pointer) int {
	mem := 0
	if p.mem {
		p.mem, mem = false, 1
	}
	k, ok := n.numbers[p]
	if !ok {
		k = len(n.list)
		out := p
		out.mem = true
		n.list = append(n.list, p, out)
		n.numbers[p] = k
	}
	return k | mem
}

// A set is a set of pointers. A nil *set is empty; nothing may be added to it.
type set struct {
	in   *numbering
	bits intsets.Sparse
}

// one returns a set that contains only p.
func one(p pointer) *set {
	s := &set{}
	s.put(p)
	return s
}

// put adds a pointer and reports whether it is new.
func (s *set) put(p pointer) (changed bool) {
	s.in = p.o.in
	return s.insert(s.in.number(p))
}

func (s *set) insert(number int) (changed bool) {
	s.in.spend(1)
	if s.bits.Insert(number) {
		s.in.spend(memoryUnits)
		return true
	}
	return false
}

// memoryUnits is the number of units that are added to the work for each new pointer in a set. The limit of work thereby
// also limits the memory of the analysis, which keeps all sets until it ends.
const memoryUnits = 4

// add adds all pointers of t and reports whether any is new.
func (s *set) add(t *set) (changed bool) {
	if t.empty() {
		return false
	}
	s.in = t.in
	n := t.bits.Len()
	s.in.spend(1 + n/wordBits)
	old := s.bits.Len()
	if !s.bits.UnionWith(&t.bits) {
		return false
	}
	s.in.spend(memoryUnits * (s.bits.Len() - old))
	return true
}

const wordBits = 64

func (s *set) remove(p pointer) {
	if !s.empty() {
		s.bits.Remove(s.in.number(p))
	}
}

func (s *set) empty() bool { return s == nil || s.bits.IsEmpty() }

// numbers returns the numbers of the pointers, in increasing order.
func (s *set) numbers() []int {
	if s.empty() {
		return nil
	}
	all := s.bits.AppendTo(make([]int, 0, s.bits.Len()))
	s.in.spend(len(all))
	return all
}

// all returns an iterator over the pointers, in the order of their numbers. It does not visit pointers that are added
// during the iteration.
func (s *set) all() iter.Seq[pointer] {
	return func(yield func(pointer) bool) {
		for _, k := range s.numbers() {
			if !yield(s.in.list[k]) {
				return
			}
		}
	}
}

// fromMemory returns a copy of s in which all pointers are marked as loaded from memory.
func fromMemory(s *set) *set {
	if s.empty() {
		return nil
	}
	r := &set{in: s.in}
	for _, k := range s.numbers() {
		r.insert(k | 1)
	}
	return r
}

// throughLocals returns a copy of s in which no pointer is marked as loaded from memory.
func throughLocals(s *set) *set {
	r := &set{in: s.in}
	for _, k := range s.numbers() {
		r.insert(k &^ 1)
	}
	return r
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
