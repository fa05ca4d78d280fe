// This file measures how many workflows a cluster runs in a second.

package clustertest

import (
	"crypto/rand"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// withWork is the edit that adds the measured workflow to testdata/pay.
var withWork = []string{"// Move is an ordinary request.", `
//sfc:process
func Work(t *Till) error {
	t.add(1, 0)
	_, err := bank.Fetch(0)
	t.add(0, 1)
	return err
}
`}

// work lets 2,048 clients call workflows, each client for a till of its own. It returns the number
// of workflows per second after a warm-up.
func (n *node) work(warmUp, measured time.Duration) float64 {
	const streams, clientsPerStream = 8, 256
	var done atomic.Int64
	var isOver atomic.Bool
	var clients sync.WaitGroup
	for i := range streams {
		stream := n.client.Stream()
		for j := range clientsPerStream {
			clients.Go(func() {
				for r := request("Work", strconv.Itoa(i*clientsPerStream+j)); !isOver.Load(); done.Add(1) {
					r.ID = rand.Text()
					a, err := stream.Call(n.t.Context(), r)
					for err == nil && a.Code == "Unavailable" { // The process has not returned yet.
						a, err = stream.Call(n.t.Context(), r)
					}
					if err != nil || a.Code != "" {
						n.t.Error(err, a.Detail)
						return
					}
				}
			})
		}
	}
	time.Sleep(warmUp)
	before := done.Load()
	time.Sleep(measured)
	rate := float64(done.Load()-before) / measured.Seconds()
	isOver.Store(true)
	clients.Wait()
	return rate
}

// BenchmarkWorkflows reports the workflows per second of the release 971087c0, of the current code,
// and of the current code with three shards. The servers run one after another.
func BenchmarkWorkflows(b *testing.B) {
	today := newBuilder(b)
	release := today.released("971087c0")
	for _, name := range engineNames {
		b.Run(name, func(b *testing.B) {
			target, onFlink := strings.CutSuffix(name, "-flink")
			args, warmUp := []string{}, 3*time.Second
			if onFlink {
				sample.With(b, sample.Engines)
				args, warmUp = []string{"--workers=1"}, 30*time.Second
			}
			rateOf := func(exe string, more ...string) float64 {
				n := startNode(b, exe, append(append(more, args...), "--data", b.TempDir())...)
				defer func() { require.NoError(b, n.Stop()) }()
				n.send(false, func(i int) (string, any, bool) { return "NewTill", fmt.Sprint(i), i < 2048 })
				return n.work(warmUp, 20*time.Second)
			}
			old, exe := release.pay(target, withWork...), today.pay(target, withWork...)
			released, whole := rateOf(old), rateOf(exe)
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(released, "released/s")
			b.ReportMetric(whole, "workflows/s")
			b.ReportMetric(whole/released, "ratio")
			b.ReportMetric(rateOf(exe, "--mirror-shards=3"), "three-shards/s")
		})
	}
}
