// This file recognizes the loggers that stand for the server's log.

package outside

import (
	"go/ast"
	"go/types"
	"slices"
)

// IsServerLogger reports whether n makes a logger that stands for the server's log, as
// slog.New(slog.NewJSONHandler(os.Stderr, nil)) does. The server decides the format and the level.
// ReplaceAttr may remove secrets, so a handler with that option does not count.
func (s *Settings) IsServerLogger(info *types.Info, n ast.Node) bool {
	names := func(x ast.Expr, path string, names ...string) bool {
		sel, ok := ast.Unparen(x).(*ast.SelectorExpr)
		return ok && slices.Contains(names, sel.Sel.Name) && info.Selections[sel] == nil && info.Uses[sel.Sel].Pkg().Path() == path
	}
	call, ok := n.(*ast.CallExpr)
	if !ok || !s.Allowed || !names(call.Fun, "log/slog", "New") {
		return false
	}
	handler, ok := ast.Unparen(call.Args[0]).(*ast.CallExpr)
	if !ok || !names(handler.Fun, "log/slog", "NewJSONHandler", "NewTextHandler") || !names(handler.Args[0], "os", "Stdout", "Stderr") {
		return false
	}
	address, ok := ast.Unparen(handler.Args[1]).(*ast.UnaryExpr)
	if !ok {
		return info.Types[handler.Args[1]].IsNil()
	}
	options, ok := address.X.(*ast.CompositeLit)
	return ok && !slices.ContainsFunc(options.Elts, func(x ast.Expr) bool {
		option, isKeyed := x.(*ast.KeyValueExpr)
		return !isKeyed || types.ExprString(option.Key) == "ReplaceAttr"
	})
}
