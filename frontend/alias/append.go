// This file decides which appends show that a slice is a copy.
//
// append(xs, v) writes behind the length of xs. If xs was cut from a longer slice, as in ys[:1],
// that overwrites elements of ys and counts like any other write. Otherwise it can be observed only if another append writes
// to the same place. So it counts only if there is another append to the array.

package alias

import (
	"fmt"
	"slices"
)

// collides looks for two appends that show whether the recipient's slice is a copy. After
//
//	p := append(xs, 1)
//	q := append(xs, 2)
//
// p ends in 2 if xs has spare capacity, since both appends write to the same array. But p ends in 1 if xs is a copy,
// which has no spare capacity. taken contains the recipient's copy and all copies of that. collides returns one of the
// appends, or nil if there are none.
func (f *facts) collides(e *edge, taken *objects) *event {
	if !e.from.spareCapacity && !f.cutShort(e.from) {
		return nil
	}
	places := map[chain]bool{}
	for w := range f.writesTo(taken) {
		if w.at.kind != opAppend {
			continue
		}
		c, ok := f.chain(w)
		if !ok { // the shorter slice stays in use, so this append alone may extend it twice
			if f.repeats(w) {
				return w
			}
			c = chain{at: w.at}
		}
		if places[c] = true; len(places) > 1 {
			return w
		}
	}
	return nil
}

// repeats reports whether the append w may run more than once on the same concrete object.
func (f *facts) repeats(w *event) bool {
	if w.mem || f.state.has(w.o) || w.in.f.aliveSince(w.at, w.at, w.val) {
		return true
	}
	_, waits := f.waiting(w.o, w.in)
	return waits
}

// cutShort reports whether the program may shorten a slice of the list o, as in xs[:1]. The shorter slice has spare
// capacity.
func (f *facts) cutShort(o *object) bool {
	if f.cut == nil {
		f.cut = &objects{a: f.a}
		for _, in := range f.a.insts {
			for _, s := range in.vals {
				for p := range s.all() {
					if p.short {
						f.cut.put(p.o)
					}
				}
			}
		}
	}
	return f.cut.has(o)
}

// chains returns the number of chains with appends to the objects in os; see the type chain. If it is larger than 1, an
// append may overwrite elements that another append has written. An append that belongs to no chain may even overwrite
// its own elements when it runs again. So chains returns 2 if there is such an append.
func (f *facts) chains(os *objects) int {
	places := map[chain]bool{}
	for w := range f.writesTo(os) {
		if !w.behindLength {
			continue
		}
		c, ok := f.chain(w)
		if !ok {
			return 2
		}
		places[c] = true
	}
	return len(places)
}

// A chain stands for all appends of the form xs = append(xs, v) to one variable or field xs. These never overwrite each
// other's elements, because the program does not use the shorter slice any more.
type chain struct {
	in     *instance // for a local variable: its function
	holder *object   // for a field: the object that has it
	field  string    // its path
	cell   *value
	at     *op // for an append that is in no chain
}

// chain returns the chain of the append w. It returns false if the program may still use the shorter slice after the
// append.
func (f *facts) chain(w *event) (chain, bool) {
	if w.at.kind != opAppend {
		return chain{}, false
	}
	v := w.val
	loaded := v.def != nil && v.def.kind == opLoad
	if loaded {
		if c, ok := f.placeChain(w, v.def.args[0]); ok {
			return c, true
		}
	}
	if storesBack(w.at) && f.alone(w.o) {
		return chain{field: "{v}"}, true
	}
	if loaded {
		return chain{}, false
	}
	if !ownSlice(w.in, v, map[*value]bool{}) || w.in.f.liveAfter(w.at)[v] {
		return chain{}, false
	}
	return chain{in: w.in}, true
}

// placeChain implements chain for a slice that was loaded from a field or a captured variable. It returns false unless the
// same block stores the longer slice there again, and only one object holds the slice in this field.
func (f *facts) placeChain(w *event, from *value) (chain, bool) {
	for _, o := range w.at.block.ops[w.at.index:] {
		if o.kind != opStore || o.args[1] != w.at.dst {
			continue
		}
		x, y := from.def, o.args[0].def
		if x != nil && y != nil && x.kind == opFieldPtr && y.kind == opFieldPtr && x.name == y.name && (x.args[0] == y.args[0] || storesBack(w.at)) {
			var found []chain
			for p := range f.a.get(w.in, x.args[0], "").all() {
				path := p.path + "." + x.name
				if f.a.objectsOf(p.o.at(path)).has(w.o) {
					found = append(found, chain{holder: p.o, field: path})
				}
			}
			if len(found) != 1 || !f.isState(found[0].holder) && !f.alone(w.o) {
				return chain{}, false
			}
			return found[0], true
		}
		if from == o.args[0] {
			return chain{in: w.in, cell: from}, true
		}
	}
	return chain{}, false
}

// isState reports whether o is the state of an entity, and not one of several objects that belong to an entity.
func (f *facts) isState(o *object) bool {
	return o.kind == entity || o.typ != nil && f.a.entities[o.typ.Name] != nil
}

// Grown returns a finding for each append to a list of an entity's state, if the state refers to the memory of that list from another place, too, as in
//
//	g.byName[name] = &g.players[0]
//
// Whether both places still share the memory afterwards depends on the room behind the list, which is not stored.
func (r *Report) Grown() []Finding {
	f := r.a.known
	places := map[*object]map[string]bool{} // by list: the places that refer to it
	for o := range f.stateObjects().all() {
		for _, h := range o.mem {
			for p := range h.all() {
				if places[p.o.class] == nil {
					places[p.o.class] = map[string]bool{}
				}
				places[p.o.class][fmt.Sprint(o.class.id, h.path)] = true
			}
		}
	}
	var out []Finding
	for _, in := range f.a.insts {
		for _, w := range in.events {
			if w.behindLength && w.mem && f.inEntity(w.o) && len(places[w.o.class]) > 1 {
				out = append(out, Finding{Kind: Grown, At: in.place(w.at)})
			}
		}
	}
	return distinct(out)
}

// storesBack reports whether the append at extends the list in an entry of a map, an element or a field, as in m[k] = append(m[k], v) or
// b.rows[i] = append(b.rows[i], v).
func storesBack(at *op) bool {
	get := at.args[0].def
	if get == nil || get.block != at.block {
		return false
	}
	from := get
	if get.kind == opLoad {
		from = get.args[0].def
	}
	for _, o := range get.block.ops[get.index+1:] {
		if !o.mayStore() {
			continue
		}
		if o.kind == opMapSet {
			return get.kind == opMapGet && o.name == get.name && o.args[2] == at.dst
		}
		if o.kind != opStore || o.args[1] != at.dst {
			return false
		}
		to := o.args[0].def
		return from != nil && to != nil && from.place != "" && from.place == to.place
	}
	return false
}

// alone reports whether each concrete list that o stands for, and each copy of it, is in one place of the memory only. Appends that
// store the longer list there again then never meet. It is so if the program only stores lists of this kind in memory when it has
// just made or extended them.
func (f *facts) alone(o *object) bool {
	if f.shared == nil {
		f.shared = &objects{a: f.a}
		for _, in := range f.a.insts {
			for o := range in.f.ops() {
				f.share(in, o)
			}
		}
	}
	return !f.shared.has(o.class)
}

// share adds the lists to f.shared that may be in another place of the memory, too, after the operation o has stored them.
func (f *facts) share(in *instance, o *op) {
	stored, elements := o.args, false // whether o only stores the elements of its operands
	switch o.kind {
	case opAlloc, opList:
	case opStore, opMapSet, opAppend, opListCopy:
		stored, elements = o.args[1:], o.spread || o.kind == opListCopy
	case opExtern:
		if len(f.a.row(o.name).effects) == 0 {
			return
		}
	default:
		return
	}
	for _, v := range stored {
		if v == nil || v.def != nil && (v.def.kind == opList || v.def.kind == opAppend && storesBack(v.def)) && !in.f.liveAfter(o)[v] {
			continue // has just been made or extended
		}
		for p := range f.a.all(in, v).all() {
			if !elements {
				f.shared.put(p.o.class)
			}
			if elements || o.kind == opExtern {
				for _, s := range p.o.under(p.path) {
					for q := range s.all() {
						f.shared.put(q.o.class)
					}
				}
			}
		}
	}
}

// ownSlice reports whether only this instance has the slice v. That is so if it made v, or if v is an argument that a
// request or another entity passed, since such arguments are copies.
func ownSlice(in *instance, v *value, seen map[*value]bool) bool {
	if v == nil || seen[v] {
		return true
	}
	seen[v] = true
	d := v.def
	if d == nil {
		return in.parent == nil && len(in.incoming) == 0
	}
	switch d.kind {
	case opPhi:
		return !slices.ContainsFunc(d.args, func(w *value) bool { return !ownSlice(in, w, seen) })
	case opList:
		return true
	case opAppend:
		return ownSlice(in, d.args[0], seen)
	}
	return false
}
