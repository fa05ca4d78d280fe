// This file tests that a program means the same when it is joined with unrelated ones.

package conformance_test

import (
	"fmt"
	"math/rand/v2"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/frontend/alias"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
)

// sharedHelpers can take the place of the functions twice and odd of random programs.
const sharedHelpers = `package p

import "errors"

var errOdd = errors.New("odd")

func odd(n int) error {
	if n%2 == 0 {
		return nil
	}
	return errOdd
}

func twice(f func() error) error {
	if f() == nil {
		return nil
	}
	return f()
}
`

// TestJoinedProgramsKeepTheirMeaning compiles random programs alone and as files of one package. Each must keep its diagnostics, its transactions
// and its answers.
func TestJoinedProgramsKeepTheirMeaning(t *testing.T) {
	sample.Slow(t, "it builds a package for each program")
	r, rounds := sample.Rand(t, 0), 2
	if sample.All() {
		rounds = 20
	}
	for round := range rounds {
		t.Run(fmt.Sprint(round), func(t *testing.T) { testJoined(t, independentPrograms(t, r, round%2 == 1)) })
	}
}

// TestManyWorkflowsStayWithinTheBudget joins so many programs that the fixed part of the analysis's
// budget is not enough for them.
func TestManyWorkflowsStayWithinTheBudget(t *testing.T) {
	sample.Slow(t, "it compiles a large program")
	r, dir := sample.Rand(t, 0), layOut(t, nil)
	write(t, filepath.Join(dir, "many", "types.go"), "package p\n"+randomTypes)
	for i := range 30 {
		p, err := pruned(randomProcesses(r))
		require.NoError(t, err)
		p, err = renamed(p, fmt.Sprint("F", i))
		require.NoError(t, err)
		c, err := p.inFolder("many", fmt.Sprint("f", i))
		require.NoError(t, err)
		for file, text := range c.files {
			write(t, filepath.Join(dir, "many", file), text)
		}
	}
	result, err := frontend.Compile(frontend.Options{Dir: dir, Pattern: "./many", Outside: []string{outsidePath}})
	require.NoError(t, err)
	for _, d := range result.Warnings {
		require.NotContains(t, []string{"SF1406", "SF1407"}, d.Code, "%v", d)
	}
}

// independentPrograms returns programs that have only the files types.go and helpers.go in common. If share is set, they use the latter.
func independentPrograms(t *testing.T, r *rand.Rand, share bool) (cases []*testCase) {
	for i := range 16 {
		generate, prefix := randomProcesses, fmt.Sprint("F", i)
		if i >= 10 {
			generate = randomProgram
		}
		p, err := pruned(generate(r))
		require.NoError(t, err)
		p, err = renamed(p, prefix)
		require.NoError(t, err)
		if share && i < 10 {
			p.source = regexp.MustCompile(`(func )?f\d+(twice|odd)\(`).ReplaceAllStringFunc(p.source, func(use string) string {
				return strings.TrimPrefix(use, strings.ToLower(prefix))
			})
		}
		c, err := p.inFolder(fmt.Sprint("alone/f", i), fmt.Sprint("f", i))
		require.NoError(t, err)
		c.files["types.go"], c.files["helpers.go"] = "package p\n"+randomTypes, sharedHelpers
		cases = append(cases, c)
	}
	return cases
}

// A meaning is what the compiler makes of a package.
type meaning struct {
	program *ir.Program         // nil if it is refused
	facts   map[string][]string // by file: its errors, or else its warnings and workflows
}

func meaningOf(t *testing.T, dir, name string) meaning {
	r, err := frontend.Compile(frontend.Options{Dir: dir, Pattern: "./" + name, Outside: []string{outsidePath}})
	m, list := meaning{facts: map[string][]string{}}, diag.Of(err)
	if err == nil {
		m.program, list = r.Program, r.Warnings
		for _, w := range alias.Check(m.program, nil).Calls(ir.Analyze(m.program)).Workflows() {
			file, _, _ := strings.Cut(path.Base(w.At), ":")
			for _, part := range w.Parts {
				m.facts[file] = append(m.facts[file], fmt.Sprintln(w.Name, part.Kind, part.Name, path.Base(part.At)))
			}
		}
	}
	for _, d := range list {
		require.NotContains(t, []string{"SF0002", "SF9001"}, d.Code, "%v", d)
		if file := filepath.Base(d.Pos.File); d.Warning == (err == nil) {
			m.facts[file] = append(m.facts[file], fmt.Sprintln(d.Code, d.Pos.Line))
		}
	}
	return m
}

func testJoined(t *testing.T, cases []*testCase) {
	dir, alone := layOut(t, cases), map[*testCase]meaning{}
	var accepted []*testCase
	for _, c := range cases {
		alone[c] = meaningOf(t, dir, c.name)
		if alone[c].program != nil {
			accepted = append(accepted, c)
		}
	}
	require.Greater(t, len(accepted), len(cases)/2)
	join := func(name string, some []*testCase) *ir.Program {
		for _, c := range some {
			for file, text := range c.files {
				write(t, filepath.Join(dir, name, file), text)
			}
		}
		joined := meaningOf(t, dir, name)
		for _, c := range some {
			file := path.Base(c.name) + ".go"
			want := alone[c].facts[file]
			if joined.program == nil && alone[c].program != nil {
				want = nil
			}
			assert.ElementsMatch(t, want, joined.facts[file], "%s in %s", file, name)
		}
		return joined.program
	}
	join("all", cases)
	require.NotNil(t, join("accepted", accepted))
	built := accepted[:3] // Go takes seconds for each
	compareJoined(t, dir, built, alone, join("built", built))
}

// compareJoined runs the script of each case on its own program, and on the joined one.
func compareJoined(t *testing.T, dir string, cases []*testCase, alone map[*testCase]meaning, joined *ir.Program) {
	all, err := generate("joined", joined)
	require.NoError(t, err)
	variants := []variant{all}
	for _, c := range cases {
		v, err := generate(c.name, alone[c].program)
		require.NoError(t, err)
		variants = append(variants, v)
	}
	g := buildGenerated(t, variants, module.BuildQuickly)
	require.Empty(t, g.failed)
	oracle, programs := startOracle(t, dir, cases), startProcess(t, g.path)
	for _, c := range cases {
		functions := describe(t, oracle, c)
		want := runGenerated(t, programs, c.name, c, functions, "direct", 1)
		requireEqual(t, c, want, runGenerated(t, programs, "joined", c, functions, "direct", 1), "joined")
	}
}
