// This file finds the writes that are harmless because the other side of a crossing never reads the
// written field:
//
//	for _, row := range l.Rows { // a copy of the list, of which only N is read
//		l.charge(row.N)          // writes to Fee in the original
//	}

package alias

import (
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// usedFields returns the paths of the fields of a local variable that the function uses. It
// returns nil if the function may use the variable as a whole.
func (b *builder) usedFields(name string) (paths []string) {
	if b.selections == nil {
		b.findSelections()
	}
	whole := false
	walk(name, map[string]bool{}, func(variable string) []string {
		use := b.selections[variable]
		whole = whole || b.cells[variable] || use.wholes > 0
		paths = append(paths, use.paths...)
		return use.copies
	})
	if whole {
		return nil
	}
	return paths
}

// A selection describes how a function uses a variable.
type selection struct {
	paths  []string // the paths of the fields that the function selects
	copies []string // the variables to which this variable is assigned
	wholes int      // the number of other uses
}

func (b *builder) findSelections() {
	b.selections = map[string]*selection{}
	useOf := func(e ir.Expr) *selection {
		name, ok := e.(*ir.Name)
		if !ok {
			return &selection{}
		}
		return cached(b.selections, name.Name, func() *selection { return &selection{} })
	}
	ir.WalkExprs(b.f.fn, func(e ir.Expr) {
		if field, ok := e.(*ir.Field); ok {
			use := useOf(field.X)
			use.paths = append(use.paths, "."+field.Name)
			use.wholes-- // the walk visits field.X next
		}
		useOf(e).wholes++
	})
	for step := range b.f.fn.Steps() {
		set, ok := step.(*ir.Set)
		if !ok {
			continue
		}
		if target, ok := set.Place.(*ir.Name); ok {
			useOf(target).wholes--
			source := useOf(set.To)
			source.wholes--
			source.copies = append(source.copies, target.Name)
		}
	}
}

// partly translates e. If e loads a struct from memory, only the fields that paths returns count as
// read.
func (b *builder) partly(e ir.Expr, paths func() []string) *value {
	v := b.expr(e)
	switch e := e.(type) {
	case *ir.Deref:
	case *ir.Index:
		if b.a.types.shape(b.a.typeOf(b.f.fn, e.X)) != listShape {
			return v
		}
	default:
		return v
	}
	if b.lastLoad != nil && b.a.types.shape(b.a.typeOf(b.f.fn, e)) == structShape {
		b.lastLoad.paths = paths()
	}
	return v
}

// neverRead reports whether w assigns to a field that nothing reads in any of the objects os. If
// isOrdered is set, reads that happen before w do not count. The result is false if one of the
// objects belongs to a state, because clients can read the whole state.
func (f *facts) neverRead(os *objects, w *event, isOrdered bool) bool {
	if !f.forChecks || w.at.kind != opStore || w.o.kind == entity || os.meets(f.state) {
		return false
	}
	reads := func(r *event) bool {
		if isOrdered && !f.mayReadAfter(r, w) {
			return false
		}
		if len(r.at.paths) == 0 {
			return overlap(r.path, w.path)
		}
		return slices.ContainsFunc(r.at.paths, func(field string) bool { return overlap(r.path+field, w.path) })
	}
	for o := range os.all() {
		if o.class != w.o.class || slices.ContainsFunc(f.readsOf(o), reads) {
			return false
		}
	}
	return true
}

// mayReadAfter reports whether the read r may access a concrete object that already existed at the
// time of the write w. The analysis knows the order of events only within one goroutine, and only
// for pointers that were not loaded from memory. In all other cases, the result is true.
func (f *facts) mayReadAfter(r, w *event) bool {
	isConcurrent := len(f.sharers[r.o]) > 0 || f.started[r.o] != nil
	spansWrite := during(r.in, r.at, w.in) && r.at.kind != opInvoke
	if r.mem || isConcurrent || spansWrite {
		return true
	}
	marks := func(in *instance) []*op {
		if in == w.in {
			return append([]*op{w.at}, f.callsTo(in, w.in)...)
		}
		return f.callsTo(in, w.in)
	}
	return f.afterUp(r.o, marks, use{r.in, r.at, r.val}, map[use]bool{})
}
