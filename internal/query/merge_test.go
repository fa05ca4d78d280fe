// This file compares the merged pages of several stores with those of a single store.

package query

import (
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

var rowProgram = &runner.Program{Types: []*runner.EntityType{rowType}}

// scan passes rows to a new picker as a store does: in key order or, if there is an index and sel
// has an order, in the order of the field At.
func scan(t *testing.T, sel execution.Selection, rows []*row, hasIndex bool, stores int) (*Picker, error) {
	p, fail := NewPicker(jsonvalue.For(rowProgram), rowType, sel, &Work{Stores: stores})
	require.Nil(t, fail)
	p.InOrder = hasIndex && sel.Order != ""
	if p.InOrder {
		rows = slices.SortedStableFunc(slices.Values(rows), func(a, b *row) int { return a.At.Compare(b.At) })
	}
	for _, r := range rows {
		isPassed := sel.Order == "" && r.Name <= sel.After
		if p.InOrder && p.after != nil {
			at := p.after.value.Value().(time.Time)
			isPassed = r.At.Before(at) || r.At.Equal(at) && r.Name <= p.after.key
		}
		if isPassed {
			continue
		}
		if p.Full() || p.InOrder && p.HasNextPage() {
			break
		}
		if err := p.Take(t.Context(), r.Name, r); err != nil {
			return p, err
		}
	}
	return p, nil
}

func TestMergedPagesEqualThoseOfOneStore(t *testing.T) {
	r, repeated := sample.Rand(t, 0), 0
	for range int(2000 * sample.Effort()) {
		var all []*row
		stores, skew := make([][]*row, 2+r.IntN(6)), r.IntN(4)
		for i := range r.IntN(60) {
			// A row whose field Strict is 0 cannot be marshaled, and the filter fails if Mood is 1.
			x := &row{Name: fmt.Sprintf("%02d", i), Strict: level(min(r.IntN(40), 1)), Level: 1, Big: new(big.Int), Mood: mood(btoi(r.IntN(40) == 0))}
			x.At = time.Date(3000*r.IntN(6)-3000, 1, 1, 0, 0, 0, r.IntN(3), time.UTC)
			// With skew, the first store may get more than its share of the rows.
			store := r.IntN(len(stores)) * btoi(r.IntN(4) >= skew)
			all, stores[store] = append(all, x), append(stores[store], x)
		}
		sel := execution.Selection{Type: "Row", Limit: 1 + r.IntN(30), Order: strings.Repeat("At", r.IntN(2)), KeysOnly: r.IntN(2) == 0}
		sel.Where = strings.Repeat(`Mood == "sad" || 1 / (size(Name) - 2) > 0`, r.IntN(2))
		for _, x := range all {
			if !sel.KeysOnly { // JSON can only represent the years 0 to 9999.
				x.At = x.At.AddDate(x.At.Year()/3000+2000-x.At.Year(), 0, 0)
			}
		}
		hasIndex := r.IntN(2) == 0
		merge := func(n int) (execution.Found, error) {
			var parts []Partial
			for _, rows := range stores {
				p, stopped := scan(t, sel, rows, hasIndex, n)
				part, err := p.Partial(t.Context(), stopped)
				require.NoError(t, err)
				parts = append(parts, part)
			}
			return Merge(t.Context(), rowProgram, sel, parts, new(Work))
		}
		for more := true; more; {
			got, failed := merge(len(stores))
			if errors.Is(failed, ErrShort) {
				repeated++
				got, failed = merge(0)
			}
			p, err := scan(t, sel, all, hasIndex, 0)
			// With a full page, a failure occurred only while the store was looking for a next page.
			looksAhead := p.InOrder && len(p.page) == sel.Limit
			var want execution.Found
			if err == nil || looksAhead && failed == nil {
				p.more = p.more || err != nil
				want, err = p.Result(t.Context())
			}
			require.Equal(t, fmt.Sprint(err), fmt.Sprint(failed), "%+v", sel)
			if err != nil {
				break
			}
			require.Equal(t, want, got, "%+v", sel)
			sel.After, more = want.Next, want.Next != ""
		}
	}
	require.Positive(t, repeated)
}

func TestAStoreShowsItsShareOfLargeStates(t *testing.T) {
	var rows []*row
	for i := range 20 {
		rows = append(rows, &row{Name: fmt.Sprintf("%02d", i), Strict: 1, Money: money{Currency: strings.Repeat("x", 1<<20)}})
	}
	p, err := scan(t, execution.Selection{Type: "Row", Limit: 1000}, rows, false, 8)
	part, err := p.Partial(t.Context(), err)
	require.NoError(t, err)
	require.Len(t, part.Entities, 5, "an eighth of 16 MiB, and a margin")
	require.True(t, part.IsShare)
}

func TestAnUnreadableStateHasNoPlace(t *testing.T) {
	for _, rows := range [][]*row{nil, {{Name: "a", Strict: 1}}} {
		p, err := scan(t, execution.Selection{Type: "Row", Limit: 5, Order: "At"}, rows, true, 0)
		require.NoError(t, err)
		_, err = p.Partial(t.Context(), p.TakeUnreadable(t.Context(), "b", "it is damaged"))
		require.ErrorContains(t, err, "Row/b: it is damaged")
	}
}
