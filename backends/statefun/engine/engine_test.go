// This file tests the engine's guarantees with functions that count messages, while all parts fail at random.

package engine

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/backends/statefun/wire"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// counters are functions that count the messages to each address. A message NAME/HOPS is forwarded to another address,
// with one hop less, until no hops are left. For each message the functions write a record with the address as key, and
// with the count and the message as value.
type counters struct {
	module module.Module
	fault  func() bool // whether to fail a request with status 503; called before and after the work
	busy   sync.Map
	t      *testing.T
}

func (c *counters) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the engine has closed the connection
	}
	in, err := wire.DecodeRequest(body)
	require.NoError(c.t, err)
	if c.fault() {
		http.Error(w, "a fault of the test", http.StatusServiceUnavailable)
		return
	}
	out := c.work(in)
	if c.fault() {
		http.Error(w, "a fault of the test", http.StatusServiceUnavailable)
		return
	}
	w.Write(out.Append(nil))
}

func (c *counters) work(in *wire.Request) *wire.Response {
	if len(in.States) == 0 {
		return &wire.Response{Missing: []wire.Spec{{Name: "n", Type: "n"}}}
	}
	var n uint64
	if v := in.States[0].Value; v.Data != nil {
		n = binary.BigEndian.Uint64(v.Data)
	}
	out := &wire.Response{}
	for _, i := range in.Invocations {
		n++
		text := string(i.Argument.Data)
		out.Records = append(out.Records, wire.Record{Topic: c.module.Answers(), Key: in.Target.ID, Value: fmt.Appendf(nil, "%d %s", n, text)})
		name, rest, _ := strings.Cut(text, "/")
		if hops, err := strconv.Atoi(rest); err == nil && hops > 0 {
			to := in.Target
			to.ID = strconv.Itoa((hops*7 + len(name)) % 5)
			out.Messages = append(out.Messages, wire.Message{Target: to, Argument: wire.Value{Type: "m", Data: fmt.Appendf(nil, "%s/%d", name, hops-1)}})
		}
	}
	out.States = []wire.State{{Name: "n", Value: wire.Value{Type: "n", Data: binary.BigEndian.AppendUint64(nil, n)}}}
	return out
}

// A harness has everything that an engine needs, and reads the records that it writes.
type harness struct {
	options Options
	brokers []string
	mu      sync.Mutex
	got     map[string][]string // values of the records by key, in their order
	total   int
}

func newHarness(t *testing.T, fault func() bool) *harness {
	m := module.New("example.com/bank", []string{"Account", "Counter"})
	b, err := broker.Start(nil)
	require.NoError(t, err)
	t.Cleanup(b.Close)
	c, err := kafka.Connect(b.Addresses(), kafka.Security{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	require.NoError(t, c.Create(2, m.Topics()...))
	s := httptest.NewServer(&counters{module: m, fault: fault, t: t})
	t.Cleanup(s.Close)
	h := &harness{brokers: b.Addresses(), got: map[string][]string{}}
	h.options = Options{
		Module: m, Program: gatewaytest.Text(), URL: s.URL, Kafka: c, Cluster: "1", Dir: t.TempDir(), Interval: time.Millisecond,
		Log: slog.New(slog.NewTextHandler(io.Discard, nil)),
	}
	for p := range 2 {
		r, err := c.Read(m.Answers(), p, 0, func(r kafka.Record) {
			h.mu.Lock()
			defer h.mu.Unlock()
			h.got[string(r.Key)] = append(h.got[string(r.Key)], string(r.Value))
			h.total++
		})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, kafka.Close(r)) })
	}
	return h
}

// ask sends the given number of messages, each with the given number of hops.
func (h *harness) ask(t *testing.T, messages, hops int) {
	for i := range messages {
		require.NoError(t, h.options.Kafka.Send(kafka.Record{
			Topic: h.options.Module.Ingress("Counter"), Key: []byte(strconv.Itoa(i % 5)), Value: fmt.Appendf(nil, "m%d/%d", i, hops),
		}))
	}
}

// check waits until all messages have made their hops, and checks that each was counted exactly once.
func (h *harness) check(t *testing.T, messages, hops int) {
	want := messages * (hops + 1)
	require.Eventually(t, func() bool {
		h.mu.Lock()
		defer h.mu.Unlock()
		return h.total >= want
	}, time.Minute, 5*time.Millisecond)
	h.mu.Lock()
	defer h.mu.Unlock()
	require.Equal(t, want, h.total)
	seen := map[string]bool{}
	for id, records := range h.got {
		for i, r := range records {
			n, text, _ := strings.Cut(r, " ")
			require.Equal(t, strconv.Itoa(i+1), n, "records of %s: %q", id, records)
			require.False(t, seen[text], "%q has had its effect twice", text)
			seen[text] = true
		}
	}
}

func TestEngine(t *testing.T) {
	h := newHarness(t, func() bool { return false })
	e, err := Start(h.options)
	require.NoError(t, err)
	h.ask(t, 200, 4)
	h.check(t, 200, 4)
	require.NoError(t, e.Close())
}

// TestFaults checks that each message has its effects exactly once, while the engine recovers at random, stops and
// starts, and the functions fail before or after their work.
func TestFaults(t *testing.T) {
	seed := sample.Seed(t)
	random := rand.New(rand.NewPCG(seed, 0))
	var mu sync.Mutex
	h := newHarness(t, func() bool {
		mu.Lock()
		defer mu.Unlock()
		return random.IntN(10) == 0
	})
	h.options.Shuffle = rand.New(rand.NewPCG(seed, 1))
	e, err := Start(h.options)
	require.NoError(t, err)
	done := make(chan struct{})
	go func() {
		defer close(done)
		h.ask(t, 300, 6)
	}()
	for i := range int(20 * sample.Effort()) {
		time.Sleep(time.Duration(i) * time.Millisecond)
		e.mu.Lock()
		run := e.run
		e.mu.Unlock()
		e.fail(run, errors.New("a fault of the test"))
		if i%5 == 4 {
			require.NoError(t, e.Close())
			e, err = Start(h.options)
			require.NoError(t, err)
		}
	}
	<-done
	h.check(t, 300, 6)
	require.NoError(t, e.Close())
}
