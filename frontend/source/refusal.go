// This file converts the errors of Go's own tools to diagnostics.

package source

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// remedies contains advice for errors of Go's tools, by a part of their text.
var remedies = []struct{ text, help string }{
	{"expected 'package'", "begin the file with the name of its package, as in `package shop`, or delete it"},
	{"no Go files in", "name the folder of the package: `sfc vet ./shop`"},
	{"found packages ", "a folder is one package: write the same package clause in all its files, or move some to a folder of their own"},
	{"import cycle not allowed", "move what several packages need to one that imports none of them"},
	{"go.mod file not found", "make the folder a module: `go mod init example.com/shop`"},
}

// refusal returns a diagnostic with the message of one of Go's tools, in one line.
func refusal(code string, at diag.Position, message string) *diag.Diagnostic {
	first, more, _ := strings.Cut(strings.TrimSpace(message), "\n")
	if more != "" {
		first = strings.TrimSuffix(first, ":") + ": " + regexp.MustCompile(`\s*\n\s*`).ReplaceAllString(strings.TrimSpace(more), ", ")
	}
	d := diag.New(code, at, "%s", first)
	for _, r := range remedies {
		if strings.Contains(message, r.text) {
			d.WithHelp("%s", r.help)
		}
	}
	return d
}

// problems returns the errors that Go's tools report for pkgs. dir is their working directory.
func problems(dir string, pkgs []*packages.Package) diag.List {
	var l, loading diag.List
	for _, p := range pkgs {
		for _, e := range p.Errors {
			if e.Kind == packages.ListError || e.Kind == packages.UnknownError {
				at := parsePosition(dir, e.Pos)
				if at == (diag.Position{}) {
					at = place(p, e.Msg)
				}
				loading.Add(refusal("SF0001", at, e.Msg))
			} else {
				l.Add(refusal("SF0002", parsePosition(dir, e.Pos), e.Msg))
			}
		}
	}
	if len(l) > 0 { // the go command repeats these errors in other words
		return l
	}
	return loading
}

// These are errors that the go command reports without a position.
var (
	cycle    = regexp.MustCompile(`^import cycle not allowed: import stack: \[\S+ ([^\s\]]+)`)
	twoInOne = regexp.MustCompile(`^found packages \S+ \(.+\) and \S+ \((.+)\) in (.+)$`)
)

// place returns the position of an error in the package p that the go command reports without one: the import that begins a cycle, or the
// second of two package clauses. It returns the zero position for other errors.
func place(p *packages.Package, message string) diag.Position {
	files := token.NewFileSet()
	at := func(n ast.Node) diag.Position {
		x := files.Position(n.Pos())
		return diag.Position{File: x.Filename, Line: x.Line, Col: x.Column}
	}
	if m := twoInOne.FindStringSubmatch(message); m != nil {
		if f, err := parser.ParseFile(files, filepath.Join(m[2], m[1]), nil, parser.PackageClauseOnly); err == nil {
			return at(f.Name)
		}
	}
	m := cycle.FindStringSubmatch(message)
	for _, name := range p.GoFiles {
		f, err := parser.ParseFile(files, name, nil, parser.ImportsOnly)
		if m == nil || err != nil {
			break
		}
		for _, spec := range f.Imports {
			if spec.Path.Value == strconv.Quote(m[1]) {
				return at(spec)
			}
		}
	}
	return diag.Position{}
}

// missing returns an error for each package that root imports directly or indirectly, and that cannot be found. dir is as for problems.
func missing(dir string, root *packages.Package) (l diag.List) {
	packages.Visit([]*packages.Package{root}, nil, func(p *packages.Package) {
		for _, e := range p.Errors {
			if p == root || e.Kind != packages.ListError {
				continue
			}
			at := parsePosition(dir, e.Pos)
			message, command, found := strings.Cut(e.Msg, "; to add it:\n\t")
			if folder, own := below(root.Module, p.PkgPath); found && own {
				l.Add(diag.New("SF0002", at, "this module has no package %s", p.PkgPath).
					WithHelp("correct the import path, or write the package in the folder %s", folder))
				continue
			}
			d := refusal("SF0002", at, message)
			if found {
				d.WithHelp("add it to go.mod: `%s`", command)
			}
			if found && p.PkgPath == SfcPath {
				d.WithHelp("if sfc is installed from a clone, first run `go mod edit -replace %s=CLONE`", SfcPath)
			}
			l.Add(d)
		}
	})
	return l
}

// below returns the folder of a package in a module, relative to that of the module. It returns false if path belongs to no package of the module.
func below(m *packages.Module, path string) (folder string, ok bool) {
	if m == nil {
		return "", false
	}
	return strings.CutPrefix(path, m.Path+"/")
}

// positionForm matches a position as go/packages writes it: file:line:col, file:line, or a file alone.
var positionForm = regexp.MustCompile(`^(.*?)(?::(\d+))?(?::(\d+))?$`)

// parsePosition returns the position that s stands for. A relative file name begins at dir.
func parsePosition(dir, s string) diag.Position {
	m := positionForm.FindStringSubmatch(s)
	if m == nil || s == "-" || s == "" {
		return diag.Position{}
	}
	file := m[1]
	if !filepath.IsAbs(file) {
		file = filepath.Join(dir, file)
	}
	line, _ := strconv.Atoi(m[2]) // 0 if there is none
	col, _ := strconv.Atoi(m[3])
	return diag.Position{File: file, Line: line, Col: col}
}
