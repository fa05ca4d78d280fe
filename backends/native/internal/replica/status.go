// This file reports the state of a deployment, as one server sees it: to probes, to `sfc cluster status`, and as metrics.

package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/internal/base/progress"
)

var _ gateway.ClusterExecutor = (*node)(nil)

// CheckEngine implements [gateway.ClusterExecutor]: a leader has recently extended the log, and answers.
func (n *node) CheckEngine(context.Context) error {
	_, unreachable := n.probeLeader()
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.trouble != nil {
		return unavailable(n.trouble)
	}
	if err := cmp.Or(n.unfit(), n.route.why, unreachable); err != nil {
		return err
	}
	if time.Since(n.heard) > n.expiry() {
		return unavailable(errors.New("no record of the leader arrives"))
	}
	return nil
}

// Operate implements [gateway.ClusterExecutor].
func (n *node) Operate(ctx context.Context, o gateway.Operation, _ func(string)) (string, error) {
	if o.Name != "status" {
		return "", gateway.Errorf("Unimplemented", "the operation %q is for statefun and beam: native only has status, and upgrades when you replace its servers", o.Name)
	}
	problem := n.CheckEngine(ctx)
	if l, _ := n.leading(); l != nil && problem == nil { // a leader reads notices only when it appends
		soon, cancel := context.WithTimeout(ctx, n.expiry())
		defer cancel()
		_ = l.Confirm(soon) // otherwise it reports what it knows
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	var lines []string
	add := func(role string, m member, detail string) {
		if m.ID == n.self.ID {
			m.URL += " (this server)"
		}
		lines = append(lines, fmt.Sprintf("%-8s %s: program %s, %s", role, m.URL, m.Program, detail))
	}
	if n.route.why != errNoLeader {
		add("leader", n.term.Leader, fmt.Sprint("term ", n.term.Number))
	}
	standbys := slices.Collect(maps.Values(n.livePeers()))
	if n.leader == nil {
		standbys = append(standbys, n.notice())
	}
	slices.SortFunc(standbys, func(a, b notice) int { return strings.Compare(a.URL, b.URL) })
	for _, s := range standbys {
		detail := fmt.Sprintf("%d records behind", s.Lag)
		if s.Obstacle != "" {
			detail += ", cannot take over: " + s.Obstacle
		}
		add("standby", s.member, detail)
	}
	lines = append(lines, fmt.Sprintf("log      topic %s, read up to offset %d", n.topic("log"), n.next))
	if s := n.term.Snapshot; n.isSnapshotLost() {
		problem = cmp.Or(problem, errNoSnapshot)
	} else if s.Key != "" {
		lines = append(lines, fmt.Sprintf("snapshot %s at offset %d, written %s", progress.Bytes(s.Size), s.Offset, s.Time.UTC().Format(time.RFC3339)))
	}
	if problem = cmp.Or(problem, n.stalled, n.strangerError()); problem != nil {
		lines = append(lines, "problem  "+problem.Error())
	}
	return strings.Join(lines, "\n"), nil
}

func (n *node) register(r prometheus.Registerer) {
	if r == nil {
		return
	}
	gauge := func(name, help string, value func() int64) {
		r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() (x float64) {
			n.publish(func() { x = float64(value()) })
			return x
		}))
	}
	count := map[bool]int64{true: 1}
	gauge("sfc_replica_leader", "1 if this server is the leader, and 0 if it is a standby.", func() int64 { return count[n.leader != nil] })
	gauge("sfc_replica_term", "Number of the present term, which each failover and handover increases.", func() int64 { return int64(n.term.Number) })
	gauge("sfc_replica_lag_records", "Records of the replicated log that this server has not read.", func() int64 { return n.notice().Lag })
	gauge("sfc_replica_topics_stalled", "1 while the leader cannot read requests from Kafka, or publish to it.", func() int64 { return count[n.stalled != nil] })
	gauge("sfc_replica_standbys", "Other servers that can take over.", func() (sum int64) {
		for _, p := range n.livePeers() {
			sum += count[p.Obstacle == ""]
		}
		return sum
	})
	gauge("sfc_replica_snapshot_timestamp_seconds", "Time at which the newest snapshot was written, or at which the log began if there is no snapshot. It is 0 on a leader that has found the snapshot lost.", func() int64 {
		if n.isSnapshotLost() {
			return 0
		}
		return max(n.term.Snapshot.Time.Unix(), 0)
	})
}
