// This file defines the Prometheus metrics of requests.

package gateway

import (
	"net/http"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/ir"
)

// Recoveries describes the metric that counts the recoveries of an engine.
var Recoveries = prometheus.CounterOpts{Name: "sfc_engine_recoveries_total", Help: "Recoveries of the engine from its latest checkpoint."}

// metrics are the metrics of one handler. Each handler has its own registry, because a program may have several
// handlers.
type metrics struct {
	registry *prometheus.Registry
	requests *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
	inFlight prometheus.Gauge
}

// newMetrics returns the metrics of a handler. Their registry also contains metrics of the Go runtime and the process.
func newMetrics() *metrics {
	m := &metrics{
		registry: prometheus.NewRegistry(),
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "sfc_requests_total", Help: "Completed requests, by the labels method and code. The code is OK on success.",
		}, []string{"method", "code"}),
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "sfc_request_seconds", Help: "Request latency, by the label method.",
			Buckets: prometheus.ExponentialBuckets(100e-6, 2, 17), // 100 µs to 6.6 s
		}, []string{"method"}),
		inFlight: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "sfc_requests_in_flight", Help: "Requests that are waiting for their response.",
		}),
	}
	m.registry.MustRegister(m.requests, m.seconds, m.inFlight,
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return m
}

// describe adds a metric that names the program and the target.
func (m *metrics) describe(p *ir.Program, target string) {
	info := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "sfc_info", Help: "Always 1. The labels are program, version and target.",
		ConstLabels: prometheus.Labels{"program": p.ID, "version": strconv.Itoa(p.Version), "target": target},
	})
	info.Set(1)
	m.registry.MustRegister(info)
}

// begin records that a request has arrived. When the request has ended, the caller must call end with its error, or
// with nil. end returns when the request arrived, and how long it took.
func (m *metrics) begin(method string) (end func(*sfc.Error) (time.Time, time.Duration)) {
	started := time.Now()
	m.inFlight.Inc()
	return func(err *sfc.Error) (time.Time, time.Duration) {
		code := "OK"
		if err != nil {
			code = err.Code
		}
		m.inFlight.Dec()
		m.requests.WithLabelValues(method, code).Inc()
		took := time.Since(started)
		m.seconds.WithLabelValues(method).Observe(took.Seconds())
		return started, took
	}
}

// serve serves GET /metrics.
func (m *metrics) serve(w http.ResponseWriter, r *http.Request) {
	promhttp.HandlerFor(m.registry, promhttp.HandlerOpts{Registry: m.registry}).ServeHTTP(w, r)
}
