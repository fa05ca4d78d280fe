// This file estimates which errors an outside function can return, for warnings.

package outside

import (
	"go/ast"
	"go/types"
	"slices"
)

// IsStandard reports whether p belongs to the standard library.
func (c *Code) IsStandard(p *types.Package) bool { return c.moduleOf(p) == nil }

// MayReturn returns the errors in the list that the outside function fn may return: the errors
// that its code names, and the errors of other modules, whose code may not be loaded.
func (c *Code) MayReturn(fn types.Object, list []types.Object) []types.Object {
	if len(list) == 0 {
		return nil
	}
	inModule := func(p *types.Package) bool { return !c.IsStandard(p) && c.moduleOf(p).Main }
	isNamed := map[types.Object]bool{}
	c.inspectWithin(inModule, fn, func(info *types.Info, n ast.Node) {
		id, _ := n.(*ast.Ident)
		if o := info.Uses[id]; IsErrorName(o) {
			isNamed[o], isNamed[concreteError(o.Type())] = true, true
		}
	}, "Is", "As", "Unwrap")
	return slices.DeleteFunc(slices.Clone(list), func(o types.Object) bool {
		typ := concreteError(o.Type())
		return inModule(o.Pkg()) && !isNamed[o] && (typ == nil || !isNamed[typ])
	})
}

// UnexportedError looks for an error that the outside function fn creates, that is not final, and
// whose type is an unexported type of fn's package. It returns that type, or nil if there is no
// such error. finals lists the final errors of the call.
//
// An error counts as final if the statement or declaration that creates it also names a final
// error, because one of the two then wraps or initializes the other. It also counts as final if the
// Is or Unwrap method of its type names a final error.
func (c *Code) UnexportedError(fn types.Object, finals []types.Object) (found types.Object) {
	isFinal := func(o types.Object) bool { return slices.Contains(finals, o) }
	matchesFinal := func(typ types.Object, method string) bool {
		m, _, _ := types.LookupFieldOrMethod(typ.Type(), true, nil, method)
		return m != nil && c.Needs(m, isFinal)
	}
	c.inspectWithin(func(p *types.Package) bool { return p == fn.Pkg() }, fn, func(info *types.Info, n ast.Node) {
		switch n.(type) {
		case *ast.ReturnStmt, *ast.AssignStmt, *ast.ValueSpec:
		default:
			return
		}
		var made types.Object
		for part := range ast.Preorder(n) {
			if id, ok := part.(*ast.Ident); ok && isFinal(info.ObjectOf(id)) {
				return
			}
			if typ := madeError(info, part); typ != nil && typ.Pkg() == fn.Pkg() && !typ.Exported() && !isFinal(typ) {
				made = typ
			}
		}
		if found == nil && made != nil && !matchesFinal(made, "Is") && !matchesFinal(made, "Unwrap") {
			found = made
		}
	})
	return found
}

// madeError returns the error type of n, if n is a composite literal, a constant, a conversion or
// a call of new. Otherwise it returns nil.
func madeError(info *types.Info, n ast.Node) types.Object {
	x, _ := n.(ast.Expr)
	_, makes := n.(*ast.CompositeLit)
	if call, ok := n.(*ast.CallExpr); ok {
		makes = info.Types[call.Fun].IsType() || info.Types[call.Fun].IsBuiltin()
	}
	if value := info.Types[x]; value.Type != nil && (makes || value.Value != nil) {
		return concreteError(value.Type)
	}
	return nil
}
