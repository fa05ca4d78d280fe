// This file measures how the cost of a transaction depends on the numbers of shards, workers and entities.

package clustertest

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"log/slog"
	mathrand "math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

const manyTills = 10_000

// send sends the requests that f returns from 256 clients, until f returns false. With ids, each has a request id.
func (n *node) send(ids bool, f func(i int) (name string, argument any, more bool)) {
	var next atomic.Int64
	var clients sync.WaitGroup
	for range 256 {
		clients.Go(func() {
			for name, argument, more := f(int(next.Add(1) - 1)); more && !n.t.Failed(); name, argument, more = f(int(next.Add(1) - 1)) {
				r := request(name, argument)
				if ids {
					r.ID = rand.Text()
				}
				if a, err := n.client.Call(n.t.Context(), r); err != nil || a.Code != "" {
					n.t.Error(name, err, a.Detail)
				}
			}
		})
	}
	clients.Wait()
}

// startTills starts a server of testdata/pay, and creates the tills.
func startTills(b *testing.B, exe string, args ...string) *node {
	n := startNode(b, exe, append(args, "--data", b.TempDir())...)
	n.send(false, func(i int) (string, any, bool) { return "NewTill", strconv.Itoa(i), i < manyTills })
	return n
}

// transfer sends transfers with ids between uniformly chosen tills, and returns their number and rate.
func (n *node) transfer(seed uint64, d time.Duration) (count, rate float64) {
	var sent atomic.Int64
	begin := time.Now()
	n.send(true, func(i int) (string, any, bool) {
		sent.Add(1)
		rng := mathrand.New(mathrand.NewPCG(seed, uint64(i)))
		return fmt.Sprintf("Till/%d/Move", rng.IntN(manyTills)), strconv.Itoa(rng.IntN(manyTills)), time.Since(begin) < d
	})
	count = float64(sent.Load() - 256)
	return count, count / time.Since(begin).Seconds()
}

func median(all []float64) float64 { return slices.Sorted(slices.Values(all))[len(all)/2] }

// BenchmarkShards reports the throughput of beam with several shards in one process, as a ratio to that with one. The servers take turns.
func BenchmarkShards(b *testing.B) {
	exe, seed := newBuilder(b).pay("beam"), sample.Seed(b)
	for _, engine := range []string{"embedded", "remote"} {
		b.Run(engine, func(b *testing.B) {
			args, warm := []string{"--engine=" + engine, "--runner=prism"}, time.Second
			if engine == "remote" { // one broker for all, so that its JVM is equally warm for each
				sample.With(b, sample.Engines)
				address, broker, err := engines.StartKafka(b.TempDir(), "beam", slog.New(slog.DiscardHandler))
				require.NoError(b, err)
				b.Cleanup(func() { require.NoError(b, broker.Close()) })
				args, warm = append(args, "--kafka="+address), 8*time.Second
			}
			shards, nodes := []int{1, 4, 16}, []*node{}
			for i, n := range shards {
				nodes = append(nodes, startTills(b, exe, append(args, fmt.Sprint("--partitions=", n), fmt.Sprint("--deployment=with", n))...))
				nodes[i].transfer(seed, warm)
			}
			results, rates := map[string][]float64{}, make([]float64, len(nodes))
			for round := range 33 {
				for turn := range nodes {
					i := (round + turn) % len(nodes)
					_, rates[i] = nodes[i].transfer(seed+uint64(round), time.Second/2)
				}
				results["with-1/s"] = append(results["with-1/s"], rates[0])
				for i := 1; i < len(nodes); i++ {
					unit := fmt.Sprint("ratio-", shards[i])
					results[unit] = append(results[unit], rates[i]/rates[0])
				}
			}
			b.ReportMetric(0, "ns/op")
			for unit, all := range results {
				b.ReportMetric(median(all), unit)
			}
		})
	}
}

// BenchmarkEntities reports the time per entity of a request that touches 100, and of one that touches 1000. All rows stay in its frame.
// Import creates an entity for each row. With Adopt, that entity also calls back.
func BenchmarkEntities(b *testing.B) {
	const before, loops = "// Move is an ordinary request.", `
func (t *Till) Import(rows [][]string) { for _, r := range rows { NewTill(r[0]) } }
func (t *Till) Adopt(rows [][]string) { for _, r := range rows { NewTill(r[0]).Move(t) } }
`
	build := newBuilder(b)
	for _, name := range engineNames {
		b.Run(name, func(b *testing.B) {
			args := []string{"--data", b.TempDir()}
			target, onFlink := strings.CutSuffix(name, "-flink")
			if onFlink {
				sample.With(b, sample.Engines)
				args = append(args, "--workers=1")
			}
			n := startNode(b, build.pay(target, before, loops+before), args...)
			n.call("NewTill", "root")
			micros := map[string][]float64{}
			for round := range 5 {
				for _, method := range []string{"Import", "Adopt"} {
					for _, size := range []int{100, 1000} {
						unit := fmt.Sprint("µs-", method, "-", size)
						rows := make([][]string, size-1) // the root counts too
						for i := range rows {
							rows[i] = []string{fmt.Sprint(method, round, "-", size, "-", i), "owner", "17", "2026-01-01T00:00:00Z"}
						}
						begin := time.Now()
						n.call("Till/root/"+method, rows)
						n.state("Till", rows[len(rows)-1][0], new(any))
						micros[unit] = append(micros[unit], time.Since(begin).Seconds()*1e6/float64(size))
						time.Sleep(time.Second / 4) // the other commits
					}
				}
			}
			b.ReportMetric(0, "ns/op")
			for unit, all := range micros {
				b.ReportMetric(median(all), unit)
			}
		})
	}
}

// BenchmarkWorkers reports the messages, the bytes on the loopback interface and the processor time of a transfer on Flink. It needs Linux,
// and a machine that runs nothing else.
func BenchmarkWorkers(b *testing.B) {
	sample.With(b, sample.Engines)
	build, seed := newBuilder(b), sample.Seed(b)
	for _, target := range []string{"statefun", "beam"} {
		messages := map[string]string{"statefun": "sfc_functions_messages_total", "beam": "sfc_engine_messages_total"}[target]
		for _, workers := range []int{1, 4} {
			b.Run(fmt.Sprint(target, "/", workers), func(b *testing.B) {
				n := startTills(b, build.pay(target), fmt.Sprint("--workers=", workers), fmt.Sprint("--parallelism=", workers))
				counted := func() float64 {
					time.Sleep(6 * time.Second) // until the next probe
					return n.metric(messages)
				}
				n.transfer(seed, 40*time.Second)
				sent, bytes, ticks := counted(), loopbackBytes(b), threadTicks(b)
				count, rate := n.transfer(seed+1, 15*time.Second)
				micros := map[string]float64{}
				for t, now := range threadTicks(b) {
					micros[t.role] += (now - ticks[t]) * 1e4 / count
				}
				for role, used := range micros {
					b.ReportMetric(used, "µs-"+role)
				}
				b.ReportMetric((loopbackBytes(b)-bytes)/count, "bytes")
				b.ReportMetric((counted()-sent)/count, "messages")
				b.ReportMetric(rate, "transfers/s")
				b.ReportMetric(0, "ns/op")
			})
		}
	}
}

func loopbackBytes(b *testing.B) (n float64) {
	text, err := os.ReadFile("/proc/net/dev")
	require.NoError(b, err)
	_, counters, _ := strings.Cut(string(text), " lo:")
	_, err = fmt.Sscan(counters, &n)
	require.NoError(b, err)
	return n
}

type thread struct{ role, file string }

// threadTicks returns the processor time of the threads in all descendants of this process, in units of 10 ms. It leaves out Java's
// compiler, whose work does not recur.
func threadTicks(b *testing.B) map[thread]float64 {
	stat := func(file string) (name string, fields []string) {
		text, _ := os.ReadFile(file) // empty if it has ended
		end := strings.LastIndexByte(string(text), ')') + 1
		return string(text[:end]), append(strings.Fields(string(text[end:])), make([]string, 13)...)
	}
	var roleOf func(pid, found string) string
	roleOf = func(pid, found string) string {
		if pid == "" || pid == "0" {
			return ""
		}
		if pid == strconv.Itoa(os.Getpid()) {
			return cmp.Or(found, "server")
		}
		switch command, _ := os.ReadFile("/proc/" + pid + "/cmdline"); {
		case strings.Contains(string(command), "kafka.Kafka"):
			found = "kafka"
		case strings.Contains(string(command), "org.apache."):
			found = "flink"
		}
		_, fields := stat("/proc/" + pid + "/stat")
		return roleOf(fields[1], found)
	}
	files, err := filepath.Glob("/proc/[0-9]*/task/*/stat")
	require.NoError(b, err)
	all := map[thread]float64{}
	for _, file := range files {
		pid := strings.Split(file, "/")[2]
		name, fields := stat(file)
		if role := roleOf(pid, ""); role != "" && pid != strconv.Itoa(os.Getpid()) && !strings.Contains(name, "CompilerThre") {
			for _, field := range fields[11:13] { // user and system
				ticks, _ := strconv.ParseFloat(field, 64)
				all[thread{role, file}] += ticks
			}
		}
	}
	return all
}
