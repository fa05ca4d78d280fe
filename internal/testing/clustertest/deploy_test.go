// This file tests servers that deploy a version without the data folder of the one before.

package clustertest

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// payVersions returns three versions of a program. The second can only continue the first one's literal with its IR, and the third cannot at all.
func payVersions(t *testing.T, target string) (first, moved, unfit string) {
	const start = "go ship(o)"
	const literal = `go func() { time.Sleep(time.Hour); o.note("woken") }()`
	b := newBuilder(t)
	b.flags = []string{"--drop-old-code"}
	return b.pay(target, start, literal), b.pay(target, start, `go func() { o.note("a"); o.note("b") }(); `+literal), b.pay(target, start, "")
}

func TestCheckPrecedesTheUpgrade(t *testing.T) {
	sample.Slow(t, "it builds three versions of a program")
	first, moved, unfit := payVersions(t, "beam")
	args := slices.Clip(append(durable(t, "beam")[2:], "--virtual-clock"))
	n := startNode(t, first, args...)
	n.call("NewOrder", "o")
	n.call("Order/o/Ship")
	require.ErrorContains(t, newNode(t, unfit, args...).Restart(t.Context()), "this program cannot continue some processes")
	n.call("Order/o/Ship") // the first version still has the entities
	require.NoError(t, n.Stop())

	require.NoError(t, startNode(t, unfit, append(args, "--hold")...).Stop())
	n = startNode(t, moved, args...)
	n.ok(n.client.ResumeProcesses(t.Context()))
	n.ok(n.client.Advance(t.Context(), 2*time.Hour))
	require.Equal(t, []string{"woken", "woken"}, n.order("o").Steps)
}

func TestCheckPrecedesTheUpgradeOnFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	first, moved, unfit := payVersions(t, "statefun")
	data := t.TempDir()
	args := []string{"--data", data, "--engine=spawn", "--virtual-clock"}
	n := startNode(t, first, args...)
	n.call("NewOrder", "o")
	n.call("Order/o/Ship")
	require.NoError(t, n.Stop())

	require.NoError(t, os.RemoveAll(filepath.Join(data, "mirror")))
	err := newNode(t, unfit, args...).Restart(t.Context())
	require.ErrorContains(t, err, "this program cannot continue some processes")
	require.NotContains(t, err.Error(), "starting the Flink job")

	n = startNode(t, moved, args...)
	n.ok(n.client.Advance(t.Context(), 2*time.Hour))
	require.Equal(t, []string{"woken"}, n.order("o").Steps)
}
