// This file refuses programs in which something else than a process waits.

package frontend

import (
	"fmt"
	"go/ast"
	"go/types"
	"path"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/frontend/internal/inplace"
	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/ir"
)

// waits refuses functions that clients can request, and methods of entities, if they may wait: a request that waits would hold all
// entities that it has touched. It also refuses processes that wait, and read and then change a field of an entity.
func (c *compilation) waits() {
	for _, fn := range c.waitingFuncs() {
		if inplace.Is(fn) { // The method that calls it is refused.
			continue
		}
		if callgraph.IsTransaction(fn) {
			c.refuseWaiting(fn)
			continue
		}
		for _, in := range c.lostUpdates(fn) {
			field, _ := accessed(in)
			c.refuse("SF1602", fn, in, "%s waits, and may change the field %s: that would be a transaction of its own, apart from the reads before it", inWords(fn.Name), field).
				WithHelp("make the change in a method that the process calls")
		}
	}
}

// waitingFuncs returns the functions of the program that wait in some context. The only closures
// among them are the bodies of loops over queries.
func (c *compilation) waitingFuncs() []*ir.Func {
	closures := map[string]bool{}
	for _, fn := range c.IR.Funcs {
		for step := range fn.Steps() {
			if x, ok := step.(*ir.Closure); ok {
				body := c.IR.Func(x.Func)
				closures[x.Func] = !body.Stepwise || callgraph.IsTransaction(body)
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(c.IR.Funcs), func(fn *ir.Func) bool { return !c.calls.Waits(fn) || fn.Outside != "" || closures[fn.Name] })
}

// learnWaitingMethods adds to c.Waiting the methods that were lowered as transactions, but wait, and reports whether there are new ones. They run
// in their process if they can. For one that is never called, its types decide.
func (c *compilation) learnWaitingMethods() bool {
	known, reached, declared := len(c.Waiting), c.checked.Functions(), map[ast.Node]*types.Func{}
	for m, d := range c.Funcs {
		declared[d.Decl], declared[d.Decl.Name] = m, m
	}
	for _, fn := range c.IR.Funcs {
		m := declared[c.Nodes[fn]]
		if fn.Self != "" && !inplace.Is(fn) && m != nil && (c.calls.Waits(fn) || !reached[m] && c.facts.Func(fn.Name).WaitsByType) {
			c.Waiting[m.FullName()] = true
		}
	}
	return len(c.Waiting) > known
}

// markStored sets ir.TypeDef.Stored, and reports whether it is set for any type.
func (c *compilation) markStored() (marked bool) {
	if c.previous == nil {
		return false
	}
	waits := func(m *ir.Method) bool { return c.IR.Func(m.Func).File != "" && c.calls.Waits(c.IR.Func(m.Func)) }
	for _, d := range c.IR.Types {
		old := c.previous.Type(d.Name)
		if old == nil || c.calls.Stored[d.Name] || !slices.ContainsFunc(d.Methods, waits) {
			continue
		}
		if c.before == nil && ir.Verify(c.previous) == nil {
			c.before = alias.Decide(c.previous, &alias.Options{Plain: c.PlainHost, Immutable: c.asked.Immutable}).Calls(ir.Analyze(c.previous))
		}
		d.Stored = old.Stored || c.before == nil || c.before.Stored[d.Name]
		marked = marked || d.Stored
	}
	return marked
}

// warnOfLost warns of a call that does not wait, but cannot be a transaction.
func (c *compilation) warnOfLost(e *callgraph.Edge) {
	fn, step := e.From.Func, e.Step
	if fn.File == "" {
		fn, step = e.To.Func, nil
	}
	c.refuse("SF1611", fn, step, "%s is no transaction here, also for callers that give it nothing that waits: they share this call with one that does", inWords(e.To.Func.Name)).
		AsWarning().WithHelp("call the function around it by its name, and not through an interface or a func value").
		WithHelp("or give the callers that wait a copy of the function under another name")
}

// waitIn returns a verb phrase for a call to a function that waits by itself: one outside, or one of package concurrent.
func waitIn(fn *ir.Func) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(fn.Name, "sfc."), "[")
	switch name {
	case "Select", "Receive", "Send":
		return "waits for a channel"
	case "BeginCall":
		return "makes an outside call"
	case "Go", "AfterFunc":
		return "starts a goroutine that shares its memory"
	}
	return "calls " + name
}

// refuseWaiting reports that root waits, with the calls that lead to the function for which it does.
func (c *compilation) refuseWaiting(root *ir.Func) {
	way := wayToWait(c.calls.Of(root), map[*callgraph.Node]bool{})
	if len(way) == 0 {
		c.refuse("SF1601", root, nil, "%s may wait: a request that waits holds everything that it has touched", inWords(root.Name))
		return
	}
	text, last := inWords(root.Name), way[len(way)-1]
	if c.pageCall(last.From.Func) != nil {
		c.refuseQuery(root, way)
		return
	}
	for _, e := range way[:len(way)-1] {
		text += fmt.Sprintf(" calls %s (%s:%d), which", inWords(e.To.Func.Name), path.Base(e.From.Func.File), ir.Line(e.Step))
	}
	d := c.refuse("SF1601", last.From.Func, last.Step, "%s %s: a request that waits holds everything that it has touched", text, waitIn(last.To.Func)).
		WithHelp("start a process that waits: `go f(x)`, where clients cannot request f").
		WithHelp("or make the call later: `time.AfterFunc(d, f)`")
	if root.Exported && root.Creates == "" {
		d.WithHelp("or let clients wait for its result: with `//sfc:process` above %s, a request starts it as a process, and it is no transaction", root.Name)
	}
	if root.Exported && root.Self == "" && c.Main.Types.Scope().Lookup(root.Name) == nil { // of a public package
		d.WithHelp("or, if only processes call %s: hide it from clients with `//sfc:internal`", root.Name)
	} else if root.Exported && root.Self == "" {
		d.WithHelp("or, if only processes call %s: give it a name that begins with a lower-case letter, so that clients cannot request it", root.Name)
	}
	if slices.ContainsFunc(way, func(e *callgraph.Edge) bool { _, byValue := e.Step.(*ir.CallFunc); return byValue }) {
		d.WithHelp("or, if another function is meant: keep the functions that wait in other variables, lists and maps than those that requests call")
	}
	for _, e := range way[:len(way)-1] {
		d.WithRelated(c.at(e.From.Func, e.Step), "%s calls %s", inWords(e.From.Func.Name), inWords(e.To.Func.Name))
	}
}

// wayToWait returns the first chain of calls from one of the nodes to a function that waits by itself, or nil. It avoids the nodes in seen.
func wayToWait(from []*callgraph.Node, seen map[*callgraph.Node]bool) []*callgraph.Edge {
	for _, n := range from {
		seen[n] = true
		for _, e := range n.Out {
			if e.Kind != callgraph.Call || !e.To.Waits || seen[e.To] {
				continue
			}
			if e.To.Func.Outside != "" || e.To.Func.File == "" {
				return []*callgraph.Edge{e}
			}
			if rest := wayToWait([]*callgraph.Node{e.To}, seen); rest != nil {
				return append([]*callgraph.Edge{e}, rest...)
			}
		}
	}
	return nil
}
