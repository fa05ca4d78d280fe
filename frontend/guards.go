// This file keeps connections and credentials out of the operating-system processes that only run
// pure functions.
//
// Workers and child processes link the user's packages, so Go would run all the initializers of
// these packages. To prevent that, a bundle gets a copy of the packages in which the unneeded
// initializers are guarded. For example,
//
//	var db = mustOpen(os.Getenv("DATABASE_URL"))
//
// becomes, without any change to the line numbers,
//
//	var db = func() (sfc0 *sql.DB) { if !runner.OnlyPure() { sfc0 = mustOpen(…) }; return }()

package frontend

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/frontend/internal/outside"
	"github.com/stateful-entities/sfc/frontend/source"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/ir"
)

// guardedSource returns the value of Result.Source. overlay is as in Options.
func (c *compilation) guardedSource(overlay map[string][]byte) (map[string][]byte, error) {
	hasPure := slices.ContainsFunc(c.IR.Externs, func(x *ir.Extern) bool { return x.Link != "" })
	if !hasPure || c.Main.Module.Path == source.SfcPath { // a bundle needs all of sfc's own module
		return nil, nil
	}
	isEntity := func(t types.Type) bool { return c.EntityOf(t) != nil }
	guards := map[string]*guardedFile{}
	fileOf := func(n ast.Node) *guardedFile {
		name := c.Fset.File(n.Pos()).Name()
		guards[name] = cmp.Or(guards[name], &guardedFile{})
		return guards[name]
	}
	for fn, declared := range c.Funcs {
		if c.IsPure(fn) {
			fileOf(declared.Decl).forbidInlining(declared.Decl)
		}
	}
	for _, x := range c.OutsideCode().Initializers(c.pureRoots(), isEntity) {
		if !x.Needed {
			fileOf(x.Node).guard(x)
		} else if x.IO != nil {
			c.Diags.Add(diag.New("SF1310", c.Position(x.IO), "each worker and each child process for pure functions does this I/O when it starts").
				WithRelated(c.Position(x.Node), "pure functions need this initializer").
				WithHelp("set up connections in an init function or variable of their own, and embed files with `//go:embed`").AsWarning())
		}
	}
	return c.copyModule(guards, overlay)
}

// copyModule returns the files of the user's packages with the guards inserted, keyed by their
// paths relative to the module.
func (c *compilation) copyModule(guards map[string]*guardedFile, overlay map[string][]byte) (map[string][]byte, error) {
	files := map[string][]byte{}
	for _, p := range c.Packages {
		if p.Module == nil || p.Module.Path != c.Main.Module.Path {
			continue
		}
		for _, name := range inputsOf(p) {
			text, err := os.ReadFile(name)
			if overlay[name] != nil {
				text, err = overlay[name], nil
			}
			relative, outOfModule := filepath.Rel(p.Module.Dir, name)
			if err = cmp.Or(err, outOfModule); err != nil {
				return nil, diag.List{diag.New("SF0001", diag.Position{}, "cannot copy package %s: %v", p.PkgPath, err)}
			}
			if g := guards[name]; g != nil && g.edits != nil {
				text = g.apply(c.Fset, p.Syntax[slices.Index(p.CompiledGoFiles, name)], text)
			}
			files[filepath.ToSlash(relative)] = text
		}
	}
	return files, nil
}

// pureRoots returns the declarations that a worker or child process always needs to run pure
// functions: the pure functions themselves, the types and variables of the program, and the
// variables that cannot be guarded because their package cannot name their type.
func (c *compilation) pureRoots() (roots []types.Object) {
	inProgram := map[string]bool{}
	for _, d := range c.IR.Types {
		inProgram[d.At] = true
	}
	for _, v := range c.IR.Vars {
		inProgram[v.At] = true
	}
	for _, p := range c.Packages {
		for _, name := range p.Types.Scope().Names() {
			o := p.Types.Scope().Lookup(name)
			_, isVariable := o.(*types.Var)
			isOwn := p.Module != nil && p.Module.Main
			isUnguardable := isOwn && isVariable && !canSpell(o.Type(), p.Types)
			if c.IsPure(o) || inProgram[c.At(o.Pos())] && !slices.Contains(c.Outside, p.PkgPath) || isUnguardable {
				roots = append(roots, o)
			}
		}
	}
	for fn := range c.Libraries.Linked {
		roots = append(roots, fn)
	}
	return roots
}

// inputsOf returns the files that Go builds p from, on any platform.
func inputsOf(p *packages.Package) []string {
	names := slices.Concat([]string{filepath.Join(p.Module.Dir, "go.mod")}, p.GoFiles, p.OtherFiles, p.IgnoredFiles)
	for _, pattern := range p.EmbedPatterns {
		// Errors are ignored, because the go command has joined p.Dir with the pattern, and has checked
		// the pattern.
		relative, _ := filepath.Rel(p.Dir, pattern)
		matches, _ := fs.Glob(os.DirFS(p.Dir), strings.TrimPrefix(filepath.ToSlash(relative), "all:"))
		for _, match := range matches {
			_ = filepath.WalkDir(filepath.Join(p.Dir, match), func(name string, d fs.DirEntry, err error) error {
				if err != nil || d.Type().IsRegular() { // copyModule reports the error when it reads the file
					names = append(names, name)
				}
				return nil
			})
		}
	}
	return names
}

// A guardedFile collects the changes to one Go file.
type guardedFile struct {
	edits   []insertion
	imports []string // the import paths that the guards need
}

type insertion struct {
	at   token.Pos
	text string
}

// importName returns the name under which the file imports a package for its guards.
func (g *guardedFile) importName(path string) string {
	if !slices.Contains(g.imports, path) {
		g.imports = append(g.imports, path)
	}
	return fmt.Sprint("sfcImport", slices.Index(g.imports, path))
}

func (g *guardedFile) onlyPure() string {
	return g.importName(source.SfcPath+"/runner") + ".OnlyPure()"
}

// forbidInlining marks a pure function with //go:noinline, so that it is not inlined into its
// anchors. After inlining, Go's compiler could remove the anchors' conversions to interfaces, and
// the linker would then drop the real types. See check/outside_real.go for both terms.
func (g *guardedFile) forbidInlining(fn *ast.FuncDecl) {
	for _, line := range fn.Doc.List {
		if name, _, _ := source.CutDirective(line.Text); name == "pure" {
			g.edits = append(g.edits, insertion{line.Pos(), "//go:noinline "})
		}
	}
}

func (g *guardedFile) guard(x outside.Initializer) {
	switch n := x.Node.(type) {
	case *ast.FuncDecl:
		g.edits = append(g.edits, insertion{n.Body.Lbrace + 1, " if " + g.onlyPure() + " { return };"})
	case *ast.ValueSpec:
		for i, value := range n.Values {
			names := n.Names
			if len(n.Values) > 1 {
				names = names[i : i+1]
			}
			if mayRun(x.Info, value) {
				g.guardValue(x.Info, names, value)
			}
		}
	}
}

// guardValue guards the expression that initializes the variables with the given names.
func (g *guardedFile) guardValue(info *types.Info, names []*ast.Ident, value ast.Expr) {
	var results, declared []string
	for i, name := range names {
		v := info.Defs[name]
		qualifier := func(p *types.Package) string {
			if p == v.Pkg() {
				return ""
			}
			return g.importName(p.Path())
		}
		// If the package cannot name the type, fall back to any. That only happens for a blank variable:
		// pureRoots keeps all other variables of such a type, so they get no guard.
		typ := "any"
		if canSpell(v.Type(), v.Pkg()) {
			typ = types.TypeString(v.Type(), qualifier)
		}
		results = append(results, fmt.Sprint("sfc", i))
		declared = append(declared, results[i]+" "+typ)
	}
	before := fmt.Sprintf("func() (%s) { if !%s { %s = ", strings.Join(declared, ", "), g.onlyPure(), strings.Join(results, ", "))
	g.edits = append(g.edits, insertion{value.Pos(), before}, insertion{value.End(), " }; return }()"})
}

// mayRun reports whether evaluating x may call a function or read a variable.
func mayRun(info *types.Info, x ast.Expr) (runs bool) {
	ast.Inspect(x, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit:
			return false
		case *ast.CallExpr:
			isError := types.ExprString(n.Fun) == "errors.New"
			runs = runs || !info.Types[n.Fun].IsType() && !isError
		case *ast.Ident:
			v, isVariable := info.Uses[n].(*types.Var)
			runs = runs || isVariable && !v.IsField()
		}
		return true
	})
	return runs
}

// apply returns text, the source of file, with the edits and imports of g inserted.
func (g *guardedFile) apply(fset *token.FileSet, file *ast.File, text []byte) []byte {
	imports := ""
	for _, path := range g.imports {
		imports += fmt.Sprintf("; import %s %q", g.importName(path), path)
	}
	text = slices.Clone(text)
	slices.SortFunc(g.edits, func(a, b insertion) int { return cmp.Compare(a.at, b.at) })
	for _, e := range slices.Backward(append([]insertion{{file.Name.End(), imports}}, g.edits...)) {
		text = slices.Insert(text, fset.File(e.at).Offset(e.at), []byte(e.text)...)
	}
	return text
}

// canSpell reports whether the source of the package p can name the type t.
func canSpell(t types.Type, p *types.Package) bool {
	const mark = "\x00"
	text := types.TypeString(t, func(other *types.Package) string {
		parent, _, isInternal := strings.Cut("/"+other.Path()+"/", "/internal/")
		switch {
		case other == p:
			return ""
		case isInternal && (parent == "" || !strings.HasPrefix("/"+p.Path()+"/", parent+"/")):
			return mark + ".internal"
		}
		return mark
	})
	isUnexported := func(name string) bool { return !token.IsExported(name) }
	return !slices.ContainsFunc(strings.Split(text, mark+".")[1:], isUnexported)
}
