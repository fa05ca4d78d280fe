// This file has the entry point. passes.go has the passes that decide what a program means, and finish.go the last ones.

// Package frontend compiles a Go package to the IR, an [ir.Program]. The packages that work with the result do not know the
// syntax of Go.
//
//	r, err := frontend.Compile(frontend.Options{Dir: "examples/shop"})
//
// [Compile] takes these steps:
//
//   - Package source loads the package, with the packages of its module that it imports.
//   - Package check refuses programs that break the rules of sfc, as far as the Go source shows it.
//   - Package lower translates the functions to the IR.
//   - Package alias finds what pointers and calls may lead to. From that, this package decides what is shared and what waits.
//   - This package completes and verifies the IR. It refuses what only the whole program in the IR shows, such as places
//     where it would behave unlike plain Go because calls to other entities copy their arguments.
//
// All steps use package library, a table of what the functions of Go's standard library do.
package frontend

import (
	"errors"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/frontend/lower"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// Options are the arguments of [Compile].
type Options struct {
	Dir     string // working directory of the go command; "" means the current one
	Pattern string // the package, as for go build; "" means "."
	// Previous is the previous version of the program, or nil. The version number, the lock order and
	// the package names of the new version are derived from it.
	Previous *ir.Program
	Pure     []string // import paths of packages of other modules that are compiled like the program's own
	Outside  []string // import paths of packages whose functions processes call as they are
	// Bounded reports whether the attempts of a function in one of these packages are bounded. If it is nil, none are.
	Bounded func(path, function string) bool

	// Immutable lists the struct types whose values never change the memory that they point to. Each
	// name includes the import path, as in "example.com/money.Amount". Copies of such values need no
	// analysis.
	Immutable []string

	// Fields maps the names of struct types, written as in Immutable, to their former fields.
	Fields map[string]FormerFields

	// Public has the import paths of further packages whose functions clients may call, by the import path of the program. They belong to the
	// program even if it does not import them.
	Public map[string][]string

	// Retain names what the program must have even if its code does not use it, because the process code of an earlier version does. An entry is
	// "func NAME", "var NAME" or "type NAME" with a name in the IR, or "package PATH" for a package that the program may no longer import.
	// Names that the source does not declare are ignored, and so are instances of generics and local types.
	// The entries "was NAME FORMER" for a type and "qualifier PATH NAME" for a package act like
	// the directive //sfc:was.
	Retain []string

	// Listed is called before the program's files are read, with the places where they are: patterns by folder, as for [io/fs.Glob], where a
	// folder stands for all files in it. It may be nil.
	Listed func(files map[string][]string)

	// Overlay maps the absolute paths of Go files to contents that replace them.
	Overlay map[string][]byte

	// Extend, if not nil, may add declarations to the program. It is called after all checks, and
	// before the program gets its lock order and version. The sfc command uses it to add the consumers
	// of topics.
	Extend func(*ir.Program) error

	found []string // see pure.Libraries
}

// A Result is a program that was accepted.
type Result struct {
	Program  *ir.Program // normalized, completed and verified
	Warnings diag.List
	Omitted  []Omission // exported functions and methods that clients cannot request
	// Constants has the values of the constants that typed clients get, by name. Each is a bool, string, int64, uint64 or float64.
	Constants map[string]any
	// Blocking has the ends of the send statements, and of the selectors of methods of mutexes, that the compiler has found to matter beyond one
	// transaction. The value says whether the operation waits. Otherwise it panics if it would block. It also has the ends of the selectors
	// of methods that run outside of the program.
	Blocking map[token.Position]bool
	// Stacks has the ends of the functions and literals. The value is nil for one that never waits. Otherwise it has patterns for its
	// calling contexts: a line that says "true" if it waits, and then one for each caller with its possible positions, such as "/a.go:7/".
	Stacks map[token.Position][]string
	// Final maps the end position of each function or function literal with which a workflow can begin
	// to the final errors of that workflow, as in ir.Func.Final. It is nil if no workflow has such
	// errors.
	Final map[token.Position][]string
	// Source, if not nil, holds the files that a bundle must use in place of the user's module, keyed
	// by their paths within the module. In an operating-system process that only runs pure functions,
	// these files skip the initializers that the pure functions do not need.
	Source map[string][]byte
	work   int // that package alias has done, for tests
}

// An Omission is an exported function or method that clients cannot request.
type Omission = source.Omission

// Compile compiles the package that o describes. An error is a [diag.List]. If a step refuses only code inside of functions,
// the later steps check the other functions, and the list has their findings too.
//
// If a library function calls back code that reaches another entity, that function must be compiled too. This shows only in
// the finished program, so Compile starts again unless it has loaded its source.
func Compile(o Options) (*Result, error) {
	config := packages.Config{Dir: o.Dir, Overlay: o.Overlay}
	root, err := source.List(config, o.Pattern)
	if err != nil {
		return nil, err
	}
	if err := importPublic(config, root, o.Public[root.PkgPath]); err != nil {
		return nil, err
	}
	var paths []string
	for _, entry := range o.retained() {
		if path, ok := strings.CutPrefix(entry, "package "); ok {
			paths = append(paths, path)
		}
	}
	source.RetainPackages(config, root, paths)
	if o.Listed != nil {
		o.Listed(source.Files(root))
	}
	callbacks := map[lower.LibraryCall]bool{}
	callees := o.likelyCallees(root)
	for {
		l, err := source.Load(config, root, slices.Concat(o.Pure, o.found), callees)
		if err != nil {
			return nil, err
		}
		r, err := compile(o, l, callees, callbacks)
		if missing, ok := errors.AsType[missingSourceError](err); ok {
			o.found = append(o.found, missing...)
		} else if isLoaded(callbacks, callees) {
			return r, err
		}
		callees = append(callees, libraryPackages(callbacks)...)
	}
}

// likelyCallees returns the packages of the library whose source is loaded before it is needed, because loading other modules again costs far more.
func (o Options) likelyCallees(root *packages.Package) (paths []string) {
	for p := range packages.Postorder([]*packages.Package{root}) {
		if len(o.Pure) > 0 && slices.Contains([]string{"maps", "slices", "sort", "strings"}, p.PkgPath) {
			paths = append(paths, p.PkgPath)
		}
	}
	return paths
}

// retained returns o.Retain without the outside functions of o.Previous whose package is no longer an outside package.
func (o Options) retained() []string {
	return slices.DeleteFunc(slices.Clone(o.Retain), func(entry string) bool {
		name, ok := strings.CutPrefix(entry, "func ")
		if !ok || o.Previous == nil || o.Previous.Func(name) == nil || o.Previous.Func(name).Policy != nil {
			return false
		}
		host := o.Previous.Func(name).Outside
		dot := strings.LastIndexByte(host, '.')
		return dot > 0 && !slices.Contains(o.Outside, host[:dot])
	})
}

// compile compiles the program l. callbacks contains the library calls whose callee is compiled from its source. If there
// must be more of them, compile adds them. Its results mean nothing unless their packages are among callees, which l was loaded with.
func compile(o Options, l *source.Program, callees []string, callbacks map[lower.LibraryCall]bool) (_ *Result, err error) {
	l.Outside, l.Bounded, l.Waiting, l.Inits = o.Outside, o.Bounded, map[string]bool{}, outside.Inits{}
	l.Public, l.Settings = o.Public[l.Main.PkgPath], outside.Settings{}
	l.Libraries = pure.Libraries{
		Module: l.Main.Module, Loaded: l.Package, Inits: outside.Inits{},
		Listed: slices.Concat(o.Pure, library.Pure), Found: o.found, Linked: map[*types.Func]bool{},
	}
	defer l.Clients.Restore()
	c := &compilation{Program: l, callees: callees, loaded: l.Funcs, previous: o.Previous, callbacks: callbacks}
	c.asked.Immutable = o.Immutable
	defer func() {
		if r := recover(); r != nil {
			err = further(c.omitted, diag.List{diag.New("SF9001", diag.Position{}, "completing the program: %v", r)}).Err()
		}
	}()
	if err := c.declareFormerFields(o.Fields); err != nil {
		return nil, err
	}
	c.offerCallees()
	inherited, warnings := c.inheritedNames()
	l.Retain(append(inherited, o.retained()...))
	for _, entry := range o.retained() {
		if name, ok := strings.CutPrefix(entry, "func "); ok && o.Previous != nil {
			if m := c.outsideCode().Revive(o.Previous.Func(name)); m != nil {
				l.Retained = append(l.Retained, source.Retained{Obj: l.Clients.Declare(m), Outside: true})
			}
		}
	}
	c.surface = source.FindSurface(l)
	c.deferLibraryInits()
	if c.run() && c.report() {
		if err := c.finish(o.Extend); err != nil {
			return nil, err
		}
		c.Diags.Add(warnings...)
	}
	if c.missing != nil {
		return nil, c.missing
	}
	if err := c.atUsersCalls(further(c.omitted, c.Diags)).Err(); err != nil {
		return nil, err
	}
	r := &Result{Program: c.IR, Omitted: c.surface.Omitted, Constants: c.surface.Constants(), Blocking: c.positions(), Stacks: c.stacks(), Final: c.finalErrors(), work: c.work}
	l.Clients.Restore() // guardedSource needs the original syntax trees
	if r.Source, err = c.guardedSource(o.Overlay); err != nil {
		return nil, err
	}
	r.Warnings = c.Diags
	return r, nil
}

// functionsWith returns the functions that contain the errors in a list, and reports whether all of them are in function bodies.
func functionsWith(l *source.Program, list diag.List) (map[*types.Func]bool, bool) {
	set := map[*types.Func]bool{}
	for _, d := range list {
		inBody := d.Warning
		for fn, f := range l.Funcs {
			from, to := l.Fset.Position(f.Decl.Body.Pos()), l.Fset.Position(f.Decl.Body.End())
			if !d.Warning && d.Pos.File == from.Filename && from.Line <= d.Pos.Line && d.Pos.Line <= to.Line {
				set[fn], inBody = true, d.Code != "SF9001"
			}
		}
		if !inBody {
			return nil, false
		}
	}
	return set, true
}

// further returns the findings of earlier steps with those of a later one. After a refusal, it leaves out those that may be its consequences: internal
// errors, and further findings of the same code.
func further(earlier, later diag.List) diag.List {
	all := slices.Clone(earlier)
	for _, d := range later {
		sameCode := slices.ContainsFunc(earlier, func(e *diag.Diagnostic) bool { return e.Code == d.Code })
		if len(earlier) == 0 || d.Code != "SF9001" && !sameCode {
			all = append(all, d)
		}
	}
	return all
}
