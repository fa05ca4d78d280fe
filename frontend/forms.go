// This file decides the form of the code that can have two:
//
//   - A method of a client, or an init function of an outside package, is entity code if it can be. Otherwise it runs outside.
//   - A function with a send or lock waits there if it can be divided into transactions. Otherwise it stays one.
//
// Both follow from obstacles in that code or in what it uses: places that need what entity code lacks, or what only one transaction gives.

package frontend

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"

	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/frontend/check"
	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// decideForms learns from the obstacles that only the IR shows.
func (c *compilation) decideForms() outcome {
	if len(c.Outside)+len(c.IR.Outside)+len(c.plan.Blocking.Modes)+len(c.suspects(true)) == 0 {
		return next
	}
	obstacles := slices.Concat(c.callable.places, c.storable.places, c.confirmed().places)
	for _, fn := range c.waitingFuncs() {
		if callgraph.IsTransaction(fn) || len(c.lostUpdates(fn)) > 0 {
			obstacles = append(obstacles, c.pos(fn, nil))
		}
	}
	for _, found := range c.memory.Findings {
		for _, at := range []alias.Place{found.At, found.Write} {
			if at.Func != "" && !found.Unsure {
				obstacles = append(obstacles, c.pos(c.IR.Func(at.Func), at.Step))
			}
		}
	}
	if c.learnForms(slices.Concat(obstacles, c.initialisation().places, c.lateAssignments().places)) {
		return learned
	}
	return next
}

// tentativeForms returns the value of alias.Options.Tentative.
func (c *compilation) tentativeForms() func(*ir.Func) bool {
	declarations := c.plan.Blocking.Tentative()
	if len(declarations) == 0 {
		return nil
	}
	funcs := map[*ir.Func]bool{}
	for _, fn := range c.IR.Funcs {
		funcs[fn] = declarations[c.declaration(fn.File, fn.At)]
	}
	return func(fn *ir.Func) bool { return funcs[fn] }
}

// learnForms reports whether the obstacles decide the form of any code. If so, it forgets the facts that depend on that.
func (c *compilation) learnForms(obstacles []token.Pos) bool {
	if hasLeftOut := c.leaveOutSuspects(obstacles); hasLeftOut {
		c.learn(leftOut, "initializers to leave out")
		return true
	}
	switch {
	case len(obstacles)+len(c.checked.Partial) == 0:
		return false
	case c.moveOutside(containsAny(slices.Concat(obstacles, c.checked.Partial))):
		c.learn(entityCode, "code that runs outside")
	case len(obstacles) == 0 || !c.plan.Blocking.Exclude(containsAny(obstacles)):
		return false
	default:
		c.learn(indivisible, "functions that stay one transaction")
	}
	return true
}

// containsAny returns a function that reports whether a node contains one of the places.
func containsAny(places []token.Pos) func(ast.Node) bool {
	slices.Sort(places)
	return func(n ast.Node) bool {
		i, _ := slices.BinarySearch(places, n.Pos())
		return i < len(places) && places[i] < n.End()
	}
}

// moveOutside reports whether it has found init functions, or else calls of clients, that cannot be entity code.
func (c *compilation) moveOutside(blocked func(ast.Node) bool) bool {
	code := c.outsideCode()
	return len(c.Outside)+len(code.Marked) > 0 && (c.Inits.Move(code, blocked) || c.Clients.Move(code, blocked, c.OutsideName))
}

func (c *compilation) outsideCode() *outside.Code {
	if c.forms != nil {
		return c.forms
	}
	var marked []types.Object
	for fn := range c.Funcs {
		if c.Policy(fn) != nil {
			marked = append(marked, fn)
		}
	}
	c.forms = &outside.Code{
		Marked: marked, Packages: c.Packages, Outside: c.Outside, Inits: c.Inits, Staying: outside.Inits{},
		Copies:  func(t types.Type) bool { return check.Copies(c.Program, t) },
		Crosses: func(t types.Type) bool { return check.Crosses(c.Program, t) },
	}
	return c.forms
}

// A survey is the result of applying one rule to the IR.
type survey struct {
	*compilation
	places []token.Pos // its obstacles
	spots  []spot      // the same in the IR
	errors diag.List   // what to report if they remain

	suspicions []suspicion
}

// refuse notes an obstacle at a step of a function, or at its declaration if the step is nil.
func (s *survey) refuse(code string, fn *ir.Func, step ir.Step, format string, args ...any) *diag.Diagnostic {
	d := diag.New(code, s.at(fn, step), format, args...)
	s.places, s.spots = append(s.places, s.pos(fn, step)), append(s.spots, spot{fn, step})
	s.errors.Add(d)
	return d
}
