// This file finds the package variables whose closures keep state of their own:
//
//	var setRate, rate = newRate()
//
// The types of the variables do not reveal such state. If outside code calls setRate, entity code
// must not call rate.

package check

import (
	"go/ast"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/source"
)

// capturedWrite searches variables for one that outside code uses, and whose initialization creates
// a closure that writes to a captured variable. It returns the package variable and the write. The
// variable is nil if there is no such write.
func (o *outsideCode) capturedWrite(variables []*types.Var) (*types.Var, place) {
	for _, v := range variables {
		if !o.used[v] || !hasCode(v.Type()) {
			continue
		}
		setters := slices.DeleteFunc(slices.Clone(o.starts), func(b *body) bool { return !o.sets(b, v) })
		for _, b := range o.withOwnCallees(append(setters, o.inits[v])) {
			if at := o.capturedWriteIn(b); at != nil {
				return v, place{b, at}
			}
		}
	}
	return nil, place{}
}

// capturedWriteIn returns a write to a local variable of b by a function literal that may run after
// the initialization, or nil.
func (o *outsideCode) capturedWriteIn(b *body) (write ast.Node) {
	ast.Inspect(b.node, func(n ast.Node) bool {
		literal, isLiteral := n.(*ast.FuncLit)
		if !isLiteral || !o.seen[part{b, literal, true}] {
			return true
		}
		source.EachWrite(literal, func(x ast.Expr, at ast.Node) {
			_, isAddress := at.(*ast.UnaryExpr)
			v := source.RootVar(b.info(), x)
			isCaptured := v != nil && v.Kind() != types.PackageVar && v.Pos() < literal.Pos()
			if isCaptured && !isAddress {
				write = at
			}
		})
		return false
	})
	return write
}
