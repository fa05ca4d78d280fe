// This file has the last two passes: one reports what only the IR shows, and one completes the program.

package frontend

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/check"
	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/compile/versions"
	"github.com/stateful-entities/sfc/ir"
)

// report adds the diagnostics that need the IR, and reports whether the program is accepted. It
// learns no facts.
func (c *compilation) report() bool {
	c.checked.Pending.FormsDecided = true
	c.unmarked()
	for _, rule := range []func(){
		c.libraryCallbacks, c.storedFuncs, c.initialisation().reportErrors, c.lateAssignments().reportErrors, c.callable.reportErrors,
		c.deferredInvocations, c.keys, c.entityValues, c.migrations, c.settings, c.keyCalls,
	} {
		rule()
		if c.Diags.Refused() { // later errors might only be consequences
			return false
		}
	}
	c.waits()
	c.checkFilters()
	c.countIndexes()
	c.storable.reportErrors()
	c.checkCopies()
	c.Diags.Add(c.locking.diags...)
	if c.Diags.Refused() || len(c.omitted) > 0 {
		return false
	}
	c.warnOfSuspects()
	c.undone()
	c.polling()
	c.clocks()
	c.heldSettings()
	c.startedSettings()
	return true
}

// finish records the transactions in the IR, and then completes and verifies the IR. The argument
// extend is Options.Extend. The only error that finish returns is one from extend.
func (c *compilation) finish(extend func(*ir.Program) error) error {
	c.memory, c.calls.Values = nil, nil // free their memory before the verifier runs
	c.noteSources()
	c.noteFinalErrors()
	c.Describe()
	c.checked.Pending.NoteRealTypes(c.IR)
	known := len(c.IR.Funcs)
	for _, e := range c.calls.Record() {
		c.warnOfLost(e)
	}
	if extend != nil {
		if err := extend(c.IR); err != nil {
			return err
		}
	}
	c.topicResults()
	if len(c.IR.Funcs) > known {
		ir.Complete(c.IR)
	}
	versions.Rank(c.IR, c.facts.Ranks, c.previous)
	c.verify()
	versions.Number(c.IR, c.previous)
	return nil
}

// entityCall returns a step that reaches another entity, in the function from or in one that it may call, and the function with that step.
// The function from must reach one.
func (c *compilation) entityCall(from *ir.Func) (*ir.Func, ir.Step) {
	called := []*ir.Func{from}
	for n := 0; n < len(called); n++ {
		scope := ir.NewScope(c.IR, called[n])
		for _, s := range c.facts.Func(called[n].Name).Splits {
			var next []*ir.Func
			if s.Index < len(s.Block.Do) {
				next = slices.DeleteFunc(c.facts.Callees(scope, s.Block.Do[s.Index]), func(to *ir.Func) bool { return !c.facts.Func(to.Name).Suspends })
			}
			if len(next) == 0 {
				return called[n], splitStep(s)
			}
			for _, to := range next {
				if !slices.Contains(called, to) {
					called = append(called, to)
				}
			}
		}
	}
	return from, nil
}

// keys refuses Key methods that package check cannot judge: those that read fields of another entity, or that may write through a pointer, slice
// or map.
func (c *compilation) keys() {
	for _, e := range c.IR.Entities {
		key := c.IR.Func(e.Key)
		switch facts := c.facts.Func(e.Key); {
		case facts.Suspends:
			fn, step := c.entityCall(key)
			c.Diags.Add(check.KeyDoes(c.at(fn, step), inWords(fn.Name), "reaches another entity").
				WithHelp("or use the key of the other entity, which a pointer to its type knows: `other.Key()`"))
		case facts.Effects == ir.Writes:
			c.Diags.Add(check.KeyDoes(c.at(key, nil), inWords(key.Name), "may write to what the entity holds"))
		}
	}
}

// keyCalls refuses a key function that reaches a pure function, the time or random numbers
// indirectly: through an interface, a func value or a method such as String. Package check finds
// the direct calls.
func (c *compilation) keyCalls() {
	for _, e := range c.IR.Entities {
		key := c.IR.Func(e.Key)
		if c.readsRandomReader(key) {
			c.Diags.Add(check.KeyDoes(c.at(key, nil), inWords(key.Name), "may read from rand.Reader"))
			continue
		}
		for _, fn := range callgraph.Funcs(callgraph.Below(c.calls.Of(key), callgraph.Runs)) {
			impure, step := c.facts.Impure(c.IR, fn)
			// Impure follows calls by their types alone, which is less precise than the call graph. So use
			// its result only if the impure step is in fn itself.
			if impure != fn {
				continue
			}
			what := "uses the time, the caller or random numbers in " + inWords(fn.Name)
			if _, isPure := c.PureCalls[step]; isPure {
				what = "makes a pure call in " + inWords(fn.Name) + ", whose libraries may change"
			}
			c.Diags.Add(check.KeyDoes(c.at(key, nil), inWords(key.Name), what))
		}
	}
}

// readsRandomReader reports whether fn may read from crypto/rand.Reader, either directly or through
// a package variable that is set to that reader.
func (c *compilation) readsRandomReader(fn *ir.Func) bool {
	if c.facts.Func(fn.Name).Repeatable {
		return false
	}
	isReader := func(o types.Object) bool { return o.Pkg().Path() == "crypto/rand" && o.Name() == "Reader" }
	decl := c.declaration(fn.File, fn.At)
	return decl != nil && c.OutsideCode().Names(decl, c.setFrom(isReader))
}

// verify checks that the program follows the rules of the IR. If it does not, the compiler has a defect.
func (c *compilation) verify() {
	if err := ir.Verify(c.IR); err != nil {
		for p := range strings.SplitSeq(err.Error(), "\n") {
			c.Diags.Add(diag.New("SF9001", diag.Position{}, "the compiler made a program that breaks a rule: %s", p))
		}
	}
}

// refuse reports a finding at a step of a function, or at its declaration if the step is nil.
func (c *compilation) refuse(code string, fn *ir.Func, s ir.Step, format string, args ...any) *diag.Diagnostic {
	d := diag.New(code, c.at(fn, s), format, args...)
	c.Diags.Add(d)
	return d
}

// at returns the position of a step of a function, or of its declaration if the step is nil.
func (c *compilation) at(fn *ir.Func, s ir.Step) diag.Position {
	n, line := c.node(fn, s)
	switch file := c.file(fn.File); {
	case n != nil:
		return c.Position(n)
	case file != nil:
		return diag.Position{File: c.Fset.Position(file.Pos()).Filename, Line: line}
	}
	return diag.Position{File: fn.File, Line: line}
}

// pos is like at, in another form.
func (c *compilation) pos(fn *ir.Func, s ir.Step) token.Pos {
	if n, _ := c.node(fn, s); n != nil {
		return n.Pos()
	}
	return token.NoPos
}

// node returns the source for at, or nil. For what the compiler has added, that is the first statement on its line, or the first part of one.
func (c *compilation) node(fn *ir.Func, s ir.Step) (found ast.Node, line int) {
	found, line = c.Nodes[fn], fn.At
	if s != nil {
		found, line = c.Nodes[s], ir.Line(s)
	}
	if d := c.declaration(fn.File, line); found == nil && d != nil {
		for n := range ast.Preorder(d) {
			if c.Line(n.Pos()) == line {
				return n, line
			}
		}
	}
	return found, line
}

// declaration returns the declaration at a line of a file that the IR names, or nil.
func (c *compilation) declaration(name string, line int) ast.Node {
	file := c.file(name)
	if file == nil {
		return nil
	}
	i, _ := slices.BinarySearchFunc(file.Decls, line, func(d ast.Decl, line int) int { return c.Line(d.End()) - line })
	if i == len(file.Decls) {
		return nil
	}
	return file.Decls[i]
}

// file returns a file that the IR names, or nil.
func (c *compilation) file(name string) *ast.File {
	if c.files == nil {
		c.files = map[string]*ast.File{}
		for _, p := range slices.Backward(c.Packages) {
			for _, file := range p.Syntax {
				c.files[c.File(file.Pos())] = file
			}
		}
	}
	return c.files[name]
}
