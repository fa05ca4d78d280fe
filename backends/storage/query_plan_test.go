// This file tests how many entities a query reads.

package storage

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

func TestPagesCostThePage(t *testing.T) {
	dir := t.TempDir()
	e := open(t, dir, Options{})
	for i := range 400 {
		call(t, e, "", "NewAccount", "", fmt.Sprintf(`["a%03d",%d]`, i, i/100))
	}
	require.NoError(t, e.Close())
	p, decoded := gatewaytest.Program(), 0
	decode := p.Types[0].Dec
	p.Types[0] = new(*p.Types[0])
	p.Types[0].Dec = func(d *runner.Dec) any {
		decoded++
		return decode(d)
	}
	e, err := Open(dir, p, gatewaytest.Text(), Options{})
	require.NoError(t, err)
	defer func() { require.NoError(t, e.Close()) }()

	for sel, second := range map[execution.Selection]string{
		{Order: "Balance"}:                                       "a005",
		{Order: "Balance", Descending: true}:                     "a305",
		{Order: "Balance", Where: "Balance >= 2"}:                "a205",
		{Order: "Balance", Where: `owner > "a"`}:                 "a005",
		{Order: "Balance", Where: `owner >= "a390"`}:             "a395",
		{Where: "Balance >= 0"}:                                  "a005",
		{Where: "Balance in [0, 1, 3]"}:                          "a005",
		{Where: `Balance == 3 && owner >= "a390"`}:               "a395",
		{Where: `Balance in [3, 9] && owner >= "a"`}:             "a305",
		{Order: "owner", Where: "Balance > 0", Descending: true}: "a394",
	} {
		sel.Type, sel.Limit = "Account", 5
		var found execution.Found
		for range 2 {
			decoded, sel.After = 0, found.Next
			cut, err := e.Query(t.Context(), sel)
			require.NoError(t, err)
			require.LessOrEqual(t, decoded, 30, "%+v", sel)
			found = cut.Select[0]
		}
		require.Equal(t, second, found.Entities[0].Key, "%+v", sel)
	}

	// A loop over the pages of a range would take quadratic time if each page copied the range's keys.
	allocations := func(where string) float64 {
		return testing.AllocsPerRun(10, func() {
			_, err := e.Query(t.Context(), execution.Selection{Type: "Account", Where: where, Limit: 5})
			require.NoError(t, err)
		})
	}
	require.InDelta(t, allocations("Balance < 1"), allocations("Balance < 4"), 100, "100 and 400 matches")
}
