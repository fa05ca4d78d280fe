// This file lets a run of the solver follow only the memory that its question is about.
//
// All memory of a type that is not followed is represented by a single object, the summary of the
// type. Crossings do not copy a summary, so it costs almost nothing. But a summary still shows
// whether memory of its type is passed at a crossing, stored or written to. After a run, each
// question finds the summaries that are too coarse for its answer. The solver then runs again and
// follows the types of those summaries; see demand.go.
//
// Invariant: in a finished solution, summaries point only to summaries. So no pointer to an
// ordinary object has passed through a summary, and the solution knows as much about the ordinary
// objects as a solution that follows all types. For example, a run that follows *Line must also
// follow []*Line. The least precise run keeps the invariant only for the objects that it needs.

package alias

import (
	"fmt"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

func isSummary(p pointer) bool { return p.o.kind == summary }

// memoryName returns the name under which objects with contents of type t are followed. It is the
// text of the pointer, list or map type that refers to such objects.
func (ts *types) memoryName(t *ir.Type) string {
	return cached(ts.names, t, func() string {
		if shape := ts.shape(t); shape == listShape || shape == mapShape {
			return ir.Underlying(ts.p, t).String()
		}
		return "*" + t.String()
	})
}

// follows reports whether the objects with contents of type t are kept apart, instead of being
// merged into a summary. Every run follows the memory that may determine the target of a call,
// drafts of entities, and the types of Go's library and of package concurrent. The least precise
// run follows the targets of calls only if the calls may wait or reach an entity.
func (a *analysis) follows(t *ir.Type) bool {
	matters := func(part *ir.Type) bool {
		switch a.types.shape(part) {
		case funcShape, ifaceShape, hostShape:
			return a.precision < byType || a.maySuspend(part)
		case listShape, mapShape:
			return a.followed[a.types.memoryName(part)]
		case ptrShape:
			return a.followed[a.types.memoryName(ir.Underlying(a.p, part).Elem)]
		case structShape:
			return strings.HasPrefix(part.Name, "sfc.") || a.p.Entity(part.Name) != nil
		}
		return false
	}
	name := a.types.memoryName(t)
	return cached(a.leadsToFollowed, name, func() bool {
		return a.followed[name] || a.types.leadsTo(t, matters, map[string]bool{})
	})
}

// leadsTo is like [ir.FindType], but does not look into immutable types, or into the declared
// types in seen.
func (ts *types) leadsTo(t *ir.Type, is func(*ir.Type) bool, seen map[string]bool) bool {
	if t == nil || t.Kind == ir.NamedKind && seen[t.Name] || ts.isImmutable(t) {
		return false
	}
	if is(t) {
		return true
	}
	if t.Kind == ir.NamedKind {
		seen[t.Name] = true
	}
	u, d := ts.under(t)
	if d == nil {
		return u != nil && (ts.leadsTo(u.Key, is, seen) || ts.leadsTo(u.Elem, is, seen))
	}
	for _, field := range d.Struct {
		if ts.leadsTo(field.Type, is, seen) {
			return true
		}
	}
	return false
}

// behind returns a function that reports whether the type of an object is in list, or is reachable
// from a type in list. A run that follows such an object must also follow one of the listed types.
func (ts *types) behind(list []*ir.Type) func(*object) bool {
	names, seen := map[string]bool{}, map[string]bool{}
	for _, t := range list {
		ts.leadsTo(t, func(part *ir.Type) bool { names[ts.memoryName(part)] = true; return false }, seen)
	}
	return func(o *object) bool { return o.typ != nil && names[ts.memoryName(o.typ)] }
}

// newMemory returns a new variable, list or map with contents of type t, or the summary of t.
func (a *analysis) newMemory(kind objectKind, t *ir.Type, form memory) (o *object) {
	if a.follows(t) {
		o = a.newObject(kind, t)
	} else {
		o = a.object(fmt.Sprint("summary:", form, " ", t), summary, t)
	}
	o.form = form
	return o
}

// newBox returns a new interface value that holds a t. If t is itself an interface type, the result
// stands for a value that the library has created. Only the least precise run merges interface
// values into summaries.
func (a *analysis) newBox(kind objectKind, t *ir.Type) (o *object) {
	if a.precision < byType || a.follows(t) {
		o = a.newObject(kind, t)
	} else {
		o = a.object("summary:box "+t.String(), summary, t)
	}
	o.box = true
	return o
}

// memory is like newMemory, but returns the same object for the same key.
func (a *analysis) memory(key string, kind objectKind, t *ir.Type, form memory) *object {
	return cached(a.byKey, key, func() *object { return a.newMemory(kind, t, form) })
}

// leakingSummaries returns the summaries that break the invariant of this file, because they point
// to ordinary objects. Types alone do not reveal all such summaries. For example, the elements of a
// []*int may point to the fields of a struct whose type is followed.
func (a *analysis) leakingSummaries() *objects {
	leaking := &objects{a: a}
	leaks := func(p pointer) bool {
		switch {
		case p.o.kind == summary:
			return false
		case a.precision < byType:
			return true
		case p.o.kind == function:
			return p.o.fn.fn.Suspends || len(p.o.mem) > 0
		}
		return p.o.typ != nil && a.follows(p.o.typ) || a.isToken(p.o) && p.o != a.byKey[foreignKey]
	}
	for _, o := range a.objects {
		if o.kind != summary {
			continue
		}
		for _, h := range o.mem {
			if !h.filter(leaks).empty() {
				leaking.put(o)
			}
		}
	}
	return leaking
}
