// This file leaves init functions that set up clients to the server, which runs them as plain Go.

package outside

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

// Inits has the init functions that are no part of the program, with the package variables that each may set or change.
type Inits map[*ast.FuncDecl]map[*types.Var]bool

// Move adds the init functions that are refused, and belong to an outside package, or set a client or a variable of a marked function.
// It reports whether there are any.
// refused is as for [Methods.Move].
func (all Inits) Move(c *Code, refused func(ast.Node) bool) (moved bool) {
	declared := declarations(c.Packages)
	needed := map[*declaration]bool{}
	declared.search(func(d *declaration) bool { needed[d] = true; return false }, c.Marked...)
	for o, d := range declared {
		decl, ok := d.node.(*ast.FuncDecl)
		if !ok || runsLate(decl) || all[decl] != nil || !declared.reaches(refused, o) {
			continue
		}
		changed := map[*types.Var]bool{}
		declared.search(func(d *declaration) bool { d.noteChanged(changed); return false }, o)
		belongs := slices.ContainsFunc(c.Outside, func(path string) bool { return strings.HasPrefix(o.Pkg().Path()+"/", path+"/") })
		for v := range changed {
			belongs = belongs || c.isClient(v) || needed[declared[v]]
		}
		if belongs {
			all[decl], moved = changed, true
		}
	}
	return moved
}

// noteChanged adds the package variables that d names, except for errors, numbers and strings that it only reads, also in fields.
func (d *declaration) noteChanged(changed map[*types.Var]bool) {
	ast.PreorderStack(d.node, nil, func(n ast.Node, above []ast.Node) bool {
		e, _ := n.(ast.Expr)
		v, ok := packageLevel(d.info, e).(*types.Var)
		if !ok {
			return true
		}
		for d.wraps(above[len(above)-1]) {
			e, above = above[len(above)-1].(ast.Expr), above[:len(above)-1]
		}
		_, constant := d.info.TypeOf(e).Underlying().(*types.Basic)
		constant = constant || d.info.TypeOf(e) == errorType
		switch up := above[len(above)-1].(type) {
		case *ast.AssignStmt:
			constant = constant && !slices.Contains(up.Lhs, e)
		case *ast.UnaryExpr:
			constant = constant && up.Op != token.AND
		case *ast.IncDecStmt, *ast.RangeStmt, *ast.SelectorExpr:
			constant = false
		}
		if !constant {
			changed[v] = true
		}
		return false
	})
}

// wraps reports whether n is a parenthesis or selects a field.
func (d *declaration) wraps(n ast.Node) bool {
	sel, _ := n.(*ast.SelectorExpr)
	_, isParen := n.(*ast.ParenExpr)
	return isParen || d.info.Selections[sel] != nil && d.info.Selections[sel].Kind() == types.FieldVal
}

// Setter returns the first of the functions that may set or change v, or nil.
func (all Inits) Setter(v *types.Var) (first *ast.FuncDecl) {
	for d, changed := range all {
		if changed[v] && (first == nil || d.Pos() < first.Pos()) {
			first = d
		}
	}
	return first
}
