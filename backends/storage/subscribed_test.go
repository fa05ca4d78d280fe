// This file tests the cache for subscribers.

package storage

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// A query never uses the cache.
func TestCachedStatesAreCurrent(t *testing.T) {
	e, rng, hits := open(t, t.TempDir(), Options{}), sample.Rand(t, 8), 0
	ty := e.entityType("Counter")
	require.Equal(t, "1", call(t, e, "", "NewCounter", "", "[1]"))
	for range 100 {
		stop := func() {}
		if rng.IntN(2) == 0 {
			_, stop = e.Watch(ty, "1")
		}
		call(t, e, "", "Counter.Bump", "1", "")
		if stop(); e.subscribed.get(ty, "1") != nil {
			hits++
		}
		got, err := e.State(t.Context(), ty, "1")
		require.NoError(t, err)
		require.Equal(t, state(t, e, "Counter", "1"), string(got))
	}
	require.Greater(t, hits, 10)
	require.Less(t, hits, 90)
}
