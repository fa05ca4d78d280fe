// This file models the writes of outside functions through their arguments.
//
// Nobody knows which memory such a function writes to, and most write to none. So the writes cause no findings. Instead, each call gets the labels
// of the memory to which a write would cause one, and the runner checks the actual writes against these.

package alias

import (
	"fmt"
	"slices"

	"github.com/stateful-entities/sfc/internal/stack"
	"github.com/stateful-entities/sfc/ir"
)

// writesBack reports whether o is an outside call whose writes come back.
func writesBack(o *op) bool {
	call, ok := o.step.(*ir.Call)
	return ok && o.kind == opCall && call.Back
}

// An argumentWalk visits the memory that the arguments of a call lead to.
type argumentWalk struct {
	*analysis
	enter func(p pointer, at stack.Label) bool // reports whether to look behind a pointer
	place func(p pointer, t *ir.Type)          // gets each place there that can hold one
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
		key := labeled{pointer{o: p.o, path: p.path}, at}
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
			w.eachLeaf(p.o.typ, "", at, follow)
		case !w.enter(p, at):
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

// fillArguments gives the memory that outside functions may allocate to the places in their arguments, and reports whether that is new.
// If the program stores pointers in a place itself, their objects also stand for that memory. So no false aliases arise if a function only reads.
func (a *analysis) fillArguments() (grown bool) {
	a.eachWriteBack(func(s site) {
		constants := a.outsideConstants(s.in, s.at, a.callee(s.in, s.at, s.at.fn, false))
		argumentWalk{
			analysis: a,
			enter:    func(p pointer, _ stack.Label) bool { return !p.o.init && p.o.kind != global && p.o.kind != entity },
			place: func(p pointer, t *ir.Type) {
				shape, empty := a.types.shape(t), p.o.find(p.path).empty()
				if shape == funcShape || !empty && shape != ifaceShape || a.filled[p] || a.isUnused(leaf{p.path, t}) {
					return
				}
				a.filled[p], grown = true, true
				a.putMem(p.o, p.path, a.decoded(fmt.Sprintf("back:%d:%p:%s", s.in.id, s.at, p.path), t))
				if empty {
					a.putMem(p.o, p.path, a.fitting(constants, t))
				}
			},
		}.arguments(s)
	})
	return grown
}

// MarkOutsideCalls sets the fields Shared and Lossy of the program's calls.
func (r *Report) MarkOutsideCalls() {
	f, read := r.a.known, map[*ir.Call]bool{}
	r.a.eachWriteBack(func(s site) {
		r.a.payer = nil // the analysis cannot begin again
		call := s.at.step.(*ir.Call)
		argumentWalk{
			analysis: r.a,
			enter: func(p pointer, at stack.Label) bool {
				shared := f.hasTwin(p.o, s)
				if shared && !slices.Contains(call.Shared, string(at)) {
					call.Shared = append(call.Shared, string(at))
				}
				return !shared
			},
			place: func(p pointer, t *ir.Type) {
				if r.a.types.shape(t) == ifaceShape {
					read[call] = read[call] || slices.ContainsFunc(f.readsOf(p.o), func(e *event) bool { return e.at != s.at && overlap(e.path, p.path) })
					call.Lossy = !read[call]
				}
			},
		}.arguments(s)
		slices.Sort(call.Shared)
	})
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
