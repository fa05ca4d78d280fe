// This file compares generated programs with plain Go: the same requests must yield the same results and states.

package conformance_test

import (
	"cmp"
	"flag"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/driver"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

var someCases = flag.String("cases", "", "test only the language cases and examples whose names match this regular expression")

func TestMain(m *testing.M) { sample.Main(m) }

// TestGeneratedProgramsEqualPlainGo tests the main promise of the project: accepted programs behave as plain Go.
func TestGeneratedProgramsEqualPlainGo(t *testing.T) {
	if *someCases == "" && !sample.Update() {
		sample.Slow(t, "it builds all language cases")
	}
	cases := allCases(t)
	require.Greater(t, len(cases), 120)
	if *someCases != "" {
		some := regexp.MustCompile(*someCases)
		cases = slices.DeleteFunc(cases, func(c *testCase) bool { return !some.MatchString(c.name) })
		require.NotEmpty(t, cases, "no case matches -cases %q", *someCases)
	}
	answers := readExpected(t)
	testCases(t, cases, answers)
	answers.write(t)
}

// TestSomeProgramsEqualPlainGo does the same for the shortest case of each folder.
func TestSomeProgramsEqualPlainGo(t *testing.T) {
	length := func(c *testCase) (n int) {
		for _, text := range c.files {
			n += len(text)
		}
		return n
	}
	cases := slices.DeleteFunc(allCases(t), (*testCase).hasSDK)
	slices.SortStableFunc(cases, func(a, b *testCase) int {
		return cmp.Or(strings.Compare(path.Dir(a.name), path.Dir(b.name)), length(a)-length(b))
	})
	cases = slices.CompactFunc(cases, func(a, b *testCase) bool { return path.Dir(a.name) == path.Dir(b.name) })
	testCases(t, cases, readExpected(t))
}

// testCases runs cases as plain Go, and as generated code under each driver.
func testCases(t *testing.T, cases []*testCase, answers answerBook) {
	sample.Builds(t)
	sample.NotForRaces(t, "the programs are other processes")
	dir := layOut(t, cases)
	oracle := startOracle(t, dir, cases)
	g := generateAll(t, dir, slices.DeleteFunc(slices.Clone(cases), (*testCase).hasSDK))
	programs := startProcess(t, g.path)
	r := sample.Rand(t, 0)
	seeds := []uint64{r.Uint64(), r.Uint64(), r.Uint64()} // of the order of messages
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			if conformance.IsCrashCase(c.name) {
				answers.check(t, c, conformance.RunUnmodified(t, dir, c.name, c.script))
				return
			}
			functions := describe(t, oracle, c)
			want := runPlain(t, oracle, c, functions, false)
			checkScript(t, c, want)
			if c.acceptsCopies() {
				want = runPlain(t, oracle, c, functions, true)
			} else {
				requireEqual(t, c, want, runPlain(t, oracle, c, functions, true), "plain Go that copies at every call of an entity")
			}
			if !strings.HasPrefix(c.name, "examples/") {
				answers.check(t, c, expected(want, runPlainAt(t, oracle, c, functions, c.acceptsCopies(), later)))
			}
			if c.hasSDK() {
				return
			}
			if why, failed := g.failed[c.name]; failed {
				t.Fatal(why)
			}
			requireEqual(t, c, want, runGenerated(t, programs, c.name, c, functions, "direct", 0), "direct")
			requireEqual(t, c, want, runGenerated(t, programs, c.name, c, functions, "chaos", 0), "chaos")
			for _, seed := range seeds {
				requireEqual(t, c, want, runGenerated(t, programs, c.name, c, functions, "messages", seed), "messages")
			}
		})
	}
}

func runGenerated(t testing.TB, programs *process, program string, c *testCase, functions map[string][]parameter, under string, seed uint64) record {
	programs.ask(t, line{Request: driver.Request{Op: "start", Program: program, Driver: under, Seed: seed}})
	return play(t, programs, program, c, functions)
}
