// This file tests the requests that start processes.

package server

import (
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/runner"
)

// A gateway does not read a process that a response calls new. It waits for a change, and one that has returned has no more.
func TestARepeatStartsNothing(t *testing.T) {
	p := gatewaytest.Program()
	w := New(p, runner.Limits{}, slog.New(slog.DiscardHandler), Waiting)
	defer func() { require.NoError(t, w.Close()) }()
	f := p.Funcs[slices.IndexFunc(p.Funcs, func(f *runner.Func) bool { return !f.ReadOnly })]
	r, now := gateway.Request{ID: "r", Client: true, Func: f}, time.Now()
	var earlier *gateway.Earlier
	w.wait(func() {
		w.record(r, nil, gateway.Response{ID: r.ID, Started: []runner.Start{{Func: f, After: time.Hour}}}, now)
		earlier = w.earlier(r, nil, now)
	})
	require.True(t, earlier.Same)
	require.Empty(t, earlier.Response.Started)
}
