// This file tests the costs of requests, the warm-up and request ids.

package bench

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/bench/plan"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
	"github.com/stateful-entities/sfc/internal/http/api"
)

func TestCountersOfTheKernel(t *testing.T) {
	proc := fstest.MapFS{"9/stat": {}, "net/dev": {Data: []byte("  eth0: 5 1\n    lo: 1234 7\n")}}
	for pid, parent := range map[int]int{1: 0, 10: 1, 200: 10, 3000: 200, 40000: 1} {
		proc[fmt.Sprint(pid, "/stat")] = &fstest.MapFile{Data: fmt.Appendf(nil, "%d (a) b) S %d 9 9 9 9 9 9 9 9 9 %[1]d 1 1 0 9", pid, parent)}
	}
	require.Equal(t, 32160*time.Millisecond, treeTime(proc, 10, 1))
	require.Equal(t, 32040*time.Millisecond, treeTime(proc, 10, 10))
	require.EqualValues(t, 1234, loopbackBytes(proc))
}

func TestRecordsAndBytesOfARequest(t *testing.T) {
	broker, err := broker.Start(nil)
	require.NoError(t, err)
	defer broker.Close()
	client, err := kafka.Connect(broker.Addresses(), kafka.Security{})
	require.NoError(t, err)
	m := &meter{}
	m.watch(client)
	defer func() { require.NoError(t, m.close()) }()
	require.NoError(t, client.Create(2, "a"))
	x := newRecords(10, 5000, 1)
	record := kafka.Record{Topic: "a", Value: []byte(x.values[0])}
	require.NoError(t, client.Send(record)) // before the round
	s := struct {
		scripted
		*meter
	}{func(context.Context, *operation) (bool, error) {
		return false, client.Send(record, kafka.Record{Topic: "a"})
	}, m}
	one, err := round{workload: plan.Transfer, keys: "uniform", clients: 2, duration: time.Millisecond}.run(t.Context(), s, x)
	require.NoError(t, err)
	require.InDelta(t, 5000, one.bytes, 1500)
	report := &Report{costs: []cost{costOf("load", []sample{one})}}
	for format, want := range map[string]string{"text": "| 2.00    ", "json": `"kafka_records": 2,`} {
		var b strings.Builder
		require.NoError(t, report.write(&b, format))
		require.Contains(t, b.String(), want)
	}
}

func TestWarmUpEndsWhenTheRateSettles(t *testing.T) {
	for limit, want := range map[time.Duration]string{time.Hour: `for 3\ds, to 100 transfers/s$`, 10 * time.Second: `for 1\ds, .* longer --warmup$`} {
		synctest.Test(t, func(t *testing.T) {
			a := &app{plan: plan.Plan{Engine: plan.Flink}, records: newRecords(10, 5, 1), setup: setup{warmup: limit}}
			began, report := time.Now(), &Report{}
			require.NoError(t, a.warm(t.Context(), scripted(func(context.Context, *operation) (bool, error) {
				time.Sleep(max(100*time.Millisecond, 300*time.Millisecond-time.Since(began)/50))
				return false, nil
			}), report, newProgress(io.Discard)))
			require.Regexp(t, want, report.warmups[0])
		})
	}
}

func TestSlowResponsesKeepUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &app{plan: plan.Plan{Engine: plan.Flink}}
		r := round{workload: plan.Mixed, keys: "uniform", clients: 100, duration: 2 * time.Second, rate: 100}
		r.lead = a.lead(r)
		s, err := r.run(t.Context(), scripted(func(context.Context, *operation) (bool, error) {
			time.Sleep(800 * time.Millisecond)
			return false, nil
		}), newRecords(10, 5, 1))
		require.NoError(t, err)
		require.InDelta(t, 100, s.perSecond(), 1)
	})
}

// lastRequest is an executor that keeps its last request.
type lastRequest struct {
	gateway.Executor
	got gateway.Request
}

func (x *lastRequest) Call(_ context.Context, r gateway.Request) gateway.Response {
	x.got = r
	return gateway.Response{}
}

func TestGeneratedFunctionsGetTheIDsOfClients(t *testing.T) {
	x := &lastRequest{}
	_, err := (&inFrontOfKafka{inProcess: inProcess{exec: x, records: newRecords(2, 1, 1)}}).do(t.Context(), &operation{})
	require.NoError(t, err)
	_, generated := api.MadeAt(x.got.ID)
	require.True(t, x.got.Client && generated && !api.IsOwn(x.got.ID), x.got.ID)
}
