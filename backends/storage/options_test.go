// This file tests what an engine can be opened with.

package storage

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
)

func TestOptionsThatBoundNothing(t *testing.T) {
	for name, o := range map[string]Options{
		"Queue": {Queue: -1}, "Group": {Group: -1}, "Cache": {Cache: -1}, "Blocks": {Blocks: -1}, "Horizon": {Horizon: -1},
	} {
		_, err := Open(t.TempDir(), gatewaytest.Program(), gatewaytest.Text(), o)
		require.EqualError(t, err, "option "+name+": want more than nothing, got -1")
	}
}

// TestEndlessHistory checks that a maximal HistoryCount keeps all entries.
func TestEndlessHistory(t *testing.T) {
	e := open(t, t.TempDir(), Options{HistoryCount: math.MaxUint64})
	require.Equal(t, "3", call(t, e, "make", "NewCounter", "", "[3]"))
	for range 2 {
		require.Equal(t, "3", call(t, e, "make", "NewCounter", "", "[3]"))
	}
}
