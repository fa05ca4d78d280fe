// This file finds the appends whose result is assigned back a few statements later:
//
//	lots := append(c.stock[drug], n)
//	slices.Sort(lots)
//	c.stock[drug] = lots
//
// If nothing can read the old slice in between, it does not matter whether the old and the new
// slice share memory.

package check

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/source"
)

// noteAppendsThroughVariables adds to b.grown the appends whose result is first stored in a new
// variable, and then assigned back to the original slice.
func (c *Checker) noteAppendsThroughVariables(b *body) {
	for n := range ast.Preorder(b.node) {
		var list []ast.Stmt
		switch n := n.(type) {
		case *ast.BlockStmt:
			list = n.List
		case *ast.CaseClause:
			list = n.Body
		}
		for i, s := range list {
			declared, value := soleAssignment(s, token.DEFINE)
			call, isCall := value.(*ast.CallExpr)
			if !isCall || !isBuiltin(b.info(), call, "append") || c.ownField(b, call.Args[0]) == nil {
				continue
			}
			result, old, following := declared.(*ast.Ident), unslice(call.Args[0]), list[i+1:]
			isAtOnce := c.assignsBack(b, result, old, following[:min(1, len(following))])
			b.grown[call] = isAtOnce || c.assignsBack(b, result, old, following) && !c.mayRecover()
		}
	}
}

// mayRecover reports whether requests may call recover, directly or in a library. If so, a panic
// may skip the assignment of an append's result, and the request still commits with the old slice.
func (c *Checker) mayRecover() bool {
	// A function that only the initialization reaches may still run in a request, but only if the
	// initialization stores it and a request then uses it as a func value.
	runsStored := slices.ContainsFunc(c.reached, func(b *body) bool { return !b.init && b.getsFuncValue() })
	for _, b := range c.reached {
		isLibrary := b.pkg.Module != nil && b.pkg.Module.Path != source.SfcPath
		// Stand-ins do not count, because those for package sync panic again after they recover.
		isStandIn := !isLibrary && !c.Libraries.IsOwn(b.pkg)
		if b.init && !runsStored || isStandIn {
			continue
		}
		for n := range ast.Preorder(b.node) {
			if call, ok := n.(*ast.CallExpr); ok && isBuiltin(b.info(), call, "recover") {
				return true
			}
		}
	}
	return false
}

// getsFuncValue reports whether b may use a func value that comes from elsewhere: from a variable,
// field, element or result, and not from a function name or literal in b.
func (b *body) getsFuncValue() bool {
	for n := range ast.Preorder(b.node) {
		var t types.Type
		switch n := n.(type) {
		case *ast.Ident:
			if v, ok := b.info().Uses[n].(*types.Var); ok {
				t = v.Type()
			}
		case *ast.CallExpr, *ast.IndexExpr, *ast.StarExpr, *ast.TypeAssertExpr:
			t = b.info().TypeOf(n.(ast.Expr))
		}
		if t == nil {
			continue
		}
		if _, isFunc := t.Underlying().(*types.Signature); isFunc {
			return true
		}
	}
	return false
}

// soleAssignment returns the two sides of s if s assigns one value with the operator op.
func soleAssignment(s ast.Stmt, op token.Token) (place, value ast.Expr) {
	set, ok := s.(*ast.AssignStmt)
	if !ok || set.Tok != op || len(set.Lhs) != 1 {
		return nil, nil
	}
	return ast.Unparen(set.Lhs[0]), ast.Unparen(set.Rhs[0])
}

// assignsBack reports whether the statements in following assign the variable result to the place
// old, before any of the statements can read the old slice.
func (c *Checker) assignsBack(b *body, result *ast.Ident, old ast.Expr, following []ast.Stmt) bool {
	for _, s := range following {
		place, value := soleAssignment(s, token.ASSIGN)
		isSamePlace := place != nil && types.ExprString(place) == types.ExprString(old)
		if isSamePlace && types.ExprString(unslice(value)) == result.Name {
			return true
		}
		if c.mayRevealOld(b, s, b.info().ObjectOf(result), old) {
			return false
		}
	}
	return false
}

// mayRevealOld reports whether the statement s may read old, which is a place in the receiver. It
// also returns true if s may change which place old denotes, or may skip the statements after s.
// Uses of result, which holds the result of the append, and of the variables that s declares are
// harmless.
func (c *Checker) mayRevealOld(b *body, s ast.Stmt, result types.Object, old ast.Expr) (may bool) {
	var operands []string // the variables in old, such as its keys
	for n := range ast.Preorder(old) {
		id, _ := n.(*ast.Ident)
		if v, ok := b.info().Uses[id].(*types.Var); ok && !v.IsField() {
			operands = append(operands, id.Name)
		}
	}
	source.EachWrite(s, func(place ast.Expr, _ ast.Node) {
		v := source.RootVar(b.info(), place)
		may = may || v == nil || slices.Contains(operands, v.Name())
	})
	for n := range ast.Preorder(s) {
		switch n := n.(type) {
		case *ast.Ident:
			isRedeclared := b.info().Defs[n] != nil && slices.Contains(operands, n.Name)
			used := b.info().Uses[n]
			isOwn := used != nil && (used == result || liesIn(source.Place(used), []ast.Node{s}))
			may = may || isRedeclared || !isOwn && c.mayReachState(used)
		case *ast.ReturnStmt:
			may = may || !inLiteral(n, s)
		case *ast.BranchStmt, *ast.GoStmt, *ast.DeferStmt:
			may = true
		}
	}
	return may
}

// mayReachState reports whether a use of the object o, which may be nil, may give access to the
// state of the receiver. That is true for the program's functions, and for variables that may
// contain pointers.
func (c *Checker) mayReachState(o types.Object) bool {
	switch o := o.(type) {
	case *types.Var:
		_, isBasic := o.Type().Underlying().(*types.Basic)
		return !isBasic && !o.IsField()
	case *types.Func:
		return o.Pkg() == nil || !c.code.IsStandard(o.Pkg())
	}
	return false
}

// inLiteral reports whether n is in a function literal within s.
func inLiteral(n ast.Node, s ast.Stmt) bool {
	for around := range ast.Preorder(s) {
		if _, isLiteral := around.(*ast.FuncLit); isLiteral && liesIn(n, []ast.Node{around}) {
			return true
		}
	}
	return false
}
