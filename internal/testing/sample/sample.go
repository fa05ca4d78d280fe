// Package sample decides which tests and cases a run of go test includes, and gives them their random numbers. A run depends on -short, -race and
// these environment variables, and not on chance or on what is installed:
//
//	SFC_SEED    the seed of all random choices; 1 by default
//	SFC_SLOW    if 1, the slow tests run too, each with a sample of its cases
//	SFC_ALL     if 1, the slow and the heavy tests run too, and all tests take all of their cases
//	SFC_WITH    the tools that tests may use besides Go, separated by commas:
//	            node, python, browser, nginx, delve, engines
//	SFC_UPDATE  if 1, tests rewrite their golden files
package sample

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
)

// Main runs the tests of a package that allocate much and keep little, and exits. Unless GOGC is set, it lets the heap grow to five times
// what is in use, which saves a fifth of the time.
func Main(m *testing.M) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400)
	}
	os.Exit(m.Run())
}

// seedLogged is set once a test of the package has logged the seed.
var seedLogged atomic.Bool

// Seed returns the seed of the run. It is logged by the first test of a package that asks for it, and by each that fails.
func Seed(t testing.TB) uint64 {
	t.Helper()
	seed := uint64(1)
	if s := os.Getenv("SFC_SEED"); s != "" {
		n, err := strconv.ParseUint(s, 10, 63) // the conformance suite takes an int64
		if err != nil || n == 0 {
			t.Fatalf("SFC_SEED is %q: want a number from 1 to 2^63-1", s)
		}
		seed = n
	}
	if !seedLogged.Swap(true) {
		t.Logf("SFC_SEED=%d", seed)
		return seed
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("SFC_SEED=%d", seed)
		}
	})
	return seed
}

// Rand returns a random source that depends only on the seed of the run and on stream.
func Rand(t testing.TB, stream uint64) *rand.Rand {
	t.Helper()
	return rand.New(rand.NewPCG(Seed(t), stream))
}

// All reports whether the environment variable SFC_ALL is set, which makes tests try all of their cases.
func All() bool { return isSet("SFC_ALL") }

// Update reports whether the environment variable SFC_UPDATE is set, which makes tests rewrite their golden files.
func Update() bool { return isSet("SFC_UPDATE") }

// isSet returns the value of a boolean environment variable. It panics if the variable has another value, which must not change a run unnoticed.
func isSet(variable string) bool {
	set, err := strconv.ParseBool(cmp.Or(os.Getenv(variable), "0"))
	if err != nil {
		panic(fmt.Sprintf("%s is %q: want 1 or 0", variable, os.Getenv(variable)))
	}
	return set
}

// Builds skips a test that builds programs if go test runs with -short.
func Builds(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("builds programs, which -short leaves out")
	}
}

// Heavy skips a test that keeps the machine busy for minutes, unless [All] returns true.
func Heavy(t testing.TB) {
	t.Helper()
	if !All() || testing.Short() {
		t.Skip("keeps both processors busy for minutes; SFC_ALL=1 runs it")
	}
}

// Slow skips a test for which the five minutes of go test have no room, unless SFC_SLOW is set or [All] returns true. why says what takes the time.
func Slow(t testing.TB, why string) {
	t.Helper()
	wanted := isSet("SFC_SLOW") || All()
	if !wanted || testing.Short() {
		t.Skip(why + "; SFC_SLOW=1 runs it")
	}
}

// SlowAndConcurrent is like [Slow], but the test also runs whenever the race detector is on. It is for code that runs concurrently in the
// test's own process; the detector sees nothing of a child process.
func SlowAndConcurrent(t testing.TB, why string) {
	t.Helper()
	if !race || testing.Short() {
		Slow(t, why)
	}
}

// NotForRaces skips a test under the race detector. why is the reason, for the log.
func NotForRaces(t testing.TB, why string) {
	t.Helper()
	if race {
		t.Skip("left out under the race detector: " + why)
	}
}

// A Tool is something besides Go that a test needs.
type Tool string

// The tools.
const (
	Node    Tool = "node"    // Node.js and npm
	Python  Tool = "python"  // python3 with the packages that scripts/python-tools installs
	Browser Tool = "browser" // Chromium
	Nginx   Tool = "nginx"
	Delve   Tool = "delve"   // the command dlv
	Engines Tool = "engines" // Java, the libraries that `sfc engines fetch` downloads, and Docker Compose
)

// Has reports whether the environment variable SFC_WITH names a tool. A test that uses it must fail if it is not installed.
func Has(t testing.TB, tool Tool) bool {
	t.Helper()
	named := strings.FieldsFunc(os.Getenv("SFC_WITH"), func(r rune) bool { return r == ',' || r == ' ' })
	for _, name := range named {
		if !slices.Contains([]Tool{Node, Python, Browser, Nginx, Delve, Engines}, Tool(name)) {
			t.Fatalf("SFC_WITH names %q: want node, python, browser, nginx, delve or engines", name)
		}
	}
	return slices.Contains(named, string(tool))
}

// With skips a test unless [Has] returns true for the tool.
func With(t testing.TB, tool Tool) {
	t.Helper()
	if !Has(t, tool) {
		t.Skipf("SFC_WITH=%s runs it", tool)
	}
}

// Of returns n elements of cases, which the seed chooses, in the same order as in cases. If [All] returns true, it returns all of them.
func Of[T any](t testing.TB, cases []T, n int) []T {
	t.Helper()
	if All() || n >= len(cases) {
		return cases
	}
	t.Logf("%d of %d cases are tried; SFC_ALL=1 takes all", n, len(cases))
	chosen := Rand(t, 0).Perm(len(cases))[:n]
	slices.Sort(chosen)
	var out []T
	for _, i := range chosen {
		out = append(out, cases[i])
	}
	return out
}

// Some returns the cases of a test: all if [All] returns true, and otherwise the fixed sample.
func Some[T any](fixed []T, others ...T) []T {
	if All() {
		return slices.Concat(fixed, others)
	}
	return fixed
}

// Run runs n tests, which the seed chooses, as subtests. If [All] returns true, it runs all of them.
func Run(t *testing.T, tests map[string]func(*testing.T), n int) {
	for _, name := range Of(t, slices.Sorted(maps.Keys(tests)), n) {
		t.Run(name, tests[name])
	}
}

// Effort returns the effort with which tests run the conformance suite, as in conformance.Options, and others repeat their work: 1 if [All] returns
// true, otherwise 0.25.
func Effort() float64 {
	if All() {
		return 1
	}
	return 0.25
}
