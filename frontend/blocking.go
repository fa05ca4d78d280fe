// This file has package blocking decide about sends and locks, and reports those that cannot wait where Go would.

package frontend

import (
	"go/ast"
	"go/token"
	"slices"

	"github.com/stateful-entities/sfc/frontend/internal/blocking"
	"github.com/stateful-entities/sfc/frontend/lower"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/diag"
	"github.com/stateful-entities/sfc/ir"
)

// decideBlocking adds to the plan, and reports whether it has. marked returns the program with marks.
//
// It withdraws the findings about assignments under a durable lock, which keeps the other writers out as it does in Go.
func (f *finisher) decideBlocking(plan *blocking.Plan, marked func() *lower.Result) bool {
	if len(f.Marks) == 0 || len(ir.Started(f.IR))+len(f.Kept())+len(f.Retained) == 0 {
		return false
	}
	probe := &finisher{Program: f.Program, Result: marked(), checked: f.checked}
	for _, fn := range probe.IR.Funcs {
		if unmarked := f.IR.Func(fn.Name); unmarked != nil {
			fn.Atomic = unmarked.Atomic
		}
	}
	r := plan.Decide(probe.IR, probe.Marks)
	for _, m := range r.Methods {
		f.Waiting[m] = true
	}
	guarded := map[ast.Node]bool{}
	for step, is := range r.Guarded {
		all, seen := guarded[probe.Nodes[step]]
		guarded[probe.Nodes[step]] = is && (all || !seen)
	}
	f.Diags = slices.DeleteFunc(f.Diags, func(d *diag.Diagnostic) bool { return f.updates[d] != nil && guarded[f.updates[d]] })
	for _, found := range r.Findings {
		if d := probe.blockingDiagnostic(found); d != nil {
			f.Diags.Add(d)
		}
	}
	return r.Changed
}

// isRefused reports whether the declaration that fn comes from contains an error of the list, or a position that is related to one.
func isRefused(l *source.Program, fn *ir.Func, list diag.List) bool {
	for _, f := range l.Funcs {
		from, to := l.Fset.Position(f.Decl.Pos()), l.Fset.Position(f.Decl.End())
		inside := func(r diag.Related) bool {
			return r.Pos.File == from.Filename && from.Line <= r.Pos.Line && r.Pos.Line <= to.Line
		}
		if from.Line <= fn.At && fn.At <= to.Line && l.File(f.Decl.Pos()) == fn.File {
			return slices.ContainsFunc(list, func(d *diag.Diagnostic) bool {
				return !d.Warning && (inside(diag.Related{Pos: d.Pos}) || slices.ContainsFunc(d.Related, inside))
			})
		}
	}
	return false
}

// positions returns the value of Result.Blocking.
func (f *finisher) positions(plan *blocking.Plan) map[token.Position]bool {
	all := map[token.Position]bool{}
	for key, mode := range plan.Modes {
		if key.Op != blocking.Address {
			all[f.Fset.Position(key.End)] = mode.Waits
		}
	}
	for _, m := range f.Clients {
		for _, call := range m.Calls {
			all[f.Fset.Position(ast.Unparen(call.Fun).End())] = true
		}
	}
	return all
}

// blockingDiagnostic returns the diagnostic for a finding, or nil if it needs none.
func (f *finisher) blockingDiagnostic(found blocking.Finding) (d *diag.Diagnostic) {
	at := f.Position(found.At)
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
	held := f.at(found.Held.Func, found.Held.Step)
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
