// This file refuses the use of the time and of random numbers in the initialisation of a program. They belong to a
// request, and there is none yet.

package check

import (
	"go/ast"
	"go/token"
	"strings"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// findInitial finds the bodies that the initialisation runs, including those that requests run too. It does not run the functions in a table, unless
// it also uses the table's variable.
func (c *Checker) findInitial() {
	c.initial = map[*body]bool{}
	var spread func(b *body)
	spread = func(b *body) {
		if c.initial[b] {
			return
		}
		c.initial[b] = true
		for to := range c.callees(b) {
			spread(to)
		}
		for _, r := range b.reads {
			spread(r.of)
		}
	}
	for _, b := range c.reached {
		if b.init && (b.from == nil && !b.isTable() || c.initial[b.from]) {
			spread(b)
		}
	}
}

// isTable reports whether b is an initialiser that calls nothing.
func (b *body) isTable() bool {
	calls := b.fn != nil
	ast.Inspect(b.node, func(n ast.Node) bool {
		call, isCall := n.(*ast.CallExpr)
		_, isLiteral := n.(*ast.FuncLit)
		calls = calls || isCall && !b.info().Types[call.Fun].IsType()
		return !calls && !isLiteral
	})
	return !calls
}

// checkInitial refuses functions such as time.Now in code that the initialisation runs. Their results depend on the
// request, so package variables would differ from process to process. row describes the function, n is the node that names
// it, and above holds the nodes around n.
func (c *Checker) checkInitial(b *body, n ast.Node, row library.Row, above []ast.Node) {
	if !c.initial[b] || !row.OfRequest() || runsLater(b, above) {
		return
	}
	code, why, keep := "SF1302", "whose time it could be", "the time"
	if strings.HasPrefix(row.Name, "math/rand") {
		code, why, keep = "SF1307", "whose id could seed it", "the number"
	}
	c.refuseHostUse(code, b, n, "calls "+library.ShortName(row.Name)+" while the program is initialised",
		"there is no request yet "+why+", and package variables are the same in every process").
		WithHelp("call it in a method or function that is requested, and keep %s in an entity", keep)
}

// runsLater reports whether a function that is named in the body b runs only after the initialisation. above holds the
// nodes around its name. The function runs later if it is stored as a value, as in `var clock = time.Now`, or if its name
// is in a function literal that is stored or returned. A literal that is called, or passed to a function, may run at once.
// In init functions, every function counts as called at once.
func runsLater(b *body, above []ast.Node) bool {
	if b.fn != nil && b.node.(*ast.FuncDecl).Name.Name == "init" {
		return false
	}
	value := true // the node below is used as a value, not called
	for i := len(above) - 1; i >= 0; i-- {
		switch up := above[i].(type) {
		case *ast.CallExpr:
			value = false
		case *ast.FuncLit:
			switch parent(above[:i]).(type) {
			case *ast.ReturnStmt, *ast.ValueSpec, *ast.KeyValueExpr, *ast.CompositeLit:
				return true
			}
			value = false
		case ast.Stmt:
			_, returned := up.(*ast.ReturnStmt)
			if value && returned {
				return true
			}
			value = false
		case *ast.ValueSpec, *ast.CompositeLit:
			if value {
				return true
			}
		}
	}
	return false
}

// refuseHostUse is like refuse, for a use of the standard library or of another module.
func (c *Checker) refuseHostUse(code string, b *body, n ast.Node, what, why string) *diag.Diagnostic {
	d := c.refuse(code, b, n, what, why)
	c.hostUses = append(c.hostUses, d)
	return d
}

// HostUses returns the places that are refused for what they use of the standard library or of other modules.
func (c *Checker) HostUses() (places []token.Pos) {
	for _, d := range c.hostUses {
		if !d.Warning {
			places = append(places, c.nodes[d].Pos())
		}
	}
	return places
}

// MissedInits returns the init functions that run outside of the program, although it uses variables that they may set.
func (c *Checker) MissedInits() []*ast.FuncDecl { return c.missedInits }

// isSetup reports whether b may use what row describes because only the initialisation runs it. Package frontend checks the func values that b makes.
func (c *Checker) isSetup(b *body, row library.Row) bool {
	return row.Initial && c.Settings.Allowed && !b.late
}

// isPrintedTo reports whether a variable of another package is the writer in a call such as fmt.Fprintf. above holds the nodes around its name.
func isPrintedTo(b *body, above []ast.Node) bool {
	call, ok := parent(above[:len(above)-1]).(*ast.CallExpr)
	if !ok {
		return false
	}
	fn := typeutil.StaticCallee(b.info(), call)
	return fn != nil && strings.HasPrefix(fn.FullName(), "fmt.Fprint") && call.Args[0] == parent(above)
}
