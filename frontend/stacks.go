// This file describes the transactions of processes by their call stacks, for programs that run as plain Go.

package frontend

import (
	"fmt"
	"go/ast"
	"go/token"
	"path"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/ir"
)

// stacks returns the value of Result.Stacks.
func (c *compilation) stacks() map[token.Position][]string {
	nodes := map[ast.Node][]*callgraph.Node{}
	for _, n := range c.calls.Nodes {
		if code := c.code(n.Func); code != nil {
			nodes[code] = append(nodes[code], n)
		}
	}
	all := map[token.Position][]string{}
	for code, list := range nodes {
		end := c.Fset.Position(code.End())
		switch {
		case !slices.ContainsFunc(list, func(n *callgraph.Node) bool { return n.Waits }):
			all[end] = nil
		case slices.ContainsFunc(list, func(n *callgraph.Node) bool { return !n.Waits && n.Works }):
			for _, n := range list {
				all[end] = append(all[end], c.stack(n))
			}
			all[end] = slices.Compact(slices.Sorted(slices.Values(all[end])))
		default:
			all[end] = []string{"true"}
		}
	}
	return all
}

// code returns the declaration or literal of fn, or nil if the compiler has added fn.
func (c *compilation) code(fn *ir.Func) ast.Node {
	if lit, ok := c.Nodes[fn].(*ast.FuncLit); ok && fn.File != "" {
		return lit
	}
	if d, ok := c.declaration(fn.File, fn.At).(*ast.FuncDecl); ok && (c.Nodes[fn] == d || c.Nodes[fn] == d.Name) && !fn.Process {
		return d
	}
	return nil
}

// stack returns an element of Result.Stacks. It ends where the callers of n are not certain, or in another goroutine.
func (c *compilation) stack(n *callgraph.Node) string {
	frames := []string{fmt.Sprint(n.Waits)}
	for seen := map[*callgraph.Node]bool{}; !seen[n]; {
		seen[n] = true
		calls := slices.DeleteFunc(slices.Clone(n.In), func(e *callgraph.Edge) bool { return e.Kind != callgraph.Call || seen[e.From] })
		if len(calls) != 1 || calls[0].From.Func.File == "" {
			break
		}
		n = calls[0].From
		if _, isLoop := c.Nodes[n.Func].(*ast.RangeStmt); isLoop || c.code(n.Func) != nil {
			frames = append(frames, c.callLines(c.Nodes[calls[0].Step]))
		}
	}
	return strings.Join(frames, "\n")
}

// callLines returns the lines that Go's stack may show during a call in n, or "" if these are unknown.
func (c *compilation) callLines(n ast.Node) (lines string) {
	if _, deferred := n.(*ast.DeferStmt); deferred || n == nil {
		return ""
	}
	ast.Inspect(n, func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok {
			lines += fmt.Sprintf("/%s:%d/", path.Base(c.File(call.Lparen)), c.Line(call.Lparen))
		}
		_, isBlock := n.(*ast.BlockStmt)
		return !isBlock
	})
	return lines
}
