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
// The broker's records make up most of the heap. The heap size swings by a third around its mean,
// because app.forgetAnswers deletes answers once a minute, and the shards shorten their logs at
// other times. So the test compares the mean sizes of two periods. It also limits the request rate
// of each period to the rate of the period before.
func TestMemoryStaysFlat(t *testing.T) {
	sample.Heavy(t)
	ask := start(t, "--partitions=2", "--horizon=5s")
	const clients = 16
	for i := range clients {
		require.Nil(t, ask(fmt.Sprint("open", i), "NewAccount", "", fmt.Sprintf(`["a%d", 0]`, i)).Err)
	}
	var asked atomic.Int64
	var isOver atomic.Bool
	var asking sync.WaitGroup
	pace := rate.NewLimiter(rate.Inf, clients)
	for i := range clients {
		asking.Go(func() {
			for n := 0; !isOver.Load(); n++ {
				time.Sleep(pace.Reserve().Delay())
				if r := ask(fmt.Sprint(i, "-", n), "Account.Deposit", fmt.Sprint("a", i), "[1]"); r.Err != nil && !strings.Contains(r.Err.Error(), "context") {
					t.Errorf("%v", r.Err)
					return
				}
				asked.Add(1)
			}
		})
	}
	meanHeap := func(period time.Duration) uint64 {
		var sum, samples uint64
		begin, before := time.Now(), asked.Load()
		for time.Since(begin) < period {
			time.Sleep(5 * time.Second)
			runtime.GC()
			var m runtime.MemStats
			runtime.ReadMemStats(&m)
			sum += m.HeapAlloc
			samples++
		}
		requests := asked.Load() - before
		pace.SetLimit(rate.Limit(float64(requests) / time.Since(begin).Seconds()))
		t.Logf("%d bytes on average during %d requests", sum/samples, requests)
		return sum / samples
	}
	meanHeap(90 * time.Second) // The heap grows until answers and request ids begin to expire.
	early := meanHeap(2 * time.Minute)
	late := meanHeap(2 * time.Minute)
	isOver.Store(true)
	asking.Wait()
	require.Less(t, late, early+early/4+8<<20)
}
