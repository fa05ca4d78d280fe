// Package sample lets slow tests try a random part of their cases in each run, and all cases if the environment variable
// SFC_ALL is set.
package sample

import (
	"maps"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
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

// Seed returns the number in the environment variable SFC_SEED, or a random one, and logs it.
func Seed(t testing.TB) uint64 {
	seed := rand.Uint64()
	if s := os.Getenv("SFC_SEED"); s != "" {
		n, err := strconv.ParseUint(s, 10, 64)
		if err != nil {
			t.Fatalf("SFC_SEED is %q, which is no number", s)
		}
		seed = n
	}
	t.Logf("SFC_SEED=%d", seed)
	return seed
}

// All reports whether the environment variable SFC_ALL is set, which makes tests try all of their cases.
func All() bool { return os.Getenv("SFC_ALL") != "" }

// Heavy skips a test that keeps the machine busy for minutes, unless [All] returns true.
func Heavy(t testing.TB) {
	t.Helper()
	if !All() {
		t.Skip("keeps both processors busy for minutes; SFC_ALL=1 runs it, as .ci/run does")
	}
}

// Slow skips a test for which the five minutes of go test have no room. why says what takes the time. Both stages of .ci/run still run the
// test: Slow does nothing if [All] returns true, or under the race detector.
func Slow(t testing.TB, why string) {
	t.Helper()
	if !All() && !race {
		t.Skip(why + "; SFC_ALL=1 runs it, as .ci/run does")
	}
}

// NotForRaces skips a test under the race detector. why is the reason, for the log.
func NotForRaces(t testing.TB, why string) {
	t.Helper()
	if race {
		t.Skip("left out under the race detector: " + why)
	}
}

// Of returns n random elements of cases, in the same order as in cases. If [All] returns true, it returns all of them.
func Of[T any](t testing.TB, cases []T, n int) []T {
	if All() || n >= len(cases) {
		return cases
	}
	rng := rand.New(rand.NewPCG(Seed(t), 0))
	t.Logf("%d of %d cases are tried; SFC_ALL=1 takes all", n, len(cases))
	chosen := rng.Perm(len(cases))[:n]
	slices.Sort(chosen)
	var out []T
	for _, i := range chosen {
		out = append(out, cases[i])
	}
	return out
}

// Run runs n random tests as subtests. If [All] returns true, it runs all of them.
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
