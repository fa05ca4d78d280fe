// This file tests which programs are built, and what is reused.

package conformance

import (
	"bytes"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/local"
	"github.com/stateful-entities/sfc/conformance/internal/cache"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
)

// lowering is a backend without processes, whose method Lower calls the function.
type lowering func(backends.Options) (*backends.Bundle, error)

func (lowering) Name() string      { return "fake" }
func (lowering) Doc() string       { return "" }
func (lowering) Options() []string { return nil }
func (lowering) Features() backends.Features {
	return backends.Features{backends.Transactions, backends.Recursion, backends.Lifecycle}
}
func (l lowering) Lower(_ *ir.Program, o backends.Options) (*backends.Bundle, error) { return l(o) }

// tolerant is a T that ignores failures.
type tolerant struct{ *testing.T }

func (tolerant) Errorf(string, ...any) {}

func TestOnlySelectedCasesAreBuilt(t *testing.T) {
	var lowered []string
	target := NewProcess(lowering(func(o backends.Options) (*backends.Bundle, error) {
		if o.Library != "" {
			lowered = append(lowered, strings.TrimPrefix(o.Library, module.BundlePath+"/"))
		}
		return nil, errors.New("refused " + o.Library)
	}))
	defer func() { require.NoError(t, target.Close()) }()
	var talk bytes.Buffer
	target.Talk = &talk
	run := func(names ...string) {
		lowered = nil
		Run(tolerant{t}, struct{ Programs }{target}, Options{
			Only: func(x Test) bool { return slices.Contains(names, strings.TrimPrefix(x.Name, casePrefix)) },
			Seen: func(x Test, r Result) {
				if r.Outcome != Skipped {
					require.Contains(t, r.Log, "refused "+module.BundlePath+"/"+strings.TrimPrefix(x.Name, casePrefix))
				}
			},
		})
	}
	run("calls/and_or", "calls/bool_results", errandProgram) // the last is skipped
	require.Equal(t, []string{"calls/and_or", "calls/bool_results"}, lowered)
	require.Contains(t, talk.String(), "sfc: compiling language cases: 0 of 2\n")
	require.Contains(t, talk.String(), "sfc: generating language cases for fake: 0 of 2\n")

	run("calls/and_or", "calls/alias_across")
	require.Equal(t, []string{"calls/alias_across"}, lowered)

	_, err := target.StartProgram(t.Context(), "calls/none", Settings{})
	require.ErrorContains(t, err, `no language case "calls/none"`)
}

// answering returns a program with a function of the given name.
func answering(name string) source {
	return source{"p", map[string]string{"p.go": "package p\n\n//sfc:entity\ntype E struct{ k string }\n\n" +
		"func NewE(k string) *E { return &E{k} }\n\nfunc (e *E) Key() string { return e.k }\n\nfunc " + name + "() int { return 1 }\n"}}
}

func TestCasesHaveTheRequirementsOfTheBackend(t *testing.T) {
	cases, refused, err := compileSources(t.Context(), nil, CasesModule, []source{answering("F")}, func() {})
	require.NoError(t, err)
	target := NewProcess(lowering(func(o backends.Options) (*backends.Bundle, error) {
		if o.Library != "" {
			return &backends.Bundle{}, nil
		}
		return &backends.Bundle{Files: map[string][]byte{"go.mod": []byte("of the backend")}}, nil
	}))
	root, _, err := target.lowerCases(t.Context(), cases, refused)
	require.NoError(t, err)
	require.Equal(t, "of the backend", string(root["go.mod"]))
}

// damage overwrites the last byte of each file in dir.
func damage(t *testing.T, dir string) {
	entries, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.NotEmpty(t, entries)
	for _, e := range entries {
		text, err := os.ReadFile(filepath.Join(dir, e.Name()))
		require.NoError(t, err)
		text[len(text)-1]++
		require.NoError(t, writeFile(dir, e.Name(), text))
	}
}

func TestIRIsReused(t *testing.T) {
	dir := t.TempDir()
	c := cache.New(dir, 1<<30)
	compile := func(s source) *ir.Program {
		var done atomic.Int32
		programs, refused, err := compileSources(t.Context(), c, CasesModule, []source{s}, func() { done.Add(1) })
		require.NoError(t, err)
		require.Empty(t, refused)
		require.EqualValues(t, 1, done.Load())
		return programs[s.folder]
	}
	mod := t.TempDir()
	require.NoError(t, writeModule(mod, CasesModule))
	inputs := commonInputs(mod)
	require.NotEmpty(t, inputs, "the IR is not cached: use a released toolchain, without a workspace or an overlay")
	f, g := answering("F"), answering("G")
	require.NotNil(t, compile(f).Func("F"))
	require.NotNil(t, compile(g).Func("G"))

	// The entry of another program shows that the frontend does not run.
	text, found := c.Get(g.key(inputs))
	require.True(t, found)
	c.Put(map[cache.Key][]byte{f.key(inputs): text})
	require.NotNil(t, compile(f).Func("G"))

	damage(t, dir)
	require.NotNil(t, compile(f).Func("F"))
}

func TestCommonInputs(t *testing.T) {
	own, mod := t.TempDir(), t.TempDir()
	t.Setenv("SFC_MODULE", own)
	t.Setenv("GOFLAGS", "-tags=one")
	require.NoError(t, writeFile(own, "go.mod", []byte("module "+module.Path+"\n")))
	require.NoError(t, writeModule(mod, CasesModule))
	last := commonInputs(mod)
	require.NotEmpty(t, last, "the IR is not cached: use a released toolchain, without a workspace or an overlay")
	require.Equal(t, last, commonInputs(mod))
	for _, change := range []func(){
		func() { require.NoError(t, writeFile(own, "sfc.go", []byte("package sfc // 1\n"))) },
		func() { require.NoError(t, writeFile(own, "sfc.go", []byte("package sfc // 2\n"))) },
		func() { require.NoError(t, writeFile(mod, "go.sum", []byte("\n\n"))) },
		func() { t.Setenv("GOFLAGS", "-tags=two") },
	} {
		change()
		now := commonInputs(mod)
		require.NotContains(t, []string{"", last}, now)
		last = now
	}
	require.NoError(t, writeFile(mod, "go.mod", []byte("module cases\n\nreplace example.com/x => ./x\n")))
	require.Empty(t, commonInputs(mod))
}

// TestCompileEachAgreesWithCompile compares the results for cases that are compiled together with those of each alone.
func TestCompileEachAgreesWithCompile(t *testing.T) {
	all, err := Cases()
	require.NoError(t, err)
	sources := []source{
		{"bad/types", map[string]string{"p.go": "package p\n\nvar X int = \"\"\n"}},
		{"bad/import", map[string]string{"p.go": "package p\n\nimport _ \"cases/none\"\n"}},
	}
	startsProcesses := map[string]bool{}
	r := sample.Rand(t, 1)
	for _, c := range sample.Of(t, all, 4) {
		sources = append(sources, source{c.Name, c.Files})
		startsProcesses[c.Name] = c.startsProcesses() || outsideOf(c.Name) != nil || c.Name == "values/unreached_methods" // where no request reaches
	}
	dir := t.TempDir()
	require.NoError(t, writeModule(dir, CasesModule))
	seen := 0
	require.NoError(t, runFrontend(t.Context(), dir, sources, func(s source, p *ir.Program, err error) {
		seen++
		if err == nil && len(ir.Started(p)) > 0 {
			require.True(t, startsProcesses[s.folder], "%s starts processes, so it must run only on targets that have them", s.folder)
		}
		if err == nil && sample.All() && r.IntN(8) > 0 { // a package alone takes half a second
			return
		}
		alone, errAlone := compileAlone(dir, s.folder)
		if strings.HasPrefix(s.folder, "bad/") {
			require.Error(t, errAlone)
			require.EqualError(t, err, errAlone.Error())
			return
		}
		require.NoError(t, errors.Join(err, errAlone))
		got, err := ir.Encode(p, ir.YAML)
		require.NoError(t, err)
		want, err := ir.Encode(alone.Program, ir.YAML)
		require.NoError(t, err)
		require.Equal(t, string(want), string(got), s.folder)
	}))
	require.Equal(t, len(sources), seen)
}

func TestExecutableIsReused(t *testing.T) {
	sample.Builds(t)
	cacheDir, library := t.TempDir(), t.TempDir()
	require.NoError(t, writeFile(library, "go.mod", []byte("module example.com/library\n")))
	edit := func(word string) {
		require.NoError(t, writeFile(library, "l.go", []byte("package library\n\n//go:noinline\nfunc Word() string { return \""+word+"\" }\n")))
	}
	files := map[string][]byte{
		"go.mod":  []byte("module " + module.BundlePath + "\n\nrequire example.com/library v0.0.0\n\nreplace example.com/library => " + library + "\n"),
		"main.go": []byte("package main\n\nimport \"example.com/library\"\n\nfunc main() { print(library.Word()) }\n"),
	}
	check := func(want string, wantLinked bool) {
		t.Helper()
		dir := t.TempDir()
		x := NewProcess(lowering(nil)).goBuild(cache.New(cacheDir, 1<<30), &backends.Bundle{Files: maps.Clone(files)}, dir, func(exe string) ([]byte, error) {
			candidate, _ := os.ReadFile(exe) // nil after a miss
			out, err := module.Build(t.Context(), dir, exe)
			require.NoError(t, err, "%s", out)
			result, err := os.ReadFile(exe)
			require.Equal(t, wantLinked, !bytes.Equal(candidate, result))
			return out, err
		})
		require.NoError(t, x.err)
		out, err := exec.Command(x.path).CombinedOutput()
		require.NoError(t, err)
		require.Equal(t, want, string(out))
	}
	edit("one")
	check("one", true)
	check("one", false)
	edit("two") // as an author edits the runtime of a backend
	check("two", true)
	check("two", false)
	files["main.go"] = bytes.Replace(files["main.go"], []byte("print("), []byte("print(1, "), 1)
	check("1two", true)
	damage(t, cacheDir)
	check("1two", true)
}

func TestLibrariesAreMerged(t *testing.T) {
	const simple = "package a\n\n//go:embed program.ir.json\nvar text []byte\n\nfunc Target() T { return r.Target(text, \"text\") }\n"
	library := func(text string) files { return files{"a.go": []byte(text), "program.ir.json": nil, "p/p.go": nil} }
	libraries := map[string]files{"x/a": library(simple)}
	got := bundleOfCases(files{}, libraries, true).Files
	require.Equal(t, []string{"main.go", "merged_case0.go", "x/a/p/p.go", "x/a/program.ir.json"}, slices.Sorted(maps.Keys(got)))
	require.Equal(t, "package main\n\n//go:embed x/a/program.ir.json\nvar text_case0 []byte\n\nfunc Target_case0() T { return r.Target(text_case0, \"text\") }\n",
		string(got["merged_case0.go"]))
	require.Contains(t, bundleOfCases(files{}, libraries, false).Files, "x/a/a.go")

	for _, more := range []string{"func init() {}", "type T int", "var x struct{ text int }", "var (\n\tx = 1\n)", "//go:embed p\nvar f embed.FS"} {
		require.Contains(t, bundleOfCases(files{}, map[string]files{"x/a": library(simple + more)}, true).Files, "x/a/a.go", more)
	}
	libraries["x/a"]["b.go"] = nil
	require.Contains(t, bundleOfCases(files{}, libraries, true).Files, "x/a/a.go")
}

// spoiling is the backend local, with Go source added to the library of some cases.
type spoiling struct {
	local.Backend
	added map[string]string // by case
}

func (s spoiling) Lower(p *ir.Program, o backends.Options) (*backends.Bundle, error) {
	b, err := s.Backend.Lower(p, o)
	if err == nil && o.Library != "" {
		file := soleGoFile(b.Files)
		b.Files[file] = append(b.Files[file], s.added[strings.TrimPrefix(o.Library, module.BundlePath+"/")]...)
	}
	return b, err
}

func TestCaseThatDoesNotCompileFailsAlone(t *testing.T) {
	sample.Slow(t, "it links a server")
	target := NewProcess(spoiling{added: map[string]string{
		"calls/and_or":       "\nvar _ = gateway.Target{Program: nil}\n", // compiles only if it is not merged
		"calls/bool_results": "\nvar _ = undefined\n",
	}})
	defer func() { require.NoError(t, target.Close()) }()
	var results []Result
	Run(tolerant{t}, target, Options{
		Only: func(x Test) bool {
			return x.Name == casePrefix+"calls/and_or" || x.Name == casePrefix+"calls/bool_results"
		},
		Seen: func(_ Test, r Result) { results = append(results, r) },
	})
	require.Len(t, results, 2)
	require.Equal(t, Passed, results[0].Outcome, results[0].Log)
	require.Contains(t, results[1].Log, "undefined: undefined")
}

// TestOutsideCases runs the cases with outside packages on local. TestGeneratedProgramsEqualPlainGo only checks their results in plain Go.
func TestOutsideCases(t *testing.T) {
	sample.Slow(t, "it links a server")
	testOutsideCases(t)
}

func TestOutsideCasesWithoutBudget(t *testing.T) {
	sample.Slow(t, "it links a server")
	t.Setenv("SFC_DEBUG", "nobudget")
	testOutsideCases(t)
}

func testOutsideCases(t *testing.T) {
	target := NewProcess(local.Backend{})
	defer func() { require.NoError(t, target.Close()) }()
	var results []Result
	Run(t, target, Options{
		Only: func(x Test) bool { return strings.HasPrefix(x.Name, casePrefix+"outside/") },
		Seen: func(_ Test, r Result) { results = append(results, r) },
	})
	require.NotEmpty(t, results)
	for _, r := range results {
		require.Equal(t, Passed, r.Outcome, r.Log)
	}
}
