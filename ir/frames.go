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
// each function that processes run.
func ProcessFaults(old, new *Program) (faults []string) {
	before, after, started := Analyze(old), Analyze(new), Started(old)
	held := before.heldClosures()
	for _, f := range old.Funcs {
		waits := before.Func(f.Name).Waits
		if !waits && !started[f] && !held[f] {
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
	return faults
}

// heldClosures returns the function literals that the variables of a process may hold while it waits.
func (x *Facts) heldClosures() map[*Func]bool {
	p, held := x.graph.p, map[*Func]bool{}
	var types []*Type // of these variables
	for _, f := range p.Funcs {
		for _, split := range x.Func(f.Name).Splits {
			for _, name := range split.Live {
				if l := x.graph.scopes[f.Name].Local(name); l != nil && x.Func(f.Name).Waits {
					types = append(types, l.Type)
				}
			}
		}
	}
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
