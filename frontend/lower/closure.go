// This file lowers func values: function literals, named functions, method values and method expressions. The body of a
// literal becomes a function of its own in the IR. It also lowers literals that are called where they stand, which
// become a part of the function around them.

package lower

import (
	"fmt"
	"go/ast"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/check"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// funcLit lowers a function literal to a closure. The variables that it captures become cells, which it shares with the
// function around it.
func (f *fn) funcLit(e *ast.FuncLit) operand {
	sig := f.typeOf(e).(*types.Signature)
	inner := f.closure(e)
	inner.scope = &scope{sig: sig, labels: map[string]*ir.Block{}, backward: source.JumpsBack(e.Body)}
	inner.params(e.Type)
	inner.complete(e.Type, e.Body, func() {})
	return f.makeClosure(inner, f.irType(e))
}

// closure adds a function to the program for a closure inside f, and starts its body.
func (f *fn) closure(n ast.Node) *fn {
	out := &ir.Func{Name: f.partName(), File: f.out.File, At: f.line(n.Pos()), Entity: f.out.Entity, Self: f.out.Self}
	f.add(out)
	f.record(out, n)
	inner := newFn(f.compiler, f.pkg, out)
	inner.parent, inner.root, inner.sub, inner.cells, inner.names, inner.lits = f, f.root, f.sub, f.cells, f.names, f.lits
	inner.self, inner.entity, inner.inInit, inner.inPlace, inner.at = f.self, f.entity, f.inInit, f.inPlace, f.at
	inner.role, inner.explicit = f.role, f.plan.Contexts
	inner.start(inner.newBlock())
	return inner
}

// partName returns a name for a new function that is a part of the outermost function around f: the name of this function with a
// number, as in BuyItem$1.
func (f *fn) partName() string {
	*f.lits++
	root := f
	for root.parent != nil {
		root = root.parent
	}
	return fmt.Sprintf("%s$%d", root.out.Name, *f.lits)
}

// makeClosure returns the func value of a closure that has been lowered.
func (f *fn) makeClosure(inner *fn, t *ir.Type) operand {
	var cells []string
	for _, c := range inner.out.Captures {
		cells = append(cells, c.Name)
	}
	return func() ir.Expr {
		into := f.temp(t)
		f.do(&ir.Closure{Func: inner.out.Name, Cells: cells, Into: into, At: f.at})
		return &ir.Name{Name: into}
	}
}

// funcValue lowers a declared function that is used as a value. A library function is wrapped in a closure.
func (f *fn) funcValue(e ast.Expr) operand {
	obj, targs := f.staticFunc(e)
	if obj == nil {
		return f.unsupported("SF1511", e, "use a function literal that does the same", "this func value is not supported")
	}
	sig := f.typeOf(e).Underlying().(*types.Signature)
	if f.Policy(obj) != nil {
		return f.outsideValue(obj, targs, sig, e)
	}
	if f.Package[obj.Pkg()] != nil || f.fromSource(obj, targs, e) {
		name := f.declaredFunc(obj, targs, e, f.hasTwin(obj))
		return func() ir.Expr { return &ir.FuncVal{Func: name} }
	}
	t := f.irType(e)
	if library.StandIn(library.NameOf(obj)) != "" || f.hasTwin(obj) {
		return f.unsupported("SF1511", e, "call it in a function literal", "%s can only be called, and not be used as a value", exprText(e))
	}
	inner := f.closure(e)
	name := f.extern(obj, targs, sig, nil, e)
	inner.forward(t, nil, func(args []ir.Expr, into []string) {
		inner.do(&ir.CallExtern{Extern: name, Args: args, Into: into, At: f.line(e.Pos())})
	})
	return f.makeClosure(inner, t)
}

// forward builds the body of a function of type t that passes its parameters on to another function, and returns the same
// results. emit emits the call to the other function. names are the names of the parameters; forward makes up those that
// are missing.
func (f *fn) forward(t *ir.Type, names []string, emit func(args []ir.Expr, into []string)) {
	f.out.Variadic = t.Variadic
	var args []ir.Expr
	for i, p := range t.Params {
		name := ""
		if i < len(names) {
			name = names[i]
		}
		if name == "" || name == "_" {
			name = f.unique(fmt.Sprintf("a%d", i+1))
		}
		f.out.Params = append(f.out.Params, &ir.Local{Name: name, Type: p})
		args = append(args, &ir.Name{Name: name})
	}
	var into []string
	var values []ir.Expr
	for _, r := range t.Results {
		f.out.Results = append(f.out.Results, &ir.Local{Name: "_", Type: r})
		into = append(into, f.temp(r))
		values = append(values, &ir.Name{Name: into[len(into)-1]})
	}
	emit(args, into)
	f.forwards[f.out] = true
	f.end(&ir.Return{Values: values, At: f.out.At})
	f.tidy()
}

// methodValue lowers the method value x.M and the method expression T.M.
func (f *fn) methodValue(e *ast.SelectorExpr, s *selection) operand {
	t := f.irType(e)
	m := s.obj.(*types.Func)
	sig := f.typeOf(e).Underlying().(*types.Signature)
	if f.draftBase(e.X) != nil {
		return f.unsupported("SF1117", e, "call it in a function literal: `func() { x.M() }`", "a method value of %s is not possible here", exprText(e.X))
	}
	if s.kind == types.MethodExpr {
		return f.methodExpr(e, s, t, sig)
	}
	inner := f.closure(e)
	if f.isSelf(e.X) {
		inner.forwardCall(t, nil, func() *prepared {
			return inner.prepareMethod(e, s, plainSig(sig), &ast.CallExpr{Fun: e})
		})
		return f.makeClosure(inner, t)
	}
	return f.boundMethod(e, s, m, t, sig, inner)
}

// boundMethod lowers the method value x.M, unless x is the receiver of the entity method around it. Go evaluates x where
// the method value stands, and not when the func value is called. So x is saved in a cell that the func value captures.
func (f *fn) boundMethod(e *ast.SelectorExpr, s *selection, m *types.Func, t *ir.Type, sig *types.Signature, inner *fn) operand {
	recv, rt := f.boundReceiver(e, s, m)
	it := f.typ(rt, e)
	cell := f.local("bound", it, true)
	inner.out.Captures = append(inner.out.Captures, &ir.Local{Name: cell.name, Type: it, Cell: true})
	inner.forwardCall(t, nil, func() *prepared {
		return inner.prepareOn(inner.newCall(sig, e), nameOf(cell.name), rt, s.path[len(s.path)-1:], m, plainSig(sig), &ast.CallExpr{Fun: e})
	})
	made := f.makeClosure(inner, t)
	return func() ir.Expr {
		x := recv()
		f.do(&ir.NewCell{Local: cell.name, To: x, At: f.at})
		if types.IsInterface(rt) && !isContext(rt) {
			f.nilCheck(cell.name)
		}
		return made()
	}
}

// boundReceiver lowers the receiver of the method value e, and returns it with its type.
func (f *fn) boundReceiver(e *ast.SelectorExpr, s *selection, m *types.Func) (operand, types.Type) {
	if check.IsLockMethod(m) && f.lockCall(m, e).isDurable() {
		return f.durableLock(f.lockCall(m, e)), m.Signature().Recv().Type()
	}
	pointer := source.IsPtr(m.Signature().Recv().Type())
	if pointer && !s.indirect {
		f.addressed(e.X)
	}
	recv, rt := f.promoting(f.base(e.X), s.recv, s.path, m, e)
	if f.RefTo(rt) == nil && !types.IsInterface(rt) {
		recv, rt = f.receiverArg(recv, rt, pointer, e)
		recv = f.receiverHere(recv, e)
	}
	return recv, rt
}

// nilCheck emits a check that panics if the variable called name is nil. Go panics, for example, when it evaluates the method value x.M
// and x is a nil interface.
func (f *fn) nilCheck(name string) {
	f.when(&ir.IsNil{X: &ir.Name{Name: name}}, func() {
		f.do(&ir.Eval{X: &ir.Deref{X: &ir.Nil{Type: ir.PtrType(ir.Basic(ir.Int))}}, At: f.at})
	})
}

// plainSig returns sig without its parameters. It is used for calls whose arguments are added later, by forward.
func plainSig(sig *types.Signature) *types.Signature {
	return types.NewSignatureType(nil, nil, nil, nil, sig.Results(), false)
}

// forwardCall builds the body of a function of type t. The body makes the call that prepare returns, and passes the
// parameters of the function as its last arguments. names are the names of the parameters, as for forward.
func (f *fn) forwardCall(t *ir.Type, names []string, prepare func() *prepared) {
	p := prepare()
	f.forward(t, names, func(args []ir.Expr, into []string) {
		all := built(p.args)
		f.flush()
		p.emit(append(all, args...), into)
	})
}

// methodExpr lowers the method expression T.M: a function whose first parameter is the receiver.
func (f *fn) methodExpr(e *ast.SelectorExpr, s *selection, t *ir.Type, sig *types.Signature) operand {
	inner := f.closure(e)
	inner.forward(t, nil, func(args []ir.Expr, into []string) {
		x := func() ir.Expr { return args[0] }
		p := inner.prepareOn(inner.newCall(sig, e), x, s.recv, s.path, s.obj.(*types.Func), plainSig(sig), &ast.CallExpr{Fun: e})
		first := p.args[0]()
		inner.flush()
		p.emit(append([]ir.Expr{first}, args[1:]...), into)
	})
	return f.makeClosure(inner, t)
}

// prepareLiteral prepares a call to a function literal where it stands, as in func() { … }(). The literal becomes a part of
// this function.
func (f *fn) prepareLiteral(lit *ast.FuncLit, e *ast.CallExpr) *prepared {
	sig := f.typeOf(lit).(*types.Signature)
	p := f.newCall(sig, e)
	p.context = f.plan.Contexts
	f.args(p, sig, e, true)
	p.emit = func(args []ir.Expr, into []string) { f.inline(lit.Type, lit.Body, sig, args, into, p.deferred) }
	return p
}

// inline lowers a body as a part of the function f. args are the arguments of the call, and into has the names of the
// variables that get the results. A return in the body becomes a jump to its end. deferred is set for the body of a
// deferred call. Only there can recover return a panic.
func (f *fn) inline(typ *ast.FuncType, body *ast.BlockStmt, sig *types.Signature, args []ir.Expr, into []string, deferred bool) {
	outer, loops := f.scope, f.loops
	f.loops = nil
	f.scope = &scope{outer: outer, sig: f.sub.signature(sig), exit: f.newBlock(), deferred: deferred, labels: map[string]*ir.Block{}, backward: source.JumpsBack(body)}
	i := 0
	for _, field := range typ.Params.List {
		for _, name := range field.Names {
			obj := f.pkg.TypesInfo.Defs[name]
			if i == 0 && len(args) < sig.Params().Len() { // the context
				if obj != nil {
					f.declareContext(obj, name, variable{})
				}
				args = append([]ir.Expr{nil}, args...)
			} else {
				v := f.declare(obj, name, f.scope.sig.Params().At(i).Type())
				f.setVar(v, args[i])
			}
			i++
		}
	}
	f.results(typ)
	f.resultVars(typ)
	f.prepareDefers(body)
	f.block(body.List)
	if f.cur != nil {
		f.leave()
	}
	f.chain()
	scope := f.scope
	f.scope, f.loops = outer, loops
	if scope.defers == nil { // else chain has started the exit
		f.start(scope.exit)
	}
	for i, name := range into {
		f.give(name, &ir.Name{Name: scope.results[i].name})
	}
}
