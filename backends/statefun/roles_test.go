// This file tests an application whose roles run in separate processes, on the real engine.

package statefun_test

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/statefun"
	"github.com/stateful-entities/sfc/backends/statefun/flink"
	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/conformancetest"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// needEngines skips a test unless it may use the real engines, and fails it if they are not installed.
func needEngines(t *testing.T) {
	sample.With(t, sample.Engines)
	require.NoError(t, engines.Installed("kafka", "statefun"))
}

// TestRoles sends the same requests, with the same ids, to several gateways while the function server is replaced. Each
// request must take effect once, and all gateways must return the same answer.
func TestRoles(t *testing.T) {
	needEngines(t)
	app, err := conformance.CompileApp()
	require.NoError(t, err)
	o := flink.Options{
		Dir: t.TempDir(), Module: module.New(app.ID, typeNames(app)), Interval: module.MinInterval, Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
	}
	broker, kafka, err := engines.StartKafka(t.TempDir(), "statefun", o.Log)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, kafka.Close()) })

	target := conformancetest.NewProcess(t, statefun.Backend{})
	address := sample.Address(t)
	start := func(role string, args ...string) conformance.Service {
		args = append(args, "--role="+role, "--engine=remote", "--kafka="+broker)
		s, err := target.With(role, args...).Start(t.Context(), conformance.Settings{})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, s.Stop()) })
		return s
	}
	functions := start("functions", "--functions="+address)
	engine, err := flink.Start(o, "http://"+address+"/", broker)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, engine.Close()) })

	var gateways []conformance.Session
	for range 3 {
		gateways = append(gateways, start("gateway").Session())
	}
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	call := func(gateway int, r conformance.Request) string {
		for {
			a, err := gateways[gateway].Call(ctx, r)
			require.NoError(t, err)
			if a.Code != "Unavailable" {
				require.Empty(t, a.Code, "%+v: %s", r, a.Detail)
				return string(a.Value)
			}
		}
	}
	call(0, conformance.To("Open", "a", 100).With("open-a"))
	call(1, conformance.To("Open", "b", 100).With("open-b"))
	const rounds = 20
	answers := make([][rounds]string, len(gateways))
	var clients sync.WaitGroup
	for g := range gateways {
		clients.Go(func() {
			for i := range rounds {
				answers[g][i] = call(g, conformance.On("Account", "a", "Send", "b", 1).With(fmt.Sprintf("send-%d", i)))
			}
		})
	}
	require.NoError(t, functions.(conformance.Killer).Kill())
	require.NoError(t, functions.(conformance.Killer).Restart(ctx))
	clients.Wait()
	for _, other := range answers[1:] {
		require.Equal(t, answers[0], other)
	}
	for g := range gateways {
		require.Equal(t, "80", call(g, conformance.On("Account", "a", "Balance")))
		require.Equal(t, "120", call(g, conformance.On("Account", "b", "Balance")))
	}
}
