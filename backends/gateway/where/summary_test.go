// This file tests selections that order, count and add up.

package where

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	testrun "github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

type sale struct {
	City  string
	Total int
	Rate  float64
	Paid  bool
	Tags  []string
}

var saleType = &runner.EntityType{Name: "Sale", New: func() any { return new(sale) }}

// found returns what a selection finds in sales, whose keys are their numbers.
func found(t *testing.T, sales []sale, sel execution.Selection) (execution.Found, error) {
	p, fail := NewPicker(codec, saleType, sel, new(Work))
	if fail != nil {
		return execution.Found{}, fail
	}
	for i := range sales {
		require.False(t, p.Full(), "the result depends on all entities")
		key := fmt.Sprintf("%04d", i)
		if !p.NeedsState() {
			require.NoError(t, p.TakeKey(t.Context(), key))
		} else if err := p.Take(t.Context(), key, &sales[i]); err != nil {
			return p.Found, err
		}
	}
	return p.Found, nil
}

// TestSummaries compares the results for random entities with loops in plain Go.
func TestSummaries(t *testing.T) {
	seed := testrun.Seed(t)
	r := rand.New(rand.NewPCG(seed, 1))
	sales := make([]sale, 500)
	for i := range sales {
		sales[i] = sale{City: fmt.Sprint("c", r.IntN(7)), Total: r.IntN(100) - 20, Rate: float64(r.IntN(4)) / 4, Paid: r.IntN(2) == 0}
	}
	got, err := found(t, sales, execution.Selection{Count: true})
	require.NoError(t, err)
	require.Equal(t, []execution.Group{{Count: 500}}, got.Groups)

	counts, sums := map[string]int{}, map[string]int{}
	for _, s := range sales {
		if s.Paid {
			counts[s.City]++
			sums[s.City] += s.Total
		}
	}
	got, err = found(t, sales, execution.Selection{Where: "Paid", Sum: "Total", Group: "City"})
	require.NoError(t, err)
	require.Len(t, got.Groups, len(counts))
	require.True(t, slices.IsSortedFunc(got.Groups, func(a, b execution.Group) int { return cmp.Compare(string(a.Value), string(b.Value)) }))
	for _, g := range got.Groups {
		var city string
		require.NoError(t, json.Unmarshal(g.Value, &city))
		require.Equal(t, counts[city], g.Count)
		require.Equal(t, fmt.Sprint(sums[city]), string(g.Sum))
	}

	for _, descending := range []bool{false, true} {
		order := make([]int, len(sales))
		for i := range order {
			order[i] = i
		}
		slices.SortStableFunc(order, func(a, b int) int {
			if descending {
				a, b = b, a
			}
			return cmp.Compare(sales[a].Total, sales[b].Total)
		})
		for _, limit := range []int{1, 10, 1000} {
			got, err = found(t, sales, execution.Selection{Order: "Total", Descending: descending, Limit: limit})
			require.NoError(t, err)
			var keys, want []string
			for i, x := range got.Entities {
				keys, want = append(keys, x.Key), append(want, fmt.Sprintf("%04d", order[i]))
			}
			require.Equal(t, want, keys)
			require.Len(t, keys, min(limit, len(sales)))
		}
	}
}

// TestOrderedPages checks that the pages of an ordered selection together are the whole of it.
func TestOrderedPages(t *testing.T) {
	r := testrun.Rand(t, 2)
	rates := []float64{math.NaN(), math.Inf(-1), -0.1, 0, 1e300, math.Inf(1)}
	sales := make([]sale, 40)
	for i := range sales {
		sales[i] = sale{City: fmt.Sprint("\"é", r.IntN(4)), Total: 1<<62 + r.IntN(9), Rate: rates[r.IntN(len(rates))], Paid: r.IntN(2) == 0}
	}
	for _, field := range []string{"City", "Total", "Rate", "Paid"} {
		for _, descending := range []bool{false, true} {
			sel := execution.Selection{Order: field, Descending: descending}
			all, err := found(t, sales, sel)
			require.NoError(t, err)
			var paged []execution.Entity
			sel.Limit = 8
			for page := range 5 {
				got, err := found(t, sales, sel)
				require.NoError(t, err)
				require.Equal(t, page == 4, got.Next == "")
				paged, sel.After = append(paged, got.Entities...), cmp.Or(got.Next, sel.After)
			}
			require.Equal(t, all.Entities, paged)
			sel.Descending = !descending
			_, err = found(t, sales, sel)
			require.ErrorContains(t, err, "after: want the value of next from a result with the same order")
		}
	}
	got, err := found(t, []sale{{Rate: 1}, {Rate: math.NaN()}, {Rate: -1}, {Rate: math.NaN()}}, execution.Selection{Group: "Rate"})
	require.NoError(t, err)
	require.Equal(t, []execution.Group{{Value: []byte(`"NaN"`), Count: 2}, {Value: []byte("-1"), Count: 1}, {Value: []byte("1"), Count: 1}}, got.Groups)
}

func TestSummariesOfNothing(t *testing.T) {
	got, err := found(t, nil, execution.Selection{Sum: "Total"})
	require.NoError(t, err)
	require.Equal(t, []execution.Group{{Sum: json.RawMessage("0")}}, got.Groups)
	got, err = found(t, nil, execution.Selection{Sum: "Total", Group: "City"})
	require.NoError(t, err)
	require.Empty(t, got.Groups)
}

func TestSummariesThatMeanNothing(t *testing.T) {
	for want, sel := range map[string]execution.Selection{
		`order: unknown field "Totl": did you mean "Total"?`: {Order: "Totl"},
		"order: the values of Tags have no order":            {Order: "Tags"},
		"sum: the values of City have no sum":                {Sum: "City"},
		"group: the values of Tags have no order":            {Group: "Tags"},
	} {
		_, err := found(t, nil, sel)
		require.ErrorContains(t, err, want)
	}
	_, err := found(t, []sale{{Total: 1 << 62}, {Total: 1 << 62}}, execution.Selection{Sum: "Total"})
	require.ErrorContains(t, err, "integer overflow")
}
