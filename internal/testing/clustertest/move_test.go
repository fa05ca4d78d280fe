// This file moves the suite's application between targets, and measures restores and the cost of the feed.

package clustertest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/beam"
	"github.com/stateful-entities/sfc/backends/native"
	"github.com/stateful-entities/sfc/backends/statefun"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/conformancetest"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestMove(t *testing.T) {
	sample.Slow(t, "it builds three targets")
	n, s, b := conformancetest.NewProcess(t, native.Backend{}), conformancetest.NewProcess(t, statefun.Backend{}), conformancetest.NewProcess(t, beam.Backend{})
	move := func(t *testing.T, args ...string) {
		conformance.Move(t, conformance.Options{Seed: int64(sample.Seed(t))}, n.With("native", "--page-size=64"), s.With("statefun", args...),
			b.With("beam with 4 shards", append(args, "--partitions=4")...), b.With("beam with 2 shards", append(args, "--partitions=2")...), n)
	}
	t.Run("local", func(t *testing.T) { move(t) })
	t.Run("flink", func(t *testing.T) {
		sample.With(t, sample.Engines)
		move(t, "--workers=2")
	})
}

// engineOf returns the target for a name such as beam-flink. Real engines are only used if SFC_WITH asks for them.
func engineOf(b *testing.B, name string) *conformance.Process {
	target, onFlink := strings.CutSuffix(name, "-flink")
	var args []string
	if onFlink {
		sample.With(b, sample.Engines)
		args = []string{"--workers=2"}
	}
	if target == "beam" {
		return conformancetest.NewProcess(b, beam.Backend{}).With(name, args...)
	}
	return conformancetest.NewProcess(b, statefun.Backend{}).With(name, args...)
}

var engineNames = []string{"statefun", "beam", "statefun-flink", "beam-flink"}

// each calls f with the numbers from 0, on 256 clients, until it returns false.
func each(s conformance.Service, f func(s conformance.Session, i int) bool) {
	var next atomic.Int64
	var clients sync.WaitGroup
	for range 256 {
		clients.Go(func() {
			for session := s.Session(); f(session, int(next.Add(1)-1)); {
			}
		})
	}
	clients.Wait()
}

// createRegisters creates the registers 0 to n-1.
func createRegisters(b *testing.B, s conformance.Service, n int) {
	each(s, func(s conformance.Session, i int) bool {
		if i >= n {
			return false
		}
		a, err := s.Call(b.Context(), conformance.To("NewRegister", strconv.Itoa(i), "all", 1<<40))
		if err != nil || a.Code != "" {
			b.Errorf("register %d: %v %s", i, err, a.Body)
		}
		return !b.Failed()
	})
}

// BenchmarkRestore reports how long a restore of registers takes, without the start of the engine, and the peak memory of the server. On
// the local runtimes that includes the engine.
func BenchmarkRestore(b *testing.B) {
	for _, n := range []int{10_000, 100_000} {
		s, err := conformancetest.NewProcess(b, native.Backend{}).Start(b.Context(), conformance.Settings{})
		require.NoError(b, err)
		createRegisters(b, s, n)
		response, body, err := s.Session().Raw(b.Context(), http.MethodGet, "/backup", nil, nil)
		require.NoError(b, err)
		require.Equal(b, http.StatusOK, response.StatusCode)
		file := filepath.Join(b.TempDir(), "registers.tar")
		require.NoError(b, os.WriteFile(file, body, 0o600))
		require.NoError(b, s.Stop())
		for _, name := range engineNames {
			b.Run(fmt.Sprint(name, "/", n), func(b *testing.B) {
				s, err := engineOf(b, name).Start(b.Context(), conformance.Settings{Restore: file})
				require.NoError(b, err)
				defer func() { require.NoError(b, s.Stop()) }()
				found, err := s.Session().Query(b.Context(), conformance.Selection{Type: "Register", Count: true})
				require.NoError(b, err)
				require.Equal(b, n, found.Select[0].Groups[0].Count)
				_, metrics, err := s.Session().Raw(b.Context(), http.MethodGet, "/metrics", nil, nil)
				require.NoError(b, err)
				b.ReportMetric(0, "ns/op")
				b.ReportMetric(number(b, `(?m)^sfc_restore_seconds (\S+)`, metrics), "s")
				if runtime.GOOS == "linux" { // peakMemory reads /proc
					b.ReportMetric(peakMemory(b, file), "MiB")
				}
			})
		}
	}
}

func number(b *testing.B, pattern string, text []byte) float64 {
	match := regexp.MustCompile(pattern).FindSubmatch(text)
	require.NotNil(b, match, pattern)
	n, err := strconv.ParseFloat(string(match[1]), 64)
	require.NoError(b, err)
	return n
}

// peakMemory returns the peak memory of the process that has a text among its arguments, in MiB.
func peakMemory(b *testing.B, argument string) float64 {
	all, _ := filepath.Glob("/proc/*/cmdline")
	for _, name := range all {
		if arguments, _ := os.ReadFile(name); strings.Contains(string(arguments), argument) {
			status, err := os.ReadFile(filepath.Join(filepath.Dir(name), "status"))
			require.NoError(b, err)
			return number(b, `VmHWM:\s+(\d+) kB`, status) / 1024
		}
	}
	b.Fatalf("no process has the argument %q", argument)
	return 0
}

// BenchmarkFeed reports the throughput of transfers with ids, with and without the feed. The two take turns, and the ratio is the median of
// the pairs. Two clusters would disturb each other, so each of their turns starts a new one.
func BenchmarkFeed(b *testing.B) {
	for _, name := range engineNames {
		b.Run(name, func(b *testing.B) {
			target := engineOf(b, name)
			sides := []*transfers{{target: target}, {target: target.With(name, "--feed=false")}}
			cluster, pairs, warm, measured := strings.HasSuffix(name, "-flink"), 15, time.Second/2, 3*time.Second/2
			if cluster {
				pairs, warm, measured = 3, 10*time.Second, 15*time.Second
			}
			var rates [2][]float64
			var ratios []float64
			for pair := range pairs {
				for i, side := range sides {
					if rates[i] = append(rates[i], side.run(b, warm, measured)); cluster || pair == pairs-1 {
						require.NoError(b, side.service.Stop())
						side.service = nil
					}
				}
				ratios = append(ratios, rates[0][pair]/rates[1][pair])
			}
			b.ReportMetric(0, "ns/op")
			for unit, all := range map[string][]float64{"with/s": rates[0], "without/s": rates[1], "ratio": ratios} {
				slices.Sort(all)
				b.ReportMetric(all[pairs/2], unit)
			}
			b.Logf("ratios from %.2f to %.2f", ratios[0], ratios[pairs-1])
		})
	}
}

// transfers is a load of transfers between 5000 registers.
type transfers struct {
	target  *conformance.Process
	service conformance.Service // nil until it is needed
	runs    int
}

// run returns the rate of transfers after a warm-up.
func (x *transfers) run(b *testing.B, warm, measured time.Duration) float64 {
	const registers = 5000
	if x.runs++; x.service == nil {
		var err error
		x.service, err = x.target.Start(b.Context(), conformance.Settings{})
		require.NoError(b, err)
		createRegisters(b, x.service, registers)
	}
	var done atomic.Int64
	begin := time.Now().Add(warm)
	each(x.service, func(s conformance.Session, i int) bool {
		r := conformance.To("Move", strconv.Itoa(i*7%registers), strconv.Itoa((i*7+registers/2)%registers), 1)
		a, err := s.Call(b.Context(), r.With(fmt.Sprint(x.runs, "-", i)))
		if err != nil || a.Code != "" {
			b.Errorf("transfer %d: %v %s", i, err, a.Body)
		}
		since := time.Since(begin)
		if since > 0 && since < measured {
			done.Add(1)
		}
		return since < measured && !b.Failed()
	})
	return float64(done.Load()) / measured.Seconds()
}
