// This file makes a final backup of a program whose processes are calling functions outside.

package native_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// The source stands still from the final backup on. Both it and the copy finish all orders once they may.
func TestFinalBackupHoldsProcesses(t *testing.T) {
	sample.Slow(t, "it builds a program")
	const orders = 60
	exe, dir := buildShop(t), t.TempDir()
	t.Setenv("BANK", filepath.Join(dir, "bank"))
	start := func(args ...string) (*child.Server, *api.Client) {
		s := child.NewServer(exe, append(args, "--listen", "127.0.0.1:0")...)
		require.NoError(t, s.Restart(t.Context()))
		t.Cleanup(func() { require.NoError(t, s.Stop()) })
		return s, &api.Client{Endpoint: s.URL}
	}
	succeeds := func(a api.Answer, err error) {
		t.Helper()
		require.NoError(t, err)
		require.Empty(t, a.Code, a.Detail)
	}
	states := func(c *api.Client, where string) []api.Entity {
		found, err := c.Query(t.Context(), api.Selection{Type: "Order", Where: where})
		succeeds(found.Answer, err)
		return found.Select[0].Entities
	}
	server, source := start("--data", filepath.Join(dir, "source"), "--hold")
	for n := range orders {
		succeeds(source.Call(t.Context(), api.Request{Name: "Place", Args: []any{fmt.Sprint(n), "good"}}))
	}
	succeeds(source.ResumeProcesses(t.Context()))
	succeeds(source.SetFinal(t.Context(), true))
	_, backup, err := source.Raw(t.Context(), http.MethodGet, "/backup", nil, nil)
	require.NoError(t, err)
	file := filepath.Join(dir, "final.tar")
	require.NoError(t, os.WriteFile(file, backup, 0o600))
	_, restored := start("--data", filepath.Join(dir, "copy"), "--restore", file)
	require.Equal(t, states(restored, ""), states(source, ""))

	finishes := func(c *api.Client) {
		for end := time.Now().Add(time.Minute); len(states(c, `log == ["begin", "paid", "end"]`)) < orders; time.Sleep(10 * time.Millisecond) {
			require.True(t, time.Now().Before(end), "%s", states(c, ""))
		}
	}
	succeeds(source.SetFinal(t.Context(), false))
	finishes(source)
	succeeds(source.SetFinal(t.Context(), true))
	require.NoError(t, server.Kill())
	require.NoError(t, server.Restart(t.Context()))
	a, err := source.ResumeProcesses(t.Context())
	require.NoError(t, err)
	require.Equal(t, "Unavailable", a.Code)

	succeeds(restored.ResumeProcesses(t.Context()))
	finishes(restored)
}
