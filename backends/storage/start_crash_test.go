// This file crashes the start of one version of a program, and opens what is left with each version.

package storage

import (
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// indexVersions change the type Account, whose indexes are owner and Balance. The first is the version that fills the folder.
var indexVersions = []struct {
	name   string
	change func(*runner.EntityType)
}{
	{"one index", func(ty *runner.EntityType) { ty.Indexes = ty.Indexes[1:] }},
	{"two indexes", func(*runner.EntityType) {}},
	{"no index", func(ty *runner.EntityType) { ty.Indexes = nil }},
	{"a migration", func(ty *runner.EntityType) {
		ty.Migrated, ty.Indexes = "hash", []runner.Index{{Field: "Balance", Value: func(any) any { return int64(100) }}}
	}},
	{"another field under the name", func(ty *runner.EntityType) {
		ty.Indexes = []runner.Index{{Field: "Balance", Stored: "Gross", Value: func(any) any { return int64(200) }}}
	}},
}

func openIndexVersion(t *testing.T, version int, o Options) *Engine {
	p, described := gatewaytest.Program(), gatewaytest.Described()
	p.Version, described.Version, p.Types[0] = version+1, version+1, new(*p.Types[0])
	indexVersions[version].change(p.Types[0])
	text, err := ir.Encode(described, ir.JSON)
	require.NoError(t, err)
	e, err := Open("data", p, text, o)
	require.NoError(t, err)
	return e
}

func TestCrashesOfAStart(t *testing.T) {
	sample.Slow(t, "it opens a database for each crash")
	rng, first := sample.Rand(t, 1), crashable()
	clone := func(fs *vfs.MemFS) *vfs.MemFS {
		return fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rng})
	}
	e := open(t, "data", Options{fs: first})
	call(t, e, "", "NewAccount", "", `["ann",5]`)
	call(t, e, "", "NewAccount", "", `["bob",7]`)
	damaged := append(typePrefix("Account"), "damaged"...)
	require.NoError(t, raw(e.db).Set(damaged, []byte{0xff}, pebble.Sync))
	require.NoError(t, e.Close())
	for _, version := range []int{2, 0} { // builds the index with the damaged state
		require.NoError(t, openIndexVersion(t, version, Options{fs: first}).Close())
	}

	for next := 1; next < len(indexVersions); next++ {
		fs, mirror := clone(first), next%2 == 0
		c := &crasher{rng: sample.Rand(t, 2), every: 1, most: 1000, fs: fs, ledger: &ledger{}}
		require.NoError(t, openIndexVersion(t, next, Options{fs: errorfs.Wrap(fs, c), Passive: mirror}).Close())
		require.Greater(t, len(c.crashes), 10)
		for i, x := range c.crashes {
			for _, version := range []int{0, next} {
				t.Run(fmt.Sprintf("%s/%d/%s", indexVersions[next].name, i, indexVersions[version].name), func(t *testing.T) {
					e := openIndexVersion(t, version, Options{fs: clone(x.disk), Passive: mirror})
					defer func() { require.NoError(t, e.Close()) }()
					found, err := e.Query(t.Context(), execution.Selection{Type: "Account", Where: "Balance > 0", Limit: 10})
					require.NoError(t, err)
					require.Len(t, found.Select[0].Entities, 3)

					require.NoError(t, raw(e.db).Delete(damaged, pebble.NoSync))
					require.NoError(t, raw(e.db).Delete(unreadableKey(e.program.Types[0], damaged), pebble.NoSync))
					checkIndexes(t, e)
				})
			}
		}
	}
}
