// This file defines the metrics of the mirror.

package mirror

import (
	"errors"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/stateful-entities/sfc/backends/process"
)

// Labeled returns the registerer for the metrics of one of n shards. It returns nil if r is nil.
func Labeled(r prometheus.Registerer, shard, n int) prometheus.Registerer {
	if r == nil || n <= 1 {
		return r
	}
	return prometheus.WrapRegistererWith(prometheus.Labels{"shard": strconv.Itoa(shard)}, r)
}

// Register registers the metrics of this gateway's replicas and, if there are several shards, a
// health metric for each shard. r may be nil.
func (m *Mirror) Register(r prometheus.Registerer) {
	if r == nil {
		return
	}
	for _, s := range m.shards {
		s.register(Labeled(r, s.number, m.o.Shards))
	}
	if m.o.Shards == 1 {
		return
	}
	for shard := range m.o.Shards {
		flags{Labeled(r, shard, m.o.Shards)}.gauge("sfc_mirror_shard_up", "1 if the shard has a live replica without a gap, on any gateway, and 0 if not. Only a mirror with several shards has this metric.", func() bool {
			if s := m.own(shard); s != nil && s.status().Problem == nil {
				return true
			}
			return !m.o.Control.Last().Of(shard).IsVacant()
		})
	}
}

// flags registers gauges that are 1 or 0.
type flags struct{ prometheus.Registerer }

func (r flags) gauge(name, help string, isSet func() bool) {
	promauto.With(r).NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 {
		if isSet() {
			return 1
		}
		return 0
	})
}

func (s *shard) register(r prometheus.Registerer) {
	flags{r}.gauge("sfc_mirror_up", "1 if the mirror follows the feed and has no gap, and 0 if not.", func() bool { return s.status().Problem == nil })
	flags{r}.gauge("sfc_processes_leader", "1 if this gateway is the leader, which schedules the processes, and 0 if not.", s.isLeader)
	with := promauto.With(r)
	with.NewGaugeFunc(prometheus.GaugeOpts{Name: "sfc_mirror_lag", Help: "Records in the feed that the mirror has not read yet."}, func() float64 {
		return float64(s.status().Lag)
	})
	with.NewCounterFunc(prometheus.CounterOpts{Name: "sfc_mirror_transactions_total", Help: "Transactions that the mirror has stored."}, func() float64 {
		return float64(s.status().Applied)
	})
	r.MustRegister(s.metrics)
	r.MustRegister(s.collector.Metrics()...)
}

func (s *shard) countProcesses(now time.Time) (process.Counts, error) {
	if r := s.current(); r != nil {
		return r.db.CountProcesses(now)
	}
	return process.Counts{}, errors.New("the mirror is not open")
}
