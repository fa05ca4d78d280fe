// This file reduces a random program that fails to a small one that fails in the same way, by delta debugging.

package conformance_test

import (
	"go/ast"
	"go/format"
	"go/importer"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// candidatesAtOnce is the number of programs that are built together.
const candidatesAtOnce = 30

// A change makes a program smaller: it edits the source, or removes a line of the script.
type change struct {
	edits []edit
	line  int // -1 if the script stays
}

// A reducer makes programs smaller. fails tells for each of several programs whether it still fails in the same way.
type reducer struct {
	imports types.Importer
	fails   func([]program) []bool
}

func newReducer(fails func([]program) []bool) *reducer {
	return &reducer{importer.ForCompiler(token.NewFileSet(), "source", nil), fails}
}

// reduce applies changes to p until none is left that keeps the failure. It tries many together first, then fewer.
func (r *reducer) reduce(p program) program {
	for size := len(changes(p)); size > 0; {
		var good []change
		chunks := slices.Collect(slices.Chunk(changes(p), size))
		for batch := range slices.Chunk(r.compiling(p, chunks), candidatesAtOnce) {
			programs := make([]program, len(batch))
			for i, c := range batch {
				programs[i] = changed(p, c)
			}
			var first program
			for i, fails := range r.fails(programs) {
				if fails {
					good = append(good, batch[i]...)
					if first.source == "" {
						first = programs[i]
					}
				}
			}
			if first.source != "" {
				p = r.best(p, good, first)
				break
			}
		}
		if len(good) == 0 {
			size /= 2
		}
	}
	return formatted(p)
}

// best returns p with all changes, which each keep the failure, or the program first if they do not together.
func (r *reducer) best(p program, all []change, first program) program {
	if together := changed(p, all); r.compiles(together) && r.fails([]program{together})[0] {
		return together
	}
	return first
}

// compiling returns those chunks of changes after which p is smaller, and still compiles.
func (r *reducer) compiling(p program, chunks [][]change) [][]change {
	return slices.DeleteFunc(chunks, func(c []change) bool {
		q := changed(p, c)
		return len(q.source)+len(q.script) >= len(p.source)+len(p.script) || !r.compiles(q)
	})
}

func (r *reducer) compiles(p program) bool {
	s, err := parse(p.source)
	if err != nil {
		return false
	}
	_, err = (&types.Config{Importer: r.imports}).Check("p", s.fset, []*ast.File{s.File}, nil)
	return err == nil
}

// changed returns p after the changes, without declarations that are not needed any more. If the result is no Go, it is p.
func changed(p program, cs []change) program {
	s, err := parse(p.source)
	if err != nil {
		return p
	}
	var edits []edit
	q := program{script: slices.Clone(p.script)}
	for _, c := range cs {
		edits = append(edits, c.edits...)
		if c.line >= 0 {
			q.script[c.line] = ""
		}
	}
	q.script = slices.DeleteFunc(q.script, func(l string) bool { return l == "" })
	q.source = s.with(edits)
	if q, err = pruned(q); err != nil {
		return p
	}
	return q
}

func formatted(p program) program {
	if text, err := format.Source([]byte(p.source)); err == nil {
		p.source = string(text)
	}
	return p
}

// changes returns all changes to p.
func changes(p program) (out []change) {
	for i := range p.script {
		out = append(out, change{line: i})
	}
	s, err := parse(p.source)
	if err != nil {
		return out
	}
	add := func(edits ...edit) { out = append(out, change{edits, -1}) }
	ast.Inspect(s.File, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BlockStmt:
			for _, statement := range n.List {
				add(s.without(statement)...)
			}
		case *ast.IfStmt:
			add(s.replace(n, s.inside(n.Body)))
		case *ast.ForStmt:
			add(s.replace(n, s.inside(n.Body)))
		case *ast.RangeStmt:
			add(s.replace(n, s.inside(n.Body)))
		case *ast.ExprStmt:
			if call, ok := n.X.(*ast.CallExpr); ok {
				if f, ok := call.Fun.(*ast.FuncLit); ok {
					add(s.replace(n, s.inside(f.Body)))
				}
			}
		case *ast.BinaryExpr:
			add(s.replace(n, s.textOf(n.X)))
			add(s.replace(n, s.textOf(n.Y)))
		case *ast.CallExpr:
			for _, a := range n.Args {
				add(s.replace(n, s.textOf(a)))
			}
			add(s.replace(n, "0"))
		case *ast.CompositeLit:
			for i, e := range n.Elts {
				x := s.replace(e, "")
				if i+1 < len(n.Elts) {
					x.to = s.replace(n.Elts[i+1], "").from
				}
				add(x)
			}
		case *ast.StructType:
			for _, f := range n.Fields.List {
				add(s.replace(f, ""))
			}
		}
		return true
	})
	return out
}

func (s *syntax) textOf(n ast.Node) string {
	e := s.replace(n, "")
	return s.text[e.from:e.to]
}

func (s *syntax) inside(b *ast.BlockStmt) string { return strings.Trim(s.textOf(b), "{}") }

// without returns edits that remove a statement, and all statements that use variables which it declares.
func (s *syntax) without(statement ast.Stmt) []edit {
	edits := []edit{s.replace(statement, "")}
	declared := map[*ast.Object]bool{}
	ast.Inspect(statement, func(n ast.Node) bool {
		if id, ok := n.(*ast.Ident); ok && id.Obj != nil && id.Obj.Pos() == id.Pos() {
			declared[id.Obj] = true
		}
		return true
	})
	ast.PreorderStack(s.File, nil, func(n ast.Node, around []ast.Node) bool {
		if id, ok := n.(*ast.Ident); ok && declared[id.Obj] {
			for i, outer := range slices.Backward(around) {
				if _, ok := outer.(*ast.BlockStmt); ok && i+1 < len(around) {
					edits = append(edits, s.replace(around[i+1], ""))
					break
				}
			}
		}
		return true
	})
	return edits
}

// TestReducerFindsTheCause reduces a program as if two of its statements made it fail together with one of the requests.
func TestReducerFindsTheCause(t *testing.T) {
	sample.Slow(t, "it type-checks hundreds of programs")
	cause := []string{"cause(s.h)", "s.h = 1234"}
	r := newReducer(func(ps []program) []bool {
		fails := make([]bool, len(ps))
		for i, p := range ps {
			fails[i] = strings.Contains(p.source, cause[0]) && strings.Contains(p.source, cause[1]) &&
				slices.ContainsFunc(p.script, func(l string) bool { return strings.HasPrefix(l, "B/b M1 ") })
		}
		return fails
	})
	p := randomProgram(sample.Rand(t, 1))
	p.source = strings.Replace(p.source, "func (s *B) M1(", "func cause(n int) {}\n\nfunc (s *B) M1(", 1)
	before, body, _ := strings.Cut(p.source, "func (s *B) M1(")
	head, body, _ := strings.Cut(body, "{\n")
	p.source = before + "func (s *B) M1(" + head + "{\ns.h = 1234\nfor range 2 {\nif s.h > 3 {\ncause(s.h)\n}\n}\n" + body
	p.script = append(p.script, "B/b M1 a b 1")
	small := r.reduce(p)
	require.True(t, r.compiles(small))
	require.True(t, r.fails([]program{small})[0])
	require.Len(t, small.script, 1)
	require.Less(t, strings.Count(small.source, "\n"), 45, "%s", small.source)
}
