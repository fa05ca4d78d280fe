// This file loads the package to compile, and the packages of its module that it imports.

// Package source loads the Go program to compile, and answers questions about its declarations: which types are entities,
// what clients can reach, and what its directives say. Directives are comments such as //sfc:entity.
//
//	root, err := source.List(packages.Config{Dir: dir}, "./shop")
//	program, err := source.Load(packages.Config{Dir: dir}, root, nil, nil)
//	surface := source.FindSurface(program) // what clients can reach
//
// It is the first step of package frontend. Package source only reports programs that cannot be loaded. Package check
// applies the rules of sfc to the [Program], and package lower translates it.
package source

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/internal/generic"
	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/internal/pure"
	"github.com/stateful-entities/sfc/frontend/library"
	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// SfcPath is the import path of package sfc, which entity code may use.
const SfcPath = "github.com/stateful-entities/sfc"

// Program is the package to compile, with the packages of the program that it imports directly or indirectly, and their
// declarations.
type Program struct {
	Fset     *token.FileSet
	Main     *packages.Package
	Packages []*packages.Package // imports come before importers
	Package  map[*types.Package]*packages.Package
	library  map[*types.Package]bool // library packages that were loaded with their source
	root     string                  // directory of the module; file names are relative to it

	// exports has packages of the standard library with the files of their export data, by import path. Clones and programs that were loaded
	// together share it, because each run of the go command takes longer than lowering a small program.
	exports    map[string]*packages.Package
	concurrent func() (*packages.Package, error) // loads that package once
	index      func() moduleIndex                // reads the module once
	embedders  func() []*packages.Package        // calls loadEmbedders once

	Public    []string        // import paths of packages besides Main whose functions clients may call
	Outside   []string        // import paths of packages whose functions run outside of the program
	Clients   outside.Methods // methods that do so too
	Inits     outside.Inits   // init functions that do so too
	Settings  outside.Settings
	Libraries pure.Libraries
	code      *outside.Code // see OutsideCode
	// Bounded reports whether the attempts of a function in one of these packages are bounded. It may be nil.
	Bounded func(path, function string) bool
	// Waiting has the full names of the methods of entities that wait in a call of a func value, a send or a lock, as an earlier compilation has shown.
	Waiting map[string]bool

	Retained   []Retained        // see [Program.Retain]
	unimported []*types.Package  // see [RetainPackages]
	qualifiers map[string]string // the inherited names of packages, by import path

	Entities
	Funcs   map[*types.Func]*Func
	Vars    map[*types.Var]*packages.Package // package variables
	Was     map[*types.Var]string            // earlier names of fields and package variables
	Indexed map[*types.Var]bool              // fields with the directive //sfc:index
	TypeWas map[*types.TypeName]string       // earlier names of types
	Drops   map[*types.TypeName][]string     // names of former fields whose stored values are dropped
	copies  map[string]map[int]bool          // from file names to the lines that //sfc:copy covers
}

// listMode loads the import graph and the names of files.
const listMode = packages.NeedName | packages.NeedImports | packages.NeedDeps | packages.NeedModule | packages.NeedFiles | packages.NeedEmbedPatterns | packages.NeedTypesSizes

// List finds the package that pattern names, and all that it imports, but does not read their code. pattern is as for go build; "" means the
// package in the working directory. config has the working directory. An error is a
// [diag.List], and may contain errors of Go's own tools.
func List(config packages.Config, pattern string) (*packages.Package, error) {
	if pattern == "" {
		pattern = "."
	}
	graph, err := list(config, listMode, pattern)
	if err != nil {
		return nil, err
	}
	if len(graph) != 1 {
		return nil, problem("SF0003", "%q names %d packages; a program is one package", pattern, len(graph))
	}
	return graph[0], nil
}

// Load loads a package that List has found, and the packages of the program that it imports. config is as for List. pure has the import paths of
// packages of other modules that belong to the program, with those below them, and callees has those of packages of the standard library whose
// functions can be compiled from their source. An error is a [diag.List], and may contain errors of Go's own tools.
func Load(config packages.Config, root *packages.Package, pure, callees []string) (*Program, error) {
	if bad := append(problems(config.Dir, []*packages.Package{root}), missing(config.Dir, root)...); bad.Refused() {
		return nil, bad.Err()
	}
	_, retained := withoutRetained(root)
	paths := append(modulePackages(root, pure...), retained...)
	full, exports, err := loadSyntax(config, []*packages.Package{root}, append(paths, callees...))
	if err != nil {
		return nil, err
	}
	if bad := problems(config.Dir, full); bad.Refused() {
		return nil, bad.Err()
	}
	l, err := Arrange(root, full, pure...)
	if err != nil {
		return nil, err
	}
	l.exports = exports
	for _, p := range full {
		if slices.Contains(callees, p.PkgPath) {
			if err := l.declareLibrary(p); err != nil {
				return nil, problem("SF0001", "package %s of the library: %v", p.PkgPath, err)
			}
		}
	}
	return l, nil
}

func list(config packages.Config, mode packages.LoadMode, patterns ...string) ([]*packages.Package, error) {
	config.Mode, config.Fset = mode, token.NewFileSet()
	found, err := packages.Load(&config, patterns...)
	if err != nil {
		_, said, found := strings.Cut(err.Error(), "stderr: go: ")
		if !found {
			said = fmt.Sprintf("cannot load %q: %v", strings.Join(patterns, " "), err)
		}
		return nil, diag.List{refusal("SF0001", diag.Position{}, said)}
	}
	if len(found) == 0 {
		return nil, problem("SF0001", "%q names no package", strings.Join(patterns, " "))
	}
	return found, nil
}

func problem(code, format string, args ...any) error {
	return diag.List{diag.New(code, diag.Position{}, format, args...)}
}

// modulePackages returns the import paths of root and of the packages that it imports directly or indirectly, imports
// first. It leaves out packages that are neither in root's module nor declared pure, except those in library.Compiled.
func modulePackages(root *packages.Package, pure ...string) []string {
	pure = append(pure, library.Pure...)
	belongs := func(path string) bool {
		return slices.Contains(library.Compiled, path) ||
			slices.ContainsFunc(pure, func(p string) bool { return path == p || strings.HasPrefix(path, p+"/") })
	}
	var paths []string
	seen := map[string]bool{}
	var visit func(p *packages.Package)
	visit = func(p *packages.Package) {
		if seen[p.PkgPath] || p.PkgPath == SfcPath || !sameModule(root, p) && !belongs(p.PkgPath) {
			return
		}
		seen[p.PkgPath] = true
		for _, path := range slices.Sorted(maps.Keys(p.Imports)) {
			visit(p.Imports[path])
		}
		paths = append(paths, p.PkgPath)
	}
	visit(root)
	return paths
}

// Own reports whether a file that the IR names belongs to the module of the program.
func (l *Program) Own(file string) bool {
	return slices.ContainsFunc(l.Packages, func(p *packages.Package) bool {
		return sameModule(l.Main, p) && slices.ContainsFunc(p.Syntax, func(f *ast.File) bool { return l.File(f.Pos()) == file })
	})
}

func sameModule(root, p *packages.Package) bool {
	if root.Module == nil || p.Module == nil {
		return p == root
	}
	return p.Module.Path == root.Module.Path
}

// Arrange makes a Program from packages that are loaded already. root is the package to compile. full must contain root, and
// the packages of the program that it imports, with syntax and types. It may contain others. pure is as for [Load].
func Arrange(root *packages.Package, full []*packages.Package, pure ...string) (*Program, error) {
	l := &Program{Package: map[*types.Package]*packages.Package{}, Clients: outside.Methods{}, exports: map[string]*packages.Package{}}
	byPath := map[string]*packages.Package{}
	for _, p := range full {
		byPath[p.PkgPath] = p
	}
	plain, retained := withoutRetained(root)
	for _, path := range retained {
		if p := byPath[path]; p != nil {
			l.unimported = append(l.unimported, p.Types)
		}
	}
	imported := modulePackages(plain, pure...)
	for _, path := range slices.Concat(imported, modulePackages(root, pure...)) {
		p := byPath[path]
		if p == nil || p.Types == nil {
			return nil, problem("SF0001", "package %q was not loaded", path)
		}
		if l.Package[p.Types] == nil {
			l.Packages = append(l.Packages, p)
			generic.HideArguments(p.TypesInfo, p.Syntax)
		}
		l.Package[p.Types] = p
	}
	l.Main = l.Packages[len(imported)-1]
	if len(l.Main.Syntax) == 0 {
		return nil, problem("SF0001", "package %q has no Go files but tests", l.Main.PkgPath)
	}
	l.Fset = l.Main.Fset
	if l.Main.Module != nil {
		l.root = l.Main.Module.Dir
	} else if len(l.Main.GoFiles) > 0 {
		l.root = filepath.Dir(l.Main.GoFiles[0])
	}
	l.concurrent = sync.OnceValues(l.loadConcurrent)
	l.index, l.embedders = sync.OnceValue(l.indexModule), sync.OnceValue(l.loadEmbedders)
	l.declare()
	return l, nil
}

// Position returns the position of a node. It has an end if the node ends on the same line.
func (l *Program) Position(n ast.Node) diag.Position {
	if n == nil || !n.Pos().IsValid() {
		return diag.Position{}
	}
	start := l.Fset.Position(n.Pos())
	p := diag.Position{File: start.Filename, Line: start.Line, Col: start.Column}
	if end := l.Fset.Position(n.End()); end.Line == start.Line {
		p.EndCol = end.Column
	}
	return p
}

// File returns the name of the file at pos, relative to the module's directory and with slashes.
func (l *Program) File(pos token.Pos) string {
	name := l.Fset.Position(pos).Filename
	if rel, err := filepath.Rel(l.root, name); err == nil && !strings.HasPrefix(rel, "..") {
		return filepath.ToSlash(rel)
	}
	return filepath.Base(name)
}

// Line returns the number of the line at pos.
func (l *Program) Line(pos token.Pos) int { return l.Fset.Position(pos).Line }

// At returns the file and line at pos, such as "shop/shop.go:31".
func (l *Program) At(pos token.Pos) string {
	return fmt.Sprintf("%s:%d", l.File(pos), l.Line(pos))
}
