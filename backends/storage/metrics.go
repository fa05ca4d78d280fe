// This file defines the engine's Prometheus metrics.

package storage

import (
	"errors"
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/stateful-entities/sfc/backends/process"
)

// metrics are the metrics of one engine. They are updated even if nobody collects them.
type metrics struct {
	queue     prometheus.GaugeFunc
	group     prometheus.Histogram
	sync      prometheus.Histogram
	hits      prometheus.Counter
	misses    prometheus.Counter
	cached    prometheus.Gauge
	aborts    *prometheus.CounterVec
	executing prometheus.Counter
	working   prometheus.Counter
	parallel  prometheus.Counter
	conflicts prometheus.Counter
	dropped   prometheus.Counter
	processes *process.Metrics
	signals   []prometheus.Collector
	collect   prometheus.Registerer // nil if nobody collects them
}

func newMetrics(e *Engine) *metrics {
	return &metrics{
		queue: prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "sfc_engine_queue_requests", Help: "Requests that wait for the executor, a worker or an entity.",
		}, func() float64 { return float64(e.waiting()) }),
		group: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "sfc_engine_group_requests", Help: "Requests in each group commit.",
			Buckets: prometheus.ExponentialBuckets(1, 2, 13), // to 4096
		}),
		sync: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "sfc_engine_sync_seconds", Help: "Time to write and sync a group commit.",
			Buckets: prometheus.ExponentialBuckets(25e-6, 2, 18), // 25 µs to 3.3 s
		}),
		hits: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "sfc_engine_cache_hits_total", Help: "Entity lookups that the cache has served.",
		}),
		misses: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "sfc_engine_cache_misses_total", Help: "Entity lookups that went to the database.",
		}),
		cached: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "sfc_engine_cache_bytes", Help: "Estimated size of the cached entities.",
		}),
		aborts: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "sfc_engine_aborts_total", Help: "Requests that were rolled back, by the label code.",
		}, []string{"code"}),
		executing: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "sfc_engine_executor_seconds_total", Help: "Time in which the executor has run or committed requests.",
		}),
		working: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "sfc_engine_worker_seconds_total", Help: "Time in which workers have run requests, summed over the workers.",
		}),
		parallel: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "sfc_engine_parallel_runs_total", Help: "Runs of requests and of turns of processes on workers.",
		}),
		conflicts: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "sfc_engine_conflicts_total", Help: "Runs on workers that were discarded and repeated.",
		}),
		dropped: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "sfc_engine_dropped_responses_total", Help: "Responses that the option history has deleted before the horizon.",
		}),
		processes: process.NewMetrics(e.CountProcesses, e.options.Clock, e.options.Outside),
		signals:   e.collector.Metrics(),
		collect:   e.options.Metrics,
	}
}

func (m *metrics) all() []prometheus.Collector {
	return append([]prometheus.Collector{m.queue, m.group, m.sync, m.hits, m.misses, m.cached, m.aborts, m.executing, m.working, m.parallel, m.conflicts, m.dropped, m.processes}, m.signals...)
}

// register registers the metrics with Options.Metrics, if that is set. It returns an error if another engine is already
// registered there.
func (m *metrics) register() error {
	if m.collect == nil {
		return nil
	}
	for i, c := range m.all() {
		if err := m.collect.Register(c); err != nil {
			for _, c := range m.all()[:i] {
				m.collect.Unregister(c)
			}
			if again := (prometheus.AlreadyRegisteredError{}); errors.As(err, &again) {
				return errors.New("metrics: another engine is registered there: give each its own labels (prometheus.WrapRegistererWith)")
			}
			return fmt.Errorf("metrics: %w", err)
		}
	}
	return nil
}

func (m *metrics) unregister() {
	if m.collect == nil {
		return
	}
	for _, c := range m.all() {
		m.collect.Unregister(c)
	}
}
