// This file prepares a target for the suite, and chooses the tests for a run.

// Package conformancetest helps Go tests that run the conformance suite on a target.
package conformancetest

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/internal/module"
	"github.com/stateful-entities/sfc/internal/sample"
)

// NewProcess returns the target of a backend, and closes it when the test ends.
//
// The target's programs link with packages that the test does not import. Go's test cache notices their changes only because NewProcess
// looks at all source files of the module. Importing them would add seconds to linking the test.
func NewProcess(t testing.TB, b backends.Backend) *conformance.Process {
	own, err := module.Find(".")
	require.NoError(t, err)
	module.Changed(module.Sources(own.Dir))
	target := conformance.NewProcess(b)
	t.Cleanup(func() { require.NoError(t, target.Close()) })
	return target
}

// long has the tests that take 5 to 90 seconds on some target. Most others take less than one.
var long = []string{
	"atomicity/limit", "bounds/all_at_once", "bounds/entities", "bounds/expired", "bounds/hostile_clients", "bounds/invocations",
	"durability/kill", "durability/kill_again", "durability/order", "processes/once",
	"strict/audits", "strict/list_append", "strict/phantoms", "strict/register_transactions",
}

// Some returns a function for [conformance.Options].Only. It selects n random tests of those that wanted selects, but none that takes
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
