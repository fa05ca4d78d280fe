// This file computes liveness: which values a function may still use after an operation, and whether a pointer may refer to the
// same concrete object at two points of a function.

package alias

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/tools/container/intsets"
)

// liveAfter returns the values that may be used after an operation.
func (f *form) liveAfter(o *op) map[*value]bool {
	if f.live == nil {
		f.computeLive()
	}
	return f.live[o]
}

// computeLive sets f.live by the usual backward data-flow analysis.
func (f *form) computeLive() {
	// Assign f.live only at the end, so that f keeps no partial result if the budget runs out.
	live := map[*op]map[*value]bool{}
	in := make([]map[*value]bool, len(f.blocks))
	for i := range in {
		in[i] = map[*value]bool{}
	}
	for changed := true; changed; {
		changed = false
		for i := len(f.blocks) - 1; i >= 0; i-- {
			now := f.backward(f.blocks[i], in, nil)
			if len(now) != len(in[i]) {
				in[i], changed = now, true
			}
		}
	}
	for _, k := range f.blocks {
		f.backward(k, in, live)
	}
	f.live = live
}

// backward returns the values that are live at the beginning of the block k. in contains, for each block, the values that
// are known to be live at its beginning. If record is not nil, backward also stores in it the values that are live after
// each operation of k.
func (f *form) backward(k *block, in []map[*value]bool, record map[*op]map[*value]bool) map[*value]bool {
	live := map[*value]bool{}
	for _, s := range k.succs {
		maps.Copy(live, in[s.index])
		for i, p := range s.preds {
			if p != k {
				continue
			}
			for _, o := range s.ops {
				if o.kind == opPhi && i < len(o.args) && o.args[i] != nil {
					live[o.args[i]] = true
				}
			}
		}
	}
	for i := len(k.ops) - 1; i >= 0; i-- {
		o := k.ops[i]
		if record != nil {
			f.in.spend(len(live))
			after := maps.Clone(live)
			if k.unwind != nil {
				maps.Copy(after, in[k.unwind.index])
			}
			for _, v := range append([]*value{o.dst}, o.dsts...) { // nobody uses its results before it ends
				delete(after, v)
			}
			record[o] = after
		}
		delete(live, o.dst)
		for _, v := range o.dsts {
			delete(live, v)
		}
		if o.kind == opPhi {
			continue
		}
		for _, v := range o.args {
			if v != nil {
				live[v] = true
			}
		}
		if o.recv != nil {
			live[o.recv] = true
		}
	}
	return live
}

// liveObjects returns the objects that a frame can still reach after an operation.
func (f *facts) liveObjects(in *instance, o *op) *objects {
	return cached(f.liveAt, site{in, o}, func() *objects {
		roots := &set{}
		for v := range in.f.liveAfter(o) {
			roots.add(f.a.all(in, v))
		}
		return cached(f.reaches, fmt.Sprint(roots.numbers), func() *objects { return f.a.objectsOf(reach(roots)) })
	})
}

// A way is the set of all paths through a function that begin after the operation from and do not pass the operation def.
type way struct {
	from, def *op
}

// entered returns the indexes of the blocks that a path in w may enter.
func (f *form) entered(w way) *intsets.Sparse {
	if known := f.ways[w]; known != nil {
		return known
	}
	out := &intsets.Sparse{}
	var enter func(k *block)
	enter = func(k *block) {
		for _, s := range k.succs {
			if out.Insert(s.index) && !holds(s, w.def) {
				enter(s)
			}
		}
	}
	if !behind(w.def, w.from) {
		enter(w.from.block)
	}
	f.in.spend(1 + out.Len())
	f.ways[w] = out
	return out
}

// holds reports whether o is an operation of block k.
func holds(k *block, o *op) bool { return o != nil && o.block == k }

// behind reports whether b comes after a in the same block.
func behind(b, a *op) bool { return b != nil && b.block == a.block && b.index > a.index }

// follows reports whether b may run after a in one call of the function, without def running between them.
func (f *form) follows(a, b, def *op) bool {
	if behind(b, a) && !(behind(def, a) && def.index < b.index) {
		return true
	}
	return f.entered(way{a, def}).Has(b.block.index) && !(holds(b.block, def) && def.index < b.index)
}

// end returns a position behind the last operation of k. A phi uses its operands there.
func (k *block) end() *op { return &op{block: k, index: len(k.ops)} }

// A span is the key under which aliveSince caches a result. It contains the arguments.
type span struct {
	x, u *op
	v    *value
}

// aliveSince looks at the object that the pointer v refers to when the operation u uses v. It reports whether this object
// may have existed already when the operation x ran. In
//
//	for {
//		xs := []int{0}
//		xs[0] = 1 // u
//		b.Put(xs) // x
//	}
//
// the answer is no: u also runs after x, but then xs refers to a new list. If the list were allocated before the loop, the
// answer would be yes.
//
// aliveSince follows v back through its definitions to the allocation. The answer is yes if one of the values on this way
// may be used after x without being defined again, or was loaded from memory.
func (f *form) aliveSince(x, u *op, v *value) bool {
	return cached(f.spans, span{x, u, v}, func() bool { return f.linkSince(x, u, v, map[*value]bool{}) })
}

// linkSince does the work of aliveSince, which caches the results. seen contains the values that have been followed
// already.
func (f *form) linkSince(x, u *op, v *value, seen map[*value]bool) bool {
	if v == nil {
		return false
	}
	f.in.spend(1)
	d := v.def
	if f.follows(x, u, d) {
		return true
	}
	if d == nil || seen[v] {
		return false // for a parameter, afterUp checks the callers
	}
	seen[v] = true
	back := func(vs ...*value) bool {
		return slices.ContainsFunc(vs, func(w *value) bool { return f.linkSince(x, d, w, seen) })
	}
	switch d.kind {
	case opPhi:
		for i, w := range d.args {
			if f.linkSince(x, d.block.preds[i].end(), w, seen) {
				return true
			}
		}
		return false
	case opAlloc, opList, opMapKeys:
		return false
	case opCopy, opPart, opFieldPtr, opElemPtr, opSlice, opBox, opStruct, opUpdate, opCall, opCallFunc, opCallFace, opInvoke, opExtern:
		return back(d.args...)
	case opAppend:
		return back(d.args[0])
	}
	return true // loaded from memory: unknown
}

// isAllocatedHere reports whether the pointer v refers to memory that the current call of its
// function has allocated.
func isAllocatedHere(v *value) bool {
	d := definition(v)
	if d == nil {
		return false
	}
	isPart := d.kind == opFieldPtr || d.kind == opElemPtr
	return d.kind == opAlloc || d.kind == opList || isPart && isAllocatedHere(d.args[0])
}

// isClone reports whether o, which may be nil, is a call of slices.Clone or maps.Clone.
func isClone(o *op) bool {
	if o == nil || o.kind != opExtern {
		return false
	}
	name, _, _ := strings.Cut(o.name, "[")
	return name == "go:slices.Clone" || name == "go:maps.Clone"
}
