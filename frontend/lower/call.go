// This file prepares and makes calls: of functions, literals and func values.

package lower

import (
	"go/ast"
	"go/types"

	"github.com/stateful-entities/sfc/frontend/internal/generic"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// A prepared is a call whose callee is known and whose operands are lowered, but which has not been emitted. An ordinary
// call is emitted at once. A deferred call is emitted later; until then, its operands are saved.
type prepared struct {
	args    []operand  // the receiver or the func value comes first, if there is one
	types   []*ir.Type // of args
	results []*ir.Type
	emit    func(args []ir.Expr, into []string) // emits the call; into names the variables for its results
	recover bool                                // the callee may call recover
	context bool                                // a context that is the first argument is passed as a value; see context.go
	static  bool                                // the callee is a declared function or method
	face    bool                                // the receiver is an interface value, which must not be nil
	method  *ast.SelectorExpr                   // the method of that interface value, if the call names it
	names   *namedArgs                          // arguments that are replaced by the names of their types

	deferred bool // recover returns the panic of the function around a literal that is called; see inline

	elsewhere bool        // the receiver is a place in another entity; see callElsewhere
	invokes   *types.Func // the method of another entity that is invoked, or nil
}

func (p *prepared) arg(op operand, t *ir.Type) {
	p.args = append(p.args, op)
	p.types = append(p.types, t)
}

// callValue lowers a call or conversion with exactly one result.
func (f *fn) callValue(e *ast.CallExpr) operand {
	if f.pkg.TypesInfo.Types[e.Fun].IsType() {
		return f.conversionTo(e.Args[0], f.typeOf(e))
	}
	if b := f.builtinName(e); b != "" {
		if op, ok := f.builtinValue(b, e); ok {
			return op
		}
	}
	if source.IsAfterFunc(f.pkg.TypesInfo, e) {
		return f.afterFunc(e, true)
	}
	if op, ok := f.intrinsic(e); ok {
		return op
	}
	p := f.prepare(e)
	if len(p.results) != 1 {
		internal("call of %s gives %d values, not one", exprText(e.Fun), len(p.results))
	}
	names := f.run(p, nil)
	return nameOf(names[0])
}

// callMulti lowers a call with any number of results. It returns the names and types of the variables that hold them.
func (f *fn) callMulti(e *ast.CallExpr) ([]string, []types.Type) {
	defer f.within(e)()
	p := f.prepare(e)
	names := f.run(p, nil)
	var list []types.Type
	switch t := f.typeOf(e).(type) {
	case *types.Tuple:
		for v := range t.Variables() {
			list = append(list, v.Type())
		}
	default:
		if len(names) == 1 {
			list = append(list, t)
		}
	}
	return names, list
}

// callStmt lowers a call whose results are discarded.
func (f *fn) callStmt(e *ast.CallExpr) {
	if f.builtinName(e) == "delete" && f.deleteElsewhere(e) {
		return
	}
	if source.IsAfterFunc(f.pkg.TypesInfo, e) {
		f.afterFunc(e, false)
		return
	}
	if op, ok := f.intrinsic(e); ok {
		f.do(&ir.Eval{X: op(), At: f.at})
		return
	}
	p := f.prepare(e)
	f.run(p, drops(len(p.results)))
}

// run emits the prepared call p and returns the names of the variables that get the results. These are the variables in
// into or, if that is nil, new temporaries.
func (f *fn) run(p *prepared, into []string) []string {
	args := built(p.args)
	f.flush()
	if into == nil {
		for _, t := range p.results {
			into = append(into, f.temp(t))
		}
	}
	if p.method != nil {
		f.checkDirect(p.method, args[0])
	}
	p.emit(args, into)
	return into
}

// builtinName returns the name of the builtin function that e calls, or "".
func (f *fn) builtinName(e *ast.CallExpr) string { return source.Builtin(f.pkg.TypesInfo, e) }

// staticFunc returns the function that e names, with its type arguments. It returns nil for methods and func values.
func (f *fn) staticFunc(e ast.Expr) (*types.Func, []types.Type) {
	var id *ast.Ident
	switch e := ast.Unparen(e).(type) {
	case *ast.Ident:
		id = e
	case *ast.SelectorExpr:
		if f.pkg.TypesInfo.Selections[e] != nil {
			return nil, nil
		}
		id = e.Sel
	case *ast.IndexExpr:
		return f.staticFunc(e.X)
	case *ast.IndexListExpr:
		return f.staticFunc(e.X)
	default:
		return nil, nil
	}
	obj, ok := f.pkg.TypesInfo.Uses[id].(*types.Func)
	if !ok {
		return nil, nil
	}
	return obj, f.typeArgs(id)
}

// typeArgs returns the type arguments of the generic function or method that id names, or nil.
func (f *fn) typeArgs(id *ast.Ident) (targs []types.Type) {
	for a := range f.pkg.TypesInfo.Instances[id].TypeArgs.Types() {
		targs = append(targs, f.sub.apply(a))
	}
	return targs
}

// methodArgs returns the type arguments of the method that a call or selector uses, without those
// of its receiver.
func (f *fn) methodArgs(use ast.Node) []types.Type {
	if call, ok := use.(*ast.CallExpr); ok {
		use = ast.Unparen(call.Fun)
	}
	if sel, ok := use.(*ast.SelectorExpr); ok {
		return f.typeArgs(sel.Sel)
	}
	return f.promotedArgs
}

// prepare resolves the callee of e and lowers its operands.
func (f *fn) prepare(e *ast.CallExpr) *prepared {
	if b := f.builtinName(e); b != "" {
		return f.prepareBuiltin(b, e)
	}
	fun := ast.Unparen(e.Fun)
	if lit, ok := fun.(*ast.FuncLit); ok {
		return f.prepareLiteral(lit, e)
	}
	sig := f.typeOf(e.Fun).Underlying().(*types.Signature)
	if o := f.outsideFunc(fun); o != nil {
		return f.prepareOutside(o, sig, e)
	}
	if obj, targs := f.staticFunc(fun); obj != nil {
		if obj.Pkg().Path() == source.SfcPath {
			return f.prepareSfc(obj.Name(), targs, e)
		}
		if f.isInConcurrent(obj, "nextPage") {
			return f.preparePage(sig, e)
		}
		if p := f.prepareStandIn(obj, sig, e); p != nil {
			return p
		}
		ours := f.Package[obj.Pkg()] != nil || f.fromSource(obj, targs, e)
		return f.prepareStatic(f.newCall(sig, e), obj, targs, ours, sig, nil, e)
	}
	if sel, ok := fun.(*ast.SelectorExpr); ok {
		if s := f.selection(sel); s != nil && s.kind == types.MethodVal {
			return f.prepareMethod(sel, s, sig, e)
		} else if s != nil && s.kind == types.MethodExpr {
			if _, several := f.typeOf(e.Args[0]).(*types.Tuple); !several {
				return f.prepareMethodExpr(sel, s, sig, e)
			}
		}
	}
	return f.prepareValue(e)
}

// prepareValue prepares a call to a func value.
func (f *fn) prepareValue(e *ast.CallExpr) *prepared {
	sig := f.typeOf(e.Fun).Underlying().(*types.Signature)
	if source.StandIn(f.typeOf(e.Fun)) == "CancelFunc" {
		return f.prepareCancel(sig, e)
	}
	p := f.newCall(sig, e)
	p.recover, p.context = true, f.plan.Contexts
	fn := f.expr(e.Fun)
	p.arg(fn, f.irType(e.Fun))
	f.args(p, sig, e, true)
	p.emit = func(args []ir.Expr, into []string) {
		f.do(&ir.CallFunc{Fn: args[0], Args: args[1:], Into: into, At: f.at})
	}
	return p
}

// newCall returns a prepared call that has the result types of sig, but no operands yet.
func (f *fn) newCall(sig *types.Signature, e ast.Node) *prepared {
	p := &prepared{}
	for v := range sig.Results().Variables() {
		p.results = append(p.results, f.typ(v.Type(), e))
	}
	return p
}

// prepareStatic prepares a call to the declared function or method obj. ours is set if it belongs to the program, or is compiled
// like this. The receiver of a method is an argument of p already, and recv is its type; it is nil for functions.
func (f *fn) prepareStatic(p *prepared, obj *types.Func, targs []types.Type, ours bool, sig *types.Signature, recv types.Type, e *ast.CallExpr) *prepared {
	if !ours {
		p.names = f.namedArgs(obj, sig, e)
		for i, v := range variables(sig.Results()) {
			p.results[i] = f.libraryType(v.Type(), e)
		}
		f.args(p, sig, e, false)
		if len(targs) == 0 || generic.IsMethod(obj) {
			// Take the signature from obj, because sig has no parameters if forward supplies the arguments.
			sig = f.instanceOf(obj, targs)
		}
		name := f.extern(obj, targs, sig, recv, e)
		p.emit = func(args []ir.Expr, into []string) {
			f.do(&ir.CallExtern{Extern: name, Args: args, Into: into, At: f.at})
		}
		return p
	}
	if f.prepareInPlace(p, obj, targs, sig, e) {
		return p
	}
	obj, targs, sig = f.replaced(obj, targs, sig, e)
	twin := f.callsTwin(p, obj, e)
	f.args(p, sig, e, true)
	name := f.declaredFunc(obj, targs, e, twin)
	p.emit = func(args []ir.Expr, into []string) {
		f.do(&ir.Call{Func: name, Args: args, Into: into, At: f.at})
	}
	p.recover = f.recovers(obj)
	return p
}
