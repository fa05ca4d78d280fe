// This file follows the memory of package variables through the locals and results of pure functions.

package check

import (
	"go/ast"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/source"
)

// aliases has the local variables that keep their first value, each with the expression that the
// value is taken from. After rate := rates[code], a write through rate is a write to rates.
type aliases struct {
	info *types.Info
	from map[types.Object]ast.Expr
}

func aliasesIn(info *types.Info, code ast.Node) aliases {
	a := aliases{info, map[types.Object]ast.Expr{}}
	define := func(place, value ast.Expr) {
		if id, _ := place.(*ast.Ident); info.Defs[id] != nil {
			a.from[info.Defs[id]] = value
		}
	}
	source.EachAssigned(code, define)
	for n := range ast.Preorder(code) {
		switch n := n.(type) {
		case *ast.RangeStmt:
			if !source.IsCode(info.TypeOf(n.X).Underlying()) {
				define(n.Value, n.X)
			}
		case *ast.AssignStmt: // rate, ok := rates[code]
			define(n.Lhs[0], n.Rhs[0])
		case *ast.SelectorExpr: // a method may replace the fields of a struct
			if s := info.Selections[n]; s != nil && s.Kind() == types.MethodVal && !source.IsPtr(s.Recv()) {
				delete(a.from, rootOf(info, n.X))
			}
		}
	}
	source.EachWrite(code, func(place ast.Expr, _ ast.Node) {
		if v := rootOf(info, place); a.from[v] != nil && !isShared(info, place) {
			delete(a.from, v)
		}
	})
	return a
}

// holder returns the package variable that evidently has the memory which x refers to, or nil.
func (a aliases) holder(x ast.Expr) *types.Var {
	if address, ok := ast.Unparen(x).(*ast.UnaryExpr); ok && source.IsPtr(a.info.TypeOf(x)) {
		return a.holderOfPlace(address.X)
	}
	if part, ok := ast.Unparen(x).(*ast.SliceExpr); ok && !isReference(a.info, part.X) { // of an array
		return a.holderOfPlace(part.X)
	}
	v := rootOf(a.info, x)
	switch {
	case isPackageVariable(v):
		return v
	case a.from[v] != nil:
		return a.holder(a.from[v])
	}
	return nil
}

// holderOfPlace returns the package variable that a write to place evidently changes, or nil.
func (a aliases) holderOfPlace(place ast.Expr) *types.Var {
	v := rootOf(a.info, place)
	if isPackageVariable(v) || a.from[v] != nil && isShared(a.info, place) {
		return a.holder(place)
	}
	return nil
}

// returnedVariables returns, by the index of a result, the name of a package variable whose memory
// the pure function o evidently returns. The caller gets a copy, so it must not write to the result.
func (c *Checker) returnedVariables(o types.Object) map[int]string {
	b, names := c.bodies[o.(*types.Func)], map[int]string{}
	locals := aliasesIn(b.info(), b.node)
	ast.Inspect(b.node, func(n ast.Node) bool {
		if end, ok := n.(*ast.ReturnStmt); ok {
			for i, x := range end.Results {
				if v := locals.holder(x); v != nil {
					names[i] = v.Name()
				}
			}
		}
		_, isLiteral := n.(*ast.FuncLit)
		return !isLiteral
	})
	return names
}
