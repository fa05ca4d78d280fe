// This file recognizes the errors that cannot be nil, and the tests that ignore an error's text.

package upgrade

import (
	"slices"

	"github.com/stateful-entities/sfc/ir"
)

func returnsError(f *ir.Func) bool {
	return len(f.Results) > 0 && f.Results[len(f.Results)-1].Type.Kind == ir.Error
}

// lastTarget returns the variable that gets the last result of n. It returns "" if there is no such
// variable, or if other code could change the variable.
func (n *node) lastTarget() string {
	targets := ir.Targets(n.step)
	if len(targets) == 0 || !n.in.isValue(targets[len(targets)-1]) {
		return ""
	}
	return targets[len(targets)-1]
}

// callsHost reports whether n calls one of the named functions of Go's library.
func (n *node) callsHost(names ...string) bool {
	call, ok := n.step.(*ir.CallExtern)
	return ok && slices.Contains(names, call.Extern)
}

// newFailure returns the variable to which the step of p certainly assigns a non-nil error, or "".
func (p point) newFailure() string {
	switch {
	case p.isPlainSet() && p.in.isValue(p.sets[0]) && p.isFailure(p.step.(*ir.Set).To):
		return p.sets[0]
	case p.callsHost("go:errors.New", "go:fmt.Errorf"), p.in.of.alwaysFails(p.callee()):
		return p.lastTarget()
	}
	return ""
}

// isFailure reports whether x is certainly a non-nil error at p.
func (p point) isFailure(x ir.Expr) bool {
	switch x := x.(type) {
	case *ir.Name:
		return x.Name == p.failure
	case *ir.Box:
		t, _ := p.in.scope.TypeOf(x.X) // the program is verified
		return x.To.Kind == ir.Error && !ir.IsInterface(p.in.of.Program, t)
	case *ir.Global:
		return p.in.of.isPlainError(p.in.of.Var(x.Name))
	}
	return false
}

// alwaysFails reports whether every return of f has a non-nil error. f may be nil.
func (v *version) alwaysFails(f *ir.Func) bool {
	if f == nil || !returnsError(f) || f.Outside != "" || v.facts.Func(f.Name).Recursive {
		return false
	}
	return cached(v.failing, f, func() bool {
		v.failing[f] = false // ends a recursion through other entities
		return len(v.graph(f).route(committed(nil)).steps) == 0
	})
}

// isPlainError reports whether x, which may be nil, is declared as `var x = errors.New(…)`.
func (v *version) isPlainError(x *ir.Var) bool {
	if x == nil || x.Type.Kind != ir.Error || v.initOf(x) == nil {
		return false
	}
	steps := v.graph(v.initOf(x)).nodes // the call, the assignment and the return
	return len(steps) == 3 && steps[0].callsHost("go:errors.New") && steps[1].assigned() == x
}

// onlyTests reports whether the most that n can do with an error is to compare it.
func (n *node) onlyTests() bool {
	_, branches := n.step.(*ir.If)
	return branches || n.callsHost("go:errors.Is")
}
