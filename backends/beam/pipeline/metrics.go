// This file defines the metrics of shards.

package pipeline

import (
	"context"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/prometheus/client_golang/prometheus"
)

// Metrics in Beam's own system, which the web interface of the runner shows.
var (
	metricCommits = beam.NewCounter("sfc", "commits")
	metricMemory  = beam.NewGauge("sfc", "memory")
	metricLag     = beam.NewDistribution("sfc", "lag")
)

// report updates the metrics in Beam's own system: the lag of the shard with the given number, and the commits and
// memory of this process.
func (w *worker) report(ctx context.Context, number int) {
	commits := w.Commits.Load()
	metricCommits.Inc(ctx, commits-w.reported.Swap(commits))
	metricMemory.Set(ctx, w.Memory.Load())
	metricLag.Update(ctx, w.slots[number].lag.Load())
}

// register adds the worker's commits, memory and lag to the metrics that the program serves at /metrics.
func (w *worker) register(to prometheus.Registerer) {
	to.MustRegister(
		prometheus.NewCounterFunc(prometheus.CounterOpts{Name: "sfc_engine_commits_total", Help: "Kafka transactions that shards have committed."},
			func() float64 { return float64(w.Commits.Load()) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "sfc_engine_memory_bytes", Help: "Estimated size of the entities and recorded responses in memory."},
			func() float64 { return float64(w.Memory.Load()) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "sfc_engine_lag", Help: "Requests and messages that shards have not consumed yet."},
			func() (sum float64) {
				for i := range w.slots {
					sum += float64(w.slots[i].lag.Load())
				}
				return sum
			}),
	)
}
