// This file finds the generic functions that may get an entity type as a type argument: sfc.Select,
// and helpers that use no values of that type.

package check

import (
	"go/ast"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
)

// isOnlyReferredTo reports whether the type name is a type argument, in the node up, of a function
// that uses the type only through pointers. To end recursion, it assumes that the type parameters
// in seen are used only through pointers.
func (c *Checker) isOnlyReferredTo(info *types.Info, name, up ast.Node, seen ...*types.TypeParam) bool {
	var fun ast.Expr
	var arguments []ast.Expr
	switch up := up.(type) {
	case *ast.IndexExpr:
		fun, arguments = up.X, []ast.Expr{up.Index}
	case *ast.IndexListExpr:
		fun, arguments = up.X, up.Indices
	default:
		return false
	}
	fn, _ := outside.NamedBy(info, fun).(*types.Func)
	b := c.bodies[fn]
	if b == nil || c.OutsideFunc(info, fun) != nil {
		return isSfc(info, fun, "Select")
	}
	param := fn.Signature().TypeParams().At(slices.Index(arguments, name.(ast.Expr)))
	return slices.Contains(seen, param) || c.onlyPointsTo(b, param, append(seen, param))
}

// onlyPointsTo reports whether the generic function b has no value whose type is param.
func (c *Checker) onlyPointsTo(b *body, param *types.TypeParam, seen []*types.TypeParam) bool {
	only := true
	ast.PreorderStack(b.node, nil, func(n ast.Node, above []ast.Node) bool {
		x, _ := n.(ast.Expr)
		if tv := b.info().Types[x]; tv.Type == param {
			_, isPointer := parent(above).(*ast.StarExpr)
			only = only && tv.IsType() && (isPointer || c.isOnlyReferredTo(b.info(), n, parent(above), seen...))
		}
		return only
	})
	return only
}
