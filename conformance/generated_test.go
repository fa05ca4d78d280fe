// This file compiles cases to Go and builds one executable with all of them.

package conformance_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner/codegen"
)

// generated is the executable with all programs that could be compiled, and the errors of the others.
type generated struct {
	path   string
	failed map[string]string // by case
}

// compileCases compiles each case in the module in dir, in batches of which two run at a time.
func compileCases(dir string, cases []*testCase) (programs map[string]*ir.Program, failed map[string]string) {
	programs, failed = map[string]*ir.Program{}, map[string]string{}
	var guard sync.Mutex
	batches := slices.Collect(slices.Chunk(cases, 32))
	twoAtOnce(len(batches), func(i int) {
		var names []string
		for _, c := range batches[i] {
			names = append(names, c.name)
		}
		for r, err := range frontend.CompileEach(dir, slices.Clone(names)) {
			var p *ir.Program
			if err == nil {
				p, err = readBack(r.Program, names[0])
			}
			guard.Lock()
			if err != nil {
				failed[names[0]] = "frontend: " + err.Error()
			} else {
				programs[names[0]] = p
			}
			guard.Unlock()
			names = names[1:]
		}
	})
	return programs, failed
}

// compile compiles a case.
func compile(dir, name string) (*ir.Program, error) {
	r, err := frontend.Compile(frontend.Options{Dir: dir, Pattern: "./" + name})
	if err != nil {
		return nil, err
	}
	return readBack(r.Program, name)
}

// readBack encodes and decodes the program of a case, so that the tests run what other tools would read.
func readBack(compiled *ir.Program, name string) (*ir.Program, error) {
	text, err := ir.Encode(compiled, ir.YAML)
	if err != nil {
		return nil, fmt.Errorf("encode: %w", err)
	}
	p, err := ir.Decode(text, name+".yaml")
	if err != nil {
		return nil, fmt.Errorf("decode: %w", err)
	}
	if ir.Hash(p) != ir.Hash(compiled) {
		return nil, fmt.Errorf("the program that was read back has another hash")
	}
	return p, sameCode(compiled, p)
}

// sameCode returns an error unless the generated code of two programs is identical.
func sameCode(p, q *ir.Program) error {
	a, err := codegen.Generate(p, codegen.Options{Tool: "sfc test"})
	if err != nil {
		return nil // reported when the code is needed
	}
	b, err := codegen.Generate(q, codegen.Options{Tool: "sfc test"})
	if err != nil {
		return err
	}
	if !maps.EqualFunc(a, b, bytes.Equal) {
		return errors.New("the program that was read back gives other generated code")
	}
	return nil
}

// A variant is generated code under a name, which may differ from the name of a case.
type variant struct {
	name   string
	files  map[string][]byte
	linked string // entry for the functions outside in the arguments of driver.ServeLinked, or ""
}

func generate(name string, p *ir.Program) (variant, error) {
	files, err := codegen.Generate(p, codegen.Options{Tool: "sfc test"})
	return variant{name, files, linked(p)}, err
}

// Messages of the Go tool about packages that do not compile, and about a package that cannot be imported.
var (
	packageFailed = regexp.MustCompile(`(?m)^# generated/(\S+)\n((?:[^#].*\n?)*)`)
	notImportable = regexp.MustCompile(`import "generated/(\S+)" (is a program, not an importable package)`)
)

// buildGenerated builds one executable with all variants. It omits those that do not compile and returns their
// errors.
func buildGenerated(t testing.TB, variants []variant, build func(ctx context.Context, dir, exe string) ([]byte, error)) generated {
	dir := newModule(t, "generated")
	g := generated{path: filepath.Join(dir, "all-programs"), failed: map[string]string{}}
	for _, v := range variants {
		for name, text := range v.files {
			write(t, filepath.Join(dir, v.name, name), string(text))
		}
	}
	if keep := os.Getenv("SFC_KEEP"); keep != "" { // an empty folder for the code, for inspection
		require.NoError(t, os.CopyFS(keep, os.DirFS(dir)))
	}
	for {
		writeMain(t, dir, variants, g.failed)
		text, err := build(t.Context(), dir, g.path)
		if err == nil {
			return g
		}
		bad := append(packageFailed.FindAllStringSubmatch(string(text), -1), notImportable.FindAllStringSubmatch(string(text), -1)...)
		require.NotEmpty(t, bad, "go build: %s", text)
		for _, m := range bad {
			g.failed[m[1]] = "generated code does not compile:\n" + m[2]
		}
	}
}

func writeMain(t testing.TB, dir string, variants []variant, failed map[string]string) {
	var imports, entries, outside strings.Builder
	for i, v := range variants {
		if _, bad := failed[v.name]; bad {
			continue
		}
		fmt.Fprintf(&imports, "\tp%d %q\n", i, "generated/"+v.name)
		fmt.Fprintf(&entries, "\t\t%q: p%d.Program,\n", v.name, i)
		outside.WriteString(v.linked)
	}
	if outside.Len() > 0 {
		write(t, filepath.Join(dir, "out", "out.go"), outsideSource)
		imports.WriteString("\t\"generated/out\"\n")
	}
	write(t, filepath.Join(dir, "main.go"), `package main

import (
	"fmt"
	"os"

	"github.com/stateful-entities/sfc/conformance/driver"
	"github.com/stateful-entities/sfc/runner"
`+imports.String()+`)

func main() {
	if err := driver.ServeLinked(os.Stdin, os.Stdout, map[string]func() *runner.Program{
`+entries.String()+`	}, map[string]driver.Outside{
`+outside.String()+`	}); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
`)
}

// generateAll compiles and builds all cases.
func generateAll(t testing.TB, dir string, cases []*testCase) generated {
	programs, failed := compileCases(dir, cases)
	var variants []variant
	for _, c := range cases {
		p := programs[c.name]
		if p == nil {
			continue
		}
		v, err := generate(c.name, p)
		if err != nil {
			failed[c.name] = "codegen: " + err.Error()
			continue
		}
		variants = append(variants, v)
	}
	slices.SortFunc(variants, func(a, b variant) int { return strings.Compare(a.name, b.name) })
	build := module.BuildQuickly
	if sample.All() {
		build = module.Build
	}
	g := buildGenerated(t, variants, build)
	for name, why := range failed {
		g.failed[name] = why
	}
	return g
}
