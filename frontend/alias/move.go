// This file finds moves: crossings after which nothing uses the original, although a field of a state refers to it before.
//
//	o.Put(c.items)     m := c.items       xs := a.Get()
//	c.items = nil      c.items = nil      xs[0] = 1
//	                   return m           a.Set(xs)
//
// The points-to sets are flow-insensitive for memory, so they show the original in the field for ever. A crossing is a move if
// fields of the sender are the only way to the original, and each of them is overwritten before anything can read the original
// from it. The copy then takes the place of the original, and sharing makes no difference.
//
// Two invariants make an assignment a strong update, although one abstract object stands for all entities of a type: a frame has
// pointers into the state of its own entity only, and no concrete object belongs to two states.
//
// A move stays in the families of check.go. So if another crossing has shared the object, the writes after the move count there.

package alias

import (
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// moved reports whether the crossing of e is a move of its original.
func (f *facts) moved(e *edge) bool {
	if e.from.kind == entity || e.x.result && e.x.at.kind != opInvoke || f.outsideFields(e) {
		return false
	}
	for _, field := range f.fields[e.from] {
		m := &move{f: f, edge: e, field: field, entered: map[*instance]bool{}}
		if strings.Contains(field.path, "[]") || !m.overwrittenBefore() && !m.overwrittenAfter() { // "[]" stands for several places
			return false
		}
	}
	return true
}

// findWays sets f.fields and f.loose.
func (f *facts) findWays() {
	f.fields, f.loose = map[*object][]pointer{}, map[*object]bool{}
	f.inFrames = map[site]map[*object]bool{}
	for _, o := range f.a.objects {
		if o.kind == global {
			behindPointers(one(pointer{o: o}), f.loose)
		}
	}
	for _, in := range f.a.insts {
		behindPointers(in.raises, f.loose)
	}
	for _, state := range f.a.states {
		for _, h := range state.mem {
			for o := range behindPointers(h.set, map[*object]bool{}) {
				f.fields[o] = append(f.fields[o], pointer{o: state, path: h.path})
			}
		}
	}
}

// outsideFields reports whether the original of e can be reached after the crossing without reading a field of an entity: from a
// variable of a frame, a package variable, a panic value, or a library function that calls the program back.
func (f *facts) outsideFields(e *edge) bool {
	if f.loose[e.from] || f.behindVariables(site{e.x.in, e.x.at})[e.from] {
		return true
	}
	return slices.ContainsFunc(f.holders[e.from], func(h site) bool {
		isWaiting := during(h.in, h.at, e.x.giver())
		return isWaiting && (h.in.back[h.at] || f.behindVariables(h)[e.from])
	})
}

// behindVariables returns the objects that are reachable from the variables that are live after s.
// It ignores paths that lead through a field of an entity.
func (f *facts) behindVariables(s site) map[*object]bool {
	return cached(f.inFrames, s, func() map[*object]bool {
		found := map[*object]bool{}
		for v := range s.in.f.liveAfter(s.at) {
			behindPointers(f.a.all(s.in, v), found)
		}
		return found
	})
}

// leadsTo reports whether o can be reached from the pointers in from, other than through a field of an entity.
func leadsTo(from *set, o *object) bool { return behindPointers(from, map[*object]bool{})[o] }

// behindPointers adds the objects that from leads to, in that sense, to seen, and returns seen.
func behindPointers(from *set, seen map[*object]bool) map[*object]bool {
	for p := range from.all() {
		if p.o.kind != entity && !seen[p.o] {
			seen[p.o] = true
			for _, h := range p.o.mem {
				behindPointers(h.set, seen)
			}
		}
	}
	return seen
}

// A move is a search for the assignments that remove the original of an edge from one field.
type move struct {
	f *facts
	*edge
	field   pointer
	entered map[*instance]bool // results of overwrites for callees
}

// overwrittenBefore reports whether the field gets a new value on each path to the crossing, and is not accessed from there on.
// What the crossing copies is then older than that value.
func (m *move) overwrittenBefore() bool {
	starts := []*op{m.x.at}
	if m.x.result {
		starts = m.x.callee.f.returns()
	}
	in, seen := m.x.giver(), map[stretch]bool{}
	return !slices.ContainsFunc(starts, func(o *op) bool {
		return m.accesses(in, o, true) || m.passes(in, o, m.from) && !m.backward(stretch{in, o.block, o.index}, seen)
	})
}

// A stretch is the part of a block that comes before the operation with the index end.
type stretch struct {
	in  *instance
	k   *block
	end int
}

// backward does the work of overwrittenBefore for the paths that end with s.
func (m *move) backward(s stretch, seen map[stretch]bool) bool {
	if seen[s] {
		return true
	}
	seen[s] = true
	if s.k.unwind != nil { // a panic may skip a part of the block
		return false
	}
	for _, o := range slices.Backward(s.k.ops[:s.end]) {
		if m.assigns(s.in, o) {
			return m.isNew(s.in, o, o.args[1])
		}
		if m.accesses(s.in, o, true) || m.calleeAccesses(s.in, o, true) {
			return false
		}
	}
	if s.k.src == nil { // the entry
		return everyCaller(s.in, func(c site) bool { return m.backward(stretch{c.in, c.at.block, c.at.index}, seen) })
	}
	return !slices.ContainsFunc(s.k.preds, func(k *block) bool { return !m.backward(stretch{s.in, k, len(k.ops)}, seen) })
}

// everyCaller reports whether only direct calls of the program run the instance, and ok holds for each of them.
func everyCaller(in *instance, ok func(site) bool) bool {
	return in.parent != nil && !slices.ContainsFunc(in.incoming, func(c site) bool { return c.in.back[c.at] || !ok(c) })
}

// isNew reports whether the operand v of user can lead to the original only as memory that has just been allocated for user alone.
func (m *move) isNew(in *instance, user *op, v *value) bool {
	if !leadsTo(m.f.a.all(in, v), m.from) {
		return true
	}
	d := v.def
	if d == nil || d.block != user.block || !slices.Contains([]opKind{opList, opAlloc, opStruct, opCopy}, d.kind) {
		return false
	}
	for o := range in.f.ops() {
		fills := o.kind == opMapSet && o.args[1] == nil && o.args[2] == nil // with entries that contain no pointers
		if o != user && !fills && slices.Contains(o.args, v) {
			return false
		}
	}
	return !slices.ContainsFunc(d.args, func(w *value) bool { return !m.isNew(in, d, w) })
}

// overwrittenAfter reports whether the field gets another value on each path from the crossing, and is not read until then. Any value
// will do, since the field is the only way to the original. A panic may end a path if it undoes the whole request.
func (m *move) overwrittenAfter() bool {
	x := m.x
	for call := range x.in.callsAbove() {
		in, o := call.in, call.at
		catches := !o.starts && (o.block.unwind != nil || in.back[o])
		stepwise := o.starts && x.result && x.in.f.fn.Entity == "" // a process may commit after each call to an entity
		if catches || stepwise {
			return false
		}
	}
	if x.result {
		return m.setBack()
	}
	seen := map[site]bool{}
	var from func(s site) bool
	from = func(s site) bool {
		if seen[s] {
			return true
		}
		seen[s] = true
		return m.forward(s.in, s.at.block, s.at.index+1, func() bool { return everyCaller(s.in, from) })
	}
	return !m.calleeAccesses(x.in, x.at, false) && from(site{x.in, x.at})
}

// forward reports whether each path from k.ops[i] overwrites the field of the running entity before anything reads it. returns
// decides about the paths that return before.
func (m *move) forward(in *instance, k *block, i int, returns func() bool) bool {
	return everyPath(k, i, func(o *op) (end, ok bool) {
		switch {
		case m.assigns(in, o) || o.kind == opCall && m.overwrites(in, o):
			return true, true
		case m.reads(in, o):
			return true, false
		}
		return o.kind == opReturn, o.kind == opReturn && returns()
	})
}

// overwrites reports whether the callee of o always overwrites the field of its entity before anything reads it.
func (m *move) overwrites(in *instance, o *op) bool {
	for _, callee := range in.called[o] { // there is one
		return cached(m.entered, callee, func() bool {
			m.entered[callee] = false // for recursive calls
			return m.forward(callee, callee.f.blocks[0], 0, func() bool { return false })
		})
	}
	return false
}

// setBack implements overwrittenAfter for a result: the caller must overwrite the field by another call to the same entity. A path
// needs no such call if it only reads the copy and then drops it.
func (m *move) setBack() bool {
	in, get := m.x.in, m.x.at
	sets := func(o *op) bool { return o.kind == opInvoke && !o.starts && m.sameEntity(o) && m.overwrites(in, o) }
	tooLate := func(o *op) bool { return o == get || o.kind == opReturn || m.reads(in, o) }
	return everyPath(get.block, get.index+1, func(o *op) (end, ok bool) {
		switch {
		case sets(o):
			return true, true
		case m.passes(in, o, m.to) && !m.onlyReads(in, o):
			return true, everyPath(o.block, o.index, func(o *op) (end, ok bool) { return sets(o) || tooLate(o), sets(o) })
		}
		return tooLate(o), !m.passes(in, o, m.to) && !m.f.liveObjects(in, o).has(m.to)
	})
}

// onlyReads reports whether o neither writes to what its operands lead to, nor puts that anywhere but into its results.
func (m *move) onlyReads(in *instance, o *op) bool {
	switch o.kind {
	case opPhi, opCopy, opStruct, opUpdate, opPart, opFieldPtr, opElemPtr, opSlice, opLoad, opMapGet, opMapKeys, opAssert, opCompare, opUse:
		return true
	case opExtern:
		return !in.back[o] && !slices.ContainsFunc(m.f.a.row(o.name).effects, func(e ir.Effect) bool { return e.Kind != 'r' && e.Kind != 'e' })
	}
	return false
}

// sameEntity reports whether the invocation set goes to the same entity as the crossing before it. Both must name it by the same
// variable or field of the receiver, and nothing may assign that in between.
func (m *move) sameEntity(set *op) bool {
	in, get := m.x.in, m.x.at
	on := target(get)
	name := ir.ExprText(on)
	if name != ir.ExprText(target(set)) {
		return false
	}
	between := func(o *op) bool { return o == get || in.f.follows(get, o, get) && in.f.follows(o, set, get) }
	if field, ok := on.(*ir.Field); ok && m.f.a.scope(in.f.fn).IsSelf(field.X) {
		for w := range m.f.writesTo(m.f.a.objectsOf(m.f.a.all(in, in.f.self))) {
			if overlap(w.path, "."+field.Name) && (w.in == in && between(w.at) || slices.ContainsFunc(m.f.callsTo(in, w.in), between)) {
				return false
			}
		}
		return true
	}
	private := func(l *ir.Local) bool { return l.Name == name && !l.Cell } // only this frame can assign it
	assigns := func(s ir.Step) bool {
		to, ok := s.(*ir.Set)
		return slices.Contains(ir.Targets(s), name) || ok && ir.ExprText(to.Place) == name
	}
	return slices.ContainsFunc(slices.Concat(in.f.fn.Params, in.f.fn.Locals), private) && !assigns(get.step) &&
		!slices.ContainsFunc(in.f.blocks[1:], func(k *block) bool { // an invocation ends its block
			return k != get.block && (k == set.block || between(k.end())) && slices.ContainsFunc(k.src.Steps(), assigns)
		})
}

// target returns the reference on which the invocation o is made. For an access to a field of another entity, it looks through the
// temporary variable of the nil check:
//
//	t = a; if t == nil { eval *nil }; invoke on t
func target(o *op) ir.Expr {
	on, k := o.step.(*ir.Invoke).On, o.block
	if len(k.src.Do) > 0 || len(k.preds) != 2 {
		return on
	}
	test, fail := k.preds[0], k.preds[1]
	if !slices.Equal(fail.preds, []*block{test}) || len(test.src.Do) == 0 || len(fail.src.Do) != 1 {
		return on
	}
	_, evaluates := fail.src.Do[0].(*ir.Eval)
	saved, ok := test.src.Do[len(test.src.Do)-1].(*ir.Set)
	if ok && evaluates && !ir.IsSplit(fail.src.End) && !ir.IsSplit(test.src.End) && ir.ExprText(saved.Place) == ir.ExprText(on) {
		return saved.To
	}
	return on
}

// everyPath calls visit for the operations on the paths that begin at k.ops[i], and reports whether all paths are ok. A path is followed
// until visit ends it. It is ok if it ends in a panic before, and not if the function has a deferred call that would then run.
func everyPath(k *block, i int, visit func(*op) (end, ok bool)) bool {
	seen := map[*block]bool{}
	var fails func(k *block, i int) bool
	fails = func(k *block, i int) bool {
		if k.unwind != nil {
			return true
		}
		for _, o := range k.ops[i:] {
			if end, ok := visit(o); end {
				return !ok
			}
		}
		return slices.ContainsFunc(k.succs, func(s *block) bool {
			first := !seen[s]
			seen[s] = true
			return first && fails(s, 0)
		})
	}
	return !fails(k, i)
}

// assigns reports whether o is a store that replaces the whole field, unless it panics.
func (m *move) assigns(in *instance, o *op) bool {
	if o.kind != opStore {
		return false
	}
	to := m.f.a.all(in, o.args[0])
	for p := range to.all() {
		if p.o != m.field.o || !within(m.field.path, p.path) {
			return false
		}
	}
	return !to.empty()
}

// reads reports whether o or a function that it calls may read the field of some entity.
func (m *move) reads(in *instance, o *op) bool {
	return m.accesses(in, o, false) || m.calleeAccesses(in, o, false)
}

// accesses reports whether o itself may read the field of some entity, or write to it if writes is set.
func (m *move) accesses(in *instance, o *op, writes bool) bool {
	m.f.a.spend(1)
	if o.kind == opCreate && m.x.result && m.f.a.entities[o.name] == m.field.o { // the caller's reference may get another entity
		return true
	}
	for i, v := range o.args {
		if o.kind == opFieldPtr || o.kind == opStore && i == 0 && !writes {
			continue
		}
		for p := range reach(m.f.a.all(in, v)).all() {
			if p.o == m.field.o && overlap(p.path, m.field.path) {
				return true
			}
		}
	}
	return false
}

// calleeAccesses is like accesses for the functions that may run during o.
func (m *move) calleeAccesses(in *instance, o *op, writes bool) bool {
	var callees []*instance
	for _, first := range in.called[o] {
		callees = append(callees, first.leads()...)
	}
	for _, callee := range callees {
		for c := range callee.f.ops() {
			if m.accesses(callee, c, writes) {
				return true
			}
		}
	}
	return false
}

// passes reports whether an operand of o may lead to the object to.
func (m *move) passes(in *instance, o *op, to *object) bool {
	return slices.ContainsFunc(o.args, func(v *value) bool { return leadsTo(m.f.a.all(in, v), to) })
}

// overlap reports whether one of two places is a part of the other.
func overlap(a, b string) bool { return within(a, b) || within(b, a) }
