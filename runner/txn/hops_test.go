// This file compares gathered and suspended transactions under contention.

package txn

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

const crowd = 500 // entities

// contend runs the requests of 100 clients, each of which visits the entities that pick returns. One in suspended is not gathered.
// It counts the steps, and the hops until the last answer.
func contend(t *testing.T, seed uint64, pick func(*rand.Rand) []int, workers, suspended int) (hops, steps float64) {
	const clients, requests = 100, 1000
	rng := rand.New(rand.NewPCG(seed, 1))
	var methods []method
	for e := range crowd {
		methods = append(methods, m(e, write()))
	}
	for range requests {
		all := pick(rng)
		md := m(all[0], write())
		for _, e := range all[1:] {
			md.ops = append(md.ops, call_(e))
		}
		methods = append(methods, md)
	}
	x := newModel(crowd, make([]int, crowd), methods)
	mc, w := x.machine(), newWorld(x, crowd, nil)
	for _, fn := range x.prog.Funcs {
		fn.Repeatable, fn.Name = fn.ID%suspended != 0, "one for the statistics"
	}
	if workers > 0 {
		w.place = func(at runner.Address) int { return scatter(at.Key, workers) }
	}
	for sent := 0; len(w.seen) < requests; hops++ {
		for ; sent < min(len(w.seen)+clients, requests); sent++ {
			r := x.request(0, 0, transaction{root: crowd + sent})
			r.ID = fmt.Sprint("-", sent)
			home, _ := mc.Home(r)
			w.items = append(w.items, item{request: r, Message: Message{To: home}})
		}
		require.NotEmpty(t, w.items)
		var later []item
		for now := w.items; len(now) > 0; steps++ {
			at := now[0].To
			w.items, now = []item{now[0]}, now[1:]
			require.NoError(t, w.deliver(mc, 0))
			for _, it := range w.items {
				if workers > 0 && w.place(it.To) == w.place(at) {
					now = append([]item{it}, now...)
				} else {
					later = append(later, it)
				}
			}
		}
		w.items = later
	}
	require.Equal(t, requests, count(w, `=""`))
	return hops, steps
}

func TestGatheringUnderContention(t *testing.T) {
	sample.Slow(t, "it runs thousands of requests")
	seed := sample.Seed(t)
	zipf := func(rng *rand.Rand) int { return int(math.Pow(crowd, rng.Float64())) * 77 % crowd }
	cases := []struct {
		name      string
		suspended int
		gain      float64 // in hops, at least; it varies with the seed
		pick      func(*rand.Rand) []int
	}{
		{"uniform", math.MaxInt, 0.95, func(rng *rand.Rand) []int { return rng.Perm(crowd)[:2] }},
		{"zipf", math.MaxInt, 3, func(rng *rand.Rand) []int { return []int{zipf(rng), zipf(rng)} }},
		{"zipf, a few suspended", 50, 3, func(rng *rand.Rand) []int { return []int{zipf(rng), zipf(rng)} }},
		{"zipf, many suspended", 3, 0.7, func(rng *rand.Rand) []int { return []int{zipf(rng), zipf(rng)} }},
		{"three of zipf", math.MaxInt, 3, func(rng *rand.Rand) []int { return []int{zipf(rng), zipf(rng), zipf(rng)} }},
		{"hot root", math.MaxInt, 25, func(rng *rand.Rand) []int { return []int{0, rng.IntN(crowd)} }},
		{"two hot callees", math.MaxInt, 0.65, func(rng *rand.Rand) []int { return []int{rng.IntN(crowd), 93, 99} }},
		{"hot root and five", math.MaxInt, 10, func(rng *rand.Rand) []int { return append([]int{0}, rng.Perm(crowd)[:5]...) }},
		{"five", math.MaxInt, 1.3, func(rng *rand.Rand) []int { return rng.Perm(crowd)[:5] }},
	}
	for _, c := range sample.Of(t, cases, 3) {
		for _, workers := range []int{0, 3} {
			hops, steps := contend(t, seed, c.pick, workers, c.suspended)
			suspendedHops, suspendedSteps := contend(t, seed, c.pick, workers, 1)
			t.Logf("%s, %d workers: %v hops and %v steps, against %v and %v", c.name, workers, hops, steps, suspendedHops, suspendedSteps)
			assert.Greater(t, suspendedHops/hops, c.gain, c.name)
		}
	}
}
