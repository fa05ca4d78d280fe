// This file has the sequence of passes, and the facts that they hand to each other. ARCHITECTURE.md has a table of them.

package frontend

import (
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/frontend/check"
	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/lower"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// A compilation is the state of the passes.
type compilation struct {
	*source.Program
	callees  []string                     // the packages of the library whose source is loaded
	loaded   map[*types.Func]*source.Func // the functions of the program and of callees
	previous *ir.Program                  // or nil
	before   *callgraph.Graph             // of previous; computed on demand

	// These facts decide how code is lowered, but only lowered code shows them. So do Clients, Inits and Waiting of the program.
	callbacks map[lower.LibraryCall]bool // library calls whose callee is compiled from its source
	plan      lower.Plan

	// The results of the passes, in their order:
	surface *source.Surface
	checked *check.Checker // nil if it is outdated
	*lower.Result
	facts              *ir.Facts
	memory             *alias.Report
	calls              *callgraph.Graph
	locking            locking
	callable, storable *survey // of handedOver and unstorable

	forms     *outside.Code        // see outsideCode
	tentative bool                 // the passes run again if they refuse a use of the host
	omitted   diag.List            // why the functions in plan.Omitted have no IR
	work      int                  // that package alias has done
	files     map[string]*ast.File // by their names in the IR
}

// An outcome says what follows a pass.
type outcome uint8

const (
	next    outcome = iota
	learned         // the pass has added a fact, so the sequence begins again
	stop            // no later pass can work with the program
)

// run runs the passes until none of them learns a fact, and reports whether all have run.
//
// That ends, because each kind of fact only grows, until a kind that it depends on does. From the most basic, they are: which code runs
// outside, which functions are indivisible, which methods, sends and locks wait, and what is shared.
func (c *compilation) run() bool {
	passes := []func() outcome{c.checkSource, c.lowerSource, c.analyze, c.decideSharing, c.decideWaiting, c.decideSplits, c.decideForms}
	for i := 0; i < len(passes); {
		switch passes[i]() {
		case next:
			i++
		case learned:
			i = 0
		case stop:
			return false
		}
	}
	return true
}

// checkSource finds the code that requests reach, and applies the rules that its source is enough for.
func (c *compilation) checkSource() outcome {
	if c.checked != nil {
		return next
	}
	c.checked = check.Check(c.Program, c.surface)
	c.plan.Chosen, c.plan.Omitted, c.plan.Marks = map[token.Pos]bool{}, map[*types.Func]bool{}, true
	c.Result, c.omitted, c.locking = &lower.Result{}, nil, locking{}
	kept := c.keepInits()
	if kept {
		c.forgetForms()
		return learned
	}
	if c.learnForms(c.checked.Unsupported()) {
		return learned
	}
	if !c.checked.Diags.Refused() {
		return next
	}
	return c.omit(&c.checked.Diags)
}

// lowerSource translates the program to the IR, according to the plan.
func (c *compilation) lowerSource() outcome {
	known := len(c.callbacks)
	c.Result, c.facts, c.memory, c.calls = nil, nil, nil, nil // so that their memory is free
	c.Result = lower.Planned(c.Program, c.surface, c.checked, c.callbacks, c.plan)
	switch {
	case len(c.callbacks) > known:
		return c.learnCallbacks()
	case c.Contexts:
		c.plan.Contexts = true
		return learned
	case c.learnForms(c.Unsupported):
		return learned
	case c.Diags.Refused():
		return c.omit(&c.Diags)
	case len(c.IR.Funcs) == 0:
		c.Diags.Add(diag.New("SF0004", c.Position(c.Main.Syntax[0].Name), "nothing in package %s can be requested", c.Main.Types.Name()).
			WithHelp("export a function, or mark a struct type with //sfc:entity"))
		return stop
	}
	ir.WrapOutsideStarts(c.IR)
	ir.AddMigrators(c.IR)
	ir.Normalize(c.IR)
	if len(ir.Started(c.IR))+len(c.Kept())+len(c.Retained) == 0 { // without processes, no send or lock can wait
		return c.unmark()
	}
	return next
}

// learnCallbacks discards what was learned from the IR before callbacks has grown. It stops the passes if the source of a callee is not loaded.
func (c *compilation) learnCallbacks() outcome {
	if !isLoaded(c.callbacks, c.callees) {
		return stop
	}
	c.offerCallees()
	if len(c.plan.Chosen)+len(c.plan.Blocking.Modes)+len(c.Waiting)+len(c.omitted) > 0 {
		c.forgetForms()
	}
	return learned
}

// offerCallees leaves the program with the source of only those callees that callbacks needs, so that loading others does not affect the IR.
func (c *compilation) offerCallees() {
	needed := libraryPackages(c.callbacks)
	c.Funcs = maps.Clone(c.loaded)
	maps.DeleteFunc(c.Funcs, func(_ *types.Func, d *source.Func) bool {
		return c.Package[d.Pkg.Types] == nil && !slices.Contains(needed, d.Pkg.PkgPath)
	})
}

// analyze finds what each pointer may point to, and what each call may reach.
func (c *compilation) analyze() outcome {
	c.facts = ir.Complete(c.IR)
	known := len(c.callbacks)
	c.callable = c.handedOver()
	if len(c.callbacks) > known {
		return c.learnCallbacks()
	}
	c.memory = alias.Check(c.IR, c.PlainHost)
	c.work += c.memory.Work
	c.calls = c.memory.Calls(c.facts)
	if c.calls == nil {
		c.checkCopies()
		return stop
	}
	if c.markStored() {
		c.calls = c.memory.Calls(c.facts)
	}
	return next
}

// decideSharing decides what cannot be copied. A go statement whose copies would be noticed becomes a goroutine. A channel, timer or context that
// is stored, or copied to a process, becomes one that can be copied. So does a channel or timer that is passed to an entity; a context is only read
// there. In a function that waits, x.n += y becomes one access to the entity.
func (c *compilation) decideSharing() outcome {
	known := len(c.plan.Chosen)
	choose := func(step ir.Step) {
		if pos, ok := c.Choices[step]; ok {
			c.plan.Chosen[pos] = true
		}
	}
	for _, found := range c.memory.Findings {
		if found.Start {
			choose(found.At.Step)
		}
	}
	if len(c.plan.Chosen) == known { // otherwise less is copied than it seems
		for _, step := range c.memory.Escaping(func(t *ir.Type) bool { return t.Name != "sfc.scope" }) {
			choose(step)
		}
	}
	for _, fn := range c.waitingFuncs() {
		for _, b := range fn.Blocks {
			if !callgraph.IsTransaction(fn) {
				choose(b.End)
			}
		}
	}
	if len(c.plan.Chosen) > known {
		return learned
	}
	return next
}

// decideWaiting decides which methods of entities run in their process, and which sends and locks wait.
func (c *compilation) decideWaiting() outcome {
	if c.learnWaitingMethods() || c.plan.Marks && c.learnModes() {
		c.checked = nil
		return learned
	}
	return c.unmark()
}

// decideSplits removes the split points that only types suggest from the code that cannot have any: initialization, keys, migrations, methods
// that Go's library calls, and calls across which a value lives that cannot be stored.
func (c *compilation) decideSplits() outcome {
	c.storable = c.unstorable()
	spots, names := slices.Concat(c.callable.spots, c.storable.spots), []string{c.IR.Init}
	for _, e := range c.IR.Entities {
		names = append(append(names, e.Key), strings.Fields(e.Migrations)...)
	}
	for _, name := range names {
		spots = append(spots, spot{fn: c.IR.Func(name)})
	}
	changed := false
	for _, s := range spots {
		if s.fn != nil && c.calls.Confine(s.fn, s.step) {
			changed = true
		}
	}
	if changed {
		c.facts = ir.Complete(c.IR)
		c.calls.Facts, c.callable, c.storable = c.facts, c.handedOver(), c.unstorable()
	}
	return next
}

// omit leaves out the functions with the errors in a list, which it empties. The program is refused then. The passes only go on to find the errors
// in its other functions.
func (c *compilation) omit(list *diag.List) outcome {
	known := len(c.omitted)
	c.omitted, *list = further(c.omitted, *list), nil
	funcs, inBodies := functionsWith(c.Program, c.omitted)
	if !inBodies || len(c.omitted) == known || c.tentative && c.isRefusedForHost() {
		return stop
	}
	c.plan.Omitted = funcs
	return learned
}
