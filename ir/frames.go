// This file checks whether calls and processes that one version of a program has stored can go on in a later version.

package ir

import (
	"fmt"
	"slices"
)

// FrameFault returns why the program new cannot read a stored call of the function called name, which comes from the program old and was
// called before there. It returns "" if it can. begun says whether the call has begun; its variables are stored then, too, and its body
// must be the same in both programs.
func FrameFault(old, new *Program, before, name string, begun bool) string {
	f, g := old.Func(before), new.Func(name)
	switch {
	case g == nil:
		return fmt.Sprintf("there is no function %s any more", name)
	case f == nil:
		return ""
	case g.Outside != f.Outside:
		return fmt.Sprintf("%s is another function than before", name)
	case f.Entity != g.Entity || len(f.Params) != len(g.Params):
		return g.described() + " takes other arguments than before"
	}
	d := &differ{old: old, new: new, seen: map[string]bool{}}
	for i, p := range f.Params {
		moved := slices.IndexFunc(g.Params, func(q *Local) bool { return q.Name == p.Name })
		if moved >= 0 && moved != i && !isPart(name) { // a literal has the same code, whatever its variables are called
			return fmt.Sprintf("%s: the parameter %s has another place than before", g.described(), p.Name)
		}
		d.at("parameter "+p.Name, func() { d.types(p.Type, g.Params[i].Type, inState) })
	}
	if begun {
		for _, l := range slices.Concat(f.Locals, f.Captures) {
			d.at("variable "+l.Name, func() { d.types(l.Type, l.Type, inState) })
		}
	}
	d.boxed()
	for _, c := range d.changes {
		if !c.Compatible {
			return fmt.Sprintf("%s: %s", g.described(), c)
		}
	}
	return ""
}

// described returns the name of a function for messages, with its place if the program has it.
func (f *Func) described() string {
	if f.File == "" {
		return "function " + f.Name
	}
	return fmt.Sprintf("function %s (%s:%d)", f.Name, f.File, f.At)
}

// ProcessFaults returns why processes that the program old has started may not be able to go on in the program new: at most one reason for
// each function that processes run. It only accepts unchanged functions; a server accepts more, as `sfc compat` reports.
func ProcessFaults(old, new *Program) (faults []string) {
	before, after, started := Analyze(old), Analyze(new), Started(old)
	held := before.heldClosures()
	for _, f := range old.Funcs {
		waits := before.Func(f.Name).Waits
		if !waits && !started[f] && !held[f] || StartedAs(old, f.Name) != f {
			continue
		}
		begun, why := held[f] || waits && f.Outside == "", ""
		if name := Successor(before, after, f.Name); name == "" {
			why = LostLiteral(f)
		} else if why = FrameFault(old, new, f.Name, name, begun); why == "" && begun && before.BodyHash(f) != after.BodyHash(new.Func(name)) {
			why = new.Func(name).described() + " has changed"
		}
		if why != "" {
			faults = append(faults, why)
		}
	}
	return append(faults, before.constantFaults(new)...)
}

// constantFaults returns a reason for each package variable that a waiting process may point into, unless the program new initializes its
// variables in the same way. Only the running program can tell whether the value is still there.
func (x *Facts) constantFaults(new *Program) (faults []string) {
	old := x.graph.p
	if old.Init == "" || new.Init != "" && fingerprint(old, old.Func(old.Init), nil) == fingerprint(new, new.Func(new.Init), nil) {
		return nil
	}
	waiting := x.waitingTypes()
	isHeld := func(t *Type) bool { // may a variable of a process point to a t, or hold it?
		return slices.ContainsFunc(waiting, func(w *Type) bool {
			return FindType(old, w, true, func(w *Type) bool {
				return w.Kind == PtrKind && w.Elem.Equal(t) || IsInterface(old, w) && (w.Equal(t) || t.Kind == PtrKind && Implements(old, t, w))
			}) != nil
		})
	}
	hasElement := func(t *Type) bool {
		u := Underlying(old, t)
		return (u.Kind == ListKind || u.Kind == ArrayKind || u.Kind == MapKind) && FindType(old, u.Elem, true, isHeld) != nil
	}
	for _, v := range old.Vars {
		if FindType(old, v.Type, true, hasElement) != nil {
			faults = append(faults, fmt.Sprintf("a process may point to an element of the package variable %s, which must be unchanged", v.Name))
		} else if new.Var(v.Name) == nil && HasPointers(old, v.Type) && FindType(old, v.Type, true, isHeld) != nil {
			faults = append(faults, fmt.Sprintf("a process may point to a value of the package variable %s, which is gone", v.Name))
		}
	}
	return faults
}

// waitingTypes returns the types of the variables that processes keep while they wait.
func (x *Facts) waitingTypes() (types []*Type) {
	for _, f := range x.graph.p.Funcs {
		for _, split := range x.Func(f.Name).Splits {
			for _, name := range split.Live {
				if l := x.graph.scopes[f.Name].Local(name); l != nil && x.Func(f.Name).Waits {
					types = append(types, l.Type)
				}
			}
		}
	}
	return types
}

// heldClosures returns the function literals that the variables of a process may hold while it waits.
func (x *Facts) heldClosures() map[*Func]bool {
	p, held, types := x.graph.p, map[*Func]bool{}, x.waitingTypes()
	for known := -1; known < len(held); {
		known = len(held)
		for _, f := range p.Funcs {
			for step := range f.Steps() {
				c, ok := step.(*Closure)
				if !ok || held[p.Func(c.Func)] {
					continue
				}
				g := p.Func(c.Func)
				fits := func(t *Type) bool { u := Underlying(p, t); return u != nil && u.Equal(FuncType(g)) }
				if slices.ContainsFunc(types, func(t *Type) bool { return FindType(p, t, true, fits) != nil }) {
					held[g] = true
					for _, l := range g.Captures {
						types = append(types, l.Type)
					}
				}
			}
		}
	}
	return held
}
