package storage_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// BenchmarkBeyondCache measures deposits to uniformly chosen accounts that fill the cache once, and ten times. Both engines take turns. The block cache has
// a quarter of the cache's size, as by default. The memory is that of the process, before the second engine is opened.
func BenchmarkBeyondCache(b *testing.B) {
	const cache, fitting, clients, requests, rounds = 22 << 20, 50_000, 64, 50_000, 7
	seed := sample.Seed(b)
	name := func(i int) string { return fmt.Sprintf("%016d", i) }
	each := func(e *storage.Engine, n int, request func(i int, r *rand.Rand) (function, key, arguments string)) (perSecond float64) {
		var all sync.WaitGroup
		begin := time.Now()
		seed++
		for c := range clients {
			all.Go(func() {
				for i, random := c, rand.New(rand.NewPCG(seed, uint64(c))); i < n && !b.Failed(); i += clients {
					function, key, arguments := request(i, random)
					r, err := e.NewRequest("", function, key, []byte(arguments))
					if assert.NoError(b, err) {
						assert.Nil(b, e.Call(b.Context(), r).Err)
					}
				}
			})
		}
		all.Wait()
		return float64(n) / time.Since(begin).Seconds()
	}
	open := func() *storage.Engine {
		e, err := storage.Open(b.TempDir(), gatewaytest.Program(), gatewaytest.Text(), storage.Options{Cache: cache, Blocks: cache / 4})
		require.NoError(b, err)
		b.Cleanup(func() { assert.NoError(b, e.Close()) })
		return e
	}
	create := func(e *storage.Engine, from, to int) {
		each(e, to-from, func(i int, _ *rand.Rand) (_, _, _ string) { return "NewAccount", "", `["` + name(from+i) + `",0]` })
	}
	deposit := func(e *storage.Engine, accounts int) float64 {
		return each(e, requests, func(_ int, r *rand.Rand) (_, _, _ string) { return "Account.Deposit", name(r.IntN(accounts)), "[1]" })
	}
	large, created := open(), 0
	for _, times := range []int{1, 5, 10} {
		create(large, created, times*fitting)
		created = times * fitting
		deposit(large, created)
		b.ReportMetric(residentMiB(b), fmt.Sprint("MiB-at-", times))
	}
	small := open()
	create(small, 0, fitting)
	var within, beyond []float64
	for range rounds {
		within, beyond = append(within, deposit(small, fitting)), append(beyond, deposit(large, created))
	}
	slices.Sort(within)
	slices.Sort(beyond)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(within[rounds/2], "within/s")
	b.ReportMetric(beyond[rounds/2], "beyond/s")
	b.ReportMetric(beyond[rounds/2]/within[rounds/2], "ratio")
}

// residentMiB returns the resident memory of the process after a garbage collection. It needs Linux.
func residentMiB(b *testing.B) float64 {
	debug.FreeOSMemory()
	status, err := os.ReadFile("/proc/self/status")
	require.NoError(b, err)
	kB, err := strconv.ParseFloat(string(regexp.MustCompile(`VmRSS:\s*(\d+)`).FindSubmatch(status)[1]), 64)
	require.NoError(b, err)
	return kB / 1024
}
