// This file models what is special about processes: the results of functions outside, and copies that are kept across a wait.

package alias

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// outsideResults adds to the results of the call o new memory, and the constants that a function outside may return: those that it has got as
// arguments, and those of the package variables that it uses. Pointers to these keep their identity, unless the variable cannot be
// linked. Lists and maps are always copies. stub is the instance of the function's placeholder.
func (a *analysis) outsideResults(in *instance, o *op, stub *instance) {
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
		if _, _, linked := ir.Linked(a.p, v); !linked {
			held = a.copies(a.cross(in, o, stub, true), held, "the result of "+stub.f.fn.Name)
		}
		constants.add(held)
	}
	for i, v := range o.dsts {
		if v == nil {
			continue
		}
		for _, l := range a.types.leaves(v.typ) {
			if constants.empty() && a.types.shape(l.typ) == ifaceShape && ir.Implements(a.p, l.typ, ir.Basic(ir.Error)) {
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
	return r.gather(func(f *facts) []Finding { return f.staleCopies(waits) })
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
		wait, ok := f.waitHolding(kept, waits)
		if !ok && e.x.result { // it may reach the process as the copy of a copy
			for o := range f.family(kept).all() {
				if wait, ok = f.waitHolding(o, waits); ok {
					break
				}
			}
		}
		if !ok || !f.state.has(stored) {
			continue
		}
		for _, w := range f.writes[stored] {
			elsewhere := stored.kind == entity && !within(w.path, e.part) && !within(e.part, w.path)
			if !w.behindLength && (w.mem || stored.kind == entity) && !elsewhere {
				out = append(out, Finding{Kind: Stale, At: e.x.in.place(e.x.at), What: e.what, Write: w.in.place(w.at), Other: wait.in.place(wait.at)})
			}
		}
	}
	return distinct(out)
}

// waitHolding returns a call that waits, and after which its frame may still use o.
func (f *facts) waitHolding(o *object, waits func(name string) bool) (site, bool) {
	for _, h := range f.holders[o] {
		for callee := range h.in.called[h.at] {
			if !h.at.starts && waits(callee.f.fn.Name) {
				return h, true
			}
		}
	}
	return site{}, false
}

var makers = regexp.MustCompile(`^sfc\.(Make|New|After|With|derive|local|scope\.until)`)

// isMaker reports whether f makes a channel, timer or context. Such a function has an instance for each call, whatever the limits. Otherwise one
// channel that escapes would make all others signals. None of them is recursive, so the number of instances stays bounded.
func isMaker(f *ir.Func) bool { return f.File == "" && makers.MatchString(f.Name) }

// sourceCalls returns the calls in the program's source that lead to in, if its function has no source itself, as those for channels.
func (in *instance) sourceCalls() (calls []site) {
	if in.f.fn.File != "" {
		return nil
	}
	seen := map[*instance]bool{in: true}
	for list := []*instance{in}; len(list) > 0; list = list[1:] {
		sites := slices.Clone(list[0].incoming)
		if from := list[0].parent; from != nil && len(from.invoked[list[0]]) > 0 {
			sites = append(sites, site{from, from.invoked[list[0]][0]})
		}
		for _, s := range sites {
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
	for _, a := range r.parts {
		if a.known != nil {
			steps = append(steps, a.known.escaping(crossing)...)
		}
	}
	return steps
}

func (f *facts) escaping(crossing func(*ir.Type) bool) (steps []ir.Step) {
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
