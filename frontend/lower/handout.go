// This file lowers constructors that hand out the entity that they build before they return it. The entity is created just
// before the first statement that does so, and the rest of the constructor becomes a method of it:
//
//	func NewHotel(name string, c *City) *Hotel {
//		h := &Hotel{name: name}
//		c.add(h)                   // h is created, and the method Hotel.NewHotel$0(c) called, which begins here
//		h.stars = 3
//		return h
//	}
//
// If the rest uses a function from before, which cannot be an argument, it stays where it is, and h becomes a reference.

package lower

import (
	"go/ast"
	"go/types"
	"maps"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// handOut splits the body of the constructor d before the first statement that hands out the draft. It returns the part before,
// and a function that lowers the rest. If there is no such statement, it returns the whole body, and a function that does nothing.
func (f *fn) handOut(d *ast.FuncDecl) (*ast.BlockStmt, func()) {
	draft, n := f.checker.HandsOut(f.pkg.TypesInfo.Defs[d.Name].(*types.Func))
	if n == 0 {
		return d.Body, func() {}
	}
	before := &ast.BlockStmt{Lbrace: d.Body.Lbrace, List: d.Body.List[:n], Rbrace: d.Body.List[n].Pos()}
	rest := &ast.BlockStmt{Lbrace: d.Body.List[n].Pos(), List: d.Body.List[n:], Rbrace: d.Body.Rbrace}
	return before, func() {
		f.at = f.line(rest.Pos())
		if !f.sure[draft] {
			f.report("SF1117", rest, "build it where the variable is declared, and assign it no more", "%s may be nil where it is handed out", draft.Name())
		}
		ref, accept := f.temp(f.refType()), f.Accepts(rest.List[0])
		f.split(func(then string) ir.Term {
			return &ir.Create{Draft: &ir.Name{Name: f.vars[draft].name}, Into: ref, Then: then, Copy: accept, At: f.at}
		})
		if source.SharedIn(f.pkg.TypesInfo, before)[draft] {
			f.report("SF1117", rest, "hand it out first", "%s is shared with a pointer or a function literal from before it is handed out", draft.Name())
		}
		if !f.checker.RestIsMethod(f.pkg.TypesInfo.Defs[d.Name].(*types.Func)) {
			f.goOnWith(ref, draft, rest)
			return
		}
		method, args := f.restOf(d, rest, draft)
		var into []string
		var values []ir.Expr
		for _, r := range f.out.Results {
			into = append(into, f.temp(r.Type))
			values = append(values, nameOf(into[len(into)-1])())
		}
		f.split(func(then string) ir.Term {
			return &ir.Invoke{Method: method, On: &ir.Name{Name: ref}, Args: args, Into: into, Then: then, Copy: accept, At: f.at}
		})
		f.end(&ir.Return{Values: values, At: f.at})
	}
}

// goOnWith lowers the rest of a constructor where it is. The variable draft holds the reference ref from there on.
func (f *fn) goOnWith(ref string, draft types.Object, rest *ast.BlockStmt) {
	v := f.local(draft.Name(), f.refType(), f.cells[draft])
	f.creates, f.drafts, f.vars[draft] = nil, nil, v
	f.setVar(v, &ir.Name{Name: ref})
	f.prepareDefers(rest)
	f.block(rest.List)
}

// restOf adds a method with the body rest to the entity type that the constructor d creates. The receiver takes the place of
// the variable draft. restOf returns the method's name, and its arguments.
func (f *fn) restOf(d *ast.FuncDecl, rest *ast.BlockStmt, draft types.Object) (string, []ir.Expr) {
	name := f.creates.Name + "." + f.out.Name + "$0" // literals have higher numbers
	m, args := f.methodOf(f.creates, name, draft, rest, f.scope.sig)
	m.scope.backward = f.scope.backward
	m.complete(d.Type, rest, func() {})
	return name, args
}

// methodOf adds a method to the entity type e, whose body will be the given part of the function f. The receiver takes the place
// of the variable self, and the parameters that of the other variables which the part uses. methodOf returns the method and its
// arguments.
func (f *fn) methodOf(e *source.Entity, name string, self types.Object, part ast.Node, sig *types.Signature) (*fn, []ir.Expr) {
	m := f.apart(name, part, sig)
	f.add(m.out)
	m.out.Entity, m.entity, m.self = e.Name, e, self
	m.out.Self = m.unique(self.Name())
	return m, f.passVars(m, part, false)
}

// apart returns a function with the given name whose body will be a part of the function f. It has no parameters yet.
func (f *fn) apart(name string, part ast.Node, sig *types.Signature) *fn {
	m := newFn(f.compiler, f.pkg, &ir.Func{Name: name, File: f.out.File, At: f.at})
	m.root, m.sub, m.inPlace, m.at = f.root, f.sub, f.inPlace, f.at
	m.role = f.role
	m.cells = maps.Clone(f.cells)
	maps.Copy(m.cells, source.SharedIn(f.pkg.TypesInfo, part))
	m.start(m.newBlock())
	m.scope = &scope{sig: sig, labels: map[string]*ir.Block{}}
	return m
}

// passVars returns the arguments for the function m, whose body is the given part of f: the variables of f that the part uses. It adds a
// parameter to m for each of them. If m is a process, cells are passed by pointers, as if the process shared them. So package alias finds
// out whether anybody would see the difference.
func (f *fn) passVars(m *fn, part ast.Node, process bool) []ir.Expr {
	var args []ir.Expr
	ast.Inspect(part, func(n ast.Node) bool {
		id, ok := n.(*ast.Ident)
		if !ok {
			return true
		}
		o := f.pkg.TypesInfo.Uses[id]
		if o == nil || o == m.self || m.vars[o] != nil {
			return true
		}
		if v := f.lookup(o); v != nil && v.ctx {
			m.vars[o] = v
		} else if v != nil && process && (v.cell || v.ptr) {
			m.param(o, id.Name, types.NewPointer(f.sub.apply(o.Type())), id)
			m.vars[o].ptr = true
			if v.ptr {
				args = append(args, &ir.Name{Name: v.name})
			} else {
				args = append(args, &ir.Addr{X: &ir.Name{Name: v.name}})
			}
		} else if v != nil {
			m.param(o, id.Name, f.sub.apply(o.Type()), id)
			args = append(args, v.place())
		} else if o == f.self { // a reference, for the other entity
			m.param(o, id.Name, f.sub.apply(o.Type()), id)
			args = append(args, &ir.Name{Name: f.out.Self})
		}
		return true
	})
	return args
}
