// This file determines which functions a func value may be.

package ir

import "slices"

// FuncValues tells, for each func value in the body of one function, which functions of the program it may be.
type FuncValues struct {
	facts *Facts
	scope *Scope
	held  map[string][]*Func // locals that can only hold these functions
}

// FuncValues analyzes the func values in the body of the function whose scope is s.
func (x *Facts) FuncValues(s *Scope) *FuncValues {
	v := &FuncValues{facts: x, scope: s, held: map[string][]*Func{}}
	unknown := map[string]bool{}
	for _, l := range slices.Concat(s.Func.Params, s.Func.Captures) {
		unknown[l.Name] = true
	}
	for step := range s.Func.Steps() {
		name, into := "", ""
		switch i := step.(type) {
		case *Closure:
			name, into = i.Func, i.Into
		case *Set:
			place, isName := i.Place.(*Name)
			value, isFunc := i.To.(*FuncVal)
			if isName && isFunc {
				name, into = value.Func, place.Name
			}
		}
		if l := s.Local(into); l != nil && !l.Cell {
			v.held[into] = append(v.held[into], s.Program.Func(name))
			continue
		}
		for _, d := range s.Defs(step) {
			unknown[d] = true
		}
	}
	for name := range unknown {
		delete(v.held, name)
	}
	return v
}

// Leaving returns functions that reach another entity although they are arguments of call, a call to the host library.
// This is not allowed, because the library cannot be suspended while it runs them. The result has at most one function for
// each argument.
func (v *FuncValues) Leaving(call *CallExtern) []*Func {
	var list []*Func
	for _, a := range call.Args {
		t, err := v.scope.TypeOf(a)
		if err != nil {
			continue
		}
		if u := Underlying(v.scope.Program, t); u == nil || u.Kind != FuncKind {
			continue
		}
		funcs := v.of(a)
		if i := slices.IndexFunc(funcs, func(f *Func) bool {
			return v.facts.Func(f.Name).Suspends && (f.Kept == nil) == (v.scope.Func.Kept == nil)
		}); i >= 0 {
			list = append(list, funcs[i])
		}
	}
	return list
}

// of returns the functions that the func value e may be. For a variable that is only ever set to closures and named
// functions, these are the functions that it is set to. For other expressions, they are all functions of the same type
// that the program uses as values.
func (v *FuncValues) of(e Expr) []*Func {
	for {
		conv, ok := e.(*Convert)
		if !ok {
			break
		}
		e = conv.X
	}
	switch e := e.(type) {
	case *FuncVal:
		return []*Func{v.scope.Program.Func(e.Func)}
	case *Name:
		if funcs, ok := v.held[e.Name]; ok {
			return funcs
		}
	}
	return v.facts.Callees(v.scope, &CallFunc{Fn: e})
}
