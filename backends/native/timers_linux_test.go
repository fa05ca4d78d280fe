// This file measures the memory that timers take.

package native_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// TestTimersTakeNoMemory starts a program on a folder with many timers. It must need hardly more memory than on an empty one.
func TestTimersTakeNoMemory(t *testing.T) {
	sample.Slow(t, "it builds a program, and stores up to a million timers")
	t.Setenv("GOGC", "100") // of the server
	exe, dir := buildShop(t), t.TempDir()
	timers := 100_000
	if sample.All() {
		timers = 1_000_000
	}
	start := func(data string) (*child.Program, *api.Client, *exec.Cmd) {
		cmd := exec.Command(exe, "--listen", "127.0.0.1:0", "--data", filepath.Join(dir, data))
		p, err := child.Serve(t.Context(), cmd)
		require.NoError(t, err)
		return p, &api.Client{Endpoint: func() string { return p.URL }}, cmd
	}
	call := func(c *api.Client, r api.Request) {
		a, err := c.Call(t.Context(), r)
		require.NoError(t, err)
		require.Empty(t, a.Code, a.Detail)
	}
	measure := func(data string) int {
		p, c, cmd := start(data)
		call(c, api.Request{Name: "NewOrder", Args: []any{"last"}})
		used := memoryOf(t, cmd.Process.Pid)
		require.NoError(t, p.End(syscall.SIGTERM))
		return used
	}

	p, c, _ := start("many")
	call(c, api.Request{Name: "NewOrder", Args: []any{"a"}})
	for range timers / 1000 {
		call(c, api.Request{Type: "Order", Key: "a", Name: "Remind", Args: []any{1000}})
	}
	require.NoError(t, p.End(syscall.SIGTERM))
	empty, many := measure("empty"), measure("many")
	t.Logf("%d MiB with %d timers, %d MiB without", many>>20, timers, empty>>20)
	require.Less(t, many-empty, 50<<20)
}

// memoryOf returns the memory that a process has used at most, in bytes.
func memoryOf(t *testing.T, pid int) int {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	require.NoError(t, err)
	_, rest, ok := strings.Cut(string(text), "VmHWM:")
	require.True(t, ok)
	kib, err := strconv.Atoi(strings.Fields(rest)[0])
	require.NoError(t, err)
	return kib << 10
}
