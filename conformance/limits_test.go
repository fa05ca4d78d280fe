// This file tests the limits that only the targets with messages have.

package conformance_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/beam"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/statefun"
	"github.com/stateful-entities/sfc/conformance"
	"github.com/stateful-entities/sfc/conformance/conformancetest"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

func TestLimitsThatCannotWorkAreRefused(t *testing.T) {
	for b, limit := range map[backends.Backend]int{statefun.Backend{}: 3 << 20, beam.Backend{}: 8<<20 - 256<<10} {
		_, err := b.Lower(gatewaytest.Described(), backends.Options{Limits: runner.Limits{Message: limit + 1}})
		require.ErrorContains(t, err, fmt.Sprint(limit, " "), b.Name())
	}
}

// TestLimitsOfMessageTargets sends requests at the limits and beyond them, alone and with contention. After each, the
// engine must still answer.
func TestLimitsOfMessageTargets(t *testing.T) {
	sample.Slow(t, "it sends hundreds of megabytes through Kafka")
	for _, c := range sample.Of(t, []struct {
		backend     backends.Backend
		local, real []string
	}{
		{statefun.Backend{}, nil, []string{"--workers=2"}},
		{beam.Backend{}, []string{"--partitions=4"}, []string{"--workers=2"}},
	}, 1) {
		t.Run(c.backend.Name(), func(t *testing.T) {
			target := conformancetest.NewProcess(t, c.backend)
			t.Run("local", func(t *testing.T) { reachLimits(t, target.With("local", c.local...)) })
			t.Run("flink", func(t *testing.T) {
				sample.With(t, sample.Engines)
				reachLimits(t, target.With("flink", c.real...))
			})
		})
	}
}

func reachLimits(t *testing.T, target *conformance.Process) {
	service, err := target.Start(t.Context(), conformance.Settings{})
	require.NoError(t, err)
	defer func() { require.NoError(t, service.Stop()) }()
	s := service.Session()
	on := func(key, method string, arguments ...any) conformance.Request {
		return conformance.On("Burner", key, method, arguments...)
	}
	// ask sends a request, which must end with one of the codes. The empty code is success.
	ask := func(t *testing.T, r conformance.Request, codes ...string) conformance.Answer {
		a, err := s.Call(t.Context(), r)
		assert.NoError(t, err)
		assert.Contains(t, codes, a.Code, "%.100s: %.200s", r, a.Detail)
		return a
	}
	// crowd sends n requests at once. Each changes the entity "hot" or is refused, and some must succeed.
	crowd := func(t *testing.T, n int, request func(i int) conformance.Request) {
		ask(t, on("hot", "Fatten", 0), "")
		var before, succeeded int
		_, err := fmt.Sscan(string(ask(t, on("hot", "Hits"), "").Value), &before)
		require.NoError(t, err)
		codes := make([]string, n)
		var clients sync.WaitGroup
		for i := range n {
			clients.Go(func() { codes[i] = ask(t, request(i), "", "Overloaded", "Conflict").Code })
		}
		clients.Wait()
		for _, code := range codes {
			if code == "" {
				succeeded++
			}
		}
		t.Logf("%d of %d have succeeded", succeeded, n)
		require.Positive(t, succeeded)
		require.Equal(t, fmt.Sprint(before+succeeded), string(ask(t, on("hot", "Hits"), "").Value))
	}
	step := func(name string, f func(t *testing.T)) {
		t.Run(name, func(t *testing.T) {
			f(t)
			ask(t, on("0", "Hammer", "hot", 2), "")
		})
	}
	const callers, large = 48, 1<<20 - 64
	ask(t, conformance.To("NewBurner", "hot"), "")
	for i := range callers {
		ask(t, conformance.To("NewBurner", fmt.Sprint(i)), "")
	}

	step("suspended", func(t *testing.T) {
		for i := range 4 { // some of them are in another shard than "hot"
			ask(t, on(fmt.Sprint(i), "Hold", "hot", 12<<20-1<<10, 0), "")
		}
		require.Contains(t, ask(t, on("0", "Hold", "hot", 12<<20, 0), "LimitExceeded").Hint, "local variables")
	})
	step("state", func(t *testing.T) {
		ask(t, on("0", "Hold", "hot", 0, 4<<20-64), "")
		for _, size := range []int{4 << 20, 11 << 20, 40 << 20} {
			ask(t, on("0", "Hold", "hot", 0, size), "LimitExceeded")
		}
	})
	step("panic", func(t *testing.T) {
		ask(t, on("0", "Provoke", "hot", 7<<20).With("panic"), "Panic")
		for _, size := range []int{9 << 20, 40 << 20} {
			ask(t, on("0", "Provoke", "hot", size).With(fmt.Sprint("provoke", size)), "LimitExceeded")
			ask(t, on("hot", "Shout", size).With(fmt.Sprint("shout", size)), "LimitExceeded")
		}
	})
	step("recorded", func(t *testing.T) {
		header := http.Header{"Content-Type": {"application/json"}, "Idempotency-Key": {"html"}}
		response, text, err := s.Raw(t.Context(), http.MethodPost, "/v1/Burner/hot/Take", header, []byte(`["`+strings.Repeat("<", large)+`"]`))
		require.NoError(t, err)
		require.Equal(t, http.StatusOK, response.StatusCode, "%.200s", text)
	})
	step("id", func(t *testing.T) {
		ask(t, on("0", "Hand", "hot", large).With(strings.Repeat("i", 255)), "")
		ask(t, on("0", "Hand", "hot", large).With(strings.Repeat("i", 256)), "InvalidArgument")
	})
	step("entities", func(t *testing.T) {
		ask(t, on("0", "Look", 999), "")
		ask(t, on("0", "Look", 1000), "LimitExceeded")
	})
	step("calls", func(t *testing.T) {
		crowd(t, callers, func(i int) conformance.Request { return on(fmt.Sprint(i), "Hand", "hot", large) })
	})
	step("results", func(t *testing.T) {
		crowd(t, callers, func(i int) conformance.Request { return on(fmt.Sprint(i), "Fetch", "hot", large) })
	})
	step("waiting_arguments", func(t *testing.T) {
		text := strings.Repeat("x", large)
		crowd(t, 24, func(i int) conformance.Request {
			if i%6 == 0 {
				return on("hot", "Hold", "0", 9<<20, 0)
			}
			return on("hot", "Take", text).With(fmt.Sprint("take", i))
		})
	})
	step("waiting_requests", func(t *testing.T) {
		crowd(t, 300, func(int) conformance.Request { return on("hot", "Hand", "0", 1) })
	})
	step("duplicates", func(t *testing.T) {
		var clients sync.WaitGroup
		for range callers {
			clients.Go(func() { ask(t, on("hot", "Answer", large).With("same"), "", "Unavailable", "Overloaded") })
		}
		clients.Wait()
		require.Len(t, ask(t, on("hot", "Answer", large).With("same"), "").Value, large+len(`""`))
	})
}
