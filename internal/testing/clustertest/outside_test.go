// This file runs the conformance cases for outside calls on the durable targets, which are killed during the calls.

package clustertest

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/beam"
	"github.com/stateful-entities/sfc/backends/native"
	"github.com/stateful-entities/sfc/backends/statefun"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/conformancetest"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func runOutsideCases(t *testing.T, target conformance.Target) {
	crashing := func(x conformance.Test) bool {
		name := strings.TrimPrefix(x.Name, "plain_go/cases/outside/")
		return name == "writes_come_back" || name == "data_and_contexts" || name == "tested_errors" || name == "pure_functions"
	}
	report := conformance.Run(t, target, conformancetest.Options(t, crashing, crashing))
	require.Equal(t, 4, report.Extended.Passed)
}

func TestOutsideCases(t *testing.T) {
	sample.Slow(t, "it links three servers")
	for name, b := range map[string]backends.Backend{"native": native.Backend{}, "statefun": statefun.Backend{}, "beam": beam.Backend{}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			runOutsideCases(t, conformancetest.NewProcess(t, b))
		})
	}
}

func TestOutsideCasesOnFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	for name, b := range map[string]backends.Backend{"statefun": statefun.Backend{}, "beam": beam.Backend{}} {
		t.Run(name, func(t *testing.T) {
			runOutsideCases(t, conformancetest.NewProcess(t, b).With(name+"-flink", "--workers=2"))
		})
	}
}
