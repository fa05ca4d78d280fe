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
		case generic && !o.Exported():
			c.declared("SF1603", name, "a server cannot link with %s, which is generic and not exported", o.Name()).WithHelp("export it: clients still cannot call it")
		}
		c.checkNoEntities(o)
		c.checkHiddenTypes(o)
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
	if first != nil {
		c.declared("SF1603", first, "%s uses %s, but runs outside of the program, where there are no entities or requests", o.Name(), first.Name).
			WithRelated(c.Position(source.Place(o)), "it has //sfc:outside").
			WithHelp("let the caller pass the data, such as a key, and store the result")
	}
}

// checkHiddenTypes refuses assertions of unexported types that the program may pass to the marked function o in an interface. A server cannot
// make values of such a type.
func (c *Checker) checkHiddenTypes(o types.Object) {
	takes := func(is func(types.Type) bool) bool {
		return slices.ContainsFunc(slices.Collect(o.Type().(*types.Signature).Params().Variables()), func(v *types.Var) bool {
			return source.FindPart(v.Type(), func(t types.Type) (found, inside bool) { return is(t), true }) != nil
		})
	}
	takesAny, takesError := takes(isAny), takes(isError)
	hidden := func(t types.Type) (found, inside bool) {
		n, isNamed := t.(*types.Named)
		return isNamed && c.ours(n.Obj().Pkg()) && !n.Obj().Exported(), !isNamed
	}
	var passed []types.Type
	for _, x := range c.boxes {
		fits := takesAny && x.toAny || takesError && types.AssignableTo(x.typ, types.Universe.Lookup("error").Type())
		if fits && !x.library && source.FindPart(x.typ, hidden) != nil {
			passed = append(passed, x.typ)
		}
	}
	c.code.Inspect(o, func(info *types.Info, n ast.Node) {
		if _, ok := n.(*ast.FuncDecl); !ok {
			return
		}
		ast.PreorderStack(n, nil, func(n ast.Node, above []ast.Node) bool {
			for _, asked := range outside.AssertedTypes(info, n, above) {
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
