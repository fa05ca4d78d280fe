// This file defines the metrics of shards.

package pipeline

import (
	"context"
	"sync"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/backends/internal/cluster"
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
	metricLag.Update(ctx, w.lag(number))
}

// Status returns the response to a probe.
func (w *worker) Status() gatewaykafka.Status {
	return gatewaykafka.Status{
		Version: w.server, Worker: w.id, Commits: w.Commits.Load(), Memory: w.Memory.Load(), Waits: w.Waits.Load(), Restarts: w.Restarts.Load(),
		Messages: w.Messages.Load(),
	}
}

// register adds the worker's metrics to those that the program serves at /metrics. to may be nil.
func (w *worker) register(to prometheus.Registerer) {
	registerStatus(to, w.Status)
	promauto.With(to).NewGaugeFunc(gatewaykafka.Lag, func() (sum float64) {
		for i := range w.slots {
			sum += float64(w.lag(i))
		}
		return sum
	})
}

// registerStatus registers the metrics that a status contains.
func registerStatus(to prometheus.Registerer, status func() gatewaykafka.Status) {
	with := promauto.With(to)
	with.NewCounterFunc(prometheus.CounterOpts{Name: "sfc_engine_commits_total", Help: "Kafka transactions that shards have committed."},
		func() float64 { return float64(status().Commits) })
	with.NewCounterFunc(prometheus.CounterOpts{Name: "sfc_engine_messages_total", Help: "Messages that shards have sent to each other through Kafka."},
		func() float64 { return float64(status().Messages) })
	with.NewGaugeFunc(prometheus.GaugeOpts{Name: "sfc_engine_memory_bytes", Help: "Estimated size of the workers' caches."},
		func() float64 { return float64(status().Memory) })
	with.NewCounterFunc(gatewaykafka.LockWaits, func() float64 { return float64(status().Waits) })
	with.NewCounterFunc(gatewaykafka.TransactionRestarts, func() float64 { return float64(status().Restarts) })
}

// remoteMetrics registers the metrics of workers in other processes, and returns the options of a monitor that updates them.
func (a *app) remoteMetrics() cluster.MonitorOptions {
	var mu sync.Mutex
	var total gatewaykafka.Status
	var latest []gatewaykafka.Status // by shard
	registerStatus(a.Options.Metrics, func() gatewaykafka.Status {
		mu.Lock()
		defer mu.Unlock()
		return total
	})
	seen := func(all []gatewaykafka.Status) {
		mu.Lock()
		defer mu.Unlock()
		total, latest = sum(total, latest, all), all
	}
	// A shard has consumed all requests up to the latest probe that it has answered. This lag is measured right after each probe.
	lag := func() (lag int64, err error) {
		mu.Lock()
		answered := latest
		mu.Unlock()
		for shard, s := range answered {
			end, err := a.Client.End(a.names.Requests, shard)
			if err != nil {
				return 0, err
			}
			lag += end - s.Offset - 1
		}
		return lag, nil
	}
	return cluster.MonitorOptions{Seen: seen, Lag: lag, Metrics: a.Options.Metrics, Log: a.Options.Log}
}

// sum returns the total of all workers, given the previous total and the responses to the previous and the current probe. Counters keep
// what workers have counted that no longer exist.
func sum(total gatewaykafka.Status, before, now []gatewaykafka.Status) gatewaykafka.Status {
	old := byWorker(before)
	total.Memory = 0
	for id, s := range byWorker(now) {
		total.Memory += s.Memory
		total.Commits += s.Commits - old[id].Commits
		total.Messages += s.Messages - old[id].Messages
		total.Waits += s.Waits - old[id].Waits
		total.Restarts += s.Restarts - old[id].Restarts
	}
	return total
}

func byWorker(all []gatewaykafka.Status) map[string]gatewaykafka.Status {
	workers := map[string]gatewaykafka.Status{}
	for _, s := range all {
		workers[s.Worker] = s
	}
	return workers
}
