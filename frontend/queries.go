// This file checks indexes and the calls of sfc.Select, and decides how loops over queries run.

package frontend

import (
	"go/ast"
	"slices"

	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/compile/irjson"
	"github.com/stateful-entities/sfc/internal/query"
	"github.com/stateful-entities/sfc/ir"
)

// markQueryLoops makes the body of each loop over a query run as a part of its process, rather than
// as one transaction.
//
// The body of a range-over-func loop is a closure, and a closure that does not wait would be one
// transaction. If a call in the body returned an error, the changes of that call would then not be
// rolled back, although they are in a loop over a slice.
func (c *compilation) markQueryLoops() {
	pages := c.calls.Where(func(n *callgraph.Node) bool { return n.Func.Outside == ir.Select })
	querying := callgraph.Above(pages, callgraph.Call)
	var bodies []*callgraph.Node
	for _, n := range querying {
		for _, made := range n.Out {
			loop, isLoop := c.Nodes[made.To.Func].(*ast.RangeStmt)
			runsQuery := func(e *callgraph.Edge) bool {
				return e.Kind == callgraph.Call && c.Nodes[e.Step] == loop && slices.Contains(querying, e.To)
			}
			if isLoop && made.Kind == callgraph.Make && slices.ContainsFunc(n.Out, runsQuery) {
				made.To.Func.Stepwise = true
				bodies = append(bodies, made.To)
			}
		}
	}
	if len(bodies) > 0 {
		c.facts = ir.Complete(c.IR)
		c.calls.Facts = c.facts
		c.calls.MarkWaiting(bodies)
	}
}

// pageCall returns the call with which fn reads the pages of a query, or nil if it has none.
func (c *compilation) pageCall(fn *ir.Func) *ir.Call {
	for step := range fn.Steps() {
		if call, ok := step.(*ir.Call); ok && c.IR.Func(call.Func).Outside == ir.Select {
			return call
		}
	}
	return nil
}

// checkFilters refuses the constant filters that do not fit their entity types and arguments.
func (c *compilation) checkFilters() {
	for _, fn := range c.IR.Funcs {
		call := c.pageCall(fn)
		if call == nil || c.IR.Func(call.Func).Query == nil {
			continue
		}
		page := c.IR.Func(call.Func)
		entity, q := ir.Selected(page), page.Query
		err := query.Check(c.IR, entity, q.Filter, q.ArgTypes(), q.More)
		if err != nil {
			filter := c.Nodes[call].(*ast.CallExpr).Args[1]
			c.Diags.Add(diag.New("SF1614", c.Position(filter), "the query of %s is not valid: %v", entity, err).
				WithHelp("a filter can name the fields of %s as its JSON has them, and the keys of its sfc.Args", entity))
		}
	}
}

// countIndexes refuses the entity types with too many indexes.
func (c *compilation) countIndexes() {
	for _, e := range c.SortedEntities() {
		if len(c.Indexed) == 0 || c.IR.Entity(e.Name) == nil {
			continue
		}
		if _, err := irjson.Indexes(c.IR, e.Name); err != nil {
			c.Diags.Add(diag.New("SF1122", c.Position(e.Spec.Name), "%v", err).
				WithHelp("remove //sfc:index from the struct that many fields lead to"))
		}
	}
}

// refuseQuery reports the error that root, which is a transaction, runs a query. The argument way
// is the chain of calls from root to the query.
func (c *compilation) refuseQuery(root *ir.Func, way []*callgraph.Edge) {
	last := way[len(way)-1]
	d := c.refuse("SF1613", last.From.Func, last.Step, "%s ranges over sfc.Select in a request: a query is no part of a transaction", inWords(root.Name)).
		WithHelp("run the loop in a process: `go f(x)`, where clients cannot request f")
	if root.Exported && root.Creates == "" {
		d.WithHelp("or let clients wait for its result, with `//sfc:process` above %s", root.Name)
	}
	for _, e := range way[:max(0, len(way)-2)] {
		d = d.WithRelated(c.at(e.From.Func, e.Step), "%s calls %s", inWords(e.From.Func.Name), inWords(e.To.Func.Name))
	}
}
