// This file models the writes of outside functions through their arguments.
//
// Nobody knows which memory such a function writes to, and most write to none. So the writes cause no findings. Instead, each call gets the labels
// of the memory to which a write would cause one, and the runner checks the actual writes against these.

package alias

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
)

// writesBack reports whether o is an outside call whose writes come back.
func writesBack(o *op) bool {
	call, ok := o.step.(*ir.Call)
	return ok && o.kind == opCall && call.Back && o.fn.Outside != ""
}

// An argumentWalk visits the memory that the arguments of a call lead to.
type argumentWalk struct {
	*analysis
	enter func(p pointer, t *ir.Type, at stack.Label) bool // reports whether to look behind a pointer of type t
	place func(p pointer, t *ir.Type)                      // gets each place there that can hold one
	seen  map[labeled]bool
}

type labeled struct {
	pointer
	at stack.Label
}

func (w argumentWalk) arguments(s site) {
	w.seen = map[labeled]bool{}
	for i, v := range s.at.args {
		w.eachLeaf(s.at.fn.Params[i].Type, "", stack.LabelOf(i), func(l leaf, at stack.Label) { w.pointers(w.get(s.in, v, l.path), l.typ, at) })
	}
	for v := range s.in.f.liveAfter(s.at) { // as in the runner, the result of BeginCall leads to the context
		if v.def == nil || v.def.name != "sfc.BeginCall" {
			continue
		}
		for p := range reach(w.get(s.in, v.def.args[0], ".values")).all() {
			if p.o.typ != nil && p.o.typ.Name == "sfc.entry" {
				w.pointers(p.o.find(".value"), anyPointer, stack.LabelOf(len(s.at.args)))
			}
		}
	}
}

// eachLeaf calls visit for the leaves of a value of type t, which has the given path and label.
func (w argumentWalk) eachLeaf(t *ir.Type, path string, at stack.Label, visit func(leaf, stack.Label)) {
	switch u, d := w.types.under(t); w.types.shape(t) {
	case plain:
	case structShape:
		for _, f := range d.Struct {
			w.eachLeaf(f.Type, path+"."+f.Name, at.Field(f.Name, f.Embedded), visit)
		}
	case arrayShape:
		w.eachLeaf(u.Elem, path+"[]", at, visit)
	default:
		visit(leaf{path, t}, at)
	}
}

// pointers visits the pointers in s, which have the type t.
func (w argumentWalk) pointers(s *set, t *ir.Type, at stack.Label) {
	u, _ := w.types.under(t)
	for _, p := range slices.Collect(s.all()) {
		key := labeled{pointer{o: p.o, path: p.path, short: p.short}, at}
		if w.seen[key] {
			continue
		}
		w.seen[key] = true
		follow := func(l leaf, at stack.Label) {
			w.pointers(p.o.find(l.path), l.typ, at)
			if !p.o.box {
				w.place(pointer{o: p.o, path: l.path}, l.typ)
			}
		}
		switch {
		case p.o.box && !p.o.opaque:
			w.eachLeaf(p.o.typ, "", at.Holding(p.o.typ.String()), follow)
		case !w.enter(p, u, at):
		case u.Kind == ir.PtrKind:
			w.eachLeaf(u.Elem, p.path, at.Behind(), follow)
		case u.Kind == ir.ListKind:
			w.eachLeaf(u.Elem, p.path+"[]", at.Behind(), follow)
		case u.Kind == ir.MapKind:
			w.eachLeaf(u.Key, p.path+"{k}", at.Behind(), follow)
			w.eachLeaf(u.Elem, p.path+"{v}", at.Behind(), follow)
		}
	}
}

// eachWriteBack calls visit for the outside calls whose writes come back.
func (a *analysis) eachWriteBack(visit func(site)) {
	for _, in := range a.insts {
		for o := range in.f.ops() {
			if writesBack(o) {
				a.payer = in.tree
				visit(site{in, o})
			}
		}
	}
	a.payer = nil
}

// fillArguments adds the memory that outside functions may allocate to the places in their arguments, and reports whether that is new.
// If the program stores pointers in a place itself, their objects also stand for that memory. So no false aliases arise if a function only reads.
func (a *analysis) fillArguments() (grown bool) {
	a.eachWriteBack(func(s site) {
		constants := a.outsideConstants(s.in, s.at, a.callee(s.in, s.at, s.at.fn, false))
		argumentWalk{
			analysis: a,
			enter: func(p pointer, _ *ir.Type, _ stack.Label) bool {
				return !p.o.init && p.o.kind != global && p.o.kind != entity
			},
			place: func(p pointer, t *ir.Type) {
				shape, empty := a.types.shape(t), p.o.find(p.path).empty()
				if shape == funcShape || !empty && shape != ifaceShape || a.filled[p] || a.isUnused(leaf{p.path, t}) {
					return
				}
				a.filled[p], grown = true, true
				fresh := a.decoded(fmt.Sprintf("back:%d:%p:%s", s.in.id, s.at, p.path), t)
				a.putMem(p.o, p.path, fresh)
				for q := range reach(fresh).all() {
					a.linked[q.o] = true
				}
				if empty {
					a.putMem(p.o, p.path, a.fitting(constants, t))
				}
			},
		}.arguments(s)
	})
	return grown
}

// MarkOutsideCalls sets the fields Shared, Lossy and Gives of the program's calls. It returns a finding for each call whose result may be
// memory of its arguments, if an entity has one of the two and the program writes to the other.
func (r *Report) MarkOutsideCalls() (found []Finding) {
	f, read, kept := r.a.known, map[*ir.Call]bool{}, map[*ir.Call]bool{}
	labels := map[site][]string{}
	r.a.eachWriteBack(func(s site) {
		f.findHolders()
		call, twins := s.at.step.(*ir.Call), &set{}
		isMap := func(t *ir.Type) bool { return t.Kind == ir.MapKind || t.Kind == ir.Host || ir.IsInterface(r.a.p, t) } // or may be one
		argumentWalk{
			analysis: r.a,
			enter: func(p pointer, t *ir.Type, at stack.Label) bool {
				shared := f.hasTwin(p.o, s)
				if shared || f.family(p.o).meets(f.state) { // before or after the call
					twins.put(p)
				}
				if shared {
					labels[s] = append(labels[s], string(at))
				}
				if shared && p.short && !f.isGivenShort(p.o) {
					labels[s] = append(labels[s], string(at)+stack.Shortened)
				}
				if ir.FindType(r.a.p, t, true, isMap) != nil {
					kept[call] = kept[call] || shared || f.isUsedAfter(p.o, s)
					call.Gives = !kept[call]
				}
				return !shared
			},
			place: func(p pointer, t *ir.Type) {
				if r.a.types.shape(t) != ifaceShape {
					return
				}
				reads := func(e *event) bool {
					return overlap(e.path, p.path) && (s != site{e.in, e.at} || f.passesAgain(p.o, s))
				}
				read[call] = read[call] || slices.ContainsFunc(f.readsOf(p.o), reads)
				call.Lossy = !read[call]
			},
		}.arguments(s)
		call.Shared = unionOf(call.Shared, labels[s])
		if w := cmp.Or(f.writeToResult(s, twins), f.writeToArgument(s)); w != nil {
			found = append(found, Finding{Kind: Writes, At: s.in.place(s.at), What: call.Func, Write: w.in.place(w.at), Unsure: true})
		}
	})
	r.a.markCallers(labels)
	return distinct(found)
}

func unionOf(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// markCallers sets Back and Shared of the calls during which only some labels of an outside call apply. labels has those of each instance. With
//
//	do("PUT", cart.Lines)
//	do("GET", &local)
//
// the outside call in do has a label for the entity's lines, and the second call of do takes it away.
func (a *analysis) markCallers(labels map[site][]string) {
	possible, listed := map[ir.Step][]string{}, map[ir.Step][]string{}
	a.eachWriteBack(func(s site) {
		all := s.at.step.(*ir.Call).Shared
		if len(all) == 0 {
			return
		}
		for up := range s.in.callsAbove() {
			if call := up.at.step; up.in.f.fn.File != "" {
				possible[call], listed[call] = unionOf(possible[call], labels[s]), unionOf(listed[call], all)
			}
		}
	})
	for call, some := range possible {
		if back, shared := ir.Labels(call); back != nil && len(some) < len(listed[call]) {
			*back, *shared = true, some
		}
	}
}

// isGivenShort reports whether the list o is the process's own, and was shortened before each crossing, as by a deletion. The other side then lacks its end too.
func (f *facts) isGivenShort(o *object) bool {
	isWhole := func(e *edge) bool {
		return !slices.ContainsFunc(e.x.at.args, func(v *value) bool {
			return v != nil && !reach(f.a.all(e.x.in, v)).filter(func(p pointer) bool { return p.o == o && p.short }).empty()
		})
	}
	return len(o.sources) == 0 && !slices.ContainsFunc(o.copies, isWhole)
}

// isUsedAfter reports whether a frame or a goroutine may use o after the call s.
func (f *facts) isUsedAfter(o *object, s site) bool {
	_, waits := f.waiting(o, s.in)
	return waits || len(f.sharers[o]) > 0 || f.liveObjects(s.in, s.at).has(o)
}

// passesAgain reports whether a loop may pass the same o to the call s again.
func (f *facts) passesAgain(o *object, s site) bool {
	return slices.ContainsFunc(f.holders[o], func(h site) bool {
		return h.in.f.follows(h.at, h.at, nil) && (h == s || during(h.in, h.at, s.in))
	})
}

// handedBack returns the objects that s returns or puts into its arguments. Each may be an argument of its type.
func (f *facts) handedBack(s site) (list []*object) {
	for _, v := range slices.Concat(s.at.dsts, s.at.args) {
		for p := range reach(f.a.all(s.in, v)).all() {
			if p.o.kind == argument && slices.Contains(s.at.dsts, v) || f.a.linked[p.o] {
				list = append(list, p.o)
			}
		}
	}
	return list
}

// writeTo returns a write to the struct, map or list o for which counts is true, or nil. An append does not count.
func (f *facts) writeTo(o *object, counts func(*event) bool) *event {
	shape := f.a.types.shape(o.typ)
	i := slices.IndexFunc(f.writes[o], func(w *event) bool { return !w.behindLength && counts(w) })
	if i < 0 || shape != structShape && shape != mapShape && shape != listShape {
		return nil
	}
	return f.writes[o][i]
}

// writeToResult returns a write to what s hands back, if that has the type of an object behind the given pointers. Otherwise it returns nil.
func (f *facts) writeToResult(s site, given *set) (w *event) {
	alike := map[string]bool{}
	for p := range reach(given).all() {
		if !f.a.linked[p.o] {
			alike[p.o.typ.String()] = true
		}
	}
	for _, o := range f.handedBack(s) {
		if alike[o.typ.String()] {
			w = cmp.Or(w, f.writeTo(o, func(*event) bool { return true }))
		}
	}
	return w
}

// writeToArgument looks for an argument of s that stays in use, while an entity gets a result of its type. It returns a later write to either, or nil.
func (f *facts) writeToArgument(s site) (w *event) {
	stored := map[string]*event{} // by type: a write to the entity's copy, or nil
	for _, o := range f.handedBack(s) {
		if f.a.linked[o] || !f.family(o).meets(f.state) {
			continue
		}
		for same := range f.family(o).all() {
			stored[o.typ.String()] = cmp.Or(stored[o.typ.String()], f.writeTo(same, func(*event) bool { return same != o }))
		}
	}
	isLater := func(e *event) bool { return e.in != s.in || s.in.f.follows(s.at, e.at, nil) }
	for _, v := range s.at.args {
		for p := range reach(f.a.all(s.in, v)).all() {
			if other, alike := stored[p.o.typ.String()]; alike && f.isUsedAfter(p.o, s) {
				w = cmp.Or(w, f.writeTo(p.o, isLater), other, f.passedLater(p.o, s))
			}
		}
	}
	return w
}

// passedLater returns another outside call in the function of s that may get o afterwards, as a write. Otherwise it returns nil.
func (f *facts) passedLater(o *object, s site) *event {
	passes := func(v *value) bool { return v != nil && leadsTo(f.a.all(s.in, v), o) }
	for later := range s.in.f.ops() {
		if later != s.at && writesBack(later) && s.in.f.follows(s.at, later, nil) && slices.ContainsFunc(later.args, passes) {
			return &event{in: s.in, at: later, o: o}
		}
	}
	return nil
}

// hasTwin reports whether plain Go could show a write to o, during the call s, through a package variable or through the other side of a crossing.
func (f *facts) hasTwin(o *object, s site) bool {
	w, twin := &event{in: s.in, at: s.at, o: o}, f.state.has(o)
	walk(o, map[*object]bool{}, func(x *object) (originals []*object) {
		twin = twin || slices.ContainsFunc(x.copies, func(e *edge) bool { return f.hides(e, w) })
		for _, e := range x.sources {
			originals = append(originals, e.from)
		}
		return originals
	})
	return twin
}

// hides is like crossing for one write.
func (f *facts) hides(e *edge, w *event) bool {
	moves := e.x.at.kind == opReceive // the mailbox does not keep the original
	if moves || e.x.at.accept || !f.held(e) || w.o == e.from && !f.precedes(e, site{w.in, w.at}, map[site]bool{}) {
		return false
	}
	given, others := f.sides(e)
	if w.o != e.from && others.has(w.o) {
		others = given
	} else if e.from.kind == entity { // another part of the state
		return false
	}
	_, seen := f.looks(others, w, false)
	return seen && !f.moved(e)
}

// precedes reports whether the call s may get a concrete object after e has copied it. Unlike after, it does not assume so for each pointer that is
// loaded from memory, since all but the arguments themselves are.
func (f *facts) precedes(e *edge, s site, seen map[site]bool) bool {
	if seen[s] {
		return false
	}
	seen[s] = true
	form, marks := s.in.f, f.callsTo(s.in, e.x.in)
	if s.in == e.x.in {
		marks = append(slices.Clone(marks), e.x.at)
	}
	leads := func(v *value) bool { return v != nil && leadsTo(f.a.all(s.in, v), e.from) }
	for _, mark := range marks {
		var isOld func(v *value) bool
		isOld = func(v *value) bool {
			if !leads(v) {
				return false
			}
			wraps := v.def != nil && slices.Contains([]opKind{opAlloc, opList, opBox, opStruct}, v.def.kind)
			return form.aliveSince(mark, s.at, v) || wraps && slices.ContainsFunc(v.def.args, isOld)
		}
		for v := range form.liveAfter(mark) {
			if !form.follows(mark, s.at, nil) || !leads(v) {
				continue
			}
			inOrder := form.follows(mark, s.at, v.def) && !form.follows(s.at, mark, v.def) // not merely in the same loop
			if inOrder || slices.ContainsFunc(s.at.args, isOld) {
				return true
			}
		}
	}
	return slices.ContainsFunc(s.in.incoming, func(up site) bool { return f.precedes(e, up, seen) })
}
