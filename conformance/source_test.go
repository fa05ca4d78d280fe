// This file edits the sources of random programs. It removes declarations that nothing uses, and renames the others so that
// many programs fit into one package.

package conformance_test

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/stateful-entities/sfc/internal/project/calls"
)

// A program is a source file with requests.
type program struct {
	source string
	script []string // lines as in calls.txt
}

func (p program) String() string {
	return "-- p.go --\n" + p.source + "-- calls.txt --\n" + strings.Join(p.script, "\n") + "\n"
}

// A syntax is a source file and its syntax tree.
type syntax struct {
	text string
	fset *token.FileSet
	*ast.File
}

func parse(source string) (*syntax, error) {
	s := &syntax{text: source, fset: token.NewFileSet()}
	var err error
	s.File, err = parser.ParseFile(s.fset, "p.go", source, parser.ParseComments)
	return s, err
}

// An edit replaces the part of a text between two offsets.
type edit struct {
	from, to int
	text     string
}

// replace returns an edit that replaces the node n.
func (s *syntax) replace(n ast.Node, text string) edit {
	return edit{s.fset.Position(n.Pos()).Offset, s.fset.Position(n.End()).Offset, text}
}

// with returns the source after the edits.
func (s *syntax) with(edits []edit) string {
	edits = slices.Clone(edits)
	slices.SortStableFunc(edits, func(a, b edit) int { return cmp.Compare(a.from, b.from) })
	return edited(s.text, edits, 0, len(s.text))
}

// edited returns the part of a text between two offsets, after the edits in it. The edits are sorted. Where they overlap, the first one counts.
func edited(text string, edits []edit, from, to int) string {
	var b strings.Builder
	for _, e := range edits {
		if e.from >= from && e.to <= to {
			b.WriteString(text[from:e.from] + e.text)
			from = e.to
		}
	}
	return b.String() + text[from:to]
}

// packageLevel reports whether id names a declaration of the file that is not local.
func (s *syntax) packageLevel(id *ast.Ident) bool {
	return id.Obj != nil && s.Scope.Lookup(id.Name) == id.Obj
}

// mentioned matches the words of a script: names of types, functions and methods.
var mentioned = regexp.MustCompile(`[A-Za-z]\w*`)

// pruned returns the program without declarations and imports that the requests do not reach.
func pruned(p program) (program, error) {
	s, err := parse(p.source)
	if err != nil {
		return p, err
	}
	used := map[string]bool{"Key": true, "Error": true}
	for _, name := range mentioned.FindAllString(strings.Join(p.script, "\n"), -1) {
		used[name] = true
	}
	kept := map[ast.Decl]bool{}
	for n := -1; n < len(kept); {
		n = len(kept)
		for _, d := range s.Decls {
			if !kept[d] && reached(d, used) {
				kept[d] = true
				ast.Inspect(d, func(n ast.Node) bool {
					switch n := n.(type) {
					case *ast.SelectorExpr:
						used[n.Sel.Name] = true
					case *ast.Ident:
						used[n.Name] = used[n.Name] || n.Obj == nil || s.packageLevel(n)
					}
					return true
				})
			}
		}
	}
	var edits []edit
	for _, d := range s.Decls {
		if g, ok := d.(*ast.GenDecl); ok && g.Tok == token.IMPORT {
			for _, spec := range g.Specs {
				if name, _ := strconv.Unquote(spec.(*ast.ImportSpec).Path.Value); !used[path.Base(name)] {
					edits = append(edits, s.replace(spec, ""))
				}
			}
		} else if !kept[d] {
			edits = append(edits, s.replace(d, ""))
			if doc := documentation(d); doc != nil {
				edits = append(edits, s.replace(doc, ""))
			}
		}
	}
	return program{s.with(edits), p.script}, nil
}

func documentation(d ast.Decl) *ast.CommentGroup {
	if f, ok := d.(*ast.FuncDecl); ok {
		return f.Doc
	}
	return d.(*ast.GenDecl).Doc
}

// reached reports whether names that are used make d necessary. A method needs its type and its name.
func reached(d ast.Decl, used map[string]bool) bool {
	switch d := d.(type) {
	case *ast.FuncDecl:
		return used[d.Name.Name] && (d.Recv == nil || used[receiver(d)])
	case *ast.GenDecl:
		return slices.ContainsFunc(d.Specs, func(spec ast.Spec) bool {
			switch spec := spec.(type) {
			case *ast.TypeSpec:
				return used[spec.Name.Name]
			case *ast.ValueSpec:
				return used[spec.Names[0].Name]
			}
			return false
		})
	}
	return false
}

// receiver returns the name of the type to which a method belongs.
func receiver(d *ast.FuncDecl) (name string) {
	ast.Inspect(d.Recv.List[0].Type, func(n ast.Node) bool {
		if id, ok := n.(*ast.Ident); ok && name == "" {
			name = id.Name
		}
		return true
	})
	return name
}

// renamed returns the program with a prefix before all names that are not local, and without the declarations in randomTypes.
func renamed(p program, prefix string) (program, error) {
	s, err := parse(p.source)
	if err != nil {
		return p, err
	}
	shared, err := parse("package p\n" + randomTypes)
	if err != nil {
		return p, err
	}
	var edits []edit
	for _, d := range s.Decls {
		for name := range shared.Scope.Objects {
			if reached(d, map[string]bool{name: true, "Error": true}) {
				edits = append(edits, s.replace(d, ""))
			}
		}
	}
	ast.Inspect(s.File, func(n ast.Node) bool {
		if id, ok := n.(*ast.Ident); ok && s.packageLevel(id) && shared.Scope.Lookup(id.Name) == nil {
			edits = append(edits, s.replace(id, prefixed(id.Name, prefix)))
		}
		return true
	})
	q := program{source: s.with(edits)}
	for _, l := range p.script {
		q.script = append(q.script, prefixed(l, prefix)) // the type or function comes first
	}
	return q, nil
}

// prefixed returns a name with a prefix, and exported only if it was.
func prefixed(name, prefix string) string {
	if unicode.IsUpper(rune(name[0])) {
		return prefix + name
	}
	return strings.ToLower(prefix) + name
}

// inFolder returns the program as a test case whose package is in the given folder.
func (p program) inFolder(folder, name string) (*testCase, error) {
	script, err := calls.Parse(name+"/calls.txt", []byte(strings.Join(p.script, "\n")))
	return &testCase{name: folder, files: map[string]string{name + ".go": p.source}, script: script}, err
}
