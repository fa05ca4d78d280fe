// This file finds the functions that wait, and makes the others requests when a process that waits calls them.

package plain

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
	"golang.org/x/tools/go/types/typeutil"
)

// waiting describes the functions of a module, to find those that wait: they have an operation that blocks, or call a function that
// does. A function is either the full name of a declared one or a literal. A literal that is called where it stands is a part of the
// function around it.
type waiting struct {
	calls  map[any][]call              // the calls in each function
	held   map[types.Object][]ast.Expr // the literals and named functions that variables are set to
	owner  map[types.Object]any        // the functions that declare these variables
	loose  map[types.Object]bool       // variables that may hold other functions, too
	values []value                     // the functions that are used as values
	begun  map[ast.Expr]bool           // functions that processes call
	parts  map[*ast.FuncLit]bool       // literals that are called where they stand
	waits  map[any]bool                // the functions that wait
	never  map[any]bool                // those that do not, according to the compiler
	some   map[any]bool                // those that do in some calls, according to the compiler
	near   map[string]bool             // import paths of the packages whose functions these may call

	home      map[any]*packages.Package // of each function
	blocking  map[any]blocking          // the strongest operation in each function
	names     map[any][]any             // the functions and literals that each function calls or uses as values, without starting them
	methods   map[any]bool              // the methods of entities
	exported  []any                     // the functions that clients can request as transactions
	called    map[any]bool              // those with the directive //sfc:process
	inProcess map[any]bool              // the methods of entities that are no transactions, because they wait and only processes call them
}

// A call is the function of a call, as it stands in a file. For a defer statement in a loop, fun is nil: the compiler keeps the deferred
// calls in a list of functions without parameters.
type call struct {
	*rewriter
	fun ast.Expr
}

// A value is a function that is used as a value, in the package pkg.
type value struct {
	fn  any
	sig *types.Signature
	pkg *packages.Package
}

// findWaiting finds the functions that wait.
func (s *source) findWaiting() {
	s.waiting = waiting{
		calls: map[any][]call{}, held: map[types.Object][]ast.Expr{}, owner: map[types.Object]any{}, loose: map[types.Object]bool{},
		begun: map[ast.Expr]bool{}, parts: map[*ast.FuncLit]bool{}, waits: map[any]bool{}, near: map[string]bool{},
		home: map[any]*packages.Package{}, blocking: map[any]blocking{}, names: map[any][]any{}, methods: map[any]bool{}, inProcess: map[any]bool{},
		called: map[any]bool{}, never: map[any]bool{}, some: map[any]bool{},
	}
	for _, p := range s.all {
		for _, f := range p.Syntax {
			if !strings.HasSuffix(p.Fset.Position(f.FileStart).Filename, "_test.go") {
				(&rewriter{source: s, pkg: p}).findCalls(f, nil)
			}
		}
	}
	for known := -1; known < len(s.waits); {
		known = len(s.waits)
		for m := range s.methods {
			if s.waits[m] && s.namesWaiting(m, map[any]bool{}) {
				s.blocking[m] = always
			}
		}
		s.findBlocking()
		for fn, calls := range s.calls {
			if !s.never[fn] && slices.ContainsFunc(calls, func(c call) bool { return c.mayWait(c.fun) }) {
				s.waits[fn] = true
			}
		}
	}
	for fn := range s.waits {
		for _, path := range s.program(s.home[fn]) {
			s.near[path] = true
		}
	}
}

// namesWaiting reports whether fn, or a function that it names directly or indirectly, has an operation that always waits.
func (s *source) namesWaiting(fn any, seen map[any]bool) bool {
	seen[fn] = true
	return s.blocking[fn] == always || slices.ContainsFunc(s.names[fn], func(to any) bool { return !seen[to] && s.namesWaiting(to, seen) })
}

// findBlocking finds the methods that run in processes, and the functions that wait in an operation of their own.
func (s *source) findBlocking() {
	for changed := true; changed; {
		changed = false
		for fn, calls := range s.calls {
			if s.blocking[fn] != always && slices.ContainsFunc(calls, func(c call) bool { return c.fun != nil && s.blocking[c.fullName(c.fun)] == always }) {
				s.blocking[fn], changed = always, true
			}
		}
	}
	requested := map[any]bool{}
	var spread func(fn any)
	spread = func(fn any) {
		if !requested[fn] {
			requested[fn] = true
			for _, to := range s.names[fn] {
				spread(to)
			}
		}
	}
	for _, fn := range s.exported {
		spread(fn)
	}
	for m := range s.methods {
		s.inProcess[m] = s.some[m] || !requested[m] && s.blocking[m] >= onParameter
	}
	for m := range s.methods {
		if !s.inProcess[m] {
			spread(m)
		}
	}
	for fn, b := range s.blocking {
		if b == always || b != never && !requested[fn] {
			s.waits[fn] = true
		}
	}
}

// findCalls finds the calls in n, which is a part of the function in, and the functions that are used as values.
func (r *rewriter) findCalls(n ast.Node, in any) {
	named := map[*ast.Ident]bool{} // those that are called, or belong to a selector
	cases := map[ast.Node]bool{}   // the operations in selects
	r.home[in] = r.pkg
	patterns, decided := r.stacks[r.pkg.Fset.Position(n.End())]
	r.never[in] = decided && patterns == nil
	if patterns != nil && in != nil {
		r.some[in], r.waits[in] = true, true
	}
	ast.Inspect(n, func(n ast.Node) bool {
		if f := r.started(n); f != nil {
			r.begun[ast.Unparen(f)] = true
		}
		if !cases[n] {
			r.blocking[in] = max(r.blocking[in], r.blocks(n))
		}
		switch n := n.(type) {
		case *ast.CommClause:
			if n.Comm != nil {
				cases[n.Comm], cases[received(n.Comm)] = true, true
			}
		case *ast.FuncDecl:
			if hasDirective(n, "outside") {
				name := r.pkg.TypesInfo.Defs[n.Name].(*types.Func).FullName()
				r.home[name], r.blocking[name] = r.pkg, always
			} else if n.Body != nil && !hasDirective(n, "pure") {
				fn := r.pkg.TypesInfo.Defs[n.Name].(*types.Func)
				how := r.wraps(r.pkg, n)
				if how == method {
					r.methods[fn.FullName()] = true
				}
				if isCalled(n) {
					r.called[fn.FullName()], r.starts = true, true
				} else if how != notWrapped && fn.Exported() {
					r.exported = append(r.exported, fn.FullName())
				}
				r.findCalls(n.Body, fn.FullName())
			}
			return false
		case *ast.FuncLit:
			if r.parts[n] {
				return true
			}
			if !r.begun[n] {
				r.use(n, n)
				r.names[in] = append(r.names[in], n)
			}
			r.findCalls(n.Body, n)
			return false
		case *ast.CallExpr:
			if fun := ast.Unparen(n.Fun); !r.begun[fun] { // otherwise a process makes the call
				r.calls[in] = append(r.calls[in], call{r, fun})
				if lit, ok := fun.(*ast.FuncLit); ok {
					r.parts[lit] = true
				}
				named[name(fun)] = true
				if r.fullName(fun) == "(*sync.Once).Do" {
					r.calls[in] = append(r.calls[in], call{r, n.Args[len(n.Args)-1]})
				}
			}
		case *ast.ForStmt, *ast.RangeStmt:
			r.deferred(n, in)
		case *ast.UnaryExpr:
			if n.Op == token.AND {
				r.loosen(n.X)
			}
		case *ast.AssignStmt:
			for i, x := range n.Lhs {
				if len(n.Lhs) == 1 {
					r.hold(x, n.Rhs[i], in)
				} else {
					r.loosen(x)
				}
			}
		case *ast.ValueSpec:
			for i, x := range n.Names {
				if len(n.Names) == 1 && len(n.Values) == 1 {
					r.hold(x, n.Values[i], in)
				} else {
					r.loosen(x)
				}
			}
		case *ast.SelectorExpr:
			if fn, ok := r.pkg.TypesInfo.Uses[n.Sel].(*types.Func); ok && !named[n.Sel] && !r.begun[n] {
				r.use(fn.Origin().FullName(), n)
			}
			named[n.Sel], r.begun[n.Sel] = true, r.begun[n]
		case *ast.Ident:
			o := r.pkg.TypesInfo.Uses[n]
			if fn, ok := o.(*types.Func); ok && !named[n] && !r.begun[n] {
				r.use(fn.Origin().FullName(), n)
			}
			if fn, ok := o.(*types.Func); ok && !r.begun[n] {
				r.names[in] = append(r.names[in], fn.Origin().FullName())
			}
			if r.owner[o] != nil && r.owner[o] != in { // another function may change the variable
				r.loose[o] = true
			}
		}
		return true
	})
}

// name returns the identifier that names the function f, or nil.
func name(f ast.Expr) *ast.Ident {
	switch f := f.(type) {
	case *ast.Ident:
		return f
	case *ast.SelectorExpr:
		return f.Sel
	case *ast.IndexExpr:
		return name(ast.Unparen(f.X))
	case *ast.IndexListExpr:
		return name(ast.Unparen(f.X))
	}
	return nil
}

// noParams is the type func().
var noParams = types.NewSignatureType(nil, nil, nil, nil, nil, false)

// use notes that the function fn is used as a value, in the expression x.
func (r *rewriter) use(fn any, x ast.Expr) {
	if sig, ok := r.pkg.TypesInfo.TypeOf(x).Underlying().(*types.Signature); ok {
		r.values = append(r.values, value{fn, sig, r.pkg})
	}
}

// deferred finds what the loop defers in the function in. The body of a loop over a function is used as a value, too.
func (r *rewriter) deferred(loop ast.Node, in any) {
	if s, ok := loop.(*ast.RangeStmt); ok {
		if iterator, ok := r.pkg.TypesInfo.TypeOf(s.X).Underlying().(*types.Signature); ok {
			r.values = append(r.values, value{in, iterator.Params().At(0).Type().Underlying().(*types.Signature), r.pkg})
		}
	}
	ast.Inspect(loop, func(n ast.Node) bool {
		if s, ok := n.(*ast.DeferStmt); ok {
			r.calls[in] = append(r.calls[in], call{r, nil})
			if fn, ok := r.callee(s.Call.Fun).(*types.Func); ok {
				r.values = append(r.values, value{fn.Origin().FullName(), noParams, r.pkg})
			}
			if lit, ok := ast.Unparen(s.Call.Fun).(*ast.FuncLit); ok {
				r.values = append(r.values, value{lit, noParams, r.pkg})
			}
		}
		_, inner := n.(*ast.FuncLit)
		return !inner
	})
}

// hold notes that a variable of the function in is set to x.
func (r *rewriter) hold(variable, x ast.Expr, in any) {
	id, ok := variable.(*ast.Ident)
	if !ok {
		return
	}
	_, isLit := ast.Unparen(x).(*ast.FuncLit)
	_, isFunc := r.callee(x).(*types.Func)
	if !isLit && !isFunc || in == nil {
		r.loosen(id)
		return
	}
	o := r.pkg.TypesInfo.ObjectOf(id)
	r.held[o] = append(r.held[o], x)
	if r.pkg.TypesInfo.Defs[id] != nil {
		r.owner[o] = in
	}
}

// loosen notes that the variable x may hold any function of its type.
func (r *rewriter) loosen(x ast.Expr) {
	if id, ok := ast.Unparen(x).(*ast.Ident); ok {
		r.loose[r.pkg.TypesInfo.ObjectOf(id)] = true
	}
}

// callee returns the function or variable that f names, or nil.
func (r *rewriter) callee(f ast.Expr) types.Object {
	return typeutil.Callee(r.pkg.TypesInfo, &ast.CallExpr{Fun: f})
}

// mayWait reports whether the function that f stands for may wait. A method of an interface may be any method with its name, in packages
// of which one imports the other. A func value may be any function of its type that the program uses as a value, unless it is a variable
// that holds only literals and named functions.
func (r *rewriter) mayWait(f ast.Expr) bool {
	if f == nil {
		return r.valueWaits(noParams)
	}
	f = ast.Unparen(f)
	if lit, ok := f.(*ast.FuncLit); ok {
		return r.waits[lit]
	}
	o := r.callee(f)
	if r.isOutside(o) || r.clientOwner(f) != nil {
		return true
	}
	fn, ok := o.(*types.Func)
	if !ok {
		if r.owner[o] != nil && !r.loose[o] {
			return slices.ContainsFunc(r.held[o], r.mayWait)
		}
		sig, isValue := r.pkg.TypesInfo.TypeOf(f).Underlying().(*types.Signature)
		return isValue && r.pkg.TypesInfo.Types[f].IsValue() && r.valueWaits(sig)
	}
	if fn.Signature().Recv() == nil || !types.IsInterface(fn.Signature().Recv().Type()) {
		return slices.Contains(waitingFuncs, fn.FullName()) || r.waits[fn.Origin().FullName()]
	}
	for of := range r.waits {
		name, _ := of.(string)
		if strings.HasSuffix(name, ")."+fn.Name()) && r.meets(r.home[of]) {
			return true
		}
	}
	return false
}

// meets reports whether p and the package of r may belong to the same program, because one of them imports the other.
func (r *rewriter) meets(p *packages.Package) bool {
	return slices.Contains(r.program(p), r.pkg.PkgPath) || slices.Contains(r.program(r.pkg), p.PkgPath)
}

// valueWaits reports whether a function with the given signature waits that is used as a value.
func (r *rewriter) valueWaits(sig *types.Signature) bool {
	return slices.ContainsFunc(r.values, func(v value) bool { return r.waits[v.fn] && types.Identical(v.sig, sig) && r.meets(v.pkg) })
}

// request makes the function with the given type and body a request when a process calls it that waits, unless the function waits, too.
func (r *rewriter) request(fn any, typ *ast.FuncType, body *ast.BlockStmt) {
	switch patterns := r.stacks[r.pkg.Fset.Position(body.End())]; {
	case r.test || !r.near[r.pkg.PkgPath]:
	case len(patterns) > 1:
		r.insert(body.Lbrace+1, fmt.Sprintf(" defer %s(%#v, %s)();", r.inWorld("TransactAt"), patterns, r.lastError(typ.Results)))
	case !r.waits[fn]:
		r.insert(body.Lbrace+1, fmt.Sprintf(" defer %s(%s)();", r.inWorld("Transact"), r.lastError(typ.Results)))
	}
}

// lastError returns a pointer to the last result if this is an error, and "" otherwise. It gives the results names if they have none.
func (r *rewriter) lastError(results *ast.FieldList) string {
	if results.NumFields() == 0 || !isError(r.pkg.TypesInfo.TypeOf(results.List[len(results.List)-1].Type)) {
		return ""
	}
	const name = "sfcErr"
	last := results.List[len(results.List)-1]
	if n := len(last.Names); n > 0 {
		if last.Names[n-1].Name != "_" {
			return "&" + last.Names[n-1].Name
		}
		r.replace(last.Names[n-1], name)
		return "&" + name
	}
	if !results.Opening.IsValid() {
		r.insert(results.Pos(), "(")
		r.insert(results.End(), ")")
	}
	for _, x := range results.List[:len(results.List)-1] {
		r.insert(x.Pos(), "_ ")
	}
	r.insert(last.Pos(), name+" ")
	return "&" + name
}
