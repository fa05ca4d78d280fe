// This file finds the methods of clients that must run outside of the program.

// Package outside turns methods of clients, compound calls, and instances of generic functions, into outside functions.
//
// A client is a package variable that is declared in an outside package, or holds a type of one. A call of its method stays entity code if it
// can, because released programs depend on that. So the compiler first tries it as such, and moves it outside when it is refused.
package outside

import (
	"cmp"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"sync"

	"golang.org/x/tools/go/packages"
	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/internal/generic"
)

// A Method is a method of a client, or of a field of one, as in llm.Default.Chat.Send. Or it stands for a compound call.
type Method struct {
	Var      *types.Var                     // nil if a compound call begins with a function
	Path     []string                       // the fields, and then the method; nil for a compound call
	Compound *Compound                      // or nil
	Func     *types.Func                    // as declared; the last one of a compound call
	Owner    *types.Package                 // the outside package whose options and final errors apply
	Calls    map[*ast.CallExpr]ast.CallExpr // that were changed, as they were before
}

// Methods has the methods that run outside, by the functions that stand for them.
type Methods map[types.Object]*Method

// Select returns the method that the selectors in path lead to from v. It returns nil unless v is a client, and all of them are exported.
func (c *Code) Select(v *types.Var, path []string) *Method {
	m, t := &Method{Var: v, Path: path, Owner: c.ownerOf(v, path)}, v.Type()
	for _, name := range path {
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

// Declare returns the function that stands for m. It has the method's name and parameters, and belongs to m.Owner.
func (ms Methods) Declare(m *Method) *types.Func {
	for fn, known := range ms {
		if m.Compound == nil && known.Var == m.Var && slices.Equal(known.Path, m.Path) {
			return fn.(*types.Func)
		}
	}
	sig := m.Func.Signature()
	if m.Compound != nil {
		sig = m.Compound.sig
	}
	fn := types.NewFunc(m.Func.Pos(), m.Owner, m.Func.Name(), types.NewSignatureType(nil, nil, nil, sig.Params(), sig.Results(), sig.Variadic()))
	ms[fn], m.Calls = m, map[*ast.CallExpr]ast.CallExpr{}
	return fn
}

// A mover decides which calls must run outside.
type mover struct {
	*Code
	moved    Methods
	declared code
	refused  func(ast.Node) bool
	name     func(types.Object) string
}

// Move replaces each call that cannot be entity code, and can be that of a Method, by a call of the function that stands for it, in the syntax and
// the type information of the packages. refused reports whether a node contains the position of an error, and name returns the name of a client or
// an outside function in the program. Move reports whether it has replaced a call.
func (ms Methods) Move(c *Code, refused func(ast.Node) bool, name func(types.Object) string) (moved bool) {
	x := mover{c, ms, c.all(), refused, name}
	for _, p := range c.Packages {
		if slices.Contains(c.Outside, p.PkgPath) {
			continue
		}
		for _, file := range p.Syntax {
			ast.PreorderStack(file, nil, func(n ast.Node, above []ast.Node) bool {
				if call, ok := n.(*ast.CallExpr); ok && slices.ContainsFunc(above, runsLate) {
					if m := x.method(p.TypesInfo, call, above[len(above)-1]); m != nil {
						ms.replace(p.TypesInfo, call, m)
						moved = true
					}
				}
				return true
			})
		}
	}
	return moved
}

// runsLate reports whether n is a function that may run after initialization. The initializer of a client stays as it is.
func runsLate(n ast.Node) bool {
	d, declared := n.(*ast.FuncDecl)
	_, literal := n.(*ast.FuncLit)
	return literal || declared && (d.Recv != nil || d.Name.Name != "init")
}

// method returns what must stand for call, or nil. up is the node around it.
func (x mover) method(info *types.Info, call *ast.CallExpr, up ast.Node) (m *Method) {
	fn, ok := typeutil.Callee(info, call).(*types.Func)
	root, path := Chain(info, call.Fun)
	if !ok || x.Owner(info, call.Fun) == nil {
		return nil
	}
	v, isVar := root.(*types.Var)
	needed := []types.Object{root, fn}
	if isVar && types.IsInterface(v.Type()) { // a value in an interface has all its methods
		for sel := range types.NewMethodSet(x.HeldBy(v)).Methods() {
			needed = append(needed, sel.Obj())
		}
	}
	compound := slices.ContainsFunc(call.Args, func(e ast.Expr) bool { return x.hasSetting(info, e, false) })
	if isVar && x.declared[v] == nil {
		return nil
	}
	_, started := up.(*ast.GoStmt)
	_, deferred := up.(*ast.DeferStmt)
	mustMove := compound || x.refused(call.Fun) || path != nil && x.declared.reaches(x.refused, needed...)
	if (mustMove || !isVar) && x.getsSetting(info, call) {
		if whole := x.compound(info, call, started || deferred, true); whole != nil {
			return whole
		}
	}
	if !mustMove {
		return nil
	}
	if isVar {
		m = x.Select(v, path)
	}
	if sel, ok := ast.Unparen(call.Fun).(*ast.SelectorExpr); ok && path != nil && m == nil {
		ofHandle := isVar && (fn.Signature().Results().Len() == 0 || x.usesClient(fn, v)) // on a copy, it would have no effect
		compound = compound || ofHandle || !x.Copies(info.TypeOf(sel.X)) || x.declared.reaches(x.refused, fn)
		if !compound {
			return nil // a method of the data that an outside call returns
		}
	}
	for i, p := range slices.Collect(info.TypeOf(call.Fun).(*types.Signature).Params().Variables()) {
		compound = compound || !x.Copies(p.Type()) && (i > 0 || !isContext(p.Type()))
	}
	if compound {
		// If no compound call is possible, return m. Checking m then reports what cannot be copied.
		return cmp.Or(x.compound(info, call, started || deferred, false), m)
	}
	return m
}

// usesClient reports whether the method of a handle may use a field of the client v, or one that points to it.
func (x mover) usesClient(method *types.Func, v *types.Var) bool {
	client := named(x.HeldBy(v))
	return client != nil && x.declared.search(func(d *declaration) bool {
		for n := range ast.Preorder(d.node) {
			sel, _ := n.(*ast.SelectorExpr)
			if s := d.info.Selections[sel]; s != nil && (named(s.Type()) == client || named(s.Recv()) == client) {
				return true
			}
		}
		return false
	}, method)
}

func (ms Methods) replace(info *types.Info, call *ast.CallExpr, m *Method) {
	fn, typ := ms.Declare(m), info.Types[call.Fun]
	ms[fn].Calls[call] = *call
	if m.Compound != nil {
		typ.Type, call.Args, call.Ellipsis = fn.Type(), nil, token.NoPos
		for _, o := range m.Compound.Params {
			call.Args = append(call.Args, o.expr)
		}
	}
	_, path := Chain(info, call.Fun)
	id := &ast.Ident{NamePos: call.Fun.Pos(), Name: strings.Join(append([]string{types.ExprString(links(info, call.Fun)[0])}, path...), ".")}
	if sel, ok := ast.Unparen(call.Fun).(*ast.SelectorExpr); ok && m.Compound == nil && generic.IsMethod(m.Func) {
		info.Instances[id] = info.Instances[sel.Sel]
	}
	info.Uses[id], info.Types[id], call.Fun = fn, typ, id
}

// Restore undoes Move in the syntax, which other programs may share.
func (ms Methods) Restore() {
	for _, m := range ms {
		for call, was := range m.Calls {
			*call = was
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

// methods returns the methods by their names.
func (c code) methods() map[string][]types.Object {
	byName := map[string][]types.Object{}
	for o := range c {
		if f, ok := o.(*types.Func); ok && f.Signature().Recv() != nil {
			byName[f.Name()] = append(byName[f.Name()], f)
		}
	}
	return byName
}

// reaches reports whether entity code that uses the objects needs a declaration that is refused. A method of an interface may be any with its name.
func (c code) reaches(refused func(ast.Node) bool, objects ...types.Object) bool {
	return c.search(func(d *declaration) bool { return refused(d.node) }, objects...)
}

// search reports whether found is true for one of the declarations that the objects need.
func (c code) search(found func(*declaration) bool, objects ...types.Object) bool {
	seen := map[types.Object]bool{}
	methods := sync.OnceValue(c.methods)
	var visit func(types.Object) bool
	visit = func(o types.Object) bool {
		fn, isFunc := o.(*types.Func)
		if isFunc {
			o = fn.Origin()
		}
		if o == nil || !isFunc && c[o] == nil || seen[o] {
			return false
		}
		seen[o] = true
		if isFunc && fn.Signature().Recv() != nil && types.IsInterface(fn.Signature().Recv().Type()) {
			if slices.ContainsFunc(methods()[fn.Name()], visit) {
				return true
			}
		}
		d := c[o]
		if d == nil || found(d) {
			return d != nil
		}
		for n := range ast.Preorder(d.node) {
			if id, ok := n.(*ast.Ident); ok && visit(d.info.Uses[id]) {
				return true
			}
		}
		return false
	}
	return slices.ContainsFunc(objects, visit)
}
