// This file decides which appends show that a slice is a copy.
//
// append(xs, v) writes behind the length of xs. If xs was cut from a longer slice, as in ys[:1],
// that overwrites elements of ys and counts like any other write. Otherwise it shows whether the array had room only if another
// append writes to the same place, or if an element changes while both the shorter and the longer slice are in use.

package alias

import "slices"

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
	var library *event // a function such as slices.Insert, which gets the last use of its slice
	forked := false    // some append leaves the shorter slice in use
	for w := range f.writesTo(taken) {
		if w.at.kind != opAppend && !w.behindLength {
			continue
		}
		if f.changesBoth(w) {
			return w
		}
		if w.at.kind != opAppend && !w.in.f.liveAfter(w.at)[w.val] {
			library = w
			continue
		}
		c, ok := f.chain(w)
		if !ok { // the shorter slice stays in use, so this append alone may extend it twice
			if f.repeats(w) {
				return w
			}
			c, forked = chain{at: w.at}, forked || w.in.f.liveAfter(w.at)[w.val]
		}
		if places[c] = true; len(places) > 1 {
			return w
		}
	}
	if forked {
		return library
	}
	return nil
}

// changesBoth reports whether an element may be written after the append w, while a local variable still has the shorter slice. After
//
//	longer := append(xs, 1)
//	longer[0] = 2
//
// xs[0] is 2 only if xs had spare capacity.
func (f *facts) changesBoth(w *event) bool {
	if !w.behindLength {
		return false
	}
	here := site{w.in, w.at}
	for _, o := range w.at.block.ops[w.at.index:] { // in r.xs = append(r.xs, v), the old struct r is in use until it is replaced
		if o.updatesWith(here.at.dst) {
			here.at = o
		}
	}
	kept := f.inVariable(here, w.o) || !w.mem && f.liveObjects(here.in, here.at).has(w.o)
	if kept && f.writtenFrom(site{w.in, w.at}, w.o) {
		return true
	}
	f.a.spend(len(f.holders[w.o]))
	return slices.ContainsFunc(f.holders[w.o], func(h site) bool {
		return during(h.in, h.at, w.in) && f.inVariable(h, w.o) && f.writtenFrom(h, w.o)
	})
}

// inVariable reports whether a local variable that is used after the operation of s may refer to o itself.
func (f *facts) inVariable(s site, o *object) bool {
	for v := range s.in.f.liveAfter(s.at) {
		if f.refersTo(s.in, v, o) {
			return true
		}
	}
	return false
}

// writtenFrom reports whether an element of the list o may be written during the operation of s, or later in the same call.
func (f *facts) writtenFrom(s site, o *object) bool {
	after := func(at *op) bool { return at == s.at || s.in.f.follows(s.at, at, nil) }
	f.a.spend(len(f.writes[o]))
	return slices.ContainsFunc(f.writes[o], func(u *event) bool {
		return !u.behindLength && (u.in == s.in && after(u.at) || slices.ContainsFunc(f.callsTo(s.in, u.in), after))
	})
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
			for _, s := range slices.Concat(in.vals...) {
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

// Grown returns a finding for each append to a list of an entity's state, if the state refers to the memory of that list from another place, too, as in
//
//	g.byName[name] = &g.players[0]
//
// Whether both places still share the memory afterwards depends on the capacity of the list. There is no finding if the program has chosen it.
func (r *Report) Grown() []Finding { return r.listsInStates().grown }

// placesIn returns, for each original, the places in the objects that refer to it or to its copies.
func (f *facts) placesIn(os *objects) map[*object]map[[2]any]bool {
	places := map[*object]map[[2]any]bool{}
	for o := range os.all() {
		for _, h := range o.mem {
			for p := range h.all() {
				if places[p.o.class] == nil {
					places[p.o.class] = map[[2]any]bool{}
				}
				var holder any = o.class
				if made := o.class.allocatedAt.at; made != nil && f.alone(p.o) { // however many contexts make it
					holder = made
				}
				places[p.o.class][[2]any{holder, h.path}] = true
			}
		}
	}
	return places
}

func (f *facts) grownLists() []Finding {
	places, inOne := f.placesIn(f.stateObjects()), map[*object]bool{} // no concrete list belongs to two states
	for _, state := range f.a.states {
		for o, in := range f.placesIn(f.a.objectsOf(reach(one(pointer{o: state})))) {
			inOne[o] = inOne[o] || len(in) > 1
		}
	}
	var out []Finding
	for _, in := range f.a.insts {
		for _, w := range in.events {
			if w.behindLength && w.mem && f.inEntity(w.o) && len(places[w.o.class]) > 1 && f.unspecified(w) && inOne[w.o.class] {
				out = append(out, Finding{Kind: Grown, At: in.place(w.at)})
			}
		}
	}
	return distinct(out)
}
