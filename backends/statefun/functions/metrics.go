// This file defines the metrics of the function server.

package functions

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
)

// Outcomes of a batch.
const (
	processed  = "ok"
	incomplete = "incomplete" // the runtime must register states, and send the batch again
	failed     = "error"
)

type metrics struct {
	batches                             *prometheus.CounterVec
	seconds                             prometheus.Histogram
	messages, deferred, waits, restarts prometheus.Counter
}

// newMetrics returns the metrics, and registers them unless r is nil.
func newMetrics(r prometheus.Registerer) *metrics {
	with := promauto.With(r)
	m := &metrics{
		batches: with.NewCounterVec(prometheus.CounterOpts{
			Name: "sfc_functions_batches_total", Help: "Batches of messages that the function server has received, by outcome.",
		}, []string{"outcome"}),
		seconds: with.NewHistogram(prometheus.HistogramOpts{
			Name: "sfc_functions_batch_seconds", Help: "Time that the function server takes for a batch.",
			Buckets: prometheus.ExponentialBuckets(0.0001, 4, 10),
		}),
		messages: with.NewCounter(prometheus.CounterOpts{
			Name: "sfc_functions_messages_total", Help: "Requests and messages that the function server has processed.",
		}),
		deferred: with.NewCounter(prometheus.CounterOpts{
			Name: "sfc_functions_deferred_total", Help: "Requests and messages that the function server has deferred to a later batch.",
		}),
		waits:    with.NewCounter(gatewaykafka.LockWaits),
		restarts: with.NewCounter(gatewaykafka.TransactionRestarts),
	}
	for _, outcome := range []string{processed, incomplete, failed} {
		m.batches.WithLabelValues(outcome)
	}
	return m
}

// batch counts a request of the runtime.
func (m *metrics) batch(outcome string, took time.Duration) {
	m.batches.WithLabelValues(outcome).Inc()
	m.seconds.Observe(took.Seconds())
}

// work counts what a successful batch has done.
func (m *metrics) work(b *batch) {
	m.messages.Add(float64(len(b.request.Invocations) - b.deferred))
	m.deferred.Add(float64(b.deferred))
	m.waits.Add(float64(b.waits))
	m.restarts.Add(float64(b.restarts))
}
