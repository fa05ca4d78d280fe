// This file derives what the functions that run as processes need.

package ir

import (
	"fmt"
	"slices"
	"strings"
)

// outsideCaller is the suffix of the name of a function that [WrapOutsideStarts] adds.
const outsideCaller = "$go"

// WrapOutsideStarts replaces each [Start] of a function outside, such as push.Send, by a start of the function push.Send$go,
// which only calls it. The body of a function outside is a placeholder, so [Verify] allows nothing but a [Call] of it.
// WrapOutsideStarts accepts invalid programs.
func WrapOutsideStarts(p *Program) {
	for _, f := range p.Funcs {
		for step := range f.Steps() {
			s, ok := step.(*Start)
			if !ok || s == nil {
				continue
			}
			to := p.Func(s.Func)
			if to == nil || to.Outside == "" {
				continue
			}
			if s.Func += outsideCaller; p.Func(s.Func) == nil {
				p.Funcs = append(p.Funcs, callerOf(to, f.File, s.At))
			}
		}
	}
}

// StartedAs returns the function that a process is stored with if it is started with the function of the given name. That is the
// function outside for a caller that [WrapOutsideStarts] has added: the process only waits for the call, and so needs no function that a later
// version may lack.
func StartedAs(p *Program, name string) *Func {
	if f := p.Func(strings.TrimSuffix(name, outsideCaller)); f != nil && f.Outside != "" {
		return f
	}
	return p.Func(name)
}

// callerOf returns a function at the given position that calls the function outside f and drops its results.
func callerOf(f *Func, file string, line int) *Func {
	call := &Call{Func: f.Name, Into: slices.Repeat([]string{"_"}, len(f.Results)), At: line}
	caller := &Func{Name: f.Name + outsideCaller, File: file, At: line, Suspends: f.Suspends}
	for i, l := range f.Params {
		name := fmt.Sprintf("_%d", i+1)
		caller.Params = append(caller.Params, &Local{Name: name, Type: l.Type})
		call.Args = append(call.Args, &Name{Name: name})
	}
	caller.Blocks = []*Block{{Name: "b0", Do: []Instr{call}, End: &Return{At: line}}}
	return caller
}

// CheckedCall returns the function of a go statement if f is the part that calls it and panics with its error, and "" otherwise.
//
// Stored frames depend on the body of f, so it has no mark. No source has its form: a variable that is both tested and raised is no temporary.
func CheckedCall(f *Func) (callee string) {
	if !isPart(f.Name) || len(f.Results)+len(f.Captures) > 0 || len(f.Locals) != 1 || !f.Locals[0].Temp || f.Locals[0].Type.Kind != Error {
		return ""
	}
	isError := func(x Expr) bool { n, ok := x.(*Name); return ok && n.Name == f.Locals[0].Name }
	calls, tests, raises := 0, false, false
	for step := range f.Steps() {
		switch s := step.(type) {
		case *Call:
			callee, calls = s.Func, calls+1
		case *Invoke:
			callee, calls = s.Method, calls+1
		case *If:
			x, ok := s.Cond.(*IsNil)
			tests = ok && isError(x.X)
		case *Panic:
			x, ok := s.X.(*Convert)
			raises = ok && isError(x.X)
		case *Return, *Jump:
		default:
			return ""
		}
	}
	if calls != 1 || !tests || !raises {
		return ""
	}
	return callee
}

// Owners returns, for the function of each timer and each started literal, the indexes of the parameters that may hold the
// entity which the process belongs to. The first of them that holds a reference counts. A process whose entity has been
// deleted ends without an error.
//
// The entity is the receiver of the method that starts the process, if the process gets it. Otherwise it is the first entity
// that the process gets. A started method belongs to its own receiver and is not listed.
func Owners(p *Program) map[string][]int {
	owners := map[string][]int{}
	for _, r := range p.Roots {
		owners[r.Func] = r.Owners
	}
	for _, f := range p.Funcs {
		for step := range f.Steps() {
			s, ok := step.(*Start)
			if !ok || s.On != nil || s.After == nil && !isPart(s.Func) || owners[s.Func] != nil {
				continue
			}
			to := p.Func(s.Func)
			if named := p.Func(CheckedCall(to)); named != nil && s.After == nil && named.Self == "" && !strings.ContainsAny(named.Name, "($") {
				continue // go f(x) belongs to no entity, whether or not f returns an error
			}
			self := slices.IndexFunc(s.Args, func(x Expr) bool { n, ok := x.(*Name); return ok && n.Name == f.Self })
			if self >= 0 && !callsFirstParam(to) {
				owners[s.Func] = []int{self}
				continue
			}
			for i, l := range to.Params {
				t := l.Type
				if t.Kind == PtrKind { // a variable that a literal shares
					t = t.Elem
				}
				if t.Kind == RefKind || IsInterface(p, t) {
					owners[s.Func] = append(owners[s.Func], i)
				}
			}
		}
	}
	return owners
}

// callsFirstParam reports whether f begins with a call of a method of its first parameter, an interface value, and calls
// nothing else there.
func callsFirstParam(f *Func) bool {
	if len(f.Blocks) != 1 || len(f.Blocks[0].Do) != 1 {
		return false
	}
	call, ok := f.Blocks[0].Do[0].(*CallInterface)
	if !ok {
		return false
	}
	recv, ok := call.Recv.(*Name)
	return ok && recv.Name == f.Params[0].Name
}

// isPart reports whether the function with the given name is not declared in the source: a function literal, or another
// part that the frontend has made a function of. Such a name may mean another function in the next version of the program.
func isPart(name string) bool { return strings.Contains(name, "$") }
