// This file checks the statements that start processes, go f(x) and time.AfterFunc(d, f).

package check

import (
	"go/ast"

	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/source"
)

// checkProcess checks the statement n in the body b, which starts a process.
func (c *Checker) checkProcess(b *body, n ast.Node) {
	if c.initial[b] {
		c.refuse("SF1201", b, n, "starts a process while the program is initialised", "it would start again with every start of the program").
			WithHelp("start it in a function that is requested")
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
