// This file has the sequence of passes, and the facts that they hand to each other.
// docs/internals/compilation.md has a table of them.

package frontend

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/frontend/check"
	"github.com/stateful-entities/sfc/frontend/internal/debug"
	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/internal/pure"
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
	settled   bool               // decideSettings has nothing more to try
	missing   missingSourceError // set by decideLibraries if the passes must begin again

	// The results of the passes, in their order:
	surface *source.Surface
	checked *check.Checker // nil if it is outdated
	*lower.Result
	facts              *ir.Facts
	asked              alias.Options
	memory             *alias.Report
	calls              *callgraph.Graph
	locking            locking
	callable, storable *survey // of handedOver and unstorable

	forms       *outside.Code // see outsideCode
	imprecision string        // why the analysis is less precise, or ""
	guessed     diag.List     // warnings about decisions of a less precise analysis
	rounds      int
	omitted     diag.List            // why the functions in plan.Omitted have no IR
	work        int                  // the units of work that package alias has done
	files       map[string]*ast.File // by their names in the IR
}

// An outcome says what follows a pass.
type outcome uint8

const (
	next    outcome = iota
	learned         // the pass has added a fact, so the sequence begins again
	stop            // no later pass can work with the program
)

// A level is a kind of fact. Facts depend only on those of their own and of earlier levels.
type level uint8

const (
	entityCode  level = iota // which code is entity code, and which runs outside
	leftOut                  // which initializers are left out, although they may change a variable
	indivisible              // which functions stay one transaction
	waiting                  // which methods, sends and locks wait
	sharing                  // what is shared, and all other facts that only lowering needs
)

// learn must be called when a pass has added a fact of the level l. It discards the facts of all
// later levels, which may depend on the new fact. No other function discards facts. The argument
// what describes the new fact for debugging.
func (c *compilation) learn(l level, what string) outcome {
	if debug.Rounds.On() {
		fmt.Fprintf(os.Stderr, "sfc: round %d has learned %s (%d units of work so far)\n", c.rounds, what, c.work)
	}
	c.rounds++
	if l < leftOut {
		c.Settings.LeftOut = nil
	}
	if l < indivisible {
		c.plan = lower.Plan{}
	}
	if l < waiting {
		clear(c.Waiting)
	}
	if l < sharing {
		c.plan.Chosen, c.plan.Omitted, c.plan.Marks = map[token.Pos]bool{}, map[*types.Func]bool{}, true
		c.plan.Writes = pure.Writes{}
		c.checked, c.omitted, c.guessed, c.locking = nil, nil, nil, locking{}
	}
	c.Result, c.facts, c.memory, c.calls = &lower.Result{}, nil, nil, nil
	return learned
}

// run runs the passes until none of them learns a fact, and reports whether all have run.
//
// The loop terminates, because the facts of a level are only discarded when an earlier level gains
// a fact, and otherwise only grow. Each round learns all that it can, so the number of rounds is
// far below the number of functions. If a pass breaks these rules, the bound on the rounds turns
// the endless loop into an internal error.
func (c *compilation) run() bool {
	passes := []func() outcome{c.checkSource, c.lowerSource, c.analyze, c.decideSharing, c.decideWaiting, c.decideSplits, c.decideInPlace, c.decideWrites, c.decideForms}
	c.learn(entityCode, "the source")
	for i := 0; i < len(passes); {
		if c.rounds > 100+len(c.loaded) {
			panic(fmt.Sprintf("the passes still learn facts after %d rounds", c.rounds))
		}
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
	kept := c.keepInits()
	if kept {
		return c.learn(entityCode, "init functions that entity code needs")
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
	c.Result = lower.Planned(c.Program, c.surface, c.checked, c.callbacks, c.plan)
	switch {
	case len(c.callbacks) > known:
		return c.learnCallbacks()
	case c.Contexts:
		c.plan.Contexts = true
		return c.learn(sharing, "that contexts are values")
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
	const what = "library functions to compile"
	c.offerCallees()
	if len(c.plan.Chosen)+len(c.plan.Blocking.Modes)+len(c.Waiting)+len(c.omitted) > 0 {
		return c.learn(entityCode, what)
	}
	return c.learn(sharing, what)
}

// offerCallees leaves the program with the source of only those callees that callbacks needs, so that loading others does not affect the IR.
func (c *compilation) offerCallees() {
	needed := libraryPackages(c.callbacks)
	c.Funcs = maps.Clone(c.loaded)
	maps.DeleteFunc(c.Funcs, func(_ *types.Func, d *source.Func) bool {
		return c.Package[d.Pkg.Types] == nil && !slices.Contains(needed, d.Pkg.PkgPath)
	})
}

// analyze finds what each call may reach, and what the pointers that decide the meaning point to.
func (c *compilation) analyze() outcome {
	c.facts = ir.Complete(c.IR)
	known := len(c.callbacks)
	c.callable = c.handedOver()
	if len(c.callbacks) > known {
		return c.learnCallbacks()
	}
	if errors := c.checkImmutable(); errors != nil {
		c.Diags.Add(errors...)
		return stop
	}
	c.asked.Plain, c.asked.Tentative = c.PlainHost, c.tentativeForms()
	c.asked.Optional = func(step ir.Step) bool { _, ok := c.Choices[step]; return ok }
	c.asked.Variables = len(c.Outside)+len(c.IR.Outside) > 0
	c.asked.PureVariables = c.PureVariables
	c.memory = alias.Decide(c.IR, &c.asked)
	c.work += c.memory.Work
	c.noteImprecision()
	c.calls = c.memory.Calls(c.facts)
	if c.markStored() {
		c.calls = c.memory.Calls(c.facts)
	}
	c.markQueryLoops()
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
		if found.Start && c.asked.Optional(found.At.Step) {
			choose(found.At.Step)
			c.noteGuessedGoroutine(found)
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
		return c.learn(sharing, "goroutines, signals or updates of fields")
	}
	return next
}

// decideWaiting decides which methods of entities run in their process, and which sends and locks wait.
func (c *compilation) decideWaiting() outcome {
	if c.learnWaitingMethods() || c.plan.Marks && c.learnModes() {
		return c.learn(waiting, "methods, sends or locks that wait")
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

// omit leaves out the functions that contain the errors in list, and empties list. The program is
// then refused, and the passes only go on to find the errors in its other functions. Before that,
// omit gives decideSettings and decideLibraries a chance to remove the cause of the errors.
func (c *compilation) omit(list *diag.List) outcome {
	if !c.settled {
		return c.decideSettings()
	}
	if decided := c.decideLibraries(*list); decided != next {
		return decided
	}
	known := len(c.omitted)
	c.omitted, *list = further(c.omitted, *list), nil
	funcs, inBodies := functionsWith(c.Program, c.omitted)
	if !inBodies || len(c.omitted) == known {
		return stop
	}
	c.plan.Omitted = funcs
	return c.learn(sharing, "functions that are refused")
}
