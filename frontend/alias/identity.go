// This file finds comparisons of pointers that may be copies.

package alias

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// identity returns a finding for each comparison of two pointers in which one may refer to a copy of the other's object.
// It also returns findings for calls to cap with a copied slice.
func (f *facts) identity() []Finding {
	var out []Finding
	sentinels := f.sentinels()
	for _, in := range f.a.insts {
		f.a.payer = in.tree
		for o := range in.f.ops() {
			if g, ok := f.compares(in, o, f.compared(in, o), sentinels); ok {
				out = append(out, g)
			} else if g, ok := f.compares(in, o, f.unwrapped(in, o, sentinels), sentinels); ok {
				g.Unsure = true
				out = append(out, g)
			}
		}
	}
	return out
}

// compares returns a finding if the operation o compares two pointers, and one may refer to a copy of the other's object.
// Sentinels are exempt: they keep their identity when they are copied.
//
// compares also returns a finding if both pointers may refer to the same object of a package variable, and the state of an
// entity may contain this object, too. Each request loads the state anew, and with it a new copy of the object.
func (f *facts) compares(in *instance, o *op, pairs [][2]*set, sentinels *objects) (Finding, bool) {
	for _, pair := range pairs {
		for p := range pair[0].all() {
			for q := range pair[1].all() {
				class := p.o.class
				switch {
				case class != q.o.class || p.path != q.path || sentinels.has(class):
				case class.init && f.inEntity(class) && (p.o != q.o || f.heldByEntity(p.o)):
					return Finding{Kind: Identity, At: in.place(o), What: f.variables()[class], State: true, Guess: f.guessOfPointer(p.o)}, true
				case p.o == q.o && p.o.kind != copied, f.madeApart(p.o, q.o):
				default:
					e := f.edgeInto(p.o, q.o, o.kind == opCap)
					if e == nil || e.x.at.accept || o.kind == opCap && f.chosen(f.a.get(in, o.args[0], "")) {
						continue
					}
					kind := Identity
					if o.kind == opCap {
						kind = Capacity
					}
					return Finding{Kind: kind, At: in.place(o), What: e.what, Write: e.x.in.place(e.x.at), Guess: cmp.Or(f.guessOfPointer(p.o), f.guessOfPointer(q.o))}, true
				}
			}
		}
	}
	return Finding{}, false
}

// sentinels returns the objects that keep their identity when they are copied. These are errors in package variables, such
// as io.EOF (see [ir.IsSentinel]): a value of type error is encoded as the name of its variable. But a pointer of a concrete
// type, such as *MyError, is encoded as the struct that it points to. So sentinels omits an error if the program may also
// encode such a pointer to it.
func (f *facts) sentinels() *objects {
	out, bare := &objects{a: f.a}, f.a.barePointers()
	for name, g := range f.a.byKey {
		variable, ok := strings.CutPrefix(name, globalKey)
		if !ok || g.kind != global {
			continue
		}
		if ir.IsHostName(variable) {
			out.put(g)
			continue
		}
		if v := f.a.p.Var(variable); v == nil || !ir.IsSentinel(f.a.p, v) {
			continue
		}
		if g.typ.Kind == ir.PtrKind {
			for p := range g.at("").all() {
				if p.path == "" && !bare[g.typ.Elem.Name] {
					out.put(p.o.class)
				}
			}
			continue
		}
		for box := range g.at("").all() {
			out.put(box.o.class)
			for p := range box.o.at("").all() {
				if p.o.typ != nil && !bare[p.o.typ.Name] {
					out.put(p.o.class)
				}
			}
		}
	}
	return out
}

// barePointers returns the names of all types T for which the program may encode a pointer of type *T outside of interface
// values. It looks for *T in the parameters and results of entities' methods, exported functions and started ones, in declared
// types, and in lists and maps inside interface values.
func (a *analysis) barePointers() map[string]bool {
	if a.types.bare == nil {
		a.types.bare = declaredPointers(a.p)
	}
	out := maps.Clone(a.types.bare)
	for _, o := range a.objects {
		if o.box && o.typ != nil && o.typ.Kind != ir.PtrKind {
			notePointers(out, o.typ)
		}
	}
	return out
}

// notePointers adds to out the name of each type T for which *T occurs in t.
func notePointers(out map[string]bool, t *ir.Type) {
	if t == nil {
		return
	}
	if t.Kind == ir.PtrKind && t.Elem != nil {
		out[t.Elem.Name] = true
	}
	notePointers(out, t.Key)
	notePointers(out, t.Elem)
}

// declaredPointers returns the part of barePointers that follows from the declarations of p.
func declaredPointers(p *ir.Program) map[string]bool {
	out := map[string]bool{}
	for _, d := range p.Types {
		notePointers(out, d.Is)
		for _, field := range d.Struct {
			notePointers(out, field.Type)
		}
	}
	started := ir.Started(p)
	for _, fn := range p.Funcs {
		if fn.Entity == "" && !fn.Exported && !started[fn] {
			continue
		}
		for _, l := range slices.Concat(fn.Params, fn.Results) {
			notePointers(out, l.Type)
		}
	}
	return out
}

// madeApart reports whether p and q, which have one class, are results of different calls to an instance that keeps neither. They are
// then different objects in plain Go, too.
func (f *facts) madeApart(p, q *object) bool {
	if p == q || p == p.class || q == q.class {
		return false
	}
	return !slices.ContainsFunc(p.class.copies, func(e *edge) bool {
		taken := f.family(e.to)
		return (taken.has(p) || taken.has(q)) && (!e.x.result || f.held(e)) || taken.has(p) && taken.has(q)
	})
}

// edgeInto returns an edge whose copy is p or q, or nil if there is none. If p and q are the same object, edgeInto skips
// edges whose original is no longer in use. It does not skip them if capacity is set, as for a call to cap.
func (f *facts) edgeInto(p, q *object, capacity bool) *edge {
	if q.id < p.id {
		p, q = q, p
	}
	for _, e := range slices.Concat(p.sources, q.sources) {
		if p != q || capacity || f.held(e) {
			return e
		}
	}
	return nil
}

// compared returns pairs of sets: the operation o compares the pointers in the first set of a pair with those in the
// second. For a call to cap, there is a pair for each copied slice, and both sets contain only the pointer to that slice.
func (f *facts) compared(in *instance, o *op) [][2]*set {
	a := f.a
	switch o.kind {
	case opCompare:
		if o.typ != nil { // a lookup of a key in a map
			return [][2]*set{f.keyPair(in, o.args[0], o.args[1])}
		}
		if o.args[0] == nil || o.args[1] == nil {
			return nil
		}
		var out [][2]*set
		for _, l := range a.types.leaves(o.args[0].typ) {
			out = append(out, [2]*set{pointersIn(a.get(in, o.args[0], l.path)), pointersIn(a.get(in, o.args[1], l.path))})
		}
		if a.types.shape(o.args[0].typ) != a.types.shape(o.args[1].typ) { // a concrete value and an interface value
			out = append(out, [2]*set{pointersIn(a.all(in, o.args[0])), pointersIn(a.all(in, o.args[1]))})
		}
		return out
	case opMapSet, opMapDel:
		return [][2]*set{f.keyPair(in, o.args[0], o.args[1])}
	case opCap:
		var out [][2]*set
		for p := range a.get(in, o.args[0], "").all() {
			if p.o.kind == copied {
				out = append(out, [2]*set{one(p), one(p)})
			}
		}
		return out
	case opExtern:
		if name, _, _ := strings.Cut(o.name, "["); comparing[name] {
			return [][2]*set{f.searched(in, o)}
		}
	}
	return nil
}

// unwrapped is like compared, for the errors that errors.Is may find inside its first argument. The analysis does not know which of them Unwrap returns.
func (f *facts) unwrapped(in *instance, o *op, sentinels *objects) [][2]*set {
	if o.kind != opExtern || o.name != "go:errors.Is" {
		return nil
	}
	isSentinel := func(x *object) bool { return sentinels.has(x.class) }
	targets := pointersIn(f.a.all(in, o.args[1]))
	for p := range targets.all() {
		if !isSentinel(p.o) {
			return [][2]*set{{follow(f.a.all(in, o.args[0]), isSentinel), targets}}
		}
	}
	return nil
}

// comparing lists the library functions that compare pointers in their arguments.
var comparing = map[string]bool{
	"go:slices.Contains": true, "go:slices.Index": true, "go:slices.Equal": true, "go:slices.Compact": true,
	"go:maps.Equal": true, "go:errors.Is": true,
}

// keyPair returns the pointers that Go compares when it looks up the key k in the map m: those in the keys of m, and those
// in k.
func (f *facts) keyPair(in *instance, m, k *value) [2]*set {
	if k == nil {
		return [2]*set{}
	}
	old := &set{}
	for p := range f.a.get(in, m, "").all() {
		for _, s := range p.o.under(p.path + "{k}") {
			old.add(s)
		}
	}
	return [2]*set{pointersIn(old), pointersIn(f.a.all(in, k))}
}

// searched returns the two sets of pointers that a library function such as slices.Contains compares. The first set has
// those in the elements of the first argument. The second set has those in the other arguments or in their elements.
func (f *facts) searched(in *instance, o *op) [2]*set {
	var out [2]*set
	for i := range out {
		out[i] = &set{}
	}
	for i, v := range o.args {
		for p := range f.a.all(in, v).all() {
			own := true
			for _, s := range p.o.under(p.path + "[]") {
				out[min(i, 1)].add(pointersIn(s))
				own = false
			}
			if own {
				out[min(i, 1)].add(pointersIn(one(p)))
			}
		}
	}
	return out
}

// pointersIn returns the pointers that Go compares when it compares the values in s. For an interface value, these are the
// pointers inside it. If the library made the interface value, its contents are unknown, and pointersIn returns the
// interface value itself.
func pointersIn(s *set) *set {
	out := &set{}
	for p := range s.all() {
		switch {
		case !p.o.box || p.o.opaque:
			out.put(p)
		case p.o.typ.Kind == 0:
		default:
			out.add(p.o.at(""))
		}
	}
	return out
}
