// This file finds out which roots must be analyzed together; see parts.go.
//
// A root is a sharer of an entity type if it leads to code that uses a field with pointers, other than through a sealed call. A call to another
// entity is sealed if it does nothing to the pointers in states that its callee, which is a root itself, would not do for any other caller:
//
//	account.Note("paid")    // sealed, even if Note appends to a list
//	account.SetTags(tags)   // not sealed, if the account keeps the list

package alias

import (
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// A sharing has what is known so far about the needs of all roots.
type sharing struct {
	needs
	static *analysis // never runs; it has the forms of the functions
	used   map[*ir.Func][]string
}

// newSharing returns the needs that follow from static calls. They save most parts a second analysis.
func newSharing(p *ir.Program, types *types, roots []*ir.Func) *sharing {
	s := &sharing{needs{}, newAnalysis(p, types, 0, unlimited), map[*ir.Func][]string{}}
	for _, root := range roots {
		seen := map[*ir.Func]bool{}
		var visit func(f *ir.Func, shares bool)
		visit = func(f *ir.Func, shares bool) {
			if was, ok := seen[f]; f == nil || f.File == "" || ok && (was || !shares) {
				return
			}
			seen[f] = shares
			s.note(root, f, shares)
			for o := range s.static.form(f).ops() {
				visit(o.fn, shares && (o.kind != opInvoke || !isRoot(o.fn) || types.passesHandle(o.fn)))
			}
		}
		visit(root, true)
	}
	return s
}

// note records that root leads to f. shares is false if it only does through sealed calls.
func (s *sharing) note(root, f *ir.Func, shares bool) {
	p := s.static.p
	if f.Entity != "" && !ofLibrary(p, f.Entity) { // for the rule in key.go
		s.add(need{root: root}, need{root: p.Func(p.Entity(f.Entity).Key)})
	}
	for _, name := range s.pointersUsed(f) {
		if s.add(need{root: root}, need{entity: name}); shares {
			s.add(need{entity: name}, need{root: root})
		}
	}
}

// pointersUsed returns the entity types of the program of which f uses or initializes a field with pointers.
func (s *sharing) pointersUsed(fn *ir.Func) []string {
	return cached(s.used, fn, func() (names []string) {
		f := s.static.form(fn)
		for o := range f.ops() {
			name := fn.Entity
			if o.kind == opCreate {
				name = o.name
			} else if f.self == nil || !slices.Contains(o.args, f.self) {
				continue
			}
			t := ir.NamedType(name)
			if o.kind == opFieldPtr {
				t = o.dst.typ.Elem
			}
			if len(s.static.types.leaves(t)) > 0 && !ofLibrary(s.static.p, name) && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
		return names
	})
}

// learn adds the needs that a, the finished analysis of the roots, shows.
func (s *sharing) learn(a *analysis, roots []*ir.Func) {
	open := a.known.lasting()
	for _, root := range roots {
		seen := map[*instance]bool{}
		var visit func(in *instance, shares bool)
		visit = func(in *instance, shares bool) {
			if was, ok := seen[in]; ok && (was || !shares) {
				return
			}
			seen[in] = shares
			s.note(root, in.f.fn, shares)
			for callee := range in.own {
				visit(callee, shares)
			}
			for callee, calls := range in.invoked {
				visit(callee, shares && slices.ContainsFunc(calls, func(o *op) bool { return open[site{in, o}] || !a.passesData(in, o, callee) }))
			}
		}
		visit(a.instKeys[root.Name], true)
	}
}

// lasting returns the calls to other entities whose copies may matter to other requests: an argument is stored, or a result that shares
// its original with a state is written to.
func (f *facts) lasting() map[site]bool {
	calls := map[site]bool{}
	for _, e := range f.a.edges {
		taken, origin := f.family(e.to), e.from.class // a copy is its own class if it is that of a part of a state
		if e.x.result && (origin.kind == copied || f.family(origin).meets(f.state)) && f.written(taken) || !e.x.result && taken.meets(f.state) {
			calls[site{e.x.in, e.x.at}] = true
		}
	}
	return calls
}

// passesData reports whether o calls a root of the program, and passes nothing that could direct the flow of other pointers: no handles or functions in
// either direction, and no arguments with methods or with places for pointers.
func (a *analysis) passesData(in *instance, o *op, callee *instance) bool {
	if f := callee.f.fn; !isRoot(f) || ofLibrary(a.p, f.Entity) || a.types.passesHandle(f) {
		return false
	}
	for _, v := range callee.f.params {
		for p := range a.all(callee, v).all() {
			if p.o.box || p.o.typ == nil || len(a.inner(p.o.typ)) > 0 {
				return false
			}
		}
	}
	results := &set{}
	results.add(callee.raises)
	for _, v := range o.dsts {
		results.add(a.all(in, v))
	}
	for p := range reach(results).all() {
		if p.o.kind == function || p.o.kind == library || a.types.hasHandle(p.o.typ) {
			return false
		}
	}
	return true
}

// passesHandle reports whether the type of a parameter or result of f contains a handle.
func (ts *types) passesHandle(f *ir.Func) bool {
	return slices.ContainsFunc(slices.Concat(f.Params, f.Results), func(l *ir.Local) bool { return ts.hasHandle(l.Type) })
}

// hasHandle reports whether t contains a type of package concurrent through which pointers may pass.
func (ts *types) hasHandle(t *ir.Type) bool {
	return ir.FindType(ts.p, t, true, func(t *ir.Type) bool { return strings.HasPrefix(t.Name, "sfc.") && len(ts.leaves(t)) > 0 }) != nil
}
