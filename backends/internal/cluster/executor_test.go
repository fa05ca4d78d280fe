package cluster

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

// TestReadsOnAfterAnswersWereDeleted deletes answers that a gateway has not read yet, because it was slow. The gateway must receive later ones.
func TestReadsOnAfterAnswersWereDeleted(t *testing.T) {
	broker, err := broker.Start(nil)
	require.NoError(t, err)
	defer broker.Close()
	connect := func() *kafka.Client {
		c, err := kafka.Connect(broker.Addresses(), kafka.Security{})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, c.Close()) })
		return c
	}
	engine := connect()
	require.NoError(t, engine.Create(1, "requests", "answers"))
	answer := func(r kafka.Record) {
		var request txn.Request
		require.NoError(t, json.Unmarshal(r.Value, &request))
		key, _, _ := strings.Cut(request.Reply, "/")
		require.NoError(t, engine.Send(kafka.Record{Topic: "answers", Key: []byte(key), Value: fmt.Appendf(nil, `{"reply":%q,"id":%q,"result":1}`, request.Reply, request.ID)}))
	}
	requests, err := engine.Read("requests", 0, kafka.Start, answer)
	require.NoError(t, err)
	defer func() { require.NoError(t, kafka.Close(requests)) }()

	x, err := OpenExecutor(Options{
		Client: connect(), Home: func(*txn.Request) (runner.Address, bool) { return runner.Address{Key: "a"}, true },
		Topic: func(runner.Address) string { return "requests" }, Answers: "answers", Queue: 1, Timeout: time.Second, Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
	})
	require.NoError(t, err)
	defer func() { require.NoError(t, x.Close()) }()
	call := func() string {
		r := x.Call(t.Context(), gateway.Request{ID: "r", Func: &runner.Func{Name: "F"}})
		return string(r.Result)
	}
	require.Equal(t, "1", call())

	x.mu.Lock() // receive waits for it
	require.NoError(t, engine.Send(kafka.Record{Topic: "answers", Key: []byte(x.reply), Value: []byte("{}")}))
	others := slices.Repeat([]kafka.Record{{Topic: "answers", Key: []byte("another gateway"), Value: make([]byte, 50_000)}}, 100)
	for range 6 { // more than the client fetches in advance
		require.NoError(t, engine.Send(others...))
	}
	end, err := engine.End("answers", 0)
	require.NoError(t, err)
	require.NoError(t, engine.Delete("answers", 0, end))
	x.mu.Unlock()
	require.Eventually(t, x.reader.Ended, time.Minute, time.Millisecond)
	require.Equal(t, "1", call())
}
