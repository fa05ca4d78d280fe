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

// reachWriters adds initializers of the module's unused variables to the reached code, if they may
// write to a used variable through a pointer. It records these initializers in c.Pending.Writers.
func (c *Checker) reachWriters() {
	unused := slices.DeleteFunc(slices.Collect(maps.Keys(c.inits)), func(v *types.Var) bool {
		module := c.inits[v].pkg.Module
		return c.inits[v].seen || module == nil || !module.Main || slices.Contains(c.Outside, v.Pkg().Path())
	})
	slices.SortFunc(unused, func(a, b *types.Var) int { return cmp.Compare(a.Pos(), b.Pos()) })
	for grown := true; grown; {
		grown = false
		for _, v := range unused {
			b := c.inits[v]
			if b.seen {
				continue
			}
			included := c.decideInitializer(v)
			if included {
				b.init, grown = true, true
				c.Pending.Writers = append(c.Pending.Writers, b.node)
				c.follow([]*body{b})
			}
		}
	}
}

// decideInitializer reports whether the program includes the initializer of v, because the
// initializer may write to a used variable through a pointer. If such a write is possible but not
// evident from the source, decideInitializer records v in c.Pending.Suspects.
func (c *Checker) decideInitializer(v *types.Var) bool {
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
	eachDirectCall(b.node, func(n *ast.CallExpr) {
		writes = writes || slices.ContainsFunc(c.writtenOperands(b.info(), n), isUsed)
		lends = lends || slices.ContainsFunc(n.Args, lendsUsed)
		method, isSelector := n.Fun.(*ast.SelectorExpr)
		if fn := typeutil.StaticCallee(b.info(), n); isSelector && c.bodies[fn] != nil && fn.Signature().Recv() != nil {
			lends = lends || source.IsPtr(fn.Signature().Recv().Type()) && isUsed(method.X)
		}
	})
	if writes || lends && c.mayBeEntityCode(v) {
		return true
	}
	changed := c.changedByCallees(v)
	isEvident := slices.ContainsFunc(changed, func(x *types.Var) bool { return c.writesTo(x, b) })
	if isEvident && c.mayBeEntityCode(v) {
		return true
	}
	if changed == nil {
		return false
	}
	return c.suspect(v)
}

func (c *Checker) mayBeEntityCode(initializer types.Object) bool {
	return c.code.Needs(initializer, c.IsPure) || !c.code.Needs(initializer, c.isRefusedAtStart)
}

// suspect records an initializer that may change a used variable in c.Pending.Suspects, unless
// //sfc:copy says that the initializer only reads. It reports whether the program should try to
// include the initializer.
func (c *Checker) suspect(initializer types.Object) bool {
	if c.Accepts(source.Place(initializer)) {
		return false
	}
	isOutside := func(o types.Object) bool {
		v, _ := o.(*types.Var)
		return c.Policy(o) != nil && !c.IsPure(o) || c.Inits.Setter(v) != nil
	}
	_, isChecked := initializer.(*types.Func) // all init functions are checked anyway
	mayCompile := (isChecked || c.mayBeEntityCode(initializer)) && !c.code.Needs(initializer, isOutside)
	c.Pending.Suspects[initializer] = mayCompile && !slices.Contains(c.Settings.LeftOut, initializer)
	return c.Pending.Suspects[initializer]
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

// changedByCallees returns the used variables that the initializer of v may change in the functions
// that it calls.
func (c *Checker) changedByCallees(v *types.Var) (used []*types.Var) {
	b, mayWrite := c.inits[v], false
	eachDirectCall(b.node, func(call *ast.CallExpr) {
		callee := typeutil.Callee(b.info(), call)
		fn, isFunc := callee.(*types.Func)
		hasSource := isFunc && c.bodies[fn.Origin()] != nil
		mayWrite = mayWrite || hasSource || !b.info().Types[call.Fun].IsType() && c.calleeMayWrite(callee)
	})
	if !mayWrite {
		return nil
	}
	for changed := range c.code.ChangedByInit(b.pkg, v) {
		if init := c.inits[changed]; init != nil && init.seen && init.pkg.Module != nil {
			used = append(used, changed)
		}
	}
	return used
}

// decideInit implements [pending.Work.DecideInit].
func (c *Checker) decideInit(init types.Object, v *types.Var) bool {
	b := c.bodies[init.(*types.Func)]
	if b == nil {
		return false
	}
	if c.writesTo(v, b) {
		return true
	}
	return c.suspect(init)
}

// writesTo reports whether the source of b, or of the code that b refers to, contains a write to
// the memory of v.
func (c *Checker) writesTo(v *types.Var, b *body) bool {
	code := c.newOutsideCode()
	code.read[v] = place{in: c.inits[v]}
	code.visit(part{b, b.node, true})
	code.findWrites()
	return code.changed[v].in != nil
}

// eachDirectCall calls visit for each call in code. It skips the bodies of function literals,
// unless a literal is called immediately.
func eachDirectCall(code ast.Node, visit func(*ast.CallExpr)) {
	ast.PreorderStack(code, nil, func(n ast.Node, above []ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit:
			call, ok := parent(above).(*ast.CallExpr)
			return ok && ast.Unparen(call.Fun) == n
		case *ast.CallExpr:
			visit(n)
		}
		return true
	})
}
