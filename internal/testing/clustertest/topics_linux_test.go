// This file tests that servers consume topics of real Kafka, written by Kafka's Java producer,
// while faults occur.

package clustertest

import (
	"bufio"
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// produceWithJava makes the load write through testdata/Produce.java. Each transaction is preceded
// by an aborted transaction with the same records.
func (l *eventLoad) produceWithJava(brokers string) {
	libraries, err := engines.Libraries("kafka")
	require.NoError(l.t, err)
	cmd := engines.Java("256m", libraries, "testdata/Produce.java", brokers)
	said := &child.Tail{}
	cmd.Stderr = said
	input, err := cmd.StdinPipe()
	require.NoError(l.t, err)
	output, err := cmd.StdoutPipe()
	require.NoError(l.t, err)
	require.NoError(l.t, cmd.Start())
	l.t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	answers := bufio.NewScanner(output)
	l.produce = func(records []kafka.Record) {
		for _, end := range []string{"abort", "commit"} {
			for _, r := range records {
				_, err := fmt.Fprintf(input, "%s\t%s\t%s\t%s\n", r.Topic, r.Headers[0].Value, r.Key, r.Value)
				require.NoError(l.t, err)
			}
			_, err := fmt.Fprintln(input, end)
			require.NoError(l.t, err)
			require.True(l.t, answers.Scan(), "the producer has ended: %s", said)
		}
	}
}

const consumedMetric = `sfc_topic_records_total{topic="events"}`

// busyAmong sends count events, and returns the first of the servers that is seen to consume a
// further record.
func (l *eventLoad) busyAmong(count int, servers ...*node) *node {
	before := map[*node]float64{}
	for _, n := range servers {
		before[n] = max(0, n.metric(consumedMetric))
	}
	l.send(count)
	i := -1
	require.Eventually(l.t, func() bool {
		i = slices.IndexFunc(servers, func(n *node) bool { return n.metric(consumedMetric) > before[n] })
		return i >= 0
	}, 10*time.Minute, 5*time.Millisecond)
	return servers[i]
}

// survive sends 20 000 events, while servers are killed and frozen, and partitions are added.
func (l *eventLoad) survive(servers ...*node) {
	const round = 2500
	last := l.count + 20_000
	others := func(n *node) []*node {
		return slices.DeleteFunc(slices.Clone(servers), func(x *node) bool { return x == n })
	}
	for range 2 {
		killed := l.busyAmong(round, servers...)
		require.NoError(l.t, killed.Kill())
		if len(servers) > 1 {
			l.busyAmong(round/5, others(killed)...)
		} else {
			l.send(round / 5)
		}
		require.NoError(l.t, killed.Restart(l.t.Context()))
	}

	frozen := l.busyAmong(round, servers...)
	require.NoError(l.t, frozen.Signal(syscall.SIGSTOP))
	l.send(round)
	if len(servers) > 1 {
		l.judge(others(frozen)[0])
	} else {
		time.Sleep(15 * time.Second) // until its session in the consumer group has expired
	}
	require.NoError(l.t, frozen.Signal(syscall.SIGCONT))
	l.busyAmong(round, servers...)

	require.NoError(l.t, l.admin.CreatePartitions("events", 6, nil, false))
	time.Sleep(2 * time.Second) // until the producer has noticed the new partitions
	// Use new keys: the earlier keys would move to other partitions, and lose their order.
	l.keys = "b"
	l.send(last - l.count)
	l.judge(servers[0])
	require.NotZero(l.t, len(l.bad))
	servers[0].topic("events", func(x api.Topic) bool { return hasNoLag(x) && x.State == api.TopicConsuming })
	for p := range 6 {
		end, err := l.kafka.End("events", p)
		require.NoError(l.t, err)
		require.NotZero(l.t, end, "partition %d is not used", p)
	}
}

func javaLoad(t *testing.T, brokers string) *eventLoad {
	l := newEventLoad(t, brokers)
	l.produceWithJava(brokers)
	return l
}

// TestTopicFaultsOnNative runs one server, and then three replicated ones, on three brokers.
func TestTopicFaultsOnNative(t *testing.T) {
	sample.With(t, sample.Engines)
	b := newBuilder(t)
	exe := b.streams("native")
	t.Run("alone", func(t *testing.T) {
		brokers, a := spawnBrokers(t, 3).Kafka, folderArchive(t, b, exe)
		l, n := javaLoad(t, brokers), startNode(t, exe, "--data", t.TempDir(), "--kafka="+brokers, a.flag())
		t.Cleanup(n.explainFailure)
		a.awaitBase()
		l.busyAmong(1000, n)
		earlier := time.Now()
		l.survive(n)
		n.awaitArchived()
		require.NoError(t, n.Stop())

		data := "--data=" + t.TempDir()
		a.succeeds("restore", data, "--at="+earlier.UTC().Format(time.RFC3339Nano))
		n = startNode(t, exe, data, "--kafka="+brokers)
		n.topic("events", isIn(api.TopicHeld))
		require.NotContains(t, n.streams(t), "b1")
		n.ok(n.client.ResumeProcesses(t.Context()))
		l.judge(n)
	})
	t.Run("replicated", func(t *testing.T) {
		cluster := spawnBrokers(t, 3)
		brokers := cluster.Kafka
		l := javaLoad(t, brokers)
		var servers []*node
		for range 3 {
			n := startNode(t, exe, "--data", t.TempDir(), "--kafka="+brokers, "--replicate")
			t.Cleanup(n.explainFailure)
			servers = append(servers, n)
		}
		l.survive(servers...)

		// One of these brokers is the group's coordinator.
		for _, name := range []string{"kafka-1", "kafka-2", "kafka-3"} {
			pid := cluster.Node(name).PID()
			l.busyAmong(2000, servers...)
			require.NoError(t, syscall.Kill(pid, syscall.SIGSTOP))
			time.Sleep(20 * time.Second) // until the other brokers have replaced it
			require.NoError(t, syscall.Kill(pid, syscall.SIGCONT))
			l.judge(servers[0])
		}
	})
}

// earlierBackup consumes events on native, and returns a backup that was taken before the second
// half of the events.
func (l *eventLoad) earlierBackup(native, brokers string) string {
	n := startNode(l.t, native, "--data", l.t.TempDir(), "--kafka="+brokers)
	l.send(300)
	l.judge(n)
	earlier := n.backup()
	n.ok(n.client.SetFinal(l.t.Context(), false))
	l.send(300)
	l.judge(n)
	require.NoError(l.t, n.Stop())
	return earlier
}

// TestTopicFaultsOnFlink runs three gateways, two workers and three brokers. The deployment starts
// from a backup that has seen fewer records than Kafka's committed offsets say.
func TestTopicFaultsOnFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	b := newBuilder(t)
	for _, target := range []string{"statefun", "beam"} {
		t.Run(target, func(t *testing.T) {
			b.t = t
			exe, d := b.streams(target), newCluster(t, target, 3)
			l, start, functions := javaLoad(t, d.cluster.Kafka), d.onCluster(), sample.Address(t)
			if target == "statefun" {
				start(exe, "--role=functions", "--functions="+functions)
			}
			earlier := l.earlierBackup(b.streams("native"), d.cluster.Kafka)
			manager := start(exe, append(d.managerArgs("http://"+functions), "--restore", earlier)...)
			gateways := []*node{start(exe, "--role=gateway", "--data", t.TempDir()), start(exe, "--role=gateway", "--data", t.TempDir())}
			require.NoError(t, d.await(manager.URL(), "/readyz?engine", "ready\n"))
			gateways[0].topic("events", isIn(api.TopicHeld))
			manager.ok(manager.client.ResumeProcesses(t.Context()))
			l.judge(manager)
			l.survive(gateways...)

			l.busyAmong(1000, append(gateways, manager)...)
			d.kill("taskmanager-1")()
			l.judge(manager)
		})
	}
}
