// This file runs the Go tests of several packages, each with the transactions of its program.

package main

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/stateful-entities/sfc/cmd/sfc/internal/gotest"
	"github.com/stateful-entities/sfc/frontend/plain"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/project/cover"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/ir"
)

// A testGroup has the packages for one run of go test.
type testGroup struct {
	module   string          // its folder
	program  *module.Package // nil for plain Go
	source   *source         // of the program, once it is compiled
	packages []string        // import paths

	linksQueries bool // the overlay for its tests links the query engine
}

// groupTests groups packages by their programs. A package that the user has named is a program of its own if it can be one.
func groupTests(ctx context.Context, matched []*module.Package) (groups []*testGroup) {
	for _, p := range matched {
		g := &testGroup{module: p.Module.Dir}
		if p.Stateful && len(p.Programs) > 0 {
			g.program = p.Programs[0]
		}
		if p.Named && !p.Outside && g.program != p {
			if s, err := load(ctx, p.Dir, nil); err == nil {
				g.program, g.source = p, s
			}
		}
		if i := slices.IndexFunc(groups, func(x *testGroup) bool { return x.module == g.module && x.program == g.program }); i >= 0 {
			g = groups[i]
		} else {
			groups = append(groups, g)
		}
		g.packages = append(g.packages, p.ImportPath)
	}
	return groups
}

// goTest runs the Go tests, and reports whether all have passed. An invalid program is not tested.
func (g *testGroup) goTest(c *cli.Context, r *gotest.Runner) (ok bool, err error) {
	dir := g.module
	if here, err := os.Getwd(); err == nil {
		if m, err := module.Find(here); err == nil && m.Dir == dir {
			dir = here // flags may have relative paths
		}
	}
	if g.program == nil {
		return r.Run(c.Context, dir, "", g.packages)
	}
	overlay, remove, err := g.overlay(c)
	if err != nil && g.source != nil && len(g.packages) > 1 { // the tests of some package do not compile
		return g.goTestEach(c, r)
	}
	if err != nil {
		report(err, diag.Plain, c.App.Writer, c.App.ErrWriter)
		return false, errors.Join(each(g.packages, func(path string) error { return r.Report(path, "FAIL\t"+path+" [build failed]\n", false) })...)
	}
	flags, err := g.moduleFlags(c, r, filepath.Dir(overlay))
	if err == nil {
		ok, err = r.Run(c.Context, dir, overlay, append(flags, g.packages...))
	}
	return ok, errors.Join(err, remove())
}

// moduleFlags returns the flags with which go test finds the libraries that queries need. It writes
// the files for them to the folder temp, so the user's go.mod stays as it is.
func (g *testGroup) moduleFlags(c *cli.Context, r *gotest.Runner, temp string) ([]string, error) {
	if !g.linksQueries || r.Has("modfile") {
		return nil, nil
	}
	work, err := exec.CommandContext(c.Context, "go", "-C", g.module, "env", "GOWORK").Output()
	if err != nil || filepath.IsAbs(string(work)) { // In a workspace, Go finds the libraries.
		return nil, err
	}
	own, err := module.Runtime(os.Getenv("SFC_MODULE"))
	if err != nil {
		return nil, err
	}
	return module.WriteTestFiles(temp, g.source.module, own)
}

// goTestEach is like goTest, with a run for each package.
func (g *testGroup) goTestEach(c *cli.Context, r *gotest.Runner) (bool, error) {
	passed := true
	for _, path := range g.packages {
		alone := *g
		alone.packages = []string{path}
		ok, err := alone.goTest(c, r)
		if err != nil {
			return false, err
		}
		passed = passed && ok
	}
	return passed, nil
}

// overlay compiles the program, and writes an overlay that lets its entities run as plain Go.
func (g *testGroup) overlay(c *cli.Context) (file string, remove func() error, err error) {
	if g.source == nil {
		g.source, err = load(c.Context, g.program.Dir, nil) // an absolute path, so that positions keep its symbolic links, as the overlay does
		if err != nil {
			return "", nil, g.program.Explain(err)
		}
	}
	s, path := g.source, g.program.ImportPath
	if len(s.warnings) > 0 {
		writeFindings(s.warnings, diag.Plain, c.App.Writer, c.App.ErrWriter)
		s.warnings = nil
	}
	t := plain.Tests{
		Dir: g.module, Packages: g.packages, Public: append([]string{path}, s.config.Public[path]...),
		Outside: map[string]plain.Outside{}, Blocking: s.blocking, Stacks: s.stacks, Final: s.final,
		LinksQueries: func() { g.linksQueries = true },
	}
	for path, x := range s.config.Outside {
		exported := slices.ContainsFunc(s.program.Outside, func(x *ir.Outside) bool { return x.Path == path && x.Exported })
		of := map[string]plain.Retries{}
		for name, r := range x.Functions {
			of[name] = plain.Retries(r)
		}
		t.Outside[path] = plain.Outside{OnlyExported: exported, Timeout: x.Timeout, Retries: plain.Retries(x.Retries), Functions: of}
	}
	return t.Overlay()
}

// testScript plays the calls.txt of the program, if that is among the packages. It reports whether all answers are as expected.
func (g *testGroup) testScript(c *cli.Context, r *gotest.Runner) (ok bool, err error) {
	if g.source == nil || !slices.Contains(g.packages, g.program.ImportPath) {
		return true, nil
	}
	var output strings.Builder
	ok, err = testCalls(c, g.source, filepath.Join(relative(g.program.Dir), "calls.txt"), &output)
	if ok && output.Len() == 0 { // there is no script
		return true, nil
	}
	return ok, cmp.Or(err, r.Report(g.program.ImportPath+"/calls.txt", output.String(), ok))
}

// runTool runs a tool for a go test that measures coverage with an overlay, and returns the exit code.
func runTool(overlay string, args []string) int {
	err := cover.Tool(overlay, args, func(args []string) error {
		cmd := exec.Command(args[0], args[1:]...)
		cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
		return cmd.Run()
	})
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode()
	}
	return report(err, diag.Plain, os.Stdout, os.Stderr)
}
