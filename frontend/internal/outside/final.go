// This file finds the errors that complete an outside call.

package outside

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/ir"
)

var errorType = types.Universe.Lookup("error").Type()

// IsErrorName reports whether o is a variable, constant or type of a package with which errors.Is or errors.As can tell errors apart.
func IsErrorName(o types.Object) bool {
	if o == nil || o.Pkg() == nil || o.Parent() != o.Pkg().Scope() {
		return false
	}
	t := o.Type()
	if _, isType := o.(*types.TypeName); !isType {
		return types.AssignableTo(t, errorType)
	}
	if face, ok := t.Underlying().(*types.Interface); ok {
		return face.IsMethodSet() && face.NumMethods() > 1 && types.AssignableTo(t, errorType)
	}
	return types.AssignableTo(t, errorType) || types.AssignableTo(types.NewPointer(t), errorType)
}

// ErrorNames returns the declarations of p for which [IsErrorName] is true.
func (c *Code) ErrorNames(p *types.Package) []types.Object {
	if c.errorNames == nil {
		c.errorNames = map[*types.Package][]types.Object{}
	}
	list, known := c.errorNames[p]
	if known {
		return list
	}
	for _, name := range p.Scope().Names() {
		if o := p.Scope().Lookup(name); IsErrorName(o) {
			list = append(list, o)
		}
	}
	c.errorNames[p] = list
	return list
}

// Finals describes the final errors of the package p.
func (c *Code) Finals(p *types.Package) *ir.Outside {
	x := &ir.Outside{Path: p.Path(), Exported: !c.testsErrors(p)}
	for _, o := range c.ErrorNames(p) {
		name := o.Name()
		generic, _ := o.Type().(interface{ TypeParams() *types.TypeParamList })
		switch _, isType := o.(*types.TypeName); {
		case !o.Exported():
		case !isType:
			x.Errors = append(x.Errors, name)
		case generic == nil || generic.TypeParams().Len() == 0:
			x.Types = append(x.Types, name)
		}
	}
	return x
}

// testsErrors reports whether the program can recognize the unexported error types of the outside package p: with a predicate of p or an importer, or by
// asserting a method that one of them has.
func (c *Code) testsErrors(p *types.Package) bool {
	if !slices.Contains(c.Outside, p.Path()) {
		return false
	}
	if c.tested == nil {
		c.findTests()
	}
	return c.tested[p.Path()] || slices.ContainsFunc(c.ErrorNames(p), func(o types.Object) bool {
		t, isType := o.(*types.TypeName)
		implements := func(face *types.Interface) bool { return types.Implements(types.NewPointer(t.Type()), face) }
		return isType && !t.Exported() && slices.ContainsFunc(c.asserted, implements)
	})
}

// findTests sets c.tested and c.asserted.
func (c *Code) findTests() {
	c.tested = map[string]bool{}
	for _, user := range c.Packages {
		if !c.isOwn(user.Types) {
			continue
		}
		for _, o := range user.TypesInfo.Uses {
			if isPredicate(o) && slices.Contains(c.Outside, o.Pkg().Path()) {
				c.tested[o.Pkg().Path()] = true
				for _, q := range o.Pkg().Imports() {
					c.tested[q.Path()] = true
				}
			}
		}
		for _, file := range user.Syntax {
			ast.PreorderStack(file, nil, func(n ast.Node, above []ast.Node) bool {
				for _, t := range AssertedTypes(user.TypesInfo, n, above) {
					if face, ok := t.Underlying().(*types.Interface); ok && !OnlyHas(face, "Error", "Unwrap") {
						c.asserted = append(c.asserted, face)
					}
				}
				return true
			})
		}
	}
}

// isPredicate reports whether o is a function that takes an error and returns something else.
func isPredicate(o types.Object) bool {
	sig, ok := o.Type().(*types.Signature)
	if !ok || o.Pkg() == nil || sig.Results().Len() == 0 {
		return false
	}
	isError := func(v *types.Var) bool { return v.Type() == errorType }
	return !isError(sig.Results().At(0)) && slices.ContainsFunc(slices.Collect(sig.Params().Variables()), isError)
}

// ErrorPackages returns the packages whose exported errors are final for the marked function fn: its own, and then those that it uses, if they are
// outside packages or belong to other modules. The standard library does not count, since its errors are those of the network.
func (c *Code) ErrorPackages(fn types.Object) []*types.Package {
	list := []*types.Package{fn.Pkg()}
	add := func(p *types.Package) {
		if p == nil || slices.Contains(list, p) {
			return
		}
		module := c.moduleOf(p)
		foreign := module != nil && !module.Main && !strings.Contains(p.Path()+"/", "/internal/")
		if foreign || slices.Contains(c.Outside, p.Path()) {
			list = append(list, p)
		}
	}
	c.Inspect(fn, func(info *types.Info, n ast.Node) {
		switch n := n.(type) {
		case *ast.Ident:
			switch o := info.Uses[n].(type) {
			case *types.Func:
				add(o.Pkg())
			case *types.Var: // a function, a client or an error
				if !o.IsField() {
					add(o.Pkg())
				}
			}
		case *ast.CompositeLit: // a client, which may be called through an interface
			if t := named(info.TypeOf(n)); t != nil {
				add(t.Obj().Pkg())
			}
		case *ast.SelectorExpr: // the method may be promoted from another package
			if s := info.Selections[n]; s != nil && s.Kind() == types.MethodVal && named(s.Recv()) != nil {
				add(named(s.Recv()).Obj().Pkg())
			}
		}
	})
	for i, p := range list {
		list[i] = c.complete(p, c.moduleOf(fn.Pkg()))
	}
	return list
}

// complete returns p with all its declarations. A package that the program only imports indirectly has just those that others mention.
func (c *Code) complete(p *types.Package, from *packages.Module) *types.Package {
	if p.Complete() {
		return p
	}
	if c.completed[p] == nil {
		found, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedTypes, Dir: from.Dir}, p.Path())
		if err != nil || len(found) != 1 || len(found[0].Errors) > 0 { // its importer has been built with it
			panic(fmt.Sprintf("cannot read the errors of package %s: %v", p.Path(), err))
		}
		c.completed[p] = found[0].Types
	}
	return c.completed[p]
}

// moduleOf returns the module of p, or nil for the standard library.
func (c *Code) moduleOf(p *types.Package) *packages.Module {
	if c.modules == nil {
		c.modules, c.completed = map[string]*packages.Module{}, map[*types.Package]*types.Package{}
		for q := range packages.Postorder(c.Packages) {
			c.modules[q.PkgPath] = q.Module
		}
	}
	return c.modules[p.Path()]
}

// isOwn reports whether p belongs to the user's module, and is no outside package.
func (c *Code) isOwn(p *types.Package) bool {
	module := c.moduleOf(p)
	return module != nil && module.Main && !slices.Contains(c.Outside, p.Path())
}

// AssertedTypes returns the types that n compares the dynamic type of a value with. above holds the nodes around it.
func AssertedTypes(info *types.Info, n ast.Node, above []ast.Node) (list []types.Type) {
	switch n := n.(type) {
	case *ast.TypeAssertExpr:
		if n.Type != nil {
			list = append(list, info.TypeOf(n.Type))
		}
	case *ast.CaseClause:
		if _, ok := above[len(above)-2].(*ast.TypeSwitchStmt); ok {
			for _, x := range n.List {
				list = append(list, info.TypeOf(x))
			}
		}
	case *ast.Ident: // errors.AsType, or a generic function that may call it
		list = slices.Collect(info.Instances[n].TypeArgs.Types())
	case *ast.CallExpr:
		if fn := typeutil.StaticCallee(info, n); fn != nil && fn.FullName() == "errors.As" && len(n.Args) == 2 {
			t := info.TypeOf(n.Args[1])
			if p, ok := t.Underlying().(*types.Pointer); ok {
				t = p.Elem()
			}
			list = append(list, t)
		}
	}
	return list
}

// OnlyHas reports whether each method of face has one of the names.
func OnlyHas(face *types.Interface, names ...string) bool {
	return !slices.ContainsFunc(slices.Collect(face.Methods()), func(m *types.Func) bool { return !slices.Contains(names, m.Name()) })
}

// VersionOf returns the version of the module of p, or "" if it has none.
func (c *Code) VersionOf(p *types.Package) string {
	m := c.moduleOf(p)
	if m == nil {
		return ""
	}
	return cmp.Or(m.Replace, m).Version
}
