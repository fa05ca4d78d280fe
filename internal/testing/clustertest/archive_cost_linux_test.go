// This file measures what an archive costs, what it loses, and how long a restore takes.

package clustertest

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

var archiveInS3 = flag.Bool("s3", false, "let BenchmarkArchive use MinIO instead of a folder")

// withTills is the edit of testdata/pay for BenchmarkArchive.
var withTills = []string{"// NewOrder creates an order.", `
func MakeTills(first, n int) {
	for i := range n {
		NewTill(fmt.Sprint(first + i))
	}
}

func (t *Till) Mark(n int) { t.Expired = n }
`}

const busyTills = 10_000

// BenchmarkArchive measures a single server on native. Run it with -benchtime 1x.
func BenchmarkArchive(b *testing.B) {
	build := newBuilder(b)
	exe := build.pay("native", withTills...)
	fresh := func(b *testing.B) archive { return folderArchive(b, build, exe) }
	if *archiveInS3 {
		build.run(build.root, "go", "build", "-tags=s3", "-ldflags=-w", "-o", build.dir, "./cmd/sfc")
		m, count := startMinio(b), 0
		fresh = func(b *testing.B) archive {
			count++
			return m.archive(b, build, exe, strconv.Itoa(count))
		}
	}
	b.Run("transfers", func(b *testing.B) { measureArchiving(b, fresh) })
	b.Run("loss", func(b *testing.B) { measureLoss(b, fresh) })
	for _, count := range []int{100_000, 1_000_000} {
		b.Run(fmt.Sprint("restore/", count), func(b *testing.B) {
			data := "--data=" + b.TempDir()
			// The first archive has the entities in its commits, and the second in its base.
			for _, kind := range []string{"commits", "base"} {
				a := fresh(b)
				n := startNode(b, exe, data, a.flag())
				a.awaitBase()
				if kind == "commits" {
					n.makeTills(count)
				}
				n.awaitArchived()
				require.NoError(b, n.Stop())
				measureRestore(b, a, kind).call("Till/0/Move", strconv.Itoa(count-1))
			}
		})
	}
}

func (n *node) makeTills(count int) {
	const step = 1000
	for first := 0; first < count; first += step {
		n.call("MakeTills", first, step)
	}
}

// startTransfers lets 256 generated clients send transfers. stop returns their rate.
func (n *node) startTransfers() (stop func() float64) {
	n.makeTills(busyTills)
	ctx, cancel := context.WithCancel(n.t.Context())
	var done atomic.Int64
	var clients sync.WaitGroup
	stream, begin := n.client.Stream(), time.Now()
	for i := range uint64(256) {
		rnd := sample.Rand(n.t, i)
		clients.Go(func() {
			for {
				a, err := stream.Call(ctx, request(fmt.Sprint("Till/", rnd.IntN(busyTills), "/Move"), strconv.Itoa(rnd.IntN(busyTills))))
				if ctx.Err() != nil || !assert.NoError(n.t, err) || !assert.Empty(n.t, a.Code, a.Detail) {
					return
				}
				done.Add(1)
			}
		})
	}
	return func() float64 {
		defer clients.Wait()
		defer cancel()
		return float64(done.Load()) / time.Since(begin).Seconds()
	}
}

// reportMedians reports the median for each unit, and logs all values.
func reportMedians(b *testing.B, values map[string][]float64) {
	b.ReportMetric(0, "ns/op")
	for unit, all := range values {
		slices.Sort(all)
		b.ReportMetric(all[len(all)/2], unit)
		b.Logf("%s: %.2f", unit, all)
	}
}

// measureArchiving lets new servers with and without an archive take turns.
func measureArchiving(b *testing.B, fresh func(*testing.B) archive) {
	var rates [2][]float64
	var ratios []float64
	for pair := range 7 {
		a := fresh(b)
		for _, side := range []int{pair % 2, 1 - pair%2} {
			args := []string{"--data=" + b.TempDir()}
			if side == 0 {
				args = append(args, a.flag())
			}
			n := startNode(b, a.native, args...)
			stop := n.startTransfers()
			time.Sleep(6 * time.Second)
			rates[side] = append(rates[side], stop())
			require.NoError(b, n.Kill())
		}
		ratios = append(ratios, rates[0][pair]/rates[1][pair])
	}
	reportMedians(b, map[string][]float64{"with/s": rates[0], "without/s": rates[1], "ratio": ratios})
}

// measureLoss kills servers under load. It compares the times at which the last acknowledged and the last restored request of one client were sent.
func measureLoss(b *testing.B, fresh func(*testing.B) archive) {
	const kills = 9 // spread over the second between two uploads
	var lost []float64
	for i := range time.Duration(kills) {
		a := fresh(b)
		n := startNode(b, a.native, "--data="+b.TempDir(), a.flag())
		n.awaitArchived()
		stop := n.startTransfers()
		var sent time.Duration
		for begin := time.Now(); sent < 2*time.Second+i*time.Second/kills; {
			sent = time.Since(begin)
			n.call("Till/0/Mark", int(sent))
		}
		require.NoError(b, n.Kill())
		stop()
		var restored struct{ Expired time.Duration }
		n = a.restore()
		n.state("Till", "0", &restored)
		require.NoError(b, n.Kill())
		lost = append(lost, (sent - restored.Expired).Seconds())
	}
	reportMedians(b, map[string][]float64{"lost-s": lost})
	b.ReportMetric(slices.Max(lost), "most-lost-s")
}

// measureRestore reports the time and the peak memory of `sfc restore`, and starts a server on its result.
func measureRestore(b *testing.B, a archive, kind string) *node {
	var seconds, peaks []float64
	var data string
	for range 3 {
		data = "--data=" + b.TempDir()
		cmd, begin, peak := a.command("restore", data), time.Now(), 0.0
		require.NoError(b, cmd.Start())
		for ; ; time.Sleep(2 * time.Millisecond) { // the peak that Wait returns includes that of this process
			status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", cmd.Process.Pid))
			if !bytes.Contains(status, []byte("VmHWM")) { // it has ended
				break
			}
			peak = number(b, `VmHWM:\s+(\d+) kB`, status) / 1024
		}
		require.NoError(b, cmd.Wait())
		seconds, peaks = append(seconds, time.Since(begin).Seconds()), append(peaks, peak)
	}
	reportMedians(b, map[string][]float64{kind + "-s": seconds, kind + "-MiB": peaks})
	return startNode(b, a.native, data)
}
