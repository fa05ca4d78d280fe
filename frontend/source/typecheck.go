// This file type-checks the packages of a program without building them, which go/packages would do, and which takes longer than all of the frontend.

package source

import (
	"go/ast"
	"go/token"
	"go/types"
	"os"
	"slices"

	"golang.org/x/sync/errgroup"
	"golang.org/x/tools/go/packages"
)

// concurrentImports has the packages that package concurrent imports.
var concurrentImports = []string{"context", "crypto/sha256", "log/slog", "math/rand/v2", "strconv", "time"}

// loadSyntax returns the packages with the given paths, with their syntax and types. They must be below the roots, which [List] has found.
// It also returns a value for Program.exports.
func loadSyntax(config packages.Config, roots []*packages.Package, paths []string) ([]*packages.Package, map[string]*packages.Package, error) {
	t := &typeChecker{config: config, fset: token.NewFileSet(), types: map[string]*types.Package{"unsafe": types.Unsafe}, exports: map[string]*packages.Package{}}
	if full := t.load(roots, paths); full != nil {
		return full, t.exports, nil
	}
	config.ParseFile = ParseFile // the go command explains errors, and runs cgo
	full, err := list(config, packages.LoadSyntax|packages.NeedModule, paths...)
	return full, t.exports, err
}

type typeChecker struct {
	config  packages.Config
	fset    *token.FileSet
	types   map[string]*types.Package    // by import path
	exports map[string]*packages.Package // with their export data
}

// load does the work of loadSyntax. It returns nil after any error.
func (t *typeChecker) load(roots []*packages.Package, paths []string) (full []*packages.Package) {
	own, imported := map[string]*packages.Package{}, map[string]bool{}
	built := slices.Clone(concurrentImports)
	for p := range packages.Postorder(roots) {
		if own[p.PkgPath] != nil || !slices.Contains(paths, p.PkgPath) { // retained packages are listed apart
			continue
		}
		parsed := *p
		own[p.PkgPath], full = &parsed, append(full, &parsed)
		for _, q := range p.Imports {
			imported[q.PkgPath] = imported[q.PkgPath] || own[q.PkgPath] == nil && q.PkgPath != "unsafe"
			if imported[q.PkgPath] {
				built = append(built, q.PkgPath)
			}
		}
		if len(p.EmbedPatterns) > 0 { // only Go's compiler checks these
			built = append(built, p.PkgPath)
		}
	}
	var group errgroup.Group
	group.Go(func() error { return t.parse(full) })
	exported := t.findExports(slices.Compact(slices.Sorted(slices.Values(built))))
	if group.Wait() != nil || !exported || slices.ContainsFunc(paths, func(path string) bool { return own[path] == nil }) {
		return nil
	}
	for p := range packages.Postorder(roots) { // export data may refer to the packages before it
		var err error
		if parsed := own[p.PkgPath]; parsed != nil && parsed.Types == nil {
			err = t.check(parsed)
		} else if imported[p.PkgPath] {
			imported[p.PkgPath] = false
			err = readExport(t.fset, t.exports[p.PkgPath], t.types)
		}
		if err != nil {
			return nil
		}
	}
	return full
}

// findExports builds packages, adds them to t.exports, and reports whether all have export data.
func (t *typeChecker) findExports(paths []string) bool {
	found, _ := list(t.config, packages.NeedName|packages.NeedExportFile, paths...)
	for _, p := range found {
		if p.ExportFile != "" {
			t.exports[p.PkgPath] = p
		}
	}
	return len(t.exports) == len(paths)
}

func (t *typeChecker) parse(all []*packages.Package) (err error) {
	for _, p := range all {
		p.Fset, p.CompiledGoFiles = t.fset, p.GoFiles
		for _, name := range p.GoFiles {
			text, replaced := t.config.Overlay[name]
			if !replaced {
				text, err = os.ReadFile(name)
			}
			if err != nil {
				return err
			}
			file, err := ParseFile(t.fset, name, text)
			if err != nil {
				return err
			}
			p.Syntax = append(p.Syntax, file)
		}
	}
	return nil
}

func (t *typeChecker) check(p *packages.Package) (err error) {
	if len(p.Errors) > 0 {
		return p.Errors[0]
	}
	known := imports{}
	for path, q := range p.Imports {
		typed := *q
		typed.Types = t.types[q.PkgPath]
		known[path] = &typed
	}
	p.Imports = known
	config := types.Config{Importer: known, Sizes: p.TypesSizes}
	if p.Module != nil && p.Module.GoVersion != "" {
		config.GoVersion = "go" + p.Module.GoVersion
	}
	p.TypesInfo = newInfo()
	p.Types, err = config.Check(p.PkgPath, t.fset, p.Syntax, p.TypesInfo)
	t.types[p.PkgPath] = p.Types
	return err
}

func newInfo() *types.Info {
	return &types.Info{
		Types: map[ast.Expr]types.TypeAndValue{}, Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}, Implicits: map[ast.Node]types.Object{},
		Instances: map[*ast.Ident]types.Instance{}, Selections: map[*ast.SelectorExpr]*types.Selection{}, Scopes: map[ast.Node]*types.Scope{}, FileVersions: map[*ast.File]string{},
	}
}
