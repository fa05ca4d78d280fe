// This file finds the initializers that the program needs for their writes through pointers, as in
//
//	var loadError = cfg.load()

package check

import (
	"cmp"
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"slices"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
)

// reachWriters reaches the initializers of the module's unused variables that may write to a used
// variable through a pointer, and records them in c.Pending.Writers.
func (c *Checker) reachWriters() {
	unused := slices.DeleteFunc(slices.Collect(maps.Keys(c.inits)), func(v *types.Var) bool {
		module := c.inits[v].pkg.Module
		return c.inits[v].seen || module == nil || !module.Main || slices.Contains(c.Outside, v.Pkg().Path())
	})
	slices.SortFunc(unused, func(a, b *types.Var) int { return cmp.Compare(a.Pos(), b.Pos()) })
	for grown := true; grown; {
		grown = false
		for _, v := range unused {
			if b := c.inits[v]; !b.seen && c.mayWriteUsed(v) {
				b.init, grown = true, true
				c.Pending.Writers = append(c.Pending.Writers, b.node)
				c.follow([]*body{b})
			}
		}
	}
}

// mayWriteUsed reports whether the initializer of v may write to a used variable through a pointer.
// If it cannot be entity code, as that of a client cannot, only an evident write counts.
func (c *Checker) mayWriteUsed(v *types.Var) bool {
	b := c.inits[v]
	isUsed := func(x ast.Expr) bool {
		if address, ok := ast.Unparen(x).(*ast.UnaryExpr); ok {
			x = address.X
		}
		init := c.inits[rootOf(b.info(), x)]
		return init != nil && init.seen
	}
	lendsUsed := func(x ast.Expr) bool {
		address, ok := ast.Unparen(x).(*ast.UnaryExpr)
		return ok && address.Op == token.AND && isUsed(x)
	}
	writes, lends := false, false
	ast.PreorderStack(b.node, nil, func(n ast.Node, above []ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit:
			call, ok := parent(above).(*ast.CallExpr)
			return ok && ast.Unparen(call.Fun) == n
		case *ast.CallExpr:
			writes = writes || slices.ContainsFunc(c.writtenOperands(b.info(), n), isUsed)
			lends = lends || slices.ContainsFunc(n.Args, lendsUsed)
			method, isSelector := n.Fun.(*ast.SelectorExpr)
			if fn := typeutil.StaticCallee(b.info(), n); isSelector && c.bodies[fn] != nil && fn.Signature().Recv() != nil {
				lends = lends || source.IsPtr(fn.Signature().Recv().Type()) && isUsed(method.X)
			}
		}
		return true
	})
	return writes || lends && (c.code.Needs(v, c.IsPure) || !c.code.Needs(v, c.isRefusedAtStart))
}

// isRefusedAtStart reports whether o is a function or type that not even an initializer can use.
func (c *Checker) isRefusedAtStart(o types.Object) bool {
	if !c.foreign(o.Pkg()) {
		return slices.Contains(c.Outside, o.Pkg().Path())
	}
	switch o := o.(type) {
	case *types.Func:
		row := library.Lookup(library.NameOf(o))
		return !row.Allowed && !row.Initial || row.OfRequest()
	case *types.TypeName:
		save, _ := library.LookupType(qualifiedName(o))
		return save == library.SaveRefused
	}
	return false
}

// initWrites returns the result of [pending.Work.InitWrites].
func (c *Checker) initWrites(init types.Object, v *types.Var) bool {
	code := c.newOutsideCode()
	code.read[v] = place{in: c.inits[v]}
	code.name(init, true)
	code.findWrites()
	return code.changed[v].in != nil
}
