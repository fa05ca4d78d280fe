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
	for _, v := range unused {
		c.warnOfLeftOut(v)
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
	eachDirectCall(b.node, func(n *ast.CallExpr) {
		writes = writes || slices.ContainsFunc(c.writtenOperands(b.info(), n), isUsed)
		lends = lends || slices.ContainsFunc(n.Args, lendsUsed)
		method, isSelector := n.Fun.(*ast.SelectorExpr)
		if fn := typeutil.StaticCallee(b.info(), n); isSelector && c.bodies[fn] != nil && fn.Signature().Recv() != nil {
			lends = lends || source.IsPtr(fn.Signature().Recv().Type()) && isUsed(method.X)
		}
	})
	if writes || !lends && c.changedByCallees(v) == nil {
		return writes
	}
	return c.code.Needs(v, c.IsPure) || !c.code.Needs(v, c.isRefusedAtStart)
}

// warnOfLeftOut warns if the initializer of v is no entity code, although its source shows a write
// to a used variable.
func (c *Checker) warnOfLeftOut(v *types.Var) {
	b := c.inits[v]
	if b.seen || c.Accepts(b.node) {
		return
	}
	changed := c.changedByCallees(v)
	if changed != nil && c.writesTo(changed, b) {
		c.declared("SF1204", source.Place(v), "the initializer of %s may change %s, but it is no entity code, so entity code would not see that", v.Name(), changed.Name()).
			WithHelp("make the change in an initializer of its own").Warning = true
	}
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

// changedByCallees returns the first used variable that the initializer of v may change in the
// functions that it calls, or nil.
func (c *Checker) changedByCallees(v *types.Var) *types.Var {
	b := c.inits[v]
	run := c.runAtStart(b)
	if len(run.bodies) == 1 && !run.callsValue {
		return nil
	}
	byPosition := func(a, b *types.Var) int { return cmp.Compare(a.Pos(), b.Pos()) }
	for _, changed := range slices.SortedFunc(maps.Keys(c.code.ChangedByInit(b.pkg, v)), byPosition) {
		init := c.inits[changed]
		isUsed := init != nil && init.seen && init.pkg.Module != nil
		if isUsed && (run.callsValue || c.writesTo(changed, b)) {
			return changed
		}
	}
	return nil
}

// initWrites returns the result of [pending.Work.InitWrites].
func (c *Checker) initWrites(init types.Object, v *types.Var) bool {
	b := c.bodies[init.(*types.Func)]
	return b != nil && (c.runAtStart(b).callsValue || c.writesTo(v, b))
}

// writesTo reports whether the source of b, or of the code that it names, shows a write to the
// memory of v.
func (c *Checker) writesTo(v *types.Var, b *body) bool {
	code := c.newOutsideCode()
	code.isPure = true
	code.visit(part{b, b.node, true})
	code.read[v] = place{in: c.inits[v]}
	for other := range code.used { // the results of one call may share memory
		if spec, ok := c.inits[other].node.(*ast.ValueSpec); ok && len(spec.Values) == 1 && liesIn(source.Place(v), []ast.Node{spec}) {
			code.read[other] = code.read[v]
		}
	}
	code.findWrites()
	for written := range code.changed {
		if _, ok := code.read[written]; ok {
			return true
		}
	}
	return false
}

// A startRun is the code that an initializer runs itself, and does not only keep for later.
type startRun struct {
	bodies []*body // the initializer, and the functions of modules that it calls by their names
	// callsValue says that this code calls a func value or an interface, which may write anywhere.
	callsValue bool
}

func (c *Checker) runAtStart(initializer *body) startRun {
	run := startRun{bodies: []*body{initializer}}
	for i := 0; i < len(run.bodies); i++ {
		info := run.bodies[i].info()
		eachDirectCall(run.bodies[i].node, func(call *ast.CallExpr) {
			fn, kind := typeutil.StaticCallee(info, call), info.Types[call.Fun]
			if fn == nil {
				run.callsValue = run.callsValue || !kind.IsType() && !kind.IsBuiltin()
			} else if b := c.bodies[fn.Origin()]; b != nil && b.pkg.Module != nil && !slices.Contains(run.bodies, b) {
				run.bodies = append(run.bodies, b)
			}
		})
	}
	return run
}

// eachDirectCall calls visit for the calls in code, except for those in function literals that are
// not called on the spot.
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
