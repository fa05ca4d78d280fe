// This file loads the user's packages that embed a program. The program does not import these
// packages, but is linked into the same executable as they are.

package source

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

// A moduleIndex has the packages of a module, by import path.
type moduleIndex map[string]indexedPackage

// An indexedPackage has the names of the files of a package, without tests, and their imports.
type indexedPackage struct{ files, imports []string }

// add adds the package in dir, which has the given import path, and the packages below it. It skips
// whatever it cannot read, because errors in other packages must not cause the program to be
// refused.
func (m moduleIndex) add(dir, path string) {
	entries, _ := os.ReadDir(dir)
	var p indexedPackage
	for _, e := range entries {
		name, full := e.Name(), filepath.Join(dir, e.Name())
		switch {
		case name[0] == '.' || name[0] == '_' || slices.Contains(foldersWithoutPackages, name):
		case e.IsDir():
			if _, err := os.Stat(filepath.Join(full, "go.mod")); err != nil {
				m.add(full, path+"/"+name)
			}
		case strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go"):
			file, err := parser.ParseFile(token.NewFileSet(), full, nil, parser.ImportsOnly)
			if err != nil {
				continue
			}
			p.files = append(p.files, full)
			for _, spec := range file.Imports {
				p.imports = append(p.imports, strings.Trim(spec.Path.Value, "\"`"))
			}
		}
	}
	m[path] = p
}

var foldersWithoutPackages = []string{"testdata", "vendor", "node_modules"}

// dependencies returns the given import path, and those that it imports directly or indirectly.
func (m moduleIndex) dependencies(path string) map[string]bool {
	found := map[string]bool{}
	for queue := []string{path}; len(queue) > 0; queue = queue[1:] {
		if !found[queue[0]] {
			found[queue[0]] = true
			queue = append(queue, m[queue[0]].imports...)
		}
	}
	return found
}

// servers returns the packages that can be linked into the same executable as a generated library.
// It recognizes such an executable by its imports: every generated library imports the runner, and
// if the library has not been generated yet, the code that uses it still imports the gateway.
func (m moduleIndex) servers() []string {
	all := map[string]bool{}
	for path := range m {
		linked := m.dependencies(path)
		if linked[SfcPath+"/runner"] || linked[SfcPath+"/backends/gateway"] {
			maps.Copy(all, linked)
		}
	}
	return slices.Sorted(maps.Keys(all))
}

// loadEmbedders returns the result of outside.Code.Embedders.
func (l *Program) loadEmbedders() (list []*packages.Package) {
	own := imports{}
	for _, p := range l.Packages {
		if sameModule(l.Main, p) {
			own[p.PkgPath] = p
		}
	}
	isOwn := func(path string) bool { return own[path] != nil }
	index := l.index()
	for _, path := range index.servers() {
		if !isOwn(path) && slices.ContainsFunc(index[path].imports, isOwn) {
			list = append(list, l.checkPartly(path, index[path].files, own))
		}
	}
	return list
}

func (l *Program) indexModule() moduleIndex {
	index := moduleIndex{}
	if m := l.Main.Module; m != nil {
		index.add(m.Dir, m.Path)
	}
	return index
}

// checkPartly parses and type-checks the files of a package, except for generated files. It
// resolves only the imports in known.
func (l *Program) checkPartly(path string, files []string, known imports) *packages.Package {
	p := &packages.Package{PkgPath: path, Fset: l.Fset, TypesInfo: newInfo()}
	for _, name := range files {
		file, err := parser.ParseFile(l.Fset, name, nil, parser.ParseComments)
		if err == nil && !ast.IsGenerated(file) {
			p.Syntax = append(p.Syntax, file)
		}
	}
	config := types.Config{Importer: known, Error: func(error) {}}
	// Ignore the errors, which the unresolved imports are expected to cause.
	p.Types, _ = config.Check(path, l.Fset, p.Syntax, p.TypesInfo)
	for _, file := range p.Syntax {
		for n := range ast.Preorder(file) {
			if e, ok := n.(ast.Expr); ok && p.TypesInfo.TypeOf(e) == nil {
				p.TypesInfo.Types[e] = types.TypeAndValue{Type: types.Typ[types.Invalid]}
			}
		}
	}
	return p
}
