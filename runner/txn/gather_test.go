// This file tests gatherings, with all kinds of placements and estimates.

package txn

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/bend"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// A placement returns the worker of an address. If it is nil, no address has neighbors.
type placement func(runner.Address) int

// deliver runs the step for an item, and stores the cells.
func (place placement) deliver(mc *Machine, cells map[runner.Address]Cell, it item, now time.Time) (at runner.Address, out Effects, err error) {
	if at = it.To; it.request != nil {
		at, _ = mc.Home(it.request)
	}
	used := map[runner.Address]*Cell{at: new(cells[at])}
	if place != nil {
		mc = mc.WithNeighbors(func(other runner.Address) *Cell {
			if place(other) == place(at) {
				used[other] = new(cells[other])
			}
			return used[other]
		})
	}
	if it.request != nil {
		out, err = mc.Request(at, used[at], new(*it.request), now)
	} else {
		out, err = mc.Step(at, used[at], it.Body, now)
	}
	for at, c := range used {
		if cells[at] = *c; c.Value == nil && c.Log == nil {
			delete(cells, at)
		}
	}
	return at, out, err
}

// A variant says how a machine gathers. The zero value gathers everything, and finds nothing hot.
type variant struct {
	workers int    // 0: no neighbors
	heats   [3]int // of the entities, cyclically
	mixed   bool   // only every other function is gathered
	trials  int
}

var variants = []variant{
	{}, {heats: [3]int{3, 2, 1}}, {heats: [3]int{0, 5, 0}, trials: 3}, {mixed: true}, {mixed: true, heats: [3]int{1, 2, 3}},
	{workers: 1}, {workers: 1, mixed: true}, {workers: 2}, {workers: 2, heats: [3]int{3, 2, 1}},
}

func (v variant) apply(mc *Machine) placement {
	for _, fn := range mc.Program.Funcs {
		fn.Repeatable = !v.mixed || fn.ID%4 < 2
	}
	last := func(at runner.Address) int { return int(at.Key[len(at.Key)-1] - '0') }
	if mc.heat = func(at runner.Address, _ time.Time) int { return v.heats[last(at)%3] }; v.trials > 0 {
		mc.maxTrials = v.trials
	}
	if v.workers == 0 {
		return nil
	}
	return func(at runner.Address) int { return last(at) % v.workers }
}

func (v variant) search(sc scenario) *search {
	s := newSearch(&sc)
	s.machine.maxTrials = either(len(sc.txns) > 2 || sc.txns[0].hasty, 3, 5) // each further one multiplies the states
	s.place = v.apply(s.machine)
	return s
}

func TestGatheringsInEveryOrder(t *testing.T) {
	sample.Slow(t, "it simulates many schedules")
	for _, sc := range scenarios {
		if (len(sc.txns) > 2 || sc.txns[0].hasty) && !sample.All() {
			continue
		}
		for _, v := range variants {
			t.Run(fmt.Sprint(sc.name, v), func(t *testing.T) {
				t.Parallel()
				require.NoError(t, v.search(sc).run(0, 0, 4_000_000))
			})
		}
	}
}

func TestGatheringsWithEveryCrash(t *testing.T) {
	sample.Slow(t, "it simulates many schedules")
	for _, sc := range sample.Of(t, scenarios, 6) {
		for _, v := range sample.Of(t, variants, 2) {
			if len(sc.txns) == 2 && !sc.txns[0].hasty && (sample.All() || sc.txns[0].copies == 0) {
				require.NoError(t, v.search(sc).run(1, 1, 4_000_000), "%s, %+v", sc.name, v)
			}
		}
	}
}

func TestRandomGatherings(t *testing.T) {
	first, n, complete := sample.Seed(t)%1_000_000, uint64(either(sample.All(), 600, 20)), uint64(0)
	for seed := first; seed < first+n; seed++ {
		rng := rand.New(rand.NewPCG(seed, 7))
		if err := variants[rng.IntN(len(variants))].search(randomScenario(rng)).run(0, 0, 5000); err != errTooMany {
			require.NoError(t, err, "seed %d", seed)
			complete++
		}
	}
	require.Greater(t, complete, n/4)
}

func TestManyClientsGather(t *testing.T) {
	sample.Slow(t, "it simulates many schedules")
	for _, v := range sample.Of(t, variants, 2) {
		manyClients(t, v.apply)
	}
}

func TestFeedOfGatherings(t *testing.T) {
	seed := sample.Seed(t) << 20
	for _, r := range []rules{{}, {beam: true}, {life: true}, {beam: true, life: true}} {
		for i := range either(sample.All(), 900, 45) {
			w := newFeedWorld(r, seed+uint64(i))
			if variants[i%len(variants)].apply(w.machine) != nil {
				w.place = func(at runner.Address) int { return scatter(at.Key, 3) } // its sink
			}
			require.Empty(t, w.play(), "%+v, history %d", r, i)
		}
	}
}

// transferring returns a world in which a transfer from e0 to e1 has been sent.
func transferring(v variant) (*model, *Machine, *world) {
	x := newModel(2, nil, []method{m(0, put('a'), call_(1), put('c')), m(1, put('b'))})
	mc, w := x.machine(), newWorld(x, 2, nil)
	w.place = v.apply(mc)
	w.ask(&w.items, x.request(0, 0, transaction{copies: 1}))
	return x, mc, w
}

// locks returns the entities that are locked after each step.
func locks(t *testing.T, x *model, mc *Machine, w *world) string {
	var steps []string
	drain(t, w, mc, func() {
		step := "-"
		for e := range x.types {
			if ty, key := x.entity(e); w.cells[runner.Address{Type: ty.ID, Key: key}].Log != nil {
				step = strings.TrimPrefix(step, "-") + key
			}
		}
		steps = append(steps, step)
	})
	return strings.Join(steps, " ")
}

func TestOnlyTheColderEntityIsLocked(t *testing.T) {
	for v, want := range map[variant]string{
		{workers: 1}: "-", {}: "- e0 e0 - -", {heats: [3]int{0, 1}}: "- e0 e0 - -", {heats: [3]int{1, 0}}: "- - e1 e1 - -", {heats: [3]int{1, 2}}: "- - - e0 e0 - -",
	} {
		x, mc, w := transferring(v)
		require.Equal(t, want, locks(t, x, mc, w), "%+v", v)
		require.Equal(t, "e0=0ac e1=0b", w.values(x))
	}
}

func TestLargeStatesAreNotGathered(t *testing.T) {
	for _, v := range variants {
		for _, size := range []int{maxCarried, trialBytes / 2, trialBytes} {
			for e := range 2 {
				x, mc, w := transferring(v)
				fill(t, x, w, e, size)
				drain(t, w, mc, func() {
					for _, it := range w.items {
						require.Less(t, len(it.Body), maxCarried)
					}
				})
				require.Equal(t, "e0=0ac e1=0b", strings.Replace(w.values(x), strings.Repeat("x", size), "0", 1))
				require.Empty(t, w.left())
			}
		}
	}
}

func TestUpgradeDuringGatherings(t *testing.T) {
	for _, v := range variants {
		for steps, left := 0, 1; left > 0; steps++ {
			x, mc, w := transferring(v)
			w.ask(&w.items, x.request(1, 0, transaction{}))
			for range steps {
				require.NoError(t, w.deliver(mc, 0))
			}
			left, x.prog.Version = len(w.items), 2
			drain(t, w, mc, nil)
			require.Equal(t, "e0=0acac e1=0bb", w.values(x))
			require.Equal(t, 2, count(w, `=""`))
			require.Empty(t, w.left())
		}
	}
}

// TestStoredGatherings continues two transfers from what was stored after each step. SFC_UPDATE=1 writes the file if it is missing.
func TestStoredGatherings(t *testing.T) {
	const file = "testdata/gathering-v2.json"
	type stored struct {
		Addresses []runner.Address
		Cells     []Cell
		Messages  []Message
	}
	var samples []stored
	x, mc, w := transferring(variant{heats: [3]int{1, 0}})
	if _, err := os.Stat(file); err != nil && sample.Update() {
		w.ask(&w.items, x.request(1, 0, transaction{}))
		require.NoError(t, w.deliver(mc, 0))
		drain(t, w, mc, func() {
			var s stored
			for at, c := range w.cells {
				s.Addresses, s.Cells = append(s.Addresses, at), append(s.Cells, c)
			}
			for _, it := range w.items {
				s.Messages = append(s.Messages, it.Message)
			}
			samples = append(samples, s)
		})
		text, err := json.Marshal(samples)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(file, text, 0o600))
	}
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &samples))
	for _, s := range samples {
		w := &world{cells: map[runner.Address]Cell{}}
		for i, at := range s.Addresses {
			w.cells[at] = s.Cells[i]
		}
		for _, m := range s.Messages {
			w.items = append(w.items, sent(m))
		}
		drain(t, w, mc, nil)
		require.Equal(t, "e0=0acac e1=0bb", w.values(x))
		require.Empty(t, w.left())
	}
	m := samples[0].Messages[0]
	m.Body[0]++
	_, err = mc.Step(m.To, &Cell{}, m.Body, time.Time{})
	require.ErrorContains(t, err, "format version 3")
}

func TestStatistics(t *testing.T) {
	_, mc, _ := transferring(variant{})
	s, now, hot := mc.statistics, time.Unix(9, 0), runner.Address{Key: "hot"}
	s.contended(now)
	for i := range 10*heatWindow + 100 {
		require.Zero(t, s.heat(runner.Address{Key: fmt.Sprint(i)}, now))
		s.heat(hot, now)
	}
	require.LessOrEqual(t, len(s.counts), heatWindow)
	require.Contains(t, []int{15, 16}, s.heat(hot, now), "a share of about 1<<15")
	require.Zero(t, s.heat(hot, now.Add(2*calmAfter)))

	fn, tried := mc.Program.Funcs[0], 0
	for range 100 * wasteCost {
		if s.mayGather(fn) {
			tried++
			s.wasted(fn)
		}
	}
	require.InDelta(t, 100, tried, 3)
}

func TestTrapsOfGatheringsAreFound(t *testing.T) {
	traps := []struct{ name, file, rule, not string }{
		{"waiting for any gathering", "gather.go", " || !s.precedes(c, copied{at: n.at, heat: h.tx.attempt})", ""},
		{"new holders are not checked", "step.go", "range s.cell.queue { // the holders", "range s.cell.queue[:0] { //"},
		{"deciding on a copy without a lock", "gather.go", "case !u.locked():", "case t.x.copyOf(u.at) == nil:"},
		{"deciding at a locked entity", "gather.go", "case !n.fits(u.need), ", "case locks && !n.fits(u.need), "},
		{"keeping a time that is too early", "gather.go", "&& x.floor > t.time", "&& false"},
	}
	for _, trap := range traps {
		bend.Once(t, trap.file, trap.rule)
	}
	sample.Slow(t, "it builds and runs tests of this package again for each trap")
	for _, trap := range sample.Of(t, traps, 1) {
		t.Run(trap.name, func(t *testing.T) {
			t.Setenv("SFC_ALL", "")
			out, err := bend.Test(t, trap.file, trap.rule, trap.not, "^Test(GatheringsInEveryOrder|WaiterYieldsToANewHolder)$") // these have no seed
			require.Error(t, err, "the checker finds nothing")
			require.Contains(t, out, "--- FAIL")
		})
	}
}
