// This file decides which appends cannot overwrite each other's elements.
//
// Two appends write to the same place only if both begin at the same length. So appends of the form xs = append(xs, v) never
// meet, as long as xs is never given an older, shorter slice of the same array again:
//
//	old := b.xs
//	b.xs = append(b.xs, 1)
//	b.xs = old
//	b.xs = append(b.xs, 2) // overwrites the 1 if the array had room

package alias

import (
	"slices"
	"strings"
)

// A chain stands for all appends of the form xs = append(xs, v) to one variable or field xs. These never overwrite each
// other's elements, because the program does not append to the shorter slice any more.
type chain struct {
	in     *instance // for a local variable: its function
	param  *value    // the parameter from which that variable has the list, if any
	holder *object   // for a place in memory: the object that has it
	field  string    // its path
	at     *op       // for an append that is in no chain
}

// chain returns the chain of the append w. It returns false if the program may append to the shorter slice again.
func (f *facts) chain(w *event) (chain, bool) {
	if w.at.kind != opAppend {
		return chain{}, false
	}
	loaded := w.val.def != nil && w.val.def.kind == opLoad
	if loaded {
		if c, ok := f.placeChain(w); ok {
			return c, true
		}
	}
	if storesBack(w.at) && f.alone(w.o) {
		return chain{field: "{v}"}, true
	}
	return f.localChain(w)
}

// localChain implements chain for a slice that is in no memory.
func (f *facts) localChain(w *event) (chain, bool) {
	c, sources := chain{in: w.in}, map[*value]bool{}
	if w.in.f.liveAfter(w.at)[w.val] || !f.ownSlice(w, w.val, sources) {
		return chain{}, false
	}
	for v := range sources {
		if v.def == nil && f.refersTo(w.in, v, w.o) { // two parameters may be the same slice
			if c.param != nil {
				return chain{}, false
			}
			c.param = v
		}
	}
	return c, true
}

// ownSlice reports whether only one variable of the instance of w has the slice v. That is so if the instance made v, or if v is
// an argument that a request or another entity passed, since such arguments are copies. ownSlice adds v and the values from which
// v comes to sources.
func (f *facts) ownSlice(w *event, v *value, sources map[*value]bool) bool {
	if v == nil || sources[v] {
		return true
	}
	sources[v] = true
	d := v.def
	if d == nil {
		return w.in.parent == nil && len(w.in.incoming) == 0
	}
	switch d.kind {
	case opPhi:
		for i, x := range d.args {
			if !f.ownSlice(w, x, sources) || f.refersTo(w.in, x, w.o) && w.in.f.forks(d, i) {
				return false
			}
		}
		return true
	case opList:
		return true
	case opAppend:
		return f.ownSlice(w, d.args[0], sources)
	}
	return false
}

// forks reports whether the slice that phi takes from predecessor i may be appended to a second time, through another variable or in a later
// iteration. That happens to xs in
//
//	for i := range 2 {
//		ys := xs
//		for range n {
//			ys = append(ys, i)
//		}
//	}
func (f *form) forks(phi *op, i int) bool {
	v := phi.args[i]
	return slices.ContainsFunc(f.appenders()[v], func(u operand) bool {
		switch {
		case u.of.kind == opPhi && u.of != phi && u.of.block == phi.block && u.index == i:
			return true
		case v == phi.dst: // an iteration that leaves the variable as it is
			return false
		case u.of.kind == opAppend:
			return f.follows(phi, u.of, v.def)
		}
		return f.follows(phi, u.of.block.preds[u.index].end(), v.def)
	})
}

// An operand is a position in the arguments of an operation.
type operand struct {
	of    *op
	index int
}

// appenders returns, for each value, its uses as the slice of an append, or in a phi whose result has such a use.
func (f *form) appenders() map[*value][]operand {
	if f.appended != nil {
		return f.appended
	}
	f.appended = map[*value][]operand{}
	var add func(u operand)
	add = func(u operand) {
		v := u.of.args[u.index]
		f.appended[v] = append(f.appended[v], u)
		if d := definition(v); len(f.appended[v]) == 1 && d != nil && d.kind == opPhi {
			for i := range d.args {
				add(operand{d, i})
			}
		}
	}
	for o := range f.ops() {
		if o.kind == opAppend {
			add(operand{o, 0})
		}
	}
	return f.appended
}

// refersTo reports whether the value v may hold a pointer to o.
func (f *facts) refersTo(in *instance, v *value, o *object) bool {
	return f.a.objectsOf(f.a.all(in, v)).has(o)
}

// placeChain implements chain for a slice that was loaded from a field or through a pointer, as captured variables are. It returns
// false unless the same block stores the longer slice there again, and only one object holds the slice in this place.
func (f *facts) placeChain(w *event) (chain, bool) {
	load, store := w.val.def, firstStore(w.at)
	if store == nil || !samePlace(load.args[0], store.args[0], w.at) {
		return chain{}, false
	}
	var found []chain
	for p := range f.a.get(w.in, load.args[0], "").all() {
		if c := (chain{holder: p.o, field: p.path}); f.a.objectsOf(p.o.at(p.path)).has(w.o) && !slices.Contains(found, c) {
			found = append(found, c)
		}
	}
	if len(found) != 1 || !storesBack(w.at) && f.interrupted(w, load, store) {
		return chain{}, false
	}
	c := found[0]
	return c, f.alone(w.o) || cached(f.steadies, chainOf{c, w.o}, func() bool { return f.steady(c, w.o) })
}

// firstStore returns the first operation in the block of the append at that stores its result, or nil if there is none.
func firstStore(at *op) *op {
	for _, o := range at.block.ops[at.index:] {
		if o.kind == opStore && o.args[1] == at.dst {
			return o
		}
	}
	return nil
}

// samePlace reports whether the append at stores its result in the place from which it has loaded its slice. from and to are the
// pointers of the load and the store.
func samePlace(from, to *value, at *op) bool {
	x, y := definition(from), definition(to)
	return from == to || x != nil && y != nil && x.kind == opFieldPtr && y.kind == opFieldPtr && x.name == y.name && (x.args[0] == y.args[0] || storesBack(at))
}

// interrupted reports whether another append may run after w has loaded its slice, and before it has stored the longer one.
func (f *facts) interrupted(w *event, load, store *op) bool {
	form := w.in.f
	return form.follows(w.at, w.at, load) || slices.ContainsFunc(f.appendsIn(w.in, w.o), func(x *op) bool {
		return x != w.at && form.follows(x, store, load)
	})
}

// appendsIn returns the operations of an instance that may append to o, themselves or in a function that they call.
func (f *facts) appendsIn(in *instance, o *object) []*op {
	var out []*op
	f.a.spend(len(f.writes[o]))
	for _, w := range f.writes[o] {
		if w.at.kind != opAppend {
			continue
		}
		if w.in == in {
			out = append(out, w.at)
		}
		out = append(out, f.callsTo(in, w.in)...)
	}
	return out
}

// A chainOf is a chain of appends to one list. It is the key under which the results of steady are cached.
type chainOf struct {
	chain
	list *object
}

// steady reports whether the place of c stands for only one concrete place with the list o, and never gets an outdated slice of o.
func (f *facts) steady(c chain, o *object) bool {
	state, made := f.isState(c.holder), c.holder.allocatedAt
	if !state && made.at == nil || strings.Contains(c.field, "[]") {
		return false
	}
	var stores []site // those that put o into the place, except for the appends of the chain
	add := func(s site, v *value) {
		if f.refersTo(s.in, v, o) && (v.def == nil || v.def.kind != opAppend || firstStore(v.def) != s.at) {
			stores = append(stores, s)
		}
	}
	if made.at != nil {
		add(made, made.at.args[0])
	}
	for _, w := range f.writes[c.holder] {
		if w.at.kind == opStore && within(c.field, w.path) {
			add(site{w.in, w.at}, w.at.args[1])
		}
	}
	search := rewind{f, chainOf{c, o}, map[use]bool{}}
	return !slices.ContainsFunc(stores, func(s site) bool {
		v := s.at.args[len(s.at.args)-1]
		return !state && f.refills(c.holder, s, v, o) || search.outdated(s.in, s.at, v)
	})
}

// refills reports whether the store s may put the same concrete list o into two of the objects that holder stands for. v is
// the value that it stores.
func (f *facts) refills(holder *object, s site, v *value, o *object) bool {
	made := holder.allocatedAt
	if moves(s.in, s.at, v) && v.def.kind != opAppend {
		return false
	}
	if f.once(made, map[site]bool{}) && !f.state.has(holder) { // each invocation has one holder
		received := v.def == nil && len(s.in.incoming) == 0 || v.def != nil && v.def.kind == opInvoke
		return !received && f.state.has(o)
	}
	_, waits := f.waiting(o, s.in)
	return s != made || waits || f.state.has(o) || f.liveObjects(s.in, s.at).has(o) // unless only the new holder has the list
}

// once reports whether the operation of s runs at most once in an invocation. seen has the operations that it leads to.
func (f *facts) once(s site, seen map[site]bool) bool {
	if seen[s] || s.in.back[s.at] || s.in.f.follows(s.at, s.at, nil) || len(s.in.incoming) > 1 {
		return false
	}
	seen[s] = true
	return len(s.in.incoming) == 0 || f.once(s.in.incoming[0], seen)
}

// isState reports whether o is the state of an entity, and not one of several objects that belong to an entity.
func (f *facts) isState(o *object) bool {
	return o.kind == entity || o.typ != nil && f.a.entities[o.typ.Name] != nil
}

// A rewind searches for slices of a list that are older than an append of a chain.
type rewind struct {
	f *facts
	chainOf
	seen map[use]bool
}

// outdated reports whether v may be a slice from before an append when the operation at uses it. It follows v back through its
// definitions. A slice is up to date when it is loaded from the place of the chain, or has just been made or copied.
func (r rewind) outdated(in *instance, at *op, v *value) bool {
	if !r.f.refersTo(in, v, r.list) {
		return false
	}
	d := v.def
	if slices.ContainsFunc(r.f.appendsIn(in, r.list), func(x *op) bool { return x != d && in.f.follows(x, at, d) }) {
		return true
	}
	if r.seen[use{in: in, v: v}] {
		return false
	}
	r.seen[use{in: in, v: v}] = true
	if d == nil {
		return slices.ContainsFunc(in.incoming, r.outdatedOperand)
	}
	switch d.kind {
	case opInvoke, opList:
		return false
	case opPhi:
		for i, x := range d.args {
			if r.outdated(in, d.block.preds[i].end(), x) {
				return true
			}
		}
		return false
	case opAppend, opSlice, opCopy, opPart, opStruct, opUpdate:
		return slices.ContainsFunc(d.args, func(x *value) bool { return r.outdated(in, d, x) })
	case opCall, opCallFunc, opCallFace:
		for _, callee := range in.called[d] {
			if slices.ContainsFunc(callee.f.returns(), func(ret *op) bool {
				return slices.ContainsFunc(ret.args, func(x *value) bool { return r.outdated(callee, ret, x) })
			}) {
				return true
			}
		}
		return false
	}
	return r.outdatedOperand(site{in, d})
}

// outdatedOperand reports whether the operation of s may take an outdated slice from its operands, or from memory that they reach.
func (r rewind) outdatedOperand(s site) bool {
	f := r.f
	for _, v := range s.at.args {
		if r.outdated(s.in, s.at, v) {
			return true
		}
		if s.at.kind == opCall || s.at.kind == opCallFunc { // the callee loads for itself
			continue
		}
		for p := range f.a.all(s.in, v).all() {
			elsewhere := p.o != r.list && (p.o != r.holder || !within(r.field, p.path))
			if elsewhere && f.a.objectsOf(open(one(p))).has(r.list) && (f.state.has(p.o) || r.appendedBefore(s)) {
				return true
			}
		}
	}
	return false
}

// appendedBefore reports whether the invocation in which s runs may have appended to the list before.
func (r rewind) appendedBefore(s site) bool {
	if r.seen[use{in: s.in, at: s.at}] {
		return false
	}
	r.seen[use{in: s.in, at: s.at}] = true
	return slices.ContainsFunc(r.f.appendsIn(s.in, r.list), func(x *op) bool { return s.in.f.follows(x, s.at, nil) }) ||
		slices.ContainsFunc(s.in.incoming, r.appendedBefore)
}

// storesBack reports whether the append at extends the list in an entry of a map, an element or a field, as in m[k] = append(m[k], v) or
// b.rows[i] = append(b.rows[i], v).
func storesBack(at *op) bool {
	get := definition(at.args[0])
	if get == nil || get.block != at.block {
		return false
	}
	from := get
	if get.kind == opLoad {
		from = definition(get.args[0])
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
		to := definition(o.args[0])
		return from != nil && to != nil && from.place != "" && from.place == to.place
	}
	return false
}

// alone reports whether each concrete list that o stands for, and each copy of it, is in one place of the memory only. Appends that
// store the longer list there again then never meet. It is so if the program only stores lists of this kind in memory when it has
// just made, extended or received them.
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
	whole, spread := o.args, []*value(nil) // the operands that o stores, and those whose elements it stores
	switch {
	case o.kind == opAlloc || o.kind == opList:
	case o.kind == opListCopy || o.kind == opAppend && o.spread:
		whole, spread = nil, o.args[1:]
	case o.kind == opStore || o.kind == opMapSet || o.kind == opAppend:
		whole = o.args[1:]
	case o.kind == opExtern && len(f.a.row(o.name).effects) > 0:
		spread = slices.Clone(o.args)
		for _, v := range o.dsts {
			if v != nil && f.a.types.shape(v.typ) != hostShape { // an iterator only reads what it holds
				spread = append(spread, v)
			}
		}
	default:
		return
	}
	for _, v := range whole {
		if !moves(in, o, v) {
			f.shareAll(f.a.all(in, v))
		}
	}
	for _, v := range spread {
		if o.kind != opExtern && moves(in, o, v) && v.def.kind == opList {
			continue
		}
		for p := range f.a.all(in, v).all() {
			for _, s := range p.o.under(p.path) {
				f.shareAll(s)
			}
		}
	}
}

// shareAll adds the objects that s refers to to f.shared.
func (f *facts) shareAll(s *set) {
	for p := range s.all() {
		f.shared.put(p.o.class)
	}
}

// moves reports whether the list v has just been made, extended or copied, and the operation o is its last use and has it only once among its operands.
func moves(in *instance, o *op, v *value) bool {
	if definition(v) == nil || in.f.liveAfter(o)[v] || slices.Contains(o.args[slices.Index(o.args, v)+1:], v) {
		return false
	}
	switch d := v.def; d.kind {
	case opAppend:
		return storesBack(d)
	case opInvoke: // another result may be the same list
		return !slices.ContainsFunc(d.dsts, func(w *value) bool { return w != nil && w != v })
	}
	return v.def.kind == opList
}
