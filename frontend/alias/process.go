// This file models what is special about processes: the results of functions outside, and copies that are kept across a wait.

package alias

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/compile/golink"
	"github.com/stateful-entities/sfc/ir"
)

// outsideConstants returns the constants that the function outside may hand back at the call o: those that it has got as arguments, and those of the
// package variables that it uses. Pointers to these keep their identity, unless the variable cannot be linked. Lists and maps are always
// copies. stub is the instance of the function's placeholder.
func (a *analysis) outsideConstants(in *instance, o *op, stub *instance) *set {
	constants := &set{}
	for _, v := range o.args {
		constants.add(constantPointers(a.all(in, v)))
	}
	for _, v := range a.p.Vars {
		g := a.byKey[globalKey+v.Name]
		if v.Outside == "" || g == nil {
			continue
		}
		held := constantPointers(one(pointer{o: g}))
		if golink.Variable(a.p, v) == "" {
			held = a.copies(a.cross(in, o, stub, true), held, "the result of "+stub.f.fn.Name)
		}
		constants.add(held)
	}
	return constants
}

// outsideResults adds these constants and new memory to the results of the call o.
func (a *analysis) outsideResults(in *instance, o *op, stub *instance) {
	constants := a.outsideConstants(in, o, stub)
	for i, v := range o.dsts {
		if v == nil {
			continue
		}
		for _, l := range a.types.leaves(v.typ) {
			if a.types.shape(l.typ) == ifaceShape && ir.Implements(a.p, l.typ, ir.Basic(ir.Error)) && !a.errorsMayHold(constants) {
				a.put(in, v, l.path, a.foreign())
				a.put(in, v, l.path, a.fitting(constants, l.typ))
				continue
			}
			fresh := a.fromOutside(fmt.Sprintf("%s%d:%p:%d", resultKey, in.id, o, i), l.typ)
			for p := range reach(fresh).all() {
				if p.o.kind == argument {
					a.fill(p.o, constants)
				}
			}
			a.put(in, v, l.path, fresh)
			a.put(in, v, l.path, a.fitting(constants, l.typ))
		}
	}
}

// errorsMayHold reports whether an error of one of the program's types may be one of the pointers in s, or lead to one.
func (a *analysis) errorsMayHold(s *set) bool {
	pointers := s.filter(func(p pointer) bool { return !p.o.box })
	fits := func(t *ir.Type) bool { return t.Kind == ir.PtrKind && !a.fitting(pointers, t).empty() }
	return !pointers.empty() && slices.ContainsFunc(a.implementers(ir.Basic(ir.Error)), func(t *ir.Type) bool { return ir.FindType(a.p, t, true, fits) != nil })
}

// foreign returns the token that stands for the interface values from outside whose types the analysis does not know.
func (a *analysis) foreign() *set {
	o := a.object(foreignKey, argument, ir.Basic(ir.Bool))
	o.box = true
	return one(pointer{o: o})
}

const foreignKey = "foreign"

// AssertsOutside reports whether a type assertion between two lines of a file may get a value that an outside function has returned.
func (r *Report) AssertsOutside(file string, first, last int) bool {
	foreign := r.a.byKey[foreignKey]
	return foreign != nil && slices.ContainsFunc(r.a.insts, func(in *instance) bool {
		return in.f.fn.File == file && slices.ContainsFunc(in.f.list, func(o *op) bool {
			return o.kind == opAssert && first <= ir.Line(o.step) && ir.Line(o.step) <= last && r.a.known.refersTo(in, o.args[0], foreign)
		})
	})
}

// callForeign applies the method call o on that token, which may be an error of any other package.
func (a *analysis) callForeign(in *instance, o *op) {
	for _, t := range a.implementers(ir.Basic(ir.Error)) {
		f := a.method(t, o.name)
		if t.Kind == ir.PtrKind && f != nil && f.Suspends && strings.Contains(t.Elem.Name, ".") && ir.Implements(a.p, t, o.typ) {
			a.apply(in, o, f, nil, nil, append([]*value{nil}, o.args[1:]...), false)
		}
	}
}

// constantPointers returns the pointers and interface values that s leads to and that initialization has made.
func constantPointers(s *set) *set {
	out := &set{}
	for p := range reach(s).all() {
		if p.o.init && (p.o.form == variable || p.o.box || p.path != "") {
			out.put(p)
		}
	}
	return out
}

// Stale returns a finding for each value that a process exchanges with an entity and uses after a wait, if a request may write to
// the entity's side meanwhile. At is the call that copies the value, Write the write, and Other the wait. waits reports whether the
// function with the given name waits.
func (r *Report) Stale(waits func(name string) bool) []Finding {
	var found []Finding
	for _, a := range r.checked {
		found = append(found, a.known.staleCopies(waits)...)
	}
	return distinct(found)
}

func (f *facts) staleCopies(waits func(name string) bool) []Finding {
	var out []Finding
	for _, e := range f.a.edges {
		if e.x.at.accept || e.x.at.starts || e.from.init || e.x.callee != nil && e.x.callee.f.fn.Outside != "" {
			continue
		}
		kept, stored := e.to, e.from // by the process, and by the entity
		if !e.x.result {
			kept, stored = e.from, e.to
		}
		if !f.state.has(stored) || len(f.writes[stored]) == 0 {
			continue
		}
		wait, ok := f.waitHolding(kept, waits)
		if !ok && e.x.result { // it may reach the process as the copy of a copy
			for o := range f.family(kept).all() {
				if wait, ok = f.waitHolding(o, waits); ok {
					break
				}
			}
		}
		if !ok {
			continue
		}
		for _, w := range f.writes[stored] {
			elsewhere := stored.kind == entity && !within(w.path, e.part) && !within(e.part, w.path)
			if !w.behindLength && (w.mem || stored.kind == entity) && !elsewhere && !f.neverRead(f.family(kept), w, false) {
				out = append(out, Finding{Kind: Stale, At: e.x.in.place(e.x.at), What: e.what, Write: w.in.place(w.at), Other: wait.in.place(wait.at)})
			}
		}
	}
	return distinct(out)
}

// waitHolding returns a call that waits, and after which its frame may still use o.
func (f *facts) waitHolding(o *object, waits func(name string) bool) (site, bool) {
	for _, h := range f.holders[o] {
		for _, callee := range h.in.called[h.at] {
			if !h.at.starts && f.waiters[callee] && waits(callee.f.fn.Name) {
				return h, true
			}
		}
	}
	return site{}, false
}

// startsWith is like [callgraph.Values.StartsWith] for one solution.
func (a *analysis) startsWith(variable string, matters func(*ir.Type) bool) (places []Place) {
	g := a.byKey[globalKey+variable]
	if g == nil {
		return nil
	}
	held := a.objectsOf(reach(one(pointer{o: g})))
	for _, e := range a.edges {
		isStored := e.x.at.starts || e.x.in.f.fn.File == "" && a.known.state.has(e.to)
		if !isStored || e.x.at.accept || e.x.result {
			continue
		}
		if held.has(e.from.class) && e.from.typ != nil && matters(e.from.typ) {
			places = append(places, e.x.in.place(e.x.at))
		}
	}
	return places
}

// sourceCalls returns the calls in the program's source that lead to in, if its function has no source itself, as those for channels.
func (in *instance) sourceCalls() (calls []site) {
	if in.f.fn.File != "" {
		return nil
	}
	seen := map[*instance]bool{in: true}
	for list := []*instance{in}; len(list) > 0; list = list[1:] {
		for _, s := range list[0].incoming {
			if s.in.f.fn.File != "" {
				calls = append(calls, s)
			} else if !seen[s.in] {
				seen[s.in], list = true, append(list, s.in)
			}
		}
	}
	return calls
}

// Escaping returns the calls in the program's source to functions without source that allocate a variable which gets into a state or to a process.
// If crossing is true for the type of the variable, any copy of it counts.
func (r *Report) Escaping(crossing func(*ir.Type) bool) (steps []ir.Step) {
	f := r.a.known
	for _, o := range f.a.objects {
		if in := o.allocatedAt.in; in == nil || in.f.fn.File != "" || o.init || o.typ == nil {
			continue
		}
		escapes := f.state.has(o) || len(o.copies) > 0 && crossing(o.typ)
		for same := range f.family(o).all() {
			escapes = escapes || f.state.has(same) || f.started[same] != nil
		}
		for _, call := range o.allocatedAt.in.sourceCalls() {
			if escapes {
				steps = append(steps, call.at.step)
			}
		}
	}
	return steps
}
