// This file refuses constructs of Go that a request cannot use: memory addresses, and iteration over maps whose
// keys have no order.

package check

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
)

// checkLanguage refuses constructs of Go that a request cannot use, such as uintptr, in the body b.
func (c *Checker) checkLanguage(b *body) {
	if d, ok := b.node.(*ast.FuncDecl); ok && d.Body == nil {
		c.refuse("SF1004", b, d.Name, "has no Go body", "sfc compiles bodies, and assembly, C or linked code has none to read").
			WithHelp("write it in Go, or use the standard library (math/bits, encoding/binary)")
		return
	}
	ast.PreorderStack(b.node, nil, func(n ast.Node, above []ast.Node) bool {
		if source.Started(b.info(), n) != nil {
			c.checkProcess(b, n)
		}
		switch n := n.(type) {
		case *ast.RangeStmt:
			c.checkRange(b, n)
		case *ast.Ident:
			c.checkAddressType(b, n)
		}
		return true
	})
	c.checkAppends(b)
	c.checkLooseAppends(b)
	c.checkWrites(b)
}

func (c *Checker) checkRange(b *body, n *ast.RangeStmt) {
	if t := b.info().TypeOf(n.X); t != nil {
		if m, ok := t.Underlying().(*types.Map); ok {
			c.refuseOrder(b, n.X, m, "ranges over a map with pointer keys")
		}
	}
}

// checkOrder refuses functions such as maps.Keys for maps whose keys contain pointers: the order of iteration would depend
// on addresses. id names the function, and row describes it.
func (c *Checker) checkOrder(b *body, id *ast.Ident, row library.Row) {
	inst, ok := b.info().Instances[id]
	if !ok || !strings.HasPrefix(row.Name, "maps.") || row.Replacement == "" {
		return
	}
	if m, ok := inst.Type.(*types.Signature).Params().At(0).Type().Underlying().(*types.Map); ok {
		c.refuseOrder(b, id, m, "calls "+row.Name+" with a map with pointer keys")
	}
}

// refuseOrder reports an iteration over the map type m if its keys contain pointers.
func (c *Checker) refuseOrder(b *body, n ast.Node, m *types.Map, what string) {
	if !c.holdsPointer(m.Key(), map[types.Type]bool{}) {
		return
	}
	c.refuse("SF1205", b, n, what, "only the addresses could order them, and those differ from run to run").
		WithHelp("key the map by something that the object contains").
		WithHelp("or keep the objects in a slice beside the map, and range over that")
}

// holdsPointer reports whether a value of type t can contain a channel, or a pointer that is not a reference to an entity.
// Such values could only be ordered by their addresses. References are ordered by their keys.
func (c *Checker) holdsPointer(t types.Type, seen map[types.Type]bool) bool {
	t = types.Unalias(t)
	if seen[t] {
		return false
	}
	seen[t] = true
	if p, ok := t.(*types.TypeParam); ok {
		return slices.ContainsFunc(c.instancesOf(p), func(i instance) bool { return c.holdsPointer(i.typ, seen) })
	}
	switch u := t.Underlying().(type) {
	case *types.Pointer:
		return c.RefTo(t) == nil
	case *types.Chan:
		return true
	case *types.Array, *types.Struct:
		if n, ok := t.(*types.Named); ok && n.Obj().Pkg() != nil && !c.ours(n.Obj().Pkg()) {
			return false
		}
		found := false
		source.EachPart(t, func(p types.Type) { found = found || c.holdsPointer(p, seen) })
		return found
	case *types.Interface:
		for _, x := range c.boxes {
			if !x.library && !x.instance && types.Implements(x.typ, u) && c.holdsPointer(x.typ, seen) {
				return true
			}
		}
	}
	return false
}

// checkAddressType refuses uintptr.
func (c *Checker) checkAddressType(b *body, id *ast.Ident) {
	if o, ok := b.info().Uses[id].(*types.TypeName); ok && o.Pkg() == nil && o.Name() == "uintptr" {
		c.refuse("SF1206", b, id, "uses uintptr", "it holds an address, and addresses mean nothing after a restart or on another machine").
			WithHelp("use int or uint64 for numbers")
	}
}

// checkAppends records the calls to append in the body b whose result is assigned back to the slice, as in xs = append(xs, x) and
// xs = append(xs[:i], x).
func (c *Checker) checkAppends(b *body) {
	b.grown = map[*ast.CallExpr]bool{}
	source.EachAssigned(b.node, func(place, value ast.Expr) {
		call, ok := ast.Unparen(value).(*ast.CallExpr)
		if ok && isBuiltin(b.info(), call, "append") && types.ExprString(unslice(call.Args[0])) == types.ExprString(ast.Unparen(place)) {
			b.grown[call] = true
		}
	})
	c.noteAppendsThroughVariables(b)
}

// unslice returns xs for xs[i:j].
func unslice(x ast.Expr) ast.Expr {
	for {
		s, ok := ast.Unparen(x).(*ast.SliceExpr)
		if !ok {
			return ast.Unparen(x)
		}
		x = s.X
	}
}

// checkLooseAppends warns of appends to a slice of the entity's state whose result is not assigned back to it. In plain
// Go, the result shares memory with the slice if that has spare capacity. A program cannot rely on this, because Go does
// not specify the capacity that append chooses, and it is not stored. A slice expression with a capacity, as in
// append(u.xs[:n:n], …), is allowed, since it leaves no spare capacity.
func (c *Checker) checkLooseAppends(b *body) {
	ast.Inspect(b.node, func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok || !isBuiltin(b.info(), call, "append") || b.grown[call] || c.ownField(b, call.Args[0]) == nil {
			return true
		}
		if s, ok := ast.Unparen(call.Args[0]).(*ast.SliceExpr); ok && s.Slice3 {
			return true
		}
		c.refuse("SF1208", b, call, "appends to "+types.ExprString(call.Args[0])+" without assigning the result back to it",
			"whether the two share memory afterwards depends on its capacity").
			WithHelp("copy first: `append(slices.Clone(%s), …)`", types.ExprString(call.Args[0])).AsWarning()
		return true
	})
}
