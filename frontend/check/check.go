// This file runs the checks of a loaded program, before it is lowered: how entities are declared, and what reachable
// code does.

// Package check refuses programs that break the rules of sfc. It applies the rules that the Go source is enough for: the
// form of entities, the use of the Go language, and the use of the standard library.
//
//	checker := check.Check(program, source.FindSurface(program))
//	err := checker.Diags.Err() // nil if the program is accepted
//
// It is the second step of package frontend, between source, which loads the program, and lower, which translates it to the
// IR. Rules that need the IR of the whole program are in package frontend. For some library calls, package check needs the
// IR too: it only suspects them at first, and [Checker.Confirm] decides about them later.
//
// Some terms: a body is the code of a function, or the initialiser of a package variable. It is reached if a request or the
// initialisation of the program can run it. A box is a conversion of a value to an interface. A draft is an entity that its
// constructor has not returned yet.
package check

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/tools/go/packages"
	"golang.org/x/tools/go/types/typeutil"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/internal/pending"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// Check checks the program l against the rules of sfc. clients describes what clients can reach in it. Check looks at the
// declarations of entity types, and at the function bodies that a request or the initialisation can reach. The findings
// are in the field Diags of the result.
//
// The order of the checks matters. The method reach finds the reachable bodies, which all later checks need. The state of
// entities is checked before the use of the library, so that calls on a field that is refused are not reported again.
func Check(l *source.Program, clients *source.Surface) *Checker {
	c := &Checker{
		Program: l, surface: clients, nodes: map[*diag.Diagnostic]ast.Node{}, waitingLocks: map[ast.Node]bool{},
		bodies: map[*types.Func]*body{}, inits: map[*types.Var]*body{}, keys: map[*source.Entity]map[*types.Var]bool{}, badFields: map[*types.Var]bool{},
		instances: map[*types.TypeParam][]instance{}, receiverParams: map[*types.TypeParam]*types.TypeParam{},
		code:         l.OutsideCode(),
		implements:   map[[2]types.Type]bool{},
		discarded:    map[resultOf]bool{},
		boxedOutside: map[*packages.Package][]types.Type{},
		foreignSeen:  map[string]bool{}, filled: map[types.Object]map[int]bool{}, shown: map[*ast.CallExpr][]*source.Entity{},
	}
	c.Pending = pending.Work{
		Deferred: map[ir.Step]bool{}, Boxed: sync.OnceValue(c.boxedTypes), NoteRealTypes: c.noteRealTypes,
		PureArguments: c.pureArguments, Variants: c.variantsIn, Unloaded: c.unloadedPackages, Entries: c.entries,
		ReturnedVariables: c.returnedVariables, DecideInit: c.decideInit, Suspects: map[types.Object]bool{},
	}
	c.checkPlatform()
	c.declare()
	c.checkDirectives()
	c.checkCgo()
	c.checkEntityTypes()
	c.checkIndexes()
	if c.malformed {
		return c
	}
	c.declaredInstances()
	c.reach()
	if c.lacksLibraryInits() {
		return c
	}
	c.findInitial()
	c.findRoles()
	c.checkFields()
	c.checkTypeDeclarations()
	c.checkStates()
	c.checkKeys()
	c.checkMigrations()
	c.checkCalled()
	c.checkPublic()
	c.checkMessages()
	c.checkJSONForms()
	for _, b := range c.reached {
		c.checkReceiver(b)
		c.checkEntityUse(b)
		c.checkDrafts(b)
		c.checkLanguage(b)
		c.checkLibrary(b)
		c.checkPrinting(b)
	}
	c.checkCallbacks()
	c.checkShared()
	c.checkMarked()
	c.checkErrorsArrive()
	c.checkLibraryErrors()
	c.Diags.Sort()
	return c
}

// Functions returns the functions that a request or the initialisation can reach.
func (c *Checker) Functions() map[*types.Func]bool {
	reached := map[*types.Func]bool{}
	for _, b := range c.reached {
		reached[b.fn] = true
	}
	return reached
}

// Unsupported returns the places of the constructs that entity code cannot have.
func (c *Checker) Unsupported() (places []token.Pos) {
	for _, d := range c.Diags {
		if n := c.nodes[d]; n != nil && !d.Warning {
			places = append(places, n.Pos())
		}
	}
	for _, x := range c.Pending.Callbacks {
		if !x.Warning { // a warning must not change how a released program is compiled
			places = append(places, x.Method)
		}
	}
	return places
}

// A Checker checks one program, and collects the findings.
type Checker struct {
	*source.Program
	surface         *source.Surface
	Diags           diag.List
	nodes           map[*diag.Diagnostic]ast.Node // that the findings are about
	hostUses        []*diag.Diagnostic            // see HostUses
	bodies          map[*types.Func]*body
	inits           map[*types.Var]*body // package variables with an initialiser
	starts          []*body              // init functions
	waiting         []*body              // initialisers of variables that requests use
	reached         []*body              // in the order they were reached: callers first
	boxes           []box                // conversions to interfaces in reached code
	interfaceCalls  []faceCall
	badFields       map[*types.Var]bool                    // fields that are reported; their uses are not reported again
	keys            map[*source.Entity]map[*types.Var]bool // results of keysOf
	logTexts        []ast.Node                             // the result of textsOfLogValues
	inLibrary       map[*types.Func][]*types.Func          // cache of libraryFuncs
	interfaces      []*types.Interface                     // the result of libraryFaces
	panicInterfaces []*types.Interface                     // interface types of the arguments of panic; recover may return what they hold
	foreignSeen     map[string]bool                        // paths of packages of other modules that are reported
	filled          map[types.Object]map[int]bool          // results of filledParams
	boxedOutside    map[*packages.Package][]types.Type     // results of boxedIn
	assertions      []assertion                            // result of errorAssertions
	written         map[types.Object]bool                  // the fields that the program assigns to; computed by unsetKey
	askedOutside    []types.Type                           // for which outside functions test the errors that the program passes
	usesAs          bool                                   // the program calls errors.As or AsType
	usedOutside     map[*types.Var]bool                    // see UsedOutside
	missedInits     []*ast.FuncDecl                        // see MissedInits
	initial         map[*body]bool                         // bodies that initialisation runs
	shown           map[*ast.CallExpr][]*source.Entity     // see ShownEntities
	waitingLocks    map[ast.Node]bool                      // see LocksAndWaits
	code            *outside.Code
	outsideCalls    []outsideCall            // in reached code
	marked          []types.Object           // the //sfc:outside functions that reached code names
	around          map[*body][]types.Object // see testedAround
	suspected       []*shown                 // findings that depend on dynamic types; see Confirm

	// Pending holds the work that is left to later passes of the compiler.
	Pending pending.Work
	// malformed says that an entity type has an error that would cause many follow-up errors in
	// function bodies.
	malformed bool

	// Partial has the places of the outside calls that omit a value or write through an argument. If the code around one can run outside, it does.
	Partial   []token.Pos
	omitted   map[*types.Var]*omission // by field
	discarded map[resultOf]bool        // the results that are no data
	real      *realTypes               // computed by expectedTypes

	certain         *Checker // see certainWrites
	trustsLibraries bool     // this checker is a result of certainWrites
	trustsDecoders  bool     // the methods of decodedInput only read their receiver and input

	returnedTypes typeutil.Map           // that outside calls have added to boxes
	implements    map[[2]types.Type]bool // results of types.Implements
	decodable     map[shownType]bool     // the types into which JSON can be decoded without a finding

	instances      map[*types.TypeParam][]instance       // type arguments, by type parameter
	receiverParams map[*types.TypeParam]*types.TypeParam // from the type parameters of method receivers to those of their types
}

// A body is a piece of code with a name: a declared function with the function literals in it, or the initialiser of a
// package variable.
type body struct {
	name        string
	fn          *types.Func
	node        ast.Node // *ast.FuncDecl or *ast.ValueSpec
	pkg         *packages.Package
	entity      *source.Entity // the entity type, if it is a method of one
	self        types.Object   // the receiver of an entity method
	init        bool           // only reached by initialisation
	late        bool           // reached by a request of this version
	retained    bool           // only reached through Program.Retained
	seen        bool           // has been reached
	from        *body          // the body that reached it first; nil for a root, which clients or the initialisation run
	at          ast.Node       // where from refers to it
	boxed       *box           // the conversion of its receiver, if from calls it through an interface
	callsEntity ast.Node       // the first call in it that reaches another entity (see leaves), or nil
	usesContext ast.Node       // the first use in it of the time, the caller or random numbers, or nil
	calls       []use          // the functions of the program that it names
	reads       []read         // the package variables that it names

	role      Role
	waits     bool       // see waitsIn
	requested bool       // a request names it, or code that does
	inProcess bool       // see Checker.Waits
	startsAny bool       // it is an initialiser that only stores functions, of which one may start a process
	started   []ast.Node // see inStarted

	grown     map[*ast.CallExpr]bool      // calls to append whose result is assigned back to the slice
	narrow    map[types.Object]*narrowing // what is known of interface variables; see narrowed
	draftVars map[types.Object]bool       // the variables of a constructor that hold its draft
}

// A use is a place that names a function, to call it or to use it as a value.
type use struct {
	fn *types.Func
	at ast.Node
}

// A read is a place that names a package variable, which has the given initialiser.
type read struct {
	of *body
	at ast.Node
}

func (b *body) info() *types.Info { return b.pkg.TypesInfo }

// named returns the object that x names, or nil if x is no name.
func (b *body) named(x ast.Expr) types.Object {
	if id, ok := ast.Unparen(x).(*ast.Ident); ok {
		return b.info().ObjectOf(id)
	}
	return nil
}

// checkPlatform refuses platforms on which int has 32 bits.
func (c *Checker) checkPlatform() {
	if sizes := c.Main.TypesSizes; sizes != nil && sizes.Sizeof(types.Typ[types.Int]) != 8 {
		c.Diags.Add(diag.New("SF0005", diag.Position{}, "int has 32 bits on the platform that GOARCH names; programs of sfc have 64 everywhere").
			WithHelp("build for amd64, arm64 or another 64-bit platform"))
	}
}

// declare collects the functions of the program, and the initialisers of its package variables.
func (c *Checker) declare() {
	for _, p := range c.Packages {
		for _, f := range p.Syntax {
			for _, d := range f.Decls {
				switch d := d.(type) {
				case *ast.FuncDecl:
					c.declareFunc(p, d)
				case *ast.GenDecl:
					c.declareVars(p, d)
				}
			}
		}
	}
}

func (c *Checker) declareFunc(p *packages.Package, d *ast.FuncDecl) {
	fn, ok := p.TypesInfo.Defs[d.Name].(*types.Func)
	if !ok {
		return
	}
	b := &body{name: c.nameOf(fn), fn: fn, node: d, pkg: p}
	if recv := fn.Signature().Recv(); recv != nil {
		if b.entity = c.EntityOf(recv.Type()); b.entity != nil && len(d.Recv.List[0].Names) > 0 {
			b.self = p.TypesInfo.Defs[d.Recv.List[0].Names[0]]
		}
	}
	if c.Libraries.Linked[fn] {
		b.node = &ast.FuncDecl{Recv: d.Recv, Name: d.Name, Type: d.Type, Body: &ast.BlockStmt{Lbrace: d.Body.Lbrace, Rbrace: d.Body.Rbrace}}
	}
	c.bodies[fn] = b
	c.noteReceiver(fn)
	if d.Name.Name == "init" && d.Recv == nil {
		b.name = "init of package " + p.Name
		if c.Inits[d] == nil {
			c.starts = append(c.starts, b)
		}
	}
}

func (c *Checker) declareVars(p *packages.Package, d *ast.GenDecl) {
	for _, s := range d.Specs {
		spec, ok := s.(*ast.ValueSpec)
		if !ok || d.Tok != token.VAR {
			continue
		}
		b := &body{name: "the initialiser of " + spec.Names[0].Name, node: spec, pkg: p}
		for _, n := range spec.Names {
			if v, ok := p.TypesInfo.Defs[n].(*types.Var); ok {
				c.inits[v] = b
			}
		}
	}
}

// nameOf returns the name of a function for messages: User.Buy, Transfer, or money.Round for one of another package.
func (c *Checker) nameOf(fn *types.Func) string {
	name := fn.Name()
	if recv := fn.Signature().Recv(); recv != nil {
		t := source.Deref(recv.Type())
		if n, ok := t.(*types.Named); ok {
			name = n.Obj().Name() + "." + name
		}
	}
	if fn.Pkg() != nil && fn.Pkg() != c.Main.Types {
		name = fn.Pkg().Name() + "." + name
	}
	return name
}

// ours reports whether a package is part of the program.
func (c *Checker) ours(p *types.Package) bool { return c.Package[p] != nil }

// refuse reports something that the body b does at node n, with the chain of calls that leads there from a request. The
// text what is a verb phrase such as "calls time.Sleep". The text why is the reason for the refusal.
func (c *Checker) refuse(code string, b *body, n ast.Node, what, why string) *diag.Diagnostic {
	return c.note(code, n, c.chain(b, what), why, b)
}

// note reports "what: why" at node n, with the calls that lead to b as related positions.
func (c *Checker) note(code string, n ast.Node, what, why string, b *body) *diag.Diagnostic {
	d := diag.New(code, c.Position(n), "%s: %s", what, why)
	for _, step := range c.steps(b) {
		d.WithRelated(c.Position(step.at), "%s %s %s", step.from.name, step.verb(), step.name)
	}
	c.Diags.Add(d)
	c.nodes[d] = n
	return d
}

// verb says how b.from reaches b.
func (b *body) verb() string {
	if b.from.inStarted(b.at) {
		return "starts a process that runs"
	}
	return "calls"
}

// steps returns the chain of calls that leads to b, as the list of callees: the last one is b itself. The list is empty if
// a client or the initialisation runs b directly.
func (c *Checker) steps(b *body) []*body {
	var list []*body
	for s := b; s != nil && s.from != nil; s = s.from {
		list = append(list, s)
	}
	slices.Reverse(list)
	return list
}

// chain returns a sentence for messages that names the calls that lead to b, and then what b does: "User.Buy calls helper
// (shop.go:31) calls time.Sleep". The last part, "calls time.Sleep", is the argument what.
func (c *Checker) chain(b *body, what string) string {
	if b == nil {
		return what
	}
	if what == "calls "+b.name && b.from != nil && c.IsPure(b.pkg.Types.Scope().Lookup(b.name)) {
		return c.chain(b.from, what) // a pure method calls the function with its own name
	}
	steps := c.steps(b)
	root := b
	if len(steps) > 0 {
		root = steps[0].from
	}
	s := root.name
	for _, step := range steps {
		pos := c.Fset.Position(step.at.Pos())
		s += fmt.Sprintf(" %s %s (%s:%d)", step.verb(), step.name, filepath.Base(pos.Filename), pos.Line)
	}
	if len(steps) > 0 && (!strings.HasPrefix(what, "calls ") || b.verb() != "calls") {
		return s + ", which " + what
	}
	return s + " " + what
}

// declared reports a finding at node n. It does not name a chain of calls, since most of these findings are about
// declarations.
func (c *Checker) declared(code string, n ast.Node, format string, args ...any) *diag.Diagnostic {
	d := diag.New(code, c.Position(n), format, args...)
	c.Diags.Add(d)
	c.nodes[d] = n
	return d
}

// around returns the nodes around n, which above contains.
func around(n ast.Node, above []ast.Node) []ast.Node { return above[:slices.Index(above, n)] }

// parent returns the innermost node of above that is not a parenthesis, or nil.
func parent(above []ast.Node) ast.Node {
	for i := len(above) - 1; i >= 0; i-- {
		if _, ok := above[i].(*ast.ParenExpr); !ok {
			return above[i]
		}
	}
	return nil
}
