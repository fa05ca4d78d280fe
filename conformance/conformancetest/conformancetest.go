// This file prepares a target for the suite, and chooses the tests for a run.

// Package conformancetest helps Go tests that run the conformance suite on a target.
package conformancetest

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/internal/project/module"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// NewProcess returns the target of a backend, and closes it when the test ends. It skips the test if go test runs with -short.
//
// The test should import the runtime that the target's programs link with. Then go test compiles it before the test's time limit begins,
// which takes minutes with an empty build cache. NewProcess looks at all source files of the module, so that Go's test cache also notices
// changes of packages that the test does not import.
func NewProcess(t testing.TB, b backends.Backend) *conformance.Process {
	sample.Builds(t)
	own, err := module.Find(".")
	require.NoError(t, err)
	module.Changed(module.Sources(own.Dir))
	target := conformance.NewProcess(b)
	t.Cleanup(func() { require.NoError(t, target.Close()) })
	return target
}

// long has the tests that take 5 to 90 seconds on some target. Most others take less than one.
var long = []string{
	"atomicity/limit", "bounds/all_at_once", "bounds/edges", "bounds/entities", "bounds/expired", "bounds/hostile_clients", "bounds/invocations",
	"bounds/place", "bounds/steps",
	"durability/backup", "durability/final_backup", "durability/kill", "durability/kill_again", "durability/order", "durability/sums", "processes/once",
	"strict/audits", "strict/list_append", "strict/phantoms", "strict/register_transactions",
}

// essential has a test of each promise, and the scripts that compare a target with plain Go.
var essential = []string{
	"plain_go/bank", "plain_go/cells", "plain_go/language", "plain_go/lifecycle", "plain_go/peers", "plain_go/tree", "plain_go/values",
	"atomicity/error", "atomicity/many_halfway", "strict/list_append", "strict/write_skew", "exactly_once/duplicates_at_once", "bounds/state",
	"lifecycle/one_creator", "reentrancy/callback", "deadlines/passed", "input/malformed_json", "queries/same_as_states", "durability/kill",
	"processes/kills", "webhooks/unsigned", "webhooks/redelivery", "topics/records",
}

// Essential reports whether a test is in a short, fixed list that covers every promise. The list includes a kill under load and a check of
// strict serializability.
func Essential(x conformance.Test) bool { return slices.Contains(essential, x.Name) }

// RunOnCluster runs a short list of tests on a target that starts a cluster, or all [Essential] ones if the variable SFC_ALL is set.
// The short list has only one of the scripts that compare a target with plain Go, because they send hundreds of requests one after another.
// The subtest "own clusters" has the tests that start a cluster, and "shared cluster" the others.
func RunOnCluster(t *testing.T, target conformance.Target) {
	t.Helper()
	short := func(x conformance.Test) bool {
		// Each of these tests would start another cluster.
		if strings.HasPrefix(x.Name, "webhooks/") || strings.HasPrefix(x.Name, "topics/") {
			return false
		}
		return Essential(x) && (x.Name == "plain_go/bank" || !strings.HasPrefix(x.Name, "plain_go/"))
	}
	runByCluster(t, target, Options(t, short, Essential))
}

func runByCluster(t *testing.T, target conformance.Target, o conformance.Options) {
	t.Helper()
	selected := o.Only
	// A test of durability or of another program starts its own cluster. It gets a separate run, because even an idle cluster keeps a processor busy.
	for _, name := range []string{"shared cluster", "own clusters"} {
		own := name == "own clusters"
		o.Only = func(x conformance.Test) bool {
			return selected(x) && (strings.HasPrefix(x.Name, "durability/") || slices.Contains(x.Able, conformance.CanPrograms)) == own
		}
		t.Run(name, func(t *testing.T) { conformance.Run(t, target, o) })
	}
}

// RunOnShards runs a few tests of the mirror on a target whose mirror has three shards. If the
// environment variable SFC_ALL is set, it also runs the [Essential] tests and the tests of queries.
func RunOnShards(t *testing.T, target *conformance.Process) {
	t.Helper()
	few := func(x conformance.Test) bool {
		return strings.HasPrefix(x.Name, "processes/spread_") || x.Name == "queries/same_as_states" || x.Name == "strict/phantoms"
	}
	all := func(x conformance.Test) bool {
		return few(x) || Essential(x) || x.Name == "processes/once" || strings.HasPrefix(x.Name, "queries/")
	}
	runByCluster(t, target.With(target.Name()+"-shards", "--mirror-shards=3"), Options(t, few, all))
}

// Usual reports whether a test is [Essential], or is [conformance.Quick] and takes no more than a few seconds on any target.
func Usual(x conformance.Test) bool {
	return Essential(x) || conformance.Quick(x) && !slices.Contains(long, x.Name)
}

// Options returns the options for a run of the suite with the seed in the environment variable SFC_SEED. They select the tests that usual
// selects, with a tenth of the normal effort. If the variable SFC_ALL is set, they select those that all selects, with the normal effort.
func Options(t testing.TB, usual, all func(conformance.Test) bool) conformance.Options {
	t.Helper()
	o := conformance.Options{Only: usual, Seed: int64(sample.Seed(t)), Effort: 0.1}
	if sample.All() {
		o.Only, o.Effort = all, 1
	}
	o.Seen = func(x conformance.Test, r conformance.Result) {
		if testing.Verbose() {
			t.Logf("%s %s in %.2fs", x.Name, r.Outcome, r.Took.Seconds())
		}
	}
	return o
}

// Some returns a function for [conformance.Options].Only. It lets the seed choose n tests of those that wanted selects, but none that takes
// long. If [sample.All] returns true, it selects all that wanted selects.
func Some(t testing.TB, n int, wanted func(conformance.Test) bool) func(conformance.Test) bool {
	var all, names []string
	for _, x := range conformance.Tests() {
		all = append(all, x.Name)
		if wanted(x) && (sample.All() || !slices.Contains(long, x.Name)) {
			names = append(names, x.Name)
		}
	}
	require.Subset(t, all, long)
	names = sample.Of(t, names, n)
	return func(x conformance.Test) bool { return slices.Contains(names, x.Name) }
}
