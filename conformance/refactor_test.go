// This file rewrites Go source without changing its meaning: it moves statements into helpers.

package conformance_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/tools/go/packages"
)

// A helperForm has the declaration of a helper and its call. NAME, PARAMS, RESULTS, BODY and ARGS are replaced. In a method of an entity, the first
// parameter is RECV, and the first argument is SELF.
type helperForm struct{ name, declaration, call string }

var helperForms = []helperForm{
	{"function", "func NAME(PARAMS) RESULTS {\nBODY\n}", "NAME(ARGS)"},
	{"method", "type NAME struct{}\nfunc (NAME) run(PARAMS) RESULTS {\nBODY\n}", "(NAME{}).run(ARGS)"},
	{"method of an entity", "func (RECV) NAME(PARAMS) RESULTS {\nBODY\n}", "SELF.NAME(ARGS)"},
	{"literal", "", "[]func(PARAMS) RESULTS{func(PARAMS) RESULTS {\nBODY\n}}[0](ARGS)"},
	{"interface", "type NAMEr interface{ NAME(PARAMS) RESULTS }\ntype NAME struct{}\nfunc (NAME) NAME(PARAMS) RESULTS {\nBODY\n}", "NAMEr(NAME{}).NAME(ARGS)"},
	{"generic function", "func NAME[NAMET any](_ NAMET, PARAMS) RESULTS {\nBODY\n}", "NAME(0, ARGS)"},
	{"table", "var NAMEs = map[string]func(PARAMS) RESULTS{\"step\": NAME}\nfunc NAME(PARAMS) RESULTS {\nBODY\n}", "NAMEs[\"step\"](ARGS)"},
}

// A helper whose last result is an error is rolled back when it returns one to a waiting process, of which SF1610 warns. The refactorer can write that
// result as undoingError. Replacing it with keepingError follows the advice of the warning: the call then has no result of type error.
const undoingError, keepingError = "/* moved */ error", "any"

var lastError = regexp.MustCompile(`(^|, )error(\)?)$`)

// A refactorer rewrites packages of the module in dir.
type refactorer struct {
	t        *testing.T
	r        *rand.Rand
	dir      string
	imported map[string]*types.Package
	helpers  int

	marksErrors bool // see undoingError
}

// newRefactorer returns a refactorer for random programs, scenarios and the given cases.
func newRefactorer(t *testing.T, r *rand.Rand, cases ...*testCase) *refactorer {
	x := &refactorer{t: t, r: r, dir: layOut(t, nil), imported: map[string]*types.Package{}}
	paths := strings.Fields(
		"cases/out github.com/stateful-entities/sfc golang.org/x/sync/errgroup golang.org/x/sync/semaphore " +
			"bytes cmp context errors fmt iter log/slog maps math math/rand math/rand/v2 regexp runtime slices sort strconv strings sync sync/atomic time")
	for _, c := range cases {
		for name, text := range c.files {
			file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.ImportsOnly)
			require.NoError(t, err)
			for _, spec := range file.Imports {
				paths = append(paths, strings.Trim(spec.Path.Value, `"`))
			}
		}
	}
	all, err := packages.Load(&packages.Config{Dir: x.dir, Mode: packages.NeedName | packages.NeedTypes}, paths...)
	require.NoError(t, err)
	for _, p := range all {
		x.imported[p.PkgPath] = p.Types
	}
	return x
}

func (x *refactorer) Import(path string) (*types.Package, error) {
	require.Contains(x.t, slices.Collect(maps.Keys(x.imported)), path, "add it to the list in newRefactorer")
	return x.imported[path], nil
}

// A typedFile is the file that is rewritten. Its positions are its offsets plus one.
type typedFile struct {
	*ast.File
	*types.Info
	text string
	pkg  *types.Package
}

func (x *refactorer) check(text string, others []string) (*typedFile, error) {
	files, syntax := token.NewFileSet(), []*ast.File{}
	for _, text := range append([]string{text}, others...) {
		file, err := parser.ParseFile(files, "", text, 0)
		if err != nil {
			return nil, err
		}
		syntax = append(syntax, file)
	}
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}, Defs: map[*ast.Ident]types.Object{}, Types: map[ast.Expr]types.TypeAndValue{}}
	pkg, err := (&types.Config{Importer: x}).Check("p", files, syntax, info)
	return &typedFile{syntax[0], info, text, pkg}, err
}

// refactor makes up to n moves in the functions of a file that begin between the given offset and the given number of bytes before its end. A helper
// follows its caller. others has the other files of the package. refactor returns the new file, and the names of the forms that it has used.
func (x *refactorer) refactor(text string, others []string, from, rest, n int) (_ string, forms []string) {
	f, err := x.check(text, others)
	require.NoError(x.t, err)
	for tries := 0; len(forms) < n && tries < 50*n; tries++ {
		var moves []move
		for _, d := range f.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok && int(fn.Pos()) > from && int(fn.Pos()) <= len(f.text)-rest && fn.Name.Name != "Key" {
				moves = append(moves, f.moves(fn)...)
			}
		}
		if len(moves) == 0 {
			break
		}
		x.helpers++
		form := helperForms[x.r.IntN(len(helperForms))]
		// The type checker rejects the moves that leave a loop, a label, a local type or a declaration behind.
		if g, err := x.check(f.apply(moves[x.r.IntN(len(moves))], form, fmt.Sprint("moved", x.helpers), x.marksErrors), others); err == nil {
			f, forms = g, append(forms, form.name)
		}
	}
	return f.text, forms
}

// A move is a run of statements, or a deferred call, in the function fn.
type move struct {
	fn      *ast.FuncDecl
	nodes   []ast.Node
	results *ast.FieldList // if the statements end with a return
}

func (f *typedFile) slice(from, to token.Pos) string { return f.text[from-1 : to-1] }

func (f *typedFile) qualifier(p *types.Package) string {
	if p == f.pkg {
		return ""
	}
	return p.Name()
}

// moves returns the runs of at most three statements in fn that may mean the same in a helper.
func (f *typedFile) moves(fn *ast.FuncDecl) (all []move) {
	ast.PreorderStack(fn, nil, func(n ast.Node, above []ast.Node) bool {
		var list []ast.Stmt
		switch n := n.(type) {
		case *ast.BlockStmt:
			list = n.List
		case *ast.CaseClause:
			list = n.Body
		case *ast.CommClause:
			list = n.Body
		case *ast.DeferStmt:
			if strings.HasSuffix(f.slice(n.Pos(), n.End()), "nlock()") {
				all = append(all, move{fn: fn, nodes: []ast.Node{n.Call}})
			}
		}
		results := fn.Type.Results
		for _, n := range above {
			if lit, ok := n.(*ast.FuncLit); ok {
				results = lit.Type.Results
			}
		}
		for i := range list {
			m := move{fn: fn}
			for _, s := range list[i:min(i+3, len(list))] {
				if r, ok := s.(*ast.ReturnStmt); ok && len(r.Results) > 0 && results.List[0].Names == nil && !strings.Contains(f.slice(r.Pos(), r.End()), "recover") {
					m.results = results
				} else if !movable(s) {
					break
				}
				m.nodes = append(slices.Clip(m.nodes), s)
				all = append(all, m)
			}
		}
		return true
	})
	return all
}

// movable reports whether s declares nothing, and does not depend on which function it is in.
func movable(s ast.Stmt) bool {
	ok := true
	ast.Inspect(s, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.ReturnStmt, *ast.DeferStmt:
			ok = false
		case *ast.DeclStmt, *ast.CaseClause, *ast.CommClause:
			ok = ok && n != s
		case *ast.AssignStmt:
			ok = ok && (n != s || n.Tok != token.DEFINE)
		case *ast.Ident:
			ok = ok && n.Name != "recover"
		}
		_, isLiteral := n.(*ast.FuncLit)
		return !isLiteral
	})
	return ok
}

// isConstant reports whether a copy of v, a variable of fn, is as good as v.
func (f *typedFile) isConstant(fn *ast.FuncDecl, v *types.Var) bool {
	switch v.Type().Underlying().(type) {
	case *types.Struct, *types.Array:
		return false
	}
	var written []ast.Expr
	for n := range ast.Preorder(fn) {
		switch n := n.(type) {
		case *ast.AssignStmt:
			written = append(written, n.Lhs...)
		case *ast.IncDecStmt:
			written = append(written, n.X)
		case *ast.RangeStmt:
			written = append(written, n.Key, n.Value)
		case *ast.UnaryExpr:
			if n.Op == token.AND {
				written = append(written, n.X)
			}
		}
	}
	return v.Kind() != types.ResultVar && !slices.ContainsFunc(written, func(e ast.Expr) bool { id, _ := e.(*ast.Ident); return f.Uses[id] == v })
}

// apply returns the text of the file after a move into a helper with the given form and name, or "" if the form does not fit.
func (f *typedFile) apply(m move, form helperForm, name string, marksErrors bool) string {
	from, to := m.nodes[0].Pos(), m.nodes[len(m.nodes)-1].End()
	var params, args []string
	var body, recv, self, results, call string
	at, passed := from, map[*types.Var]bool{}
	for n := range ast.Preorder(m.fn) {
		id, _ := n.(*ast.Ident)
		o := f.Uses[id]
		if o == nil || id.Pos() < from || id.Pos() >= to || o.Pkg() != f.pkg || o.Parent() == nil || o.Pos() < m.fn.Pos() || o.Pos() >= from || o == f.Defs[m.fn.Name] {
			continue
		}
		v, ok := o.(*types.Var)
		if !ok {
			return ""
		}
		t, arg := types.TypeString(v.Type(), f.qualifier), id.Name
		if !f.isConstant(m.fn, v) {
			t, arg = "*"+t, "&"+arg
			body, at = body+f.slice(at, id.Pos())+"(*"+id.Name+")", id.End()
		}
		switch {
		case passed[v]:
		case self == "" && strings.HasPrefix(form.call, "SELF") && strings.Contains(f.text, "//sfc:entity\ntype "+t[1:]+" "):
			recv, self = id.Name+" "+t, arg
		default:
			params, args = append(params, id.Name+" "+t), append(args, arg)
		}
		passed[v] = true
	}
	if m.results != nil {
		results, call = f.slice(m.results.Pos(), m.results.End()), "return "
	}
	if marksErrors && lastError.MatchString(results) {
		results = lastError.ReplaceAllString(results, "${1}"+undoingError+"$2")
		others := ""
		for i := range m.results.NumFields() - 1 {
			others += fmt.Sprint("result", i, ", ")
		}
		call = "{ " + others + "last := "
		form.call += "; err, _ := any(last).(error); return " + others + "err }"
	}
	fill := strings.NewReplacer("NAME", name, "PARAMS", strings.Join(params, ", "), "ARGS", strings.Join(args, ", "), "RESULTS", results,
		"BODY", body+f.slice(at, to), "RECV", recv, "SELF", self).Replace
	return f.slice(1, from) + call + fill(form.call) + f.slice(to, m.fn.End()) + "\n" + fill(form.declaration) + f.text[m.fn.End()-1:]
}
