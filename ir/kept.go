// This file describes the code of earlier versions that a program contains for the processes that still run it.

package ir

import "slices"

// Kept marks a function, type or package variable as a copy from an earlier version of the program.
type Kept struct {
	Name    string `ir:"name"` // in that version
	Version int    `ir:"version"`
	// Waits and the number of split points are those of the function in that version. They decide where its transactions begin and end, so they must
	// not depend on the func values of later versions.
	Waits   bool   `ir:"waits,opt"`
	Splits  int    `ir:"splits,opt"`
	Layout  string `ir:"layout,opt"`  // its [Facts.BodyHash] in that version
	Next    string `ir:"next,opt"`    // for a literal or a renamed function: the one that has taken its place
	Missing string `ir:"missing,opt"` // why its body could not be copied; no process may reach the function
	Init    string `ir:"init,opt"`    // for a variable: the function that sets it
}

// A Root is a function that stored processes may run or hold, although the program itself no longer starts it or makes a closure of it.
type Root struct {
	Func      string   `ir:"func"`
	Closure   bool     `ir:"closure,opt"`
	Owners    []int    `ir:"owners,opt"`    // see [Owners]
	Arguments []string `ir:"arguments,opt"` // hashes of the code that has computed its arguments
	Results   []string `ir:"results,opt"`   // hashes of the transactions whose results it may hold
}

// A Constant is a named value of the source. Code has only its value, so it has no effect; it lets an upgrade notice that a value has changed its meaning.
type Constant struct {
	Name  string `ir:"name,key"`
	Of    string `ir:"of,opt"` // its enumeration, if any: the name of its type, or else of its first constant
	Value string `ir:"value"`
}

// Callee returns the function that i calls if the method of its receiver is m. One of the two may have a pointer receiver where the other has none.
func (i *CallInterface) Callee(p *Program, m *Func) *Func {
	byValue := func(f *Func) *Type {
		t := FuncType(f)
		if len(t.Params) > 0 && t.Params[0].Kind == PtrKind {
			t.Params[0] = t.Params[0].Elem
		}
		return t
	}
	for _, name := range i.Instead {
		if f := p.Func(name); f != nil && f.Kept != nil && m.Self == "" && len(m.Params) > 0 && byValue(f).Equal(byValue(m)) {
			return f
		}
	}
	return m
}

// isKeptValue reports whether to is a func value of an earlier version, and from belongs to the present one. Such a value must not make from
// suspend. If old code passes it to from, then from has suspended in that version too, and has been copied unless it still does.
func (g *callGraph) isKeptValue(from, to *Func) bool {
	return from.Kept == nil && to.Kept != nil && slices.Contains(g.values[FuncType(to).String()], to)
}

func (v *verifier) roots() {
	for _, r := range v.p.Roots {
		switch f := v.p.Func(r.Func); {
		case f == nil:
			v.fail("root %q is not declared", r.Func)
		case r.Closure && (f.Exported || f.Outside != ""), !r.Closure && len(f.Captures) > 0:
			v.fail("root %q must be marked as a closure if, and only if, it is one", r.Func)
		case slices.ContainsFunc(r.Owners, func(i int) bool { return i < 0 || i >= len(f.Params) }):
			v.fail("root %q has an owner that is no parameter", r.Func)
		}
	}
}

// TypeFault returns why the program new cannot read a value of type to where the program old has stored one of type from, or "". It does not
// consider the values in interfaces.
func TypeFault(old, new *Program, from, to *Type) string {
	d := &differ{old: old, new: new, seen: map[string]bool{}}
	d.at("its value", func() { d.types(from, to, inState) })
	for _, c := range d.changes {
		if !c.Compatible {
			return c.String()
		}
	}
	return ""
}
