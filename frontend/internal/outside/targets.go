// This file traces the target of an error test back to the errors that the target can be.
//
// In errors.Is(err, target), for example, target may be a parameter, its argument may be an element
// of a table, and an init function may fill that table. The search ignores the order of statements.
// It treats each struct field as a single variable that all values of the struct share.

package outside

import (
	"go/ast"
	"go/types"
	"slices"

	"golang.org/x/tools/go/types/typeutil"
)

// A term stands for the value of an expression, and for all elements of that value.
type term struct {
	ast.Expr
	info *types.Info
	keys bool // if set, the term stands for the keys of a map instead
}

// A holder is a variable, field, parameter or result.
type holder struct {
	*types.Var
	keys bool // as in term
}

// A flow records which terms are assigned to each holder, by the code of one workflow and by the
// package initialization that runs before it.
type flow struct {
	*Code
	given     map[holder][]term
	entered   map[ast.Node]bool
	functions []*types.Signature
	calls     []term
	instances []types.Object // the error types among the type arguments
}

func (c *Code) newFlow(functions []ast.Node) *flow {
	f := &flow{Code: c, given: map[holder][]term{}, entered: map[ast.Node]bool{}}
	for o, d := range c.all() {
		if _, isFunc := o.(*types.Func); isFunc && o.Name() == "init" && c.isOwn(o.Pkg()) {
			f.enter(d.info, d.node, true)
		}
	}
	for _, function := range functions {
		f.enter(c.infoOf(function), function, false)
	}
	for _, call := range f.calls {
		f.pass(call.info, call.Expr.(*ast.CallExpr))
	}
	return f
}

// inspectRun calls visit for each node of a function or declaration, with the ancestors of that
// node. It only enters the function literals that are called or deferred immediately, as in func()
// { … }().
func inspectRun(root ast.Node, visit func(n ast.Node, above []ast.Node)) {
	runs := map[ast.Node]bool{root: true}
	ast.PreorderStack(root, nil, func(n ast.Node, above []ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			_, isStarted := above[len(above)-1].(*ast.GoStmt)
			runs[ast.Unparen(n.Fun)] = !isStarted
		case *ast.FuncLit:
			if !runs[n] {
				return false
			}
		}
		visit(n, above)
		return true
	})
}

// enter adds a function or declaration to f, together with the initializers of the variables that
// it names. If initializes is set, root is initialization code, and its callees are added too. That
// is not necessary for the code of the workflow, whose callees are already listed.
func (f *flow) enter(info *types.Info, root ast.Node, initializes bool) {
	if info == nil || f.entered[root] {
		return
	}
	f.entered[root] = true
	inspectRun(root, func(n ast.Node, above []ast.Node) {
		var needed types.Object
		switch n := n.(type) {
		case *ast.FuncDecl, *ast.FuncLit:
			f.functions = append(f.functions, signatureOf(info, n))
		case *ast.CallExpr:
			f.calls = append(f.calls, term{Expr: n, info: info})
			if fn := typeutil.StaticCallee(info, n); fn != nil && initializes {
				needed = fn.Origin()
			}
		case *ast.Ident:
			for t := range info.Instances[n].TypeArgs.Types() {
				f.instances = append(f.instances, concreteError(t))
			}
			if v, ok := info.Uses[n].(*types.Var); ok {
				needed = v
			}
		case *ast.ReturnStmt:
			f.giveAll(signatureOf(info, above...).Results(), info, n.Results)
		default:
			f.statement(info, n)
		}
		if d := f.declared[needed]; d != nil && needed != nil && !f.IsStandard(needed.Pkg()) {
			f.enter(d.info, d.node, true)
		}
	})
}

// signatureOf returns the signature of the last function among the nodes, or nil.
func signatureOf(info *types.Info, nodes ...ast.Node) (sig *types.Signature) {
	for _, n := range nodes {
		switch n := n.(type) {
		case *ast.FuncDecl:
			sig, _ = info.TypeOf(n.Name).(*types.Signature)
		case *ast.FuncLit:
			sig, _ = info.TypeOf(n).(*types.Signature)
		}
	}
	return sig
}

// statement records the values that n assigns to variables and fields.
func (f *flow) statement(info *types.Info, n ast.Node) {
	assignNth := func(place ast.Expr, i int, values []ast.Expr) {
		if len(values) > 0 {
			f.give(f.place(info, place), info, values[min(i, len(values)-1)])
		}
	}
	switch n := n.(type) {
	case *ast.AssignStmt:
		for i, place := range n.Lhs {
			assignNth(place, i, n.Rhs)
		}
	case *ast.ValueSpec:
		for i, name := range n.Names {
			assignNth(name, i, n.Values)
		}
	case *ast.RangeStmt:
		f.give(f.place(info, n.Value), info, n.X)
	case *ast.CompositeLit:
		fields, isStruct := pointee(info.TypeOf(n)).Underlying().(*types.Struct)
		for i, element := range n.Elts {
			if pair, hasName := element.(*ast.KeyValueExpr); isStruct && hasName {
				f.give(f.place(info, pair.Key), info, pair.Value)
			} else if isStruct {
				f.give(fields.Field(i), info, element)
			}
		}
	}
}

// place returns the variable or field that an assignment to x changes, or nil. If x is an entry of
// a map, place also records the entry's key as a key of that map.
func (f *flow) place(info *types.Info, x ast.Expr) (v *types.Var) {
	switch x := ast.Unparen(x).(type) {
	case *ast.Ident:
		v, _ = info.ObjectOf(x).(*types.Var)
	case *ast.SelectorExpr:
		v = f.place(info, x.Sel)
	case *ast.StarExpr:
		v = f.place(info, x.X)
	case *ast.IndexExpr:
		v = f.place(info, x.X)
		f.add(holder{v, true}, term{Expr: x.Index, info: info})
	}
	return v
}

func (f *flow) add(to holder, x term) {
	if to.Var != nil {
		to.Var = to.Origin()
		f.given[to] = append(f.given[to], x)
	}
}

func (f *flow) give(v *types.Var, info *types.Info, x ast.Expr) {
	f.add(holder{v, false}, term{x, info, false})
	f.add(holder{v, true}, term{x, info, true})
}

// giveAll assigns values to parameters or results. If there are more values than variables, as in a
// variadic call, the last variable gets the remaining values.
func (f *flow) giveAll(to *types.Tuple, info *types.Info, values []ast.Expr) {
	for i, x := range values {
		if to.Len() > 0 {
			f.give(to.At(min(i, to.Len()-1)), info, x)
		}
	}
}

// callees returns the functions that a call may run, among those that [flow.enter] has added.
func (f *flow) callees(info *types.Info, call *ast.CallExpr) []*types.Signature {
	known := signatureOf(info, ast.Unparen(call.Fun))
	if fn := typeutil.StaticCallee(info, call); fn != nil {
		known = fn.Origin().Signature()
	}
	fun := info.Types[call.Fun]
	return slices.DeleteFunc(slices.Clone(f.functions), func(sig *types.Signature) bool {
		fits := known == nil && fun.IsValue() && types.Identical(sig, fun.Type.Underlying())
		return sig != known && !fits
	})
}

// pass assigns the arguments of a call to the parameters of its callees. A function of the standard
// library, such as slices.ContainsFunc, is assumed to pass the elements of its first argument to
// the functions among its arguments.
func (f *flow) pass(info *types.Info, call *ast.CallExpr) {
	callees := f.callees(info, call)
	for _, sig := range callees {
		f.giveAll(sig.Params(), info, call.Args)
		if method, ok := ast.Unparen(call.Fun).(*ast.SelectorExpr); ok {
			f.give(sig.Recv(), info, method.X)
		}
	}
	for _, arg := range call.Args {
		if _, isFunc := info.TypeOf(arg).(*types.Signature); isFunc && len(callees) == 0 {
			for _, sig := range f.callees(info, &ast.CallExpr{Fun: arg}) {
				f.giveAll(sig.Params(), info, call.Args[:1])
			}
		}
	}
}

// A trace collects the errors that a term can be.
type trace struct {
	*flow
	seen     map[term]bool
	found    []types.Object
	received bool // the term can also be an error from other code, such as an outside function
}

// targets returns the errors that a test may be looking for, if the test does not name its target
// directly. The result may have nil elements.
func (f *flow) targets(info *types.Info, test ErrorTest) []types.Object {
	if _, isOpen := pointee(test.Type).(*types.TypeParam); isOpen && test.OfType {
		return f.instances
	}
	t := &trace{flow: f, seen: map[term]bool{}}
	t.follow(term{test.value, info, isMap(info, test.value)})
	if _, isOperator := test.At.(*ast.BinaryExpr); isOperator && t.received {
		return nil // this operand is the error under test
	}
	return t.found
}

func (t *trace) follow(x term) {
	if x.Expr == nil || t.seen[x] {
		return
	}
	t.seen[x] = true
	if o := NamedBy(x.info, x.Expr); IsErrorName(o) {
		t.found = append(t.found, o)
		return
	}
	typ, sources := errorNamedBy(x.info, x.Expr), t.sources(x)
	if _, isVar := NamedBy(x.info, x.Expr).(*types.Var); typ != nil && (!isVar || sources == nil) {
		t.found = append(t.found, typ)
		return
	}
	for _, source := range sources {
		t.follow(source)
	}
}

// sources returns the terms from which x gets its value.
func (t *trace) sources(x term) (list []term) {
	part := func(e ast.Expr) []term { return []term{{e, x.info, x.keys}} }
	switch e := ast.Unparen(x.Expr).(type) {
	case *ast.Ident, *ast.SelectorExpr:
		if v, ok := NamedBy(x.info, e).(*types.Var); ok {
			return t.given[holder{v.Origin(), x.keys}]
		}
	case *ast.IndexExpr:
		return part(e.X)
	case *ast.SliceExpr:
		return part(e.X)
	case *ast.StarExpr:
		return part(e.X)
	case *ast.UnaryExpr:
		return part(e.X)
	case *ast.TypeAssertExpr:
		return part(e.X)
	case *ast.KeyValueExpr:
		if x.keys && isErrorType(x.info.TypeOf(e.Key)) {
			return []term{{Expr: e.Key, info: x.info}}
		}
		return part(e.Value)
	case *ast.CompositeLit:
		if _, isStruct := pointee(x.info.TypeOf(e)).Underlying().(*types.Struct); !isStruct {
			for _, element := range e.Elts {
				list = append(list, part(element)...)
			}
		}
	case *ast.CallExpr:
		return t.results(x, e)
	}
	return list
}

// results is like sources for a call. A conversion, or a function such as append or slices.Concat,
// is treated as returning its arguments.
func (t *trace) results(x term, call *ast.CallExpr) (list []term) {
	callees := t.callees(x.info, call)
	for _, sig := range callees {
		for result := range sig.Results().Variables() {
			list = append(list, t.given[holder{result, x.keys}]...)
		}
	}
	_, isTuple := x.info.TypeOf(call).(*types.Tuple)
	switch {
	case len(callees) > 0:
	case x.info.Types[call.Fun].IsValue() && (isTuple || isErrorType(x.info.TypeOf(call))):
		t.received = true
	default:
		for _, arg := range call.Args {
			list = append(list, term{arg, x.info, x.keys})
		}
	}
	return list
}

// isMap reports whether x, which may be nil, is a map.
func isMap(info *types.Info, x ast.Expr) (is bool) {
	if t := info.TypeOf(x); t != nil {
		_, is = t.Underlying().(*types.Map)
	}
	return is
}
