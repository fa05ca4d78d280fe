// This file decides which copies a program can observe.
//
// At a crossing, the recipient gets a copy of an object. A copy may be copied again, so each side has a family of objects:
// the taken ones are the copy and all copies of it, the given ones are the original and its other copies. The crossing is
// reported if
//
//   - something writes to a taken object, and a given object may be used afterwards, or
//   - something writes to a given object after the crossing, and a taken object may be used afterwards.
//
// An object may be used as long as a frame can reach it. If an entity's state or a package variable can reach it, it may
// always be used, because a later request may read it. A process uses its objects later than everything but itself.
//
// An abstract object stands for many concrete ones, which makes "after the crossing" difficult:
//
//	for i := range 3 {
//		xs := make([]int, 1)
//		xs[0] = i // runs after the crossing of the round before, but writes to a new slice
//		b.Put(xs) // the crossing
//	}
//
// The functions after and again answer this: they check whether a pointer to the concrete object may live that long.
//
// Appends are special, too; see append.go. So are originals that their state gives up; see move.go.

package alias

import (
	"slices"
	"strings"
	"sync"
)

// check returns the findings of all rules.
func (f *facts) check() []Finding {
	out := slices.Concat(f.noticedCopies(func(*crossing) bool { return true }), f.identity())
	f.a.payer = nil
	return slices.Concat(out, f.constants(), f.stateCaps(), f.keys(), f.raised(), f.drafts(), f.parted())
}

// noticedCopies returns a finding for each copy that a write makes observable. It only examines the
// crossings for which counts returns true.
func (f *facts) noticedCopies(counts func(*crossing) bool) (out []Finding) {
	f.findHolders()
	edges := slices.DeleteFunc(slices.Clone(f.a.edges), func(e *edge) bool { return e.x.at.accept || !counts(e.x) })
	for _, e := range edges {
		f.a.payer = e.x.in.tree
		if g, ok := f.crossing(e); ok {
			out = append(out, g)
		}
	}
	f.a.payer = nil
	return append(out, f.concurrent(edges, out)...)
}

// crossing returns a finding if the program could observe that a call to another entity passes a
// copy, and not the original object. e records which object is copied. Among several findings,
// crossing prefers one whose Guess is empty.
func (f *facts) crossing(e *edge) (found Finding, ok bool) {
	isMove := sync.OnceValue(func() bool { return f.moved(e) })
	f.eachFinding(e, func(g Finding) bool {
		if g.Kind != Room && isMove() {
			return false
		}
		if f.excused != nil && f.excused(g.Write) {
			return true
		}
		if !ok || g.Guess == "" {
			found, ok = g, true
		}
		return g.Guess != "" && f.forChecks
	})
	return found, ok
}

// eachFinding calls yield with a finding for each write that makes the copy e observable, until
// yield returns false.
func (f *facts) eachFinding(e *edge, yield func(Finding) bool) {
	if e.from.init && !f.written(f.family(e.to)) { // a constant, which the recipient does not write to
		return
	}
	if !cached(f.mutable, e.from, func() bool { return f.written(f.family(e.from)) }) {
		return
	}
	taken := f.family(e.to)
	if w := f.collides(e, taken); w != nil && !f.keepsCapacity(e) {
		found := Finding{Kind: Room, At: e.x.in.place(e.x.at), What: e.what, Write: w.place(), Guess: f.guess(e, w)}
		if f.hasChosenRoom(e.from) {
			found.Guess = guessCapacity
		}
		if !yield(found) {
			return
		}
	}
	if !f.held(e) {
		return
	}
	again := f.again(e)
	wantsMore := f.eachWrite(e, again, yield)
	if wantsMore && !again && f.forChecks && f.mayComeBack(e) {
		f.eachWrite(e, true, func(found Finding) bool {
			found.Guess = guessRepeated
			return yield(found)
		})
	}
}

// eachWrite is the part of eachFinding that examines the writes of the sender and the recipient.
// again says whether several recipients may get the same object. eachWrite returns false if yield
// has returned false.
func (f *facts) eachWrite(e *edge, again bool, yield func(Finding) bool) bool {
	given, taken := f.sides(e)
	chains := f.chains(given)
	givenGrows := again || chains > 1 || f.grows(given, e)
	takenGrows := f.grows(taken, nil)

	lookers := given
	if again { // plain Go shares the object between two recipients
		lookers = f.family(e.from)
	}
	for w := range f.writesTo(taken) {
		if w.behindLength && !givenGrows {
			continue
		}
		if g, ok := f.looks(lookers, w, again); ok && !f.unread(e, w) {
			if !yield(f.finding(e, w, g, false)) {
				return false
			}
		}
	}
	for w := range f.writesTo(given) {
		if w.behindLength && !takenGrows && chains < 2 || w.o == e.from && !f.after(w, e) {
			continue
		}
		if e.omits(w) {
			continue
		}
		isJoined := f.forChecks && f.isUnordered(e, w) && f.writesLater(w, e) == never
		if isJoined {
			continue
		}
		if g, ok := f.looks(taken, w, false); ok && !f.neverRead(taken, w, !f.runsBeside(w, e)) {
			found := f.finding(e, w, g, true)
			if found.Guess == "" && f.isUnordered(e, w) {
				found.Guess = guessGoroutine
			}
			if !yield(found) {
				return false
			}
		}
	}
	return true
}

// unread reports whether w assigns to a field of an argument's copy, and the sender's side never reads that field after the crossing:
//
//	j.file(r)    // sets r.Filed
//	j.note(r.ID)
func (f *facts) unread(e *edge, w *event) bool {
	o := e.from
	setsField := w.at.kind == opStore && strings.HasPrefix(w.path, ".")
	private := o.kind != copied && len(o.copies) == 1 && len(f.sharers[o]) == 0 && !f.state.has(o)
	if !setsField || !private || e.x.result || e.x.at.starts {
		return false
	}
	return !slices.ContainsFunc(f.readsOf(o), func(r *event) bool { return overlap(r.path, w.path) && (r.mem || f.after(r, e)) })
}

// readsOf returns the operations that may read o. What a root returns is read by its caller.
func (f *facts) readsOf(o *object) []*event {
	if f.reads != nil {
		return f.reads[o]
	}
	f.reads = map[*object][]*event{}
	for _, in := range f.a.insts {
		for at := range in.f.ops() {
			if (at.kind != opReturn || in.parent != nil) && f.read(in, at).empty() {
				continue
			}
			for _, v := range at.args {
				for p := range f.operandReads(in, at, v).all() {
					f.reads[p.o] = append(f.reads[p.o], &event{in: in, at: at, val: v, o: p.o, path: p.path, mem: p.mem, through: p.o})
				}
			}
		}
	}
	return f.reads[o]
}

// operandReads returns pointers to the memory that the operation at reads through its operand v.
func (f *facts) operandReads(in *instance, at *op, v *value) *set {
	all := f.a.all(in, v)
	if at.kind == opLoad || at.kind == opUse {
		return all
	}
	for p := range all.all() {
		all.put(pointer{o: p.o, mem: p.mem}) // a crossing copies the whole object
		for _, inside := range p.o.under("") {
			all.add(reach(inside))
		}
	}
	return all
}

// sides returns the given and the taken objects of e.
func (f *facts) sides(e *edge) (given, taken *objects) {
	given, taken = &objects{a: f.a}, f.family(e.to)
	given.bits.Difference(&f.family(e.from).bits, &taken.bits)
	given.put(e.from)
	return given, taken
}

// omits reports whether w writes to another part of a state than e copies.
func (e *edge) omits(w *event) bool { return w.o.kind == entity && !overlap(w.path, e.part) }

// written reports whether anything writes to one of the objects.
func (f *facts) written(os *objects) bool {
	for range f.writesTo(os) {
		return true
	}
	return false
}

// grows reports whether the program appends to one of the objects. If e is not nil, an append to the object that e copies
// counts only if it may run after e has made the copy.
func (f *facts) grows(os *objects, e *edge) bool {
	for w := range f.writesTo(os) {
		if w.behindLength && (e == nil || w.o != e.from || f.after(w, e)) {
			return true
		}
	}
	return false
}

// held reports whether the original of e may still be used after it has been copied. That is so if a frame or a state
// refers to it.
func (f *facts) held(e *edge) bool {
	if f.state.has(e.from) || !e.x.result && f.liveObjects(e.x.in, e.x.at).has(e.from) {
		return true
	}
	_, waits := f.waiting(e.from, e.x.giver())
	return waits
}

// again reports whether the operation that copies the object of e may run more than once, and copy the same concrete
// object each time.
func (f *facts) again(e *edge) bool {
	if f.state.has(e.from) {
		return true
	}
	if _, ok := f.waiting(e.from, e.x.giver()); ok {
		return true
	}
	x := e.x
	if x.result || !f.liveObjects(x.in, x.at).has(e.from) {
		return false
	}
	if f.forChecks && len(f.sharers[e.from]) == 0 && runsOnce(site{x.in, x.at}) {
		return false
	}
	for _, v := range x.at.args {
		for p := range reach(f.a.all(x.in, v)).all() {
			if p.o == e.from && x.in.f.aliveSince(x.at, x.at, v) {
				return true
			}
		}
	}
	return false
}

// mayComeBack reports whether the function that makes the copy e may copy the same concrete object
// again in another call, although no frame holds the object between the two calls. The function may
// pass the object to itself recursively, or return the object to a caller that passes it in again:
//
//	for _, e := range entities {
//		list = give(e, list)
//	}
func (f *facts) mayComeBack(e *edge) bool {
	x := e.x
	if x.result || runsOnce(site{x.in, x.at}) {
		return false
	}
	for _, v := range x.at.args {
		for p := range unboxed(f.a.all(x.in, v)).all() {
			copying := &event{in: x.in, at: x.at, val: v, o: p.o, through: p.o}
			if f.a.objectsOf(reach(one(p))).has(e.from) && f.after(copying, e) {
				return true
			}
		}
	}
	contains := func(v *value) bool { // new memory, such as a clone, may still point to the object
		others := f.a.all(x.in, v).filter(func(p pointer) bool { return p.o != e.from })
		return f.a.objectsOf(reach(others)).has(e.from)
	}
	return slices.ContainsFunc(f.callsTo(x.in, x.in), func(recursion *op) bool {
		return x.in.f.follows(x.at, recursion, nil) && slices.ContainsFunc(recursion.args, contains)
	})
}

// runsOnce reports whether the operation s is outside of all loops, recursive calls and closures,
// both in its own function and in the callers of that function.
func runsOnce(s site) bool {
	in := s.in
	if in.f.follows(s.at, s.at, nil) || len(in.closures) > 0 || len(in.incoming) > 1 || in.merged {
		return false
	}
	return len(in.incoming) == 0 || in.incoming[0].in.id < in.id && runsOnce(in.incoming[0])
}

// A look is a possible use of an object after a write. If state is set, a state refers to the object, so that a later
// request may use it. Otherwise a frame may use it after the operation at place.
type look struct {
	place Place
	state bool
}

// looks returns a possible use of one of the objects after the write w. It returns false if there is none. again tells whether several
// recipients may get the same object, so that a process may use what another one like it has written.
func (f *facts) looks(os *objects, w *event, again bool) (look, bool) {
	if os.meets(f.state) {
		return look{state: true}, true
	}
	if os.meets(f.liveObjects(w.in, w.at)) {
		return look{place: w.in.place(w.at)}, true
	}
	for o := range os.all() {
		if h, ok := f.waiting(o, w.in); ok {
			return look{place: h.in.place(h.at)}, true
		}
		if x := f.started[o]; x != nil && (again || !during(x.in, x.at, w.in)) {
			return look{place: x.in.place(x.at)}, true
		}
	}
	return look{}, false
}

// after reports whether w may write to a concrete object after e has copied that object.
func (f *facts) after(w *event, e *edge) bool {
	x := e.x
	if w.mem || w.through.kind == entity {
		if f.state.has(w.o) || x.result {
			return true
		}
		if w.in == x.in && !w.in.f.follows(x.at, w.at, nil) {
			_, waits := f.waiting(w.o, x.in) // the function may be called again with the same object
			return waits
		}
		return x.at.starts || len(f.sharers[w.o]) > 0 || f.mayFollow(x, site{w.in, w.at}, map[site]bool{})
	}
	return cached(f.afters, afterKey{x, w.at, w.val, w.through, w.in}, func() bool {
		return f.afterUp(w.through, func(in *instance) []*op {
			if in == x.in && !x.result {
				return append([]*op{x.at}, f.callsTo(in, x.in)...)
			}
			return f.callsTo(in, x.in)
		}, use{w.in, w.at, w.val}, map[use]bool{})
	})
}

// mayFollow reports whether s may run after x below a frame that leads to both by direct calls. Memory that no state or goroutine has is only
// known there.
func (f *facts) mayFollow(x *crossing, s site, seen map[site]bool) bool {
	if seen[s] {
		return false
	}
	seen[s] = true
	before := func(mark *op) bool { return s.in.f.follows(mark, s.at, nil) || mark == s.at && s.in.back[mark] }
	if s.in == x.in && before(x.at) || slices.ContainsFunc(f.callsTo(s.in, x.in), before) {
		return true
	}
	return slices.ContainsFunc(s.in.incoming, func(up site) bool { return f.mayFollow(x, up, seen) })
}

// An afterKey identifies a write and a crossing. It is the key of the map facts.afters, which caches the results of the
// method after.
type afterKey struct {
	x  *crossing
	at *op
	v  *value
	o  *object
	in *instance
}

// A use is an operation of an instance that uses the pointer v.
type use struct {
	in *instance
	at *op
	v  *value
}

// afterUp does the work of after if the program writes through a pointer that it did not load from memory. It reports
// whether the concrete object of o that u uses may have existed before one of the operations that marks returns. It looks first in
// the instance of u, and then in the callers that passed the pointer to it.
func (f *facts) afterUp(o *object, marks func(*instance) []*op, u use, seen map[use]bool) bool {
	if seen[u] {
		return false
	}
	seen[u] = true
	f.a.spend(1)
	if made := definition(u.v); f.forChecks && isClone(made) {
		// A clone is a new object, so it does not matter since when its original has existed.
		return slices.ContainsFunc(marks(u.in), func(mark *op) bool { return u.in.f.follows(mark, u.at, made) })
	}
	for _, mark := range marks(u.in) {
		if u.in.f.aliveSince(mark, u.at, u.v) {
			return true
		}
	}
	if f.forChecks && isAllocatedHere(u.v) {
		// The object was allocated during this call, so no caller can have passed it in.
		return false
	}
	for _, site := range u.in.incoming {
		for _, arg := range site.at.args {
			for p := range unboxed(f.a.all(site.in, arg)).all() {
				if p.o == o && (p.mem || f.afterUp(o, marks, use{site.in, site.at, arg}, seen)) {
					return true
				}
			}
		}
	}
	return false
}

func (f *facts) finding(e *edge, w *event, l look, giver bool) Finding {
	kind := Writes
	if giver {
		kind = Kept
	}
	in := e.x.in
	return Finding{Kind: kind, At: in.place(e.x.at), What: e.what, Write: w.place(), Giver: giver, Other: l.place, State: l.state, Start: e.x.at.starts, Guess: f.guess(e, w)}
}
