// This file tests signals and their collection together with what operators do.

package collect_test

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/http/api"
)

func (s server) processes() (all []api.Process) {
	for after := uint64(0); ; after = all[len(all)-1].ID {
		list, err := s.client.Processes(s.t.Context(), after, false)
		require.NoError(s.t, err)
		require.Empty(s.t, list.Code, list.Detail)
		if len(list.Processes) == 0 {
			return all
		}
		all = append(all, list.Processes...)
	}
}

// awaitNo waits until no process satisfies f.
func (s server) awaitNo(f func(api.Process) bool) {
	for end := time.Now().Add(5 * time.Minute); slices.ContainsFunc(s.processes(), f); time.Sleep(100 * time.Millisecond) {
		require.True(s.t, time.Now().Before(end), "processes are left")
	}
}

func (s server) boxWith(method string, n int) (api.Answer, error) {
	return s.client.Call(s.t.Context(), api.Request{Type: "Box", Key: "a", Name: method, Args: []any{n}})
}

// canceledCall checks that the context of a called process stays canceled, also after the process has ended.
func canceledCall(s server, kill bool) {
	ctx := s.t.Context()
	s.call("NewBox", "a")
	header := http.Header{"Prefer": {"respond-async"}, "Idempotency-Key": {"first"}, "Content-Type": {"application/json"}}
	resp, text, err := s.client.Raw(ctx, http.MethodPost, "/v1/Box/a/Serve", header, []byte("[]"))
	require.NoError(s.t, err)
	require.Equal(s.t, http.StatusAccepted, resp.StatusCode, "%s", text)
	for _, change := range []string{"cancel", "restart"} {
		s.value(s.client.ChangeProcess(ctx, s.processes()[0].ID, change))
		s.advance(time.Hour)
	}
	if kill {
		require.NoError(s.t, s.Kill())
		require.NoError(s.t, s.Restart(ctx))
	}
	s.advance(1000 * time.Hour)
	require.Empty(s.t, s.processes())
	require.Equal(s.t, `"context canceled"`, s.box("a", "Look"))
	s.box("a", "Delete")
	s.isEmptied(1)
}

// droppedWakes drops the processes that a small and a large close have started.
func droppedWakes(t *testing.T, exe, target string) {
	s := serve(t, exe, target, "usual") // a virtual clock would run processes that are held
	s.call("NewBox", "a")
	s.value(s.boxWith("Gather", 1))
	s.value(s.boxWith("Gather", 70))
	s.awaitNo(func(p api.Process) bool { return p.Waits == "" })
	require.NoError(t, s.Terminate())
	s = serve(t, exe, target, "usual", "--hold", "--data", s.data)
	s.value(s.boxWith("Dismiss", 0))
	var dropped []string
	for _, p := range s.processes() {
		if p.Waits == "" {
			dropped = append(dropped, p.Method)
			s.value(s.client.ChangeProcess(t.Context(), p.ID, "drop"))
		}
	}
	require.ElementsMatch(t, []string{"sfc.wake", "sfc.finishClose"}, dropped)
	s.value(s.client.ResumeProcesses(t.Context()))
	s.awaitNo(func(api.Process) bool { return true })
}

// manyCloses wakes more processes in one request than it may start.
func manyCloses(s server) {
	s.call("NewBox", "a")
	for range 40 {
		s.value(s.boxWith("Gather", 30))
	}
	s.awaitNo(func(p api.Process) bool { return p.Waits == "" })
	a, err := s.boxWith("Dismiss", 1001)
	require.NoError(s.t, err)
	require.Equal(s.t, "LimitExceeded", a.Code)
	s.value(s.boxWith("Dismiss", 1))
	s.awaitNo(func(api.Process) bool { return true })
}
