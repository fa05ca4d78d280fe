// This file warns of changes that are undone because a function that a process runs as a transaction returns an error.

package frontend

import (
	"go/ast"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/internal/paths"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/ir"
)

// changes is what a function has changed on a path.
type changes struct {
	first ir.Step // the first step whose effect a rollback undoes, or nil
	wrote bool    // to memory that may be the state of a caller
}

// A choice is the first step of a case of a select, in one context.
type choice struct {
	in   *callgraph.Node
	step ir.Step
}

// undoneCheck is the state of the method undone.
type undoneCheck struct {
	*compilation
	summaries map[*callgraph.Node][]paths.Outcome[changes]
	writes    map[ir.Step]bool   // to the state of the own entity
	cases     map[choice]changes // what the operation of the case changes
}

// undone warns of each function that a waiting process or a go statement calls as a transaction, and that may return an error after it has changed something.
func (c *compilation) undone() {
	u := &undoneCheck{c, map[*callgraph.Node][]paths.Outcome[changes]{}, map[ir.Step]bool{}, map[choice]changes{}}
	calls := u.transactions()
	if len(calls) == 0 {
		return
	}
	roots := c.calls.Where(func(n *callgraph.Node) bool { return calls[n].fn != nil })
	nodes := callgraph.Below(roots, callgraph.Runs)
	slices.Reverse(nodes) // callees first
	for _, fn := range callgraph.Funcs(nodes) {
		for _, step := range c.facts.WritingSteps(fn) {
			u.writes[step] = true
		}
	}
	for _, n := range nodes {
		u.findCases(n)
	}
	paths.Summarize(c.IR, nodes, u.summaries, u.transfer)
	slices.SortStableFunc(roots, func(a, b *callgraph.Node) int { return strings.Compare(a.Func.Name, b.Func.Name) })
	for _, n := range roots {
		fn, call, change := n.Func, calls[n], u.undoneIn(n)
		if change == nil {
			continue
		}
		if to := n.Callees(change); len(to) == 1 && to[0].Func.File != "" && u.undoneIn(to[0]) != nil { // such as for a method value
			fn, change = to[0].Func, u.undoneIn(to[0])
		}
		d := c.refuse("SF1610", fn, change, "%s may return an error after this, which undoes it: a process runs it as a transaction", inWords(fn.Name))
		if call.fn.File != "" {
			d = d.WithRelated(c.at(call.fn, call.step), "the process calls it here")
		}
		d.AsWarning().WithHelp("to keep the change, make it in a call without an error result, or return the error before another result: `(error, bool)`").
			WithHelp("or, if it should be undone, put `//sfc:rollback` above the function")
	}
}

// undoneIn returns a change of n that an error may undo without the consent of the source, or nil.
// If there are several such changes, undoneIn returns the first one in the function. It does not
// use the order of the outcomes, because that order depends on the rest of the program.
func (u *undoneCheck) undoneIn(n *callgraph.Node) ir.Step {
	if !paths.ReturnsError(n.Func) || u.wantsRollback(n.Func) {
		return nil
	}
	undone := map[ir.Step]bool{}
	for _, o := range u.summaries[n] {
		undone[o.Property.first] = undone[o.Property.first] || o.Last != paths.No
	}
	for step := range n.Func.Steps() {
		if undone[step] {
			return step
		}
	}
	return nil
}

// wantsRollback reports whether fn returns an error, and its declaration, or the one around it, has //sfc:rollback.
func (u *undoneCheck) wantsRollback(fn *ir.Func) (marked bool) {
	if d, ok := u.declaration(fn.File, fn.At).(*ast.FuncDecl); ok {
		_, marked = source.Directive("rollback", d.Doc)
	}
	return marked && paths.ReturnsError(fn)
}

// transactions returns the functions with an error result that waiting functions and go statements call as transactions, each with one of the calls.
func (u *undoneCheck) transactions() map[*callgraph.Node]spot {
	calls := map[*callgraph.Node]spot{}
	started := ir.Started(u.IR)
	for _, fn := range u.IR.Funcs {
		isGo := ir.CheckedCall(fn) != "" // its error undoes its call too
		for _, n := range u.calls.Of(fn) {
			for _, e := range n.Out {
				to := e.To.Func
				isTransaction := (n.Waits || isGo) && e.Kind&callgraph.Runs != 0 && !e.To.Waits && (to.Suspends || to.Self != "" || isGo && started[fn])
				if s, ok := e.Step.(*ir.Start); ok && s.On != nil && e.Kind == callgraph.Start { // a started method needs no checked call
					isTransaction = !e.To.Waits && !fn.Process
				}
				if isTransaction && to.File != "" && paths.ReturnsError(to) {
					calls[e.To] = spot{fn, e.Step}
				}
			}
		}
	}
	return calls
}

// findCases adds the cases of n's selects that may use a signal to u.cases. A receive of a type that nothing sends only asks whether the signal is closed.
func (u *undoneCheck) findCases(n *callgraph.Node) {
	operations := map[ast.Node][]*ir.Call{}
	for step := range n.Func.Steps() {
		switch s := step.(type) {
		case *ir.Call:
			if strings.HasPrefix(s.Func, "sfc.Sending[") || strings.HasPrefix(s.Func, "sfc.Receiving[") {
				operations[u.Nodes[s]] = append(operations[u.Nodes[s]], s)
			}
		case *ir.Switch:
			for i, op := range operations[u.Nodes[s]] {
				_, element, _ := strings.Cut(op.Func, "[")
				if i < len(s.Cases) && usesSignal(n, op) && u.IR.Func("sfc.Sending["+element) != nil {
					u.cases[choice{n, n.Func.Block(s.Cases[i].To).Steps()[0]}] = changes{first: s}
				}
			}
		}
	}
}

func usesSignal(n *callgraph.Node, call *ir.Call) bool {
	return slices.ContainsFunc(n.Callees(call), func(to *callgraph.Node) bool { return to.Signal })
}

// changesSignal reports whether a call in n may change a signal or a shared timer by itself.
func changesSignal(n *callgraph.Node, call *ir.Call) bool {
	switch name, _, _ := strings.Cut(call.Func, "["); name {
	case "sfc.SendNow", "sfc.Close", "sfc.Cancel", "sfc.CancelCause", "sfc.Timer.Stop", "sfc.Timer.ResetNow":
		return usesSignal(n, call)
	}
	return call.Func == "sfc.NewAlarm"
}

// then returns c followed by next.
func (c changes) then(next changes) changes {
	if c.wrote = c.wrote || next.wrote; c.first == nil {
		c.first = next.first
	}
	return c
}

func (u *undoneCheck) transfer(n *callgraph.Node, step ir.Step, c changes) (list []paths.Outcome[changes]) {
	c = c.then(u.cases[choice{n, step}])
	if n.Func.File != "" {
		c = c.then(u.own(n, step))
	}
	for _, callee := range n.Callees(step) {
		to := callee.Func
		_, isCallback := step.(*ir.CallExtern)
		printsLibraryValue := isCallback && ir.UsedByHost(to.Name[strings.LastIndexByte(to.Name, '.')+1:])&ir.OnValues != 0 && !u.Own(to.File)
		for _, o := range u.summaries[callee] {
			if callee.Sealed && !callee.Works || printsLibraryValue {
				o.Property = changes{}
			}
			writesThroughArgument := o.Property.wrote && u.writes[step] && u.mayWriteToCaller(callee)
			if o.Property.first != nil || writesThroughArgument {
				o.Property.first = step
			}
			if o.Last != paths.No && u.wantsRollback(to) { // only the changes of a call that succeeds are meant to stay
				list = append(list, paths.Outcome[changes]{Property: c, Last: paths.Yes})
				if o.Last == paths.Yes {
					continue
				}
				o.Last = paths.No
			}
			list = append(list, paths.Outcome[changes]{Property: c.then(o.Property), Last: o.Last})
		}
	}
	if _, isLibrary := step.(*ir.CallExtern); isLibrary || n.Callees(step) == nil {
		list = append(list, paths.Outcome[changes]{Property: c})
	}
	return list
}

// takesMemory reports whether a parameter or a captured variable of fn may point into a state.
func (u *undoneCheck) takesMemory(fn *ir.Func) bool {
	return slices.ContainsFunc(slices.Concat(fn.Params, fn.Captures), func(l *ir.Local) bool {
		return l.Name != fn.Self && ir.HasPointers(u.IR, l.Type)
	})
}

// mayWriteToCaller reports whether a call of n may change the state of the calling entity.
//
// It uses the call graph, because types alone are too imprecise: judged by types, every call of a
// func() error would write to a state as soon as any func() error in the program does.
func (u *undoneCheck) mayWriteToCaller(n *callgraph.Node) bool {
	isMethod := n.Func.Self != ""
	if isMethod && !u.takesMemory(n.Func) {
		return false
	}
	return slices.ContainsFunc(callgraph.Below([]*callgraph.Node{n}, callgraph.Runs), func(n *callgraph.Node) bool {
		return n.Writes || n.WritesUnknown && !isMethod
	})
}

// own returns what a step changes apart from the functions of the program that it calls.
func (u *undoneCheck) own(n *callgraph.Node, step ir.Step) (c changes) {
	if u.writesOwnMemory(n.Func, step) {
		return c
	}
	changed := u.writes[step]
	switch s := step.(type) {
	case *ir.Create, *ir.Destroy, *ir.Start:
		changed = true
	case *ir.Call:
		changed = changesSignal(n, s)
	case *ir.CallFunc, *ir.CallInterface, *ir.Invoke, *ir.Append:
		changed = false
	case *ir.CallExtern: // the writes of its callbacks are in their summaries
		// See ir.Effect for the meaning of the letters.
		c.wrote = !u.seemsToRead(s) && strings.ContainsAny(u.IR.Extern(s.Extern).Effects, "wWbpsk")
		changed = changed && c.wrote
	case *ir.Set:
		_, isLocal := s.Place.(*ir.Name)
		c.wrote = !isLocal
	case *ir.MapSet, *ir.MapDel, *ir.Clear, *ir.Copy:
		c.wrote = true
	}
	if changed {
		c.first = step
	}
	return c
}
