package api

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFoundStateWithNaN(t *testing.T) {
	type point struct{ X float64 }
	state, why := foundState[point](nil, []byte(`{"X":1.5}`))
	require.Equal(t, []any{&point{1.5}, ""}, []any{state, why})
	state, why = foundState[point](nil, []byte(`{"X":"NaN"}`))
	require.Nil(t, state)
	require.Contains(t, why, "NaN")
}
