// This file finds the tests, such as calls of errors.Is, that examine the error of an outside call.

package check

import (
	"go/ast"
	"go/types"
	"slices"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/source"
)

// testedAround returns the errors that are tested for in b, in the callers of b, and in the code
// that b and its callers refer to. The result is only used for warnings. Which errors are final is
// decided later, from the call graph.
func (c *Checker) testedAround(b *body) []types.Object {
	if c.around == nil {
		c.around = map[*body][]types.Object{}
		for _, caller := range c.reached {
			if caller.from == nil {
				c.addTestedBelow(caller)
			}
		}
	}
	return c.around[b]
}

// addTestedBelow collects the errors that root and the code reachable from root test for, and adds
// them to the entries of all that code in c.around.
func (c *Checker) addTestedBelow(root *body) {
	below, seen := []*body{root}, map[*body]bool{root: true}
	add := func(b *body) {
		if !seen[b] {
			seen[b] = true
			below = append(below, b)
		}
	}
	for i := 0; i < len(below); i++ {
		for to := range c.callees(below[i]) {
			add(to)
		}
		for _, r := range below[i].reads {
			add(r.of)
		}
	}
	if !slices.ContainsFunc(c.outsideCalls, func(x outsideCall) bool { return seen[x.in] }) {
		return
	}
	var functions []ast.Node
	for _, b := range below {
		for n := range ast.Preorder(b.node) {
			if _, isLiteral := n.(*ast.FuncLit); isLiteral || n == b.node {
				functions = append(functions, n)
			}
		}
	}
	tested := c.code.Tested(functions)
	for _, b := range below {
		c.around[b] = append(c.around[b], tested...)
	}
}

// eachTest calls visit for each test of the error that the call x returns. The variable v holds
// that error until the next assignment to v. eachTest also follows the error into the helpers that
// receive it. If the function that contains x returns no other error, eachTest follows the error
// into the callers of that function too.
func (c *Checker) eachTest(x outsideCall, v types.Object, visit func(in *body, test outside.ErrorTest)) {
	seen := map[types.Object]bool{}
	var follow func(x outsideCall, v types.Object)
	follow = func(x outsideCall, v types.Object) {
		isResult := x.errorUses(v)
		c.eachTestIn(x.in, isResult, seen, visit)
		if x.in.fn == nil || seen[x.in.fn] || !returnsOnly(x.in, isResult) {
			return
		}
		seen[x.in.fn] = true
		for _, outer := range c.directCalls(x.in.fn) {
			if v, used := outer.errorVariable(); used {
				follow(outer, v)
			}
		}
	}
	follow(x, v)
}

// returnsOnly reports whether b returns an error for which isResult is true, possibly wrapped, and
// apart from that returns only nil or new errors that wrap nothing.
func returnsOnly(b *body, isResult func(ast.Expr) bool) (returns bool) {
	for n := range ast.Preorder(b.node) {
		end, ok := n.(*ast.ReturnStmt)
		if !ok {
			continue
		}
		if len(end.Results) == 0 {
			return false
		}
		for _, err := range causesOf(b.info(), end.Results[len(end.Results)-1]) {
			if !isResult(err) {
				return false
			}
			returns = true
		}
	}
	return returns
}

// causesOf returns the errors that the expression err passes on. For nil there are none. For a call
// of fmt.Errorf or errors.New, they are the errors among the arguments. For any other expression,
// the result is err itself.
func causesOf(info *types.Info, err ast.Expr) []ast.Expr {
	if info.Types[err].IsNil() {
		return nil
	}
	if call, ok := err.(*ast.CallExpr); ok {
		fn := typeutil.StaticCallee(info, call)
		if fn != nil && (fn.FullName() == "fmt.Errorf" || fn.FullName() == "errors.New") {
			return slices.DeleteFunc(slices.Clone(call.Args), func(arg ast.Expr) bool {
				return !types.AssignableTo(info.TypeOf(arg), info.TypeOf(err))
			})
		}
	}
	return []ast.Expr{err}
}

// directCalls returns the calls of helper in reached code. It describes them as if helper were an
// outside function.
func (c *Checker) directCalls(helper *types.Func) (list []outsideCall) {
	for _, b := range c.reached {
		if !slices.ContainsFunc(b.calls, func(u use) bool { return u.fn == helper }) {
			continue
		}
		ast.PreorderStack(b.node, nil, func(n ast.Node, above []ast.Node) bool {
			if call, ok := n.(*ast.CallExpr); ok && typeutil.StaticCallee(b.info(), call) == helper {
				list = append(list, outsideCall{callee: helper, in: b, at: call, up: parent(above)})
			}
			return true
		})
	}
	return list
}

// errorUses returns a function that reports whether an expression is the error of the call x.
func (x outsideCall) errorUses(v types.Object) func(ast.Expr) bool {
	end := x.in.node.End()
	source.EachWrite(x.in.node, func(place ast.Expr, _ ast.Node) {
		if x.in.named(place) == v && place.Pos() > x.at.Pos() {
			end = min(end, place.Pos())
		}
	})
	for n := range ast.Preorder(x.in.node) { // after its block, v may have another error
		switch n.(type) {
		case *ast.BlockStmt, *ast.CaseClause, *ast.CommClause:
			if n.Pos() <= x.at.Pos() && x.at.Pos() < n.End() {
				end = min(end, n.End())
			}
		}
	}
	return func(err ast.Expr) bool {
		return err == x.at || v != nil && x.in.named(err) == v && x.at.Pos() < err.Pos() && err.Pos() < end
	}
}

// eachTestIn is like eachTest for the expressions in b for which isResult is true. seen holds the
// parameters of helpers into which the error has already been followed.
func (c *Checker) eachTestIn(b *body, isResult func(ast.Expr) bool, seen map[types.Object]bool, visit func(*body, outside.ErrorTest)) {
	for n := range ast.Preorder(b.node) {
		for _, test := range outside.ErrorTests(b.info(), n) {
			if isResult(test.Err) {
				visit(b, test)
			}
		}
		call, ok := n.(*ast.CallExpr)
		if !ok {
			continue
		}
		callee := typeutil.StaticCallee(b.info(), call)
		if slices.ContainsFunc(call.Args, isResult) {
			for _, test := range c.testsOutside(call, callee) {
				visit(b, test)
			}
		}
		helper := c.bodies[callee]
		if helper == nil || !helper.seen {
			continue
		}
		params := helper.fn.Signature().Params()
		for i, arg := range call.Args[:min(len(call.Args), params.Len())] {
			if param := params.At(i); isResult(arg) && !seen[param] {
				seen[param] = true
				c.eachTestIn(helper, func(err ast.Expr) bool { return helper.named(err) == param }, seen, visit)
			}
		}
	}
}

// testsOutside handles a call of an outside function like `func IsGone(error) bool`. It returns the
// tests that the function makes for the errors of other packages. Such a test does not make an
// error final.
func (c *Checker) testsOutside(call *ast.CallExpr, callee *types.Func) (tests []outside.ErrorTest) {
	isOutside := slices.ContainsFunc(c.outsideCalls, func(x outsideCall) bool { return x.at == call })
	if !isOutside || callee == nil || callee.Signature().Results().String() != "(bool)" {
		return nil
	}
	c.code.Inspect(callee, func(info *types.Info, n ast.Node) {
		for _, test := range outside.ErrorTests(info, n) {
			if o := test.Target; o != nil && o.Pkg() != callee.Pkg() && c.Own(c.File(o.Pos())) {
				test.At, test.Outside = call, true
				tests = append(tests, test)
			}
		}
	})
	return tests
}
