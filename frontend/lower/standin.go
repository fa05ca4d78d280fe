// This file lowers the types and functions that have stand-ins in package concurrent.

package lower

import (
	"go/ast"
	"go/token"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/check"
	"github.com/stateful-entities/sfc/frontend/internal/blocking"
	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// A Plan has the decisions that only a lowered program shows the need for. Each begins as no; the program is lowered again after any has changed.
type Plan struct {
	// Contexts says that contexts are values. Otherwise the program only passes on that of the request, and the IR has none.
	Contexts bool
	// Chosen has positions from Result.Choices. The go statement or timer there becomes a goroutine of the same process. The channel, timer
	// or context that is made there becomes one that can leave its process or request. The x op= y there, on a field of another entity, becomes one invocation.
	Chosen map[token.Pos]bool
	// Omitted has functions that are refused. They get empty bodies, so that the rest of the program can be checked.
	Omitted map[*types.Func]bool
	// Blocking has the modes of sends and locks. If Marks is set, the program gets the steps in Result.Marks, and is only good for an analysis.
	Blocking blocking.Plan
	Marks    bool
	// Writes limits what the calls of pure functions may write through their arguments.
	Writes pure.Writes
}

// primitives lists the functions of package concurrent that the engine implements. Their names are the values of ir.Func.Outside.
var primitives = map[string]bool{"detach": true, "park": true, "listen": true, "listens": true, "wake": true, "limit": true}

// concurrent returns the object with the given name in package concurrent. The first call loads the package.
func (c *compiler) concurrent(name string) types.Object {
	if c.standIns == nil {
		p, err := c.AddConcurrent()
		if err != nil {
			internal("package concurrent: %v", err)
		}
		c.standIns, c.names.pkgs[p.PkgPath] = p.Types, "sfc"
	}
	return c.standIns.Scope().Lookup(name)
}

// isConcurrent reports whether p is package concurrent. Its functions have no positions in the IR, so that messages name the program's calls.
func (c *compiler) isConcurrent(p *types.Package) bool { return p != nil && p == c.standIns }

// isConcurrentAt reports whether pos is in package concurrent.
func (c *compiler) isConcurrentAt(pos token.Pos) bool {
	if c.standIns == nil {
		return false
	}
	files := c.Package[c.standIns].Syntax
	return files[0].FileStart <= pos && pos <= files[len(files)-1].FileEnd
}

// standIn returns the type of package concurrent that stands for t, or nil.
func (c *compiler) standIn(t types.Type) *types.Named {
	name := source.StandIn(t)
	if name == "" {
		return nil
	}
	own := types.Unalias(c.concurrent(name).Type()).(*types.Named)
	if ch, ok := types.Unalias(t).(*types.Chan); ok {
		return instantiate(c, own, []types.Type{ch.Elem()})
	}
	return own
}

// hasStructNil reports whether the IR has a struct for a value of type t, whose zero value is nil.
func hasStructNil(t types.Type) bool {
	return source.IsChan(t) || isContext(t) || source.StandIn(t) == "CancelFunc"
}

// null returns the nil of type t.
func (f *fn) null(t types.Type, at ast.Node) operand {
	it := f.typ(t, at)
	if hasStructNil(t) {
		return func() ir.Expr { return &ir.Zero{Type: it} }
	}
	return func() ir.Expr { return &ir.Nil{Type: it} }
}

// isNull returns the test whether x, of type t, is nil.
func (f *fn) isNull(x ir.Expr, t types.Type, at ast.Node) ir.Expr {
	if hasStructNil(t) {
		return &ir.Binary{Op: "eq", X: x, Y: f.null(t, at)()}
	}
	return &ir.IsNil{X: x}
}

// callConcurrent emits a call to a function of package concurrent, and returns the variables that hold its results.
func (f *fn) callConcurrent(name string, targs []types.Type, args ...ir.Expr) []string {
	obj := f.concurrent(name).(*types.Func)
	call := &ir.Call{Func: f.funcName(obj, targs), Args: args, At: f.at}
	for v := range obj.Signature().Results().Variables() {
		call.Into = append(call.Into, f.temp(f.typ(f.substitute(obj.Signature(), targs).apply(v.Type()), f.node)))
	}
	f.effect(call)
	return call.Into
}

// chosen reports whether the plan has chosen the alternative for the call e. If not, it offers it for the step that is emitted last.
func (f *fn) chosen(e *ast.CallExpr) (is bool, offer func()) {
	return f.plan.Chosen[e.Rparen], func() {
		if f.cur != nil && len(f.cur.Do) > 0 {
			f.choices[f.cur.Do[len(f.cur.Do)-1]] = e.Rparen
		}
	}
}

// prepareStandIn prepares the call e of a library function that has a stand-in. It returns nil if obj has none.
func (f *fn) prepareStandIn(obj *types.Func, sig *types.Signature, e *ast.CallExpr) *prepared {
	if f.Settings.Loggers[e] {
		sig = types.NewSignatureType(nil, nil, nil, nil, sig.Results(), false)
		return f.prepareConcurrent(f.newCall(sig, e), f.concurrent("Default").(*types.Func), nil, sig, e)
	}
	name := library.StandIn(library.NameOf(obj))
	if name == "" {
		return nil
	}
	if obj.FullName() == "context.TODO" && f.comparesContexts() {
		name = "TODO"
	}
	if obj.FullName() == "context.WithoutCancel" && f.comparesContexts() {
		f.warnOfDetached(e)
	}
	if f.concurrent(name+"Now") != nil && f.role != check.InProcesses {
		name += "Now"
	}
	shared, offer := f.chosen(e)
	if f.concurrent(name+"Shared") == nil {
		offer = func() {}
	} else if shared {
		name += "Shared"
	}
	p := f.prepareConcurrent(f.newCall(sig, e), f.concurrent(name).(*types.Func), nil, sig, e)
	emit := p.emit
	p.emit = func(args []ir.Expr, into []string) {
		emit(args, into)
		offer()
	}
	return p
}

// prepareStandInMethod prepares a call to the method m of x. The type t of x, or the type that it points to, has a stand-in.
func (f *fn) prepareStandInMethod(p *prepared, x operand, t types.Type, m *types.Func, sig *types.Signature, e *ast.CallExpr) *prepared {
	if check.IsLockMethod(m) {
		return f.prepareLock(p, x, t, m, sig, e)
	}
	own := f.standIn(source.Deref(t))
	obj := f.standInMethod(own, m.Name(), f.role != check.InProcesses && !f.callWaits(m, e))
	pointer := obj == nil || source.IsPtr(obj.Signature().Recv().Type())
	if obj == nil { // only some instances have it
		obj, _ = f.concurrent(m.Name()).(*types.Func)
	}
	x, t = f.receiverArg(x, t, pointer, e)
	p.arg(x, f.typ(t, e))
	return f.prepareConcurrent(p, obj, source.TypeArgs(own), sig, e)
}

// standInMethod returns a method of the stand-in own, or nil. If now is set, it prefers the form that does not wait.
func (c *compiler) standInMethod(own *types.Named, name string, now bool) *types.Func {
	o, _, _ := types.LookupFieldOrMethod(own, true, c.standIns, name+"Now")
	if o == nil || !now {
		o, _, _ = types.LookupFieldOrMethod(own, true, c.standIns, name)
	}
	m, _ := o.(*types.Func)
	return m
}

// prepareConcurrent completes the call e to obj, a function of package concurrent. sig is the signature of the function that it stands for.
func (f *fn) prepareConcurrent(p *prepared, obj *types.Func, targs []types.Type, sig *types.Signature, e *ast.CallExpr) *prepared {
	own, isTask := obj.Signature().Params(), false
	if own.Len() > 0 {
		last, ok := own.At(own.Len() - 1).Type().(*types.Signature)
		isTask = ok && last.Params().Len() == 1
	}
	if isTask && len(e.Args) != 1 {
		f.report("SF1511", e, "call it in a function literal", "the method %s can only be called, and not be used as a value", obj.Name())
	} else if isTask {
		p.arg(f.taskOf(e.Args[0], f.typ(own.At(0).Type(), e)))
	} else {
		p.context = true
		f.args(p, sig, e, true)
	}
	name := f.funcName(obj, targs)
	p.emit = func(args []ir.Expr, into []string) { f.do(&ir.Call{Func: name, Args: args, Into: into, At: f.at}) }
	return p
}

// convertStandIn converts op if one of the types has a stand-in that makes the conversion special. Otherwise it returns nil.
func (f *fn) convertStandIn(op operand, at ast.Node, from, to types.Type) operand {
	isCancel := func(t types.Type) bool { return source.StandIn(t) == "CancelFunc" }
	switch {
	case isContext(from) != isContext(to):
		return f.unsupported("SF1202", at, "derive contexts with the functions of package context, and keep them as context.Context", "converts between a context and %s", other(from, to, isContext))
	case types.IsInterface(to) && !isContext(to) && (source.IsChan(from) || source.StandIn(source.Deref(from)) != ""):
		return f.unsupported("SF1202", at, "pass it with its own type, or in a struct", "a value of type %s cannot be put into an interface", from)
	case isCancel(to) && !isCancel(from):
		if lit, ok := at.(*ast.FuncLit); ok && len(lit.Body.List) == 0 {
			return f.emptyCancel(lit)
		}
		return f.unsupported("SF1202", at, "declare the variable as a func(), to which a context.CancelFunc can be assigned", "only the functions of package context can make a %s", to)
	case isCancel(from) && !isCancel(to):
		name, sig := "AsFunc", from.Underlying().(*types.Signature)
		if sig.Params().Len() > 0 {
			name = "AsCauseFunc"
		}
		return f.convert(nameOf(f.callConcurrent(name, nil, op())[0]), nil, sig, to, len(f.pending))
	}
	return nil
}

// other returns the one of two types for which is does not hold.
func other(a, b types.Type, is func(types.Type) bool) types.Type {
	if is(a) {
		return b
	}
	return a
}

// hidesField reports whether a field has no JSON form because it belongs to a stand-in, or has one as its type. An exported mutex is
// written as {}, as in Go.
func (c *compiler) hidesField(f *types.Var) bool {
	t := source.Deref(f.Type())
	if kind := source.StandIn(t); kind == "Mutex" {
		return !f.Exported() || f.Embedded()
	}
	return c.isConcurrent(f.Pkg()) || source.StandIn(t) != "" || source.IsChan(t)
}

// addConcurrentEntities adds the entity types of package concurrent that the program uses, and removes the others.
func (c *compiler) addConcurrentEntities() {
	for _, x := range [][2]string{{"sfc.Select", "abandon"}, {"sfc.lockHolder", "abandon"}, {"sfc.timer", "abandonTimer"}} {
		if c.funcs[x[0]] != nil { // the engine cleans up after it
			c.funcName(c.concurrent(x[1]).(*types.Func), nil)
			c.drain()
		}
	}
	for _, e := range c.SortedEntities() {
		if !c.isConcurrent(e.Obj.Pkg()) {
			continue
		}
		if c.names.known.At(e.Obj.Type()) == nil {
			delete(c.Entities, e.Obj)
			continue
		}
		c.prog.Entities = append(c.prog.Entities, &ir.Entity{Name: e.Name, Internal: true, Key: c.funcName(e.KeyMethod(), nil)})
		c.drain()
	}
}
