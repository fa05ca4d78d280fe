// This file tests selections that order, count and add up.

package where

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	testrun "github.com/stateful-entities/sfc/internal/sample"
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
