// This file lowers the calls that pass the running entity to a function. The function is lowered a
// second time, as a method of that entity. This form "works in place": it operates on the state
// itself and not on copies.
//
//	halve(c, 2) // calls halve[own1](nil, 2), whose receiver takes the place of the parameter
//
// The parameter stays in the signature, unused, so that the rest of the call is lowered as usual.
// Like other methods, a function that works in place never waits, so no process is ever stored
// while it is inside such a function.
//
// A function that takes an entity by value exists only in this form. It is invoked on the entity
// that is passed.

package lower

import (
	"go/ast"
	"go/types"
	"slices"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/check"
	"github.com/stateful-entities/sfc/frontend/internal/inplace"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// An ownParam is the parameter that holds the running entity in a function that works in place.
type ownParam struct {
	v      *types.Var
	number int // as for inplace.Suffix
	entity *source.Entity
}

// prepareInPlace completes p, the call e of the declared function obj, if obj can work in place. It
// reports whether it has completed p. If obj is a method, its receiver must already be an argument
// of p.
func (f *fn) prepareInPlace(p *prepared, obj *types.Func, targs []types.Type, sig *types.Signature, e *ast.CallExpr) bool {
	obj = obj.Origin()
	if p.elsewhere || f.detached == ast.Unparen(e.Fun) || f.site != nil {
		return false
	}
	own, given := f.givenEntity(obj, sig, e)
	if given == nil {
		return false
	}
	twin := f.callsTwin(p, obj, e)
	name := f.inPlaceFunc(obj, targs, own, twin)
	ref, at := types.NewPointer(own.entity.Obj.Type()), 0
	params := variables(sig.Params())
	if i := own.number - 1; i >= 0 {
		written := e.Args[i]
		// Change e temporarily. A copy of e would not work, because the checker identifies calls by their
		// nodes.
		e.Args[i] = given
		defer func() { e.Args[i] = written }()
		params[i] = types.NewParam(own.v.Pos(), own.v.Pkg(), "", f.typeOf(given))
		at = len(p.args) + i
		if takesContext(sig) && !p.context {
			at--
		}
	}
	f.args(p, types.NewSignatureType(nil, nil, nil, types.NewTuple(params...), sig.Results(), sig.Variadic()), e, true)
	p.types[at] = f.typ(ref, e)
	p.recover = f.recovers(obj)
	isSelf, accept := f.isSelf(given), f.Accepts(e)
	p.emit = func(args []ir.Expr, into []string) {
		on := args[at]
		args = slices.Clone(args)
		args[at] = &ir.Nil{Type: p.types[at]}
		if isSelf {
			f.do(&ir.Call{Func: name, Args: args, Into: into, At: f.at})
			return
		}
		f.split(func(then string) ir.Term {
			return &ir.Invoke{Method: name, On: on, Args: args, Into: into, Then: then, Copy: accept, At: f.at}
		})
	}
	return true
}

// givenEntity determines in which entity the call e of obj runs. It returns the parameter that
// receives the entity, and the expression that refers to the entity. The expression is nil if the
// call cannot work in place. An entity that is passed by value need not be the running entity.
func (f *fn) givenEntity(obj *types.Func, sig *types.Signature, e *ast.CallExpr) (ownParam, ast.Expr) {
	declared := variables(obj.Signature().Params())
	args := e.Args[:min(len(e.Args), len(declared), sig.Params().Len())]
	for i, x := range args {
		if !f.isEntityValue(declared[i].Type()) || !f.canWorkInPlace(obj, declared[i]) {
			continue
		}
		own := ownParam{declared[i], i + 1, f.EntityOf(declared[i].Type())}
		if star, ok := ast.Unparen(x).(*ast.StarExpr); ok {
			return own, star.X
		}
		if f.isSelf(x) {
			return own, x
		}
	}
	if f.role == check.InProcesses || f.checker.RoleOf(obj) == check.InProcesses {
		// Stored processes may be suspended in this code, so it keeps its usual form.
		return ownParam{}, nil
	}
	sel, isSelector := ast.Unparen(e.Fun).(*ast.SelectorExpr)
	recv := obj.Signature().Recv()
	if isSelector && f.isSelf(sel.X) && f.RefTo(recv.Type()) == f.entity && f.canWorkInPlace(obj, recv) {
		return ownParam{recv, 0, f.entity}, sel.X
	}
	for i, x := range args {
		if f.isSelf(x) && f.RefTo(sig.Params().At(i).Type()) == f.entity && f.canWorkInPlace(obj, declared[i]) {
			return ownParam{declared[i], i + 1, f.entity}, x
		}
	}
	return ownParam{}, nil
}

// isEntityValue reports whether t is an entity type itself, and not a pointer to one.
func (c *compiler) isEntityValue(t types.Type) bool {
	named, ok := t.(*types.Named)
	return ok && c.Entities[named.Obj()] != nil
}

// canWorkInPlace reports whether obj can be lowered as a method with v as its receiver.
func (c *compiler) canWorkInPlace(obj *types.Func, v *types.Var) bool {
	d := c.Funcs[obj]
	if d == nil || c.Package[obj.Pkg()] == nil || c.isConcurrent(obj.Pkg()) {
		return false
	}
	if c.checker.Creates(obj) != nil || c.IsProcess(obj) {
		return false
	}
	if c.plan.Chosen[obj.Pos()] && !c.isEntityValue(v.Type()) {
		// The library may call the closures of obj.
		return false
	}
	info, can := d.Pkg.TypesInfo, true
	isParam := func(n ast.Node) bool {
		id, ok := n.(*ast.Ident)
		return ok && info.Uses[id] == v
	}
	source.EachWrite(d.Decl.Body, func(place ast.Expr, _ ast.Node) {
		can = can && !isParam(ast.Unparen(place))
	})
	isGeneric := obj.Signature().TypeParams().Len()+obj.Signature().RecvTypeParams().Len() > 0
	for n := range ast.Preorder(d.Decl.Body) {
		_, isType := n.(*ast.TypeSpec)
		switch {
		case isType && isGeneric: // Each lowering would declare a type of its own.
			return false
		case isParam(n) && c.Accepts(n): // The program has asked for a copy.
			return false
		case c.startsPart(info, n):
			return false
		}
	}
	return can
}

// startsPart reports whether n may start a process or timer that is named after the enclosing
// function. The names of processes and timers are stored, so the enclosing function must keep its
// name, and cannot get a second form that works in place.
func (c *compiler) startsPart(info *types.Info, n ast.Node) bool {
	started := source.Started(info, n)
	if started == nil {
		return false
	}
	fn := typeutil.StaticCallee(info, &ast.CallExpr{Fun: started})
	if fn == nil || c.Package[fn.Pkg()] == nil || c.OutsideFunc(info, started) != nil {
		return true
	}
	_, isGo := n.(*ast.GoStmt)
	recv := fn.Signature().Recv()
	return fn.Signature().Results().Len() > 0 || !isGo && recv != nil && c.RefTo(recv.Type()) == nil
}

// inPlaceFunc is like funcOrTwin for the form of obj that works in place.
func (c *compiler) inPlaceFunc(obj *types.Func, targs []types.Type, own ownParam, twin bool) string {
	name, _ := c.declaredName(obj, targs)
	name += inplace.Suffix(own.number) + suffixIf(twin)
	if c.funcs[name] == nil {
		out := &ir.Func{Name: name, File: c.File(obj.Pos()), At: c.Line(obj.Pos())}
		c.add(out)
		c.ownParams[out] = own
		c.queue = append(c.queue, func() { c.lower(c.Funcs[obj], out, targs, nil) })
	}
	return name
}

// ownReceiver declares the receiver of f, if f works in place.
func (f *fn) ownReceiver() {
	own, ok := f.ownParams[f.out]
	if !ok {
		return
	}
	name := own.v.Name()
	if name == "" || name == "_" {
		name = selfName
	}
	f.self, f.entity = own.v, own.entity
	f.out.Self, f.out.Entity = f.unique(name), own.entity.Name
	if f.isEntityValue(own.v.Type()) { // Go panics if there is no entity to copy.
		f.nilCheck(f.out.Self)
	}
}

// worksInPlace reports whether f is a function that works in place, or a closure in one.
func (f *fn) worksInPlace() bool {
	for f.parent != nil {
		f = f.parent
	}
	return f.ownParams[f.out].v != nil
}
