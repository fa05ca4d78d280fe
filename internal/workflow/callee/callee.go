// This file finds the calls for which the functions of processes stand.

// Package callee names processes as their source does.
//
// The compiler wraps the call of many a go statement or timer in a function such as Order.Place$1. Stored processes and upgrades depend on
// these wrappers, so the IR keeps them, and names are derived from it.
package callee

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// A Callee has the fields of runner.Callee.
type Callee struct {
	Name     string
	Params   []string
	Receiver string
}

// All returns the values of runner.Func.Runs, by function.
func All(p *ir.Program) map[string]map[string]Callee {
	all := map[string]map[string]Callee{}
	for f := range ir.Started(p) {
		if name, _, _ := strings.Cut(f.Name, "#"); name == "sfc.timer" {
			all[f.Name] = ofTimers(p)
		} else {
			all[f.Name] = ofWrapper(p, f, maxWrappers)
		}
	}
	return all
}

// maxWrappers bounds how deeply wrappers are nested. In a file of IR, one may call itself.
const maxWrappers = 3

// Body returns the function that f starts if it has the directive //sfc:process, and f otherwise.
func Body(p *ir.Program, f *ir.Func) *ir.Func {
	if !f.Process {
		return f
	}
	return cmp.Or(startedBy(p, f), f)
}

func startedBy(p *ir.Program, f *ir.Func) *ir.Func {
	for step := range f.Steps() {
		if s, ok := step.(*ir.Start); ok {
			return p.Func(s.Func)
		}
	}
	return nil
}

// ofTimers returns the callees of the timers that entities keep, by the types of their actions. The fields of these are the arguments.
func ofTimers(p *ir.Program) map[string]Callee {
	all := map[string]Callee{}
	for _, t := range p.Types {
		start, _ := ir.MethodOf(p, ir.NamedType(t.Name), "sfc.start")
		if start == nil || start.File == "" || startedBy(p, start) == nil {
			continue
		}
		f := startedBy(p, start)
		c, ok := ofWrapper(p, f, maxWrappers)[""]
		if !ok {
			c = own(f)
		}
		if len(c.Params) == len(t.Struct) {
			all[t.Name] = c
		}
	}
	return all
}

// own returns f as a callee, with its receiver as the first argument.
func own(f *ir.Func) Callee {
	c := Callee{Name: f.Name}
	if f.Self != "" {
		c.Params = []string{f.Self}
	}
	for _, l := range f.Params {
		c.Params = append(c.Params, l.Name)
	}
	if f.Self != "" || len(c.Params) > 0 && strings.HasPrefix(f.Name, "(*") && !isPart(f) {
		c.Receiver = c.Params[0]
	}
	return c
}

func isPart(f *ir.Func) bool { return strings.Contains(f.Name, "$") }

// ofWrapper returns the callees of f, or nil if f is no wrapper.
func ofWrapper(p *ir.Program, f *ir.Func, depth int) map[string]Callee {
	if !isPart(f) || f.File == "" || f.Self != "" || depth == 0 {
		return nil
	}
	if len(f.Params) > 0 && f.Params[0].Name == "_1" { // not a literal
		for step := range f.Steps() {
			if call, ok := step.(*ir.CallInterface); ok {
				return ofInterface(p, f, call)
			}
		}
	}
	to, args := soleCall(p, f)
	if to == nil {
		return nil
	}
	all := ofWrapper(p, to, depth-1)
	if all == nil && (!isPart(to) || ir.CheckedCall(f) != "") {
		all = map[string]Callee{"": own(to)}
	}
	for key, c := range all {
		all[key] = c.calledBy(f, args)
	}
	return all
}

// soleCall returns the function of the user that f calls, and its operands, if f does nothing else but prepare these and check the error.
func soleCall(p *ir.Program, f *ir.Func) (to *ir.Func, args []ir.Expr) {
	calls, returns, checked := 0, false, ir.CheckedCall(f) != ""
	for step := range f.Steps() {
		switch s := step.(type) {
		case *ir.Call:
			to, args, calls = p.Func(s.Func), s.Args, calls+1
		case *ir.Invoke:
			to, args, calls = p.Func(s.Method), append([]ir.Expr{s.On}, s.Args...), calls+1
		case *ir.Return:
			returns = true
		case *ir.Jump, *ir.List, *ir.New:
		default:
			if !checked {
				return nil, nil
			}
		}
	}
	if calls != 1 || !returns || strings.HasPrefix(to.Name, "sfc.") || to.Outside == "sleep" {
		return nil, nil
	}
	return to, args
}

// ofInterface returns the methods that the wrapper f may call, by the type of the receiver.
func ofInterface(p *ir.Program, f *ir.Func, call *ir.CallInterface) map[string]Callee {
	face, args := f.Params[0].Type, append([]ir.Expr{call.Recv}, call.Args...)
	all := map[string]Callee{"": Callee{Name: face.String() + "." + call.Method}.calledBy(f, nil)}
	for _, t := range ir.ConcreteTypes(p) {
		if m, _ := ir.MethodOf(p, t, call.Method); m != nil && ir.Implements(p, t, face) {
			c := own(m)
			c.Name, _, _ = strings.Cut(c.Name, "$")
			all[t.String()] = c.calledBy(f, args)
		}
	}
	return all
}

// calledBy returns c with names for the parameters of f, which calls it with args. A parameter that f does not pass on keeps its own name.
func (c Callee) calledBy(f *ir.Func, args []ir.Expr) Callee {
	out := Callee{Name: c.Name, Params: own(f).Params}
	passed := map[int]bool{}
	for i, name := range out.Params {
		k := slices.IndexFunc(args, func(x ir.Expr) bool { n, ok := x.(*ir.Name); return ok && n.Name == name })
		if k < 0 || len(args) != len(c.Params) {
			continue
		}
		out.Params[i], passed[i] = c.Params[k], true
		if c.Params[k] == c.Receiver {
			out.Receiver = out.Params[i]
		}
	}
	for i, name := range out.Params {
		if taken := slices.Contains(out.Params[:i], name) || slices.Contains(out.Params[i+1:], name); taken && !passed[i] {
			out.Params[i] = name + " (captured)"
		}
	}
	return out
}
