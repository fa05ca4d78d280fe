// This file tests that every durable target remembers a changed past, and follows renamed functions, errors and locks.

package clustertest

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// TestChangedPast also restores a backup with the first version of the record of a past, a dropped error, and a select that a goroutine can end.
// SFC_UPDATE=1 writes the backup if it is missing.
func TestChangedPast(t *testing.T) {
	sample.Slow(t, "it builds three versions of a program for three targets")
	const stored = "testdata/past-v1.tar"
	edits := []string{
		`o.note("charge")`, "",
		"guard sync.Mutex", "mu sync.Mutex //sfc:was guard", "guard", "mu",
		"var errEmpty", "//sfc:was errEmpty\nvar errSoldOut", "errEmpty", "errSoldOut",
		"func (o *Order) pack", "//sfc:was pack\nfunc (o *Order) wrap", "o.pack", "o.wrap",
	}
	lastEdits := slices.Concat(edits, []string{`o.note("ship")`, `o.note("charge"); o.note("ship")`})
	finish := func(n *node) {
		n.ok(n.client.ResumeProcesses(n.t.Context()))
		n.ok(n.client.Advance(n.t.Context(), 1200000*time.Hour))
		require.Equal(n.t, []string{"charge", "packed true true", "inspected", "ship"}, n.order("o").Steps)
		require.NoError(n.t, n.Stop())
	}
	for _, target := range sample.Some([]string{"native", "statefun"}, "beam") {
		t.Run(target+"/upgrades", func(t *testing.T) {
			b := newBuilder(t)
			args := slices.Clip(append(durable(t, target), "--virtual-clock"))
			n := startNode(t, b.edited("past", target), args...)
			n.call("NewOrder", "o")
			n.call("Order/o/Place")
			n.ok(n.client.Advance(t.Context(), time.Second))
			require.NoError(t, n.Stop())

			n = startNode(t, b.edited("past", target, edits...), args...)
			n.call("Order/o/Inspect")
			n.ok(n.client.Advance(t.Context(), 2*time.Hour))
			if _, err := os.Stat(stored); err != nil && sample.Update() {
				text, err := os.ReadFile(n.backup())
				require.NoError(t, err)
				require.NoError(t, os.WriteFile(stored, text, 0o600))
				return // the backup is final
			}
			require.NoError(t, n.Stop())

			finish(startNode(t, b.edited("past", target, lastEdits...), args...))
		})
		t.Run(target+"/stored", func(t *testing.T) {
			b := newBuilder(t)
			b.lower(target, b.editedSource("past"), ".")
			b.lower(target, b.editedSource("past", edits...), ".")
			args := append(durable(t, target), "--virtual-clock", "--restore", stored)
			finish(startNode(t, b.edited("past", target, lastEdits...), args...))
		})
	}
}
