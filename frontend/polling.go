// This file warns of loops that wait by polling, in a transaction.

package frontend

import (
	"go/ast"
	"slices"

	"github.com/stateful-entities/sfc/frontend/internal/paths"
	"github.com/stateful-entities/sfc/ir"
)

// polling warns of each function of a process that does not wait, and only returns once a channel or context is ready. Such a function is one
// transaction, during which nothing else runs that could make it ready.
func (f *finisher) polling() {
	if f.IR.Func("sfc.Poll") == nil && f.IR.Func("sfc.Context.Err") == nil {
		return
	}
	g, started := paths.NewGraph(f.IR, f.facts), ir.Started(f.IR)
	inProcess := g.Below(func(fn *ir.Func) bool { return started[fn] })
	funcs := slices.DeleteFunc(slices.Clone(f.IR.Funcs), func(fn *ir.Func) bool { return !inProcess[fn] || fn.File == "" || g.Waits(fn) })
	type outcomes = []paths.Outcome[bool] // whether the path has polled
	idle, polls := map[*ir.Func]outcomes{}, map[*ir.Func]ir.Step{}
	paths.Summarize(g, funcs, idle, func(fn *ir.Func, step ir.Step, polled bool) (list outcomes) {
		_, isSwitch := step.(*ir.Switch)
		_, isSelect := f.Nodes[step].(*ast.SelectStmt)
		if call, ok := step.(*ir.Call); ok && call.Func == "sfc.Context.Err" || isSwitch && isSelect {
			polls[fn] = step
			return outcomes{{Property: true, Last: paths.No}}
		}
		callees := g.Callees(step)
		if callees == nil || slices.ContainsFunc(callees, func(to *ir.Func) bool { return idle[to] == nil }) {
			list = outcomes{{Property: polled}}
		}
		for _, to := range callees {
			for _, o := range idle[to] {
				if list = append(list, paths.Outcome[bool]{Property: polled || o.Property, Last: o.Last}); o.Property {
					polls[fn] = step
				}
			}
		}
		return list
	})
	for _, fn := range funcs {
		if len(idle[fn]) == 0 && polls[fn] != nil && g.Repeats(fn, polls[fn]) {
			f.refuse("SF1609", fn, polls[fn], "%s polls in a loop, but is one transaction, in which nothing else runs: it may go on until it exceeds a limit", inWords(fn.Name)).
				AsWarning().WithHelp("wait for the channel, or call time.Sleep in the loop")
		}
	}
}
