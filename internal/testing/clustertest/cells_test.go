// This file measures a worker of beam whose cells exceed its cache.

package clustertest

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"flag"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

var cellRequests = flag.Int("cell-requests", 2_000_000, "number of requests in BenchmarkCells")

// stream sends count requests with ids like those of generated clients, in eight concurrent batches of 250.
func (n *node) stream(count int, f func(i int) (name string, argument any)) {
	const batch = 250
	var next atomic.Int64
	var clients sync.WaitGroup
	for range 8 {
		clients.Go(func() {
			for from := int(next.Add(batch)) - batch; from < count && !n.t.Failed(); from = int(next.Add(batch)) - batch {
				var body bytes.Buffer
				size := min(batch, count-from)
				for i := range size {
					r := request(f(from + i))
					arguments, err := json.Marshal(r.Args)
					assert.NoError(n.t, err)
					id := strings.Replace(api.NewID(time.Now()), "auto-", "call-", 1)
					line := api.Line{ID: id, Method: strings.TrimPrefix(r.Type+"."+r.Name, "."), Key: r.Key, Arguments: arguments}
					assert.NoError(n.t, json.NewEncoder(&body).Encode(line))
				}
				_, text, err := n.client.Raw(n.t.Context(), http.MethodPost, "/v1/requests", nil, body.Bytes())
				assert.Equal(n.t, size, bytes.Count(text, []byte(`"result":`)), "%v %.500s", err, text)
			}
		})
	}
	clients.Wait()
}

func megabytesIn(dir string) (size float64) {
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil { // compactions delete files
			size += float64(info.Size()) / 1e6
		}
		return nil
	})
	return size
}

// BenchmarkCells sends requests with ids to 100 entities, and then creates and reads entities of ten times the cache. It prints the memory
// after each tenth, and the times of restarts. The broker is that of the engine spawn, but outlives the server.
func BenchmarkCells(b *testing.B) {
	sample.With(b, sample.Engines)
	const cache, state, tills = 20_000_000, 2000, 100
	exe, data, requests := newBuilder(b).edited("tills", "beam"), b.TempDir(), *cellRequests
	address, broker, err := engines.StartKafka(b.TempDir(), "beam", slog.New(slog.DiscardHandler))
	require.NoError(b, err)
	b.Cleanup(func() { require.NoError(b, broker.Close()) })
	n := startNode(b, exe, "--kafka="+address, "--runner=prism", "--partitions=1", "--feed=false", "--changes=false", "--data", data, fmt.Sprint("--memory=", cache))
	cells := filepath.Join(data, "cells")
	phase := func(name string, count int, f func(i int) (string, any)) {
		for done := 0; done < count; done += count / 10 {
			begin := time.Now()
			n.stream(count/10, func(i int) (string, any) { return f(done + i) })
			require.False(b, b.Failed())
			fmt.Printf("%8d %s: %5.0f/s, resident %.0f MB, cache %.0f MB, folder %.0f MB\n", done+count/10, name, float64(count/10)/time.Since(begin).Seconds(),
				n.metric("process_resident_memory_bytes")/1e6, n.metric("sfc_engine_memory_bytes")/1e6, megabytesIn(cells))
		}
	}
	n.stream(tills, func(i int) (string, any) { return "NewTill", strconv.Itoa(i) })
	phase("requests", requests, func(i int) (string, any) { return fmt.Sprintf("Till/%d/Pay", i%tills), 1 })
	entities := min(requests/20, 10*cache/state)
	phase("created", entities, func(i int) (string, any) {
		var text strings.Builder
		for fmt.Fprintf(&text, "%08d", i); text.Len() < state; {
			text.WriteString(rand.Text()) // incompressible
		}
		return "NewTill", text.String()
	})
	order := sample.Rand(b, 0).Perm(entities)
	phase("changed", entities, func(i int) (string, any) { return fmt.Sprintf("Till/%08d/Pay", order[i]), 1 })
	for _, unit := range []string{"s-with-folder", "s-without-folder"} {
		require.NoError(b, n.Kill())
		if unit == "s-without-folder" {
			require.NoError(b, os.RemoveAll(cells))
		}
		begin := time.Now()
		require.NoError(b, n.Restart(b.Context()))
		require.Eventually(b, func() bool {
			a, err := n.client.State(b.Context(), "Till", "0")
			return err == nil && a.Code == ""
		}, 10*time.Minute, 10*time.Millisecond)
		fmt.Printf("%.1f %s, resident %.0f MB\n", time.Since(begin).Seconds(), unit, n.metric("process_resident_memory_bytes")/1e6)
		b.ReportMetric(time.Since(begin).Seconds(), unit)
		for i := range tills {
			var hot, cold struct{ Paid int }
			n.state("Till", strconv.Itoa(i), &hot)
			n.state("Till", fmt.Sprintf("%08d", order[entities-1-i]), &cold)
			require.Equal(b, []int{requests / tills, 1}, []int{hot.Paid, cold.Paid})
		}
	}
	b.ReportMetric(0, "ns/op")
}

// BenchmarkStalls reports the latency of one client with three brokers, while the worker deletes the requests that it has taken.
func BenchmarkStalls(b *testing.B) {
	sample.With(b, sample.Engines)
	n := startNode(b, newBuilder(b).edited("tills", "beam"), "--engine=spawn", "--runner=prism", "--brokers=3", "--data", b.TempDir())
	n.call("NewTill", "a")
	var millis []float64
	for start := time.Now(); time.Since(start) < 40*time.Second; {
		begin := time.Now()
		if n.call("Till/a/Pay", 1); begin.Sub(start) > 10*time.Second { // the brokers are warm
			millis = append(millis, time.Since(begin).Seconds()*1000)
		}
	}
	b.ReportMetric(median(millis), "ms-median")
	b.ReportMetric(slices.Max(millis), "ms-max")
	b.ReportMetric(0, "ns/op")
}
