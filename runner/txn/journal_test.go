// This file tests records that are stored as journals.

package txn

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// journaling makes a machine use a journal for every record, and pack all locks.
func journaling(mc *Machine) *Machine {
	mc.maxCarried, mc.minJournaled, mc.maxHeld = 0, 1, 2
	return mc
}

// The search repeats steps, so it meets both cached and replayed records.
func TestEveryOrderWithJournals(t *testing.T) {
	long := scenario{name: "callback, panic and clock", n: 3, txns: txns(ask1(0), ask1(4)), methods: []method{
		m(0, write(), call_(1), read(), now(), call_(2), heal(), write(), call_(1), now(), remove(2), create(2), read()),
		m(1, read(), write()), m(2, write(), call_(3), fail()), m(0, read(), write()), m(1, write(), call_(3)),
	}}
	for _, sc := range append([]scenario{long}, scenarios...) {
		t.Run(sc.name, func(t *testing.T) {
			s := newSearch(&sc)
			journaling(s.machine)
			require.NoError(t, s.run(0, 0, 400_000))
		})
	}
}

// Each step runs on one of two machines, and some run twice, as after a recovery. The expected outcome is from a machine without journals.
func TestRandomProgramsWithJournals(t *testing.T) {
	const entities, methods = 6, 7
	rng := sample.Rand(t, 9)
	for n := range 300 {
		var all []method
		for i := range methods {
			md := m(rng.IntN(entities - 1))
			for range 1 + rng.IntN(24/(i+1)) {
				ops := [][]op{{write()}, {read()}, {now()}, {create(entities - 1), heal()}, {remove(entities - 1), heal()}}
				if i+1 < methods {
					callee := i + 1 + rng.IntN(methods-i-1)
					ops = append(ops, []op{call_(callee), heal()}, []op{call_(callee), heal()}, []op{odd(callee)})
				}
				md.ops = append(md.ops, ops[rng.IntN(len(ops))]...)
			}
			if rng.IntN(10) == 0 {
				md.ops = append(md.ops, fail())
			}
			all = append(all, md)
		}
		x := newModel(entities, nil, all)
		run := func(machines ...*Machine) string {
			w := newWorld(x, entities, nil)
			for w.ask(&w.items, x.request(0, 0, transaction{time: 5})); len(w.items) > 0; {
				mc := machines[rng.IntN(8)/7%len(machines)]
				if rng.IntN(10) == 0 {
					require.NoError(t, w.clone().deliver(mc, 0))
				}
				require.NoError(t, w.deliver(mc, 0))
			}
			require.Empty(t, w.left())
			return fmt.Sprint(w.seen, w.values(x))
		}
		plain, a, b := x.machine(), x.machine(), x.machine()
		plain.minJournaled = maxSuspended
		for _, mc := range []*Machine{a, b} {
			mc.maxCarried, mc.minJournaled, mc.maxHeld = rng.IntN(600), 1+rng.IntN(60), 2+rng.IntN(3)
		}
		require.Equal(t, run(plain), run(a, b), "program %d: %v", n, all)
	}
}

func TestLoopEncodesALargeRecordRarely(t *testing.T) {
	const calls = 600
	for _, servers := range []int{1, 3} {
		x := newModel(2, nil, []method{m(0, slices.Repeat([]op{put('a'), call_(1)}, calls)...), m(1, put('b'))})
		w, large := newWorld(x, 2, nil), strings.Repeat("x", 20_000)
		fill(t, x, w, 0, len(large))
		ty, key := x.entity(0)
		enc, dec, encoded, decoded, visits := ty.Enc, ty.Dec, 0, 0, 0
		ty.Enc = func(e *runner.Enc, s any) { encoded++; enc(e, s) }
		ty.Dec = func(d *runner.Dec) any { decoded++; return dec(d) }
		machines := []*Machine{x.machine(), x.machine(), x.machine()}
		w.ask(&w.items, x.request(0, 0, transaction{}))
		for i := 0; len(w.items) > 0; i++ {
			if w.items[0].To.Key == key {
				visits++
			}
			require.NoError(t, w.deliver(machines[i%servers], 0))
		}
		require.Equal(t, servers == 1, visits < calls/20, visits)
		require.Less(t, encoded, calls/20)
		require.Equal(t, servers == 1, decoded < calls/20, decoded)
		require.Equal(t, "e0="+large+strings.Repeat("a", calls)+" e1=0"+strings.Repeat("b", calls), w.values(x))
		require.Empty(t, w.left())
	}
}

func TestCallbacksVisitALargeCallerRarely(t *testing.T) {
	const calls = 600
	loop := func(ops ...op) []op { return slices.Repeat(ops, calls) }
	for name, methods := range map[string][]method{
		"the caller loops": {m(0, loop(call_(1))...), m(1, put('b'), call_(2)), m(0, put('a'))},
		"the callee loops": {m(0, call_(1)), m(1, loop(put('b'), call_(2))...), m(0, put('a'))},
	} {
		t.Run(name, func(t *testing.T) {
			x := newModel(2, nil, methods)
			w, mc, large := newWorld(x, 2, nil), x.machine(), strings.Repeat("x", 200_000)
			fill(t, x, w, 0, len(large))
			_, key := x.entity(0)
			steps, visits := 0, 0
			for w.ask(&w.items, x.request(0, 0, transaction{})); len(w.items) > 0; steps++ {
				if w.items[0].To.Key == key {
					visits++
				}
				require.NoError(t, w.deliver(mc, 0))
			}
			require.Less(t, visits, calls/10)
			require.Greater(t, steps, calls/maxServed, "a step must not run the whole loop")
			require.Equal(t, "e0="+large+strings.Repeat("a", calls)+" e1=0"+strings.Repeat("b", calls), w.values(x))
			require.Empty(t, w.left())
		})
	}
}

// Each caller calls a small entity twice, so that the token has entries for it, and then the next caller. The last one loops.
func TestNestedLargeCallers(t *testing.T) {
	const calls = 600
	for callers := 2; callers <= maxTails+1; callers++ {
		var methods []method
		for e := range callers - 1 {
			methods = append(methods, m(e, call_(callers), call_(callers), call_(e+1), put('a')))
		}
		methods = append(methods, m(callers-1, append(slices.Repeat([]op{call_(callers)}, calls), put('a'))...), m(callers, put('b')))
		x := newModel(callers+1, nil, methods)
		w, mc, want := newWorld(x, callers+1, nil), x.machine(), ""
		for e := range callers {
			fill(t, x, w, e, 20_000)
			want += fmt.Sprintf("e%d=%sa ", e, strings.Repeat("x", 20_000))
		}
		_, last := x.entity(callers - 1)
		visits := 0
		for w.ask(&w.items, x.request(0, 0, transaction{})); len(w.items) > 0; {
			if w.items[0].To.Key == last {
				visits++
			}
			require.NoError(t, w.deliver(mc, 0))
		}
		require.Equal(t, callers <= maxTails, visits < calls/10, "%d visits with %d callers", visits, callers)
		require.Equal(t, fmt.Sprintf("%se%d=0%s", want, callers, strings.Repeat("b", calls+2*(callers-1))), w.values(x))
		require.Empty(t, w.left())
	}
}

// The caller keeps each random number, and the callee returns the one that it got. No step finds its record in a cache.
func TestDivergingReplayRestarts(t *testing.T) {
	x := newModel(2, nil, []method{m(0, call_(1), op{"toss", 1}, op{"toss", 1}, op{"toss", 1}), m(1, put('b'))})
	w := newWorld(x, 2, nil)
	for w.ask(&w.items, x.request(0, 0, transaction{})); len(w.items) > 0; {
		require.NoError(t, w.deliver(journaling(x.machine()), 0))
	}
	pairs := regexp.MustCompile(`(\d+)=(\d+);`).FindAllStringSubmatch(fmt.Sprint(w.seen), -1)
	require.Len(t, pairs, 3)
	for _, p := range pairs {
		require.Equal(t, p[1], p[2])
	}
	require.Equal(t, 2*journaledAttempts+3, x.tosses)
	require.Equal(t, "e0=0 e1=0bbbb", w.values(x))
	require.Empty(t, w.left())
}

func TestRecordCacheIsBounded(t *testing.T) {
	for size, want := range map[int]int{1: maxCachedRecords, maxCached / 4: 4, 2 * maxCached: 1} {
		var c recordCache
		for range 2 * maxCachedRecords {
			c.put(&cached{size: size})
		}
		require.Len(t, c.entries, want)
	}
}

// TestStoredJournal continues a request from a journal with an entry, and a token with further ones and with packed locks. SFC_UPDATE=1 writes the file if it is missing.
func TestStoredJournal(t *testing.T) {
	const file = "testdata/journal-v1.json"
	var stored struct {
		Root, Callee Cell
		Message      Message
	}
	x := newModel(2, nil, []method{m(0, slices.Repeat([]op{put('a'), call_(1)}, maxServed+2)...), m(1, put('b'))})
	root, callee := runner.Address{Key: "e0"}, runner.Address{Type: 1, Key: "e1"}
	if _, err := os.Stat(file); err != nil && sample.Update() {
		w := newWorld(x, 2, nil)
		w.ask(&w.items, x.request(0, 0, transaction{}))
		mc := journaling(x.machine())
		for range 4 {
			require.NoError(t, w.deliver(mc, 0))
		}
		stored.Root, stored.Callee, stored.Message = w.cells[root], w.cells[callee], w.items[0].Message
		text, err := json.Marshal(stored)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(file, text, 0o600))
	}
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &stored))
	require.Contains(t, string(stored.Root.Log), journalV1)
	w := &world{cells: map[runner.Address]Cell{root: stored.Root, callee: stored.Callee}, items: []item{sent(stored.Message)}}
	for range 3 { // call, reply and commit: no restart
		require.NoError(t, w.deliver(x.machine(), 0))
	}
	require.Empty(t, w.items)
	require.Equal(t, "e0=0aaaaaaaaaa e1=0bbbbbbbbbb", w.values(x))
}
