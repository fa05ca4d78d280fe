// This file lets a method work in place (see own.go) if it is called through an interface, with the
// running entity as an argument. The generated code tests the receiver for each implementing type
// that the program converts to an interface:
//
//	if x, ok := rule.(discount); ok {
//		x.Apply[own1](nil)
//	} else {
//		rule.Apply(m) // for all other types
//	}

package lower

import (
	"go/ast"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// An implementation is a concrete method that a call through an interface may run, and that can
// work in place in that call.
type implementation struct {
	dynamic types.Type // of the interface value
	method  *types.Func
	path    []int // as for types.LookupFieldOrMethod
	own     ownParam
}

// methodsInPlace returns the implementations that can work in place in the call e of the method m
// of the interface t.
func (f *fn) methodsInPlace(t types.Type, m *types.Func, sig *types.Signature, e *ast.CallExpr) (list []implementation) {
	if f.detached == ast.Unparen(e.Fun) || f.site != nil || !slices.ContainsFunc(e.Args, f.isSelf) {
		return nil
	}
	for _, dynamic := range f.checker.Pending.Boxed() {
		if f.EntityOf(dynamic) != nil || !types.Implements(dynamic, t.Underlying().(*types.Interface)) {
			continue
		}
		o, path, _ := types.LookupFieldOrMethod(dynamic, true, m.Pkg(), m.Name())
		method := o.(*types.Func)
		if f.ThroughReference(dynamic, path) || f.Policy(method.Origin()) != nil {
			continue
		}
		own, given := f.givenEntity(method.Origin(), sig, &ast.CallExpr{Args: e.Args})
		if given != nil && !f.isEntityValue(own.v.Type()) {
			list = append(list, implementation{dynamic, method, path, own})
		}
	}
	return list
}

// callInPlace emits code that calls x if the interface value args[0] has the dynamic type of x.
// After the call, the code continues at done. For any other type, it continues in the current
// block.
func (f *fn) callInPlace(x implementation, e *ast.CallExpr, args []ir.Expr, into []string, done *ir.Block) {
	value, is := f.temp(f.typ(x.dynamic, e)), f.temp(ir.Basic(ir.Bool))
	f.do(&ir.Assert{X: args[0], Type: f.typ(x.dynamic, e), Into: []string{value, is}, At: f.at})
	f.when(&ir.Name{Name: is}, func() {
		sig := x.method.Signature()
		if source.IsPtr(x.dynamic) && len(x.path) == 1 && !source.IsPtr(sig.Recv().Type()) {
			f.when(&ir.IsNil{X: &ir.Name{Name: value}}, func() { // this call panics with Go's message
				none := &ir.Box{X: &ir.Nil{Type: f.typ(x.dynamic, e)}, To: f.exprType(args[0])}
				method := f.methodName(x.method)
				f.do(&ir.CallInterface{Recv: none, Method: method, Args: args[1:], Into: slices.Clone(into), At: f.at})
				f.jump(done)
			})
		}
		holder, t := f.promoting(nameOf(value), x.dynamic, x.path, x.method, e)
		receiver, _ := f.receiverArg(holder, t, source.IsPtr(sig.Recv().Type()), e)
		targs := source.TypeArgs(types.Unalias(source.Deref(t)).(*types.Named))
		name := f.inPlaceFunc(x.method.Origin(), targs, x.own, f.hasTwin(x.method))

		passed := append([]ir.Expr{receiver()}, args[1:]...)
		// The arguments lack the context parameter, unless contexts are values in the IR.
		omitted := sig.Params().Len() - len(args[1:])
		passed[x.own.number-omitted] = &ir.Nil{Type: ir.RefType(x.own.entity.Name)}
		f.do(&ir.Call{Func: name, Args: passed, Into: slices.Clone(into), At: f.at})
		f.jump(done)
	})
}
