// This file tests the alerting rules.

package engines

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"gopkg.in/yaml.v3"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestAlertsUseDocumentedMetrics(t *testing.T) {
	reference, err := os.ReadFile("../../../docs/reference/metrics.md")
	require.NoError(t, err)
	for _, name := range regexp.MustCompile(`sfc_\w+`).FindAllString(alerts+clusterAlerts+topicAlerts, -1) {
		assert.True(t, strings.Contains(string(reference), "| `"+name+"` |"), name)
	}
}

// series are the metrics of one server, with a value for each minute of half an hour in the notation of promtool. Labels follow a name after a comma.
type series map[string]string

func (s series) with(changes series) series {
	s = maps.Clone(s)
	maps.Copy(s, changes)
	return s
}

const (
	alertJob    = "shop-1a2b3c4d"
	started     = "process_start_time_seconds"
	succeeded   = `sfc_requests_total,code="OK"`
	unavailable = `sfc_requests_total,code="Unavailable"`
	repeated    = `sfc_outside_attempts_total,package="bank",outcome="unknown"`
	snapshot    = "sfc_replica_snapshot_timestamp_seconds"
	leads       = "sfc_replica_leader"
	free        = "sfc_disk_free_bytes"
)

var (
	single = series{
		"up": "1x30", started: "0x30", succeeded: "0+600x30", unavailable: "0x30", `sfc_requests_total,code="Application"`: "0+100x30",
		`sfc_processes,state="failed"`: "0x30", `sfc_processes,state="waiting"`: "9x30", "sfc_processes_oldest_due_seconds": "1x30",
		repeated: "0x30", `sfc_outside_attempts_total,package="bank",outcome="ok"`: "0+9x30",
		"sfc_archive_lag_seconds": "0x30", "sfc_archive_gaps_total": "0x30", "sfc_archive_findings": "0x30", free: "9000000000-1000000x30",
	}
	standby = single.with(series{
		leads: "0x30", "sfc_replica_standbys": "1x30", snapshot: "-80000x30", "sfc_replica_topics_stalled": "0x30",
	})
	leader = standby.with(series{leads: "1x30", "sfc_replica_standbys": "2x30", "sfc_archive_lag_seconds": "1x30"})
)

func trio(changes series) []series { return []series{leader.with(changes), standby, standby} }

// replaced returns a server that is away for two minutes after the given one, and then fails some requests and outside calls.
func replaced(minute int, leadership string) series {
	around := func(before, after string) string { return fmt.Sprintf("%sx%d stale _ %sx30", before, minute, after) }
	return standby.with(series{
		"up": fmt.Sprintf("1x%d 0 0 1x30", minute), started: around("0", "300"), leads: leadership, "sfc_archive_lag_seconds": around("0", "130 0"),
		succeeded: around("0+600", "0+600"), unavailable: around("0", "0 300"), repeated: around("0", "0 2"),
	})
}

type alertCase struct {
	name    string
	servers []series
	fire    string // the alerts that fire at some time
}

var alertCases = []alertCase{
	{"single", []series{single}, ""},
	{"pair", []series{leader, standby.with(series{"sfc_replica_standbys": "0x30"})}, ""},
	{"trio", trio(nil), ""},
	{"idle", []series{leader.with(series{succeeded: "7x30", `sfc_requests_total,code="Application"`: "0x30", "sfc_archive_age_seconds": "9000+60x30"})}, ""},
	{"rollout", []series{replaced(2, "1x2 stale _ 0x4 1x30"), replaced(5, "0x3 1 1 stale _ 0x30"), replaced(8, "0x6 1 1 stale _ 0x30")}, ""},
	{"an old gap", trio(series{"sfc_archive_gaps_total": "1x30"}), ""},
	{"not scraped", nil, "NoServer"},
	{"all down", []series{{"up": "0x30"}}, "NoServer ServerDown"},
	{"one down", []series{leader, standby, {"up": "0x30"}}, "ServerDown"},
	{"crashes", trio(series{started: "0+60x30"}), "ServerRestarts"},
	{"unavailable", trio(series{unavailable: "0+200x30"}), "RequestsFail"},
	{"overloaded", trio(series{`sfc_requests_total,code="Overloaded"`: "0+200x30"}), "RequestsFail"},
	{"large state", trio(series{"sfc_large_state_bytes": "70000x30"}), "StateLarge"},
	{"failed process", trio(series{`sfc_processes,state="failed"`: "1x30"}), "ProcessFailed"},
	{"held", trio(series{"sfc_processes_oldest_due_seconds": "0+60x30"}), "ProcessOverdue"},
	{"large process", trio(series{"sfc_large_process_bytes": "600000x30"}), "ProcessLarge"},
	{"outside", trio(series{repeated: "0+1x30"}), "OutsideCallsFail"},
	{"no leader", trio(series{leads: "0x30"}), "NoLeader"},
	{"unfit standbys", trio(series{"sfc_replica_standbys": "0x30"}), "NoStandby"},
	{"snapshot", trio(series{snapshot: "-180000x30"}), "SnapshotOld"}, // the clock of promtool begins at 0
	{"stalled", trio(series{"sfc_replica_topics_stalled": "1x30"}), "TopicsStalled"},
	{"store down", trio(series{"sfc_archive_lag_seconds": "0+60x30"}), "ArchiveBehind"},
	{"spool full", trio(series{"sfc_archive_gaps_total": "0x9 1x20"}), "ArchiveGap"},
	{"listing fails", trio(series{"sfc_archive_failures_total": "0+1x30"}), "ArchiveFails"},
	{"pruning fails", trio(series{"sfc_archive_pruning_failed": "1x30"}), "ArchiveFails"},
	{"pruning has failed once", trio(series{"sfc_archive_pruning_failed": "0x5 1x25"}), ""},
	{"no archive", []series{{"up": "1x30"}}, "NoArchive"},
	{"finding", trio(series{"sfc_archive_findings": "1x30"}), "ArchiveFinding"},
	{"disk nearly full", trio(series{free: "500000000x30"}), "DiskFills"},
	{"disk fills", trio(series{free: "9000000000-100000000x30"}), "DiskFills"},
}

const shardUp, replicaUp = `sfc_mirror_shard_up,shard="1"`, `sfc_mirror_up,shard="1"`

var (
	asking    = series{"sfc_engine_up": "1x30", `sfc_mirror_shard_up,shard="0"`: "1x30", shardUp: "1x30"}
	mirroring = asking.with(series{replicaUp: "1x30"})
)

var clusterAlertCases = []alertCase{
	{"healthy", []series{asking, mirroring}, ""},
	{"one gateway is cut off", []series{asking.with(series{"sfc_engine_up": "0x30", shardUp: "0x30"}), mirroring}, ""},
	{"takeover", []series{asking.with(series{shardUp: "1x5 0 1x25"})}, ""},
	{"engine down", []series{asking.with(series{"sfc_engine_up": "0x30"})}, "EngineDown"},
	{"no replica", []series{asking.with(series{shardUp: "1x5 0x25"})}, "MirrorShardDown"},
	{"archived", []series{asking, {`sfc_archive_lag_seconds,shard="0"`: "0x30", `sfc_archive_lag_seconds,shard="1"`: "0x30"}}, ""},
	{"half archived", []series{asking, {`sfc_archive_lag_seconds,shard="0"`: "0x30"}}, "MirrorShardNotArchived"},
	{"one replica has a gap", []series{mirroring, mirroring.with(series{replicaUp: "0x30"})}, "MirrorDown"},
}

func topicIs(state string) series {
	return series{`sfc_topic_state,topic="t",state="` + state + `"`: "1x30"}
}

// topicAlertCases returns test cases for the alerts about topics. Apart from their topics, the
// servers in the cases have the series in healthy.
func topicAlertCases(healthy series) []alertCase {
	const lag, letters = `sfc_topic_lag_records,topic="t"`, `sfc_topic_dead_letters_total,topic="t"`
	consuming, held := healthy.with(topicIs("consuming")), healthy.with(topicIs("held"))
	return []alertCase{
		{"consumed", []series{consuming.with(series{lag: "5000x30", letters: "3x30"}), held}, ""},
		{"topic held", []series{held}, "TopicNotConsumed"},
		{"lane waits", []series{consuming, healthy.with(topicIs("failing"))}, "TopicNotConsumed"},
		{"lag grows", []series{consuming.with(series{lag: "0+600x30"})}, "TopicLagGrows"},
		{"dead letter", []series{consuming.with(series{letters: "0x9 1x20"})}, "DeadLetters"},
	}
}

func TestAlerts(t *testing.T) {
	sample.With(t, sample.Engines)
	testAlerts(t, Alerts(alertJob), append(topicAlertCases(single), alertCases...))
	testAlerts(t, ClusterAlerts(alertJob), append(topicAlertCases(asking), clusterAlertCases...))
}

func testAlerts(t *testing.T, rules string, cases []alertCase) {
	type object = map[string]any
	var tests []object
	fired := map[string]bool{}
	for _, c := range cases {
		input, want := []object{{"series": `up{job="other"}`, "values": "0x30"}}, []object{}
		for i, server := range c.servers {
			for metric, values := range server {
				name, labels, _ := strings.Cut(metric, ",")
				input = append(input, object{"series": fmt.Sprintf(`%s{job=%q,instance="%d",%s}`, name, alertJob, i, labels), "values": values})
			}
		}
		for _, name := range strings.Fields(c.fire) {
			want, fired[name] = append(want, object{"labels": `{alertname="Sfc` + name + `"}`, "value": 1}), true
		}
		tests = append(tests, object{"name": c.name, "interval": "1m", "input_series": input, "promql_expr_test": []object{
			{"expr": `max by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1h]))`, "eval_time": "30m", "exp_samples": want},
		}})
	}
	assert.Len(t, fired, strings.Count(rules, "- alert:"), "each alert needs a case")
	text, err := yaml.Marshal(object{"rule_files": []string{"alerts.yaml"}, "tests": tests})
	require.NoError(t, err)
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "tests.yaml"), text, 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "alerts.yaml"), []byte(rules), 0o600))
	for _, args := range []string{"check rules --lint-fatal alerts.yaml", "test rules tests.yaml"} {
		cmd := exec.CommandContext(t.Context(), "promtool", strings.Fields(args)...)
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
}
