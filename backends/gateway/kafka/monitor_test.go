// This file tests that a gateway notices outages of its engine.

package kafka

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

func TestOutageOfOnePartition(t *testing.T) {
	sample.SlowAndConcurrent(t, "it waits for timeouts")
	a := &App{}
	defer func() { require.NoError(t, a.Close()) }()
	broker, err := a.StartBroker()
	require.NoError(t, err)
	c, err := kafka.Connect([]string{broker}, kafka.Security{})
	require.NoError(t, err)
	a.Started(c.Close)
	require.NoError(t, c.Create(3, "requests", "answers"))
	var stopped atomic.Bool
	for p := range 3 {
		r, err := c.Read("requests", p, kafka.Start, func(r kafka.Record) {
			if _, answers := (Topics{Answers: "answers", Reporter: Status{Version: "1"}}).Decode(r); p != 2 || !stopped.Load() {
				require.NoError(t, c.Send(answers...))
			}
		})
		require.NoError(t, err)
		a.Started(func() error { return kafka.Close(r) })
	}
	logged, metrics := &child.Tail{}, prometheus.NewRegistry()
	log := slog.New(slog.NewTextHandler(logged, nil))
	// The queue has no room, but probes need none.
	require.NoError(t, a.StartGateway(Options{Client: c, Topic: func(runner.Address) string { return "requests" }, Answers: "answers", Log: log}))
	a.Monitor(MonitorOptions{Metrics: metrics, Log: log})

	require.NoError(t, a.CheckEngine(t.Context()))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	require.NoError(t, a.Answers(ctx, "1"))
	require.ErrorContains(t, a.Answers(ctx, "2"), "another version")
	require.EqualValues(t, 1, testutil.ToFloat64(metrics))

	stopped.Store(true)
	require.Eventually(t, func() bool { return a.CheckEngine(ctx) != nil }, time.Minute, time.Millisecond)
	require.EqualError(t, a.CheckEngine(ctx), `the engine does not answer requests in partition 2 of topic "requests"`)
	require.EqualValues(t, 0, testutil.ToFloat64(metrics))

	stopped.Store(false)
	require.Eventually(t, func() bool { return a.CheckEngine(ctx) == nil }, time.Minute, time.Millisecond)
	require.Contains(t, logged.String(), `level=ERROR msg="the engine is unavailable" reason="the engine does not answer`)

	_, err = a.Operate(ctx, gateway.Operation{Name: "status"}, nil)
	require.ErrorContains(t, err, "manages no Flink job")
}
