// This file checks the statements that start processes, go f(x) and time.AfterFunc(d, f).

package check

import (
	"go/ast"
	"go/types"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
)

// checkProcess checks the statement n in the body b, which runs f as a process. above holds the nodes around it.
func (c *Checker) checkProcess(b *body, n ast.Node, f ast.Expr, above []ast.Node) {
	if c.initial[b] {
		c.refuse("SF1201", b, n, "starts a process while the program is initialised", "it would start again with every start of the program").
			WithHelp("start it in a function that is requested")
	}
	fn, _ := typeutil.Callee(b.info(), &ast.CallExpr{Fun: f}).(*types.Func)
	if sig, ok := b.info().TypeOf(f).Underlying().(*types.Signature); ok && (fn == nil || c.ours(fn.Pkg())) { // as for fmt.Println
		if r := sig.Results(); r.Len() > 0 && isError(r.At(r.Len()-1).Type()) {
			c.refuse("SF1604", b, n, "starts "+types.ExprString(f)+" as a process", "nobody receives the error that it returns").
				WithHelp("handle the error in a function literal: `go func() { if err := …; err != nil { … } }()`")
		}
	}
}

// checkAfterFunc refuses uses of time.AfterFunc other than in an ordinary call. id names the function of row in the body b, and above holds the
// nodes around it.
func (c *Checker) checkAfterFunc(b *body, id *ast.Ident, row library.Row, above []ast.Node) {
	if row.Name != "time.AfterFunc" {
		return
	}
	name, up := qualified(id, above)
	if call, ok := up.(*ast.CallExpr); ok && ast.Unparen(call.Fun) == name && source.IsAfterFunc(b.info(), call) {
		switch parent(around(call, above)).(type) {
		case *ast.DeferStmt, *ast.GoStmt:
		default:
			return
		}
	}
	c.refuse("SF1605", b, id, "puts off a call of time.AfterFunc", "the compiler must see the function that it starts").
		WithHelp("write a function literal around it: `defer func() { time.AfterFunc(d, f) }()`")
}
