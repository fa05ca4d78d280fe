// This file runs the conformance suite on the target.

package local_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/local"
	_ "github.com/stateful-entities/sfc/backends/local/server" // see conformancetest.NewProcess
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/conformancetest"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestConformance(t *testing.T) {
	sample.NotForRaces(t, "it sees nothing of the target's processes")
	target := conformancetest.NewProcess(t, local.Backend{})
	report := conformance.Run(t, target, conformancetest.Options(t, conformancetest.Usual, conformance.Quick))
	require.Zero(t, report.Core.Skipped, "the target promises all of the core set")

	t.Run("as generated clients send requests", func(t *testing.T) {
		streaming := target.With(target.Name())
		streaming.Stream = true
		core := func(x conformance.Test) bool { return x.Set == conformance.Core && conformance.Quick(x) }
		report := conformance.Run(t, streaming, conformancetest.Options(t, conformancetest.Essential, core))
		require.Zero(t, report.Core.Skipped, "the target promises all of the core set")
	})
}
