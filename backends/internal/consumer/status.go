// This file tells operators how a topic is doing: in the log, in metrics and in GET /topics.

package consumer

import (
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"

	"github.com/stateful-entities/sfc/internal/http/api"
)

// A status is what a server knows of a topic. It is safe for concurrent use.
type status struct {
	log                  *slog.Logger
	tick                 time.Duration
	failures, rejections rate.Sometimes // limit how often these are logged

	records, deadLetters atomic.Int64 // since the server has started
	stalled              atomic.Int64 // the number of lanes that wait to try again

	mu        sync.Mutex
	stopped   string
	failure   error // the latest one
	failedAt  time.Time
	lag, kept *int64 // kept counts the records in the dead-letter topic
}

func newStatus(log *slog.Logger, tick time.Duration) *status {
	return &status{log: log, tick: tick, failures: rate.Sometimes{Interval: 2 * tick}, rejections: rate.Sometimes{Interval: 2 * tick}}
}

// fail notes a failure after which the server tries again.
func (s *status) fail(err error) {
	s.failures.Do(func() {
		s.log.Warn("a topic is not being consumed in full, and the server will try again", "error", err)
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failure, s.failedAt = err, time.Now()
}

// setStopped notes why the topic is stopped. The empty text means that it is not.
func (s *status) setStopped(why string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if why != "" && why != s.stopped {
		s.log.Error("a topic is stopped", "reason", why)
	}
	s.stopped = why
}

func (s *status) setCounts(lag, kept *int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lag, s.kept = lag, kept
}

// forget clears the lag and the count of kept dead letters, because they are no longer updated.
func (s *status) forget() { s.setCounts(nil, nil) }

// countStalled notes that a lane has begun to wait for a retry, or has stopped waiting.
func (s *status) countStalled(begun bool) {
	if begun {
		s.stalled.Add(1)
	} else {
		s.stalled.Add(-1)
	}
}

// noteDeadLetters notes dead letters that were written to the given topic.
func (s *status) noteDeadLetters(letters []deadLetter, topic string) {
	total := s.deadLetters.Add(int64(len(letters)))
	s.rejections.Do(func() {
		d := letters[0]
		s.log.Warn("a record is a dead letter", "partition", d.Partition, "offset", d.Offset, "error", d.reason, "in", topic, "total", total)
	})
}

// describe sets the state and the counts of a topic that is not held.
func (s *status) describe(d *api.Topic) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d.Lag, d.DeadLetters = s.lag, s.kept
	isRecent := time.Since(s.failedAt) < 2*s.tick
	switch {
	case s.stopped != "":
		d.State, d.Detail = api.TopicStopped, s.stopped
	case s.failure != nil && (isRecent || s.stalled.Load() > 0 || s.lag == nil):
		d.State, d.Detail = api.TopicFailing, s.failure.Error()
	default:
		d.State, d.Detail = api.TopicConsuming, ""
	}
}

// gauge and counter return the description of a metric with the label topic and the given labels.
func gauge(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, append([]string{"topic"}, labels...), nil)
}

var counter = gauge

var (
	stateMetric   = gauge("sfc_topic_state", "Always 1. The labels are topic and state, which is consuming, failing, stopped or held.", "state")
	lagMetric     = gauge("sfc_topic_lag_records", "Records of a topic after the offsets that its consumer group has committed.")
	recordsMetric = counter("sfc_topic_records_total", "Records of a topic that have taken effect through this server.")
	deadMetric    = counter("sfc_topic_dead_letters_total", "Dead letters of a topic that this server has written.")
	stalledMetric = gauge("sfc_topic_stalled_lanes", "Lanes of a topic that wait to try a record again.")
)

// metrics collects the metrics of a consumer.
type metrics struct{ c *consumer }

// Describe implements [prometheus.Collector].
func (metrics) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{stateMetric, lagMetric, recordsMetric, deadMetric, stalledMetric} {
		to <- d
	}
}

// Collect implements [prometheus.Collector].
func (m metrics) Collect(to chan<- prometheus.Metric) {
	for _, t := range m.c.topics {
		d := api.Topic{Name: t.Name}
		m.c.Describe(&d)
		to <- prometheus.MustNewConstMetric(stateMetric, prometheus.GaugeValue, 1, t.Name, d.State)
		to <- prometheus.MustNewConstMetric(recordsMetric, prometheus.CounterValue, float64(t.status.records.Load()), t.Name)
		to <- prometheus.MustNewConstMetric(deadMetric, prometheus.CounterValue, float64(t.status.deadLetters.Load()), t.Name)
		to <- prometheus.MustNewConstMetric(stalledMetric, prometheus.GaugeValue, float64(t.status.stalled.Load()), t.Name)
		if d.Lag != nil {
			to <- prometheus.MustNewConstMetric(lagMetric, prometheus.GaugeValue, float64(*d.Lag), t.Name)
		}
	}
}
