// This file finds the tests that the error of an outside call reaches.

package check

import (
	"go/ast"
	"go/types"
	"slices"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/source"
)

// testedAround returns the errors that are tested for in b, in its callers, and in the code that
// these name. The result only serves for warnings: the call graph decides which errors are final.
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

// addTestedBelow adds the errors that root and the code below it test for to c.around.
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

// eachTest calls visit for each test of the call's error, which the variable v holds up to the next
// assignment to v. That includes the tests in the helpers that get the error.
func (c *Checker) eachTest(x outsideCall, v types.Object, visit func(in *body, test outside.ErrorTest)) {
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
	isResult := func(err ast.Expr) bool {
		return err == x.at || v != nil && x.in.named(err) == v && x.at.Pos() < err.Pos() && err.Pos() < end
	}
	c.eachTestIn(x.in, isResult, map[types.Object]bool{}, visit)
}

// eachTestIn is like eachTest for the expressions in b for which isResult is true. seen has the
// parameters that it has followed.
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
		helper := c.bodies[typeutil.StaticCallee(b.info(), call)]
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
