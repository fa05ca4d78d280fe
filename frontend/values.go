// This file handles the errors that the types of a program suggest but do not prove. Such an error
// is only reported if the values that the points-to analysis has found confirm it.

package frontend

import (
	"go/token"
	"go/types"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/internal/inplace"
	"github.com/stateful-entities/sfc/frontend/internal/pending"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// A suspicion is an error that only counts if the values of the program confirm it.
type suspicion struct {
	*diag.Diagnostic
	holds func() bool
}

// suspect is like refuse, but the error is only reported if holds returns true after the analysis.
// The place is recorded as an obstacle either way, so the way in which the code is lowered depends
// on its types alone.
func (s *survey) suspect(holds func() bool, code string, at spot, format string, args ...any) *diag.Diagnostic {
	d := diag.New(code, s.at(at.fn, at.step), format, args...)
	s.places = append(s.places, s.pos(at.fn, at.step))
	s.spots = append(s.spots, at)
	s.suspicions = append(s.suspicions, suspicion{d, holds})
	return d
}

// reportErrors adds the errors of s to those of the program.
func (s *survey) reportErrors() {
	for _, x := range s.suspicions {
		if x.holds() {
			s.Diags.Add(s.unlessImprecise(x.Diagnostic))
		}
	}
	s.Diags.Add(s.errors...)
}

// storedFuncs refuses each field of an entity that may hold a func inside an interface value.
func (c *compilation) storedFuncs() {
	isFunc := func(v callgraph.Value) bool {
		if v.In == nil { // a decoded value is never a func
			return false
		}
		u := ir.Underlying(c.IR, v.Type)
		return u != nil && u.Kind == ir.FuncKind
	}
	for _, e := range c.SortedEntities() {
		for field := range e.Obj.Type().Underlying().(*types.Struct).Fields() {
			values := c.calls.Values.InField(e.Name, field.Name())
			i := slices.IndexFunc(values, isFunc)
			if i < 0 {
				continue
			}
			const text = "%s.%s can hold a %s, which cannot be stored"
			d := diag.New("SF1113", c.Position(source.Place(field)), text, e.Obj.Name(), field.Name(), values[i].Type).
				WithRelated(c.at(values[i].In, values[i].Step), "put into an interface here").
				WithHelp("keep functions and channels out of interface values that are stored")
			d.Warning = !c.fitsField(values[i].Type, e.Name, field.Name())
			c.Diags.Add(c.unlessImprecise(d))
		}
	}
}

// fitsField reports whether the type of the named field of an entity leads to a channel, or to an
// interface other than error that t implements. If a func may get into the field in any other way,
// storedFuncs only warns: released versions of sfc accept such programs, and fail the request that
// stores the func.
func (c *compilation) fitsField(t *ir.Type, entity, name string) bool {
	holds := func(face *ir.Type) bool {
		isChannel := strings.HasPrefix(face.Name, "sfc.Chan[") // its fields do not show its element type
		return isChannel || face.Kind != ir.Error && ir.IsInterface(c.IR, face) && ir.Implements(c.IR, t, face)
	}
	return slices.ContainsFunc(c.IR.Type(entity).Struct, func(field *ir.FieldDef) bool {
		return field.Name == name && ir.FindType(c.IR, field.Type, true, holds) != nil
	})
}

// isUnkept reports whether v is a value of the library that cannot be stored.
func isUnkept(v callgraph.Value) bool {
	return hides[v.Extern] != "" || v.In != nil && unkept(v.Type) != ""
}

// storesUnkept reports whether a value for which [isUnkept] holds may get into a state.
func (c *compilation) storesUnkept() bool {
	return slices.ContainsFunc(c.calls.Values.InStates(), isUnkept)
}

// usesUnkept returns a function that reports whether a value for which [isUnkept] holds may get
// into a variable of fn.
func (c *compilation) usesUnkept(fn *ir.Func) func() bool {
	return func() bool {
		values, known := c.calls.Values.InFunc(fn)
		if !known && fn.File == "" { // the analysis models signals, and skips their code
			return c.storesUnkept()
		}
		return !known || slices.ContainsFunc(values, isUnkept)
	}
}

// exposesReceiver reports whether the library may get a func value that uses the receiver of an
// entity.
func (h *handOver) exposesReceiver() bool {
	return slices.ContainsFunc(h.calls.Values.Exposed(), func(v callgraph.Value) bool {
		return v.Closure != nil && v.Closure.Self != "" && h.receiverIn(v.Closure, map[*ir.Func]bool{}) != nil
	})
}

// libraryCallbacks refuses the methods that package check suspects, if the library may call them.
func (c *compilation) libraryCallbacks() {
	reported := map[token.Pos]bool{}
	for _, x := range c.checked.Pending.Callbacks {
		if !reported[x.Method] && c.confirmsCallback(x) {
			reported[x.Method] = true
			c.Diags.Add(c.unlessImprecise(x.Diagnostic))
		}
	}
}

// confirmsCallback reports whether the library may call the method that x is about, and the method
// really has the fault that x describes.
func (c *compilation) confirmsCallback(x pending.Callback) bool {
	h := &handOver{survey: &survey{compilation: c}}
	isListed := false
	for _, d := range c.IR.Types {
		for _, m := range d.Methods {
			fn := c.IR.Func(m.Func)
			if fn == nil || c.pos(fn, nil) != x.Method {
				continue
			}
			isListed = true
			works := slices.ContainsFunc(c.calls.Of(fn), func(n *callgraph.Node) bool { return n.Works })
			suspends := c.facts.Func(fn.Name).Suspends
			if suspends && x.Warning { // the warning would hide the error of handOver.method
				return false
			}
			hasFault := !x.Leaves || works || suspends
			if hasFault && h.mayBeCalled(d.Name, m) {
				return true
			}
		}
	}
	return !isListed
}

// deferredInvocations refuses the deferred calls that may hand a panic to another entity.
func (c *compilation) deferredInvocations() {
	const text = "the deferred method %s may recover, but this may also be one of %s: a panic does not leave its entity"
	for _, n := range c.calls.Nodes {
		for _, e := range n.Out {
			if !c.checked.Pending.Deferred[e.Step] {
				continue
			}
			method := e.Step.(*ir.CallInterface).Method
			isOfEntity := func(fn *ir.Func) bool { return fn.Self != "" && strings.HasSuffix(fn.Name, "."+method) }
			// Also search the callees of the method, because it may be promoted from an embedded field.
			callees := callgraph.Funcs(callgraph.Below([]*callgraph.Node{e.To}, callgraph.Runs))
			if i := slices.IndexFunc(callees, isOfEntity); i >= 0 {
				c.refuse("SF1511", n.Func, e.Step, text, method, callees[i].Entity).
					WithHelp("give the methods different names")
			}
		}
	}
}

// mayBeCalled reports whether the library or the server may call the method m of the named type.
func (h *handOver) mayBeCalled(name string, m *ir.Method) bool {
	prints := slices.Contains([]string{"String", "GoString", "Format"}, m.Name)
	if !prints && ir.UsedByHost(m.Name)&(ir.OnWriters|ir.OnOthers) == 0 { // The server calls it, too.
		return true
	}
	contains := func(t *ir.Type) bool {
		return ir.FindType(h.IR, t, true, func(part *ir.Type) bool { return part.Name == name }) != nil
	}
	exposed := slices.ContainsFunc(h.calls.Values.Exposed(), func(v callgraph.Value) bool { return contains(v.Type) })
	for _, fn := range h.calledByHost() { // The analysis does not see the calls that the server makes.
		scope := ir.NewScope(h.IR, fn)
		ir.WalkExprs(fn, func(e ir.Expr) {
			if box, ok := e.(*ir.Box); ok {
				t, _ := scope.TypeOf(box.X)
				exposed = exposed || contains(t)
			}
		})
	}
	return exposed
}

// calledByHost returns the functions that may run in ways that the analysis does not see: methods
// such as Error and MarshalJSON, the code of stored processes, and all that these may call.
func (h *handOver) calledByHost() []*ir.Func {
	var roots []*ir.Func
	for _, d := range h.IR.Types {
		for _, m := range d.Methods {
			if ir.UsedByHost(m.Name) != 0 {
				roots = append(roots, h.IR.Func(m.Func))
			}
		}
	}
	for _, fn := range h.IR.Funcs {
		if _, known := h.calls.Values.InFunc(fn); !known && fn.File != "" {
			roots = append(roots, fn)
		}
	}
	return callgraph.Closure(roots, func(fn *ir.Func) (callees []*ir.Func) {
		for _, name := range h.facts.Func(fn.Name).Calls {
			callees = append(callees, h.IR.Func(name))
		}
		return callees
	})
}

// decideInPlace stops functions that make closures from working in place (see package inplace) if a
// method that the library calls would otherwise be refused. Such a method may call one of the
// closures. It can use a reference to an entity, but not the receiver of an entity's method.
func (c *compilation) decideInPlace() outcome {
	var withClosures []token.Pos
	for _, fn := range c.IR.Funcs {
		if !inplace.Is(fn) || c.plan.Chosen[c.pos(fn, nil)] {
			continue
		}
		for step := range fn.Steps() {
			if _, ok := step.(*ir.Closure); ok {
				withClosures = append(withClosures, c.pos(fn, nil))
			}
		}
	}
	holds := func(s suspicion) bool { return s.holds() }
	if len(withClosures) == 0 || !slices.ContainsFunc(c.callable.suspicions, holds) {
		return next
	}
	for _, pos := range withClosures {
		c.plan.Chosen[pos] = true
	}
	return c.learn(sharing, "functions that cannot work in place")
}
