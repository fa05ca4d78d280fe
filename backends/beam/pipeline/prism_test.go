// This file tests a pipeline on Prism in the process of the test.

package pipeline

import (
	"flag"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/time/rate"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// start starts the program of package gatewaytest with the given flags. It returns a function that sends a request.
func start(t *testing.T, args ...string) func(id, fn, key, arguments string) gateway.Response {
	p := gatewaytest.Program()
	target := Target(p, gatewaytest.Text(), runner.Limits{})
	fs := flag.NewFlagSet("", flag.ContinueOnError)
	target.Flags(fs)
	require.NoError(t, fs.Parse(args))
	x, err := target.Open(gateway.Options{Log: slog.New(slog.NewTextHandler(t.Output(), nil))})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, x.Close()) })
	return func(id, fn, key, arguments string) gateway.Response {
		at := slices.IndexFunc(p.Funcs, func(f *runner.Func) bool { return f.Name == fn })
		return x.Call(t.Context(), gateway.Request{ID: id, Client: true, Func: p.Funcs[at], Key: key, Body: []byte(arguments)})
	}
}

// TestSlowEntityLosesNoUpdate fails if Prism may split bundles that take long: the entity then runs twice at a time,
// and one update overwrites the other.
func TestSlowEntityLosesNoUpdate(t *testing.T) {
	ask := start(t, "--partitions=2")
	require.Nil(t, ask("open", "NewAccount", "", `["a", 0]`).Err)
	const n = 10
	var asking sync.WaitGroup
	for i := range n {
		asking.Go(func() {
			if r := ask(fmt.Sprint("wait", i), "Account.Wait", "a", "[250]"); r.Err != nil {
				t.Errorf("%v", r.Err)
			}
		})
	}
	asking.Wait()
	require.Equal(t, strconv.Itoa(n), string(ask("read", "Account.Balance", "a", "").Result))
}

// TestMemoryStaysFlat checks that the heap does not grow with the number of earlier requests.
//
// Most of the heap is the answers of the last one to two minutes, which app.forgetAnswers deletes at
// each full minute. So both samples are taken half-way between two deletions, and the second one
// follows requests that come no faster than before.
func TestMemoryStaysFlat(t *testing.T) {
	sample.Heavy(t)
	ask := start(t, "--partitions=2", "--horizon=5s")
	const clients = 16
	for i := range clients {
		require.Nil(t, ask(fmt.Sprint("open", i), "NewAccount", "", fmt.Sprintf(`["a%d", 0]`, i)).Err)
	}
	heap := func() uint64 {
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return m.HeapAlloc
	}
	var asked atomic.Int64
	var asking sync.WaitGroup
	const first, second = 90 * time.Second, 210 * time.Second
	end, pace := time.Now().Add(second), rate.NewLimiter(rate.Inf, clients)
	for i := range clients {
		asking.Go(func() {
			for n := 0; time.Now().Before(end); n++ {
				time.Sleep(pace.Reserve().Delay())
				if r := ask(fmt.Sprint(i, "-", n), "Account.Deposit", fmt.Sprint("a", i), "[1]"); r.Err != nil && !strings.Contains(r.Err.Error(), "context") {
					t.Errorf("%v", r.Err)
					return
				}
				asked.Add(1)
			}
		})
	}
	time.Sleep(first)
	early, before := heap(), asked.Load()
	pace.SetLimit(rate.Limit(float64(before) / first.Seconds()))
	asking.Wait()
	late := heap()
	t.Logf("%d bytes after %d requests, %d after %d", early, before, late, asked.Load())
	require.Less(t, late, early+early/4+8<<20)
}
