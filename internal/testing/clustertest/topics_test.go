// This file consumes topics of the in-memory broker with the program in testdata/streams.

package clustertest

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// streams returns an executable of testdata/streams. edits are as for pay.
func (b builder) streams(target string, edits ...string) string {
	dir := b.editedSource("streams", edits...)
	b.requireSFC(dir)
	return b.compile(target, dir, ".")
}

func startBroker(t testing.TB) string {
	b, err := broker.Start(nil)
	require.NoError(t, err)
	t.Cleanup(b.Close)
	return b.Addresses()[0]
}

// An eventLoad writes events, and knows what must become of them.
type eventLoad struct {
	t       testing.TB
	kafka   *kafka.Client
	admin   sarama.ClusterAdmin
	produce func([]kafka.Record)
	rnd     *rand.Rand

	keys   string // the prefix of the keys of further events
	count  int
	seen   map[string][]int
	shared int
	// the expected beginning of each dead letter's reason, keyed by [identity]
	bad map[string]string
}

// newEventLoad creates the topics of testdata/streams.
func newEventLoad(t testing.TB, brokers string) *eventLoad {
	client, err := kafka.Connect(strings.Split(brokers, ","), kafka.Security{})
	require.NoError(t, err)
	admin, err := sarama.NewClusterAdmin(strings.Split(brokers, ","), nil)
	require.NoError(t, err)
	t.Cleanup(func() { _, _ = client.Close(), admin.Close() }) // the broker may have ended
	require.NoError(t, client.Create(3, "events"))
	require.NoError(t, client.Create(1, "raw", "jobs", "chores"))
	l := &eventLoad{t: t, kafka: client, admin: admin, rnd: sample.Rand(t, 0), keys: "a", seen: map[string][]int{}, bad: map[string]string{}}
	l.produce = func(records []kafka.Record) { require.NoError(t, client.Send(records...)) }
	return l
}

// event returns the record of a new event. reason is empty if the event must take effect; otherwise
// it says why the event must become a dead letter.
func (l *eventLoad) event(key, do, reason string) kafka.Record {
	l.count++
	r := kafka.Record{Topic: "events", Key: []byte(key), Value: fmt.Appendf(nil, `{"n":%d,"do":%q,"other":null}`, l.count, do)}
	r.Headers = []kafka.Header{{Name: "n", Value: []byte(strconv.Itoa(l.count))}}
	switch do {
	case "cut":
		r.Value = r.Value[:len(r.Value)-1]
	case "delete":
		r.Value = nil
	case "share":
		l.shared++
	}
	if reason == "" {
		l.seen[key] = append(l.seen[key], l.count)
	} else {
		l.bad[identity(r)] = reason
	}
	return r
}

// identity returns a text that only an event and its dead letter have in common. The header tells
// two tombstones of one key apart.
func identity(r kafka.Record) string {
	return fmt.Sprintf("%s %s %s", r.Headers[0].Value, r.Key, r.Value)
}

// send writes events for 200 keys. One in a hundred is bad.
func (l *eventLoad) send(count int) {
	kinds := [][2]string{
		{"fail", "Application: asked to fail"}, {"panic", "Panic: asked to panic"}, {"miss", "NotFound: Stream/missing"}, {"spin", "LimitExceeded"},
		{"cut", "InvalidArgument: OnEvent cannot receive"}, {"delete", "InvalidArgument: OnEvent cannot receive the record: it is a tombstone"},
		{"share", ""}, {"share", ""}, {"share", ""},
	}
	var records []kafka.Record
	for range count {
		var kind [2]string
		if i := l.rnd.IntN(600); i < len(kinds) {
			kind = kinds[i]
		}
		records = append(records, l.event(fmt.Sprint(l.keys, l.rnd.IntN(200)), kind[0], kind[1]))
	}
	l.produce(records)
}

type stream struct {
	Seen  []int
	Notes []string
}

// streams returns all entities.
func (n *node) streams(t require.TestingT) map[string]stream {
	found, err := n.client.Query(n.t.Context(), api.Selection{Type: "Stream", Limit: 1000})
	require.NoError(t, err)
	require.Empty(t, found.Code, found.Detail)
	all := map[string]stream{}
	for _, e := range found.Select[0].Entities {
		var s stream
		require.NoError(t, json.Unmarshal(e.State, &s))
		all[e.Key] = s
	}
	return all
}

// topic waits until isWanted accepts the server's description of a topic, and returns that
// description.
func (n *node) topic(name string, isWanted func(api.Topic) bool) (found api.Topic) {
	n.t.Helper()
	require.EventuallyWithT(n.t, func(t *assert.CollectT) {
		a, err := n.client.Get(n.t.Context(), "/topics")
		require.NoError(t, err)
		var list []api.Topic
		require.NoError(t, json.Unmarshal(a.Value, &list))
		found = list[slices.IndexFunc(list, func(x api.Topic) bool { return x.Name == name })]
		require.True(t, isWanted(found), "%s", a.Value)
	}, 15*time.Minute, 50*time.Millisecond)
	return found
}

func isIn(state string) func(api.Topic) bool {
	return func(x api.Topic) bool { return x.State == state }
}

func hasNoLag(x api.Topic) bool { return x.Lag != nil && *x.Lag == 0 }

// judge waits until all events are consumed. Each good event must have taken effect exactly once,
// in order with the other events of its key. Each bad event must be a dead letter.
func (l *eventLoad) judge(n *node) {
	l.t.Helper()
	name := n.topic("events", func(x api.Topic) bool { return x.Group != "" }).DeadLetterTopic
	var letters map[string]string
	require.EventuallyWithT(l.t, func(t *assert.CollectT) {
		count := 0
		for _, s := range n.streams(t) {
			count += len(s.Seen)
		}
		require.GreaterOrEqual(t, count, len(slices.Concat(slices.Collect(maps.Values(l.seen))...)))
		letters = l.deadLetters(t, name)
		require.GreaterOrEqual(t, len(letters), len(l.bad))
	}, 15*time.Minute, 500*time.Millisecond)
	got := map[string][]int{}
	all := n.streams(l.t)
	for key, s := range all {
		if s.Seen != nil {
			got[key] = s.Seen
		}
	}
	require.Equal(l.t, l.seen, got)
	require.Len(l.t, all["shared"].Notes, l.shared)
	require.Len(l.t, letters, len(l.bad))
	for record, reason := range l.bad {
		require.True(l.t, strings.HasPrefix(letters[record], reason), "%s has the reason %q", record, letters[record])
	}
}

// deadLetters returns the reasons in a dead-letter topic, by the identities of the records.
func (l *eventLoad) deadLetters(t require.TestingT, topic string) map[string]string {
	p := l.kafka.Foreign(topic, 0)
	defer func() { _ = p.Close() }()
	letters := map[string]string{}
	for b := (kafka.Batch{End: 1}); b.Next < b.End; {
		var err error
		b, err = p.Fetch(b.Next, time.Millisecond)
		require.NoError(t, err)
		for _, r := range b.Records {
			last := r.Headers[len(r.Headers)-1]
			require.Equal(t, "sfc-error", last.Name)
			letters[identity(r)] = string(last.Value)
		}
	}
	return letters
}

// awaitNotes waits until a stream has the given notes.
func (n *node) awaitNotes(key string, want ...string) {
	n.t.Helper()
	require.EventuallyWithT(n.t, func(t *assert.CollectT) { require.Equal(t, want, n.streams(t)[key].Notes) }, 3*time.Minute, 50*time.Millisecond)
}

func TestMetersConsumeReadings(t *testing.T) {
	b, brokers := newBuilder(t), startBroker(t)
	b.run(b.root, filepath.Join(b.dir, "sfc"), "test", "./examples/meters")
	client, err := kafka.Connect([]string{brokers}, kafka.Security{})
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	require.NoError(t, client.Create(2, "readings"))
	for _, watts := range []int{900, -1, 400} {
		require.NoError(t, client.Send(kafka.Record{Topic: "readings", Key: []byte("m1"), Value: fmt.Appendf(nil, `{"meter":"m1","watts":%d}`, watts)}))
	}
	n := startNode(t, b.compile("native", b.root, "./examples/meters"), "--data", t.TempDir(), "--kafka", brokers)
	n.awaitMetric(`sfc_topic_records_total{topic="readings"}`, 2)
	require.JSONEq(t, `{"ID":"m1","Readings":2,"Last":400,"Peak":900}`, n.ok(n.client.State(t.Context(), "Meter", "m1")))
	require.EqualValues(t, 1, n.metric(`sfc_topic_dead_letters_total{topic="readings"}`))
	require.NotContains(t, n.Said(), "has no effect")

	a, err := n.client.SendRecord(t.Context(), "readings", api.TopicRecord{Value: []byte("{}")})
	require.NoError(t, err)
	require.Equal(t, "PermissionDenied", a.Code)
}

// TestTopics tests every kind of record and of consuming function, on each target.
func TestTopics(t *testing.T) {
	sample.Slow(t, "it builds a program for three targets")
	b := newBuilder(t)
	for _, target := range sample.Some([]string{"statefun"}, "native", "beam") {
		t.Run(target, func(t *testing.T) {
			args := durable(t, target)
			if target == "native" {
				args = append(args, "--kafka="+startBroker(t))
			}
			n := startNode(t, b.streams(target), append(args, "--hold")...)
			t.Cleanup(n.explainFailure)
			l := newEventLoad(t, n.topic("events", isIn(api.TopicHeld)).Brokers)
			l.produce([]kafka.Record{{Topic: "raw", Value: []byte("too early")}, {Topic: "jobs", Value: []byte("bad")}, {Topic: "jobs", Value: []byte("job")}})
			l.send(2000)
			require.Empty(t, n.streams(t))
			n.ok(n.client.ResumeProcesses(t.Context()))
			l.judge(n)
			n.awaitNotes("job", "done")
			require.Equal(t, "asked to fail", n.processes("1 OnJob Panic").Processes[0].Detail)
			l.produce([]kafka.Record{{Topic: "jobs", Value: []byte("canceled")}})
			require.Equal(t, "gave up: context canceled", n.processes("1 OnJob Panic", "3 OnJob Panic").Processes[1].Detail)
			l.produce([]kafka.Record{{Topic: "chores", Value: []byte("chore")}})
			n.processes("1 OnJob Panic", "3 OnJob Panic", "4 OnChore Panic")

			n.topic("raw", hasNoLag)
			headers := []kafka.Header{{Name: "h", Value: []byte("1")}, {Name: "h"}}
			l.produce([]kafka.Record{{Topic: "raw", Key: []byte{0xff}, Value: []byte{0, 0xfe}, Headers: headers}, {Topic: "raw", Key: []byte{0xff}}})
			n.awaitNotes("raw", `sfc-topic:raw raw/0@1 "\xff"="\x00\xfe" false h:1 h: true`, `sfc-topic:raw raw/0@2 "\xff"="" true true`)

			l.produce([]kafka.Record{l.event("a1", "wait", ""), l.event("a1", "", "")})
			require.Contains(t, n.topic("events", isIn(api.TopicFailing)).Detail, "closed")
			n.awaitMetric(`sfc_topic_stalled_lanes{topic="events"}`, 1)
			n.call("NewStream", "open")
			l.judge(n)
			require.GreaterOrEqual(t, *n.topic("events", hasNoLag).DeadLetters, int64(len(l.bad)))

			for _, name := range []string{"OnEvent", "sfc.consume[OnEvent]"} {
				a, err := n.client.Call(t.Context(), request(name))
				require.NoError(t, err)
				require.Equal(t, "NotFound", a.Code)
			}
			a, err := n.client.Get(t.Context(), "/openapi.json")
			n.ok(a, err)
			require.NotRegexp(t, "OnEvent|Sfc(Lane|Topic)", string(a.Body))
		})
	}
}

// TestTopicsMove restores an outdated backup of native on beam, and then an outdated backup of beam
// on native.
func TestTopicsMove(t *testing.T) {
	sample.Slow(t, "it builds a program for two targets")
	b, brokers := newBuilder(t), startBroker(t)
	l, native := newEventLoad(t, brokers), b.streams("native")
	n := startNode(t, native, "--data", t.TempDir(), "--kafka="+brokers)
	for _, next := range [][]string{{b.streams("beam"), "--engine=remote"}, {native}} {
		l.send(1000)
		n.awaitMetric(`sfc_topic_records_total{topic="events"}`, 100)
		earlier := n.backup()
		n.ok(n.client.SetFinal(t.Context(), false))
		l.send(1000)
		l.judge(n)
		original := n

		n = startNode(t, next[0], append(next[1:], "--data", t.TempDir(), "--kafka="+brokers, "--restore", earlier)...)
		n.topic("events", isIn(api.TopicHeld))
		l.send(100)
		l.judge(original) // the copy has taken no partition
		require.NoError(t, original.Stop())
		n.ok(n.client.ResumeProcesses(t.Context()))
		l.judge(n)
	}
}

// A deployment without a feed has no processes, but a restore holds its topics.
func TestTopicsResumeWithoutAFeed(t *testing.T) {
	sample.Slow(t, "it builds a program for two targets")
	b := newBuilder(t)
	n := startNode(t, b.compile("native", b.root, "./examples/meters"), "--data", t.TempDir())
	n.topic("readings", isIn(api.TopicOff))
	n.call("NewMeter", "m")
	n = startNode(t, b.compile("statefun", b.root, "./examples/meters"), "--data", t.TempDir(), "--feed=false", "--restore", n.backup())
	n.topic("readings", isIn(api.TopicHeld))
	n.ok(n.client.ResumeProcesses(t.Context()))
	require.Contains(t, n.topic("readings", isIn(api.TopicFailing)).Detail, "does not exist")
}

// TestTopicIsRemoved removes all topics from a program, and adds them again.
func TestTopicIsRemoved(t *testing.T) {
	sample.Slow(t, "it builds three versions of a program")
	b, brokers := newBuilder(t), startBroker(t)
	l, args := newEventLoad(t, brokers), []string{"--data", t.TempDir(), "--kafka=" + brokers}
	n := startNode(t, b.streams("native"), args...)
	l.send(100)
	l.judge(n)
	require.NoError(t, n.Stop())

	dir := b.editedSource("streams")
	b.requireSFC(dir)
	require.NoError(t, os.Remove(filepath.Join(dir, "sfc.yaml")))
	n = startNode(t, b.compile("native", dir, "."), args...)
	require.NotEmpty(t, n.streams(t))
	require.NoError(t, n.Stop())

	l.send(100)
	b.flags = []string{"--allow-breaking-clients"}
	l.judge(startNode(t, b.streams("native"), args...))
}

// BenchmarkTopics compares the records that native consumes with the requests that it runs over
// HTTP, from 256 clients. Both call the same function.
func BenchmarkTopics(b *testing.B) {
	const count, keys = 200_000, 10_000
	brokers := startBroker(b)
	l, n := newEventLoad(b, brokers), startNode(b, newBuilder(b).streams("native"), "--data", b.TempDir(), "--kafka="+brokers, "--hold")
	for first := 0; first < count; first += 1000 {
		var records []kafka.Record
		for i := first; i < first+1000; i++ {
			records = append(records, l.event(strconv.Itoa(i%keys), "", ""))
		}
		l.produce(records)
	}
	var sent atomic.Int64
	var clients sync.WaitGroup
	stream, begin := n.client.Stream(), time.Now() // as the generated clients do
	for range 256 {
		clients.Go(func() {
			for i := sent.Add(1); i <= count; i = sent.Add(1) {
				a, err := stream.Call(b.Context(), request("Post", fmt.Sprint("h", i%keys), map[string]any{"N": i}))
				assert.True(b, err == nil && a.Code == "", "%v %s", err, a.Body)
			}
		})
	}
	clients.Wait()
	requests := count / time.Since(begin).Seconds()

	const metric = `sfc_topic_records_total{topic="events"}`
	n.ok(n.client.ResumeProcesses(b.Context()))
	n.awaitMetric(metric, 1)
	before, begin := n.metric(metric), time.Now()
	n.awaitMetric(metric, count)
	records := (count - before) / time.Since(begin).Seconds()
	b.ReportMetric(requests, "requests/s")
	b.ReportMetric(records, "records/s")
	b.ReportMetric(records/requests, "ratio")
}
