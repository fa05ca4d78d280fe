// This file runs the conformance suite on a server that is built with the race detector.

package native_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/native"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/conformancetest"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// TestServerHasNoRaces runs the suite twice. In the first run, short requests run on the executor,
// as they do by default. In the second run, all requests run on workers.
func TestServerHasNoRaces(t *testing.T) {
	sample.Heavy(t)
	sample.DetectRacesInPrograms(t)
	target := conformancetest.NewProcess(t, native.Backend{})
	o := conformancetest.Options(t, conformance.Quick, conformance.Quick)
	o.Effort = 0.25 // the detector makes the server about ten times slower
	for _, flags := range [][]string{{}, {"--force-workers"}} {
		flags = append(flags, "--workers", "4", "--page-size", "4")
		report := conformance.Run(t, target.With(target.Name(), flags...), o)
		require.Zero(t, report.Core.Skipped, "the target promises all of the core set")
	}
}
