// This file refuses expressions that build large values from small ones.

package query

import (
	"fmt"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
)

// CEL counts what an evaluation does, and ends it when that is too much. But it counts a comparison only after it, and lists can share
// their parts: each map in [[1]].map(a, a + a).map(a, a + a)… doubles the list, so that 40 of them make one that takes years to
// search. Such a list needs a variable whose value is a list that the expression has built. So lists and maps may contain lists and maps
// of the state and those that consist of single values, but no others. Lists of the state cannot be added either, or repeated as in
// xs.map(x, ys).

// checkSize returns an error if an expression could build values that are much larger than the state and the expression.
func checkSize(a *ast.AST) error {
	refuse := func(e ast.Expr, why string) error {
		return fmt.Errorf("column %d: %s", a.SourceInfo().GetStartLocation(e.ID()).Column()+1, why)
	}
	collects := map[int64]bool{} // the additions in which macros such as filter collect their results
	for _, x := range ast.MatchDescendants(ast.NavigateAST(a), ast.KindMatcher(ast.ComprehensionKind)) {
		c := x.AsComprehension()
		for _, add := range ast.MatchDescendants(ast.NavigateExpr(a, c.LoopStep()), ast.FunctionMatcher(operators.Add)) {
			to := add.AsCall().Args()
			if to[0].Kind() != ast.IdentKind || to[0].AsIdent() != c.AccuVar() {
				continue
			}
			collects[add.ID()] = true
			for _, part := range partsOf(to[1]) {
				if !isSingle(a, part) && isOutside(part, c.IterVar()) {
					return refuse(part, "a filter cannot repeat a list of the state")
				}
			}
		}
	}
	for _, x := range ast.MatchDescendants(ast.NavigateAST(a), ast.AllMatcher()) {
		switch x.Kind() {
		case ast.StructKind:
			return refuse(x, "a filter cannot make objects")
		case ast.CallKind:
			if x.AsCall().FunctionName() == operators.Add && !isSingle(a, x) && !collects[x.ID()] {
				return refuse(x, "a filter cannot add lists: say x in a || x in b")
			}
		case ast.ListKind, ast.MapKind:
			for _, part := range partsOf(x) {
				if grows(a, part) {
					return refuse(part, "a list in a filter can contain lists of the state, but none that the filter has made")
				}
			}
		}
	}
	return nil
}

// isSingle reports whether the value of an expression is known to have no parts, as a number or a text.
func isSingle(a *ast.AST, e ast.Expr) bool {
	if e.AsCall().FunctionName() == calculateFunction {
		return true
	}
	switch a.GetType(e.ID()).Kind() {
	case cel.DynKind, cel.AnyKind, cel.ListKind, cel.MapKind, cel.StructKind, types.UnspecifiedKind, types.TypeParamKind, cel.OpaqueKind:
		return false
	}
	return true
}

// grows reports whether a value can be larger than the part of the state or of the expression that it comes from.
func grows(a *ast.AST, e ast.Expr) bool {
	if isSingle(a, e) {
		return false
	}
	switch e.Kind() {
	case ast.IdentKind, ast.SelectKind, ast.LiteralKind:
		return false
	case ast.CallKind:
		c := e.AsCall()
		switch c.FunctionName() {
		case operators.Index:
			return false
		case operators.Conditional:
			return grows(a, c.Args()[1]) || grows(a, c.Args()[2])
		}
	case ast.ListKind, ast.MapKind:
		for _, part := range partsOf(e) {
			if !isSingle(a, part) && (part.Kind() != ast.ListKind && part.Kind() != ast.MapKind || grows(a, part)) {
				return true
			}
		}
		return false
	}
	return true
}

// isOutside reports whether a value is a part of the state, but not of the value of the given variable.
func isOutside(e ast.Expr, variable string) bool {
	switch e.Kind() {
	case ast.IdentKind:
		return e.AsIdent() != variable
	case ast.SelectKind:
		return isOutside(e.AsSelect().Operand(), variable)
	case ast.CallKind:
		args := e.AsCall().Args()
		switch e.AsCall().FunctionName() {
		case operators.Index:
			return isOutside(args[0], variable)
		case operators.Conditional:
			return isOutside(args[1], variable) || isOutside(args[2], variable)
		}
	}
	return false
}

// partsOf returns the elements of a list literal, or the keys and values of a map literal.
func partsOf(e ast.Expr) (parts []ast.Expr) {
	if e.Kind() == ast.ListKind {
		return e.AsList().Elements()
	}
	if e.Kind() != ast.MapKind {
		return nil
	}
	for _, entry := range e.AsMap().Entries() {
		parts = append(parts, entry.AsMapEntry().Key(), entry.AsMapEntry().Value())
	}
	return parts
}
