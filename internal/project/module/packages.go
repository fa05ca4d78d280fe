// This file lists the packages that patterns such as ./... name, and finds the programs that they belong to.

package module

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/compile/diag"
)

// A Package is a package that a pattern names, or a program that contains one.
type Package struct {
	listing
	Named    bool       // by a pattern without wildcards
	Outside  bool       // it is listed under that key
	Stateful bool       // it or its tests depend on a directive, or it is declared to be a program
	Programs []*Package // that it belongs to, or that its tests use. If it is a program, that is only the package itself.

	marked  bool // it has a directive
	guessed bool // it is a program only because it imports entities
}

// Explain adds a hint to the refusal of the program p, unless the user has said that it is entity code. p may be nil.
func (p *Package) Explain(err error) error {
	if list, refused := errors.AsType[diag.List](err); refused && p != nil && p.guessed && !p.Named {
		list[len(list)-1].WithHelp("if %q is no program, list it under outside in %s", p.ImportPath, ConfigName)
	}
	return err
}

// A listing is the output of go list for one package.
type listing struct {
	ImportPath, Name, Dir                    string
	GoFiles                                  []string
	Imports, TestImports, XTestImports, Deps []string
	Module                                   *struct{ Dir string }
	Error                                    *struct{ Err string }
}

// Match returns the packages that patterns name, as for go build. A folder may be in another module than the current one.
func Match(patterns []string) (matched []*Package, err error) {
	byModule := map[string][]*Package{}
	for _, pattern := range patterns {
		found, err := match(pattern)
		if err != nil {
			return nil, err
		}
		for _, p := range found {
			if !slices.ContainsFunc(matched, func(q *Package) bool { return q.Dir == p.Dir }) {
				matched, byModule[p.Module.Dir] = append(matched, p), append(byModule[p.Module.Dir], p)
			}
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(byModule)) {
		if err := findPrograms(dir, byModule[dir]); err != nil {
			return nil, err
		}
	}
	return matched, nil
}

func match(pattern string) ([]*Package, error) {
	dir, relative := ".", pattern
	folder := strings.TrimSuffix(filepath.ToSlash(pattern), "/...")
	if info, err := os.Stat(folder); err == nil && info.IsDir() {
		dir, relative = folder, "."+pattern[len(folder):]
	}
	found, err := listPackages(dir, relative)
	if err == nil && len(found) == 0 {
		err = unloadable("%q names no package", pattern)
	}
	for _, p := range found {
		p.Named = !strings.Contains(pattern, "...")
		if p.Module == nil && p.Error != nil {
			return nil, unloadable("%s", p.Error.Err)
		} else if p.Module == nil {
			return nil, unloadable("%q names no package of a module", pattern)
		}
	}
	return found, err
}

func unloadable(format string, args ...any) error {
	return diag.List{diag.New("SF0001", diag.Position{}, format, args...)}
}

func listPackages(dir string, args ...string) (found []*Package, err error) {
	var stderr strings.Builder
	cmd := exec.Command("go", append([]string{"list", "-e", "-json=ImportPath,Name,Dir,GoFiles,Imports,TestImports,XTestImports,Deps,Module,Error"}, args...)...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, unloadable("%s", cmp.Or(strings.TrimSpace(stderr.String()), err.Error()))
	}
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		p := &Package{}
		if err := d.Decode(&p.listing); err != nil {
			return nil, err
		}
		found = append(found, p)
	}
	return found, nil
}

// A survey has the packages of a module.
type survey struct {
	*Config
	all map[string]*Package // by import path
}

// directive matches a line with a directive, or with a misspelled one that the compiler should report.
var directive = regexp.MustCompile(`(?mi)^\s*//\s*sfc:\s*(entity|process)\b`)

// findPrograms completes some packages of the module in the folder dir.
func findPrograms(dir string, matched []*Package) error {
	config, err := ReadConfig(dir)
	if err != nil {
		return err
	}
	args := []string{"-deps", "./..."}
	for _, p := range matched { // it may be in a folder such as testdata
		if p.Named {
			args = append(args, p.ImportPath)
		}
	}
	others, err := listPackages(dir, args...)
	if err != nil {
		return err
	}
	s := survey{config, map[string]*Package{}}
	for _, p := range append(others, matched...) {
		if p.Module != nil && p.Module.Dir == dir || s.isPure(p.ImportPath) {
			s.all[p.ImportPath] = p
		}
	}
	for _, p := range s.all {
		_, p.Outside = config.Outside[p.ImportPath]
		p.marked = slices.ContainsFunc(p.GoFiles, func(name string) bool {
			text, _ := os.ReadFile(filepath.Join(p.Dir, name)) // the go command reports files that cannot be read
			return bytes.Contains(text, []byte("sfc:")) && directive.Match(text)
		})
	}
	programs := s.programs()
	for _, p := range matched {
		s.assign(p, programs)
	}
	return nil
}

func (s survey) isPure(path string) bool {
	return slices.ContainsFunc(s.Pure, func(pure string) bool { return strings.HasPrefix(path+"/", pure+"/") })
}

// programs returns the declared programs, and the packages of entity code that no other such package contains.
func (s survey) programs() (list []*Package) {
	inner := map[string]bool{}
	for _, path := range slices.Sorted(maps.Keys(s.all)) {
		if p := s.all[path]; s.isEntityCode(p) && !s.isPure(path) {
			list, p.guessed = append(list, p), !p.marked && !s.isDeclared(p)
			for _, part := range s.parts(p) {
				inner[part] = true
			}
		}
	}
	return slices.DeleteFunc(list, func(p *Package) bool { return inner[p.ImportPath] && !s.isDeclared(p) })
}

// assign sets p.Programs and p.Stateful.
func (s survey) assign(p *Package, programs []*Package) {
	containing := func(path string) []*Package {
		if slices.Contains(programs, s.all[path]) {
			return []*Package{s.all[path]}
		}
		return slices.DeleteFunc(slices.Clone(programs), func(q *Package) bool { return !slices.Contains(s.parts(q), path) })
	}
	p.Programs, p.Stateful = containing(p.ImportPath), s.isEntityCode(p)
	if p.Outside || s.usesEntities(p.ImportPath) || p.Stateful {
		return
	}
	tested := slices.Concat(p.TestImports, p.XTestImports)
	for _, path := range append(tested, s.withDeps(tested...)...) {
		if len(p.Programs) == 0 && s.usesEntities(path) {
			p.Programs = containing(path)
		}
		p.Stateful = p.Stateful || len(p.Programs) > 0 && s.usesEntities(path)
	}
}

// isDeclared reports whether sfc.yaml or a script says that p is a program.
func (s survey) isDeclared(p *Package) bool {
	_, public := s.Public[p.ImportPath]
	_, err := os.Stat(filepath.Join(p.Dir, "calls.txt"))
	return public || s.Webhooks[p.ImportPath] != nil || s.Topics[p.ImportPath] != nil || err == nil && len(p.GoFiles) > 0
}

// runnerPath is the import path of the package that all generated code links with.
const runnerPath = "github.com/stateful-entities/sfc/runner"

// isEntityCode reports whether p is meant to be compiled by sfc. Commands and helpers of tests may
// use entities as plain Go. So may a package that links a compiled program, that is, a library that
// sfc has generated or the code that embeds such a library.
func (s survey) isEntityCode(p *Package) bool {
	plain := p.Name == "main" || slices.Contains(p.Imports, "testing") || slices.Contains(p.Deps, runnerPath)
	return !p.Outside && (p.marked || s.isDeclared(p) || !plain && s.usesEntities(p.ImportPath))
}

func (s survey) usesEntities(path string) bool {
	return slices.ContainsFunc(s.withDeps(path), func(path string) bool { return s.all[path] != nil && s.all[path].marked })
}

// parts returns the import paths of the other packages in a program.
func (s survey) parts(program *Package) []string {
	return slices.Concat(program.Deps, s.withDeps(s.Public[program.ImportPath]...))
}

// withDeps returns those of the paths that are in the module, and all that they import.
func (s survey) withDeps(paths ...string) (all []string) {
	for _, path := range paths {
		if p := s.all[path]; p != nil {
			all = append(append(all, path), p.Deps...)
		}
	}
	return all
}
