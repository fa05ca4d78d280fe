// This file tracks the memory of package variables through the local variables and results of pure
// functions. It ignores the order of statements, so its findings are only warnings.

package check

import (
	"go/ast"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/frontend/source"
)

// followVariables finds the aliases of package variables in the pure function o, and the writes
// through these aliases.
func (c *Checker) followVariables(o types.Object) *outsideCode {
	code := c.newOutsideCode()
	code.isPure = true
	code.callees = &Checker{Program: c.Program, filled: map[types.Object]map[int]bool{}, trustsDecoders: true}
	code.name(o, true)
	for v := range code.used {
		if b := c.inits[v]; !c.isLibraryCode(b) && b.pkg.Module != nil {
			code.read[v] = place{b, b.node}
		}
	}
	for _, param := range crossing(o.Type().(*types.Signature)) {
		code.read[param] = place{in: c.bodies[o.(*types.Func)]}
	}
	var running []ast.Node
	c.eachRunPart(o, func(_ *types.Info, part ast.Node) { running = append(running, part) })
	code.parts = slices.DeleteFunc(code.parts, func(p *visited) bool { return !slices.Contains(running, p.node) })
	code.findWrites()
	return code
}

// checkAliasedWrites warns if the pure function o may write to a package variable through another
// variable or through the result of a call. It ignores writes in once, the code that runs through a
// sync.Once and so counts as initialization.
func (c *Checker) checkAliasedWrites(o types.Object, used []*types.Var, once []ast.Node) {
	changed := c.followVariables(o).changed
	for _, v := range used {
		at := changed[v].at
		if at == nil || liesIn(at, once) || c.Accepts(at) {
			continue
		}
		c.refusePure(o, at, "may write to the memory of the package variable "+v.Name()).
			WithHelp("write to a copy; if this is one, put `//sfc:copy` on this line").Warning = true
	}
}

func liesIn(n ast.Node, code []ast.Node) bool {
	return slices.ContainsFunc(code, func(around ast.Node) bool { return around.Pos() <= n.Pos() && n.Pos() < around.End() })
}

// returnedVariables returns the memory of package variables that the pure function o may return, or
// store in its arguments. The caller gets a copy of that memory, so a write by the caller would not
// reach the variable.
func (c *Checker) returnedVariables(o types.Object) (list []pure.Memory) {
	code, sig := c.followVariables(o), o.Type().(*types.Signature)
	views := slices.Clone(code.aliases[o])
	for _, v := range slices.AppendSeq(crossing(sig), sig.Results().Variables()) {
		views = append(views, code.aliases[v]...)
	}
	for _, a := range views {
		if !isPackageVariable(a.of) {
			if _, isList := a.typ.Underlying().(*types.Slice); isList && slices.Contains(code.aliases[o], a) {
				list = append(list, pure.Memory{})
			}
			continue
		}
		source.FindPart(a.typ, func(t types.Type) (found, inside bool) {
			same := func(part types.Type) bool { return types.Identical(part, t) }
			crosses := hasPart(sig.Results(), same) || hasPart(sig.Params(), same)
			n, isNamed := types.Unalias(source.Deref(t)).(*types.Named)
			isOpen := !isNamed || c.ours(n.Obj().Pkg())
			switch t.Underlying().(type) {
			case *types.Pointer, *types.Slice, *types.Map:
				isData := c.staysInside(t) == nil && !hasTypeParam(t, map[types.Type]bool{})
				if crosses && isOpen && isData {
					list = append(list, pure.Memory{Variable: a.of.Name(), Contents: source.Deref(t)})
				}
			}
			return false, isOpen
		})
	}
	return list
}

// iterated returns the aliases in the elements of an iterator such as maps.Values(m). It returns
// nil if fn does not create such an iterator.
func (o *outsideCode) iterated(info *types.Info, fn *types.Func, call *ast.CallExpr) []view {
	iterators := []string{"maps.All", "maps.Keys", "maps.Values", "slices.All", "slices.Backward", "slices.Values"}
	if !o.isPure || !slices.Contains(iterators, fn.FullName()) {
		return nil
	}
	return o.aliasesIn(info, call.Args[0])
}
