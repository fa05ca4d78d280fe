// This file lets the servers and brokers of a replicated program on the target native fail under load.

package clustertest

import (
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// A trio is three replicated servers under load.
type trio struct {
	*listLoad
	t     *testing.T
	kafka *engines.Spawned
	dir   string
	exe   string // the latest
	flags []string
	nodes []*node
}

func spawnBrokers(t *testing.T, count int) *engines.Spawned {
	kafka, err := engines.SpawnBrokers(t.Context(), count, t.TempDir(), io.Discard, slog.New(slog.NewTextHandler(t.Output(), nil)))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, kafka.Close()) })
	return kafka
}

func startTrio(t *testing.T, kafka *engines.Spawned, exe string, kinds []string, flags ...string) *trio {
	r := &trio{t: t, kafka: kafka, dir: t.TempDir(), flags: flags}
	addresses, err := engines.FreePorts(3)
	require.NoError(t, err)
	for i, address := range addresses {
		n := &node{t: t, client: &api.Client{Endpoint: func() string { return "http://" + address }}}
		r.nodes = append(r.nodes, n)
		t.Cleanup(func() {
			_ = n.Kill() // it may be frozen, or have ended
			if text, _ := os.ReadFile(r.data(i) + ".log"); t.Failed() {
				t.Logf("the log of %s ends with:\n%s", address, text[max(0, len(text)-6000):])
			}
		})
		r.launch(i, exe)
	}
	r.listLoad = startLists(t, r.nodes, kinds)
	r.advances(time.Second, r.nodes...)
	return r
}

func (r *trio) data(i int) string { return filepath.Join(r.dir, strconv.Itoa(i)) }

func (r *trio) args(i int) []string {
	own := []string{"--replicate", "--kafka=" + r.kafka.Kafka, "--deployment=" + filepath.Base(r.t.Name()), "--snapshot-after=1", webhookSecrets, "--data=" + r.data(i)}
	return append(own, r.flags...)
}

// groupOf returns the group id of a server within [inOwnNetwork]. No process has such an id.
func groupOf(i int) string { return strconv.Itoa(1<<23 + i) }

// launch starts a server with an executable.
func (r *trio) launch(i int, exe string) {
	n, args := r.nodes[i], []string{"-c", `exec "$@" 2>>"$0"`, r.data(i) + ".log"}
	if os.Getenv(outerNetwork) != "" {
		args = append(args, "setpriv", "--regid", groupOf(i), "--clear-groups", "--pdeathsig", "KILL")
	}
	args = append(args, exe, "--listen="+n.client.Endpoint()[len("http://"):])
	r.exe, n.Server = exe, child.NewServer("sh", append(args, r.args(i)...)...)
	require.NoError(r.t, n.Restart(r.t.Context()))
}

// roles waits until exactly one server leads.
func (r *trio) roles() (leader *node, standbys []*node) {
	require.Eventually(r.t, func() bool {
		standbys = nil
		for _, n := range r.nodes {
			if n.metric("sfc_replica_leader") == 1 {
				leader = n
			} else {
				standbys = append(standbys, n)
			}
		}
		return len(standbys) == 2
	}, time.Minute, 50*time.Millisecond)
	return leader, standbys
}

// survive causes a fault, and waits until all servers serve again.
func (r *trio) survive(name string, fault func()) {
	r.longestPause()
	fault()
	r.advances(time.Second, r.nodes...)
	r.t.Logf("%s: the longest pause was %.2fs", name, r.longestPause().Seconds())
}

func (r *trio) killLeader() {
	leader, standbys := r.roles()
	require.NoError(r.t, leader.Kill())
	r.advances(0, standbys...)
	require.NoError(r.t, leader.Restart(r.t.Context()))
}

func (r *trio) freezeLeader() {
	leader, standbys := r.roles()
	require.NoError(r.t, leader.Signal(syscall.SIGSTOP))
	r.advances(time.Second, standbys...)
	r.advances(2*time.Second, standbys...) // the requests that wait for the leader are then later than writes of its successor
	require.NoError(r.t, leader.Signal(syscall.SIGCONT))
}

func (r *trio) cutOffLeader() {
	leader, standbys := r.roles()
	defer cutOffGroups(r.t, r.kafka, groupOf(slices.Index(r.nodes, leader)))()
	require.Eventually(r.t, func() bool {
		return slices.ContainsFunc(standbys, func(n *node) bool { return n.metric("sfc_replica_leader") == 1 })
	}, 3*time.Minute, 100*time.Millisecond)
	r.advances(3*time.Second, standbys...)
}

func (r *trio) freezeBroker(name string) {
	pid := r.kafka.Node(name).PID()
	require.NoError(r.t, syscall.Kill(pid, syscall.SIGSTOP))
	defer func() { require.NoError(r.t, syscall.Kill(pid, syscall.SIGCONT)) }()
	r.advances(time.Second, r.nodes...)
}

// upgrade replaces the servers one by one, the leader first, with a version that has an index of List.Size.
func (r *trio) upgrade(exe string) {
	leader, standbys := r.roles()
	before := r.failed.Load()
	for _, n := range append([]*node{leader}, standbys...) {
		require.NoError(r.t, n.Terminate())
		r.launch(slices.Index(r.nodes, n), exe)
		r.advances(time.Second, r.nodes...)
	}
	assert.Equal(r.t, before, r.failed.Load(), "failed calls of generated clients")
	found, err := leader.client.Query(r.t.Context(), api.Selection{Type: "List", Where: "Size >= 0", Order: "Size", Limit: lists})
	leader.ok(found.Answer, err)
	assert.Len(r.t, found.Select[0].Entities, lists)
}

func (r *trio) loseFolders() {
	for i, n := range r.nodes {
		require.NoError(r.t, n.Kill())
		require.NoError(r.t, os.RemoveAll(r.data(i)))
	}
	for _, n := range r.nodes {
		require.NoError(r.t, n.Restart(r.t.Context()))
	}
}

// judgeAll checks the history and the processes of the shop, stops the servers, and compares their databases.
func (r *trio) judgeAll(s *shop) {
	s.stop()
	for _, a := range r.anomalies(r.nodes[0]) {
		r.t.Error(a)
	}
	s.judge()
	// A leader writes when it stops, so a fourth server leads while the three catch up.
	last := startNode(r.t, r.exe, r.args(len(r.nodes))...)
	for _, n := range r.nodes {
		require.NoError(r.t, n.Terminate())
	}
	last.awaitMetric("sfc_replica_leader", 1)
	last.call("NewTill", "last")
	for _, n := range r.nodes { // a server has caught up when it listens
		require.NoError(r.t, n.Restart(r.t.Context()))
		require.NoError(r.t, n.Terminate())
	}
	want := r.contents(0)
	for i := 1; i < len(r.nodes); i++ {
		got := r.contents(i)
		for key, value := range want {
			other, has := got[key]
			require.True(r.t, has && other == value, "key %q of server %d is %q, want %q", key, i, other, value)
		}
		require.Equal(r.t, len(want), len(got), "keys of server %d", i)
	}
	r.t.Logf("the databases have the same %d keys", len(want))
}

type quiet struct{ pebble.Logger }

func (quiet) Infof(string, ...any) {}

// contents returns the database of a stopped server, without the keys that are not replicated.
func (r *trio) contents(i int) map[string]string {
	db, err := pebble.Open(filepath.Join(r.data(i), storage.Folder), &pebble.Options{ReadOnly: true, Logger: quiet{pebble.DefaultLogger}})
	require.NoError(r.t, err)
	it, err := db.NewIter(nil)
	require.NoError(r.t, err)
	all := map[string]string{}
	for it.First(); it.Valid(); it.Next() {
		if key := string(it.Key()); !slices.Contains([]string{"mposition", "mterm", "merased"}, key) {
			all[key] = string(it.Value())
		}
	}
	require.NoError(r.t, it.Close())
	require.NoError(r.t, db.Close())
	return all
}

func TestReplicatedFailover(t *testing.T) {
	sample.With(t, sample.Engines)
	b, edit := newBuilder(t), withLists("")
	b.config = "webhooks: {example.com/pay: {/webhooks/now: {function: Receive, scheme: stripe}, /webhooks/later: {function: ReceiveLater, scheme: stripe}}}"
	text, err := os.ReadFile("testdata/called/webhooks.go")
	require.NoError(t, err)
	_, hooks, _ := strings.Cut(string(text), "package called")
	exe := b.pay("native", edit[0], edit[1]+hooks)
	r := startTrio(t, spawnBrokers(t, 1), exe, allKinds)
	s := openShop(t, 400*time.Millisecond, r.nodes...)
	_, standbys := r.roles()
	testWebhooks(standbys[0], func() { r.survive("a killed leader", r.killLeader) })
	r.judgeAll(s)
}

func TestReplicatedFaults(t *testing.T) {
	sample.With(t, sample.Engines)
	if !inOwnNetwork(t) {
		return
	}
	b := newBuilder(t)
	old, indexed := b.pay("native", withLists("")...), b.pay("native", withLists("//sfc:index")...)
	r := startTrio(t, spawnBrokers(t, 3), old, allKinds)
	s := openShop(t, 400*time.Millisecond, r.nodes...)
	r.survive("a killed leader", r.killLeader)
	r.survive("a frozen leader", r.freezeLeader)
	r.survive("a leader that is cut off", r.cutOffLeader)
	r.survive("a rolling upgrade", func() { r.upgrade(indexed) })
	for i := range 3 { // one of them leads the log
		name := fmt.Sprint("kafka-", i+1)
		r.survive("frozen "+name, func() { r.freezeBroker(name) })
		r.advances(10*time.Second, r.nodes...) // the broker catches up
	}
	r.survive("the loss of all folders", r.loseFolders)
	r.judgeAll(s)
}

// TestReplicatedReleaseContinues replaces the servers of a release one by one. It needs the history of the repository.
func TestReplicatedReleaseContinues(t *testing.T) {
	sample.With(t, sample.Engines)
	for _, commit := range []string{"fab77b21", "971087c0"} {
		t.Run(commit, func(t *testing.T) {
			today := newBuilder(t)
			release := today.released(commit)
			old := release.pay("native", withLists("")...)
			today.flags = []string{"--previous", filepath.Join(release.dir, "pay-native")}
			indexed := today.pay("native", withLists("//sfc:index")...)
			r := startTrio(t, spawnBrokers(t, 3), old, allKinds)
			s := openShop(t, 400*time.Millisecond, r.nodes...)
			r.survive("a rolling upgrade", func() { r.upgrade(indexed) })
			r.survive("a killed leader", r.killLeader)
			r.judgeAll(s)
		})
	}
}
