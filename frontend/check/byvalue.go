// This file finds the functions that are allowed to take an entity by value, because they only read
// it. Such a function gets no copy of the entity. Instead, it runs as a method of the entity; see
// own.go in package lower.

package check

import (
	"go/ast"
	"go/types"
	"slices"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/source"
)

// isEntityValue reports whether t is an entity type itself, and not a pointer to one.
func (c *Checker) isEntityValue(t types.Type) bool {
	named, ok := t.(*types.Named)
	return ok && c.Entities[named.Obj()] != nil
}

// isReadParam reports whether field declares one parameter of b, which b only reads.
func (c *Checker) isReadParam(b *body, field *ast.Field) bool {
	d, ok := b.node.(*ast.FuncDecl)
	if !ok || b.entity != nil || len(field.Names) != 1 || !slices.Contains(d.Type.Params.List, field) {
		return false
	}
	return !c.TakesFunc(b.fn) && c.readsOnly(b, b.info().Defs[field.Names[0]])
}

// readsOnly reports whether b does nothing with the variable v but read its fields, call methods
// with value receivers, and pass it by value.
func (c *Checker) readsOnly(b *body, v types.Object) bool {
	reads := !source.SharedIn(b.info(), b.node)[v]
	source.EachWrite(b.node, func(place ast.Expr, _ ast.Node) {
		reads = reads && source.RootVar(b.info(), place) != v
	})
	ast.PreorderStack(b.node, nil, func(n ast.Node, above []ast.Node) bool {
		if id, ok := n.(*ast.Ident); ok && b.info().Uses[id] == v {
			_, selects := parent(above).(*ast.SelectorExpr)
			reads = reads && (selects || c.isPassedByValue(b, id, above))
		}
		return true
	})
	return reads
}

// isPassedByValue reports whether x is the argument for a parameter whose type is an entity type.
// The call must be a call of a declared function, and not part of a go or defer statement. above
// holds the nodes that enclose x.
func (c *Checker) isPassedByValue(b *body, x ast.Expr, above []ast.Node) bool {
	call, ok := parent(above).(*ast.CallExpr)
	if !ok {
		return false
	}
	switch parent(around(call, above)).(type) {
	case *ast.DeferStmt, *ast.GoStmt:
		return false
	}
	fn := typeutil.StaticCallee(b.info(), call)
	if fn == nil || c.bodies[fn.Origin()] == nil {
		return false
	}
	params := fn.Origin().Signature().Params()
	i := slices.IndexFunc(call.Args, func(arg ast.Expr) bool { return ast.Unparen(arg) == x })
	return 0 <= i && i < params.Len() && c.isEntityValue(params.At(i).Type())
}
