// This file runs the Go tests of a program that uses channels, timers, locks and outside calls.

package plain

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestConcurrentProcessesInTests(t *testing.T) {
	sample.Slow(t, "it builds and runs the tests of another module")
	archive, err := os.ReadFile("testdata/concurrent.txtar")
	require.NoError(t, err)
	dir := unpack(t, string(archive))
	sums, err := os.ReadFile("../../go.sum")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go.sum"), sums, 0o600))
	file, remove, err := OverlayWith(dir, []string{"."}, map[string]Outside{"desk/far": { // as in its sfc.yaml
		Timeout: 10 * time.Second, Retries: Retries{MaxBackoff: 3 * time.Second},
		Functions: map[string]Retries{"Thrice": {Attempts: 3, Backoff: 2 * time.Second}, "Tell": {Attempts: 1}},
	}})
	require.NoError(t, err)
	defer func() { require.NoError(t, remove()) }()
	c := exec.Command("go", "test", "-vet=off", "-count=20", "-overlay", file, ".")
	c.Dir = dir
	text, err := c.CombinedOutput()
	require.NoError(t, err, "%s", text)
}
