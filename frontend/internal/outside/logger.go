// This file recognizes the loggers that can be replaced by the server's log.

package outside

import (
	"go/ast"
	"go/types"
	"slices"
)

// ServerLoggers returns the calls that create a logger which can be replaced by the server's log,
// such as slog.New(slog.NewJSONHandler(os.Stderr, nil)). The result also includes the statements
// that only declare the handler or the options for such a call.
//
// The server decides the format and the level of its log. A handler with the option ReplaceAttr is
// not replaced, because that option may remove secrets.
func (c *Code) ServerLoggers() map[ast.Node]bool {
	found := map[ast.Node]bool{}
	isSlog := func(p *types.Package) bool { return p.Path() == "log/slog" }
	for o, d := range c.all() {
		if o == nil || !slices.ContainsFunc(o.Pkg().Imports(), isSlog) {
			continue
		}
		for n := range ast.Preorder(d.node) {
			l := &logger{declaration: d, code: c}
			if !l.isMadeBy(n) {
				continue
			}
			for _, part := range append(l.statements, n) {
				found[part] = true
			}
		}
	}
	return found
}

// A logger holds the state for deciding whether one call creates such a logger.
type logger struct {
	*declaration
	code       *Code
	statements []ast.Node // the declarations of the variables that valueOf has resolved
}

func (l *logger) isMadeBy(n ast.Node) bool {
	call, ok := n.(*ast.CallExpr)
	if !ok || !l.names(call.Fun, "log/slog", "New") {
		return false
	}
	handler, ok := l.valueOf(call.Args[0]).(*ast.CallExpr)
	if !ok || !l.names(handler.Fun, "log/slog", "NewJSONHandler", "NewTextHandler") || !l.names(handler.Args[0], "os", "Stdout", "Stderr") {
		return false
	}
	address, ok := l.valueOf(handler.Args[1]).(*ast.UnaryExpr)
	if !ok {
		return l.info.Types[handler.Args[1]].IsNil()
	}
	options, ok := l.valueOf(address.X).(*ast.CompositeLit)
	return ok && !slices.ContainsFunc(options.Elts, func(x ast.Expr) bool {
		option, isKeyed := x.(*ast.KeyValueExpr)
		return !isKeyed || types.ExprString(option.Key) == "ReplaceAttr" || l.changesVariables(option.Value)
	})
}

// names reports whether x is one of the given names in the package with the given path.
func (l *logger) names(x ast.Expr, path string, names ...string) bool {
	sel, ok := ast.Unparen(x).(*ast.SelectorExpr)
	return ok && slices.Contains(names, sel.Sel.Name) && l.info.Selections[sel] == nil && l.info.Uses[sel.Sel].Pkg().Path() == path
}

// valueOf returns the initial value of x if x is a local variable that is used nowhere else.
// Otherwise it returns x.
func (l *logger) valueOf(x ast.Expr) ast.Expr {
	use, isName := ast.Unparen(x).(*ast.Ident)
	if !isName {
		return ast.Unparen(x)
	}
	var declared *ast.AssignStmt
	for n := range ast.Preorder(l.node) {
		switch n := n.(type) {
		case *ast.Ident:
			if n != use && l.info.Uses[n] == l.info.Uses[use] {
				return x
			}
		case *ast.AssignStmt:
			if name, _ := n.Lhs[0].(*ast.Ident); len(n.Lhs) == 1 && l.info.Defs[name] == l.info.Uses[use] {
				declared = n
			}
		}
	}
	if declared == nil {
		return x
	}
	l.statements = append(l.statements, declared)
	return ast.Unparen(declared.Rhs[0])
}

// changesVariables reports whether x calls a function of the module that may change one of the
// module's package variables. The compiled program does not evaluate the options of a replaced
// logger, so such a change would be lost.
func (l *logger) changesVariables(x ast.Expr) bool {
	all, changed := l.code.all(), map[*types.Var]bool{}
	for n := range ast.Preorder(x) {
		id, _ := n.(*ast.Ident)
		if fn, ok := l.info.Uses[id].(*types.Func); ok {
			all.search(func(d *declaration) bool { all.noteChangedTables(d, changed); return false }, fn)
		}
	}
	for v := range changed {
		if all[v] != nil && l.code.isOwn(v.Pkg()) {
			return true
		}
	}
	return false
}
