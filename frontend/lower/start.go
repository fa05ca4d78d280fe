// This file lowers the statements that start processes: go f(x) and time.AfterFunc(d, f). A process runs one function of the
// program. That is the called function itself if it can run as it is:
//
//	go pay(o, cents)                     // pay(o, cents)
//	go func() { o.expire(now) }()        // o.expire(now)
//
// Otherwise, it is a new function. Its parameters are the operands of the call, or the variables that a literal uses.

package lower

import (
	"fmt"
	"go/ast"
	"go/types"
	"slices"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/check"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/ir"
)

// started lowers the operands of a process that makes the given call, and returns the instruction that starts it. after is the time until then; nil
// means that the process begins as soon as the request has committed. started returns nil if the call is refused.
func (f *fn) started(call *ast.CallExpr, after operand) *ir.Start {
	start := &ir.Start{Copy: f.Accepts(call), At: f.at}
	sig, ok := f.typeOf(call.Fun).Underlying().(*types.Signature)
	if !ok {
		f.report("SF1511", call, "pass the function that is to run", "nil is no function")
		return nil
	}
	fun := ast.Unparen(call.Fun)
	if lit := source.StartedLiteral(f.pkg.TypesInfo, f.root, fun); lit != nil {
		fun = lit
	}
	if lit, ok := fun.(*ast.FuncLit); ok {
		f.startLiteral(start, lit, sig, call)
	} else if m, own := f.ownMethod(fun, call); m != nil && !f.checker.Waits(m) {
		targs := f.methodArgs(own)
		sig := f.instanceOf(m, targs)
		p := f.newCall(sig, own)
		twin := f.callsTwin(p, m, own)
		f.args(p, sig, own, true)
		start.Func, start.On, start.Args = f.methodOrTwin(f.entity, m, targs, call, twin), &ir.Name{Name: f.out.Self}, built(p.args)
		f.startedResults[start] = len(p.results)
	} else {
		f.startCall(start, sig, call)
	}
	if after != nil {
		start.After = after()
	}
	if start.Func == "" {
		return nil
	}
	return start
}

// copiesArguments reports whether the arguments of start can be copied. If not, it refuses the call.
func (f *fn) copiesArguments(start *ir.Start, call *ast.CallExpr) bool {
	for _, x := range start.Args {
		if t := f.exprType(x); ir.FindType(f.view(), t, true, func(t *ir.Type) bool { return t.Kind == ir.FuncKind }) != nil {
			what := "one of them is a function or contains one"
			if n, ok := x.(*ir.Name); ok {
				what = n.Name + " is a function or contains one"
			}
			f.report("SF1603", call, "start a function literal, and make the function inside of it: `go func() { f := …; run(f) }()`", "a process gets copies of its arguments and variables, and %s, which cannot be copied", what)
			return false
		}
	}
	return true
}

// ownMethod returns the method that fun names if it is a method of the entity whose method is being lowered, and call calls it on
// the receiver. It also returns call without the receiver among its arguments. Otherwise, it returns nil.
func (f *fn) ownMethod(fun ast.Expr, call *ast.CallExpr) (*types.Func, *ast.CallExpr) {
	sel, ok := fun.(*ast.SelectorExpr)
	if !ok {
		return nil, nil
	}
	switch s := f.selection(sel); {
	case s == nil || s.kind == types.FieldVal || !f.onItself(s):
	case s.kind == types.MethodVal && f.isSelf(sel.X):
		return s.obj.(*types.Func), call
	case s.kind == types.MethodExpr && !types.IsInterface(s.recv) && f.isSelf(call.Args[0]):
		rest := *call
		rest.Args = call.Args[1:]
		return s.obj.(*types.Func), &rest
	}
	return nil, nil
}

// onItself reports whether the method that s selects works on the memory of the value that it is selected from: it is not promoted,
// or it has a pointer to an embedded struct as its receiver.
func (f *fn) onItself(s *selection) bool {
	if len(s.path) == 1 {
		return true
	}
	t := source.Deref(s.recv)
	for _, i := range s.path[:len(s.path)-1] {
		fields, ok := t.Underlying().(*types.Struct)
		if !ok {
			return false
		}
		t = fields.Field(i).Type()
	}
	return !source.IsPtr(t) && source.IsPtr(s.obj.(*types.Func).Signature().Recv().Type())
}

// startLiteral completes the start of a process that runs a function literal.
func (f *fn) startLiteral(start *ir.Start, lit *ast.FuncLit, sig *types.Signature, call *ast.CallExpr) {
	p := f.newCall(sig, call)
	p.context = f.plan.Contexts
	f.args(p, sig, call, true)
	m := f.apart(f.partName(), lit, f.sub.signature(sig))
	f.record(m.out, lit)
	m.role, m.explicit = check.InProcesses, p.context
	m.scope.backward = source.JumpsBack(lit.Body)
	vars := f.passVars(m, lit, true)
	m.params(lit.Type)
	m.complete(lit.Type, lit.Body, func() {})
	f.startBody(start, m, append(vars, built(p.args)...), !f.dropsError(lit))
}

// dropsError reports whether lit calls a function that returns an error. A process that runs this function itself would fail with the error.
func (f *fn) dropsError(lit *ast.FuncLit) (found bool) {
	ast.Inspect(lit.Body, func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok && !found {
			t := f.typeOf(call)
			if all, ok := t.(*types.Tuple); ok && all.Len() > 0 {
				t = all.At(all.Len() - 1).Type()
			}
			found = t != nil && types.Identical(t, types.Universe.Lookup("error").Type())
		}
		return !found
	})
	return found
}

// startCall completes the start of a process that makes the given call. The operands of the call are evaluated here.
func (f *fn) startCall(start *ir.Start, sig *types.Signature, call *ast.CallExpr) {
	f.detached = ast.Unparen(call.Fun)
	p := f.prepare(call)
	if p.elsewhere {
		f.report("SF1112", call, "write a function literal that makes the call: `go func() { … }()`", "%s is a part of another entity: its address cannot be kept", exprText(call.Fun.(*ast.SelectorExpr).X))
		return
	}
	args := built(p.args)
	f.flush()
	if p.face { // Go looks the method up here
		x := f.saved(args[0], p.types[0])
		f.nilCheck(x)
		args[0] = &ir.Name{Name: x}
	}
	m := f.apart(f.partName(), call, sig)
	var params []ir.Expr
	for i, t := range p.types {
		l := &ir.Local{Name: m.unique(fmt.Sprintf("_%d", i+1)), Type: t}
		m.out.Params = append(m.out.Params, l)
		params = append(params, &ir.Name{Name: l.Name})
	}
	into, end := drops(len(p.results)), &ir.Return{At: f.at}
	if f.returnsError(call) {
		failure := m.temp(ir.Basic(ir.Error))
		into[len(into)-1], end.Values = failure, []ir.Expr{&ir.Name{Name: failure}}
		m.out.Results = []*ir.Local{{Name: "_", Type: ir.Basic(ir.Error)}}
	}
	f.emitIn(m, func() { p.emit(params, into) })
	m.end(end)
	m.tidy()
	f.startBody(start, m, args, true)
}

// returnsError reports whether a call that is started returns an error, which may fail the process. Those of the library are dropped.
func (f *fn) returnsError(call *ast.CallExpr) bool {
	sig, ok := f.typeOf(call.Fun).Underlying().(*types.Signature)
	if !ok || sig.Results().Len() == 0 || !types.Identical(sig.Results().At(sig.Results().Len()-1).Type(), types.Universe.Lookup("error").Type()) {
		return false
	}
	fn, ok := typeutil.Callee(f.pkg.TypesInfo, call).(*types.Func)
	return !ok || f.Package[fn.Pkg()] != nil
}

// failOnError changes start to run a function that makes its call, and panics if that returns an error. [ir.CheckedCall] must recognize
// that function, so that the runner can drop the error of a goroutine.
func (f *fn) failOnError(start *ir.Start, call *ast.CallExpr) {
	m := f.apart(f.partName(), call, types.NewSignatureType(nil, nil, nil, nil, nil, false))
	operands := present(append([]ir.Expr{start.On}, start.Args...)...)
	var params []ir.Expr
	for i, x := range operands {
		l := &ir.Local{Name: m.unique(fmt.Sprintf("_%d", i+1)), Type: f.exprType(x)}
		m.out.Params, params = append(m.out.Params, l), append(params, &ir.Name{Name: l.Name})
	}
	failure := &ir.Name{Name: m.temp(ir.Basic(ir.Error))}
	into := append(drops(f.startedResults[start]-1), failure.Name)
	if m.node = f.node; start.On == nil {
		m.do(&ir.Call{Func: start.Func, Args: params, Into: into, At: f.at})
	} else {
		m.split(func(then string) ir.Term {
			return &ir.Invoke{Method: start.Func, On: params[0], Args: params[1:], Into: into, Then: then, Copy: start.Copy, At: f.at}
		})
	}
	m.when(&ir.IsNil{X: failure}, func() { m.end(&ir.Return{At: f.at}) })
	m.end(&ir.Panic{X: &ir.Convert{X: failure, To: ir.Basic(ir.Any)}, At: f.at})
	m.tidy()
	f.add(m.out)
	start.Func, start.On, start.Args, f.startedResults[start] = m.out.Name, nil, operands, 0
}

// startBody completes the start of a process that runs m with the given arguments. If m does nothing but call a function with its own
// parameters and with constants, and direct is set, the process runs that function instead, and m is not added to the program.
func (f *fn) startBody(start *ir.Start, m *fn, args []ir.Expr, direct bool) {
	m.out.Variadic = false // args has a list for the variadic parameter
	name, on, passed, results := soleCall(m.out)
	for step := range m.out.Steps() {
		direct = direct && len(f.written[step]) == 0 // only a call has the labels to check these writes against
	}
	if name == "" || !direct {
		f.add(m.out)
		start.Func, start.Args, f.startedResults[start] = m.out.Name, args, len(m.out.Results)
		return
	}
	*f.lits--
	for _, x := range m.out.Constants {
		if !slices.Contains(f.out.Constants, x) {
			f.out.Constants = append(f.out.Constants, x)
		}
	}
	argument := func(x ir.Expr) ir.Expr {
		if n, ok := x.(*ir.Name); ok {
			return args[slices.IndexFunc(m.out.Params, func(p *ir.Local) bool { return p.Name == n.Name })]
		}
		return x
	}
	start.Func, f.startedResults[start] = name, results
	if on != nil {
		start.On = argument(on)
	}
	for _, x := range passed {
		start.Args = append(start.Args, argument(x))
	}
}

// soleCall returns the function that f calls if f does nothing else, and passes on each of its parameters once, and constants. on is the
// reference for a method of an entity type, and nil for other functions.
func soleCall(f *ir.Func) (name string, on ir.Expr, args []ir.Expr, results int) {
	returns := false // otherwise its jumps are a loop
	for step := range f.Steps() {
		switch s := step.(type) {
		case *ir.Return:
			returns = true
		case *ir.Jump:
			continue
		case *ir.Call:
			if name != "" || s.On != nil {
				return "", nil, nil, 0
			}
			name, args, results = s.Func, s.Args, len(s.Into)
		case *ir.Invoke:
			if name != "" {
				return "", nil, nil, 0
			}
			name, on, args, results = s.Method, s.On, s.Args, len(s.Into)
		default:
			return "", nil, nil, 0
		}
	}
	used := map[string]bool{}
	for _, x := range append([]ir.Expr{on}, args...) {
		n, ok := x.(*ir.Name)
		_, isConstant := x.(*ir.Lit)
		if ok && !used[n.Name] {
			used[n.Name] = true
		} else if x != nil && !isConstant {
			return "", nil, nil, 0
		}
	}
	if !returns || len(used) != len(f.Params) {
		return "", nil, nil, 0
	}
	return name, on, args, results
}
