// This file finds the method calls through interfaces that gc devirtualizes: it knows the dynamic type of the variable
// and calls the method directly. This changes when the receiver is read, and the text of the panic if it is a nil pointer.

package lower

import (
	"cmp"
	"go/ast"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// devirtualized reports whether the Go compiler calls the methods of the interface value e directly, without a lookup at
// run time. If so, it copies e before it evaluates the arguments. Otherwise it reads e after the calls in the arguments.
// The compiler makes direct calls for a local variable to which only values of one type are assigned, if that type is not
// represented by a pointer. (This was found by experiments.)
func (f *fn) devirtualized(e ast.Expr) bool {
	t := f.onlyType(e)
	return t != nil && !pointerShaped(t)
}

// checkDirect emits the check for a nil pointer that Go makes if it calls the method sel of an interface value directly. The text of this
// panic is not that of a call through the interface. x is the interface value.
func (f *fn) checkDirect(sel *ast.SelectorExpr, x ir.Expr) {
	e, m := sel.X, f.object(sel.Sel)
	p, ok := types.Unalias(cmp.Or(f.onlyType(e), f.concrete(e))).(*types.Pointer)
	if !ok || !types.IsInterface(f.typeOf(e)) || f.EntityOf(p) != nil || types.NewMethodSet(p.Elem()).Lookup(m.Pkg(), m.Name()) == nil {
		return
	}
	into := []string{f.temp(f.typ(p, e)), f.temp(ir.Basic(ir.Bool))}
	f.do(&ir.Assert{X: x, Type: f.typ(p, e), Into: into, At: f.at})
	f.when(&ir.Name{Name: into[1]}, func() { f.nilCheck(into[0]) })
}

// onlyType returns the dynamic type of e, if e is a local variable to which only values of this type are assigned. Otherwise it returns nil.
func (f *fn) onlyType(e ast.Expr) types.Type {
	v, ok := f.named(e).(*types.Var)
	if !ok || v.Kind() != types.LocalVar || f.root == nil {
		return nil
	}
	var t types.Type
	known, others := true, 0 // others counts the writes that do not assign a single value, as those of a range loop
	source.EachWrite(f.root, func(place ast.Expr, _ ast.Node) {
		if f.named(place) == v {
			others++
		}
	})
	source.EachAssigned(f.root, func(place, value ast.Expr) {
		if f.named(place) == v {
			others--
			next := f.concrete(value)
			known = known && next != nil && (t == nil || types.Identical(t, next))
			t = next
		}
	})
	if !known || others != 0 {
		return nil
	}
	return t
}

// concrete returns the dynamic type of a value that is assigned to an interface, or nil if it is not known.
func (f *fn) concrete(e ast.Expr) types.Type {
	if call, ok := ast.Unparen(e).(*ast.CallExpr); ok && f.pkg.TypesInfo.Types[call.Fun].IsType() && types.IsInterface(f.typeOf(call)) {
		return f.concrete(call.Args[0])
	}
	if t := f.typeOf(e); t != nil && !types.IsInterface(t) && !f.isNil(e) {
		return types.Default(t)
	}
	return nil
}
