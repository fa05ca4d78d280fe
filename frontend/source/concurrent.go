// This file adds package concurrent to a program.

package source

import (
	"fmt"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"slices"

	"golang.org/x/tools/go/gcexportdata"
	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/library"
)

// StandIn returns the name of the type that stands for t in package concurrent, or "" if there is none.
func StandIn(t types.Type) string {
	switch t := types.Unalias(t).(type) {
	case *types.Chan:
		return "Chan"
	case *types.Named:
		if o := t.Obj(); o.Pkg() != nil {
			return library.StandIn(o.Pkg().Path() + "." + o.Name())
		}
	}
	return ""
}

// Clone returns a copy of l, to which [Program.AddConcurrent] can add without changing l.
func (l *Program) Clone() *Program {
	c := *l
	c.Package, c.Funcs, c.Entities = maps.Clone(l.Package), maps.Clone(l.Funcs), maps.Clone(l.Entities)
	return &c
}

// sfcSource declares what package concurrent uses of package sfc, which the program's module may lack.
const sfcSource = `package sfc
func Get[T any](key string) *T { return nil }
func Exists(any) bool { return false }
func Delete(any) {}`

// AddConcurrent declares package concurrent, which has the stand-ins for channels and the like, and returns it. It is not added to l.Packages.
func (l *Program) AddConcurrent() (*packages.Package, error) {
	p, err := l.concurrent()
	if err == nil {
		l.Package[p.Types] = p
		l.declarePackage(p)
	}
	return p, err
}

func (l *Program) loadConcurrent() (*packages.Package, error) {
	known, err := l.imported(concurrentImports...)
	if err != nil {
		return nil, err
	}
	check := func(path string, texts map[string]any) (*packages.Package, error) {
		p := &packages.Package{PkgPath: path, Fset: l.Fset, TypesInfo: newInfo()}
		for _, name := range slices.Sorted(maps.Keys(texts)) {
			file, err := parser.ParseFile(l.Fset, name, texts[name], parser.ParseComments|parser.SkipObjectResolution)
			if err != nil {
				return nil, err
			}
			p.Syntax = append(p.Syntax, file)
		}
		var err error
		p.Types, err = (&types.Config{Importer: imports(known)}).Check(path, l.Fset, p.Syntax, p.TypesInfo)
		return p, err
	}
	if known[SfcPath], err = check(SfcPath, map[string]any{"sfc.go": sfcSource}); err != nil {
		return nil, err
	}
	names, err := fs.Glob(library.Concurrent, "concurrent/*.go")
	texts := map[string]any{}
	for i := 0; i < len(names) && err == nil; i++ {
		texts[names[i]], err = library.Concurrent.ReadFile(names[i])
	}
	if err != nil {
		return nil, err
	}
	return check(SfcPath+"/concurrent", texts)
}

// imported returns packages of the standard library, by their paths. Their types are identical to those that the program has of them.
func (l *Program) imported(paths ...string) (map[string]*packages.Package, error) {
	have := map[string]*types.Package{}
	var visit func(p *types.Package)
	visit = func(p *types.Package) {
		if have[p.Path()] == nil {
			have[p.Path()] = p
			for _, q := range p.Imports() {
				visit(q)
			}
		}
	}
	visit(l.Main.Types)
	known := map[string]*packages.Package{}
	for _, path := range paths {
		if have[path] == nil || !have[path].Complete() {
			if err := l.findExports(paths); err != nil {
				return nil, err
			}
			if err := readExport(l.Fset, l.exports[path], have); err != nil {
				return nil, err
			}
		}
		known[path] = &packages.Package{Types: have[path]}
	}
	return known, nil
}

// findExports adds packages to l.exports, unless it has them all.
func (l *Program) findExports(paths []string) error {
	missing := func(path string) bool { return l.exports[path] == nil }
	if !slices.ContainsFunc(paths, missing) {
		return nil
	}
	found, err := packages.Load(&packages.Config{Dir: l.root, Mode: packages.NeedName | packages.NeedExportFile}, paths...)
	for _, p := range found {
		l.exports[p.PkgPath] = p
	}
	if err == nil && slices.ContainsFunc(paths, missing) {
		return fmt.Errorf("the go command does not list the packages %q: check the installation of Go", paths)
	}
	return err
}

// readExport reads the export data of p into have.
func readExport(fset *token.FileSet, p *packages.Package, have map[string]*types.Package) error {
	f, err := os.Open(p.ExportFile)
	if err != nil {
		return fmt.Errorf("export data of package %s: %w", p.PkgPath, err)
	}
	defer func() { _ = f.Close() }()
	r, err := gcexportdata.NewReader(f) //nolint:staticcheck // go/importer cannot complete the packages that go/packages has made
	if err == nil {
		_, err = gcexportdata.Read(r, fset, have, p.PkgPath)
	}
	return err
}

// IsChan reports whether the underlying type of t is a channel type. t may be nil.
func IsChan(t types.Type) bool {
	_, ok := under(t).(*types.Chan)
	return ok
}
