// This file lowers a program: first the functions that clients can request, then what these refer to.

// Package lower translates the functions of a Go program to the IR. It keeps the evaluation order of the Go compiler.
// Generic functions are translated once for each list of type arguments.
//
//	checker := check.Check(program, surface)
//	result := lower.Lower(program, surface, checker, nil) // result.IR is the program in the IR
//
// It is the third step of package frontend, after source, which loads the program, and check, which must have accepted it.
// Package frontend then completes and verifies the result.
//
// Some terms: gc is the Go compiler. A cell is a variable on the heap, because closures share it or its address is taken. A
// draft is the object that a constructor builds, until the constructor returns it. An [operand] stands for an expression
// whose calls are emitted already, and whose value is read later. A function literal is lowered in place if its body becomes
// a part of the function around it.
package lower

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"sync"

	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/check"
	"github.com/stateful-entities/sfc/frontend/internal/blocking"
	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// A compiler is the state of one compilation.
type compiler struct {
	outside *outside.Code
	*source.Program
	diags    diag.List
	checker  *check.Checker // has accepted the program
	prog     *ir.Program
	unbound  map[string]*types.Func // by name, methods of embedded library types that are not allowed; see checkUnbound
	reached  map[*types.Func]bool   // functions that a request or the initialisation reaches
	surface  *source.Surface
	varNames map[*types.Var]string // names of the package variables in use
	funcs    map[string]*ir.Func   // by name
	queue    []func()              // each lowers the body of a function
	names    *typeNames
	viewed   ir.Program                  // the result of view, which keeps its index
	boxed    typeutil.Map                // types whose values are converted to interfaces
	foreign  map[*ir.Type]bool           // types of places where a field of another entity begins; see elsewhere.go
	outlines map[*types.Package]*outline // see describeSource
	externs  map[string]bool             // names of the library functions that are declared
	compile  map[LibraryCall]bool        // library calls whose callee is compiled from its source
	passed   map[ast.Node]bool           // calls whose result is an iterator that goes to the library; see libraryIterator
	site     *librarySite                // the call whose callee is being compiled from its source, or nil
	starting bool                        // what is lowered now is for the initialisation, and no request that was seen so far needs it
	binding  bool                        // the functions declared now only complete a method set

	plainHost map[string]bool // library types whose values contain no pointers, by their name in the program

	nodes map[any]ast.Node // see Result.Nodes

	constants map[types.Object]*ir.Constant // of enumerations
	derived   map[types.Object]ast.Node     // the initializers of the other constants

	plan           Plan
	wantsContexts  bool                                   // see Result.Contexts
	choices        map[ir.Step]token.Pos                  // see Result.Choices
	written        map[ir.Step]map[string]ast.Expr        // see Result.Written
	pureCalls      map[ir.Step][]pure.Argument            // see Result.PureCalls
	pureVariables  map[string]pure.Variables              // see Result.PureVariables
	undescribed    []func()                               // see Result.Describe
	marks          map[ir.Step]*blocking.Site             // see Result.Marks
	unbuffered     map[*types.Package]map[*types.Var]bool // results of madeUnbuffered
	obstacles      []token.Pos                            // see Result.Unsupported
	withMethod     map[string][]*source.Entity            // by the id of the method
	standIns       *types.Package                         // package concurrent, once it is needed
	actions        map[string]string                      // by the names of the actions of timers: the results of meaningOf
	startedResults map[*ir.Start]int                      // the numbers of results of the started functions

	recovering map[*ir.Func]string // functions that recover a panic which they are handed, with the slot that holds it
	forwards   map[*ir.Func]bool   // functions that only forward their call to another one
	context    *types.Context
	depth      int  // nesting depth of the type that typ translates
	tooDeep    bool // a type that is nested too deeply has been reported

	ownParams map[*ir.Func]ownParam // of the functions that work in place; see own.go

	timerOwners      []string    // the entity types that may own stored timers
	comparesContexts func() bool // a cached call of the function comparesContexts
}

// A Result is a program whose functions are lowered, that is, translated to the IR.
type Result struct {
	IR        *ir.Program
	Diags     diag.List
	Nodes     map[any]ast.Node        // the source of functions and steps in IR: the innermost part, or nil if the compiler has added them
	PlainHost map[string]bool         // library types whose values contain no pointers, by their name in the program
	TypeName  func(types.Type) string // returns the name that a type has in the program

	Contexts bool                            // the program needs Plan.Contexts; all else in the result means nothing
	Choices  map[ir.Step]token.Pos           // the steps that have an alternative, with their keys in Plan.Chosen
	Written  map[ir.Step]map[string]ast.Expr // by outside call and label: the result of check.Checker.WrittenArgs

	PureCalls     map[ir.Step][]pure.Argument // the calls of pure functions, with their arguments
	PureVariables map[string]pure.Variables   // by extern

	undescribed []func()
	Marks       map[ir.Step]*blocking.Site // a step for each use of a mutex, and each send that cannot wait; see Plan.Marks

	Unsupported []token.Pos // the constructs that have no IR
}

// Lower translates the functions of the program l that clients can request, and all functions that these refer to. checked
// is the result of package check, which must have accepted the program. For the calls in compile, the library function is
// translated too.
func Lower(l *source.Program, clients *source.Surface, checked *check.Checker, compile map[LibraryCall]bool) *Result {
	r := Planned(l, clients, checked, compile, Plan{})
	r.Describe()
	return r
}

// Planned is like [Lower], but follows a plan.
func Planned(l *source.Program, clients *source.Surface, checked *check.Checker, compile map[LibraryCall]bool, plan Plan) *Result {
	c := &compiler{
		outside:  l.OutsideCode(),
		Program:  l.Clone(),
		plan:     plan,
		surface:  clients,
		checker:  checked,
		diags:    slices.Clone(checked.Diags),
		reached:  checked.Functions(),
		prog:     &ir.Program{IR: ir.Version, ID: l.Main.PkgPath, Name: l.Main.Types.Name(), Version: 1},
		unbound:  map[string]*types.Func{},
		varNames: map[*types.Var]string{},
		funcs:    map[string]*ir.Func{},
		outlines: map[*types.Package]*outline{}, externs: map[string]bool{},
		foreign: map[*ir.Type]bool{},
		compile: compile,
		passed:  map[ast.Node]bool{},

		nodes:      map[any]ast.Node{},
		plainHost:  map[string]bool{},
		recovering: map[*ir.Func]string{},
		ownParams:  map[*ir.Func]ownParam{},
		forwards:   map[*ir.Func]bool{},
		context:    types.NewContext(),

		choices:        map[ir.Step]token.Pos{},
		pureCalls:      map[ir.Step][]pure.Argument{},
		pureVariables:  map[string]pure.Variables{},
		written:        map[ir.Step]map[string]ast.Expr{},
		unbuffered:     map[*types.Package]map[*types.Var]bool{},
		withMethod:     map[string][]*source.Entity{},
		actions:        map[string]string{},
		marks:          map[ir.Step]*blocking.Site{},
		startedResults: map[*ir.Start]int{},
	}
	if was := l.FormerPath(l.Main.Types); was != "" {
		c.prog.ID, c.prog.Path = was, l.Main.PkgPath
	}
	c.comparesContexts = sync.OnceValue(func() bool { return comparesContexts(l) })
	c.names = newTypeNames(c)
	c.declareEnumerations()
	c.requests()
	for len(c.queue) > 0 && !c.wantsContexts {
		c.lowerNext()
	}
	if c.wantsContexts {
		return &Result{IR: c.prog, Diags: c.diags, Contexts: true}
	}
	for _, r := range c.Retained {
		c.retain(r)
		c.drain()
	}
	c.initialise()
	c.orphanTimers()
	c.addConcurrentEntities()
	c.keepStartedMethods()
	c.methodSets()
	c.handPanics()
	return &Result{
		IR: c.prog, Diags: c.diags, Nodes: c.nodes, PlainHost: c.plainHost, TypeName: func(t types.Type) string { return c.typ(t, nil).String() },
		PureCalls: c.pureCalls, PureVariables: c.pureVariables,
		Contexts: c.wantsContexts, Choices: c.choices, Written: c.written, undescribed: c.undescribed, Marks: c.marks, Unsupported: c.obstacles,
	}
}

// report reports a finding at a node, or at the package clause if n is nil. help says what to do about it, and may be
// empty.
func (c *compiler) report(code string, n ast.Node, help, format string, args ...any) {
	if c.site != nil {
		n = c.site.call
	}
	if n == nil {
		n = c.Main.Syntax[0].Name
	}
	d := diag.New(code, c.Position(n), format, args...)
	if help != "" {
		d.WithHelp("%s", help)
	}
	c.diags.Add(d)
	c.obstacles = append(c.obstacles, n.Pos())
}

// requests adds the entity types to the program, and queues the functions and methods that clients can request. It also
// queues methods of the values that clients send or receive. The gateway calls those that define a JSON form, and the
// program may call the others through interfaces.
func (c *compiler) requests() {
	for _, e := range c.SortedEntities() {
		c.names.declared(e.Obj.Type().(*types.Named), e.Spec)
		key := c.entityMethod(e, e.KeyMethod(), e.Spec)
		c.prog.Entities = append(c.prog.Entities, &ir.Entity{Name: e.Name, Internal: e.Internal, Key: key, At: c.At(e.Spec.Pos())})
	}
	for _, r := range c.surface.Requests {
		switch {
		case c.IsProcess(r.Fn):
			c.starter(r.Fn, r.Entity)
		case r.Entity != nil:
			c.exported(c.entityMethod(r.Entity, r.Fn, r.Entity.Spec))
		case c.Funcs[r.Fn] != nil && r.Fn.Pkg() != c.Main.Types:
			c.public(r.Fn)
		case c.Funcs[r.Fn] != nil:
			c.exported(c.funcName(r.Fn, nil))
		}
	}
	for _, m := range c.Migrations() {
		e := c.prog.Entity(m.Entity.Name)
		e.Migrations = strings.TrimSpace(e.Migrations + " " + c.funcName(m.Obj, nil))
	}
	for _, fn := range c.Kept() {
		for _, twin := range []bool{false, c.hasTwin(fn)} {
			if c.checker.Waits(fn) {
				c.runsHere(fn, nil, c.Funcs[fn].Decl, twin)
			} else {
				c.funcOrTwin(fn, nil, twin)
			}
		}
	}
	for _, x := range c.surface.ClientNamed {
		c.boxes(x.Type, source.Place(x.At))
	}
	for _, x := range c.surface.Values {
		for _, sel := range c.surface.FormMethods(x) {
			c.bindOnce(x.Type, sel, source.Place(x.At))
		}
		if pure.IsMessage(x.Type) {
			c.addMessageJSON(x.Type)
		}
	}
}

// retain adds a declaration to the program as if a process used it.
func (c *compiler) retain(r source.Retained) {
	at := source.Place(r.Obj)
	if c.IsPure(r.Obj) {
		newFn(c, c.Main, &ir.Func{}).declarePure(r.Obj, nil, r.Obj.Type().(*types.Signature), c.checker.Pending.PureArguments(r.Obj, at), at)
		return
	}
	if r.Outside {
		newFn(c, c.Main, &ir.Func{}).declareOutside(r.Obj, nil, c.checker.Stored(r.Obj, r.Obj.Type().Underlying().(*types.Signature)), at)
		return
	}
	switch o := r.Obj.(type) {
	case *types.Var:
		c.varName(o, at)
	case *types.TypeName:
		c.names.declared(o.Type().(*types.Named), at)
		c.boxes(o.Type(), at)
	case *types.Func:
		if r.Twin && takesContext(o.Signature()) {
			c.needContexts(at)
		}
		switch twin := r.Twin && c.hasTwin(o); {
		case r.Recv == nil:
			c.funcOrTwin(o, nil, twin)
		case c.EntityOf(o.Signature().Recv().Type()) != nil && c.checker.RunsAtCaller(o):
			c.runsHere(o, nil, at, twin)
		case c.EntityOf(r.Recv) != nil:
			c.methodOrTwin(c.EntityOf(r.Recv), o, nil, at, twin)
		case types.Identical(source.Deref(o.Signature().Recv().Type()), r.Recv):
			c.funcOrTwin(o, nil, twin)
		default: // promoted
			c.boxes(r.Recv, at)
		}
	}
}

// exported marks a function as one that clients can request.
func (c *compiler) exported(name string) {
	if f := c.funcs[name]; f != nil {
		f.Exported = true
	}
}

// drain lowers the functions in the queue, and those that are queued meanwhile.
func (c *compiler) drain() {
	for len(c.queue) > 0 {
		c.lowerNext()
	}
}

func (c *compiler) lowerNext() {
	next := c.queue[0]
	c.queue = c.queue[1:]
	next()
}

// add adds a function to the program. This happens before its body is lowered, so that a recursive call finds it.
func (c *compiler) add(f *ir.Func) {
	c.funcs[f.Name] = f
	c.prog.Funcs = append(c.prog.Funcs, f)
}

// funcName returns the name that a function or method has in the program. The first call for a function also declares it
// and queues its body.
func (c *compiler) funcName(obj *types.Func, targs []types.Type) string {
	return c.funcOrTwin(obj, targs, false)
}

// declaredName returns the name of a function in the IR, without the suffixes that mark its
// variants, such as its twin. For a method of an entity type, it also returns that type.
func (c *compiler) declaredName(obj *types.Func, targs []types.Type) (name string, recv *source.Entity) {
	name = c.qualified(obj.Pkg(), obj.Name())
	if r := obj.Signature().Recv(); r != nil {
		named := source.Deref(r.Type()).(*types.Named)
		if recv = c.EntityOf(named); recv != nil {
			name = recv.Name + "." + obj.Name()
		} else {
			ofType := min(named.TypeParams().Len(), len(targs))
			name = c.names.nameOf(instantiate(c, named, targs[:ofType])) + "." + obj.Name()
			targs = targs[ofType:]
		}
	}
	return name + c.names.arguments(targs), recv
}

// funcOrTwin is like funcName. If twin is set, it returns the name of the function's twin; see
// context.go.
func (c *compiler) funcOrTwin(obj *types.Func, targs []types.Type, twin bool) string {
	obj = obj.Origin()
	name, recv := c.declaredName(obj, targs)
	if name += suffixIf(twin); !twin && c.IsProcess(obj) {
		name += bodySuffix
	}
	site := c.site
	if c.Package[obj.Pkg()] != nil && !c.isInConcurrent(obj, "selection") {
		site = nil
	} else {
		name = site.name + "." + name
	}
	if c.funcs[name] != nil {
		return name
	}
	d := c.Funcs[obj]
	out := &ir.Func{Name: name, Was: c.FormerName(obj, name), File: c.File(obj.Pos()), At: c.Line(obj.Pos())}
	if site != nil {
		out.File, out.At = site.file, site.at
	}
	if c.isConcurrent(obj.Pkg()) && site == nil {
		if out.File, out.At = "", 0; primitives[obj.Name()] && obj.Signature().Recv() == nil {
			out.Outside = obj.Name()
		}
	}
	c.add(out)
	if d == nil {
		c.report("SF1004", nil, "write it in Go", "function %s has no Go body", name)
		return name
	}
	isUnused := c.binding && !c.reached[obj]
	c.queue = append(c.queue, func() {
		if isUnused && c.starting {
			// The initialization runs neither this function nor the functions that it calls.
			c.starting, c.binding = false, true
			defer func() { c.starting, c.binding = true, false }()
		}
		if site == nil && !c.starting && !c.reached[obj] && !c.isConcurrent(obj.Pkg()) && obj.Signature().Recv() != nil && (mentionsChan(obj.Signature()) || c.Waiting[obj.FullName()]) {
			c.lowerEmpty(d, out, targs, recv) // it is only in a method set; its body might wait
			return
		}
		c.site = site
		c.lower(d, out, targs, recv)
		c.site = nil
	})
	return name
}

// lower lowers a declared function. Some functions are in the program only because they belong to a method set, and are
// never called. If such a function cannot be lowered, lower drops the findings and replaces the body by an unreachable
// one.
func (c *compiler) lower(d *source.Func, out *ir.Func, targs []types.Type, recv *source.Entity) {
	if c.Libraries.Linked[d.Obj] {
		c.lowerLinked(d, out)
		return
	}
	before, obstacles, wantsContexts := len(c.diags), c.obstacles, c.wantsContexts
	needsReflection := pure.IsProtobuf(c.Fset, d.Obj.Pos()) && !c.reached[d.Obj] && !strings.HasPrefix(d.Obj.Name(), "Get")
	if !c.plan.Omitted[d.Obj] && !needsReflection {
		lowerDecl(c, d, out, targs, recv)
		if len(c.diags) == before || c.reached[d.Obj] || c.starting || c.site != nil || c.isConcurrent(d.Obj.Pkg()) {
			return
		}
	}
	c.wantsContexts = wantsContexts
	c.prog.Funcs = slices.DeleteFunc(c.prog.Funcs, func(f *ir.Func) bool {
		return strings.HasPrefix(f.Name, out.Name+"$") || strings.Contains(f.Name, "."+out.Name+"$0") // literals, and parts that became methods
	})
	c.lowerEmpty(d, out, targs, recv)
	c.diags, c.obstacles = c.diags[:before], obstacles
}

// lowerEmpty sets the signature of out to that of d, and its body to one that must not be reached.
func (c *compiler) lowerEmpty(d *source.Func, out *ir.Func, targs []types.Type, recv *source.Entity) {
	*out = ir.Func{Name: out.Name, File: out.File, At: out.At, Entity: out.Entity}
	if recv != nil {
		out.Entity = recv.Name
	}
	f := newFn(c, d.Pkg, out)
	f.sub, f.entity, f.explicit = c.substitute(d.Obj.Signature(), targs), recv, strings.HasSuffix(out.Name, twinSuffix)
	f.start(f.newBlock())
	f.scope = &scope{sig: f.sub.signature(d.Obj.Signature()), labels: map[string]*ir.Block{}}
	f.receiver(d.Decl.Recv)
	f.params(d.Decl.Type)
	f.results(d.Decl.Type)
	f.end(&ir.Unreachable{Why: "no request reaches " + out.Name})
	f.tidy()
}

// qualified returns a name with its package before it, as in money.Round. Names from the program's own package stay
// unchanged.
func (c *compiler) qualified(p *types.Package, name string) string {
	if p == c.Main.Types {
		return name
	}
	return c.names.pkg(p) + "." + name
}

// entityMethod returns the name that a method of an entity type has in the program. The method may be promoted from an
// embedded field. The first call for a method also declares it and queues its body.
func (c *compiler) entityMethod(e *source.Entity, method *types.Func, n ast.Node) string {
	return c.methodOrTwin(e, method, nil, n, false)
}

// methodOrTwin is to entityMethod what funcOrTwin is to funcName.
func (c *compiler) methodOrTwin(e *source.Entity, method *types.Func, targs []types.Type, n ast.Node, twin bool) string {
	obj, path, _ := types.LookupFieldOrMethod(types.NewPointer(e.Obj.Type()), true, method.Pkg(), method.Name())
	m, ok := obj.(*types.Func)
	if !ok {
		c.report("SF9001", n, "", "entity type %s has no method %q", e.Name, method.Name())
		return e.Name + "." + method.Name()
	}
	if len(path) == 1 {
		return c.funcOrTwin(m, targs, twin)
	}
	return c.promoted(types.NewPointer(e.Obj.Type()), e, m, targs, path, twin)
}

// internal panics because an invariant of the compiler is broken. fn.guard turns the panic into a finding.
func internal(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }
