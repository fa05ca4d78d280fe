// This file finds the methods of clients that must run outside of the program.

// Package outside turns methods of clients, and instances of generic functions, into outside functions.
//
// A client is a package variable that is declared in an outside package, or has a type of one. A call of its method stays entity code if it
// can, because released programs depend on that. So the compiler first tries it as such, and moves it outside when it is refused.
package outside

import (
	"go/ast"
	"go/types"
	"slices"

	"golang.org/x/tools/go/packages"
)

// A Method is a method of a client, or of a field of one, as in llm.Default.Chat.Send.
type Method struct {
	Var   *types.Var
	Path  []string                   // the fields, and then the method
	Func  *types.Func                // as declared
	Owner *types.Package             // the outside package whose options and final errors apply
	Calls map[*ast.CallExpr]ast.Expr // that were changed, with their former selectors
}

// Methods has the methods that run outside, by the functions that stand for them.
type Methods map[types.Object]*Method

// Select returns the method that the selectors in path lead to from v. It returns nil unless v is a client, and all of them are exported.
// outside has the import paths of the outside packages.
func Select(v *types.Var, path []string, outside []string) *Method {
	m, t := &Method{Var: v, Path: path, Calls: map[*ast.CallExpr]ast.Expr{}}, v.Type()
	if slices.Contains(outside, v.Pkg().Path()) {
		m.Owner = v.Pkg()
	}
	for _, name := range path {
		if n := named(t); m.Owner == nil && n != nil && n.Obj().Pkg() != nil && slices.Contains(outside, n.Obj().Pkg().Path()) {
			m.Owner = n.Obj().Pkg()
		}
		o, _, _ := types.LookupFieldOrMethod(t, true, nil, name)
		if o == nil {
			return nil
		}
		m.Func, _ = o.(*types.Func)
		t = o.Type()
	}
	if m.Func == nil || m.Owner == nil {
		return nil
	}
	return m
}

func named(t types.Type) *types.Named {
	if p, ok := types.Unalias(t).(*types.Pointer); ok {
		t = p.Elem()
	}
	n, _ := types.Unalias(t).(*types.Named)
	return n
}

// Find is like [Select] for the expression fun, which is called.
func Find(info *types.Info, fun ast.Expr, outside []string) *Method {
	var path []string
	for {
		id, _ := ast.Unparen(fun).(*ast.Ident)
		if sel, ok := ast.Unparen(fun).(*ast.SelectorExpr); ok && info.Selections[sel] != nil {
			path, fun = slices.Insert(path, 0, sel.Sel.Name), sel.X
			continue
		} else if ok {
			id = sel.Sel
		}
		if v, ok := info.Uses[id].(*types.Var); ok && v.Parent() == v.Pkg().Scope() {
			return Select(v, path, outside)
		}
		return nil
	}
}

// Declare returns the function that stands for m. It has the method's name and parameters, and belongs to m.Owner.
func (ms Methods) Declare(m *Method) *types.Func {
	for fn, known := range ms {
		if known.Var == m.Var && slices.Equal(known.Path, m.Path) {
			return fn.(*types.Func)
		}
	}
	sig := m.Func.Signature()
	fn := types.NewFunc(m.Func.Pos(), m.Owner, m.Func.Name(), types.NewSignatureType(nil, nil, nil, sig.Params(), sig.Results(), sig.Variadic()))
	ms[fn] = m
	return fn
}

// Move replaces each call of a client's method that cannot be entity code by a call of the function that stands for it, in the syntax and the type
// information of the packages. refused reports whether a node contains the position of an error. Move reports whether it has replaced a call.
func (ms Methods) Move(all []*packages.Package, outside []string, refused func(ast.Node) bool) (moved bool) {
	code := declarations(all)
	for _, p := range all {
		if slices.Contains(outside, p.PkgPath) {
			continue
		}
		for _, file := range p.Syntax {
			for n := range ast.Preorder(file) {
				call, ok := n.(*ast.CallExpr)
				if !ok {
					continue
				}
				m := Find(p.TypesInfo, call.Fun, outside)
				if m == nil || code[m.Var] == nil || !refused(call.Fun) && !code.reaches(m, refused) {
					continue
				}
				fn, id := ms.Declare(m), &ast.Ident{NamePos: call.Fun.Pos(), Name: types.ExprString(ast.Unparen(call.Fun))}
				ms[fn].Calls[call] = call.Fun
				p.TypesInfo.Uses[id], p.TypesInfo.Types[id] = fn, p.TypesInfo.Types[call.Fun]
				call.Fun, moved = id, true
			}
		}
	}
	return moved
}

// Restore undoes Move in the syntax, which other programs may share.
func (ms Methods) Restore() {
	for _, m := range ms {
		for call, fun := range m.Calls {
			call.Fun = fun
		}
	}
	clear(ms)
}

type declaration struct {
	node ast.Node
	info *types.Info
}

// code has the functions, methods, variables and types of a program.
type code map[types.Object]*declaration

func declarations(all []*packages.Package) code {
	c := code{}
	for _, p := range all {
		for _, file := range p.Syntax {
			ast.Inspect(file, func(n ast.Node) bool {
				var names []*ast.Ident
				switch n := n.(type) {
				case *ast.FuncDecl:
					names = append(names, n.Name)
				case *ast.TypeSpec:
					names = append(names, n.Name)
				case *ast.ValueSpec:
					names = n.Names
				}
				for _, name := range names {
					c[p.TypesInfo.Defs[name]] = &declaration{n, p.TypesInfo}
				}
				return names == nil
			})
		}
	}
	return c
}

// reaches reports whether a call of m as entity code needs a declaration that is refused. A method of an interface may be any with its name.
func (c code) reaches(m *Method, refused func(ast.Node) bool) bool {
	seen := map[types.Object]bool{}
	var visit func(types.Object) bool
	visit = func(o types.Object) bool {
		fn, isFunc := o.(*types.Func)
		if isFunc {
			o = fn.Origin()
		}
		if o == nil || seen[o] {
			return false
		}
		seen[o] = true
		if isFunc && fn.Signature().Recv() != nil && types.IsInterface(fn.Signature().Recv().Type()) {
			for other := range c {
				if f, ok := other.(*types.Func); ok && f.Name() == fn.Name() && f.Signature().Recv() != nil && visit(f) {
					return true
				}
			}
		}
		d := c[o]
		if d == nil || refused(d.node) {
			return d != nil
		}
		for n := range ast.Preorder(d.node) {
			if id, ok := n.(*ast.Ident); ok && visit(d.info.Uses[id]) {
				return true
			}
		}
		return false
	}
	return visit(m.Var) || visit(m.Func)
}
