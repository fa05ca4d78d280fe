// This file runs the conformance suite on the target.

package native_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/native"
	_ "github.com/stateful-entities/sfc/backends/native/engine" // see conformancetest.NewProcess
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/conformancetest"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestConformance(t *testing.T) { conform(t) }

func TestConformanceOnWorkers(t *testing.T) {
	sample.Slow(t, "it runs the suite a second time")
	conform(t, "--force-workers", "--workers", "4")
}

func conform(t *testing.T, flags ...string) {
	sample.NotForRaces(t, "it sees nothing of the target's processes")
	// The test bounds/hostile_clients measures the server's memory, which these settings inflate.
	t.Setenv("GOGC", "")
	t.Setenv("GOMEMLIMIT", "")
	target := conformancetest.NewProcess(t, native.Backend{})
	paged := target.With(target.Name(), append(flags, "--page-size", "4")...) // so short that small lists and maps have several pages
	only := func(x conformance.Test) bool { return conformance.Quick(x) || x.Name == "bounds/hostile_clients" }
	o := conformancetest.Options(t, conformancetest.Usual, only)
	o.Effort = max(o.Effort, 0.25) // with fewer kills, a missing sync may go unnoticed
	report := conformance.Run(t, paged, o)
	require.Zero(t, report.Core.Skipped, "the target promises all of the core set")
}
