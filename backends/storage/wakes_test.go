// This file tests the wakes of other shards in a mirror's folder.

package storage

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func storedWakes(t *testing.T, e *Engine) map[string]time.Time {
	wakes, err := ForMirror(e).Wakes()
	require.NoError(t, err)
	return wakes
}

func TestStoredWake(t *testing.T) {
	e := open(t, t.TempDir(), Options{Passive: true, Hold: true})
	require.NoError(t, raw(e.db).Set([]byte("utoken"), []byte("\x00\x00\x00\x00\x3b\x9a\xca\x07"), pebble.Sync))
	require.Equal(t, map[string]time.Time{"token": time.Unix(1, 7).UTC()}, storedWakes(t, e))
	require.NoError(t, ForMirror(e).ForgetWakes())
	require.Empty(t, storedWakes(t, e))
}

func TestAWakeIsKeptWhileItHasAListener(t *testing.T) {
	random, dir, o := sample.Rand(t, 0), t.TempDir(), Options{Passive: true, Hold: true}
	e := open(t, dir, o)
	tokensOf, want := map[string][]string{}, map[string]time.Time{}
	address := func() string { return fmt.Sprint("p", random.IntN(3)) }
	token := func(address string) string { return fmt.Sprint(address, "-", random.IntN(3)) }
	for step := range 200 {
		u := Update{Wakes: map[string]time.Time{}}
		for range random.IntN(3) {
			w := ProcessWrite{Address: address()}
			tokensOf[w.Address] = nil
			if random.IntN(4) > 0 {
				tokensOf[w.Address] = slices.Compact([]string{token(w.Address), token(w.Address)})
				w.Process = &process.Process{Hash: e.program.Hash, Tokens: tokensOf[w.Address]}
			}
			u.Processes = append(u.Processes, w)
		}
		for range random.IntN(3) {
			u.Wakes[token(address())] = time.Unix(int64(step), 0).UTC()
		}
		require.NoError(t, e.Apply(u))

		maps.Copy(u.Wakes, want) // The first wake of a token stays.
		want = u.Wakes
		listened := slices.Concat(slices.Collect(maps.Values(tokensOf))...)
		maps.DeleteFunc(want, func(token string, _ time.Time) bool { return !slices.Contains(listened, token) })
		if step%50 == 49 {
			require.NoError(t, e.Close())
			e = open(t, dir, o)
		}
		require.Equal(t, want, storedWakes(t, e), "step %d", step)
	}
}
