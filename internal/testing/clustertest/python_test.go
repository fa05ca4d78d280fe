// This file compares the cost of a program in the paper's Python subset with the same program in
// Go.

package clustertest

import (
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// BenchmarkPythonTransfers reports the processor time that a native server needs for a transfer.
// The servers take turns, and each figure is the median of the rounds.
func BenchmarkPythonTransfers(b *testing.B) {
	const accounts, rounds = 1000, 9
	builder := newBuilder(b)
	inGo := startNode(b, builder.edited("ycsb", "native"), "--data", b.TempDir())
	source := filepath.Join(builder.root, "examples", "python", "ycsb")
	inPython := startNode(b, builder.compile("native", source, "ycsb.py"), "--data", b.TempDir())
	for i := range accounts {
		inGo.call("NewAccount", strconv.Itoa(i), 1_000_000)
		inPython.call("NewAccount", strconv.Itoa(i), 1_000_000)
	}
	var goTimes, pythonTimes, ratios []float64
	for i := range rounds {
		goTimes = append(goTimes, transferTime(b, inGo, "Transfer", accounts))
		pythonTimes = append(pythonTimes, transferTime(b, inPython, "transfer", accounts))
		ratios = append(ratios, pythonTimes[i]/goTimes[i])
	}
	for unit, values := range map[string][]float64{"go-µs": goTimes, "python-µs": pythonTimes, "ratio": ratios} {
		slices.Sort(values)
		b.ReportMetric(values[rounds/2], unit)
	}
}

// transferTime sends transfers from 64 clients, and returns the server's CPU time per transfer in
// microseconds.
func transferTime(b *testing.B, n *node, method string, accounts int64) float64 {
	const count, metric = 40_000, "process_cpu_seconds_total"
	stream, before := n.client.Stream(), n.metric(metric)
	require.GreaterOrEqual(b, before, 0.0, "the server has no metric %s", metric)
	var sent atomic.Int64
	var clients sync.WaitGroup
	for range 64 {
		clients.Go(func() {
			for i := sent.Add(1); i <= count; i = sent.Add(1) {
				from, to := strconv.FormatInt(i%accounts, 10), strconv.FormatInt((7*i+1)%accounts, 10)
				a, err := stream.Call(b.Context(), request("Account/"+from+"/"+method, to, 1))
				assert.True(b, err == nil && a.Code == "", "%v %s", err, a.Body)
			}
		})
	}
	clients.Wait()
	return (n.metric(metric) - before) / count * 1e6
}
