// This file loads the packages that the oracle rewrites.

// Package plain is the oracle that the compiler is tested against: it runs a program as plain Go.
//
// It rewrites the packages of the program so that references, requests, processes and rollback behave as in a running
// application. All else is left to the Go compiler. Methods of entities are renamed, and wrappers take their names:
//
//	func (a *Account) SfcOwn_Put(n int) { a.balance += n } // in the user's file
//
//	func (sfcR *Account) Put(sfcP0 int) { // in an added file, shortened
//		sfcC := sfcworld.Enter(false, &sfcP0)
//		defer sfcC.Leave()
//		sfcworld.Object(sfcC, sfcR).SfcOwn_Put(sfcP0)
//		sfcC.Return()
//	}
//
// Package world holds the entities and runs requests. Its sources are added to the user's module. Rewritten files keep their
// line numbers, and reach the go command through its -overlay flag, so nothing is written to the user's folders.
//
// The package shares no code with the compiler and the runner. Otherwise an error in these could also be in the results that
// they are compared with.
package plain

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"sort"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
)

// A source is a module whose packages are rewritten.
type source struct {
	module   *packages.Module
	roots    []*packages.Package         // the packages that were asked for, in order of import path
	all      []*packages.Package         // these and all packages of the module that they import; under test, with their test files
	entities map[string]*entity          // by import path and name, as in example.com/shop.User
	hasSfc   bool                        // the packages can import package sfc
	starts   bool                        // a rewritten file starts processes
	selects  bool                        // a rewritten file uses sfc.Select
	outside  []string                    // import paths of packages whose functions run outside of the program: they stay as they are
	options  map[string]Outside          // how tests call these functions; nil for the oracle, which calls each once
	decided  map[token.Position]bool     // see OverlayBlocking
	stacks   map[token.Position][]string // see OverlayStacks
	final    map[token.Position][]string // see Tests
	public   []string                    // see Tests; nil for other overlays
	stateful map[string]bool             // import paths of the packages of that program that declare or import entities
	marks    map[string]*mark            // by the full names of functions
	code     *outside.Code
	waiting
}

// An entity describes an entity type of the module.
type entity struct {
	name string // name in the HTTP API
	typ  string // name of the Go type
	pkg  string // import path
}

const sfcPath = "github.com/stateful-entities/sfc"

// libraries are the packages of sfc that programs import. They and their imports are never
// rewritten, even for a program in the module of sfc, because package world may import them.
var libraries = []string{sfcPath, sfcPath + "/runner", sfcPath + "/backends/beam/transform"}

// load loads the packages that match the patterns, and those of the same module that they import. The folder dir belongs to the
// module. outside has the import paths of packages whose functions run outside of the program.
func load(dir string, tests bool, patterns, outside []string) (*source, error) {
	ps, err := loadTyped(dir, tests, patterns)
	if err != nil {
		return nil, err
	}
	return newSource(ps, patterns, outside)
}

// newSource is like load for the packages ps, which the patterns have matched.
func newSource(ps []*packages.Package, patterns, outside []string) (*source, error) {
	s := &source{entities: map[string]*entity{}, outside: outside}
	var problems []error
	packages.Visit(ps, nil, func(p *packages.Package) {
		for _, e := range p.Errors {
			problems = append(problems, e)
		}
	})
	if len(problems) > 0 {
		return nil, errors.Join(problems...)
	}
	for _, p := range ps {
		if p.Module != nil && !strings.HasSuffix(p.ID, ".test") {
			s.module = p.Module
			s.roots = append(s.roots, p)
		}
	}
	if s.module == nil {
		return nil, fmt.Errorf("no package of a module matches %q", patterns)
	}
	s.reach(ps)
	s.findMarks()
	for _, p := range s.all {
		s.findEntities(p)
	}
	sort.Slice(s.roots, func(i, j int) bool { return s.roots[i].ID < s.roots[j].ID })
	return s, nil
}

// loadTyped loads the packages that match the patterns. These, and the packages of the module that they import, have syntax and types.
// Mostly the patterns name all of them. If not, or if there are errors, loadTyped loads everything again from source.
func loadTyped(dir string, tests bool, patterns []string) ([]*packages.Package, error) {
	config := &packages.Config{Dir: dir, Tests: tests, Mode: packages.LoadSyntax | packages.NeedModule | packages.NeedForTest}
	ps, err := packages.Load(config, patterns...)
	for p := range packages.Postorder(ps) {
		if len(p.Errors) > 0 || p.Module != nil && p.Module.Main && p.PkgPath != sfcPath && !slices.Contains(ps, p) {
			config.Mode |= packages.NeedDeps // takes seconds more, because it checks the standard library, too
			return packages.Load(config, patterns...)
		}
	}
	return ps, err
}

// loadTested is like loadTyped for the packages tested, with their tests, and for others without. All are import paths. It first finds the
// packages of the module that these import, so that no other module is read from source.
func loadTested(dir string, tested, others []string) ([]*packages.Package, error) {
	config := &packages.Config{Dir: dir, Tests: true, Mode: packages.NeedName | packages.NeedImports | packages.NeedDeps | packages.NeedModule | packages.NeedForTest}
	unwanted := func(p *packages.Package) bool {
		return !slices.Contains(tested, cmp.Or(p.ForTest, p.ID)) && !slices.Contains(others, p.ID)
	}
	ps, err := packages.Load(config, slices.Concat(tested, others)...)
	if err != nil {
		return nil, err
	}
	paths := slices.Concat(tested, others)
	config.Mode = packages.LoadSyntax | packages.NeedModule | packages.NeedForTest
	for p := range packages.Postorder(slices.DeleteFunc(ps, unwanted)) {
		switch {
		case p.ForTest != "" && strings.TrimSuffix(p.PkgPath, "_test") != p.ForTest: // no pattern names this variant
			config.Mode |= packages.NeedDeps
		case p.ForTest == "" && p.Module != nil && p.Module.Main && p.PkgPath != sfcPath:
			paths = append(paths, p.PkgPath)
		}
	}
	ps, err = packages.Load(config, paths...)
	return slices.DeleteFunc(ps, unwanted), err
}

// reach sets s.all to the packages of the module that ps contains or imports, and s.hasSfc if package sfc is among the
// imports. If a package was loaded both with and without its test files, s.all contains the one with them.
func (s *source) reach(ps []*packages.Package) {
	byPath := map[string]*packages.Package{}
	isOwn := func(p *packages.Package) bool {
		return p.Module != nil && p.Module.Path == s.module.Path && !slices.Contains(libraries, p.PkgPath)
	}
	descends := func(p *packages.Package) bool { return s.module.Path != sfcPath || isOwn(p) }
	packages.Visit(ps, descends, func(p *packages.Package) {
		s.hasSfc = s.hasSfc || p.PkgPath == sfcPath
		if !isOwn(p) || strings.HasSuffix(p.ID, ".test") || slices.Contains(s.outside, p.PkgPath) {
			return
		}
		if q, known := byPath[p.PkgPath]; !known || len(p.Syntax) > len(q.Syntax) {
			byPath[p.PkgPath] = p
		}
	})
	s.hasSfc = s.hasSfc || s.module.Path == sfcPath
	for _, p := range byPath {
		s.all = append(s.all, p)
	}
	sort.Slice(s.all, func(i, j int) bool { return s.all[i].PkgPath < s.all[j].PkgPath })
}

// program returns the import paths of root and of all packages of the module that it imports, root first.
func (s *source) program(root *packages.Package) []string {
	var paths []string
	packages.Visit([]*packages.Package{root}, func(p *packages.Package) bool {
		own := p.Module != nil && p.Module.Path == s.module.Path && p.PkgPath != sfcPath
		if own && !slices.Contains(paths, p.PkgPath) {
			paths = append(paths, p.PkgPath)
		}
		return true
	}, nil)
	return paths
}

// findEntities registers the types that are marked with //sfc:entity.
func (s *source) findEntities(p *packages.Package) {
	for _, f := range p.Syntax {
		for _, d := range f.Decls {
			g, ok := d.(*ast.GenDecl)
			if !ok {
				continue
			}
			for _, spec := range g.Specs {
				t, ok := spec.(*ast.TypeSpec)
				if !ok {
					continue
				}
				doc := t.Doc
				if doc == nil && len(g.Specs) == 1 {
					doc = g.Doc
				}
				if name, marked := directive(doc, t.Name.Name); marked {
					s.entities[p.PkgPath+"."+t.Name.Name] = &entity{name: name, typ: t.Name.Name, pkg: p.PkgPath}
				}
			}
		}
	}
}

// directive looks for `//sfc:entity [name=X]` in a doc comment. It returns the entity type's name in the HTTP API.
func directive(doc *ast.CommentGroup, name string) (string, bool) {
	if doc == nil {
		return "", false
	}
	for _, c := range doc.List {
		if rest, ok := strings.CutPrefix(c.Text, "//sfc:entity"); ok {
			if given, ok := strings.CutPrefix(strings.TrimSpace(rest), "name="); ok {
				return given, true
			}
			return name, true
		}
	}
	return "", false
}

// entityOf returns the entity type T if t is *T, and nil otherwise.
func (s *source) entityOf(t types.Type) *entity {
	p, ok := types.Unalias(t).(*types.Pointer)
	if !ok {
		return nil
	}
	n, ok := types.Unalias(p.Elem()).(*types.Named)
	if !ok || n.Obj().Pkg() == nil {
		return nil
	}
	return s.entities[n.Obj().Pkg().Path()+"."+n.Obj().Name()]
}

// receives returns the entity type whose methods have receivers of type t, which is *T or T for the entity type T. It returns nil if there is
// none.
func (s *source) receives(t types.Type) *entity {
	if e := s.entityOf(t); e != nil {
		return e
	}
	return s.entityOf(types.NewPointer(t))
}
