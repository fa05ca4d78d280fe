// This file tests that moving code of processes into helpers keeps its meaning, or gets a diagnostic.

package conformance_test

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/frontend"
	"github.com/stateful-entities/sfc/internal/compile/diag"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

var refactoredCount = flag.Int("refactored", 0, "least number of refactored scenarios (default 40); a tenth as many whole programs are refactored (default 16)")

// A tally counts the outcomes of refactored programs, by the code of their diagnostic. Those under "" equal plain Go.
type tally map[string]int

func (c tally) total() (n int) {
	for _, count := range c {
		n += count
	}
	return n
}

// require checks the share that equals plain Go. Without that, a compiler would pass that refuses everything.
func (c tally) require(t *testing.T, share float64) {
	t.Logf("%d of %d equal plain Go; by diagnostic: %v", c[""], c.total(), c)
	require.GreaterOrEqual(t, c[""], leastAccepted(t, uint64(c.total()), share), "too many programs are refused")
}

// TestRefactoredScenariosEqualPlainGo refactors random scenarios, and those in scenarioFolder.
func TestRefactoredScenariosEqualPlainGo(t *testing.T) {
	sample.Slow(t, "it builds some large programs")
	r := sample.Rand(t, 0)
	x, count := newRefactorer(t, r), tally{}
	x.marksErrors = true
	paths, err := filepath.Glob(filepath.Join(scenarioFolder, "[^j]*.go"))
	require.NoError(t, err)
	for round, failed := 0, 0; count.total() < cmp.Or(*refactoredCount, 40) && failed < 10; round++ {
		written, err := os.ReadFile(paths[r.IntN(len(paths))])
		require.NoError(t, err)
		sources := map[string]string{"written": string(written), "random": randomScenarios(r, 4), "locks": randomContention(r, 16), "more": randomContention(r, 16)}
		if !t.Run(fmt.Sprint(round), func(t *testing.T) { testRefactored(t, x, sources, count) }) {
			failed++
		}
	}
	count.require(t, 0.9)
}

// refactorScenarios returns a program in which some scenarios are refactored, and these. Their lines include their helpers.
func refactorScenarios(t *testing.T, x *refactorer, name, text, journal string) (_ string, changed []*scenario) {
	all := scenariosOf(t, name, text)
	chosen := x.r.Perm(len(all))
	for i, s := range all {
		from := strings.Index(text, s.source)
		rest, forms := len(text)-from-len(s.source), []string{}
		if s.want == nil && chosen[i] < 16 {
			text, forms = x.refactor(text, []string{journal}, from, rest, 1+x.r.IntN(4))
		}
		s.original = s.source
		s.source, s.first = text[from:len(text)-rest], 1+strings.Count(text[:from], "\n")
		if s.last = s.first + strings.Count(s.source, "\n"); len(forms) > 0 {
			changed = append(changed, s)
		}
	}
	return text, changed
}

func testRefactored(t *testing.T, x *refactorer, sources map[string]string, count tally) {
	journal, err := os.ReadFile(filepath.Join(scenarioFolder, "journal.go"))
	require.NoError(t, err)
	names := slices.Sorted(maps.Keys(sources))
	dir, scenarios, variants := layOut(t, nil), make([][]*scenario, len(names)), make([]variant, len(names))
	for i, name := range names {
		sources[name], scenarios[i] = refactorScenarios(t, x, name, sources[name], string(journal))
		writeScenarios(t, dir, name, sources[name], scenarios[i])
	}
	runBubbles(t, dir, names, slices.Concat(scenarios...))
	twoAtOnce(len(names), func(i int) {
		variants[i] = compileRefactored(t, dir, names[i], sources[names[i]], slices.Clone(scenarios[i]))
	})
	require.False(t, t.Failed())
	g := buildGenerated(t, variants, module.BuildQuickly)
	require.Empty(t, g.failed)
	programs := startProcess(t, g.path)
	for _, s := range slices.Concat(scenarios...) {
		code := s.refusal
		for _, under := range []string{"messages", "direct"} { // only the first lists all processes that have failed
			if code != "" {
				break
			}
			if got := s.run(t, programs, under, x.r.Uint64()); !slices.Equal(s.want, got) {
				code = s.excuse(got)
				assert.NotEmpty(t, code, "%s/%s, %s:\n%s\nwant:\n%s\n%s", s.Program, s.Name, under, strings.Join(got, "\n"), strings.Join(s.want, "\n"), s.source)
			}
		}
		count[code]++
	}
}

var announced = regexp.MustCompile(`cannot wait|LimitExceeded: (steps|bytes allocated)`)

// excuse returns "SF1609" if s has that warning and fails as it announces, and otherwise "". No warning excuses a wrong result.
func (s *scenario) excuse(outcome []string) string {
	if slices.Contains(s.warnings, "SF1609") && announced.MatchString(strings.Join(outcome, "")) {
		return "SF1609"
	}
	return ""
}

// compileRefactored compiles a program without the scenarios that are refused, and notes their diagnostics in them. It follows the
// advice of the warning SF1610.
func compileRefactored(t *testing.T, dir, name, text string, scenarios []*scenario) variant {
	for {
		assert.NoError(t, os.WriteFile(filepath.Join(dir, name, "p.go"), []byte(text), 0o600))
		assert.NoError(t, os.WriteFile(filepath.Join(dir, name, "starts.go"), []byte(starts(scenarios)), 0o600))
		r, err := frontend.Compile(frontend.Options{Dir: dir, Pattern: "./" + name, Outside: []string{outsidePath}})
		if err == nil {
			compiled := text
			for _, s := range scenarios {
				s.warnings = s.codes(r.Warnings, true)
				if slices.Contains(s.warnings, "SF1610") {
					advised := strings.ReplaceAll(s.source, undoingError, keepingError)
					text, s.source = strings.Replace(text, s.source, advised, 1), advised
				}
			}
			if text != compiled {
				continue
			}
			v, err := generate(name, r.Program)
			assert.NoError(t, err)
			return v
		}
		before := len(scenarios)
		scenarios = slices.DeleteFunc(scenarios, func(s *scenario) bool {
			if s.refusal = cmp.Or(s.codes(diag.Of(err), false)...); s.refusal != "" {
				text = strings.Replace(text, s.source, s.original+strings.Repeat("\n", s.last-s.first-strings.Count(s.original, "\n")), 1)
			}
			return s.refusal != ""
		})
		if len(scenarios) == before || strings.Contains(err.Error(), "SF9001") {
			t.Errorf("%s: %.3000v", name, err)
			return variant{}
		}
	}
}

// codes returns the codes of the warnings, or else the errors, that point into s.
func (s *scenario) codes(list diag.List, warnings bool) (codes []string) {
	inside := func(p diag.Position) bool {
		return filepath.Base(p.File) == "p.go" && s.first <= p.Line && p.Line <= s.last
	}
	for _, d := range list {
		if d.Warning == warnings && (inside(d.Pos) || slices.ContainsFunc(d.Related, func(r diag.Related) bool { return inside(r.Pos) })) {
			codes = append(codes, d.Code)
		}
	}
	return codes
}

// TestRefactoredProcessesEqualPlainGo refactors the language cases with processes, and random programs with processes.
func TestRefactoredProcessesEqualPlainGo(t *testing.T) {
	sample.Slow(t, "it builds a package for each program")
	r := sample.Rand(t, 0)
	written := slices.DeleteFunc(allCases(t), func(c *testCase) bool {
		return !strings.HasPrefix(c.name, "processes/") || len(c.files) > 1 || c.acceptsCopies()
	})
	x, count := newRefactorer(t, r, written...), tally{}
	var cases []*testCase
	programs := 16
	if sample.All() {
		programs = 50
	}
	for i := range cmp.Or(*refactoredCount/10, programs) {
		c := *written[r.IntN(len(written))]
		if i%2 == 1 {
			p, err := pruned(randomProcesses(r))
			require.NoError(t, err)
			random, err := p.inFolder("", "p")
			require.NoError(t, err)
			c = *random
		}
		for file, text := range c.files {
			text, _ = x.refactor(text, nil, 0, 0, 3)
			c.name, c.files = fmt.Sprint("refactored/p", i), map[string]string{file: text}
		}
		cases = append(cases, &c)
	}
	for some := range slices.Chunk(cases, 50) {
		verdicts := judgeAll(t, some)
		for _, c := range some {
			v := verdicts[c]
			if v.kind == "direct" && losesTransaction(t, c) {
				v.kind = "SF1611"
			}
			count[v.kind]++
			assert.True(t, v.kind == "" || strings.HasPrefix(v.kind, "SF1"), "%s: %s\n%v", v.kind, v.text, c.files)
		}
	}
	count.require(t, 0.8)
}

// losesTransaction reports whether the compiler warns that a call in c does not run as a
// transaction. The oracle still rolls such a call back, so its results may differ.
func losesTransaction(t *testing.T, c *testCase) bool {
	dir := layOut(t, []*testCase{c})
	r, err := frontend.Compile(frontend.Options{Dir: dir, Pattern: "./" + c.name, Outside: []string{outsidePath}})
	require.NoError(t, err)
	return slices.ContainsFunc(r.Warnings, func(d *diag.Diagnostic) bool { return d.Code == "SF1611" })
}
