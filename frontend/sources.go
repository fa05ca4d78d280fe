// This file adds the source of each wait to the IR, for goroutine dumps.

package frontend

import (
	"fmt"
	"go/ast"
	"go/types"
	"strings"

	"github.com/stateful-entities/sfc/ir"
)

// noteSources sets the field Source of the calls in which a goroutine can wait.
func (c *compilation) noteSources() {
	waits := map[string]bool{}
	for _, fn := range c.IR.Funcs {
		waits[fn.Name] = c.facts.Func(fn.Name).Waits && (fn.File == "" || fn.Outside != "") && fn.Name != "sfc.Go" && fn.Name != "sfc.BeginCall"
	}
	for _, fn := range c.IR.Funcs {
		for step := range fn.Steps() {
			if call, ok := step.(*ir.Call); ok && waits[call.Func] {
				call.Source = sourceOf(c.Nodes[step])
			}
		}
	}
}

// sourceOf returns the text of an operation that waits. For a select, each case is on a further line.
func sourceOf(n ast.Node) string {
	switch n := n.(type) {
	case ast.Expr:
		return fmt.Sprintf("%.200s", strings.ReplaceAll(types.ExprString(n), "\n", " "))
	case *ast.ExprStmt:
		return sourceOf(n.X)
	case *ast.AssignStmt:
		return sourceOf(n.Rhs[0])
	case *ast.ReturnStmt:
		if len(n.Results) == 1 {
			return sourceOf(n.Results[0])
		}
	case *ast.DeferStmt:
		return sourceOf(n.Call)
	case *ast.GoStmt:
		return sourceOf(n.Call)
	case *ast.SendStmt:
		return sourceOf(n.Chan) + " <- " + sourceOf(n.Value)
	case *ast.RangeStmt:
		return "range " + sourceOf(n.X)
	case *ast.SelectStmt:
		lines := []string{"select"}
		for _, c := range n.Body.List {
			lines = append(lines, sourceOf(c.(*ast.CommClause).Comm))
		}
		return strings.Join(lines, "\n")
	}
	return ""
}
