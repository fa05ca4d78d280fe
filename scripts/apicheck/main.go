// Apicheck compares the exported Go API of this module with that of each recorded release, and fails if a change is incompatible.
//
//	go run ./scripts/apicheck                        # compare
//	go run ./scripts/apicheck -record FOLDER NAME   # take the API of the checkout in FOLDER as that of the release NAME
//
// It runs in the root of the module. The API of a release is stored as export data, so the check needs no history.
package main

import (
	"archive/zip"
	"bytes"
	"errors"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"log"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/gcexportdata"
	"golang.org/x/tools/go/packages"

	"github.com/stateful-entities/sfc/internal/base/stdname"
)

const (
	module   = "github.com/stateful-entities/sfc"
	releases = "scripts/apicheck/releases/" // has NAME.zip, and NAME.moved.txt if types have moved since

	// movedPackages is a file with a line "FORMER PRESENT" for each internal package that has moved
	// since a release, giving the old and the new folder. Other modules cannot import an internal
	// package, so its path is not part of the API, even if exported signatures use its types.
	movedPackages = releases + "packages.txt"
)

// noAPI matches the packages that other modules cannot import, or that are programs for sfc to compile.
var noAPI = regexp.MustCompile(`/(internal|examples|conformance/app|conformance/cases)(/|$)`)

func main() {
	log.SetFlags(0)
	log.SetPrefix("apicheck: ")
	checkout := flag.String("record", "", "record the API of the checkout in this `folder` as that of the release that the argument names")
	flag.Parse()
	run := check
	if *checkout != "" {
		if flag.NArg() != 1 {
			log.Fatal("the name of the release is missing: use -record FOLDER NAME")
		}
		run = func() error { return record(*checkout, releases+flag.Arg(0)+".zip") }
	}
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

// check returns an error if the API in the current folder is not compatible with that of each release.
func check() error {
	files, err := filepath.Glob(releases + "*.zip")
	if err != nil || len(files) == 0 {
		return fmt.Errorf("%q has no releases: run the check in the root of the module", releases)
	}
	now, err := load(".")
	if err != nil {
		return err
	}
	text, err := os.ReadFile(movedPackages)
	if err != nil {
		return err
	}
	folders, err := parseMoves(string(text))
	if err != nil {
		return fmt.Errorf("%s: %w", movedPackages, err)
	}
	for _, file := range files {
		err = errors.Join(err, checkRelease(strings.TrimSuffix(filepath.Base(file), ".zip"), now, folders))
	}
	return err
}

// parseMoves parses the contents of the file movedPackages. It returns a map from the former folder
// of each package to its present folder.
func parseMoves(text string) (map[string]string, error) {
	folders := map[string]string{}
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) == 0 || words[0] == "#" {
			continue
		}
		if len(words) != 2 || !strings.Contains("/"+words[0], "/internal/") {
			return nil, fmt.Errorf("the line is %q: want the former and the present folder of an internal package", line)
		}
		folders[words[0]] = words[1]
	}
	return folders, nil
}

// checkRelease returns an error if the packages now are not compatible with those of the named release.
func checkRelease(name string, now []*types.Package, folders map[string]string) error {
	release, err := read(releases+name+".zip", folders)
	if err != nil {
		return err
	}
	moved, err := os.ReadFile(releases + name + ".moved.txt")
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if changes := incompatible(release, now, string(moved)); len(changes) > 0 {
		return fmt.Errorf("%d changes break programs written against %s (see CONTRIBUTING.md):\n%s", len(changes), name, strings.Join(changes, "\n"))
	}
	fmt.Printf("the API of %d packages is compatible with %s\n", len(release), name)
	return nil
}

// incompatible returns the incompatible changes from the packages before to those now, except those that are lines of allowed.
func incompatible(before, now []*types.Package, allowed string) []string {
	report := apidiff.ModuleChanges(&apidiff.Module{Path: module, Packages: before}, &apidiff.Module{Path: module, Packages: now})
	var changes []string
	for _, c := range report.Changes {
		if !c.Compatible && !slices.Contains(strings.Split(allowed, "\n"), c.Message) {
			changes = append(changes, c.Message)
		}
	}
	slices.Sort(changes)
	return changes
}

// load returns the packages that make up the API of the module in dir. It type-checks only declarations, which is much faster than
// to compile all dependencies.
func load(dir string) ([]*types.Package, error) {
	list, err := packages.Load(&packages.Config{
		Dir: dir, Mode: packages.NeedName | packages.NeedTypes | packages.NeedImports | packages.NeedDeps,
		Env: append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH=amd64"), ParseFile: parseDeclarations,
	}, "./...")
	if err != nil {
		return nil, err
	}
	var api []*types.Package
	for _, p := range list {
		for _, e := range p.Errors {
			if e.Kind != packages.TypeError || !strings.HasSuffix(e.Msg, "and not used") { // an import that only bodies use
				return nil, e
			}
		}
		if p.Name != "main" && !noAPI.MatchString(p.PkgPath) {
			api = append(api, p.Types)
		}
	}
	return api, nil
}

// parseDeclarations parses a file, and replaces the bodies of its functions by endless loops, which fit every signature.
func parseDeclarations(fset *token.FileSet, name string, src []byte) (*ast.File, error) {
	file, err := parser.ParseFile(fset, name, src, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	for _, d := range file.Decls {
		if f, ok := d.(*ast.FuncDecl); ok && f.Body != nil {
			f.Body.List = []ast.Stmt{&ast.ForStmt{For: f.Body.Lbrace, Body: &ast.BlockStmt{Lbrace: f.Body.Lbrace, Rbrace: f.Body.Rbrace}}}
		}
	}
	return file, nil
}

// record writes the API of the module in dir to a zip file, with the export data of each package under its import path.
func record(dir, file string) error {
	api, err := load(dir)
	if err != nil {
		return err
	}
	var b bytes.Buffer
	archive := zip.NewWriter(&b)
	for _, p := range api {
		w, err := archive.Create(p.Path())
		if err != nil {
			return err
		}
		// The empty file set leaves out positions, and with them the paths of this machine.
		if err := gcexportdata.Write(w, token.NewFileSet(), p); err != nil {
			return err
		}
	}
	if err := archive.Close(); err != nil {
		return err
	}
	return os.WriteFile(file, b.Bytes(), 0o644)
}

// read returns the packages in a file that record has written. If they refer to an internal package
// that has moved, read changes that package's path according to folders, a result of [parseMoves].
func read(file string, folders map[string]string) (api []*types.Package, err error) {
	archive, err := zip.OpenReader(file)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, archive.Close()) }()
	imports := map[string]*types.Package{}
	for _, entry := range archive.File {
		r, err := entry.Open()
		if err != nil {
			return nil, err
		}
		p, err := gcexportdata.Read(r, token.NewFileSet(), imports, entry.Name)
		if err := errors.Join(err, r.Close()); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		api = append(api, p)
	}
	for former, present := range folders {
		// A types.Package has no method to change its path, so overwrite the value, to which all of the
		// package's types point.
		if p := imports[module+"/"+former]; p != nil {
			*p = *types.NewPackage(module+"/"+present, p.Name())
		}
	}
	for _, p := range imports {
		renameMovedTypes(p)
	}
	return api, nil
}

// renameMovedTypes gives the types that Go has moved out of p their present names. Go has left
// aliases, so programs do not notice the move.
func renameMovedTypes(p *types.Package) {
	for _, name := range p.Scope().Names() {
		t, isType := p.Scope().Lookup(name).(*types.TypeName)
		stored := p.Path() + "." + name
		present := stdname.Present(stored)
		if isType && !t.IsAlias() && present != stored {
			folder, name, _ := strings.CutLast(present, ".")
			*t = *types.NewTypeName(token.NoPos, types.NewPackage(folder, path.Base(folder)), name, t.Type())
		}
	}
}
