// This file finds the memory that stored values may share, from their types alone.
//
// An earlier version of the program may have stored a pointer into a field or a slice. That pointer must survive the next encoding, even if
// no function takes such an address any more.

package codegen

import (
	"cmp"
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// findOverlaps adds to g.inner, g.fields, g.sliced and g.alike what is possible within each state, and within a process.
func (g *gen) findOverlaps() {
	dynamic := g.heldTypes()
	for _, e := range g.p.Entities {
		g.noteOverlaps(g.typesIn(dynamic, ir.NamedType(e.Name)))
	}
	var variables []*ir.Type
	waits := g.waits
	for _, fn := range g.order {
		var stored []*ir.Local
		switch {
		case fn.facts.Waits:
			stored = slices.Concat(fn.f.Params, fn.f.Results, fn.f.Captures, fn.f.Locals)
		case fn.stored:
			stored = slices.Concat(fn.f.Params, fn.f.Captures)
		case waits:
			stored = fn.f.Captures
		}
		for _, l := range stored {
			variables = append(variables, l.Type)
		}
	}
	g.noteOverlaps(g.typesIn(dynamic, variables...))
	for _, x := range g.pure {
		g.noteOverlaps(g.typesIn(dynamic, slices.Concat(x.Params, x.Results)...))
	}
}

// typesIn returns the given types, and those of all values that they can lead to. dynamic is the result of heldTypes.
func (g *gen) typesIn(dynamic func(*ir.Type) []*ir.Type, next ...*ir.Type) (all []*ir.Type) {
	for seen := map[string]bool{}; len(next) > 0; next = next[1:] {
		t := next[0]
		if t == nil || seen[t.String()] {
			continue
		}
		u := g.underlying(t)
		seen[t.String()], all, next = true, append(all, t), append(next, u.Key, u.Elem)
		fields, _ := ir.Fields(g.p, u)
		for _, f := range fields {
			next = append(next, f.Type)
		}
		if ir.IsInterface(g.p, t) {
			next = append(next, dynamic(t)...)
		}
	}
	return all
}

// heldTypes returns a function that lists those of ir.DynamicTypes that implement an interface, in their order.
func (g *gen) heldTypes() func(*ir.Type) []*ir.Type {
	dynamic, places := ir.DynamicTypes(g.p), map[string]int{}
	var others []int // these are not declared
	for i, d := range dynamic {
		places[d.String()] = i
		if kind := cmp.Or(d.Elem, d).Kind; kind != ir.NamedKind && kind != ir.RefKind {
			others = append(others, i)
		}
	}
	return func(face *ir.Type) (list []*ir.Type) {
		sigs, _ := ir.Sigs(g.p, face)
		if len(sigs) == 0 {
			return dynamic
		}
		found := slices.DeleteFunc(slices.Clone(others), func(i int) bool { return !ir.Implements(g.p, dynamic[i], face) })
		for _, t := range g.implementers(face, sigs[0].Name) {
			if i, ok := places[t.String()]; ok {
				found = append(found, i)
			}
		}
		for _, i := range slices.Sorted(slices.Values(found)) {
			list = append(list, dynamic[i])
		}
		return list
	}
}

// noteOverlaps records how values of the given types may point into each other.
func (g *gen) noteOverlaps(types []*ir.Type) {
	pointed, listed, contained := map[string]*ir.Type{}, map[string]bool{}, map[string]bool{} // by shape
	for _, t := range types {
		switch u := g.underlying(t); u.Kind {
		case ir.ListKind:
			listed[g.shape(u.Elem)] = true
		case ir.PtrKind:
			pointed[g.shape(u.Elem)] = u.Elem
			if g.underlying(u.Elem).Kind == ir.ArrayKind { // it may be a part of any array with such elements
				contained[g.shape(u.Elem)], listed[g.shape(g.underlying(u.Elem).Elem)] = true, true
			}
		}
	}
	for _, t := range types {
		u := g.underlying(t)
		if u.Kind == ir.ArrayKind && (listed[g.shape(u.Elem)] || pointed[g.shape(u.Elem)] != nil) {
			contained[g.shape(u.Elem)], g.sliced[g.underlying(u.Elem).String()] = true, true
		}
		fields, _ := ir.Fields(g.p, u)
		for _, f := range fields {
			if shape := g.shape(f.Type); pointed[shape] != nil {
				contained[shape], g.fields[u.Name+"."+f.Name] = true, true
			}
		}
	}
	for _, t := range types {
		shape := g.shape(t)
		to := pointed[shape]
		if to == nil {
			continue
		}
		if contained[shape] || listed[shape] {
			g.inner[t.String()] = true
		}
		if !to.Equal(t) && !slices.ContainsFunc(g.alike, func(p [2]*ir.Type) bool { return p[0].Equal(to) && p[1].Equal(t) }) {
			g.alike = append(g.alike, [2]*ir.Type{to, t})
		}
	}
}

// inherited reports whether pointers to type t are left to [runner.DecInherited], because no function makes one that points into another value.
func (g *gen) inherited(t *ir.Type) bool {
	return !g.taken[g.shape(t)] && g.underlying(t).Kind != ir.ArrayKind
}

// encField returns the statement that precedes the encoding of a field in g.fields.
func (g *gen) encField(fd *ir.FieldDef) string {
	call := "runner.EncField(e, &v." + fd.Name + ")"
	if g.inherited(fd.Type) {
		return "if e.Inherited() {\n" + call + "\n}"
	}
	return call
}

// shape returns a text that is the same for types between whose pointers Go can convert.
func (g *gen) shape(t *ir.Type) (text string) {
	if known, ok := g.shapes[t]; ok {
		return known
	}
	defer func() { g.shapes[t] = text }()
	u := g.underlying(t)
	if u.Kind == ir.Duration {
		u = ir.Basic(ir.I64)
	}
	fields, _ := ir.Fields(g.p, u)
	if len(fields) == 0 {
		return u.String()
	}
	for _, f := range fields {
		text += f.Name + " " + f.Type.String() + ";"
	}
	return text
}
