// This file defines the metrics of processes.

package process

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/stateful-entities/sfc/runner/execution"
)

// Counts are the numbers of processes at some time.
type Counts struct {
	Waiting int       // for a time that has not come, or for a signal
	Due     int       // for a turn, or for the outcome of a call outside
	Failed  int       // for an operator
	Oldest  time.Time // when the first of those that are due became so; zero if there is none
}

// Add counts the process p at the time now.
func (c *Counts) Add(p *Process, now time.Time) {
	switch {
	case p.Failure != nil:
		c.Failed++
	case p.IsOutside() && p.Due.After(now): // Due is when it gives up
		c.Due++
	case p.Due.After(now) || p.Untimed && !p.IsOutside():
		c.Waiting++
	default:
		if c.Due++; c.Oldest.IsZero() || p.Due.Before(c.Oldest) {
			c.Oldest = p.Due
		}
	}
}

// The outcomes of an attempt of a call outside.
const (
	succeeded = "ok"
	declared  = "error"   // it has returned a final error
	repeated  = "unknown" // it has no outcome, and is made again
	unusable  = "failed"  // its values cannot cross the border, so the process fails
)

// Metrics is a [prometheus.Collector] for the processes of a store.
type Metrics struct {
	count    func(now time.Time) (Counts, error)
	clock    func() time.Time
	attempts *prometheus.CounterVec
	states   *prometheus.GaugeVec
	oldest   prometheus.Gauge
	large    *prometheus.GaugeVec

	mu     sync.Mutex
	counts Counts
	valid  time.Time // until when counts is used
}

// NewMetrics returns the metrics of a store. count counts its processes. If it fails, the gauges are left out.
func NewMetrics(count func(now time.Time) (Counts, error), clock func() time.Time, packages []execution.Outside) *Metrics {
	m := &Metrics{count: count, clock: clock, attempts: prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "sfc_outside_attempts_total", Help: "Attempts of outside calls, by the labels package and outcome. The outcome is ok, error (the function has returned a final error), unknown (the attempt has no outcome, so the call may be repeated) or failed (an argument or result cannot be passed, so the process fails).",
	}, []string{"package", "outcome"})}
	m.states = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "sfc_processes", Help: "Processes, by the label state: waiting (for a time or a signal), due (for a step, or for the outcome of an outside call) or failed.",
	}, []string{"state"})
	m.oldest = prometheus.NewGauge(prometheus.GaugeOpts{Name: "sfc_processes_oldest_due_seconds", Help: "Time for which the oldest due process has been due; 0 if none is."})
	m.large = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "sfc_large_process_bytes", Help: "Size of the variables of a process that is half-way to its limit, by the labels process, function and variable (the largest).",
	}, []string{"process", "function", "variable"})
	for _, p := range packages {
		for _, outcome := range []string{succeeded, declared, repeated, unusable} {
			m.attempts.WithLabelValues(p.Package, outcome)
		}
	}
	return m
}

// Describe implements [prometheus.Collector].
func (m *Metrics) Describe(to chan<- *prometheus.Desc) {
	m.states.Describe(to)
	m.oldest.Describe(to)
	m.attempts.Describe(to)
	m.large.Describe(to)
}

// Collect implements [prometheus.Collector]. Counting reads all processes, so a slow count is used for fifty times as long as it has taken.
func (m *Metrics) Collect(to chan<- prometheus.Metric) {
	m.attempts.Collect(to)
	m.large.Collect(to)
	m.mu.Lock()
	defer m.mu.Unlock()
	if begin := time.Now(); begin.After(m.valid) {
		var err error
		if m.counts, err = m.count(m.clock()); err != nil {
			return
		}
		if took := time.Since(begin); took > 100*time.Millisecond {
			m.valid = begin.Add(50 * took)
		}
	}
	c, age := m.counts, time.Duration(0)
	if !c.Oldest.IsZero() {
		age = max(0, m.clock().Sub(c.Oldest))
	}
	for state, n := range map[string]int{"waiting": c.Waiting, "due": c.Due, "failed": c.Failed} {
		m.states.WithLabelValues(state).Set(float64(n))
	}
	m.oldest.Set(age.Seconds())
	m.states.Collect(to)
	m.oldest.Collect(to)
}

// attempted counts an attempt. m may be nil.
func (m *Metrics) attempted(pkg, outcome string) {
	if m != nil {
		m.attempts.WithLabelValues(pkg, outcome).Inc()
	}
}
