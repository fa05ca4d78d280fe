// This file tests when selections end.

package where

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

type small struct {
	N    int
	Text string
}

var smallType = &runner.EntityType{Name: "Small", New: func() any { return new(small) }}

// pick selects from n entities whose keys sort like their numbers.
func pick(t *testing.T, n int, text func(i int) string, sel execution.Selection) *Picker {
	p, fail := NewPicker(codec, smallType, sel, new(Work))
	require.Nil(t, fail)
	for i := range n {
		key := fmt.Sprintf("%07d", i)
		if sel.After != "" && key <= sel.After {
			continue
		}
		if p.Full() {
			break
		}
		require.NoError(t, p.Take(context.Background(), key, &small{i, text(i)}))
	}
	return p
}

func none(int) string { return "" }

// TestSelectionsEnd checks that a selection ends when it has examined too many entities, worked too long or found too
// much, and that it then says where to continue. Without a limit it does not end early.
func TestSelectionsEnd(t *testing.T) {
	n := MaxLooked + 10
	sel := execution.Selection{Where: fmt.Sprintf("N == %d", n-1), Limit: 5}
	p := pick(t, n, none, sel)
	require.Empty(t, p.Found.Entities)
	require.Equal(t, fmt.Sprintf("%07d", MaxLooked-1), p.Found.Next)
	sel.After = p.Found.Next
	p = pick(t, n, none, sel)
	require.Len(t, p.Found.Entities, 1)
	require.Empty(t, p.Found.Next)
	sel.After, sel.Limit = "", 0
	p = pick(t, n, none, sel)
	require.Len(t, p.Found.Entities, 1)

	ten := "[1,2,3,4,5,6,7,8,9,10].all"
	slow := ten + "(a, " + ten + "(b, " + ten + "(c, " + ten + "(d, a+b+c+d > N - N))))"
	p = pick(t, 1000, none, execution.Selection{Where: slow, Limit: 1000})
	require.NotEmpty(t, p.Found.Next)
	require.Less(t, len(p.Found.Entities), 1000)

	long := strings.Repeat("x", 1<<20)
	p = pick(t, 20, func(int) string { return long }, execution.Selection{Limit: 20})
	require.Len(t, p.Found.Entities, 16)
	require.Equal(t, "0000015", p.Found.Next)
}

func TestSelectionIsGivenUp(t *testing.T) {
	p, fail := NewPicker(codec, smallType, execution.Selection{}, new(Work))
	require.Nil(t, fail)
	ctx, leave := context.WithCancel(context.Background())
	leave()
	require.ErrorIs(t, p.Take(ctx, "a", &small{}), context.Canceled)
}
