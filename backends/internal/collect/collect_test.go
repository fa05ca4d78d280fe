// This file tests the collector on a store in memory.

package collect_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/internal/collect"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A heap is a store, and its own snapshot.
type heap struct {
	signals map[string]string
	state   string
	process execution.Process
	fails   string // the name of a method

	revision, scans, largest int
}

func (h *heap) result(method string) error {
	if h.fails == method {
		return errors.New("the test fails it")
	}
	return nil
}

func (h *heap) Revision() any { return h.revision }
func (h *heap) Check() error  { return h.result("Check") }
func (h *heap) Settle() error { return h.result("Settle") }

func (h *heap) View(_ context.Context, m *collect.Marks, f func(collect.Snapshot) error) error {
	if m == nil {
		return f(h)
	}
	return errors.Join(f(h), h.result("View"))
}

func (h *heap) Delete(_ context.Context, records []collect.Record) (int, error) {
	for _, r := range records {
		delete(h.signals, r.Key)
	}
	h.largest = max(h.largest, len(records))
	return len(records), nil
}

func (h *heap) Signals(prefix string, f func(string, []byte, bool)) error {
	for key, value := range h.signals {
		if strings.HasPrefix(key, prefix) {
			f(key, []byte(key+value), false)
		}
	}
	return nil
}

func (h *heap) States(f func([]byte)) error {
	h.scans++
	f([]byte(h.state))
	return h.result("States")
}

func (h *heap) Processes(f func(*execution.Process)) error {
	f(&h.process)
	return h.result("Processes")
}

// collector returns a function that lets time pass for a collector of h.
func (h *heap) collector(t *testing.T, batch int) func(time.Duration) {
	clock := new(execution.Clock)
	c := collect.New(&runner.Program{Types: []*runner.EntityType{{Name: "SfcSignal", Internal: true}}}, h, clock, slog.New(slog.DiscardHandler))
	c.Batch = batch
	t.Cleanup(c.Close)
	return func(d time.Duration) {
		clock.Set(clock.Now().Add(d))
		c.Poll(t.Context())
	}
}

func id(n int) string { return fmt.Sprintf("x%0*dz", 20+n%5, n) }

func TestRandomGraphs(t *testing.T) {
	const signals = 40
	r := sample.Rand(t, 0)
	for round := range 40 {
		batch := []int{10, 1000}[round%2]
		want := []string{"closing", strings.Repeat("0f", 16)}
		h := &heap{signals: map[string]string{want[0]: "", want[1]: ""}, state: "ab" + id(0), process: execution.Process{
			Key: id(1), Calls: []execution.Call{{Arguments: []byte(id(2))}}, Abandoned: &execution.Process{Arguments: []byte(id(3))},
		}}
		var edges [signals][]int
		for i := range signals {
			for _, suffix := range []string{"", "#v1"} {
				to := r.IntN(2 * signals)
				if batch < signals { // no cycles, which take a random time then
					to += i
				}
				h.signals[id(i)+suffix], edges[i] = id(to), append(edges[i], to)
			}
		}
		for next := []int{0, 1, 2, 3}; len(next) > 0; next = next[1:] {
			if i := next[0]; i < signals && !slices.Contains(want, id(i)) {
				want, next = append(want, id(i), id(i)+"#v1"), append(next, edges[i]...)
			}
		}
		pass := h.collector(t, batch)
		for range signals {
			pass(time.Hour)
		}
		require.ElementsMatch(t, want, slices.Collect(maps.Keys(h.signals)))
		require.LessOrEqual(t, h.largest, 2*batch)
	}
}

func TestErrorsKeepAllRecords(t *testing.T) {
	for _, method := range []string{"View", "States", "Processes", "Settle", "Check"} {
		h := &heap{signals: map[string]string{id(0): ""}, fails: method}
		pass := h.collector(t, 10)
		for range 3600 {
			pass(time.Second)
		}
		require.Len(t, h.signals, 1, method)
		require.Less(t, h.scans, 10, "it backs off")
		h.fails = ""
		pass(time.Hour)
		require.Empty(t, h.signals, method)
	}
}

func TestScansAreAmortized(t *testing.T) {
	h := &heap{signals: map[string]string{}, state: id(0) + strings.Repeat(" ", 10<<20)}
	pass := h.collector(t, 10)
	pass(time.Hour)
	require.Zero(t, h.scans, "there are no signals")
	h.signals[id(0)] = ""
	h.revision++
	pass(time.Hour)
	pass(time.Hour)
	require.Equal(t, 1, h.scans, "nothing has changed since the first")
	for range 60 {
		h.revision++
		pass(time.Second)
	}
	require.Equal(t, 3, h.scans, "the large state makes the pauses longer")
}
