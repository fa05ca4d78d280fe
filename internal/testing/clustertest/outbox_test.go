// This file tests the recipe of the outbox with concurrent writers and a failing topic.

package clustertest

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// outboxProducer is the body of the recipe's function publish. The status 409 is a final error.
const outboxProducer = `
	body, _ := json.Marshal(events)
	r, _ := http.NewRequestWithContext(ctx, "POST", os.Getenv("TOPIC_URL")+"/"+key, bytes.NewReader(body))
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	response.Body.Close()
	if response.StatusCode == http.StatusConflict {
		return ErrRefused
	}
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
`

// outboxHelpers is added to the recipe.
const outboxHelpers = `
var ErrRefused = errors.New("refused")

func Abort(o *Outbox) error {
	o.Add("aborted")
	return ErrRefused
}

func (o *Outbox) Fill(text string, n int) error {
	for range n {
		if _, err := o.Add(text); err != nil {
			return err
		}
	}
	return nil
}
`

// outbox returns an executable of the recipe, which publishes to a [topic].
func (b builder) outbox(target string) string {
	return b.single(filepath.Join(b.root, "examples", "recipes", "outbox.go"), target,
		`"log/slog"`, `"bytes"; "encoding/json"; "net/http"; "os"`,
		`slog.InfoContext(ctx, "publish", "key", key, "events", events)`, outboxProducer,
		"// An Event is", outboxHelpers+"// An Event is")
}

// A topic imitates a topic that receives events over HTTP. It fails one in five calls, after it has
// taken some of the call's events.
type topic struct {
	mu       sync.Mutex
	random   *rand.Rand
	texts    map[string][]string // by key, without duplicates
	failures int
	awaited  map[string]chan struct{} // by key and sequence number
}

// newTopic starts a topic for the servers that the test starts afterwards.
func newTopic(t *testing.T) *topic {
	to := &topic{random: sample.Rand(t, 0), texts: map[string][]string{}, awaited: map[string]chan struct{}{}}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var events []event
		if err := json.NewDecoder(r.Body).Decode(&events); err != nil { // the sender was killed
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		w.WriteHeader(to.receive(t, r.URL.Path[1:], events))
	}))
	t.Cleanup(s.Close)
	t.Setenv("TOPIC_URL", s.URL)
	return to
}

type event struct {
	Sequence int
	Text     string
}

// receive checks that each event is either the next in sequence or an exact duplicate of an earlier
// event. It returns the HTTP status of the response.
func (to *topic) receive(t *testing.T, key string, events []event) int {
	to.mu.Lock()
	defer to.mu.Unlock()
	status := http.StatusOK
	if to.random.IntN(5) == 0 {
		status = []int{http.StatusConflict, http.StatusServiceUnavailable}[to.random.IntN(2)]
		events = events[:to.random.IntN(len(events)+1)]
		to.failures++
	}
	for _, e := range events {
		if known := to.texts[key]; e.Sequence <= len(known) {
			assert.Equal(t, known[e.Sequence-1], e.Text, "a duplicate of %s differs", key)
			continue
		}
		to.texts[key] = append(to.texts[key], e.Text)
		assert.Equal(t, len(to.texts[key]), e.Sequence, "the events of %s have a gap", key)
	}
	if status == http.StatusOK {
		name := fmt.Sprint(key, "/", events[len(events)-1].Sequence)
		if c := to.awaited[name]; c != nil {
			close(c)
			delete(to.awaited, name)
		}
	}
	return status
}

// await returns a channel that is closed when the topic acknowledges a batch that ends with the
// given event.
func (to *topic) await(key string, sequence int) <-chan struct{} {
	to.mu.Lock()
	defer to.mu.Unlock()
	c := make(chan struct{})
	to.awaited[fmt.Sprint(key, "/", sequence)] = c
	return c
}

func TestOutbox(t *testing.T) {
	b := newBuilder(t)
	outboxes := 40
	if sample.All() {
		outboxes = 400
	}
	for _, target := range sample.Some([]string{"statefun"}, "native", "beam") {
		t.Run(target, func(t *testing.T) {
			to := newTopic(t)
			n := startNode(t, b.outbox(target), durable(t, target)...)
			testOutbox(t, n, to, outboxes, n.crash)
		})
	}
}

func TestOutboxOnFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	b := newBuilder(t)
	for _, target := range []string{"statefun", "beam"} {
		t.Run(target, func(t *testing.T) {
			to := newTopic(t)
			n := startNode(t, b.outbox(target), "--data", t.TempDir(), "--workers=2")
			testOutbox(t, n, to, 400, func() {})
		})
	}
}

// testOutbox calls crash when half of the outboxes have their events. It uses many outboxes with
// few events each: in a single outbox, a later event would trigger another delivery, and so hide
// that an earlier event was left behind.
func testOutbox(t *testing.T, n *node, to *topic, outboxes int, crash func()) {
	want := map[string][]string{"full": fillOutbox(n, "full")}
	random := sample.Rand(t, 1)
	var writers sync.WaitGroup
	for i := range outboxes {
		if i == outboxes/2 {
			writers.Wait()
			crash()
		}
		key, texts := fmt.Sprint("o", i), make([]string, 8)
		delay := time.Duration(random.IntN(2000)) * time.Microsecond
		want[key] = texts
		n.persist("new-"+key, "NewOutbox", key)
		writers.Go(func() { writeEvents(n, to, key, texts, delay) })
	}
	writers.Wait()
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		list, err := n.client.Processes(n.t.Context(), 0, false)
		require.NoError(t, err)
		require.Empty(t, list.Code, list.Detail)
		require.Empty(t, list.Processes)
		to.mu.Lock()
		defer to.mu.Unlock()
		missing := 0
		for key, texts := range want {
			missing += len(texts) - len(to.texts[key])
		}
		require.Zero(t, missing, "events are left behind")
	}, 5*time.Minute, 100*time.Millisecond)
	for key := range want {
		var o struct{ Pending []event }
		n.state("Outbox", key, &o)
		require.Empty(t, o.Pending, key)
	}
	to.mu.Lock()
	defer to.mu.Unlock()
	require.Equal(t, want, to.texts)
	require.NotZero(t, to.failures)
}

// fillOutbox creates an outbox, fills it to its limits, and returns the texts of its events.
func fillOutbox(n *node, key string) []string {
	const most = 1000
	longest := strings.Repeat("x", 1000)
	refuse := func(want, name string, args ...any) {
		a, err := n.client.Call(n.t.Context(), request(name, args...))
		require.NoError(n.t, err)
		require.Contains(n.t, a.Detail, want)
	}
	n.persist("new-"+key, "NewOutbox", key)
	refuse("refused", "Abort", key)
	refuse("too long", "Outbox/"+key+"/Add", longest+"x")
	refuse("is full", "Outbox/"+key+"/Fill", longest, most+1)
	n.persist("fill-"+key, "Outbox/"+key+"/Fill", longest, most)
	return slices.Repeat([]string{longest}, most)
}

// writeEvents adds len(texts) events, and stores their texts in texts in the order of their
// sequence numbers. It adds all events but the last one concurrently. After the topic has
// acknowledged them, it waits for delay and adds the last event, at about the time when the
// outbox's relay ends.
func writeEvents(n *node, to *topic, key string, texts []string, delay time.Duration) {
	add := func(i int) {
		text := fmt.Sprint(key, "-", i)
		sequence, err := strconv.Atoi(n.persist(text, "Outbox/"+key+"/Add", text))
		if assert.NoError(n.t, err) {
			texts[sequence-1] = text
		}
	}
	last := len(texts) - 1
	acknowledged := to.await(key, last)
	var writers sync.WaitGroup
	for i := range last {
		writers.Go(func() { add(i) })
	}
	writers.Wait()
	select {
	case <-acknowledged:
	case <-time.After(2 * time.Minute): // the caller reports the events that are left behind
	}
	time.Sleep(delay)
	add(last)
}
