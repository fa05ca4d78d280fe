// This file finds the client or function with which a chain of selectors and calls begins, and its outside package.

package outside

import (
	"go/ast"
	"go/types"
	"slices"

	"golang.org/x/tools/go/packages"
)

// Code is the source of a program.
type Code struct {
	// Staying holds the init functions that must never be moved outside. Each of them is either part
	// of entity code, or not needed by it.
	Staying       Inits
	changedByInit map[types.Object]map[*types.Var]bool // the results of ChangedByInit
	imported      map[*packages.Package]code           // the results of importedBy

	Packages []*packages.Package
	Outside  []string // the import paths of the outside packages
	Inits    Inits
	Copies   func(types.Type) bool // reports whether values of a type can be copied to an outside function; only for [Methods.Move]
	Crosses  func(types.Type) bool // is like Copies, but accepts structs from which some fields must be omitted
	Marked   []types.Object        // the functions with //sfc:outside; only for [Inits.Move]

	// Embedders returns the other packages of the module that import a package of the program, and
	// that can be linked into the same executable as a server. Only their imports of the program's
	// packages are resolved, since their other imports may have to be built or generated first. An
	// expression that depends on an unresolved import has the type [types.Invalid].
	Embedders func() []*packages.Package

	// Boxed has the types that packages of other modules convert to any, as far as package check has needed them.
	Boxed map[*packages.Package][]types.Type

	// These are computed when they are needed.
	declared   code
	encoding   map[types.Object]bool // see ServesEncoding
	errorNames map[*types.Package][]types.Object
	assigned   map[types.Object][]*declaration
	completed  map[*types.Package]*types.Package
	modules    map[string]*packages.Module // by import path
	tested     map[string]bool             // the import paths of the predicates that the program uses
	asserted   []*types.Interface          // that it asserts
}

// nameIn returns the name that e consists of, apart from a package and type arguments, or nil.
func nameIn(info *types.Info, e ast.Expr) *ast.Ident {
	switch e := ast.Unparen(e).(type) {
	case *ast.Ident:
		return e
	case *ast.SelectorExpr:
		if info.Selections[e] == nil {
			return e.Sel
		}
	case *ast.IndexExpr:
		if info.Types[e.Index].IsType() {
			return nameIn(info, e.X)
		}
	case *ast.IndexListExpr:
		return nameIn(info, e.X)
	}
	return nil
}

// packageLevel returns the declaration of a package that e names, or nil.
func packageLevel(info *types.Info, e ast.Expr) types.Object {
	if o := info.Uses[nameIn(info, e)]; o != nil && o.Pkg() != nil && o.Parent() == o.Pkg().Scope() {
		return o
	}
	return nil
}

// links returns e and the operands of its selectors and calls, the innermost first: a, a.B, a.B(x) and a.B(x).C.
func links(info *types.Info, e ast.Expr) []ast.Expr {
	switch e := ast.Unparen(e).(type) {
	case *ast.SelectorExpr:
		if info.Selections[e] != nil {
			return append(links(info, e.X), e)
		}
	case *ast.CallExpr:
		return append(links(info, e.Fun), e)
	}
	return []ast.Expr{e}
}

// Chain returns the declaration of a package with which e begins, or nil, and the names that e selects after it.
func Chain(info *types.Info, e ast.Expr) (root types.Object, path []string) {
	all := links(info, e)
	for _, x := range all[1:] {
		if sel, ok := x.(*ast.SelectorExpr); ok {
			path = append(path, sel.Sel.Name)
		}
	}
	return packageLevel(info, all[0]), path
}

// Owner returns the outside package whose options and final errors apply to a call of fun. It returns nil unless fun begins with a client or an
// outside function.
func (c *Code) Owner(info *types.Info, fun ast.Expr) *types.Package {
	switch root, path := Chain(info, fun); root := root.(type) {
	case *types.Func:
		if slices.Contains(c.Outside, root.Pkg().Path()) {
			return root.Pkg()
		}
	case *types.Var:
		return c.ownerOf(root, path)
	}
	return nil
}

// ownerOf returns the outside package of the first client among v and the fields that path selects, or nil.
func (c *Code) ownerOf(v *types.Var, path []string) *types.Package {
	if slices.Contains(c.Outside, v.Pkg().Path()) {
		return v.Pkg()
	}
	for t := c.HeldBy(v); ; path = path[1:] {
		if p := c.listed(t); p != nil || len(path) == 0 {
			return p
		}
		o, _, _ := types.LookupFieldOrMethod(t, true, nil, path[0])
		if o == nil {
			return nil
		}
		t = o.Type()
	}
}

// isClient reports whether v or one of its fields is a client.
func (c *Code) isClient(v *types.Var) bool {
	if n := named(v.Type()); n != nil {
		if s, ok := n.Underlying().(*types.Struct); ok && slices.ContainsFunc(slices.Collect(s.Fields()), func(f *types.Var) bool { return c.listed(f.Type()) != nil }) {
			return true
		}
	}
	return c.ownerOf(v, nil) != nil
}

// HeldBy returns the type of v. If that is an interface of the program, it returns the type of the first value that v gets.
func (c *Code) HeldBy(v *types.Var) types.Type {
	for _, p := range c.Packages {
		if p.Types != v.Pkg() || !types.IsInterface(v.Type()) || c.listed(v.Type()) != nil {
			continue
		}
		for _, i := range p.TypesInfo.InitOrder {
			if len(i.Lhs) == 1 && i.Lhs[0] == v {
				return p.TypesInfo.TypeOf(i.Rhs)
			}
		}
		for _, file := range p.Syntax {
			for n := range ast.Preorder(file) {
				if set, ok := n.(*ast.AssignStmt); ok && packageLevel(p.TypesInfo, set.Lhs[0]) == v {
					if results, ok := p.TypesInfo.TypeOf(set.Rhs[0]).(*types.Tuple); ok {
						return results.At(0).Type()
					}
					return p.TypesInfo.TypeOf(set.Rhs[0])
				}
			}
		}
	}
	return v.Type()
}

// listed returns the outside package that declares t or what it points to, or nil.
func (c *Code) listed(t types.Type) *types.Package {
	if n := named(t); n != nil && n.Obj().Pkg() != nil && slices.Contains(c.Outside, n.Obj().Pkg().Path()) {
		return n.Obj().Pkg()
	}
	return nil
}

func named(t types.Type) *types.Named {
	if p, ok := types.Unalias(t).(*types.Pointer); ok {
		t = p.Elem()
	}
	n, _ := types.Unalias(t).(*types.Named)
	return n
}
