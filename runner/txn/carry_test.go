// This file tests tokens that carry their roots.

package txn

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

func TestEveryOrderWithLargeRoots(t *testing.T) {
	for _, sc := range scenarios {
		t.Run(sc.name, func(t *testing.T) {
			s := newSearch(&sc)
			s.machine.maxCarried = 0
			require.NoError(t, s.run(0, 0, 400_000))
		})
	}
}

// The root grows with each call, so each limit makes it outgrow the token at another point.
func TestRootOutgrowsItsToken(t *testing.T) {
	sc := scenario{n: 3, txns: txns(ask1(0), ask1(4)), methods: []method{
		m(0, write(), call_(1), read(), write(), call_(2), read(), write(), call_(1), read(), write()),
		m(1, read(), write()), m(2, write(), call_(3), read()), m(0, read(), write()), m(1, write(), call_(3)),
	}}
	states := map[int]bool{}
	for limit := 0; limit < 400; limit += 4 {
		s := newSearch(&sc)
		s.machine.maxCarried = limit
		require.NoError(t, s.run(0, 0, 400_000), "limit %d", limit)
		states[len(s.states)] = true
	}
	require.Greater(t, len(states), 3, "the limits make no difference")
}

func TestLoopOfCallsTakesSeveralSteps(t *testing.T) {
	const calls = 5 * maxServed
	x := newModel(2, nil, []method{m(0, slices.Repeat([]op{call_(1)}, calls)...), m(1, put('b'))})
	w, steps := newWorld(x, 2, nil), 0
	for w.ask(&w.items, x.request(0, 0, transaction{})); len(w.items) > 0; steps++ {
		require.NoError(t, w.deliver(x.machine(), 0))
	}
	require.Equal(t, 1+5+1, steps)
	require.Equal(t, "e0=0 e1=0"+strings.Repeat("b", calls), w.values(x))
}

// TestStoredCarriedRoots continues a transfer from what was stored after its first and second step, of three. SFC_UPDATE=1 writes the file if it is missing.
func TestStoredCarriedRoots(t *testing.T) {
	const file = "testdata/carried.json"
	type stored struct {
		Cells   [2]Cell
		Message Message
	}
	x := newModel(2, nil, []method{m(0, put('a'), call_(1), put('c')), m(1, put('b'))})
	at := func(e int) runner.Address {
		ty, key := x.entity(e)
		return runner.Address{Type: ty.ID, Key: key}
	}
	var samples [2]stored
	if _, err := os.Stat(file); err != nil && sample.Update() {
		w := newWorld(x, 2, nil)
		w.ask(&w.items, x.request(0, 0, transaction{}))
		for i := range samples {
			require.NoError(t, w.deliver(x.machine(), 0))
			samples[i] = stored{[2]Cell{w.cells[at(0)], w.cells[at(1)]}, w.items[0].Message}
		}
		text, err := json.Marshal(samples)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(file, text, 0o600))
	}
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &samples))
	for i, s := range samples {
		w := &world{cells: map[runner.Address]Cell{at(0): s.Cells[0], at(1): s.Cells[1]}, items: []item{sent(s.Message)}}
		for range 2 - i {
			require.NoError(t, w.deliver(x.machine(), 0))
		}
		require.Empty(t, w.items)
		require.Empty(t, w.left())
		require.Len(t, w.seen, 1)
		require.Equal(t, "e0=0ac e1=0b", w.values(x))
	}
}
