// This file tests how much memory a start needs. The race detector needs several times as much.

//go:build !race

package storage

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

var peakMemory = regexp.MustCompile(`VmHWM:\s+(\d+) kB`)

// TestMemoryOfRecovery starts a program on the folder of one that was killed right after a very large transaction. If the start
// needed much more memory than the transaction, the program might run, but not start again.
func TestMemoryOfRecovery(t *testing.T) {
	sample.Slow(t, "it writes, copies and recovers 120 MiB")
	t.Setenv("GOGC", "100") // of the server
	const batch = 120 << 20
	left, inLogs := "", int64(0)
	for left == "" { // until the folder is copied before the batch is flushed from the log to a table
		dir := t.TempDir()
		e := open(t, dir, Options{})
		b := e.db.NewBatch()
		for i := range batch >> 20 {
			require.NoError(t, b.Set(fmt.Append(nil, "x", i), make([]byte, 1<<20), nil)) // layout.go has no such keys
		}
		require.NoError(t, b.Commit(pebble.Sync))
		copied := t.TempDir()
		err := os.CopyFS(copied, os.DirFS(dir))
		require.NoError(t, e.Close())
		if errors.Is(err, os.ErrNotExist) { // the database has deleted a file meanwhile
			continue
		}
		require.NoError(t, err)
		logs, err := filepath.Glob(filepath.Join(copied, Folder, "*.log"))
		require.NoError(t, err)
		inLogs = 0
		for _, name := range logs {
			info, err := os.Stat(name)
			require.NoError(t, err)
			inLogs += info.Size()
		}
		if _, err := check(copied); err == nil && inLogs > batch {
			left = copied
		}
	}
	c, _, _ := serve(t, `exec "$0" "$@"`, left)
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", c.Process.Pid))
	require.NoError(t, err)
	peak, err := strconv.Atoi(peakMemory.FindStringSubmatch(string(status))[1])
	require.NoError(t, err)
	t.Logf("a start after a transaction of %d MiB takes up to %d MiB", inLogs>>20, peak>>10)
	require.Less(t, peak<<10, 4*batch)
}
