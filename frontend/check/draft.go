// This file checks constructors. A constructor is a function that builds an entity with &T{…} or new(T) and returns it,
// alone or with an error. Until then, the new object is a draft. A draft has no identity, so a reference to it would name an
// entity that does not exist. A constructor can set its fields, call its methods and return it. It can also hand it out; then
// it is an entity from there on:
//
//	func NewUser(name string, index *Index) *User {
//		u := &User{Username: name} // u is a draft
//		index.Add(u)               // before this statement, u becomes an entity
//		u.indexed = true           // this is like a method of u
//		return u
//	}

package check

import (
	"cmp"
	"go/ast"
	"go/token"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// Creates returns the entity type that the constructor fn creates, or nil if fn is not a constructor of the program. A
// constructor of T builds a T and returns *T, or *T and an error.
func (c *Checker) Creates(fn *types.Func) *source.Entity {
	b := c.bodies[fn]
	if b == nil || fn.Signature().Recv() != nil || b.node.(*ast.FuncDecl).Body == nil {
		return nil
	}
	res := fn.Signature().Results()
	if res.Len() == 0 || res.Len() > 2 || res.Len() == 2 && !isError(res.At(1).Type()) {
		return nil
	}
	e := c.RefTo(res.At(0).Type())
	if e == nil {
		return nil
	}
	found := false
	ast.Inspect(b.node.(*ast.FuncDecl).Body, func(n ast.Node) bool {
		if _, ok := n.(*ast.FuncLit); ok {
			return false
		}
		if x, ok := n.(ast.Expr); ok && c.Builds(b.info(), x) == e {
			found = true
		}
		return !found
	})
	if !found {
		return nil
	}
	return e
}

func isError(t types.Type) bool { return types.Identical(t, types.Universe.Lookup("error").Type()) }

// Builds returns the entity type T that the expression &T{…} or new(T) builds, or nil.
func (c *Checker) Builds(info *types.Info, x ast.Expr) *source.Entity {
	switch x := ast.Unparen(x).(type) {
	case *ast.UnaryExpr:
		if lit, ok := ast.Unparen(x.X).(*ast.CompositeLit); ok && x.Op == token.AND && c.RefTo(info.TypeOf(lit)) == nil {
			return c.EntityOf(info.TypeOf(lit))
		}
	case *ast.CallExpr:
		if isBuiltin(info, x, "new") && len(x.Args) == 1 && info.Types[x.Args[0]].IsType() && c.RefTo(info.TypeOf(x.Args[0])) == nil {
			return c.EntityOf(info.TypeOf(x.Args[0]))
		}
	}
	return nil
}

// drafts returns the variables in which the constructor b holds its draft, the entity that it has built but not yet
// returned.
func (c *Checker) drafts(b *body) map[types.Object]bool {
	if b.draftVars != nil {
		return b.draftVars
	}
	b.draftVars = map[types.Object]bool{}
	if e := c.Creates(b.fn); e != nil {
		source.EachAssigned(b.node, func(place, value ast.Expr) {
			if o := b.named(place); o != nil && c.Builds(b.info(), value) == e {
				b.draftVars[o] = true
			}
		})
	}
	return b.draftVars
}

// checkDrafts checks how the constructor b uses its draft, the entity that it has built but neither returned nor handed out.
// It may only use the fields of the draft, call its methods, compare it, and return it.
func (c *Checker) checkDrafts(b *body) {
	if len(c.drafts(b)) == 0 {
		return
	}
	e := c.Creates(b.fn)
	ast.PreorderStack(b.node, nil, func(n ast.Node, above []ast.Node) bool {
		id, ok := n.(*ast.Ident)
		if !ok || b.info().Uses[id] == nil || !c.isDraft(b, id) {
			return true
		}
		if sel, ok := parent(above).(*ast.SelectorExpr); ok {
			c.checkDraftMethod(b, sel, e, above)
		} else if c.handedOn(b, id, e, above) {
			c.refuseEscape(b, id, "hands the new "+e.Obj.Name()+" on before returning it")
		}
		return true
	})
}

// isDraft reports whether id is a variable in which the constructor b holds its draft, and still holds it there: it has not
// handed it out.
func (c *Checker) isDraft(b *body, id *ast.Ident) bool {
	if !c.drafts(b)[b.info().ObjectOf(id)] {
		return false
	}
	_, n := c.HandsOut(b.fn)
	return n == 0 || id.Pos() < b.node.(*ast.FuncDecl).Body.List[n].Pos()
}

// handedOn reports whether the draft variable id is used there for more than the draft itself: it is passed on, stored,
// returned by a function literal, or used by a process, also by a method that is called on it. above holds the nodes around id.
func (c *Checker) handedOn(b *body, id *ast.Ident, e *source.Entity, above []ast.Node) bool {
	if b.inStarted(id) || slices.ContainsFunc(above, func(n ast.Node) bool { return source.Started(b.info(), n) != nil }) {
		return true
	}
	switch up := parent(above).(type) {
	case *ast.SelectorExpr:
		callee := c.ownCallee(b, up, above)
		return c.receiverStarts(callee, map[*body]bool{}) != nil || c.receiverEscapes(callee, map[*body]bool{}) != nil
	case *ast.ReturnStmt:
		return ast.Unparen(up.Results[0]) != id || insideLiteral(above)
	case *ast.BinaryExpr:
		return up.Op != token.EQL && up.Op != token.NEQ
	case *ast.AssignStmt:
		return !c.draftAssignment(b, id, up, e)
	}
	return true
}

// HandsOut returns the variable in which the constructor fn holds its draft, and the index of the first statement of its body
// that hands the draft out. The index is 0 if there is none, or if the statements from there on cannot run as a method of the
// new entity. They cannot if the results have names, if an earlier statement defers a call, or if the body has a goto.
func (c *Checker) HandsOut(fn *types.Func) (draft types.Object, n int) {
	b := c.bodies[fn]
	if b == nil || len(c.drafts(b)) != 1 || fn.Signature().Results().At(0).Name() != "" {
		return nil, 0
	}
	for o := range c.drafts(b) {
		draft = o
	}
	e, decl := c.Creates(fn), b.node.(*ast.FuncDecl)
	possible := draft.Parent() == b.info().Scopes[decl.Type]
	for i, s := range decl.Body.List {
		deferred := false
		ast.PreorderStack(s, nil, func(x ast.Node, above []ast.Node) bool {
			switch x := x.(type) {
			case *ast.Ident:
				if n == 0 && b.info().Uses[x] == draft && c.handedOn(b, x, e, above) {
					n = i
				}
			case *ast.DeferStmt:
				deferred = deferred || !insideLiteral(above)
			case *ast.BranchStmt:
				possible = possible && x.Tok != token.GOTO
			}
			return true
		})
		possible = possible && (!deferred || n > 0)
	}
	if !possible {
		n = 0
	}
	return draft, n
}

// RestIsMethod reports whether the constructor fn, which hands out its draft, can go on from there as a method of the new entity. The
// variables that it uses from before become arguments of this method, so none may hold a function, or be shared with a function
// literal or a pointer. If one is, the constructor goes on where it is, with a reference to the new entity.
func (c *Checker) RestIsMethod(fn *types.Func) bool {
	b := c.bodies[fn]
	draft, n := c.HandsOut(fn)
	body := b.node.(*ast.FuncDecl).Body
	shared := source.SharedIn(b.info(), &ast.BlockStmt{List: body.List[:n]})
	can := true
	ast.Inspect(&ast.BlockStmt{List: body.List[n:]}, func(x ast.Node) bool {
		if id, ok := x.(*ast.Ident); ok {
			v, ok := b.info().Uses[id].(*types.Var)
			before := ok && v != draft && b.node.Pos() < v.Pos() && v.Pos() < body.List[n].Pos()
			can = can && !(before && (shared[v] || c.codeIn(v.Type()) != nil))
		}
		return can
	})
	return can
}

// draftAssignment reports whether the assignment a is allowed for the draft variable id. Allowed are assignments of a new
// entity, as in id = &T{…}, and also id = nil and _ = id.
func (c *Checker) draftAssignment(b *body, id *ast.Ident, a *ast.AssignStmt, e *source.Entity) bool {
	if len(a.Lhs) != len(a.Rhs) {
		return false
	}
	for i := range a.Lhs {
		if ast.Unparen(a.Lhs[i]) == id {
			return c.Builds(b.info(), a.Rhs[i]) == e || b.info().Types[a.Rhs[i]].IsNil()
		}
		if ast.Unparen(a.Rhs[i]) == id {
			blank, ok := a.Lhs[i].(*ast.Ident)
			return ok && blank.Name == "_"
		}
	}
	return false
}

// checkDraftMethod refuses method values of a draft, and calls to methods that let their receiver escape. sel selects a
// field or a method of the draft, which has the entity type e. above holds the nodes around sel.
func (c *Checker) checkDraftMethod(b *body, sel *ast.SelectorExpr, e *source.Entity, above []ast.Node) {
	s := b.info().Selections[sel]
	if s == nil || s.Kind() != types.MethodVal {
		return
	}
	if !isCalled(sel, above) {
		c.refuseEscape(b, sel.Sel, "makes a method value of the new "+e.Obj.Name())
		return
	}
	to := c.bodies[s.Obj().(*types.Func).Origin()]
	if at := cmp.Or(c.receiverEscapes(to, map[*body]bool{}), c.receiverStarts(to, map[*body]bool{})); at != nil {
		c.refuseEscape(b, sel.Sel, "calls "+to.name+" on the new "+e.Obj.Name()+", which uses it as a reference").
			WithRelated(c.Position(at), "here")
	}
}

// isCalled reports whether the method that sel selects is called there, as in x.M(), and not used as a value. above holds
// the nodes around it.
func isCalled(sel *ast.SelectorExpr, above []ast.Node) bool {
	for _, n := range slices.Backward(above) {
		if call, ok := n.(*ast.CallExpr); ok {
			return ast.Unparen(call.Fun) == sel
		}
	}
	return false
}

// ownCallee returns the method that sel selects in the body b, if it is called there and not promoted. Otherwise it returns nil. above
// holds the nodes around sel.
func (c *Checker) ownCallee(b *body, sel *ast.SelectorExpr, above []ast.Node) *body {
	s := b.info().Selections[sel]
	if s == nil || s.Kind() != types.MethodVal || len(s.Index()) > 1 || !isCalled(sel, above) {
		return nil
	}
	return c.bodies[s.Obj().(*types.Func).Origin()]
}

// receiverStarts returns the node at which the method b gives its receiver to a process, itself or in another method that it calls on
// the receiver, or nil. A process that only gets the value of a field, or the result of a method, needs no entity.
func (c *Checker) receiverStarts(b *body, seen map[*body]bool) (at ast.Node) {
	if b == nil || b.self == nil || seen[b] {
		return nil
	}
	seen[b] = true
	ast.PreorderStack(b.node, nil, func(n ast.Node, above []ast.Node) bool {
		id, ok := n.(*ast.Ident)
		if !ok || at != nil || b.info().Uses[id] != b.self {
			return at == nil
		}
		sel, selects := parent(above).(*ast.SelectorExpr)
		for i, up := range above {
			if f := source.Started(b.info(), up); f != nil && (!selects || f == sel || insideLiteral(above[i:])) {
				at = id
			}
		}
		if insideLiteral(above) && b.inStarted(id) { // also a literal that a variable names
			at = id
		}
		if at == nil && selects {
			at = c.receiverStarts(c.ownCallee(b, sel, above), seen)
		}
		return true
	})
	return at
}

// receiverEscapes returns the node at which the method b lets its receiver escape, or nil. This is where it passes the
// receiver on, stores it or returns it, itself or in another method that it calls on the receiver. A function literal or a
// method value that uses the receiver lets it escape too. So does a comparison with another reference: it would compare
// keys, and a draft may have the same key as an entity.
func (c *Checker) receiverEscapes(b *body, seen map[*body]bool) ast.Node {
	if b == nil || b.self == nil || seen[b] {
		return nil
	}
	seen[b] = true
	var at ast.Node
	ast.PreorderStack(b.node, nil, func(n ast.Node, above []ast.Node) bool {
		id, ok := n.(*ast.Ident)
		if !ok || at != nil || b.info().Uses[id] != b.self {
			return at == nil
		}
		switch up := parent(above).(type) {
		case *ast.SelectorExpr:
			s := b.info().Selections[up]
			isMethod := s != nil && s.Kind() == types.MethodVal
			if insideLiteral(above) || isMethod && !isCalled(up, above) {
				break
			}
			if isMethod && len(s.Index()) == 1 { // a promoted method gets an embedded part only
				at = c.receiverEscapes(c.bodies[s.Obj().(*types.Func).Origin()], seen)
			}
			return true
		case *ast.BinaryExpr:
			if !insideLiteral(above) && (b.info().Types[up.X].IsNil() || b.info().Types[up.Y].IsNil()) {
				return true
			}
		}
		at = id
		return true
	})
	return at
}

func (c *Checker) refuseEscape(b *body, n ast.Node, what string) *diag.Diagnostic {
	return c.refuse("SF1117", b, n, what, "it is a draft without identity there: a reference to it would name an entity that does not exist").
		WithHelp("return the draft and let the caller pass it on").
		WithHelp("or pass the variable itself on, in a constructor with unnamed results that has deferred nothing before")
}
