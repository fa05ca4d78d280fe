// This file tests the consumer on the in-memory broker, with an engine that fails at random.

package consumer

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/internal/lane"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

type event struct {
	Key string
	N   int
	Do  string // fail, wait, heavy, or flaky, which fails at random
	Pad string
	Raw json.RawMessage `json:",omitempty"`
}

// frame has the arguments of the consumer.
type frame struct {
	runner.Frame
	lane, from, to string
	values         []event
}

func (f *frame) Args() []any    { return []any{&f.lane, &f.from, &f.to, &f.values} }
func (f *frame) Results() []any { return nil }

func (f *frame) Enc(*runner.Enc) {}

// An engine is a fake executor, which imitates the code that package lanes generates.
type engine struct {
	execution.Executor
	mu     sync.Mutex
	rnd    *rand.Rand
	faults int // percentage of the requests that fail
	isOpen bool
	late   []*frame // requests that have timed out, and may still commit
	data
}

type data struct {
	positions map[string]string
	seen      map[string][]int
}

func (d data) clone() data {
	c := data{maps.Clone(d.positions), map[string][]int{}}
	for key, list := range d.seen {
		c.seen[key] = slices.Clone(list)
	}
	return c
}

// locked calls f while no request runs.
func (e *engine) locked(f func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	f()
}

func (e *engine) State(_ context.Context, _ *runner.EntityType, key string) (json.RawMessage, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.positions[key] == "" {
		return nil, execution.Errorf("NotFound", "no lane")
	}
	return json.Marshal(map[string]string{"Position": e.positions[key]})
}

func (e *engine) Call(_ context.Context, r execution.Request) execution.Response {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.late) > 0 && e.rnd.IntN(10) == 0 {
		_, _ = e.run(e.late[0])
		e.late = e.late[1:]
	}
	f := r.Frame.(*frame)
	if e.rnd.IntN(100) < e.faults {
		code := []string{"Unavailable", "Overloaded", "NotFound", "InvalidArgument"}[e.rnd.IntN(4)]
		if code == "Unavailable" {
			e.late = append(e.late, f)
		}
		return execution.Response{Err: execution.Errorf(code, "the engine has failed")}
	}
	position, fail := e.run(f)
	result, _ := json.Marshal(position)
	return execution.Response{Result: result, Err: fail}
}

func (e *engine) run(f *frame) (string, *sfc.Error) {
	if e.positions[f.lane] != f.from {
		return e.positions[f.lane], nil
	}
	for i, v := range f.values {
		fails := v.Do == "fail" || v.Do == "flaky" && e.rnd.IntN(2) == 0
		waits := v.Do == "wait" && !e.isOpen
		switch {
		case v.Do == "heavy" && i > 2:
			return "", execution.Errorf("LimitExceeded", "too many steps")
		case (fails || waits) && len(f.values) > 1:
			return "", execution.Errorf("Application", "a batch has failed at its record %d", i)
		case fails:
			return "", execution.Errorf("Application", "asked to fail %s", v.Pad)
		case waits:
			return "", execution.Errorf("Unavailable", "closed")
		}
	}
	e.positions[f.lane] = f.to
	for _, v := range f.values {
		e.seen[v.Key] = append(e.seen[v.Key], v.N)
	}
	return f.to, nil
}

// A site is a broker with the topic t, and an engine.
type site struct {
	t       *testing.T
	broker  *broker.Broker // nil if the test uses a real broker
	brokers []string
	kafka   *kafka.Client
	admin   sarama.ClusterAdmin
	engine  *engine
	latest  bool
	sent    []event
}

func newSite(t *testing.T, partitions int) *site {
	t.Parallel()
	b, err := broker.Start(nil)
	require.NoError(t, err)
	t.Cleanup(b.Close)
	s := siteAt(t, b.Addresses(), partitions)
	s.broker = b
	return s
}

func siteAt(t *testing.T, brokers []string, partitions int) *site {
	var err error
	s := &site{t: t, brokers: brokers, engine: &engine{rnd: sample.Rand(t, 0), data: data{map[string]string{}, map[string][]int{}}}}
	s.kafka, err = kafka.Connect(s.brokers, kafka.Security{})
	require.NoError(t, err)
	s.admin, err = sarama.NewClusterAdmin(s.brokers, nil)
	require.NoError(t, err)
	t.Cleanup(func() { _, _ = s.kafka.Close(), s.admin.Close() })
	require.NoError(t, s.kafka.Create(partitions, "t"))
	return s
}

type server struct {
	*consumer
	t    *testing.T
	held atomic.Bool
	stop func()
}

// start starts a server. Servers with different prefixes are in different consumer groups, so each
// believes that it owns all partitions.
func (s *site) start(prefix string) *server {
	fn := &runner.Func{Name: "consume", Consumer: true, Params: []string{"lane", "from", "to", "values"}, New: func() runner.Frame { return &frame{} }}
	program := &runner.Program{Funcs: []*runner.Func{fn}, Types: []*runner.EntityType{{Name: "SfcLane", New: func() any { return new(struct{}) }}}}
	topics, err := lane.Topics(program, []*ir.Topic{{Name: "t", Function: "On", Consumer: fn.Name, Latest: s.latest}}, s.engine, runner.DefaultLimits())
	require.NoError(s.t, err)
	x := &server{t: s.t}
	held := func() string { return map[bool]string{true: "held"}[x.held.Load()] }
	x.consumer = New(Options{
		Server: lane.Server{Topics: topics, Held: held, Log: slog.New(slog.DiscardHandler), Metrics: prometheus.NewRegistry()},
		Prefix: prefix, Tick: 200 * time.Millisecond, Alone: true,
		Connect: func() (*kafka.Client, error) { return kafka.Connect(s.brokers, kafka.Security{}) },
	}).(*consumer)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { x.Run(ctx) })
	x.stop = func() { cancel(); running.Wait() }
	s.t.Cleanup(x.stop)
	return x
}

func eventually(t *testing.T, f func(*assert.CollectT)) {
	t.Helper()
	require.EventuallyWithT(t, f, 2*time.Minute, 20*time.Millisecond)
}

// await waits for a state, and returns the reason for it.
func (x *server) await(state string) string {
	x.t.Helper()
	d := api.Topic{Name: "t"}
	eventually(x.t, func(t *assert.CollectT) {
		x.Describe(&d)
		require.Equal(t, state, d.State, d.Detail)
	})
	return d.Detail
}

// send assigns numbers to the events, and writes them to the topic.
func (s *site) send(events ...event) {
	var records []kafka.Record
	for _, e := range events {
		e.N = len(s.sent)
		s.sent = append(s.sent, e)
		value, _ := json.Marshal(e)
		if e.Do == "cut" {
			value = value[:len(value)-1]
		}
		records = append(records, kafka.Record{Topic: "t", Key: []byte(e.Key), Value: value, Headers: []kafka.Header{{Name: "n", Value: []byte(strconv.Itoa(e.N))}}})
	}
	require.NoError(s.t, s.kafka.Send(records...))
}

// awaitOffsets waits until the stored positions of a group's servers are at the end.
func (s *site) awaitOffsets(prefix string) {
	s.t.Helper()
	eventually(s.t, func(t *assert.CollectT) {
		_, _, err := s.kafka.Describe("t")
		require.NoError(t, err)
		lag, committed, err := s.kafka.GroupLag(prefix+".t", "t")
		require.NoError(t, err)
		require.True(t, committed)
		require.Zero(t, lag)
	})
}

// letters returns the dead letters of the servers with the given prefixes, by their numbers.
func (s *site) letters(prefixes ...string) map[int]kafka.Record {
	letters := map[int]kafka.Record{}
	for _, prefix := range prefixes {
		p := s.kafka.Foreign(prefix+".-dead-letters.t", 0)
		for b := (kafka.Batch{End: 1}); b.Next < b.End; {
			var err error
			b, err = p.Fetch(b.Next, time.Millisecond)
			require.NoError(s.t, err)
			for _, r := range b.Records {
				n, _ := strconv.Atoi(string(r.Headers[0].Value))
				letters[n] = r
			}
		}
		require.NoError(s.t, p.Close())
	}
	return letters
}

func (s *site) awaitSeen(key string, want ...int) {
	s.t.Helper()
	eventually(s.t, func(t *assert.CollectT) {
		s.engine.mu.Lock()
		defer s.engine.mu.Unlock()
		require.Equal(t, want, s.engine.seen[key])
	})
}

// Each record either takes effect once and in order, or is a dead letter, and never both. Two
// servers compete for all lanes, as a frozen one does with its successor.
func TestRandomFaults(t *testing.T) {
	s, rnd := newSite(t, 3), sample.Rand(t, 1)
	s.engine.faults = 10
	servers := []*server{s.start("a"), s.start("b")}
	for range 6 {
		var events []event
		for range 400 {
			e := event{Key: strconv.Itoa(rnd.IntN(60))}
			if i := rnd.IntN(40); i < 4 {
				e.Do = []string{"fail", "flaky", "heavy", "cut"}[i]
			}
			events = append(events, e)
		}
		s.send(events...)
		if rnd.IntN(2) == 0 {
			s.broker.Elect()
		}
		i := rnd.IntN(2)
		done := servers[i].topics[0].status.records.Load()
		for end := time.Now().Add(time.Second); servers[i].topics[0].status.records.Load() == done && time.Now().Before(end); {
			time.Sleep(time.Millisecond)
		}
		servers[i].stop()
		servers[i] = s.start(servers[i].Prefix)
	}
	s.awaitOffsets("a")
	s.awaitOffsets("b")
	letters, want := s.letters("a", "b"), map[string][]int{}
	for _, e := range s.sent {
		_, isDead := letters[e.N]
		if e.Do != "flaky" {
			require.Equal(t, e.Do == "fail" || e.Do == "cut", isDead, "%+v", e)
		}
		if !isDead {
			want[e.Key] = append(want[e.Key], e.N)
		}
	}
	s.engine.locked(func() { require.Equal(t, want, s.engine.seen) })
}

// A lane that waits for a retry holds up no other lane, however many records it has, and it keeps
// only a few of them in its queue.
func TestWaitingLane(t *testing.T) {
	s := newSite(t, 1)
	require.NotEqual(t, laneOf([]byte("a")), laneOf([]byte("b")))
	s.send(event{Key: "a", Do: "wait"})
	want := []int{0}
	for i := range 100 {
		s.send(event{Key: "a", Pad: strings.Repeat("x", 50_000)})
		want = append(want, 1+i)
	}
	s.send(event{Key: "b"})
	x := s.start("a")
	x.stop()
	topic := x.topics[0]
	client, err := x.Connect()
	require.NoError(t, err)
	defer func() { _ = client.Close() }()
	x.client.Store(client)
	v, err := topic.check(t.Context())
	require.NoError(t, err)
	p := newPartition(topic, v, 0, func(int, int64) {})
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { assert.NoError(t, p.run(ctx)) })
	defer running.Wait()
	defer cancel()

	s.awaitSeen("b", 101)
	queued, _ := p.peek(&p.queues[laneOf([]byte("a"))], 1000)
	require.LessOrEqual(t, len(queued), 10)
	require.Contains(t, x.await(api.TopicFailing), "offset 0 will be tried again: Unavailable: closed")
	s.engine.locked(func() { s.engine.isOpen = true })
	s.awaitSeen("a", want...)
	require.Zero(t, topic.status.stalled.Load())
}

func TestDeadLetter(t *testing.T) {
	s := newSite(t, 1)
	long := strings.Repeat("\x01", 5000)
	s.send(event{Key: "a", Do: "fail"}, event{Key: "a", Do: "fail", Pad: long}, event{Key: "a", Pad: strings.Repeat("x", 2<<20)}, event{Key: "a"})
	s.start("a")
	s.awaitSeen("a", 3)
	letters := s.letters("a")
	require.Len(t, letters, 3)
	headers := map[string]string{}
	for _, h := range letters[0].Headers {
		headers[h.Name] = string(h.Value)
	}
	_, err := time.Parse(time.RFC3339, headers["sfc-time"])
	require.NoError(t, err)
	delete(headers, "sfc-time")
	require.Equal(t, map[string]string{"n": "0", "sfc-topic": "t", "sfc-partition": "0", "sfc-offset": "0", "sfc-error": "Application: asked to fail "}, headers)
	require.Equal(t, `a {"Key":"a","N":0,"Do":"fail","Pad":""}`, fmt.Sprintf("%s %s", letters[0].Key, letters[0].Value))
	require.Greater(t, len(letters[2].Value), 2<<20)

	huge := deadLetter{kafka.Record{Value: bytes.Repeat([]byte("x"), kafka.MaxRecord)}, "too long"}.record("a.-dead-letters.t")
	require.Equal(t, "sfc-truncated", huge.Headers[0].Name)
	require.NoError(t, s.kafka.Send(huge))
}

func TestLatestIsResolvedOnce(t *testing.T) {
	s := newSite(t, 1)
	s.latest = true
	s.send(event{Key: "a"})
	x := s.start("a")
	s.awaitOffsets("a")
	x.stop()
	s.send(event{Key: "a"})
	require.NoError(t, s.admin.CreatePartitions("t", 2, nil, false))
	_, _, err := s.kafka.Describe("t")
	require.NoError(t, err)
	require.Equal(t, 1, kafka.PartitionOf("d", 2))
	s.send(event{Key: "d"})
	s.start("other")
	s.awaitSeen("a", 1)
	s.awaitSeen("d", 2)
}

func TestLatestOfANewTopicIsItsStart(t *testing.T) {
	s := newSite(t, 1)
	s.latest = true
	require.NoError(t, s.admin.DeleteTopic("t"))
	x := s.start("a")
	require.Contains(t, x.await(api.TopicFailing), `topic "t" does not exist`)
	x.stop()
	require.NoError(t, s.kafka.Create(1, "t"))
	s.send(event{Key: "a"})
	s.start("a")
	s.awaitSeen("a", 0)
}

// When the engine goes back to a savepoint, a running server goes back to the restored positions.
func TestEarlierData(t *testing.T) {
	s := newSite(t, 1)
	s.send(event{Key: "a"})
	s.start("a")
	s.awaitOffsets("a")
	var earlier data
	s.engine.locked(func() { earlier = s.engine.clone() })
	s.send(event{Key: "a"})
	s.awaitOffsets("a")
	s.engine.locked(func() { s.engine.data = earlier.clone() })
	s.awaitSeen("a", 0, 1)

	s.awaitOffsets("a")
	s.engine.locked(func() { s.engine.data = earlier.clone() })
	s.send(event{Key: "b"})
	s.awaitSeen("a", 0, 1)
	s.awaitSeen("b", 2)
}

func TestDeletedRecordsStopTheTopic(t *testing.T) {
	s := newSite(t, 1)
	x := s.start("a")
	s.send(event{Key: "a"})
	s.awaitOffsets("a")
	require.ErrorContains(t, x.Resume(t.Context(), "t"), "is not stopped")
	x.stop()
	require.NoError(t, s.kafka.Delete("t", 0, 1)) // all lanes have passed that record
	s.send(event{Key: "a"})
	x = s.start("a")
	s.awaitSeen("a", 0, 1)
	s.awaitOffsets("a")
	x.stop()

	s.send(event{Key: "a"})
	s.send(event{Key: "a"})
	require.NoError(t, s.kafka.Delete("t", 0, 3))
	x = s.start("a")
	require.Contains(t, x.await(api.TopicStopped), "the offsets 2 to 2 of partition 0 are deleted")
	x.stop()
	x = s.start("a")
	require.Contains(t, x.await(api.TopicStopped), "sfc topics resume t")
	s.awaitSeen("a", 0, 1)
	require.NoError(t, x.Resume(t.Context(), "t"))
	s.awaitSeen("a", 0, 1, 3)
}

func TestRecreatedTopicStops(t *testing.T) {
	s := newSite(t, 1)
	x := s.start("a")
	s.send(event{Key: "a"}, event{Key: "a"})
	s.awaitSeen("a", 0, 1)
	require.NoError(t, s.admin.DeleteTopic("t"))
	x.await(api.TopicFailing)
	require.NoError(t, s.kafka.Create(1, "t"))
	var err error
	s.kafka, err = kafka.Connect(s.brokers, kafka.Security{}) // with new sequence numbers
	require.NoError(t, err)
	s.send(event{Key: "a"}, event{Key: "a"}, event{Key: "a"})
	require.Contains(t, x.await(api.TopicStopped), "created again")
	s.awaitSeen("a", 0, 1)
	require.NoError(t, x.Resume(t.Context(), "t"))
	s.awaitSeen("a", 0, 1, 2, 3, 4)
}

// The value itself is valid JSON, but within the envelope of a request on a cluster it would exceed
// the nesting depth that package json accepts.
func TestDeepValueIsADeadLetter(t *testing.T) {
	s := newSite(t, 1)
	s.send(event{Key: "a", Raw: []byte(strings.Repeat("[", 9997) + strings.Repeat("]", 9997))}, event{Key: "a"})
	s.start("a")
	s.awaitSeen("a", 1)
	require.Len(t, s.letters("a"), 1)
}

func TestHeldServerLeavesItsGroup(t *testing.T) {
	s := newSite(t, 2)
	x, y := s.start("a"), s.start("a")
	require.Contains(t, x.await(api.TopicFailing), "another deployment")
	y.held.Store(true)
	y.await(api.TopicHeld)
	x.await(api.TopicConsuming)
	s.send(event{Key: "a"}, event{Key: "d"})
	s.awaitSeen("a", 0)
	s.awaitSeen("d", 1)
}

// The texts are samples of the format "lanes v1", and must not change.
func TestStoredFormat(t *testing.T) {
	const (
		storedOrigin = `{"version":1,"topic":"0a","starts":[{"offset":4,"epoch":1},{"offset":0,"epoch":0}],"stopped":"why","resumes":2}`
		storedLane   = `{"version":1,"topic":"0a","epoch":2,"next":17,"rejected":[{"offset":17,"reason":"r"},{"offset":21,"reason":"s"}]}`
	)
	var o origin
	require.NoError(t, decode(storedOrigin, &o))
	require.Equal(t, storedOrigin, encode(o))
	p, err := o.positionOf(1, storedLane)
	require.NoError(t, err)
	require.Equal(t, storedLane, encode(p))
	require.Equal(t, kafka.Mark{Offset: 22, Epoch: 2}, p.marks()[1])
	require.Equal(t, `{"version":1,"topic":"0a","epoch":2,"next":17,"rejected":[{"offset":17,"reason":"r"}]}`, encode(p.realigned(p.marks()[1], kafka.Mark{Offset: 20, Epoch: 3})))
	require.Equal(t, `{"version":1,"topic":"0a","epoch":3,"next":17}`, encode(p.realigned(p.marks()[1], kafka.Mark{Offset: 17, Epoch: 3})))
	p, err = o.positionOf(0, `{"version":1,"topic":"older","next":99}`)
	require.NoError(t, err)
	require.Equal(t, kafka.Mark{Offset: 4, Epoch: 1}, p.marks()[1])
	_, err = o.positionOf(0, `{"version":2}`)
	require.ErrorContains(t, err, "is not of version 1")
	require.Equal(t, "t/2/3", laneName("t", 2, laneOf([]byte("123456789")))) // its CRC-32C is e3069283
}
