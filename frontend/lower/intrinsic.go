// This file lowers calls for which the IR has constructs of its own: calls to sfc.Get, sfc.Exists, sfc.Caller and
// time.Now, and to the methods Err of a context and Key of a reference.

package lower

import (
	"go/ast"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// intrinsic lowers e if the IR has an expression or terminator of its own for this call. It returns false for all other calls.
func (f *fn) intrinsic(e *ast.CallExpr) (operand, bool) {
	if obj, targs := f.staticFunc(e.Fun); obj != nil && obj.Pkg() != nil {
		switch obj.Pkg().Path() + "." + obj.Name() {
		case "time.Now":
			return func() ir.Expr { return &ir.Request{What: "now"} }, true
		case source.SfcPath + ".Caller":
			f.contextArg(e.Args[0])
			return func() ir.Expr { return &ir.Request{What: "caller"} }, true
		case source.SfcPath + ".Get":
			return f.makeRef(e, targs), true
		case source.SfcPath + ".Exists":
			return f.exists(e), true
		}
		return nil, false
	}
	sel, ok := ast.Unparen(e.Fun).(*ast.SelectorExpr)
	if !ok {
		return nil, false
	}
	if f.isContextVar(sel.X) && sel.Sel.Name == "Err" {
		return func() ir.Expr { return &ir.Nil{Type: ir.Basic(ir.Error)} }, true
	}
	if sel.Sel.Name == "Key" && len(e.Args) == 0 && f.RefTo(f.typeOf(sel.X)) != nil && !f.isSelf(sel.X) && f.draftBase(sel.X) == nil {
		t := f.irType(e)
		x := f.expr(sel.X)
		return f.now(func() ir.Expr { return &ir.KeyOf{X: x()} }, t), true
	}
	return nil, false
}

// makeRef lowers sfc.Get[T](key).
func (f *fn) makeRef(e *ast.CallExpr, targs []types.Type) operand {
	en, t := f.EntityOf(targs[0]), f.irType(e)
	op := f.conversionTo(e.Args[0], en.KeyMethod().Signature().Results().At(0).Type())
	return f.now(func() ir.Expr { return &ir.RefTo{Entity: en.Name, Key: op()} }, t)
}

// exists lowers sfc.Exists(ref).
func (f *fn) exists(e *ast.CallExpr) operand {
	if f.RefTo(f.typeOf(e.Args[0])) == nil {
		return f.unsupported("SF1120", e, "pass a pointer to an entity type: `sfc.Exists(sfc.Get[Item](key))`", "sfc.Exists needs a reference to an entity")
	}
	x := f.expr(e.Args[0])
	on := x()
	f.flush()
	into := f.temp(ir.Basic(ir.Bool))
	f.split(func(then string) ir.Term { return &ir.Exists{On: on, Into: into, Then: then, At: f.at} })
	return nameOf(into)
}

// prepareSfc prepares a call of the function of package sfc with the given name. Except for
// sfc.Delete and sfc.Select, such calls only come here from go and defer statements, which drop
// their results.
func (f *fn) prepareSfc(name string, targs []types.Type, e *ast.CallExpr) *prepared {
	p := &prepared{emit: func([]ir.Expr, []string) {}}
	switch name {
	case "Select":
		return f.prepareSelect(targs, e)
	case "Delete":
		return f.prepareDelete(e)
	case "Caller":
		f.contextArg(e.Args[0])
	case "Get":
		en := f.EntityOf(targs[0])
		key := en.KeyMethod().Signature().Results().At(0).Type()
		p.arg(f.conversionTo(e.Args[0], key), f.typ(key, e))
		p.emit = func(args []ir.Expr, _ []string) {
			f.do(&ir.Eval{X: &ir.RefTo{Entity: en.Name, Key: args[0]}, At: f.at})
		}
	default:
		p.arg(f.expr(e.Args[0]), f.irType(e.Args[0]))
	}
	return p
}

// prepareDelete prepares sfc.Delete(ref).
func (f *fn) prepareDelete(e *ast.CallExpr) *prepared {
	p := &prepared{}
	if f.RefTo(f.typeOf(e.Args[0])) == nil {
		f.report("SF1120", e, "pass a pointer to an entity type: `sfc.Delete(item)`", "sfc.Delete needs a reference to an entity")
	}
	p.arg(f.expr(e.Args[0]), f.irType(e.Args[0]))
	p.emit = func(args []ir.Expr, _ []string) {
		f.split(func(then string) ir.Term { return &ir.Destroy{On: args[0], Then: then, At: f.at} })
	}
	return p
}
