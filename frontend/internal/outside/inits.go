// This file leaves init functions that set up clients to the server, which runs them as plain Go.

package outside

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/types/typeutil"
)

// Inits has the init functions that are no part of the program, with the package variables that each may set or change.
type Inits map[*ast.FuncDecl]map[*types.Var]bool

// Move adds the init functions that are refused, and belong to an outside package, or set a client or a variable of a marked function.
// It reports whether there are any.
// refused is as for [Methods.Move].
func (all Inits) Move(c *Code, refused func(ast.Node) bool) (moved bool) {
	declared := c.all()
	needed := map[*declaration]bool{}
	declared.search(func(d *declaration) bool { needed[d] = true; return false }, c.Marked...)
	for o, d := range declared {
		decl, ok := d.node.(*ast.FuncDecl)
		if !ok || runsLate(decl) || all[decl] != nil || c.Staying[decl] != nil || !declared.reaches(refused, o) {
			continue
		}
		changed := declared.changedBy(o)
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

// changedBy returns the result of [code.noteChanged] for the function fn and all that it needs.
func (c code) changedBy(fn types.Object) map[*types.Var]bool {
	changed := map[*types.Var]bool{}
	c.search(func(d *declaration) bool { c.noteChanged(d, changed, nil, 0); return false }, fn)
	return changed
}

// noteChanged adds the package variables that d names, except for errors, numbers and strings that it only reads, also in fields.
// The value is false for a variable of which it only takes the length, or a copy without references.
// If param is not nil, noteChanged examines the uses of that parameter instead of package
// variables. depth is then the number of calls that were followed to reach d.
func (c code) noteChanged(d *declaration, changed map[*types.Var]bool, param *types.Var, depth int) {
	ast.PreorderStack(d.node, nil, func(n ast.Node, above []ast.Node) bool {
		e, _ := n.(ast.Expr)
		v, ok := packageLevel(d.info, e).(*types.Var)
		if id, isName := e.(*ast.Ident); param != nil {
			v, ok = param, isName && d.info.Uses[id] == param
		}
		if !ok {
			return true
		}
		for d.wraps(above[len(above)-1]) {
			e, above = above[len(above)-1].(ast.Expr), above[:len(above)-1]
		}
		_, constant := d.info.TypeOf(e).Underlying().(*types.Basic)
		constant = constant || d.info.TypeOf(e) == errorType
		reads, byValue := true, false
		switch up := above[len(above)-1].(type) {
		case *ast.AssignStmt:
			reads = !slices.Contains(up.Lhs, e)
		case *ast.UnaryExpr:
			reads = up.Op != token.AND
			if call, ok := above[len(above)-2].(*ast.CallExpr); ok {
				byValue = c.onlyReads(typeutil.StaticCallee(d.info, call), slices.Index(call.Args, ast.Expr(up)), depth)
			}
		case *ast.IncDecStmt, *ast.RangeStmt:
			reads = false
		case *ast.CallExpr:
			byValue = d.info.Uses[nameIn(d.info, up.Fun)] == types.Universe.Lookup("len") ||
				c.onlyReads(typeutil.StaticCallee(d.info, up), slices.Index(up.Args, e), depth)
		case *ast.SelectorExpr:
			method, ok := d.info.Uses[up.Sel].(*types.Func)
			reads, byValue = false, ok && isFlat(method.Signature().Recv().Type())
		}
		if !constant || !reads {
			copies := byValue || reads && isFlat(d.info.TypeOf(e))
			changed[v] = changed[v] || !copies
		}
		return false
	})
}

// onlyReads reports whether the function fn uses its argument with the index i only to copy values
// that contain no references. fn may be nil.
func (c code) onlyReads(fn *types.Func, i, depth int) bool {
	if fn == nil || c[fn] == nil || i < 0 || fn.Signature().Variadic() || i >= fn.Signature().Params().Len() || depth == 3 {
		return false
	}
	param, changed := fn.Signature().Params().At(i), map[*types.Var]bool{}
	c.noteChanged(c[fn], changed, param, depth+1)
	return fn.Signature().Recv() == nil && !changed[param]
}

// isFlat reports whether t is a basic type, or a struct of flat types.
func isFlat(t types.Type) bool {
	if s, ok := t.Underlying().(*types.Struct); ok {
		return !slices.ContainsFunc(slices.Collect(s.Fields()), func(f *types.Var) bool { return !isFlat(f.Type()) })
	}
	_, basic := t.Underlying().(*types.Basic)
	return basic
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

// mentions reports whether v is among the variables of one of the functions, even if that only copies it.
func (all Inits) mentions(v *types.Var) bool {
	for _, changed := range all {
		if _, ok := changed[v]; ok {
			return true
		}
	}
	return false
}
