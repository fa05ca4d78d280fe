// This file decides which functions have a single instance in a run with reduced precision.
//
// Invariant: merging does not change which calls wait or reach entities, or which channels are
// signals. So a function keeps its separate calling contexts if its callers can pass it a channel,
// or code that waits or reaches an entity:
//
//	func total(lines []*Line) int // merged
//	func retry(f func() error)    // not merged, if a function of the type of f waits

package alias

import (
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// merges reports whether all calls of fn share an instance.
func (a *analysis) merges(fn *ir.Func) bool {
	if a.precision == byContext || fn.File == "" || a.byTypes().Func(fn.Name).Waits {
		return false
	}
	return cached(a.mergeable, fn, func() bool {
		// Contexts do not count, because they are only read.
		isContext := func(l *ir.Local) bool { return l.Type.Name == "sfc.Context" }
		params := slices.DeleteFunc(slices.Clone(fn.Params), isContext)
		return !a.gets(slices.Concat(params, fn.Results, fn.Captures), a.maySuspend)
	})
}

// maySuspend reports whether using a value of type t may wait or reach an entity for some values of
// that type.
func (a *analysis) maySuspend(t *ir.Type) bool {
	shape := a.types.shape(t)
	if shape != funcShape && shape != ifaceShape {
		return strings.HasPrefix(t.Name, "sfc.")
	}
	return cached(a.suspending, t.String(), func() bool {
		a.suspending[t.String()] = false // for recursive types
		if shape == funcShape {
			return slices.ContainsFunc(a.p.Funcs, func(fn *ir.Func) bool {
				return fn.Suspends && a.types.identical(ir.FuncType(fn), t)
			})
		}
		return slices.ContainsFunc(a.implementers(t), func(c *ir.Type) bool {
			isUsed := t.Kind == ir.NamedKind || a.isAsserted(c)
			return isUsed && (a.hasSuspendingMethod(c) || ir.FindType(a.p, c, true, a.maySuspend) != nil)
		})
	})
}

func (a *analysis) hasSuspendingMethod(t *ir.Type) bool {
	if t.Kind == ir.PtrKind {
		t = t.Elem
	}
	if t.Kind != ir.NamedKind {
		return t.Kind == ir.RefKind
	}
	return slices.ContainsFunc(a.p.Type(t.Name).Methods, func(m *ir.Method) bool { return a.p.Func(m.Func).Suspends })
}
