// This file has package blocking decide about sends and locks, and reports those that cannot wait where Go would.

package frontend

import (
	"go/ast"
	"go/token"

	"github.com/stateful-entities/sfc/frontend/internal/blocking"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// locking is what package blocking has found in the program with marks.
type locking struct {
	guarded map[ast.Node]bool // the statements that always run under a durable lock
	diags   diag.List
}

// learnModes adds the modes of sends and locks to the plan, and reports whether any is new.
func (c *compilation) learnModes() bool {
	c.locking = locking{guarded: map[ast.Node]bool{}}
	if len(c.Marks) == 0 {
		return false
	}
	r := c.plan.Blocking.Extend(c.calls, c.Marks, func(fn *ir.Func) ast.Node { return c.declaration(fn.File, fn.At) })
	for _, m := range r.Methods {
		c.Waiting[m] = true
	}
	for step, is := range r.Guarded {
		all, seen := c.locking.guarded[c.Nodes[step]]
		c.locking.guarded[c.Nodes[step]] = is && (all || !seen)
	}
	for _, found := range r.Findings {
		if d := c.blockingDiagnostic(found); d != nil {
			c.locking.diags.Add(d)
		}
	}
	return r.Changed
}

// unmark notes that the modes are final. The program is lowered again if it has steps that only mark a site.
func (c *compilation) unmark() outcome {
	marked := c.plan.Marks
	c.plan.Marks = false
	for _, site := range c.Marks {
		if marked && site.Op != blocking.Send {
			return c.learn(sharing, "that no further lock waits")
		}
	}
	return next
}

// positions returns the value of Result.Blocking.
func (c *compilation) positions() map[token.Position]bool {
	all := map[token.Position]bool{}
	for key, mode := range c.plan.Blocking.Modes {
		if key.Op != blocking.Address {
			all[c.Fset.Position(key.End)] = mode.Waits
		}
	}
	for _, m := range c.Clients {
		for _, call := range m.Calls {
			all[c.Fset.Position(ast.Unparen(call.Fun).End())] = true
		}
	}
	return all
}

// blockingDiagnostic returns the diagnostic for a finding, or nil if it needs none.
func (c *compilation) blockingDiagnostic(found blocking.Finding) (d *diag.Diagnostic) {
	at := c.Position(found.At)
	if found.Op == blocking.Send {
		d = diag.New("SF1609", at, "a process may run this send as a part of a transaction, which cannot wait: it panics if it would block").AsWarning()
		if found.Requested {
			d.WithHelp("to wait, send in a function that no request calls")
		} else {
			d.WithHelp("to wait, send in a select without a default case: `select { case c <- v: }`")
		}
		return d.WithHelp("or say what happens if the channel is full, in a select with a default case")
	}
	if found.Op == blocking.Reset || found.Op == blocking.Do {
		return diag.New("SF1609", at, "a process may call %s here, where it cannot wait: it panics if another goroutine is involved", found.Op).
			WithHelp("call it in a function that neither a request nor a package variable names").AsWarning()
	}
	held := c.at(found.Held.Func, found.Held.Step)
	if found.Promoted {
		at = held
	}
	const inMethod = "move the code between Lock and Unlock into a method that does not wait: each call of it is a transaction"
	const durable = "or lock a field of the entity itself that no request locks: that is a durable lock"
	switch {
	case found.Direct && found.Requested:
		d = diag.New("SF1602", at, "a process holds the mutex of an entity beyond one transaction, and requests lock it too: they cannot wait for it")
	case found.Direct && !found.Waits, found.Unstored:
		d = diag.New("SF1602", at, "a process holds the mutex of an entity beyond one transaction, but reaches it through a pointer, an index or an interface")
	case found.Waits:
		return nil
	default:
		d = diag.New("SF1609", at, "the mutex may be held beyond one transaction, and this %s cannot wait for it: it panics then", found.Op).AsWarning()
	}
	if found.Held.Step == nil {
		d = d.WithRelated(held, "%s may return while it is held", inWords(found.Held.Func.Name))
	} else if found.Held.Func.File != "" {
		d = d.WithRelated(held, "it is held here")
	}
	return d.WithHelp(inMethod).WithHelp(durable)
}
