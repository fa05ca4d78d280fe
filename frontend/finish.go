// This file completes a program after all functions are lowered: it sets ranks and version, derives facts, verifies the
// program, and refuses what only the finished program shows.

package frontend

import (
	"cmp"
	"go/ast"
	"go/token"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/frontend/check"
	"github.com/stateful-entities/sfc/frontend/lower"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/diag"
	"github.com/stateful-entities/sfc/ir"
)

// A finisher completes a program whose functions are lowered.
type finisher struct {
	*source.Program
	*lower.Result
	checked   *check.Checker
	facts     *ir.Facts
	callbacks map[lower.LibraryCall]bool    // library calls whose callee is compiled from its source
	chosen    map[token.Pos]bool            // of the plan; if the finisher adds to it, its results mean nothing
	updates   map[*diag.Diagnostic]ast.Node // the findings of refuseUpdates, with their assignments
	precise   bool                          // the points-to analysis may show that functions do not wait
	waiting   map[*ir.Func]bool             // if precise is set: the result of alias.Report.Waiting
	verified  bool
	work      int // that package alias has done, as in alias.Report
}

// finish completes the program and checks it. previous is the previous version of the program, or nil.
func (f *finisher) finish(previous *ir.Program) {
	defer func() {
		if r := recover(); r != nil {
			f.Diags.Add(diag.New("SF9001", diag.Position{}, "completing the program: %v", r))
		}
	}()
	if len(f.IR.Funcs) == 0 {
		f.Diags.Add(diag.New("SF0004", f.Position(f.Main.Syntax[0].Name), "nothing in package %s can be requested", f.Main.Types.Name()).
			WithHelp("export a function, or mark a struct type with //sfc:entity"))
		return
	}
	f.unmarked()
	ir.WrapOutsideStarts(f.IR)
	ir.AddMigrators(f.IR)
	ir.Normalize(f.IR)
	f.rank(previous)
	defer f.version(previous) // checkCopies adds to the meaning
	f.facts = ir.Complete(f.IR)
	f.noteWaitingMethods()
	for _, check := range []func(){f.initialisation, f.lateAssignments, f.handedOver, f.keys, f.migrations, f.verify} {
		known := len(f.callbacks)
		if check(); f.Diags.Refused() || len(f.callbacks) > known {
			return
		}
	}
	f.verified = true
	r := alias.Check(f.IR, f.PlainHost)
	if f.precise {
		f.markAtomic(r)
	}
	f.noteSources()
	f.waits()
	f.later()
	f.checkCopies(r)
}

// entityCall returns a step that reaches another entity, in the function from or in one that it may call, and the function with that step.
// The function from must reach one.
func (f *finisher) entityCall(from *ir.Func) (*ir.Func, ir.Step) {
	called := []*ir.Func{from}
	for n := 0; n < len(called); n++ {
		scope := ir.NewScope(f.IR, called[n])
		for _, s := range f.facts.Func(called[n].Name).Splits {
			var next []*ir.Func
			if s.Index < len(s.Block.Do) {
				next = slices.DeleteFunc(f.facts.Callees(scope, s.Block.Do[s.Index]), func(to *ir.Func) bool { return !f.facts.Func(to.Name).Suspends })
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
func (f *finisher) keys() {
	for _, e := range f.IR.Entities {
		key := f.IR.Func(e.Key)
		switch facts := f.facts.Func(e.Key); {
		case facts.Suspends:
			fn, step := f.entityCall(key)
			f.Diags.Add(check.KeyDoes(f.at(fn, step), inWords(fn.Name), "reaches another entity").
				WithHelp("or use the key of the other entity, which a pointer to its type knows: `other.Key()`"))
		case facts.Effects == ir.Writes:
			f.Diags.Add(check.KeyDoes(f.at(key, nil), inWords(key.Name), "may write to what the entity holds"))
		}
	}
}

// verify checks that the program follows the rules of the IR. If it does not, the compiler has a defect.
func (f *finisher) verify() {
	if err := ir.Verify(f.IR); err != nil {
		for p := range strings.SplitSeq(err.Error(), "\n") {
			f.Diags.Add(diag.New("SF9001", diag.Position{}, "the compiler made a program that breaks a rule: %s", p))
		}
	}
}

// refuse reports a finding at a step of a function, or at its declaration if the step is nil.
func (f *finisher) refuse(code string, fn *ir.Func, s ir.Step, format string, args ...any) *diag.Diagnostic {
	d := diag.New(code, f.at(fn, s), format, args...)
	f.Diags.Add(d)
	return d
}

// at returns the position of a step of a function, or of its declaration if the step is nil.
func (f *finisher) at(fn *ir.Func, s ir.Step) diag.Position {
	n, line := f.Nodes[fn], fn.At
	if s != nil {
		n, line = f.Nodes[s], ir.Line(s)
	}
	if n != nil {
		return f.Position(n)
	}
	return f.line(fn.File, line) // the compiler has added it
}

// line returns the position of what begins on a line of a file that the IR names: of the first statement, or of the first part of one.
func (f *finisher) line(file string, line int) diag.Position {
	at := diag.Position{File: f.source(file), Line: line}
	for _, p := range f.Packages {
		for _, syntax := range p.Syntax {
			if f.File(syntax.Pos()) != file {
				continue
			}
			ast.Inspect(syntax, func(n ast.Node) bool {
				if n == nil || at.Col > 0 || f.Fset.Position(n.End()).Line < line {
					return false
				}
				from, to := f.Fset.Position(n.Pos()), f.Fset.Position(n.End())
				if _, isFile := n.(*ast.File); isFile || from.Line != line {
					return true
				}
				if at.Col = from.Column; to.Line == line {
					at.EndCol = to.Column
				}
				return false
			})
			return at
		}
	}
	return at
}

// source returns the absolute name of a file that the IR names.
func (f *finisher) source(name string) string {
	for _, p := range f.Packages {
		for _, file := range p.Syntax {
			if f.File(file.Pos()) == name {
				return f.Fset.Position(file.Pos()).Filename
			}
		}
	}
	return name
}

// rank sets the rank of each entity type, its place in the lock order. Types of the previous program keep their ranks.
// New types follow, callers before callees unless they call each other.
func (f *finisher) rank(previous *ir.Program) {
	ranks := ir.Ranks(f.IR)
	old := map[string]int{}
	next := 0
	if previous != nil {
		for _, e := range previous.Entities {
			old[e.Name] = e.Rank
			next = max(next, e.Rank)
		}
	}
	var fresh []*ir.Entity
	for _, e := range f.IR.Entities {
		if r, ok := old[e.Name]; ok {
			e.Rank = r
		} else {
			fresh = append(fresh, e)
		}
	}
	slices.SortStableFunc(fresh, func(a, b *ir.Entity) int {
		return cmp.Or(ranks[a.Name]-ranks[b.Name], strings.Compare(a.Name, b.Name))
	})
	for i, e := range fresh {
		e.Rank = next + i + 1
	}
}

// version sets the version number of the program: that of the previous program if both have the same meaning, else the next
// one.
func (f *finisher) version(previous *ir.Program) {
	if previous == nil {
		return
	}
	f.IR.Version = previous.Version
	if ir.Hash(f.IR) != ir.Hash(previous) {
		f.IR.Version++
	}
}
