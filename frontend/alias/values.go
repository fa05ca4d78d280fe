// This file tells the rules in package frontend where interface values and func values can flow.
// Every run of the solver follows these values, but the least precise run distinguishes them only
// by their types.

package alias

import (
	"fmt"
	"slices"

	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/ir"
)

// dynamicValues implements [callgraph.Values].
type dynamicValues struct {
	a      *analysis
	report *Report
}

func (d dynamicValues) StartsWith(variable string, matters func(*ir.Type) bool) (sites []callgraph.Site) {
	for _, a := range d.report.checked {
		for _, at := range a.startsWith(variable, matters) {
			sites = append(sites, callgraph.Site{Func: a.p.Func(at.Func), Step: at.Step})
		}
	}
	return sites
}

func (d dynamicValues) InField(entity, field string) []callgraph.Value {
	roots := &set{}
	for _, s := range d.a.entities[entity].under("." + field) {
		roots.add(s)
	}
	return d.behind(roots, func(o *object) bool { return o.typ != nil && o.typ.Name == "sfc.entry" })
}

func (d dynamicValues) InStates() []callgraph.Value { return d.behind(d.states(), nil) }

func (d dynamicValues) states() *set {
	roots := &set{}
	for _, o := range d.a.states {
		roots.put(pointer{o: o})
	}
	return roots
}

func (d dynamicValues) InFunc(fn *ir.Func) (values []callgraph.Value, known bool) {
	roots := &set{}
	for _, in := range d.a.insts {
		if in.f.fn != fn {
			continue
		}
		known = true
		for _, h := range slices.Concat(in.vals...) {
			roots.add(h.set)
		}
		for _, callees := range in.called { // A result is copied even if the caller discards it.
			for _, callee := range callees {
				roots.add(d.results(callee))
			}
		}
	}
	return d.behind(roots, nil), known
}

func (d dynamicValues) results(in *instance) *set {
	all := &set{}
	for _, o := range in.f.returns() {
		for _, v := range o.args {
			all.add(d.a.all(in, v))
		}
	}
	return all
}

func (d dynamicValues) Exposed() []callgraph.Value {
	roots, started := d.states(), ir.Started(d.a.p)
	roots.add(d.a.variablesWhere(func(*ir.Var) bool { return true }))
	for _, in := range d.a.insts {
		if in.f.fn.Exported || started[in.f.fn] {
			roots.add(d.results(in))
		}
		for o := range in.f.ops() {
			isError := o.kind == opBox && ir.Implements(d.a.p, o.typ, ir.Basic(ir.Error))
			if isError { // The server calls Error wherever an error ends a transaction.
				roots.add(d.a.all(in, o.dst))
			}
			if !d.exposes(in, o) {
				continue
			}
			for _, v := range o.args {
				roots.add(d.a.all(in, v))
			}
		}
	}
	return d.behind(roots, nil)
}

// exposes reports whether o may give its operands to code other than the program's.
func (d dynamicValues) exposes(in *instance, o *op) bool {
	if o.kind == opCallFace || o.kind == opCallFunc {
		isForeign := func(p pointer) bool {
			return p.o.kind != function && (p.o.opaque || !p.o.box || d.a.method(p.o.typ, o.name) == nil)
		}
		return !d.a.all(in, o.args[0]).filter(isForeign).empty()
	}
	return o.kind == opExtern || o.kind == opPanic || o.starts || o.kind == opCall && o.fn.Outside != ""
}

func (d dynamicValues) ChangesFields(fn *ir.Func) bool {
	changes := func(in *instance) bool {
		return slices.ContainsFunc(in.events, func(w *event) bool { return w.o == d.a.entities[fn.Entity] })
	}
	return slices.ContainsFunc(d.a.insts, func(in *instance) bool {
		return in.f.fn == fn && slices.ContainsFunc(in.leads(), changes)
	})
}

// behind returns the interface values and func values that are reachable from roots, including
// through signals. If skip is not nil, behind does not look into the objects for which skip returns
// true.
func (d dynamicValues) behind(roots *set, skip func(*object) bool) (values []callgraph.Value) {
	visit := func(o *object) (next []*object) {
		if skip != nil && skip(o) {
			return nil
		}
		switch at := o.class.boxedAt; {
		case o.class.kind == function:
			values = append(values, callgraph.Value{Closure: o.class.fn.fn})
		case o.box && o.class.madeBy != nil:
			values = append(values, callgraph.Value{Extern: o.class.madeBy.name})
		case o.box && !o.opaque:
			values = append(values, callgraph.Value{Type: o.typ, In: d.a.p.Func(at.Func), Step: at.Step})
		}
		if mailbox := d.a.byKey[fmt.Sprint("mailbox:", o.id)]; mailbox != nil {
			next = append(next, mailbox)
		}
		for _, h := range o.mem {
			for p := range h.all() {
				next = append(next, p.o)
			}
		}
		return next
	}
	seen := map[*object]bool{}
	for p := range roots.all() {
		walk(p.o, seen, visit)
	}
	return values
}
