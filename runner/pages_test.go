// This file compares lists and maps in pages with plain ones.

package runner_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// shelf is a state with a list and a map that may be in pages, in the form of generated code.
type shelf struct {
	items  []int
	items_ *runner.List[int]
	names  map[string]int
	names_ *runner.Table[string, int]
}

var shelfType = &runner.EntityType{
	Name: "Shelf", New: func() any { return new(shelf) }, Key: func(any) string { return "s" },
	Enc: func(e *runner.Enc, state any) {
		s := state.(*shelf)
		e.Map(2)
		e.String("items")
		runner.EncPaged(e, "items", &s.items, &s.items_, encItems)
		e.String("names")
		runner.EncPagedMap(e, "names", &s.names, &s.names_, encNames, encText)
	},
	Dec: func(d *runner.Dec) any {
		s := new(shelf)
		for n := d.Map(); n > 0; n-- {
			if d.Field(s) == "items" {
				runner.DecPaged(d, &s.items, &s.items_, decItems)
			} else {
				runner.DecPagedMap(d, &s.names, &s.names_, decNames, encText)
			}
		}
		return s
	},
}

func encItems(e *runner.Enc, v []int) {
	runner.EncList(e, v, func(e *runner.Enc, x int) { e.Int(int64(x)) })
}
func decItems(d *runner.Dec) []int {
	return runner.DecList(d, func(d *runner.Dec) int { return int(d.Int()) })
}
func encText(e *runner.Enc, k string) { e.String(k) }

func encNames(e *runner.Enc, v map[string]int) {
	runner.EncMap(e, v, encText, func(e *runner.Enc, x int) { e.Int(int64(x)) })
}

func decNames(d *runner.Dec) map[string]int {
	return runner.DecMap(d, (*runner.Dec).String, func(d *runner.Dec) int { return int(d.Int()) })
}

// TestPagesEqualPlainValues does the same random operations with a state in pages and with a plain slice and map. It stores the state now and then, so
// that values move to pages and back.
func TestPagesEqualPlainValues(t *testing.T) {
	seed := sample.Seed(t)
	r := rand.New(rand.NewPCG(seed, 0))
	p := &runner.Program{Types: []*runner.EntityType{shelfType}}
	paged := map[bool]int{}
	for range int(200 * sample.Effort()) {
		m := runner.NewMemory(p)
		m.PageSize = 1 + r.IntN(30)
		items, names := []int{}, map[string]int{}
		require.NoError(t, m.Commit([]runner.Change{{Type: shelfType, Key: "s", State: &shelf{items: []int{}, names: map[string]int{}}}}, 1<<20))
		growing := r.IntN(2) == 0
		for range 60 {
			state, err := m.Load(shelfType, "s")
			require.NoError(t, err)
			s := state.(*shelf)
			paged[s.items_ != nil]++
			for range r.IntN(8) {
				growing = growing != (r.IntN(50) == 0)
				items = changeItems(t, r, s, items, growing)
				changeNames(t, r, s, names, growing)
			}
			require.Equal(t, len(items), runner.ListLen(s.items, s.items_))
			require.Equal(t, len(names), runner.MapLen(s.names, s.names_))
			require.NoError(t, m.Commit([]runner.Change{{Type: shelfType, Key: "s", State: s}}, 1<<20))
			whole, _ := m.State(shelfType, "s")
			require.Equal(t, items, whole.(*shelf).items)
			require.Equal(t, names, whole.(*shelf).names)
		}
	}
	require.Greater(t, paged[true], 1000)
	require.Greater(t, paged[false], 1000)
}

// changeItems does one random operation with the list of s and with items. It returns the new items.
func changeItems(t *testing.T, r *rand.Rand, s *shelf, items []int, growing bool) []int {
	thread := runner.Callback()
	x := r.IntN(1 << r.IntN(40))
	switch op := r.IntN(12); {
	case op < 5 && growing:
		more := []int{x, x + 1, x + 2}[:1+r.IntN(3)]
		runner.Extend(thread, &s.items, &s.items_, more...)
		return append(items, more...)
	case op < 5:
		low := r.IntN(1 + min(len(items), 5))
		high := len(items) - r.IntN(1+min(len(items)-low, 3))
		runner.Shorten(&s.items, &s.items_, low, high)
		return slices.Clone(items[low:high])
	case op == 5 && r.IntN(5) < 2: // shorten the list, append to it, and take back what is left of the end
		n := len(items)
		cut := r.IntN(1 + min(n, 9))
		runner.Shorten(&s.items, &s.items_, 0, n-cut)
		more := slices.Repeat([]int{x}, r.IntN(1+cut))
		runner.Extend(thread, &s.items, &s.items_, more...)
		if r.IntN(4) == 0 {
			runner.Whole(&s.items, &s.items_)
		}
		runner.Shorten(&s.items, &s.items_, 0, n)
		return append(append(items[:n-cut:n-cut], more...), items[n-cut+len(more):]...)
	case op == 5 && r.IntN(5) == 0:
		*runner.Whole(&s.items, &s.items_) = slices.Clone(items)
	case op < 8 && len(items) > 0:
		i := r.IntN(len(items))
		*runner.Slot(s.items, s.items_, i) = x
		items[i] = x
	case len(items) > 0:
		i := r.IntN(len(items))
		require.Equal(t, items[i], *runner.Item(s.items, s.items_, i))
	default:
		require.PanicsWithError(t, fmt.Sprintf("runtime error: index out of range [%d] with length 0", x), func() { runner.Item(s.items, s.items_, x) })
	}
	return items
}

// changeNames does one random operation with the map of s and with names.
func changeNames(t *testing.T, r *rand.Rand, s *shelf, names map[string]int, growing bool) {
	k, x := fmt.Sprint(r.IntN(100)), r.IntN(1000)
	switch op := r.IntN(10); {
	case op == 0 && r.IntN(5) == 0:
		require.Equal(t, names, *runner.WholeMap(&s.names, &s.names_))
	case op < 5 && growing:
		names[k] = x
		if s.names_ != nil {
			s.names_.Put(runner.Callback(), k, x, 8)
		} else {
			s.names[k] = x
		}
	case op < 5:
		delete(names, k)
		if s.names_ != nil {
			s.names_.Delete(k)
		} else {
			delete(s.names, k)
		}
	default:
		want, there := names[k]
		got, found := runner.MapFind(s.names, s.names_, k)
		require.Equal(t, there, found)
		require.Equal(t, want, got)
		require.Equal(t, want, runner.MapGet(s.names, s.names_, k))
	}
}
