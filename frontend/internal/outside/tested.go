// This file finds the errors that code tests for.

package outside

import (
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"slices"
	"sync"

	"golang.org/x/tools/go/types/typeutil"
)

// An ErrorTest compares an error with a value, or its dynamic type with a type.
type ErrorTest struct {
	At   ast.Node
	Err  ast.Expr   // the error under test
	Type types.Type // the type that the test asks for, or the type of the value
	// Target is the error variable, constant or concrete type that the test names. It is nil for
	// an interface, and for a value that the code computes.
	Target types.Object
	OfType bool // the test asks for a type
	// Outside says that the test is in an outside function rather than in the workflow.
	Outside bool

	value ast.Expr // the target, or the map or slice that has it; nil if the test spells out a type
}

// ErrorTests returns the tests that the node n itself makes, without those of its children. A
// comparison with nil does not count as a test.
func ErrorTests(info *types.Info, n ast.Node) (tests []ErrorTest) {
	forValue := func(err, value ast.Expr) {
		t := info.TypeOf(value)
		isInterface := info.TypeOf(err) != nil && types.IsInterface(info.TypeOf(err))
		withNil := info.Types[value].IsNil() || info.Types[err].IsNil()
		if isInterface && !withNil && isErrorType(t) && !IsErrorName(NamedBy(info, err)) {
			tests = append(tests, ErrorTest{At: n, Err: err, Type: t, Target: errorNamedBy(info, value), value: value})
		}
	}
	forType := func(at ast.Node, err ast.Expr, t types.Type) {
		if t != nil && (isErrorType(t) || types.IsInterface(t) && isErrorType(info.TypeOf(err))) {
			tests = append(tests, ErrorTest{At: at, Err: err, Type: t, Target: concreteError(t), OfType: true})
		}
	}
	for _, pair := range Comparisons(info, n) {
		forValue(pair[0], pair[1])
	}
	switch n := n.(type) {
	case *ast.TypeAssertExpr:
		if n.Type != nil {
			forType(n, n.X, info.TypeOf(n.Type))
		}
	case *ast.TypeSwitchStmt:
		for _, clause := range n.Body.List {
			for _, x := range clause.(*ast.CaseClause).List {
				if !info.Types[x].IsNil() {
					forType(clause, switchedOn(n), info.TypeOf(x))
				}
			}
		}
	case *ast.IndexExpr: // a map lookup compares the index with the keys
		tests = append(tests, lookup(info, n, n.X, n.Index)...)
	case *ast.CallExpr:
		switch name := calleeName(info, n); {
		case name == "errors.AsType":
			forType(n, n.Args[0], info.TypeOf(n).(*types.Tuple).At(0).Type())
		case len(n.Args) != 2:
		case name == "errors.As":
			forType(n, n.Args[0], pointee(info.TypeOf(n.Args[1])))
			for i := range tests {
				tests[i].value = n.Args[1]
			}
		case name == "slices.Contains", name == "slices.Index":
			tests = append(tests, lookup(info, n, n.Args[0], n.Args[1])...)
		}
	}
	return tests
}

// lookup returns the test that n makes if it looks for an error in a map or slice.
func lookup(info *types.Info, n ast.Node, table, key ast.Expr) []ErrorTest {
	if !info.Types[key].IsValue() || info.Types[key].IsNil() || info.TypeOf(key) != errorType {
		return nil
	}
	return []ErrorTest{{At: n, Err: key, Type: errorType, Target: errorNamedBy(info, key), value: table}}
}

// Comparisons returns the pairs of values that n compares, with an operator, a switch or
// errors.Is. The operands of an operator are listed in both orders.
func Comparisons(info *types.Info, n ast.Node) (pairs [][2]ast.Expr) {
	switch n := n.(type) {
	case *ast.BinaryExpr:
		if n.Op == token.EQL || n.Op == token.NEQ {
			return [][2]ast.Expr{{n.X, n.Y}, {n.Y, n.X}}
		}
	case *ast.SwitchStmt:
		if n.Tag == nil {
			return nil
		}
		for _, clause := range n.Body.List {
			for _, x := range clause.(*ast.CaseClause).List {
				pairs = append(pairs, [2]ast.Expr{n.Tag, x})
			}
		}
	case *ast.CallExpr:
		if calleeName(info, n) == "errors.Is" && len(n.Args) == 2 {
			return [][2]ast.Expr{{n.Args[0], n.Args[1]}}
		}
	}
	return pairs
}

// NamedBy returns the object that x names, with or without a package, or nil.
func NamedBy(info *types.Info, x ast.Expr) types.Object {
	switch x := ast.Unparen(x).(type) {
	case *ast.Ident:
		return info.Uses[x]
	case *ast.SelectorExpr:
		return info.Uses[x.Sel]
	}
	return nil
}

// Tested returns the error variables, constants and concrete types that the given functions test
// for, apart from those of the standard library. A function literal only counts if it is in
// functions, or is called immediately. If a test gets its target from elsewhere, Tested traces the
// target back to its sources, for example through the parameter of a helper such as
//
//	func isAny(err error, targets ...error) bool
func (c *Code) Tested(functions []ast.Node) []types.Object {
	var targets []types.Object
	values := sync.OnceValue(func() *flow { return c.newFlow(functions) })
	for _, function := range functions {
		info := c.infoOf(function)
		if info == nil || definesMatches(info, function) {
			continue
		}
		inspectRun(function, func(n ast.Node, _ []ast.Node) {
			for _, test := range append(ErrorTests(info, n), c.aliasTests(info, n)...) {
				_, isType := test.Target.(*types.TypeName)
				if test.Target != nil && isType == test.OfType {
					targets = append(targets, test.Target)
				} else if test.Interface() == nil {
					targets = append(targets, values().targets(info, test)...)
				}
			}
		})
	}
	var tested []types.Object
	for i := 0; i < len(targets); i++ {
		o := targets[i]
		if o == nil || c.IsStandard(o.Pkg()) || slices.Contains(tested, o) {
			continue
		}
		tested = append(tested, o)
		if value, info := c.initializer(o); value != nil && IsErrorName(NamedBy(info, value)) {
			targets = append(targets, NamedBy(info, value)) // as in var errMissing = store.ErrMissing
		}
	}
	return tested
}

// Unnamed returns the target of a test in function if that target is a field or element of a
// package variable, such as Errs.Lost, and cannot be traced to a named error. Such a test makes no
// error final. For all other tests, Unnamed returns nil.
func (c *Code) Unnamed(function ast.Node, test ErrorTest) ast.Expr {
	info := c.infoOf(function)
	if info == nil || test.Target != nil || test.OfType || test.value == nil {
		return nil
	}
	isPackageVariable := func(n ast.Node) bool {
		id, _ := n.(*ast.Ident)
		v, ok := info.Uses[id].(*types.Var)
		return ok && v.Kind() == types.PackageVar
	}
	if !slices.ContainsFunc(slices.Collect(ast.Preorder(test.value)), isPackageVariable) {
		return nil
	}
	if len(c.newFlow([]ast.Node{function}).targets(info, test)) > 0 {
		return nil
	}
	return test.value
}

// Interface returns the non-empty interface type that the test asks for, or nil.
func (t ErrorTest) Interface() *types.Interface {
	_, isOpen := t.Type.(*types.TypeParam)
	face, ok := t.Type.Underlying().(*types.Interface)
	if !t.OfType || isOpen || !ok || face.Empty() {
		return nil
	}
	return face
}

// aliasTests returns the test that n makes if it calls a variable such as `var Is = errors.Is`.
func (c *Code) aliasTests(info *types.Info, n ast.Node) []ErrorTest {
	call, ok := n.(*ast.CallExpr)
	if !ok || len(call.Args) != 2 {
		return nil
	}
	value, declaring := c.initializer(NamedBy(info, call.Fun))
	fn, ok := NamedBy(declaring, value).(*types.Func)
	if !ok || fn.FullName() != "errors.Is" && fn.FullName() != "errors.As" {
		return nil
	}
	return []ErrorTest{{At: n, Err: call.Args[0], Type: errorType, value: call.Args[1]}}
}

// initializer returns the initial value of the package variable o, or nil.
func (c *Code) initializer(o types.Object) (ast.Expr, *types.Info) {
	if v, ok := o.(*types.Var); !ok || c.all()[v] == nil {
		return nil, nil
	}
	info := c.declared[o].info
	for _, init := range info.InitOrder {
		if init.Lhs[0] == o {
			return init.Rhs, info
		}
	}
	return nil, nil
}

// infoOf returns the type information of the package that contains n. It returns nil for the
// standard library.
func (c *Code) infoOf(n ast.Node) *types.Info {
	contains := func(file *ast.File) bool { return file.FileStart <= n.Pos() && n.Pos() < file.FileEnd }
	for _, p := range c.Packages {
		if p.Module != nil && slices.ContainsFunc(p.Syntax, contains) {
			return p.TypesInfo
		}
	}
	return nil
}

// definesMatches reports whether function is the Is or As method of an error type. The comparisons
// in such a method answer the tests of other code, and do not count as tests themselves.
func definesMatches(info *types.Info, function ast.Node) bool {
	d, ok := function.(*ast.FuncDecl)
	if !ok || d.Recv == nil || d.Name.Name != "Is" && d.Name.Name != "As" {
		return false
	}
	return concreteError(signatureOf(info, d).Recv().Type()) != nil
}

// FinalName returns the element of ir.Func.Final for a result of [Code.Tested].
func FinalName(o types.Object) string {
	qualified := func(o types.Object) string { return o.Pkg().Path() + "." + o.Name() }
	typ := concreteError(o.Type())
	switch o := o.(type) {
	case *types.Const:
		if kind := o.Val().Kind(); kind != constant.Int && kind != constant.String {
			return qualified(typ)
		}
		return qualified(typ) + "=" + o.Val().ExactString()
	case *types.Var:
		if typ != nil && !o.Exported() { // a server cannot refer to an unexported variable
			return qualified(typ)
		}
	}
	return qualified(o)
}

// errorNamedBy returns the error variable or constant that x names, or else the concrete error
// type that x has or points to, or else nil.
func errorNamedBy(info *types.Info, x ast.Expr) types.Object {
	if o := NamedBy(info, x); IsErrorName(o) && !info.Types[x].IsType() {
		return o
	}
	if t := info.TypeOf(x); t != nil {
		return concreteError(pointee(t))
	}
	return nil
}

// concreteError returns the declaration of the concrete error type that t is or points to, or nil.
func concreteError(t types.Type) types.Object {
	n, ok := types.Unalias(pointee(t)).(*types.Named)
	if !ok || types.IsInterface(n) || !IsErrorName(n.Obj()) {
		return nil
	}
	return n.Obj()
}

// pointee returns the type that t points to, or t if it is no pointer.
func pointee(t types.Type) types.Type {
	if p, ok := types.Unalias(t).(*types.Pointer); ok {
		return p.Elem()
	}
	return t
}

func isErrorType(t types.Type) bool { return t != nil && types.AssignableTo(t, errorType) }

// calleeName returns the full name of the function that call names, or "".
func calleeName(info *types.Info, call *ast.CallExpr) string {
	if fn := typeutil.StaticCallee(info, call); fn != nil {
		return fn.FullName()
	}
	return ""
}

// switchedOn returns the value whose type s tests.
func switchedOn(s *ast.TypeSwitchStmt) ast.Expr {
	if assign, ok := s.Assign.(*ast.AssignStmt); ok {
		return assign.Rhs[0].(*ast.TypeAssertExpr).X
	}
	return s.Assign.(*ast.ExprStmt).X.(*ast.TypeAssertExpr).X
}
