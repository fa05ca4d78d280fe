// This file runs the conformance suite on the target.

package statefun_test

import (
	"testing"

	"github.com/stateful-entities/sfc/backends/statefun"
	_ "github.com/stateful-entities/sfc/backends/statefun/server" // see conformancetest.NewProcess
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/conformancetest"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestConformance(t *testing.T) {
	sample.NotForRaces(t, "it sees nothing of the target's processes")
	target := conformancetest.NewProcess(t, statefun.Backend{})
	conformance.Run(t, target, conformancetest.Options(t, conformancetest.Essential, conformance.Quick))
}

// TestConformanceOnFlink runs a short list of tests on Kafka and on Apache Flink with two workers.
func TestConformanceOnFlink(t *testing.T) {
	needEngines(t)
	workers := "--workers=1" // a second worker would compete with the first for the CPUs
	if sample.All() {
		workers = "--workers=2"
	}
	target := conformancetest.NewProcess(t, statefun.Backend{}).With("statefun-flink", workers)
	conformancetest.RunOnCluster(t, target)
}

func TestConformanceOnShards(t *testing.T) {
	sample.NotForRaces(t, "it sees nothing of the target's processes")
	conformancetest.RunOnShards(t, conformancetest.NewProcess(t, statefun.Backend{}))
}

func TestConformanceOnShardsAndFlink(t *testing.T) {
	needEngines(t)
	conformancetest.RunOnShards(t, conformancetest.NewProcess(t, statefun.Backend{}).With("statefun-flink", "--workers=1"))
}
