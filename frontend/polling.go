// This file warns of loops that wait by polling, in a transaction.

package frontend

import (
	"go/ast"
	"slices"

	"github.com/stateful-entities/sfc/frontend/internal/paths"
	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/ir"
)

// polling warns of each function of a process that does not wait, and only returns once a channel or context is ready. Such a function is one
// transaction, during which nothing else runs that could make it ready.
func (c *compilation) polling() {
	if c.IR.Func("sfc.Poll") == nil && c.IR.Func("sfc.Context.Err") == nil {
		return
	}
	g, started := c.calls, ir.Started(c.IR)
	nodes := callgraph.Below(g.Where(func(n *callgraph.Node) bool { return started[n.Func] }), callgraph.Runs)
	nodes = slices.DeleteFunc(nodes, func(n *callgraph.Node) bool { return n.Func.File == "" || n.Waits })
	slices.Reverse(nodes)                 // callees first
	type outcomes = []paths.Outcome[bool] // whether the path has polled
	idle, polls := map[*callgraph.Node]outcomes{}, map[*callgraph.Node]ir.Step{}
	paths.Summarize(c.IR, nodes, idle, func(n *callgraph.Node, step ir.Step, polled bool) (list outcomes) {
		_, isSwitch := step.(*ir.Switch)
		_, isSelect := c.Nodes[step].(*ast.SelectStmt)
		if call, ok := step.(*ir.Call); ok && call.Func == "sfc.Context.Err" || isSwitch && isSelect {
			polls[n] = step
			return outcomes{{Property: true, Last: paths.No}}
		}
		callees := n.Callees(step)
		if callees == nil || slices.ContainsFunc(callees, func(to *callgraph.Node) bool { return idle[to] == nil }) {
			list = outcomes{{Property: polled}}
		}
		for _, to := range callees {
			for _, o := range idle[to] {
				if list = append(list, paths.Outcome[bool]{Property: polled || o.Property, Last: o.Last}); o.Property {
					polls[n] = step
				}
			}
		}
		return list
	})
	for _, n := range slices.Backward(nodes) {
		if fn := n.Func; len(idle[n]) == 0 && polls[n] != nil && g.Repeats(fn, polls[n]) {
			c.refuse("SF1609", fn, polls[n], "%s polls in a loop, but is one transaction, in which nothing else runs: it may go on until it exceeds a limit", inWords(fn.Name)).
				AsWarning().WithHelp("wait for the channel, or call time.Sleep in the loop")
		}
	}
}
