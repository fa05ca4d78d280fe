// This file lowers contexts. The context of a request is implicit in the IR, so a function whose first parameter is a context has no such parameter
// there. A context that is derived from another is a value of package concurrent. A function that gets one is lowered a second time, as its twin,
// which has the parameter. If the program has such values, func types and the methods of interfaces always have the parameter.

package lower

import (
	"go/ast"
	"go/types"
	"slices"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// twinSuffix follows the names of twins.
const twinSuffix = "[context]"

func suffixIf(twin bool) string {
	if twin {
		return twinSuffix
	}
	return ""
}

// takesContext reports whether the first parameter of a function is a context.
func takesContext(sig *types.Signature) bool {
	return sig.Params().Len() > 0 && isContext(sig.Params().At(0).Type())
}

// hasTwin reports whether func values and method sets use the twin of a function.
func (c *compiler) hasTwin(obj *types.Func) bool {
	return c.plan.Contexts && takesContext(obj.Signature())
}

// needContexts notes that the program uses a context as a value at the node n.
func (c *compiler) needContexts(n ast.Node) {
	if !c.plan.Contexts {
		c.wantsContexts = true
		c.report("SF9001", n, "", "a context is a value here") // the program is lowered again
	}
}

// callsTwin reports whether the call e of obj passes a context as a value, and notes that in p. A call without arguments is that of a forwarding
// function, which adds its own.
func (f *fn) callsTwin(p *prepared, obj *types.Func, e *ast.CallExpr) bool {
	switch {
	case !takesContext(obj.Origin().Signature()): // a type parameter is an ordinary parameter, even if it stands for a context
		p.context = true
	case len(e.Args) == 0:
		p.context = f.hasTwin(obj) && !f.implicit
	case f.isNil(e.Args[0]) && f.usesContext(obj.Origin(), map[*types.Func]bool{}):
		f.needContexts(e)
		p.context = true
	default:
		p.context = f.hasTwin(obj) && !f.isRequestContext(e.Args[0])
	}
	p.static = true
	return p.context && f.hasTwin(obj)
}

// usesContext reports whether obj may do more with its first parameter, a context, than pass it on to functions that cannot tell nil from the
// context of the request. It leaves out the functions in seen.
func (c *compiler) usesContext(obj *types.Func, seen map[*types.Func]bool) (uses bool) {
	d := c.Funcs[obj]
	if d == nil {
		return obj.Pkg().Path() != source.SfcPath && obj.Pkg().Path() != "log/slog"
	}
	if seen[obj] {
		return false
	}
	seen[obj] = true
	info, passed := d.Pkg.TypesInfo, map[ast.Node]bool{}
	isParam := func(n ast.Node) bool {
		id, ok := n.(*ast.Ident)
		return ok && info.Uses[id] == obj.Signature().Params().At(0)
	}
	for n := range ast.Preorder(d.Decl.Body) {
		if call, ok := n.(*ast.CallExpr); ok && len(call.Args) > 0 && isParam(call.Args[0]) {
			to := typeutil.StaticCallee(info, call)
			passed[call.Args[0]] = c.OutsideFunc(info, call.Fun) != nil || to != nil && takesContext(to.Origin().Signature()) && !c.usesContext(to.Origin(), seen)
		}
		uses = uses || isParam(n) && !passed[n]
	}
	return uses
}

// asksContext reports whether the program calls a method of a context. Unless contexts are values, nothing else shows that one is nil.
func (c *compiler) asksContext() bool {
	for _, p := range c.Packages {
		for _, s := range p.TypesInfo.Selections {
			if isContext(s.Recv()) && !slices.Contains(c.Outside, p.PkgPath) {
				return true
			}
		}
	}
	return false
}

// comparesContexts reports whether the program may compare two contexts: with an operator, as keys
// of a map, or in generic code. Only a comparison can distinguish context.TODO from
// context.Background.
func comparesContexts(l *source.Program) bool {
	hasContext := func(t types.Type) bool {
		return t != nil && source.FindPart(t, func(t types.Type) (found, inside bool) { return isContext(t), !source.IsPtr(t) }) != nil
	}
	compares := func(info *types.Info, n ast.Node) bool {
		switch n := n.(type) {
		case *ast.MapType:
			return hasContext(info.TypeOf(n.Key))
		case *ast.Ident:
			return slices.ContainsFunc(slices.Collect(info.Instances[n].TypeArgs.Types()), isContext)
		}
		return slices.ContainsFunc(outside.Comparisons(info, n), func(pair [2]ast.Expr) bool {
			withNil := info.Types[pair[0]].IsNil() || info.Types[pair[1]].IsNil()
			return !withNil && hasContext(info.TypeOf(pair[0]))
		})
	}
	for _, p := range l.Packages {
		if slices.Contains(l.Outside, p.PkgPath) {
			continue
		}
		for _, file := range p.Syntax {
			for n := range ast.Preorder(file) {
				if compares(p.TypesInfo, n) {
					return true
				}
			}
		}
	}
	return false
}

// warnOfDetached warns about the call e of context.WithoutCancel in a program that compares
// contexts. The result of the call does not refer to its parent. So two results can be equal if
// their parents differ only in how they are canceled.
func (f *fn) warnOfDetached(e *ast.CallExpr) {
	const text = "the program may compare contexts, and unlike in Go, results of WithoutCancel can be equal although their parents differ"
	f.diags.Add(diag.New("SF1404", f.Position(e), text).AsWarning().
		WithHelp("to tell contexts apart, give them a value with context.WithValue"))
}

// isRequestContext reports whether e is certainly the context of the request. So are context.Background(), context.TODO(), and nil for a
// callee that cannot tell the difference.
func (f *fn) isRequestContext(e ast.Expr) bool {
	if call, ok := ast.Unparen(e).(*ast.CallExpr); ok {
		obj, _ := f.staticFunc(call.Fun)
		return obj != nil && obj.Pkg().Path() == "context" && (obj.Name() == "Background" || obj.Name() == "TODO" && !f.comparesContexts())
	}
	return f.isContextVar(e) || f.isNil(e)
}

// isContextVar reports whether e is a variable that always holds the context of the request.
func (f *fn) isContextVar(e ast.Expr) bool {
	o := f.named(e)
	for g := f; g != nil && o != nil; g = g.parent {
		if v := g.vars[o]; v != nil {
			return v.ctx
		}
	}
	return false
}

// contextArg lowers the context e, which the call in the IR does not get.
func (f *fn) contextArg(e ast.Expr) {
	if !f.isRequestContext(e) {
		f.effect(&ir.Eval{X: f.value(e), At: f.at})
	}
}

// requestContext returns the context of the request as a value.
func (f *fn) requestContext(at ast.Node) operand {
	f.needContexts(at)
	t := f.typ(f.concurrent("Context").Type(), at)
	return func() ir.Expr {
		return &ir.StructLit{Type: t, Fields: []*ir.FieldTo{{Name: "valid", To: &ir.Lit{Type: ir.Basic(ir.Bool), Value: true}}}}
	}
}

// declareContext declares the variable o, which begins as the context of the request. It is only a variable of the IR if it is assigned to later.
func (f *fn) declareContext(o types.Object, name *ast.Ident, v variable) {
	assigned := false
	if f.root != nil {
		source.EachWrite(f.root, func(place ast.Expr, _ ast.Node) {
			id, ok := ast.Unparen(place).(*ast.Ident)
			assigned = assigned || ok && f.pkg.TypesInfo.Uses[id] == o
		})
	}
	if !assigned {
		v.name, v.ctx = name.Name, true
		f.vars[o] = &v
		return
	}
	f.setVar(f.declare(o, name, o.Type()), f.requestContext(name)())
}

// defineContext declares the variable l with the value r, if that is the context of the request. It reports whether it is.
func (f *fn) defineContext(l, r ast.Expr) bool {
	o := f.defines(l)
	if o == nil || !isContext(o.Type()) || !f.isRequestContext(r) || f.isNil(r) {
		return false
	}
	f.declareContext(o, l.(*ast.Ident), variable{background: !f.isContextVar(r) || f.lookup(f.named(r)).background})
	return true
}

// prepareDeadline prepares a call to the method Deadline of the request's context.
func (f *fn) prepareDeadline(p *prepared) *prepared {
	p.emit = func(_ []ir.Expr, into []string) {
		if len(into) != 2 {
			return
		}
		f.give(into[0], &ir.Request{What: "deadline"})
		f.give(into[1], &ir.Binary{Op: "ne", X: &ir.Request{What: "deadline"}, Y: &ir.Zero{Type: ir.Basic(ir.Time)}})
	}
	return p
}

// limitCall changes the prepared call p of an outside function, whose first argument is a context, so that the call ends with that context.
func (f *fn) limitCall(p *prepared) {
	emit, last := p.emit, len(p.results)-1
	p.emit = func(args []ir.Expr, into []string) {
		call := &ir.Name{Name: f.callConcurrent("BeginCall", nil, args[0])[0]}
		if last < 0 || p.results[last].Kind != ir.Error {
			emit(args[1:], into)
			f.callConcurrent("EndCall", nil, call, &ir.Nil{Type: ir.Basic(ir.Error)})
			return
		}
		err := f.temp(p.results[last])
		emit(args[1:], append(into[:last:last], err))
		f.give(into[last], &ir.Name{Name: f.callConcurrent("EndCall", nil, call, &ir.Name{Name: err})[0]})
	}
}

// prepareCancel prepares a call to a context.CancelFunc or CancelCauseFunc.
func (f *fn) prepareCancel(sig *types.Signature, e *ast.CallExpr) *prepared {
	p, name := f.newCall(sig, e), "Cancel"
	if sig.Params().Len() > 0 {
		name = "CancelCause"
	}
	if name == "CancelCause" && f.cancelsLocally(e.Fun) { // so that the points-to analysis sees no copy of the cause
		name = "CancelLocal"
	}
	p.arg(f.expr(e.Fun), f.irType(e.Fun))
	return f.prepareConcurrent(p, f.concurrent(name).(*types.Func), nil, sig, e)
}

// cancelsLocally reports whether fun is a variable that only ever holds the second result of one call of context.WithCancelCause, whose
// context stays in its process.
func (f *fn) cancelsLocally(fun ast.Expr) (local bool) {
	v, info := f.named(ast.Unparen(fun)), f.pkg.TypesInfo
	if v == nil || f.root == nil {
		return false
	}
	for n := range ast.Preorder(f.root) {
		if s, ok := n.(*ast.AssignStmt); ok && len(s.Lhs) == 2 && len(s.Rhs) == 1 {
			id, _ := s.Lhs[1].(*ast.Ident)
			if call, ok := s.Rhs[0].(*ast.CallExpr); ok && info.Defs[id] == v {
				made, _ := f.staticFunc(call.Fun)
				local = made != nil && made.FullName() == "context.WithCancelCause" && !f.plan.Chosen[call.Rparen]
			}
		}
	}
	source.EachWrite(f.root, func(place ast.Expr, _ ast.Node) {
		id, _ := ast.Unparen(place).(*ast.Ident)
		local = local && info.Uses[id] != v
	})
	return local
}

// emptyCancel lowers a function literal without statements as a context.CancelFunc: that of a context which nobody has.
func (f *fn) emptyCancel(lit *ast.FuncLit) operand {
	if _, inFunc := f.root.(*ast.FuncDecl); !inFunc || f.starting { // a package variable is constant
		return nameOf(f.callConcurrent("NoCancel", nil)[0])
	}
	name := "WithCancel"
	shared, offer := f.chosen(&ast.CallExpr{Rparen: lit.Body.Rbrace})
	if shared {
		name += "Shared"
	}
	made := f.callConcurrent(name, nil, f.requestContext(lit)())
	offer()
	return nameOf(made[1])
}
