// This file determines which objects each question needs to know precisely. If one of these objects
// is a summary, the solver runs again and follows its type; see summary.go.

package alias

import (
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

// neededForMeaning returns the objects that affect how the program is compiled. It omits the
// objects that determine the targets of calls, because every run follows those.
func (f *facts) neededForMeaning(o *Options) *objects {
	needed := f.givenToOutside()
	if f.a.precision < byType {
		needed.add(f.crossed(o.isOptional).where(f.isChanged))
	}
	if f.hasSendOfProcess() {
		// Such a send waits unless its transaction writes to the state of an entity.
		needed.add(f.stateObjects().where(f.isChanged))
	}
	if o.Variables {
		needed.add(f.inVariables().where(f.isChanged))
	}
	if o.Tentative != nil {
		needed.add(f.neededForChecks().where(f.usedIn(o.Tentative).has))
	}
	return needed
}

// neededForCapacities returns the lists that the states of entities hold.
func (f *facts) neededForCapacities() *objects {
	return f.stateObjects().where(func(o *object) bool { return f.a.types.shape(o.typ) == listShape })
}

// neededForChecks returns the objects that a finding can be about.
func (f *facts) neededForChecks() *objects {
	crossed, constants := f.crossed(func(*crossing) bool { return true }), f.inVariables()
	compared, measured := f.examined()
	keys := f.readByKeys()
	needed := &objects{a: f.a}
	for _, o := range f.a.objects {
		hasTwoSides := crossed.has(o) || constants.has(o)
		switch {
		case hasTwoSides && (f.isChanged(o) || compared.has(o)):
		case len(keys[o]) > 0 && f.isChanged(o):
		case measured.has(o) && (hasTwoSides || f.inEntity(o)):
		case crossed.has(o) && constants.has(o): // see dynamicValues.StartsWith
		default:
			continue
		}
		needed.put(o)
	}
	return needed
}

// isChanged reports whether a request or process may write to o.
func (f *facts) isChanged(o *object) bool {
	return slices.ContainsFunc(f.writes[o], func(w *event) bool { return !w.in.setup })
}

// crossed returns the objects that are passed at the crossings for which counts returns true,
// including the objects that are reachable from them.
func (f *facts) crossed(counts func(*crossing) bool) *objects {
	passed := &set{}
	for _, x := range f.a.crossings {
		if counts(x) {
			passed.add(&x.originals)
		}
	}
	return f.a.objectsOf(reach(passed))
}

// inVariables returns the objects that are reachable from package variables, and the copies of such
// objects that pure functions may return.
func (f *facts) inVariables() *objects {
	held := f.a.objectsOf(reach(f.a.variablesWhere(func(*ir.Var) bool { return true })))
	for _, o := range f.a.objects {
		if o.pureVar != "" {
			held.put(o)
		}
	}
	return held
}

func (a *analysis) variablesWhere(counts func(*ir.Var) bool) *set {
	variables := &set{}
	for _, v := range a.p.Vars {
		if o := a.byKey[globalKey+v.Name]; o != nil && counts(v) {
			variables.put(pointer{o: o})
		}
	}
	return variables
}

// examined returns the objects whose addresses the program compares, and the lists that it passes
// to cap.
func (f *facts) examined() (compared, measured *objects) {
	addresses, lists, sentinels := &set{}, &set{}, f.sentinels()
	for _, in := range f.a.insts {
		for o := range in.f.ops() {
			if o.kind == opCap {
				lists.add(f.a.all(in, o.args[0]))
			}
			for _, pair := range append(f.compared(in, o), f.unwrapped(in, o, sentinels)...) {
				if !pair[0].empty() {
					addresses.add(pair[1])
				}
			}
		}
	}
	return f.a.objectsOf(addresses), f.a.objectsOf(lists)
}

// givenToOutside returns the objects that outside functions get or return.
func (f *facts) givenToOutside() *objects {
	given := f.a.variablesWhere(func(v *ir.Var) bool { return v.Outside != "" })
	for _, in := range f.a.insts {
		for o := range in.f.ops() {
			isOutside := o.kind == opCall && (o.fn.Outside != "" || o.name == "sfc.BeginCall")
			if !isOutside {
				continue
			}
			for _, v := range slices.Concat(o.args, o.dsts) {
				given.add(f.a.all(in, v))
			}
		}
	}
	return f.a.objectsOf(reach(given))
}

// usedIn returns the objects that certain functions point to, write to or copy. counts selects the
// functions.
func (f *facts) usedIn(counts func(*ir.Func) bool) *objects {
	isIn := func(in *instance) bool {
		return counts(in.f.fn) || slices.ContainsFunc(in.sourceCalls(), func(s site) bool { return counts(s.in.f.fn) })
	}
	used := f.crossed(func(x *crossing) bool { return isIn(x.in) })
	for _, in := range f.a.insts {
		if !isIn(in) {
			continue
		}
		for _, h := range slices.Concat(in.vals...) {
			used.add(f.a.objectsOf(h.set))
		}
		for _, w := range in.events {
			used.put(w.o)
		}
	}
	return used
}

// hasSendOfProcess reports whether the program has a send that was lowered as non-waiting (SendNow)
// in a function that only processes call, and no request.
func (f *facts) hasSendOfProcess() bool {
	requested, seen := map[*ir.Func]bool{}, map[*instance]bool{}
	callees := func(in *instance) (all []*instance) {
		requested[in.f.fn] = true
		for at, list := range in.called {
			if !at.starts {
				all = append(all, list...)
			}
		}
		return all
	}
	for _, in := range f.a.insts {
		if in.f.fn.Exported {
			walk(in, seen, callees)
		}
	}
	return slices.ContainsFunc(f.a.insts, func(in *instance) bool {
		isOfProcess := func(s site) bool { return !requested[s.in.f.fn] }
		return modelName(in.f.fn) == "SendNow" && slices.ContainsFunc(in.sourceCalls(), isOfProcess)
	})
}
