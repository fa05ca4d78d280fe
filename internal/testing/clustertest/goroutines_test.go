// This file tests processes with goroutines, signals and timers that stop, with real outside calls.

package clustertest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

const hour = 3_600_000 // in milliseconds

var outsideHangs = api.Outside{Function: "courier.Ask", Error: "DeadlineExceeded"}

// flows returns an executable of testdata/flows; see builder.pay.
func (b builder) flows(target string, edits ...string) string {
	return b.edited("flows", target, edits...)
}

type flow struct {
	Results   []string
	Sum, Most int
}

// flow waits until an order has a result, and returns it.
func (n *node) flow(id string) (f flow) {
	n.t.Helper()
	for end := time.Now().Add(3 * time.Minute); len(f.Results) == 0; time.Sleep(10 * time.Millisecond) {
		require.True(n.t, time.Now().Before(end), "order %s has no result", id)
		n.state("Order", id, &f)
	}
	return f
}

// waits waits until the processes are the given ones, without their ids.
func (n *node) waits(want ...string) {
	n.t.Helper()
	require.EventuallyWithT(n.t, func(t *assert.CollectT) {
		list, err := n.client.Processes(n.t.Context(), 0, false)
		require.NoError(t, err)
		require.Empty(t, list.Code, list.Detail)
		var got []string
		for _, p := range list.Processes {
			got = append(got, strings.Join(strings.Fields(fmt.Sprintln(p.Method, p.Waits, p.Code)), " "))
		}
		require.ElementsMatch(t, want, got)
	}, time.Minute, 50*time.Millisecond)
}

// answering returns the name of a courier, and a function that makes it answer "offer".
func answering(t testing.TB) (name string, answer func()) {
	name = filepath.Join(t.TempDir(), "courier")
	return name, func() {
		require.NoError(t, os.WriteFile(name+".new", []byte("offer"), 0o600))
		require.NoError(t, os.Rename(name+".new", name))
	}
}

func TestGoroutines(t *testing.T) {
	sample.Slow(t, "it builds a program for four targets")
	b := newBuilder(t)
	for _, target := range sample.Some([]string{"native", "beam"}, "local", "statefun") {
		t.Run(target, func(t *testing.T) {
			exe := b.flows(target)
			if target == "local" {
				testFlows(t, startNode(t, exe), 120)
				return
			}
			t.Run("flows", func(t *testing.T) { testFlows(t, startNode(t, exe, durable(t, target)...), 120) })
			t.Run("kills", func(t *testing.T) {
				n := startNode(t, exe, durable(t, target)...)
				testKilledFlows(t, n, func() {
					require.NoError(t, n.Kill())
					require.NoError(t, n.Restart(t.Context()))
				})
			})
			t.Run("stored sample", func(t *testing.T) { testStoredFlows(t, exe) })
			if target == "native" {
				t.Run("poison", func(t *testing.T) { testPoison(t, startNode(t, exe, durable(t, target)...)) })
				t.Run("upgrades", func(t *testing.T) { testUpgradedFlows(t, b, exe) })
			}
		})
	}
}

func TestGoroutinesOnFlink(t *testing.T) {
	sample.With(t, sample.Engines)
	b := newBuilder(t)
	for _, target := range []string{"statefun", "beam"} {
		t.Run(target, func(t *testing.T) {
			n := startNode(t, b.flows(target), "--data", t.TempDir(), "--workers=2")
			testFlows(t, n, 12)
		})
	}
}

func testFlows(t *testing.T, n *node, orders int) {
	good, answer := answering(t)
	answer()
	for i := range orders {
		n.call("NewOrder", fmt.Sprint(i))
		n.call(fmt.Sprintf("Order/%d/Quote", i), []string{"hanging", "down", good}, hour)
	}
	for i := range orders {
		require.Equal(t, []string{"offer"}, n.flow(fmt.Sprint(i)).Results, "order %d", i)
	}
	for _, id := range []string{"late", "cancelled", "stopped", "spread", "idle", "count"} {
		n.call("NewOrder", id)
	}
	n.call("Order/late/Quote", []string{"hanging", "down"}, 100)
	require.Equal(t, []string{"no courier"}, n.flow("late").Results)
	n.call("Order/cancelled/Quote", []string{"hanging"}, hour)
	n.call("Order/stopped/Hang")
	n.waits("Order.quote courier.Ask", "Order.Hang$1 courier.Ask")
	n.call("Order/cancelled/Cancel")
	n.call("Order/stopped/Stop")
	require.Equal(t, []string{"cancelled"}, n.flow("cancelled").Results)
	require.Equal(t, []string{"context canceled"}, n.flow("stopped").Results)

	n.call("Order/spread/Spread", orders, 5)
	spread := n.flow("spread")
	require.Equal(t, orders*(orders+1)/2, spread.Sum)
	require.LessOrEqual(t, spread.Most, 5)

	n.call("Order/count/CountHanging")
	n.waits()
	var count flow
	n.state("Order", "count", &count)
	require.Zero(t, count.Sum, "calls that nobody waits for are canceled")

	for i := range 2 * orders {
		n.call("Order/idle/Touch", 1000+(i%3-1)*i)
	}
	n.call("Order/idle/Replace", 60)
	n.waits("Order.idle timer")
	n.call("Order/idle/Touch", 0)
	n.waits()
	require.Equal(t, []string{"idle"}, n.flow("idle").Results)

	n.call("Deadlock")
	n.waits("deadlock Deadlock")
	list, err := n.client.Processes(t.Context(), 0, true)
	require.NoError(t, err)
	require.Contains(t, list.Processes[0].Detail, fmt.Sprintf("1 at flows.go:%d, 1 at flows.go:%d", lineOf(t, "the goroutine waits"), lineOf(t, "the process waits")))
}

func lineOf(t *testing.T, comment string) int {
	text, err := os.ReadFile("testdata/flows/flows.go")
	require.NoError(t, err)
	return 1 + slices.IndexFunc(strings.Split(string(text), "\n"), func(line string) bool { return strings.Contains(line, comment) })
}

// testKilledFlows calls kill in the middle of two races and a fan-out.
func testKilledFlows(t *testing.T, n *node, kill func()) {
	slow, answer := answering(t)
	for _, id := range []string{"won", "cancelled", "spread"} {
		n.call("NewOrder", id)
	}
	n.call("Order/won/Quote", []string{"hanging", slow}, hour)
	n.call("Order/cancelled/Quote", []string{"hanging", "down"}, hour)
	n.waits("Order.quote courier.Ask", "Order.quote courier.Ask")
	n.call("Order/spread/Spread", 300, 7)
	for f := (flow{}); f.Sum == 0; {
		n.state("Order", "spread", &f)
	}
	kill()
	answer()
	n.call("Order/cancelled/Cancel")
	require.Equal(t, []string{"cancelled"}, n.flow("cancelled").Results)
	require.Equal(t, []string{"offer"}, n.flow("won").Results)
	require.Equal(t, 300*301/2, n.flow("spread").Sum)
	n.waits()
}

// waitingFlows starts a process of each kind, on a virtual clock.
func waitingFlows(n *node) {
	n.ok(n.client.SetOutside(n.t.Context(), outsideHangs))
	for _, id := range []string{"cancelled", "stopped", "idle", "late"} {
		n.call("NewOrder", id)
	}
	n.call("Order/cancelled/Quote", []string{"a", "b"}, 1_000_000*hour)
	n.call("Order/late/Quote", []string{"a"}, hour)
	n.call("Order/stopped/Hang")
	n.call("Order/idle/Touch", 30)
	n.ok(n.client.Advance(n.t.Context(), time.Second))
}

// finishFlows checks that the processes of waitingFlows go on.
func finishFlows(t *testing.T, n *node) {
	n.ok(n.client.SetOutside(t.Context(), outsideHangs))
	n.call("Order/cancelled/Cancel")
	n.call("Order/stopped/Stop")
	n.ok(n.client.Advance(t.Context(), 2*time.Hour))
	n.waits()
	n.call("Order/idle/Touch", 1)
	n.ok(n.client.Advance(t.Context(), time.Minute))
	for id, want := range map[string][]string{"cancelled": {"cancelled"}, "stopped": {"context canceled"}, "idle": {"idle", "idle"}, "late": {"no courier"}} {
		require.Equal(t, want, n.flow(id).Results)
	}
}

// testStoredFlows restores a backup with goroutines, signals and timers in the first version of their format. SFC_UPDATE=1 writes it if it is missing.
func testStoredFlows(t *testing.T, exe string) {
	const stored = "testdata/flows-v1.tar"
	if _, err := os.Stat(stored); err != nil && sample.Update() {
		n := startNode(t, exe, "--data", t.TempDir(), "--virtual-clock")
		waitingFlows(n)
		text, err := os.ReadFile(n.backup())
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(stored, text, 0o600))
	}
	n := startNode(t, exe, "--data", t.TempDir(), "--virtual-clock", "--restore", stored)
	n.ok(n.client.SetOutside(t.Context(), outsideHangs))
	n.ok(n.client.ResumeProcesses(t.Context()))
	finishFlows(t, n)
}

func testUpgradedFlows(t *testing.T, b builder, first string) {
	args := []string{"--data", t.TempDir(), "--virtual-clock"}
	n := startNode(t, first, args...)
	waitingFlows(n)
	require.NoError(t, n.Stop())

	b.flags = []string{"--drop-old-code"}
	err := newNode(t, b.flows("native", `offers <- offer`, `offers <- offer + "!"`), args...).Restart(t.Context())
	require.ErrorContains(t, err, "this program cannot continue some processes")
	require.ErrorContains(t, err, "quote")

	more := "func (o *Order) Wait() { go func() { o.note(<-make(chan string)) }() }\n\nfunc (o *Order) Cancel()"
	finishFlows(t, startNode(t, b.flows("native", "func (o *Order) Cancel()", more, "	mu      sync.Mutex\n", "", "	o.mu.Lock()\n	defer o.mu.Unlock()\n", "", `"sync"`, ""), args...))
}

func testPoison(t *testing.T, n *node) {
	_, _ = n.client.Call(t.Context(), request("Explode")) // the program may die before it answers
	for start := 0; ; start++ {
		require.Less(t, start, 10)
		list, err := n.client.Processes(t.Context(), 0, true)
		for ; err == nil && len(list.Processes) == 0; list, err = n.client.Processes(t.Context(), 0, true) {
			time.Sleep(10 * time.Millisecond)
		}
		if err == nil {
			require.Contains(t, list.Processes[0].Detail, "courier.Explode: the program has died 5 times during this call")
			return
		}
		_ = n.Kill()
		_ = n.Restart(t.Context()) // it may die before it listens
	}
}

// BenchmarkFanOut reports the time per outside call in fan-outs of two sizes, with 50 calls at a time, and their ratio.
func BenchmarkFanOut(b *testing.B) {
	build := newBuilder(b)
	for _, target := range []string{"native", "statefun", "beam"} {
		b.Run(target, func(b *testing.B) {
			n := startNode(b, build.flows(target), "--data", b.TempDir())
			each := func(calls int) float64 {
				id, begin := fmt.Sprint(calls), time.Now()
				n.call("NewOrder", id)
				n.call("Order/"+id+"/Spread", calls, 50)
				require.Equal(b, calls*(calls+1)/2, n.flow(id).Sum)
				return float64(time.Since(begin).Microseconds()) / float64(calls)
			}
			each(100)
			small, large := each(1000), each(10_000)
			b.ReportMetric(large, "µs/call")
			b.ReportMetric(large/small, "10000/1000")
		})
	}
}
