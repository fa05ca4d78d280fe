// This file reports what package alias finds: places where a program would behave unlike plain Go, because calls to
// other entities copy their arguments and results.

package frontend

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"path"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/frontend/internal/debug"
	"github.com/stateful-entities/sfc/internal/base/funcname"
	"github.com/stateful-entities/sfc/internal/compile/callgraph"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/ir"
)

// checkCopies adds the findings of package alias. Most of them are places where the program would give other answers than
// plain Go, because calls to other entities copy arguments and results, and because states are stored as copies. If none
// of the findings refuses the program, checkCopies also adds those of Checker.Confirm.
func (c *compilation) checkCopies() {
	r := c.memory
	defer func(before int) { c.work += r.Work - before }(r.Work)
	handedBack := r.MarkOutsideCalls()
	c.noteGuessedLabels()
	c.IR.Capacities = r.Capacities()
	if debug.NoChecks.On() { // nothing below changes the IR
		return
	}
	r.Check()
	l := c.guessed
	for _, found := range r.Findings {
		d := copyDiagnostic(finding{found, c})
		if c.isLibraryCache(found) {
			d.Help = []string{cacheHelp}
		}
		if c.missesOwnEntity(found) {
			d.WithHelp("or let the entity call %s by its name or through an interface, so that it works in place: a func value gets copies", inWords(found.At.Func))
		}
		if c.isOwnProcess(found) {
			d.WithHelp("or share only channels and contexts: to wait for the process, let it close a channel")
			d.WithHelp("or remove `//sfc:process`: in a process, the statement then starts a goroutine, which shares the memory")
		} else {
			grade(d, found)
		}
		if !slices.ContainsFunc(l, func(e *diag.Diagnostic) bool { return e.Error() == d.Error() }) {
			l = append(l, d) // Add would drop all but the first finding about the arguments of a call
		}
	}
	c.Diags = append(c.Diags, l...)
	if l.Refused() {
		return
	}
	c.Diags = append(c.Diags, c.confirmed().errors...)
	c.checkWrites(handedBack)
	for _, found := range r.Grown() {
		c.refuse("SF1208", c.IR.Func(found.At.Func), found.At.Step, "%s appends to a list, but another part of the state refers to the same memory: whether the two share it afterwards depends on a capacity that Go does not specify", inWords(found.At.Func)).
			WithHelp("keep the position in the list instead of a pointer or a part of it").
			WithHelp("or keep pointers in the list: `[]*Player`").AsWarning()
	}
	for _, found := range r.Reallocated() {
		isOwn := func(at alias.Place) bool { return c.Own(c.IR.Func(at.Func).File) }
		// Skip library code, which has to be correct for every capacity anyway.
		if !isOwn(found.At) && !isOwn(found.Write) {
			continue
		}
		c.refuse("SF1208", c.IR.Func(found.At.Func), found.At.Step, "%s appends to a list while a variable refers to its elements: whether a later write reaches both depends on a capacity that Go does not specify", inWords(found.At.Func)).
			WithRelated(finding{found, c}.position(found.Write), "an element is written here").
			WithHelp("take the pointer or the slice after the append, or keep the position instead").
			WithHelp("or choose a capacity that is enough: `make([]T, 0, n)`").AsWarning()
	}
	for _, found := range r.Stale(func(name string) bool { return c.calls.Waits(c.IR.Func(name)) }) {
		if c.seemsToRead(found.Write.Step) {
			continue
		}
		at := finding{found, c}.position
		c.refuse("SF1607", c.IR.Func(found.At.Func), found.At.Step, "%s is a copy, which the process uses after it has waited, but %s may write to the entity's side meanwhile", found.What, inWords(found.Write.Func)).
			WithRelated(at(found.Other), "the process waits here").
			WithRelated(at(found.Write), "written here: plain Go shows this to the process, sfc does not").
			WithHelp("ask the entity again after the wait").
			WithHelp(acceptHelp).AsWarning()
	}
}

// missesOwnEntity reports whether a finding is about a write in a function that would work in place
// if it were called directly. That is the case if a method of an entity calls the function through
// a func value, and the function has a parameter that refers to the same entity type.
func (c *compilation) missesOwnEntity(found alias.Finding) bool {
	fn := c.IR.Func(found.At.Func)
	passesEntity := func(e *callgraph.Edge) bool {
		_, byValue := e.Step.(*ir.CallFunc)
		isEntity := func(p *ir.Local) bool { return p.Type.Equal(ir.RefType(e.From.Func.Entity)) }
		return byValue && slices.ContainsFunc(fn.Params, isEntity)
	}
	isAboutWrite := found.Kind == alias.Writes || found.Kind == alias.Kept
	return isAboutWrite && slices.ContainsFunc(c.calls.Of(fn), func(n *callgraph.Node) bool {
		return slices.ContainsFunc(n.In, passesEntity)
	})
}

// grade sets the severity of d, the diagnostic for found: d is an error if the analysis is sure,
// and a warning otherwise. Only a warning suggests //sfc:copy. If the analysis is sure, the
// directive would silence the error and let the program give a wrong answer.
func grade(d *diag.Diagnostic, found alias.Finding) {
	d.Warning = found.Unsure || found.Guess != ""
	isAboutWrite := found.Kind == alias.Writes || found.Kind == alias.Kept || found.Kind == alias.Room
	if found.Unsure && isAboutWrite {
		d.WithHelp("or, if the other goroutine has finished by then: wait for it with a sync.WaitGroup or an errgroup, which the compiler can follow")
	} else if found.Guess != "" {
		d.Message += " (the compiler is not sure, because " + found.Guess + ")"
	}
	if d.Warning && isAboutWrite {
		d.WithHelp(acceptHelp)
	}
}

const acceptHelp = "or, only if nothing reads that write on the other side: put `//sfc:copy` on this line"

// checkWrites reports two kinds of writes. It warns of a write to an argument that an outside call
// may hand back, because there are then two copies of the argument. It refuses an outside call that
// evidently writes to memory which plain Go would share with an entity, another process or a
// package variable.
func (c *compilation) checkWrites(handedBack []alias.Finding) {
	for _, found := range handedBack {
		c.refuse("SF1401", c.IR.Func(found.At.Func), found.At.Step, "%s may hand back an argument of which there are two copies, and %s writes to one of them", found.What, inWords(found.Write.Func)).
			WithRelated(finding{found, c}.position(found.Write), "written here: plain Go would show this in both").
			WithHelp("pass a copy in a local variable").
			WithHelp(acceptHelp).AsWarning()
	}
	for step, written := range c.Written {
		for _, label := range step.(*ir.Call).Shared {
			if x := written[string(stack.Label(label).Untyped())]; x != nil {
				c.Diags.Add(diag.New("SF1603", c.Position(x), "an outside function writes through %s, which plain Go would share with an entity, another process or a package variable", types.ExprString(x)).
					WithHelp("pass a copy in a local variable, and store it after the call"))
			}
		}
	}
	c.Diags.Sort()
}

// confirmed returns what package check could only suspect.
func (c *compilation) confirmed() *survey {
	defer func(earlier diag.List) { c.checked.Diags = earlier }(c.checked.Diags)
	s := &survey{errors: c.checked.Confirm(c.memory, c.TypeName), places: c.checked.Unsupported()}
	for i, d := range s.errors {
		s.errors[i] = c.unlessImprecise(d)
	}
	return s
}

const sentinelHelp = "an error keeps its identity if a package variable holds it, and it is passed and stored as an `error`"

// A finding is a finding of package alias about the program in the compilation.
type finding struct {
	alias.Finding
	in *compilation
}

// copyDiagnostic returns the diagnostic for a finding.
func copyDiagnostic(f finding) *diag.Diagnostic {
	at := f.at()
	if f.Start && (f.Kind == alias.Writes || f.Kind == alias.Kept) {
		return startDiagnostic(f)
	}
	switch f.Kind {
	case alias.Identity:
		if f.State {
			return diag.New("SF1404", at, "compares pointers of which one may be a copy: states hold copies of what the package variable %q leads to", f.What).
				WithHelp("compare the values, or a field that tells them apart").
				WithHelp("or keep a name or number in the state instead of the pointer").
				WithHelp(sentinelHelp)
		}
		return diag.New("SF1404", at, "compares pointers of which one may be a copy (%s)", f.What).
			WithRelated(f.position(f.Write), "%s is a copy, which is made here", f.What).
			WithHelp("compare a key or the values").
			WithHelp(sentinelHelp)
	case alias.Capacity:
		return diag.New("SF1405", at, "cap of a slice that may be a copy (%s): a copy has no spare capacity", f.What).
			WithRelated(f.position(f.Write), "%s crosses a call to another entity here", f.What).
			WithHelp("use len, or keep the capacity in a variable of its own")
	case alias.StateCap:
		if callee := f.leave(); callee != "" {
			return along(f, "SF1207", "calls %s, which may use a slice of state again if there is room behind it: spare room is not stored: it would depend on when the entity was last loaded", callee).
				WithHelp("keep a copy in state: `slices.Clone(x)`")
		}
		return along(f, "SF1207", "asks for the cap of a slice of state: Go does not specify it, and it is not stored").
			WithHelp("use len, or keep the limit in a field of its own").
			WithHelp("or choose the capacity in the entity: `make([]T, 0, n)`")
	case alias.Key:
		return along(f, "SF1107", "sets what the key of %s is made of: an entity cannot change its identity", f.What).
			WithHelp("set it in the constructor only; what users may change is a field of its own").
			WithHelp("or make a new entity under the new key and delete the old one with sfc.Delete")
	case alias.Constant:
		if f.isSynchronized() {
			return along(f, "SF1204", "uses the package variable %s to synchronize: it is not stored, not rolled back, and other machines have another one", f.What).
				WithHelp("keep the channel or lock in a field of an entity, which all processes can reach: `sfc.Get[Pool](\"main\").slots`").
				WithHelp("or, to limit concurrent outside calls, set `parallel` for their package in sfc.yaml")
		}
		d := along(f, "SF1204", "writes to what the package variable %s holds: it belongs to one process: it is not stored, not rolled back, and other machines have another one", f.What)
		if f.State {
			return d.WithHelp("it is kept in state: keep a copy there, by `slices.Clone`, `maps.Clone` or a copying function where pointers are nested")
		}
		return d.WithHelp("write to a copy: `slices.Clone`, `maps.Clone`, or a copying function where pointers are nested").
			WithHelp("keep what must be remembered in an entity: a field, or an entity of its own (`sfc.Get[Counter](\"visits\").Add(1)`)")
	case alias.Raised:
		return along(f, "SF1309", "panics with a reference to %s, whose text is its own: if nobody recovers it, an entity that may be elsewhere would have to be asked", f.What).
			WithHelp("panic with its key, or with a text")
	case alias.TooLarge:
		return uncheckedDiagnostic(f)
	case alias.Compared:
		f.leave()
		return diag.New("SF1404", f.at(), "compares values of type %s, which have pointers: equal values may differ under ==, and so may a value and its copy", f.What).
			WithHelp("compare them with a method such as Equal, and use their text as the key of a map")
	case alias.Parted:
		return diag.New("SF1402", at, "%s changes a number that may have been copied by value: plain Go shares the digits between both, stored numbers do not", inWords(f.At.Func)).
			WithHelp("copy it with its method Set: `y.Set(&x)` instead of `y = x`")
	case alias.Room:
		return diag.New("SF1405", at, "%s is a copy without the room behind its length, and %s appends to it while the shorter slice stays in use", f.What, inWords(f.Write.Func)).
			WithRelated(f.position(f.Write), "appended here: in plain Go a second append from the same length may write to the same place").
			WithHelp("append to `slices.Clone(xs)`, or replace the slice by the longer one: `xs = append(xs, …)`")
	case alias.Kept:
		return diag.New("SF1402", at, "%s is a copy, but %s writes to the original later", f.What, inWords(f.Write.Func)).
			WithRelated(f.position(f.Write), "written here: plain Go shows this to %s, a call to another entity cannot", looker(f)).
			WithRelated(f.position(f.Other), "%s", otherSide(f)).
			WithHelp("keep a reference to the owner and ask again").
			WithHelp("or, only if the other side is not meant to see the write, give away a copy: `slices.Clone`, `maps.Clone`, or a copying method where pointers are nested")
	}
	return diag.New("SF1401", at, "%s is a copy, but %s writes to it", f.What, inWords(f.Write.Func)).
		WithRelated(f.position(f.Write), "written here: plain Go shows this to %s, a call to another entity cannot", looker(f)).
		WithRelated(f.position(f.Other), "%s", otherSide(f)).
		WithHelp("make the change in a method of the entity that has the original").
		WithHelp("or return the new value and assign it").
		WithHelp("or, only if the original is not meant to change, give away a copy: `slices.Clone`, `maps.Clone`, or a copying method where pointers are nested")
}

// isSynchronized reports whether a finding about a package variable is in the implementation of a channel, lock or the like.
func (f finding) isSynchronized() bool {
	v := f.in.IR.Var(f.What)
	return v != nil && len(f.Chain) > 0 && f.Chain[len(f.Chain)-1] == f.At &&
		ir.FindType(f.in.IR, v.Type, true, func(t *ir.Type) bool { return strings.HasPrefix(t.Name, "sfc.") }) != nil
}

// startDiagnostic returns the diagnostic for a process that gets a copy, if somebody may see the difference.
func startDiagnostic(f finding) *diag.Diagnostic {
	code, text, sees := "SF1401", "%s is a copy, but %s writes to it", "whoever has the original"
	if f.Giver {
		code, text, sees = "SF1402", "%s is a copy, but %s writes to the original later", "the process"
	}
	d := diag.New(code, f.position(f.At), text, f.What, inWords(f.Write.Func)).
		WithRelated(f.position(f.Write), "written here: plain Go shows this to %s, but a process begins later, with copies", sees)
	if !f.Giver {
		d.WithRelated(f.position(f.Other), "%s", otherSide(f)).
			WithHelp("let the process call a method of an entity that makes the change")
	}
	return d.WithHelp("only if the other side is not meant to see the write, give the process a copy: `x := x` for a variable, `slices.Clone`, `maps.Clone`, or a copying function where pointers are nested")
}

// leave makes the finding one about the call that leads from the program into the code of another module, if that is where it is. It
// returns the name of the function that is called there, or "".
func (f *finding) leave() (callee string) {
	for n := len(f.Chain) - 1; n >= 0 && !f.in.Own(f.At.File); n-- {
		callee = inWords(f.At.Func)
		f.At, f.Chain = f.Chain[n], f.Chain[:n]
	}
	return callee
}

// along returns a diagnostic whose message begins with the calls that lead from a request to the finding, as in "User.Buy
// calls pay (shop.go:31), which …".
func along(f finding, code, format string, args ...any) *diag.Diagnostic {
	f.leave()
	for n := len(f.Chain); n > 0 && f.Chain[n-1] == f.At; n-- { // the code of channels and locks has the place of its use
		f.Chain = f.Chain[:n-1]
	}
	root, calls, which := f.At.Func, "", ""
	for i, c := range f.Chain {
		calls += fmt.Sprintf(" calls %s (%s:%d)", inWords(f.Callee(i)), path.Base(c.File), c.Line)
		root, which = f.Chain[0].Func, ", which"
	}
	root, _ = declared(root)
	d := diag.New(code, f.at(), "%s%s%s %s", root, calls, which, fmt.Sprintf(format, args...))
	for i, c := range f.Chain {
		d.WithRelated(f.position(c), "%s calls %s", inWords(c.Func), inWords(f.Callee(i)))
	}
	return d
}

// inWords returns the name of a function for messages. A function literal is described by the function that contains it,
// as in "a function literal in User.Buy".
func inWords(fn string) string {
	name, literal := declared(fn)
	if literal {
		return "a function literal in " + name
	}
	return name
}

// declared returns the name of the declared function that fn belongs to, and whether fn is a function literal in it. A part of a
// function that has become a method, such as User.NewUser$0, belongs to NewUser. A method such as Lot.words$get, which accesses a
// field for others, is described by that field.
func declared(fn string) (name string, literal bool) {
	name, part, _ := strings.Cut(funcname.Declared(fn), "$")
	if rest := strings.TrimLeft(part, "0"); rest != part {
		_, name, _ = strings.Cut(name, ".")
		return name, rest != ""
	}
	return name, part != "" && part[0] <= '9'
}

// looker returns "the giver" or "the receiver": the side of the call that does not make the write. In plain Go, this side
// would see the write.
func looker(f finding) string {
	if f.Giver {
		return "the receiver"
	}
	return "the giver"
}

func otherSide(f finding) string {
	if f.State {
		return "the other side keeps it in state"
	}
	return "still in use here"
}

// position returns the position of a place.
func (f finding) position(p alias.Place) diag.Position {
	if fn := f.in.IR.Func(p.Func); fn != nil {
		return f.in.at(fn, p.Step)
	}
	return diag.Position{}
}

// at returns the position of what the finding is about. If that is a comparison or a call of cap, f.At is the step that contains it.
func (f finding) at() (at diag.Position) {
	at = f.position(f.At)
	is := func(ast.Node) bool { return false }
	switch f.Kind {
	case alias.Identity, alias.Compared:
		is = isComparison
	case alias.Capacity, alias.StateCap:
		is = isCap
	}
	found := false
	if n := f.in.Nodes[f.At.Step]; n != nil {
		ast.Inspect(n, func(n ast.Node) bool {
			if !found && is(n) {
				at, found = f.in.Position(n), true
			}
			return !found
		})
	}
	return at
}

// isComparison reports whether n compares two values, neither of which is nil.
func isComparison(n ast.Node) bool {
	b, ok := n.(*ast.BinaryExpr)
	return ok && (b.Op == token.EQL || b.Op == token.NEQ) && !isName(b.X, "nil") && !isName(b.Y, "nil")
}

// isCap reports whether n calls the builtin function cap.
func isCap(n ast.Node) bool {
	call, ok := n.(*ast.CallExpr)
	return ok && isName(call.Fun, "cap")
}

func isName(x ast.Expr, name string) bool {
	id, ok := ast.Unparen(x).(*ast.Ident)
	return ok && id.Name == name
}
