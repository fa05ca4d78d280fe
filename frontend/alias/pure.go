// This file models the calls of pure functions, whose code is not analyzed.

package alias

import (
	"fmt"
	"slices"

	"github.com/stateful-entities/sfc/internal/compile/golink"
	"github.com/stateful-entities/sfc/ir"
)

// pureCall models the call o of a pure function, which r describes. The function may store pointers
// in its results, and in all places that it may write to. These pointers may refer to new memory,
// or to any memory of its arguments.
func (a *analysis) pureCall(in *instance, o *op, r *row) {
	given := &set{}
	for _, v := range o.args {
		given.add(open(a.all(in, v)))
	}
	isShared := func(v *ir.Var) bool {
		return slices.Contains(a.pureVariables[o.name].Used, v.Outside) && golink.Variable(a.p, v) != "" && v.Type.Kind != ir.Error
	}
	given.add(constantPointers(a.variablesWhere(isShared)))
	key := fmt.Sprintf("%s%d:%p", resultKey, in.id, o)
	for _, e := range r.effects {
		written := unboxed(a.argument(in, o, e.Arg))
		switch e.Kind {
		case 'W':
			written = open(written)
		case 'r', 's':
			continue
		}
		for p := range written.all() {
			if !p.o.opaque && !p.o.box {
				a.giveHidden(p)
				a.decodeInto(p, key)
				a.fillAt(p, given)
			}
		}
	}
	// If a result contains a list of a package variable, the runner copies that list, so that the
	// caller can change the result. The copy only matches plain Go if the function returns a new list
	// there too. So if the function may return an argument, the result keeps referring to the original
	// list.
	keepsLists := in.setup || a.pureVariables[o.name].ReturnsArgument
	returned := given.filter(func(p pointer) bool { return !p.o.init || keepsLists || a.types.shape(p.o.typ) != listShape })
	old := a.objectsOf(given)
	for _, v := range o.dsts {
		if v == nil {
			continue
		}
		for _, l := range a.types.leaves(v.typ) {
			a.put(in, v, l.path, a.fitting(returned, l.typ))
			if l.typ.Kind == ir.Error && !a.errorsMayHold(given) {
				a.put(in, v, l.path, a.foreign())
				continue
			}
			fresh := a.fromOutside(key, l.typ)
			a.put(in, v, l.path, fresh)
			for p := range reach(fresh).all() {
				if p.o.kind == argument && !old.has(p.o) {
					a.fill(p.o, returned)
				}
			}
		}
	}
	for contents, variable := range a.pureVariables[o.name].Returned {
		for _, prefix := range []string{":", ":ptr "} { // as in the keys that tree and decoded use
			if copied := a.byKey[key+prefix+contents]; copied != nil {
				copied.pureVar = variable
			}
		}
	}
}

// place returns the place of the write w.
func (w *event) place() Place {
	at := w.in.place(w.at)
	for w.by != nil {
		w = w.by
	}
	at.Argument = w.argument
	return at
}

// Excuse calls excused for each write that [Report.Check] would report. If excused returns true,
// the search continues as if the write did not exist. Excuse does not change the findings of r.
func (r *Report) Excuse(excused func(write Place) bool) {
	trial := *r
	trial.excused = excused
	trial.Check()
	for _, found := range slices.Concat(r.Findings, trial.Findings) {
		switch found.Kind {
		case Constant, Key, Parted:
			excused(found.At)
		case Writes, Kept, Room:
			excused(found.Write)
		default:
		}
	}
}
