// This file prepares the tests of several packages of one program.

package plain

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strings"
)

// Tests describes packages whose tests run with the entities and transactions of one program.
type Tests struct {
	Dir      string                      // any folder of the module
	Packages []string                    // import paths of those to test
	Public   []string                    // import paths of the program's package, and of the others whose functions clients may call
	Outside  map[string]Outside          // by import path
	Blocking map[token.Position]bool     // of the program's frontend.Result
	Stacks   map[token.Position][]string // likewise
	Final    map[token.Position][]string // likewise

	// LinksQueries, if not nil, is called if the overlay imports package queries. The user's module
	// must then require the modules that package queries depends on.
	LinksQueries func()
}

// Overlay is like the function [Overlay].
func (t Tests) Overlay() (file string, remove func() error, err error) {
	ps, err := loadTested(t.Dir, t.Packages, t.Public)
	if err != nil {
		return "", nil, err
	}
	s, err := newSource(ps, t.Packages, slices.Sorted(maps.Keys(t.Outside)))
	if err != nil {
		return "", nil, err
	}
	s.options, s.decided, s.stacks, s.public = t.Outside, t.Blocking, t.Stacks, t.Public
	s.final = t.Final
	s.findStateful()
	file, remove, err = s.testOverlay()
	if s.selects && t.LinksQueries != nil {
		t.LinksQueries()
	}
	return file, remove, err
}

// findStateful sets s.stateful.
func (s *source) findStateful() {
	var program []string
	for _, p := range s.roots {
		if p.ForTest == "" && s.isRoot(p) {
			program = append(program, s.program(p)...)
		}
	}
	s.stateful = map[string]bool{}
	for _, p := range s.all {
		imported := s.program(p)
		for _, e := range s.entities {
			if slices.Contains(program, p.PkgPath) && slices.Contains(imported, e.pkg) {
				s.stateful[p.PkgPath] = true
			}
		}
	}
}

// enter makes an exported function that has no wrapper a request when a test calls it, or a process if it waits. It reports whether the function
// needs nothing more for the calls of processes.
func (r *rewriter) enter(name string, fn *ast.FuncDecl) bool {
	if r.test || r.public == nil || fn.Recv != nil || !fn.Name.IsExported() || r.wrapped(fn) || !r.stateful[r.pkg.PkgPath] && !isCalled(fn) {
		return false
	}
	if r.waits[name] {
		r.insert(fn.Body.Lbrace+1, fmt.Sprintf(" defer %s[struct{}](nil)();", r.inWorld("Called")))
		return false
	}
	r.insert(fn.Body.Lbrace+1, fmt.Sprintf(" defer %s(%s)();", r.inWorld("Requested"), r.lastError(fn.Type.Results)))
	return true
}

// beginsEmpty reports whether fn, which is in a test file, begins without entities.
func (r *rewriter) beginsEmpty(fn *ast.FuncDecl) bool {
	name, params := fn.Name.Name, r.pkg.TypesInfo.Defs[fn.Name].(*types.Func).Signature().Params()
	repeats := params.Len() == 1 && (strings.HasPrefix(name, "Benchmark") || strings.HasPrefix(name, "Fuzz"))
	isExample := params.Len() == 0 && strings.HasPrefix(name, "Example")
	return fn.Recv == nil && (repeats || isExample || strings.HasPrefix(name, "Test") && name != "TestMain")
}
