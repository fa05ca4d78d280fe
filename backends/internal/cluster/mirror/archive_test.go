// This file tests the archive of a cluster.

package mirror_test

import (
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/backends/internal/archiver/archivetest"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/internal/data/archive"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// archiving starts a mirror with an archiver. await returns when the archive has all answered requests.
func archiving(e *engine, a *archivetest.Archive, dir string) (m running, await func()) {
	x := a.Archiver()
	m = e.start(dir, func(o *mirror.Options) { o.Archivers = map[int]*archiver.Archiver{0: x} })
	return m, func() {
		require.NotContains(e.t, m.accounts(), "gap")
		a.Await(x)
	}
}

func TestArchiveOfSeveralMirrors(t *testing.T) {
	t.Parallel()
	e, a, dir := withFeed(t), archivetest.New(t), t.TempDir()
	e.open("ann", 1)
	require.Equal(t, "NotFound", e.call("x", "Account.Deposit", "bob", "[7]"))
	first, await := archiving(e, a, dir)
	await()
	first.stop()
	e.deposit("ann", 2)
	first, await = archiving(e, a, dir)
	await()
	require.Len(t, a.Files("base-*"), 1, "a restart needs none")
	early := archive.Now()

	second, await := archiving(e, a, t.TempDir())
	await()
	first.stop()
	e.deposit("ann", 4)
	other := e.start(t.TempDir())
	_, err := other.Erase(t.Context(), gatewaytest.Program().Types[0], "bob")
	require.NoError(t, err)
	await()
	second.stop()
	require.Empty(t, a.Findings())
	require.Equal(t, "3", a.Call(early, 0, "", "Account.Balance", "ann"))
	require.Equal(t, "7", a.Call(archive.Latest, 0, "", "Account.Balance", "ann"))
	_, r, err := a.Restore(early, 0)
	require.NoError(t, err)
	require.Contains(t, r.Undone, "Account/bob", "a third gateway has erased it")
}

func TestASnapshotHidesNoLossOfTheArchive(t *testing.T) {
	sample.SlowAndConcurrent(t, "it waits for snapshots")
	t.Parallel()
	e := withFeed(t)
	e.open("ann", 0)
	dirs := map[*archivetest.Archive]string{}
	intact, damaged := archivetest.New(t), archivetest.New(t)
	for _, a := range []*archivetest.Archive{intact, damaged} {
		dirs[a] = t.TempDir()
		m, await := archiving(e, a, dirs[a])
		await()
		m.stop()
	}
	require.NoError(t, os.Remove(damaged.Files("base-*")[0]))
	_, deposits := e.outrun()
	for a, dir := range dirs {
		_, await := archiving(e, a, dir)
		await()
		require.Equal(t, fmt.Sprint(deposits), a.Call(archive.Latest, 0, "", "Account.Balance", "ann"))
	}
	require.Empty(t, intact.Findings())
	require.Contains(t, damaged.Findings(), "/base-")
}

func TestArchiveStopsAtAGap(t *testing.T) {
	t.Parallel()
	e, a := withFeed(t), archivetest.New(t)
	e.open("ann", 10)
	m, await := archiving(e, a, t.TempDir())
	await()
	e.without(func() { e.deposit("ann", 1) })
	e.deposit("ann", 2)
	require.Contains(t, m.accounts(), "the mirror has a gap")
	during := archive.Now()
	require.Equal(t, "10", a.Call(archive.Latest, 0, "", "Account.Balance", "ann"))
	m.rebuild(e.keys)
	await()
	require.Equal(t, "13", a.Call(archive.Latest, 0, "", "Account.Balance", "ann"))
	_, _, err := a.Restore(during, 0)
	require.ErrorContains(t, err, "were not archived")
	require.NoError(t, a.Faults())
	require.Empty(t, a.Findings())
}
