// This file checks the functions with the directive //sfc:outside.

package check

import (
	"go/ast"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/source"
)

func (c *Checker) checkMarked() {
	for _, o := range c.marked {
		name := c.Funcs[o.(*types.Func)].Decl.Name
		switch generic := o.Type().(*types.Signature).TypeParams().Len() > 0; {
		case o.Pkg().Name() == "main":
			c.declared("SF1603", name, "a server cannot link with %s, because nothing can import a package main", o.Name()).WithHelp("rename the package")
		case o == c.marked[0] && c.code.CallsAtStart(source.SfcPath):
			c.declared("SF1603", name, "a server cannot link with %s: it would run the initializers of your packages as plain Go, and one calls package sfc", o.Name()).
				WithHelp("call sfc.Get in a function, in place of a package variable")
		case generic && !o.Exported():
			c.declared("SF1603", name, "a server cannot link with %s, which is generic and not exported", o.Name()).WithHelp("export it: clients still cannot call it")
		}
		if c.IsPure(o) {
			c.checkPure(o)
		}
		c.checkNoEntities(o)
		c.checkHiddenTypes(o)
		c.checkHiddenPointers(o)
	}
}

// checkNoEntities refuses the first use of an entity, or of a function of package sfc, by the marked function o.
func (c *Checker) checkNoEntities(o types.Object) {
	var first *ast.Ident
	c.code.Inspect(o, func(info *types.Info, n ast.Node) {
		id, _ := n.(*ast.Ident)
		used := info.Uses[id]
		if used == nil || used.Pkg() == nil || first != nil {
			return
		}
		fn, isFunc := used.(*types.Func)
		ofRequest := isFunc && fn.Pkg().Path() == source.SfcPath && fn.Signature().Recv() == nil
		if ofRequest || c.EntityOf(used.Type()) != nil {
			first = id
		}
	})
	if first != nil && c.IsPure(o) {
		c.declared("SF1310", first, "the pure function %s uses %s, but it has no entities or requests", o.Name(), first.Name).
			WithRelated(c.Position(source.Place(o)), "it has //sfc:pure").
			WithHelp("let the caller pass the data, such as a key, and store the result")
	} else if first != nil {
		c.declared("SF1603", first, "%s uses %s, but runs outside of the program, where there are no entities or requests", o.Name(), first.Name).
			WithRelated(c.Position(source.Place(o)), "it has //sfc:outside").
			WithHelp("let the caller pass the data, such as a key, and store the result")
	}
}

// checkHiddenTypes checks the function o, which has //sfc:outside. It refuses the tests in o for an
// unexported type that the program may pass to o in an interface, if the server lacks the real
// type; see outside_real.go.
func (c *Checker) checkHiddenTypes(o types.Object) {
	params := o.Type().(*types.Signature).Params()
	takesAny, takesError := hasPart(params, isAny), hasPart(params, isError)
	var passed []types.Type
	for _, x := range c.boxes {
		fits := takesAny && x.toAny || takesError && types.AssignableTo(x.typ, types.Universe.Lookup("error").Type())
		if _, lost := c.lostType(x.typ).(*types.Named); fits && !x.library && lost {
			passed = append(passed, x.typ)
		}
	}
	c.code.Inspect(o, func(info *types.Info, n ast.Node) {
		if _, ok := n.(*ast.FuncDecl); !ok {
			return
		}
		ast.PreorderStack(n, nil, func(n ast.Node, above []ast.Node) bool {
			for _, asked := range slices.Concat(outside.AssertedTypes(info, n, above), comparedTypes(info, n)) {
				face, isFace := asked.Underlying().(*types.Interface)
				i := slices.IndexFunc(passed, func(t types.Type) bool { return types.AssignableTo(t, asked) })
				if i >= 0 && (!isFace || !outside.OnlyHas(face, "Error", "Unwrap")) {
					c.declared("SF1603", n, "%s tests for the type %s, which a value in an interface loses when it leaves the program", o.Name(), c.typeName(passed[i])).
						WithHelp("export the type")
				}
			}
			return true
		})
	})
}

// hasPart reports whether is holds for a part of one of the variables' types.
func hasPart(list *types.Tuple, is func(types.Type) bool) bool {
	return slices.ContainsFunc(slices.Collect(list.Variables()), func(v *types.Var) bool {
		return source.FindPart(v.Type(), func(t types.Type) (found, inside bool) { return is(t), true }) != nil
	})
}

// comparedTypes returns the concrete types of the values that n compares with an interface.
func comparedTypes(info *types.Info, n ast.Node) (list []types.Type) {
	for _, pair := range outside.Comparisons(info, n) {
		if t := info.TypeOf(pair[1]); types.IsInterface(info.TypeOf(pair[0])) && !types.IsInterface(t) {
			list = append(list, t)
		}
	}
	return list
}

// checkHiddenPointers refuses the unexported pointer variables that entity code shares with the marked function o, if their identity would be lost:
// in an argument that o compares with one, or in an error that it returns. Package alias finds the comparisons of other results.
func (c *Checker) checkHiddenPointers(o types.Object) {
	sig := o.Type().(*types.Signature)
	check := func(info *types.Info, x ast.Expr, crosses func(types.Type) bool) {
		v, ok := outside.NamedBy(info, x).(*types.Var)
		shared := ok && c.inits[v] != nil && c.inits[v].seen
		if shared && !v.Exported() && source.IsPtr(v.Type()) && crosses(v.Type()) {
			c.declared("SF1603", x, "%s has its own instance of %s, which does not equal that of the program", o.Name(), v.Name()).WithHelp("export the variable")
		}
	}
	asArgument := func(t types.Type) bool {
		return hasPart(sig.Params(), func(part types.Type) bool { return types.AssignableTo(t, part) })
	}
	asError := func(t types.Type) bool {
		return hasPart(sig.Results(), func(part types.Type) bool { return isError(part) && types.AssignableTo(t, part) })
	}
	c.code.Inspect(o, func(info *types.Info, n ast.Node) {
		if id, ok := n.(*ast.Ident); ok {
			check(info, id, asError)
		}
		for _, pair := range outside.Comparisons(info, n) {
			if !info.Types[pair[0]].IsNil() {
				check(info, pair[1], asArgument)
			}
		}
	})
}
