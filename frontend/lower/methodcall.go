// This file lowers method calls: on the receiver of an entity method, on references, through interfaces, and on plain
// values.

package lower

import (
	"fmt"
	"go/ast"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// prepareMethod prepares the call x.M(…). The IR has different calls for the method's own receiver, a draft, a reference, an
// interface and plain data.
func (f *fn) prepareMethod(sel *ast.SelectorExpr, s *selection, sig *types.Signature, e *ast.CallExpr) *prepared {
	m := s.obj.(*types.Func)
	p := f.newCall(sig, e)
	if f.isContextVar(sel.X) && m.Name() == "Deadline" {
		if f.lookup(f.named(sel.X)).background {
			f.report("SF1511", sel, "ask the context that is the first parameter", "%s has no deadline and no values", exprText(sel.X))
		}
		return f.prepareDeadline(p)
	}
	if f.checker.LocksEntity(f.pkg.TypesInfo, sel) && (!f.isSelf(sel.X) || len(s.path) > 1) {
		if lock := f.prepareEntityLock(p, sel, m, sig, e); lock != nil {
			return lock
		}
	}
	own := f.isSelf(sel.X) && !(f.checker.Waits(m) && f.detached == sel)
	if own && f.worksInPlace() && len(s.path) == 1 && f.runsAtCaller(m, e) {
		// Do not call m as a method of the entity. If it waited for this one call, it would count as
		// waiting for all its callers.
		own = false
	}
	draft := f.draftBase(sel.X)
	if (own || draft != nil) && len(s.path) == 1 {
		return f.prepareOwn(p, m, draft, sig, e)
	}
	elsewhere := f.calledElsewhere(sel.X, s, m, sig)
	if elsewhere {
		for _, part := range f.elsewhere(sel.X) {
			f.partOf[part] = true
		}
	} else if source.IsPtr(m.Signature().Recv().Type()) && !s.indirect {
		f.addressed(sel.X)
	}
	x, t, path := f.base(sel.X), s.recv, s.path
	if own || draft != nil { // what is embedded in the object itself can be reached without a call
		x, t = f.field(x, t, path[0], e)
		path = path[1:]
	}
	p.elsewhere = elsewhere
	p = f.prepareOn(p, x, t, path, m, sig, e)
	if elsewhere {
		f.callElsewhere(p, m.Name(), f.Accepts(e))
	} else {
		p.args[0] = f.receiverHere(p.args[0], e)
	}
	return p
}

// prepareOn prepares a call to the method m of x, which has the type t. path leads from t to the method, through embedded
// fields if the method is promoted.
func (f *fn) prepareOn(p *prepared, x operand, t types.Type, path []int, m *types.Func, sig *types.Signature, e *ast.CallExpr) *prepared {
	x, t = f.promoting(x, t, path, m, e)
	if en := f.RefTo(t); en != nil {
		return f.prepareInvoke(p, x, t, en, m, sig, e)
	}
	if source.StandIn(source.Deref(t)) != "" {
		return f.prepareStandInMethod(p, x, t, m, sig, e)
	}
	if types.IsInterface(t) {
		return f.prepareFace(p, x, t, m, sig, e)
	}
	return f.preparePlain(p, x, t, m, sig, e)
}

// promoting returns the embedded value that has the method m at the end of path, and its type. It begins at x, which has the
// type t, and stops at a reference: what is embedded in another entity is reached by calling that entity. If m takes a function, it
// cannot be called there, so promoting goes on.
func (f *fn) promoting(x operand, t types.Type, path []int, m *types.Func, at ast.Node) (operand, types.Type) {
	for n, i := range path[:len(path)-1] {
		if f.RefTo(t) == nil {
			x, t = f.field(x, t, i, at)
			continue
		}
		if f.takesFunc(m, at) {
			x, t = f.walkFields(at, x, false, t, path[n:len(path)-1])
			if source.IsPtr(t) || !source.IsPtr(m.Signature().Recv().Type()) {
				x = f.fetch(x, f.typ(t, at), at)
			}
		}
		break
	}
	return x, t
}

// runsAtCaller is like [check.Checker.RunsAtCaller] for the instance of m that e calls.
func (f *fn) runsAtCaller(m *types.Func, e *ast.CallExpr) bool {
	return f.checker.Waits(m) || f.takesFunc(m, e)
}

// takesFunc is like [check.Checker.TakesFunc] for the instance of m that a call or selector uses.
func (f *fn) takesFunc(m *types.Func, use ast.Node) bool {
	return f.checker.TakesFunc(types.NewFunc(m.Pos(), m.Pkg(), m.Name(), f.instanceOf(m, f.methodArgs(use))))
}

// prepareOwn prepares a call to the method m that an entity method makes on its own receiver. If draft is not nil, the call
// is on this draft instead. Such a call is an ordinary call, not an invocation of another entity.
func (f *fn) prepareOwn(p *prepared, m *types.Func, draft *variable, sig *types.Signature, e *ast.CallExpr) *prepared {
	name := f.funcOrTwin(m, f.methodArgs(e), f.callsTwin(p, m, e))
	f.args(p, sig, e, true)
	p.emit = func(args []ir.Expr, into []string) {
		call := &ir.Call{Func: name, Args: args, Into: into, At: f.at}
		if draft != nil {
			call.On = &ir.Name{Name: draft.name}
		}
		f.do(call)
	}
	p.recover = f.recovers(m)
	return p
}

// prepareInvoke prepares an invocation of the method m of another entity. on is the reference to that entity, t is the
// type of the reference, and en is the entity type.
func (f *fn) prepareInvoke(p *prepared, on operand, t types.Type, en *source.Entity, m *types.Func, sig *types.Signature, e *ast.CallExpr) *prepared {
	if f.inInit && f.parent == nil {
		f.report("SF1511", e, "call it in a method or function that is requested", "initialisation cannot call an entity: there are none yet")
	}
	p.arg(on, f.typ(t, e))
	if f.runsAtCaller(m, e) && f.prepareInPlace(p, m, f.methodArgs(e), sig, e) {
		return p
	}
	twin := f.callsTwin(p, m, e)
	f.args(p, sig, e, true)
	if f.runsAtCaller(m, e) {
		name := f.runsHere(m, f.methodArgs(e), e, twin)
		p.emit = func(args []ir.Expr, into []string) {
			f.do(&ir.Call{Func: name, Args: args, Into: into, At: f.at})
		}
		p.recover = f.recovers(m)
		return p
	}
	name := f.methodOrTwin(en, m, f.methodArgs(e), e, twin)
	accept := f.Accepts(e)
	p.emit = func(args []ir.Expr, into []string) {
		f.split(func(then string) ir.Term {
			return &ir.Invoke{Method: name, On: args[0], Args: args[1:], Into: into, Then: then, Copy: accept, At: f.at}
		})
	}
	p.invokes = m
	return p
}

// runsHere returns the name of a function that does what the entity method m does, with a reference as the first parameter. It stands
// for m in calls to other entities with functions among their arguments or results: functions cannot go there, so m runs where they
// are. The first time, runsHere declares the function and queues its body. e is the call.
func (c *compiler) runsHere(m *types.Func, targs []types.Type, e ast.Node, twin bool) string {
	d := c.Funcs[m]
	name := fmt.Sprintf("(*%s)", c.EntityOf(source.Deref(m.Signature().Recv().Type())).Name) + "." + m.Name() + c.names.arguments(targs) + suffixIf(twin)
	if c.funcs[name] != nil {
		return name
	}
	out := &ir.Func{Name: name, Was: c.FormerName(m, name), File: c.File(m.Pos()), At: c.Line(m.Pos())}
	c.add(out)
	why := "functions cannot go there"
	if c.checker.Waits(m) {
		why = "it waits"
	}
	c.queue = append(c.queue, func() {
		before := len(c.diags)
		c.lower(d, out, targs, nil)
		for _, found := range c.diags[before:] {
			found.WithRelated(c.Position(e), "%s runs here, outside of its entity, because %s", m.Name(), why)
		}
	})
	return name
}

// prepareFace prepares a call through an interface. The receiver is read after the calls in the arguments, unless the Go
// compiler would call the method directly; see devirtualized.
func (f *fn) prepareFace(p *prepared, x operand, t types.Type, m *types.Func, sig *types.Signature, e *ast.CallExpr) *prepared {
	it := f.typ(t, e)
	if p.method, _ = ast.Unparen(e.Fun).(*ast.SelectorExpr); p.method != nil && f.devirtualized(p.method.X) {
		x = f.seq(len(f.pending), it, x)
	}
	p.recover, p.face, p.context = true, true, f.plan.Contexts
	p.arg(x, it)
	f.args(p, sig, e, true)
	name, accept := f.methodName(m), f.Accepts(e)
	inPlace := f.methodsInPlace(t, m, sig, e)
	p.emit = func(args []ir.Expr, into []string) {
		done := f.entitiesHere(t, m, sig, e, args, into)
		if len(inPlace) > 0 && !p.deferred {
			// A deferred call stays a plain interface call, because only that can hand a panic to its
			// callee.
			if done == nil {
				done = f.newBlock()
			}
			args = append([]ir.Expr{&ir.Name{Name: f.saved(args[0], it)}}, args[1:]...)
			for _, x := range inPlace {
				f.callInPlace(x, e, args, into, done)
			}
		}
		f.do(&ir.CallInterface{Recv: args[0], Method: name, Args: args[1:], Into: into, Copy: accept, At: f.at})
		if done != nil {
			f.goOn(done)
		}
	}
	return p
}

// entitiesHere emits the call of the method m of the interface value args[0] for each entity type whose method takes a function, since
// that runs here. The type of the value is t. After such a call, the code continues at the block that entitiesHere returns. The block
// is nil if there is no such type.
func (f *fn) entitiesHere(t types.Type, m *types.Func, sig *types.Signature, e *ast.CallExpr, args []ir.Expr, into []string) (done *ir.Block) {
	for _, en := range f.runningHere(t, m) {
		ref := types.NewPointer(en.Obj.Type())
		own, path, _ := types.LookupFieldOrMethod(ref, true, m.Pkg(), m.Name())
		if done == nil {
			done = f.newBlock()
		}
		x, is, here, next := f.temp(f.typ(ref, e)), f.temp(ir.Basic(ir.Bool)), f.newBlock(), f.newBlock()
		f.do(&ir.Assert{X: args[0], Type: f.typ(ref, e), Into: []string{x, is}, At: f.at})
		f.end(&ir.If{Cond: &ir.Name{Name: is}, Then: here.Name, Else: next.Name, At: f.at})
		f.start(here)
		p := f.prepareOn(f.newCall(sig, e), nameOf(x), ref, path, own.(*types.Func), plainSig(sig), &ast.CallExpr{Fun: e.Fun})
		p.emit(append([]ir.Expr{f.receiverHere(p.args[0], e)()}, args[1:]...), into)
		f.jump(done)
		f.start(next)
	}
	return done
}

// runningHere returns the entity types that implement the interface t, and whose method m runs at its caller.
func (f *fn) runningHere(t types.Type, m *types.Func) (list []*source.Entity) {
	if _, known := f.withMethod[m.Id()]; !known {
		f.withMethod[m.Id()] = slices.DeleteFunc(f.SortedEntities(), func(en *source.Entity) bool {
			o, _, _ := types.LookupFieldOrMethod(en.Obj.Type(), true, m.Pkg(), m.Name())
			own, ok := o.(*types.Func)
			return !ok || !f.checker.RunsAtCaller(own)
		})
	}
	for _, en := range f.withMethod[m.Id()] {
		if types.Implements(types.NewPointer(en.Obj.Type()), t.Underlying().(*types.Interface)) {
			list = append(list, en)
		}
	}
	return list
}

// preparePlain prepares a call to a method of plain data or of a library type. The receiver becomes the first argument.
func (f *fn) preparePlain(p *prepared, x operand, t types.Type, m *types.Func, sig *types.Signature, e *ast.CallExpr) *prepared {
	want := m.Signature().Recv().Type()
	recv, rt := f.receiverArg(x, t, source.IsPtr(want), e)
	p.arg(recv, f.typ(rt, e))
	named, ok := source.Deref(t).(*types.Named)
	if !ok {
		internal("method of %s", t)
	}
	targs := append(source.TypeArgs(named), f.methodArgs(e)...)
	return f.prepareStatic(p, m, targs, f.Declares(named.Obj()) || f.fromSource(m, targs, e), sig, rt, e)
}

// receiverArg returns the receiver x in the form that the method needs, and its type. That form is a pointer if pointer is
// set, and the value itself otherwise.
func (f *fn) receiverArg(x operand, t types.Type, pointer bool, n ast.Node) (operand, types.Type) {
	has := source.IsPtr(t)
	switch {
	case has && !pointer:
		return func() ir.Expr { return &ir.Deref{X: x()} }, source.Deref(t)
	case !has && pointer:
		return func() ir.Expr {
			p := x()
			switch p := p.(type) {
			case *ir.Deref:
				return f.pointerTo(p)
			case *ir.Global:
				if !f.mayAddress(t) {
					f.report("SF1204", n, "give the method a value receiver, or copy the variable first", "a method with a pointer receiver could write package variable %s", p.Name)
				}
			}
			return &ir.Addr{X: p}
		}, types.NewPointer(t)
	}
	return x, t
}

// receiverHere returns an operand for the receiver x of a method that is not called by another entity. If x is the address of a part of
// one, it is replaced; see pointer.
func (f *fn) receiverHere(x operand, at ast.Node) operand {
	return func() ir.Expr {
		recv := x()
		if a, ok := recv.(*ir.Addr); ok {
			return f.pointer(a.X, at)
		}
		return recv
	}
}

// prepareMethodExpr prepares the call T.M(x, …), which means x.M(…) for an x that is converted to T.
func (f *fn) prepareMethodExpr(sel *ast.SelectorExpr, s *selection, sig *types.Signature, e *ast.CallExpr) *prepared {
	rest := types.NewSignatureType(nil, nil, nil, types.NewTuple(variables(sig.Params())[1:]...), sig.Results(), sig.Variadic())
	call := &ast.CallExpr{Fun: e.Fun, Args: e.Args[1:], Ellipsis: e.Ellipsis, Lparen: e.Lparen, Rparen: e.Rparen}
	x := e.Args[0]
	if (f.isSelf(x) || f.draftBase(x) != nil) && !types.IsInterface(s.recv) {
		return f.prepareMethod(&ast.SelectorExpr{X: x, Sel: sel.Sel}, s, rest, call)
	}
	return f.prepareOn(f.newCall(sig, e), f.exprTo(x, s.recv), s.recv, s.path, s.obj.(*types.Func), rest, call)
}
