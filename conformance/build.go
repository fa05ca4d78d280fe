// This file builds the programs of a backend: the suite's application and the language cases.

package conformance

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/conformance/internal/cache"
	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/ir"
)

// An executable is the result of building a program: the program's path, or an error.
type executable struct {
	path    string
	err     error
	refused map[string]error // language cases that the program does not contain
}

// casesKey is the context key for the function that returns the language cases of a run. A context also reaches a [Process] that
// another target wraps.
type casesKey struct{}

// withCases returns a context in which [Process.StartProgram] builds only the language cases that selected returns.
func withCases(ctx context.Context, selected func() []string) context.Context {
	return context.WithValue(ctx, casesKey{}, selected)
}

// build builds an executable with the named program in the folder dir, and adds it to p.built.programs, also if it has an error. The caller
// must hold p.built.guard.
func (p *Process) build(ctx context.Context, name, dir string) error {
	programs := p.programs()
	if name == appProgram {
		programs[name] = p.buildApp(ctx, dir)
		return nil
	}
	all, err := Cases()
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(all, func(c *Case) bool { return c.Name == name }) {
		return fmt.Errorf("there is no language case %q: use a name that Cases returns", name)
	}
	wanted := func(string) bool { return true }
	if name == errandProgram { // the tests of processes and webhooks run long before those of the cases
		wanted = func(other string) bool { return p.webhooksOf(other) != nil }
	} else if selected, ok := ctx.Value(casesKey{}).(func() []string); ok {
		wanted = func(other string) bool { return slices.Contains(selected(), other) }
	}
	var sources []source
	for _, c := range all {
		if c.Name == name || programs[c.Name] == nil && wanted(c.Name) {
			sources = append(sources, source{c.Name, c.Files})
		}
	}
	exe := p.buildCases(ctx, dir, sources)
	for _, s := range sources {
		programs[s.folder] = exe
	}
	return nil
}

// talk returns the writer for progress.
func (p *Process) talk() io.Writer { return cmp.Or(p.Talk, io.Discard) }

func (p *Process) buildApp(ctx context.Context, dir string) *executable {
	defer progress.Start(p.talk(), "sfc: building the suite's application for "+p.backend.Name(), nil).Stop()
	program, err := CompileApp()
	if err != nil {
		return &executable{err: err}
	}
	if err := backends.Check(program, p.backend, nil); err != nil {
		return &executable{err: err}
	}
	o, err := bundleOptions()
	if err != nil {
		return &executable{err: err}
	}
	o.Target = p.linked()
	bundle, err := p.backend.Lower(program, o)
	if err != nil {
		return &executable{err: err}
	}
	return p.goBuild(cache.Default(), bundle, dir, func(exe string) ([]byte, error) { return module.Build(ctx, dir, exe) })
}

// bundleOptions returns the options for a bundle that is a Go module.
func bundleOptions() (backends.Options, error) {
	o := backends.Options{Tool: "sfc " + module.Version(), Module: module.BundlePath}
	own, err := module.Runtime(os.Getenv("SFC_MODULE"))
	if err != nil {
		return o, err
	}
	o.GoMod, o.GoSum, err = module.Bundle(nil, own, false)
	return o, err
}

// goBuild writes the generated Go module bundle to the folder dir, and calls build, which must run go build with the output file exe.
//
// It first copies an executable from the cache to exe, if a bundle with the same file names was built before. That executable is only a
// candidate: the Go command compares its build ID with that of all inputs, and links again if they differ. So the key need not cover the inputs.
func (p *Process) goBuild(c *cache.Cache, bundle *backends.Bundle, dir string, build func(exe string) ([]byte, error)) *executable {
	if err := bundle.Write(dir); err != nil {
		return &executable{err: err}
	}
	exe := filepath.Join(dir, "bin", "program")
	if err := os.MkdirAll(filepath.Dir(exe), 0o755); err != nil {
		return &executable{err: err}
	}
	key := cache.NewKey(append([]string{"executable", p.backend.Name(), fmt.Sprint(p.linked()), string(bundle.Files["go.mod"])}, slices.Sorted(maps.Keys(bundle.Files))...)...)
	candidate, found := c.Get(key)
	if found {
		if err := os.WriteFile(exe, candidate, 0o755); err != nil {
			return &executable{err: err}
		}
	}
	if out, err := build(exe); err != nil {
		return &executable{err: fmt.Errorf("the Go compiler refuses the bundle: %w\n%s", err, bytes.TrimSpace(out))}
	}
	if linked, err := os.ReadFile(exe); err == nil && !bytes.Equal(linked, candidate) {
		c.Put(map[cache.Key][]byte{key: linked})
	}
	return &executable{path: exe}
}

// buildCases builds one program that contains the given language cases. Its first argument is the name of the case to serve.
//
// The import path of a case depends only on its name. So Go's build cache serves its generated package to all targets that generate the
// same code, whichever other cases are built with it.
func (p *Process) buildCases(ctx context.Context, dir string, sources []source) *executable {
	c := cache.Default()
	work := progress.StartCount(p.talk(), "sfc: compiling language cases", len(sources))
	cases, refused, err := compileSources(ctx, c, CasesModule, sources, func() { work.Add(1) })
	work.Stop()
	if err != nil {
		return &executable{err: err}
	}
	root, libraries, err := p.lowerCases(ctx, cases, refused)
	if err != nil {
		return &executable{err: err}
	}
	for merge := true; len(libraries) > 0; {
		exe := p.linkCases(ctx, c, dir, bundleOfCases(withSources(root, sources), libraries, merge), slices.Collect(maps.Keys(libraries)))
		exe.refused = refused
		switch {
		case exe.err == nil:
			return exe
		case leaveOut(libraries, refused, exe.err):
		case merge && strings.Contains(exe.err.Error(), mergedPrefix): // as packages, the libraries compile or show which is at fault
			merge = false
		default:
			return exe
		}
	}
	return &executable{refused: refused}
}

// linkCases builds a bundle with the named cases, and shows how many of them the Go compiler has reached.
func (p *Process) linkCases(ctx context.Context, c *cache.Cache, dir string, bundle *backends.Bundle, names []string) *executable {
	work := progress.StartCount(p.talk(), "sfc: building language cases for "+p.backend.Name(), len(names))
	defer work.Stop()
	compiling := func(pkg string) {
		before := len(names)
		names = slices.DeleteFunc(names, func(name string) bool { return pkg == module.BundlePath || inCase(pkg, name) })
		work.Add(int64(before - len(names)))
		if pkg == module.BundlePath { // the main package is the last; the cases that were left are in the build cache
			work.Note("linking")
		}
	}
	return p.goBuild(c, bundle, dir, func(exe string) ([]byte, error) { return module.BuildQuicklyFunc(ctx, dir, exe, compiling) })
}

// inCase reports whether the package with the import path pkg belongs to the named case.
func inCase(pkg, name string) bool { return strings.HasPrefix(pkg+"/", module.BundlePath+"/"+name+"/") }

// lowerCases returns the go.mod and go.sum of a module for the cases as root, and a library for each case by name. It adds the cases
// that the backend refuses to refused. Its results are never cached, because nothing tells whether a backend has changed.
func (p *Process) lowerCases(ctx context.Context, cases map[string]*ir.Program, refused map[string]error) (root files, libraries map[string]files, err error) {
	work := progress.StartCount(p.talk(), "sfc: generating language cases for "+p.backend.Name(), len(cases))
	defer work.Stop()
	o, err := bundleOptions()
	if err != nil {
		return nil, nil, err
	}
	libraries = map[string]files{}
	for _, name := range slices.Sorted(maps.Keys(cases)) {
		if err := ctx.Err(); err != nil {
			return nil, nil, err
		}
		if root == nil {
			root = p.requirements(cases[name], o)
		}
		hooks := p.markWebhooks(name, cases[name])
		if err := p.addTopic(name, cases[name]); err != nil {
			return nil, nil, err
		}
		if one, err := p.backend.Lower(cases[name], backends.Options{Tool: o.Tool, Target: p.linked(), Library: module.BundlePath + "/" + name, Webhooks: hooks}); err != nil {
			refused[name] = err
		} else {
			libraries[name] = one.Files
		}
		work.Add(1)
	}
	if root == nil {
		root = files{"go.mod": o.GoMod, "go.sum": o.GoSum}
	}
	return root, libraries, nil
}

// requirements returns the go.mod and go.sum that the backend generates for a program, or nil if it generates none. Libraries have none,
// but need the same modules, such as that of a backend outside of sfc.
func (p *Process) requirements(program *ir.Program, o backends.Options) files {
	text, err := ir.Encode(program, ir.JSON)
	if err != nil {
		return nil
	}
	clone, err := ir.Decode(text, "program.ir.json") // Lower may modify its argument
	if err != nil {
		return nil
	}
	bundle, err := p.backend.Lower(clone, o)
	if err != nil || bundle.Files["go.mod"] == nil {
		return nil
	}
	return files{"go.mod": bundle.Files["go.mod"], "go.sum": bundle.Files["go.sum"]}
}

// badPackage matches the line that the Go compiler prints before the errors of a package. The line contains the package's
// path.
var badPackage = regexp.MustCompile(`(?m)^# (\S+)$`)

// leaveOut handles err, the error of the Go compiler for a program with several cases. If the generated code of a case does
// not compile, leaveOut moves the case from libraries to refused. It reports whether it has moved any.
func leaveOut(libraries map[string]files, refused map[string]error, err error) (found bool) {
	for _, m := range badPackage.FindAllStringSubmatch(err.Error(), -1) {
		for name := range libraries {
			if inCase(m[1], name) {
				delete(libraries, name)
				refused[name], found = err, true
			}
		}
	}
	return found
}
