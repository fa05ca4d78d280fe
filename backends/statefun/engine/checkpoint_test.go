// This file tests what a checkpoint leaves in memory.

package engine

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCellsThatWereOnlyReadAreEvicted(t *testing.T) {
	e := &Engine{cells: map[string]*cell{}, last: 1, saved: 1}
	e.cell("A", "read").states["value"] = state{value: []byte("1")}
	e.cell("A", "written").states["value"] = state{value: []byte("2"), changed: true}
	e.cell("A", "waiting").waiting = []message{{number: 1}}
	changed, _, _ := e.snapshot()
	require.Equal(t, []string{"A/waiting", "A/written"}, slices.Sorted(maps.Keys(e.cells)), "until the checkpoint is stored")
	e.forget(changed)
	require.Equal(t, []string{"A/waiting"}, slices.Sorted(maps.Keys(e.cells)))
}
