// This file compares generated programs with plain Go: the same requests must yield the same results and states.

package conformance_test

import (
	"flag"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/conformance/driver"
	"github.com/stateful-entities/sfc/internal/sample"
)

var someCases = flag.String("cases", "", "test only the language cases and examples whose names match this regular expression")

func TestMain(m *testing.M) { sample.Main(m) }

// TestGeneratedProgramsEqualPlainGo tests the main promise of the project: accepted programs behave as plain Go.
func TestGeneratedProgramsEqualPlainGo(t *testing.T) {
	sample.Builds(t)
	sample.NotForRaces(t, "the programs are other processes")
	cases := allCases(t)
	require.Greater(t, len(cases), 120)
	if *someCases != "" {
		some := regexp.MustCompile(*someCases)
		cases = slices.DeleteFunc(cases, func(c *testCase) bool { return !some.MatchString(c.name) })
		require.NotEmpty(t, cases, "no case matches -cases %q", *someCases)
	}
	dir := layOut(t, cases)
	oracle := startOracle(t, dir, cases)
	g := generateAll(t, dir, slices.DeleteFunc(slices.Clone(cases), (*testCase).hasSDK))
	programs := startProcess(t, g.path)
	answers := readExpected(t)
	r := sample.Rand(t, 0)
	seeds := []uint64{r.Uint64(), r.Uint64(), r.Uint64()} // of the order of messages
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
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
	answers.write(t)
}

func runGenerated(t testing.TB, programs *process, program string, c *testCase, functions map[string][]parameter, under string, seed uint64) record {
	programs.ask(t, line{Request: driver.Request{Op: "start", Program: program, Driver: under, Seed: seed}})
	return play(t, programs, program, c, functions)
}
