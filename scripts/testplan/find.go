// This file finds the tests of a module, and what each of them needs.

package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

// A test is a function that go test runs.
type test struct {
	name string
	// reaches has the names that the test mentions, itself or through the functions in the test files of its folder. If that misses a
	// need, the test is skipped in its job, which fails the soak.
	reaches map[string]bool
}

// uses reports whether the test mentions one of the names, such as "sample.Slow".
func (t test) uses(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return t.reaches[name] })
}

var testName = regexp.MustCompile(`^(Test|Fuzz|Example)(\P{Ll}|$)`)

// findTests returns the tests of each folder of a module.
func findTests(module fs.FS) (map[string][]test, error) {
	found := map[string][]test{}
	err := fs.WalkDir(module, ".", func(dir string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return err
		}
		_, err = fs.Stat(module, path.Join(dir, "go.mod"))
		if name := d.Name(); dir != "." && (err == nil || name[0] == '.' || name == "testdata" || name == "node_modules") {
			return fs.SkipDir
		}
		found[dir], err = testsIn(module, dir)
		return err
	})
	return found, err
}

func testsIn(module fs.FS, dir string) ([]test, error) {
	entries, err := fs.ReadDir(module, dir)
	if err != nil {
		return nil, err
	}
	var tests []test
	mentions := map[string][]string{} // by function; the name of a method begins with a dot
	for _, e := range entries {
		if !strings.HasSuffix(e.Name(), "_test.go") {
			continue
		}
		name := path.Join(dir, e.Name())
		source, err := fs.ReadFile(module, name)
		if err != nil {
			return nil, err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		for _, d := range file.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok || f.Body == nil {
				continue
			}
			name := f.Name.Name
			if f.Recv != nil {
				name = "." + name
			} else if testName.MatchString(name) && name != "TestMain" {
				tests = append(tests, test{name, map[string]bool{}})
			}
			mentions[name] = append(mentions[name], namesIn(f.Body)...)
		}
	}
	for _, t := range tests {
		for todo := []string{t.name}; len(todo) > 0; todo = todo[1:] {
			if !t.reaches[todo[0]] {
				t.reaches[todo[0]] = true
				todo = append(todo, mentions[todo[0]]...)
			}
		}
	}
	return tests, nil
}

// namesIn returns the identifiers in a node. For x.y it returns "x", ".y" and "x.y".
func namesIn(root ast.Node) (names []string) {
	ast.Inspect(root, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			names = append(names, n.Name)
		case *ast.SelectorExpr:
			names = append(append(names, namesIn(n.X)...), "."+n.Sel.Name)
			if x, ok := n.X.(*ast.Ident); ok {
				names = append(names, x.Name+"."+n.Sel.Name)
			}
			return false
		}
		return true
	})
	return names
}
