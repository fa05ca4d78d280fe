// This file tests signals for which many processes wait.

package clustertest

import (
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestCrowds(t *testing.T) {
	sample.Heavy(t)
	b := newBuilder(t)
	for _, target := range []string{"native", "statefun", "beam", "local"} {
		t.Run(target, func(t *testing.T) {
			exe := b.sampled("crowd", target)
			var args []string
			if target != "local" {
				args = durable(t, target)
				t.Run("overdue", func(t *testing.T) { testOverdueCrowd(t, exe) })
				t.Run("stored", func(t *testing.T) { testStoredCrowd(t, exe) })
			}
			size := 10000
			if target == "statefun" || target == "beam" { // each process takes a hundred messages
				size = 1200
			}
			t.Run("large", func(t *testing.T) { testLargeCrowd(startNode(t, exe, args...), size) })
		})
	}
}

type hall struct {
	Waiting int
	Ended   map[string]int
}

// awaitHall waits for a state of the hall h, as long as that keeps changing.
func (n *node) awaitHall(want hall) {
	n.t.Helper()
	var last hall
	for changed := time.Now(); last.Waiting != want.Waiting || !maps.Equal(last.Ended, want.Ended); time.Sleep(20 * time.Millisecond) {
		var got hall
		if n.state("Hall", "h", &got); got.Waiting != last.Waiting || !maps.Equal(got.Ended, last.Ended) {
			last, changed = got, time.Now()
		} else if time.Since(changed) > 5*time.Minute {
			require.Equal(n.t, want, got)
		}
	}
}

func testLargeCrowd(n *node, size int) {
	const each = 20 // on clusters, a step at a signal is slower the more transactions wait for its lock
	n.call("NewHall", "h", 0)
	began := time.Now()
	for i := each; i <= size; i += each {
		n.call("Hall/h/Join", each, 24)
		n.awaitHall(hall{Waiting: i})
	}
	n.t.Logf("all wait after %v", time.Since(began))
	n.call("Hall/h/Send", 100, 0)
	n.awaitHall(hall{size, map[string]int{"job": 100, "canceled": size - 100}})
	n.waits()
	n.t.Logf("all have ended after %v", time.Since(began))
}

// testOverdueCrowd sends and cancels when pages of selects have timed out, and their processes have had no turn since.
func testOverdueCrowd(t *testing.T, exe string) {
	j := jobs{startNode(t, exe, "--data", t.TempDir(), "--virtual-clock")}
	j.call("NewHall", "h", 0)
	j.call("Hall/h/Join", 70, 1)
	j.call("Hall/h/Join", 40, 3)
	j.change(99, "drop")
	j.ok(j.client.SetFinal(t.Context(), true))
	j.advance(2 * time.Hour)
	j.ok(j.client.SetFinal(t.Context(), false))
	j.call("Hall/h/Send", 5, 70) // one for each receiver that is overdue
	j.call("Hall/h/Drain")
	j.awaitHall(hall{110, map[string]int{"timeout": 70, "job": 5, "canceled": 34, "left": 70}})
	j.waits()
}

// testStoredCrowd restores a backup with segments, pages and an unfinished close in the first version of their format. Its timeouts pass
// before the first batch. SFC_UPDATE=1 writes the backup if it is missing.
func testStoredCrowd(t *testing.T, exe string) {
	const stored = "testdata/crowd-v1.tar"
	if _, err := os.Stat(stored); err != nil && sample.Update() {
		args := []string{"--data", t.TempDir()} // under a virtual clock, each request also runs held processes
		n := startNode(t, exe, args...)
		n.call("NewHall", "h", 100)
		n.call("Hall/h/Join", 40, 1)
		n.awaitHall(hall{Waiting: 40})
		require.NoError(t, n.Stop())
		n = startNode(t, exe, append(args, "--hold")...)
		n.call("Hall/h/Send", 1, 100)
		text, err := os.ReadFile(n.backup())
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(stored, text, 0o600))
	}
	j := jobs{startNode(t, exe, "--data", t.TempDir(), "--restore", stored)}
	j.waits(append(slices.Repeat([]string{"Hall.wait select"}, 40), "sfc.wake", "sfc.finishClose")...)
	j.ok(j.client.ResumeProcesses(t.Context()))
	j.call("Hall/h/Drain")
	j.awaitHall(hall{40, map[string]int{"job": 1, "canceled": 39, "left": 100}})
	j.waits()
}
