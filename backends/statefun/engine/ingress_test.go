// This file tests that the engine fails where StateFun does: at some records, and with long backlogs.

package engine

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/backends/statefun/wire"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// lines is a writer that sends what it gets to a channel, unless the channel is full.
type lines chan string

func (l lines) Write(text []byte) (int, error) {
	select {
	case l <- string(text):
	default:
	}
	return len(text), nil
}

// await returns the next element of a channel.
func await[T any](t *testing.T, c <-chan T) (v T) {
	select {
	case v = <-c:
	case <-time.After(time.Minute):
		t.Fatal("nothing has arrived")
	}
	return v
}

func TestRecordStopsTheIngressUntilItIsDeleted(t *testing.T) {
	for missing, bad := range map[string]kafka.Record{"key": {Value: []byte("bad/0")}, "value": {Key: []byte("0")}} {
		t.Run(missing, func(t *testing.T) {
			t.Parallel()
			h := newHarness(t, func() bool { return false })
			log := make(lines, 1)
			h.options.Log = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelError}))
			topic := h.options.Module.Ingress("Counter")
			bad.Topic = topic
			w, err := h.options.Kafka.Writer("test", topic) // it can choose the partition
			require.NoError(t, err)
			require.NoError(t, w.Commit(bad, kafka.Record{Topic: topic, Key: []byte("0"), Value: []byte("good/0")}))
			require.NoError(t, w.Close())
			e, err := Start(h.options)
			require.NoError(t, err)
			defer func() { require.NoError(t, e.Close()) }()

			said := await(t, log)
			require.Contains(t, said, fmt.Sprintf(`offset 0 of topic \"%s\", partition 0 has no %s`, topic, missing))
			require.Contains(t, said, "before offset 1")
			h.check(t, 0, 0)
			require.NoError(t, h.options.Kafka.Delete(topic, 0, 1))
			h.check(t, 1, 0)
		})
	}
}

func TestWholeBacklogIsOneRequest(t *testing.T) {
	const backlog = 3 * module.MaxBatch
	h := newHarness(t, func() bool { return false })
	batches := make(chan int, backlog)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		assert.NoError(t, err)
		in, err := wire.DecodeRequest(body)
		assert.NoError(t, err)
		out := &wire.Response{}
		if in.Invocations[0].Caller != nil {
			batches <- len(in.Invocations)
		} else {
			for range backlog {
				out.Messages = append(out.Messages, wire.Message{Target: in.Target, Argument: in.Invocations[0].Argument})
			}
		}
		_, err = w.Write(out.Append(nil))
		assert.NoError(t, err)
	}))
	defer s.Close()
	h.options.URL = s.URL
	e, err := Start(h.options)
	require.NoError(t, err)
	defer func() { require.NoError(t, e.Close()) }()
	h.ask(t, 1, 0)
	require.Equal(t, backlog, await(t, batches))
}

func TestAllExpiringStatesAreSwept(t *testing.T) {
	specs := []wire.Spec{{Name: "value", Expires: time.Hour}, {Name: "log"}, {Name: "idle", Expires: 3 * time.Hour}}
	e := &Engine{specs: map[string][]wire.Spec{"requests": specs}}
	require.Equal(t, []expiringState{{"requests", specs[0]}, {"requests", specs[2]}}, e.expiring())
}
