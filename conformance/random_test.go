// This file tests the compiler with random programs.

package conformance_test

import (
	"cmp"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

var randomCount = flag.Uint64("random", 0, "number of random programs (default 60, or 300 with SFC_ALL)")

// programCount returns the number of random programs to test.
func programCount() uint64 {
	if sample.All() {
		return cmp.Or(*randomCount, 300)
	}
	return cmp.Or(*randomCount, 60)
}

// TestRandomProgramsEqualPlainGo checks that each random program is either refused, because copying could be observed, or
// behaves as plain Go and does not depend on whether values are shared or copied. The first program has the seed of the run.
func TestRandomProgramsEqualPlainGo(t *testing.T) {
	sample.Slow(t, "it builds large programs")
	testRandom(t, programCount(), 20, 0.95, randomProgram)
}

// TestRandomProcessesEqualPlainGo does the same for programs whose processes wait, and that are upgraded meanwhile. They are fewer, because each has a package
// of its own.
func TestRandomProcessesEqualPlainGo(t *testing.T) {
	sample.Slow(t, "it builds a package for each program")
	testRandom(t, max(10, programCount()/20), 1, 0.8, randomProcesses)
}

// testRandom tests programs, with a number of them in each package. share is the part of such programs that the compiler is known to accept.
func testRandom(t *testing.T, count, together uint64, share float64, generate func(r *rand.Rand) program) {
	sample.NotForRaces(t, "the programs are other processes")
	sample.Builds(t)
	first := sample.Seed(t)
	for last := first + count - 1; first <= last; first += atOnce {
		t.Run(fmt.Sprintf("from_%d", first), func(t *testing.T) {
			testSeeds(t, first, min(atOnce, last-first+1), together, share, generate)
		})
	}
}

// atOnce is the number of random programs in one executable. After each, the test tells what it has found.
const atOnce = 300

func testSeeds(t *testing.T, first, count, together uint64, share float64, generate func(r *rand.Rand) program) {
	t.Logf("programs of the seeds %d to %d", first, first+count-1)
	var (
		programs []program
		cases    []*testCase
	)
	for i := range count {
		p, err := pruned(generate(rand.New(rand.NewPCG(first+i, 1))))
		require.NoError(t, err, "seed %d", first+i)
		programs = append(programs, p)
		if together > 1 {
			p, err = renamed(p, fmt.Sprintf("F%d", first+i))
			require.NoError(t, err)
		}
		c, err := p.inFolder(fmt.Sprintf("random/p%d", i/together), fmt.Sprintf("f%d", first+i))
		require.NoError(t, err)
		if together > 1 {
			c.files["types.go"] = "package p\n" + randomTypes
		}
		c.upgrade = upgradeOf(p)
		cases = append(cases, c)
	}
	verdicts, accepted, reduced := judgeAll(t, cases), 0, map[string]bool{}
	for i, c := range cases {
		switch v := verdicts[c]; v.kind {
		case "":
			accepted++
		case observed:
		default:
			t.Errorf("seed %d, %s: %s", first+uint64(i), v.kind, v.text)
			if !reduced[v.kind] { // one example of each kind
				reduced[v.kind] = true
				t.Logf("a small program that fails in the same way:\n%s", failing(t, v.kind).reduce(programs[i]))
			}
		}
	}
	t.Logf("%d of %d accepted", accepted, count)
	// A refusal is no error by itself, so a compiler that refuses everything would pass without this check.
	require.GreaterOrEqual(t, accepted, leastAccepted(t, count, share), "too many programs are refused")
}

// leastAccepted returns the given share of count, less four standard deviations for chance. In a small sample that would let one program
// suffice. The default seed always gives the same programs, so its allowance is at most a fifth.
func leastAccepted(t *testing.T, count uint64, share float64) int {
	mean := share * float64(count)
	allowance := 4 * math.Sqrt(mean*(1-share))
	if sample.Seed(t) == 1 {
		allowance = min(allowance, mean/5)
	}
	return max(1, int(math.Round(mean-allowance)))
}

// failing returns a reducer of programs that fail with a verdict of the given kind.
func failing(t *testing.T, kind string) *reducer {
	return newReducer(func(ps []program) []bool {
		var cases []*testCase
		for i, p := range ps {
			c, err := p.inFolder(fmt.Sprintf("small/p%d", i), "p")
			require.NoError(t, err)
			c.upgrade = upgradeOf(p)
			cases = append(cases, c)
		}
		verdicts, fails := judgeAll(t, cases), make([]bool, len(ps))
		for i, c := range cases {
			fails[i] = verdicts[c].kind == kind
		}
		return fails
	})
}
