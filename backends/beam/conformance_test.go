// This file runs the conformance suite on the target.

package beam_test

import (
	"testing"

	"github.com/stateful-entities/sfc/backends/beam"
	_ "github.com/stateful-entities/sfc/backends/beam/pipeline" // see conformancetest.NewProcess
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/conformancetest"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// TestConformance uses several shards, so that transactions cross them.
func TestConformance(t *testing.T) {
	sample.NotForRaces(t, "it sees nothing of the target's processes")
	target := conformancetest.NewProcess(t, beam.Backend{})
	o := conformancetest.Options(t, conformancetest.Essential, conformance.Quick)
	o.Effort = min(o.Effort, 0.25) // a transaction over several shards takes ten times as long as one within a shard
	conformance.Run(t, target.With("beam", "--partitions=4"), o)
	o.Only = func(x conformance.Test) bool { return x.Name == "plain_go/bank" || x.Name == "plain_go/lifecycle" }
	conformance.Run(t, target.With("beam-groups", "--partitions=4", "--group-separator=a"), o) // some keys share a group, and others do not
}

// TestConformanceOnFlink runs a short list of tests on Kafka and on Apache Flink with two workers.
func TestConformanceOnFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	workers := "--workers=1" // a second worker would compete with the first for the CPUs
	if sample.All() {
		workers = "--workers=2"
	}
	target := conformancetest.NewProcess(t, beam.Backend{}).With("beam-flink", workers)
	conformancetest.RunOnCluster(t, target)
}

func TestConformanceOnShards(t *testing.T) {
	sample.NotForRaces(t, "it sees nothing of the target's processes")
	conformancetest.RunOnShards(t, conformancetest.NewProcess(t, beam.Backend{}))
}

func TestConformanceOnShardsAndFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	conformancetest.RunOnShards(t, conformancetest.NewProcess(t, beam.Backend{}).With("beam-flink", "--workers=1"))
}
