// This file tests that language cases share Kafka and Flink.

package conformance

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/beam"
	"github.com/stateful-entities/sfc/backends/native"
	"github.com/stateful-entities/sfc/backends/statefun"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestWhichArgumentsShareACluster(t *testing.T) {
	var none clusterSize
	for _, c := range []struct {
		backend backends.Backend
		args    string
		want    clusterSize
	}{
		{statefun.Backend{}, "--workers 2", clusterSize{2, 1}},
		{statefun.Backend{}, "--engine=spawn", clusterSize{1, 1}},
		{beam.Backend{}, "--workers=2 --brokers=3", clusterSize{2, 3}},
		{statefun.Backend{}, "", none},
		{statefun.Backend{}, "--engine=embedded --workers=2", none},
		{statefun.Backend{}, "--workers=2 --interval=1s", none},
		{statefun.Backend{}, "--workers=2 -interval=1s", none},
		{statefun.Backend{}, "--workers=many", none},
		{beam.Backend{}, "--engine=local", none}, // Kafka with Prism
		{native.Backend{}, "--workers=2", none},
	} {
		size, canShare := NewProcess(c.backend).With("test", strings.Fields(c.args)...).sizeToShare()
		assert.Equal(t, c.want != none, canShare, "%s %s", c.backend.Name(), c.args)
		if canShare {
			assert.Equal(t, c.want, size, "%s %s", c.backend.Name(), c.args)
		}
	}
}

func TestCasesShareAClusterOnFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	for _, backend := range []backends.Backend{statefun.Backend{}, beam.Backend{}} {
		t.Run(backend.Name(), func(t *testing.T) {
			target := NewProcess(backend).With(backend.Name(), "--workers=1")
			defer func() { require.NoError(t, target.Close()) }()
			run := func(cases ...string) *sharedCluster {
				isWanted := func(x Test) bool { return slices.Contains(cases, strings.TrimPrefix(x.Name, casePrefix)) }
				report := Run(t, target, Options{Only: isWanted})
				require.Equal(t, len(cases), report.Extended.Passed)
				require.Equal(t, cases, target.built.flink.cases)
				return target.built.flink
			}
			first := run("refs/equality", "refs/passed_around")
			// On the first cluster, the case would find its entities and its recorded responses.
			require.NotSame(t, first, run("refs/equality"))
		})
	}
}
