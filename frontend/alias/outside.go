// This file defines the arguments of requests, and which types and methods an interface value may stand for.

package alias

import (
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// fromOutside returns the pointers that a value of type t may contain if it comes from a request. They refer to memory that
// nothing else refers to. key identifies the argument of the request.
func (a *analysis) fromOutside(key string, t *ir.Type) *set {
	if a.types.shape(t) == ifaceShape {
		return a.boxesFromOutside(key, t)
	}
	content := t
	if u, _ := a.types.under(t); u.Kind == ir.PtrKind {
		content = u.Elem
	}
	return one(pointer{o: a.tree(key, content)})
}

// tree returns an object for the argument of a request that key identifies. This object stands for all memory in the
// argument whose contents have the type content. Since there is only one such object for each type, tree also ends for
// recursive types.
func (a *analysis) tree(key string, content *ir.Type) *object {
	k := key + ":" + content.String()
	if o := a.byKey[k]; o != nil {
		return o
	}
	o := a.memory(k, argument, content, unknown)
	for _, l := range a.inner(content) {
		if !a.isUnused(l) {
			a.putMem(o, l.path, a.fromOutside(key, l.typ))
		}
	}
	return o
}

// isUnused reports whether l is a field that leads to a type of an SDK, and that no function selects. Memory that is decoded there needs no objects:
// only the library can reach it, and only through an object that has one. An SDK may link thousands of types in this way.
func (a *analysis) isUnused(l leaf) bool {
	t, dot := l.typ, strings.LastIndexByte(l.path, '.')
	for t.Elem != nil {
		t = t.Elem
	}
	if dot < 0 || strings.HasSuffix(l.path, "]") || t.Kind != ir.NamedKind {
		return false
	}
	if a.selected == nil {
		a.findSelected()
	}
	return a.sdks[a.p.Type(t.Name).Package] && !a.selected[l.path[dot+1:]+" "+l.typ.String()]
}

// findSelected sets a.sdks and a.selected.
func (a *analysis) findSelected() {
	a.sdks, a.selected = map[string]bool{}, map[string]bool{}
	for _, f := range a.p.Funcs {
		if dot := strings.LastIndexByte(f.Outside, '.'); dot > 0 && f.Policy == nil {
			a.sdks[f.Outside[:dot]] = true
		} else if f.Policy != nil && len(f.Policy.Errors) > 0 {
			for _, path := range f.Policy.Errors[1:] { // the first is its own package
				a.sdks[path] = true
			}
		}
	}
	if len(a.sdks) == 0 {
		return
	}
	for _, f := range a.p.Funcs {
		ir.WalkExprs(f, func(e ir.Expr) {
			if field, ok := e.(*ir.Field); ok {
				a.selected[field.Name+" "+a.typeOf(f, e).String()] = true
			}
		})
	}
}

// boxesFromOutside returns the interface values of type t that a request may pass.
func (a *analysis) boxesFromOutside(key string, t *ir.Type) *set {
	out := &set{}
	if strings.HasPrefix(key, resultKey) {
		out = a.foreign()
	}
	for _, c := range a.implementers(t) {
		if strings.HasPrefix(key, resultKey) && t.Kind == ir.Any && (!a.isAsserted(c) || ir.FindType(a.p, c, true, staysInside) != nil) {
			continue
		}
		k := key + ":box:" + c.String()
		o := a.byKey[k]
		if o == nil {
			o = a.newBox(argument, c)
			a.byKey[k] = o
			for _, l := range a.types.leaves(c) {
				if !a.isUnused(l) {
					a.putMem(o, l.path, a.fromOutside(key, l.typ))
				}
			}
		}
		out.put(pointer{o: o})
	}
	return out
}

// isAsserted reports whether a type assertion may accept a value of the concrete type c. Otherwise only the library can look at such a value in an
// any from outside, so the foreign token stands for it.
func (a *analysis) isAsserted(c *ir.Type) bool {
	if a.asserted == nil {
		a.asserted = map[string]bool{}
		for _, f := range a.p.Funcs {
			for step := range f.Steps() {
				if x, ok := step.(*ir.Assert); ok && modelName(f) == "" && x.Type.Kind != ir.Any && x.Type.Kind != ir.Error {
					a.noteAsserted(x.Type)
				}
			}
		}
	}
	return a.asserted[c.String()]
}

func (a *analysis) noteAsserted(t *ir.Type) {
	a.asserted[t.String()] = true
	if ir.IsInterface(a.p, t) {
		for _, c := range a.implementers(t) {
			a.asserted[c.String()] = true
		}
	}
}

// resultKey begins the keys of the results of functions outside, which are modeled like arguments of requests.
const resultKey = "result:"

// staysInside reports whether functions outside can neither get nor return values of type t.
func staysInside(t *ir.Type) bool { return t.Kind == ir.RefKind || t.Kind == ir.FuncKind }

// implementers returns the concrete types of the program that implement the interface type t.
func (a *analysis) implementers(t *ir.Type) []*ir.Type {
	return cached(a.implementersOf, t.String(), func() []*ir.Type {
		return slices.DeleteFunc(ir.ConcreteTypes(a.p), func(c *ir.Type) bool { return !ir.Implements(a.p, c, t) })
	})
}

// method returns the function that implements a method of the concrete type c, or nil if there is none.
func (a *analysis) method(c *ir.Type, name string) *ir.Func {
	f, _ := ir.MethodOf(a.p, c, name)
	return f
}
