// This file checks the sample with outside functions, and its archive.

package released

import (
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/data/archive"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/project/calls"
)

// errands is a sample whose processes are stopped before, during and after calls of functions with
// //sfc:outside.
var errands = stored{"971087c0", "errands"}

func checkErrands(t *testing.T, start start) {
	start(func(c *calls.Client) { finishErrands(t, c) })
}

func finishErrands(t *testing.T, c *calls.Client) {
	play(t, c, "errands/prepare.txt")
	// A new leader first waits, in real time, for the timeout of the call that it has taken over.
	for deadline := time.Now().Add(time.Minute); isBuying(t, c); time.Sleep(100 * time.Millisecond) {
		require.True(t, time.Now().Before(deadline), "ship is not called")
		resume(t, c, "errands/second.txt")
	}
	finish(t, c, "errands/check.txt")
}

func isBuying(t *testing.T, c *calls.Client) bool {
	list, err := c.Processes(t.Context(), 0, false)
	require.NoError(t, err)
	return slices.ContainsFunc(list.Processes, func(p api.Process) bool { return p.Method == "Shop.Buy" })
}

// testRealCalls runs each form of the program on the real clock, because a virtual clock replaces
// the outside functions by the lines of a script.
func testRealCalls(t *testing.T, exe string) {
	for _, program := range []string{errands.fromSource(), errands.fromIR(), errands.library()} {
		dir := filepath.Join(t.TempDir(), "data")
		errands.folder(t, dir)
		use := func(c *calls.Client) { resume(t, c, "errands/real.txt") }
		require.NoError(t, errands.tryServe(t, exe, program, dir, use, "--virtual-clock=false", "--horizon="+century))
	}
}

// century is a retention within which nothing in the sample expires.
const century = "876000h"

// testArchive restores the archive that the release has written, and lets today's server continue
// that archive. The archive has two timelines: the first ends after earlier.txt and an erasure.
func testArchive(t *testing.T, exe string) {
	serve := func(t *testing.T, dir string, use func(*calls.Client), flags ...string) {
		require.NoError(t, errands.tryServe(t, exe, errands.fromSource(), dir, use, flags...))
	}
	extract := func(t *testing.T) string {
		dir := t.TempDir()
		errands.extract(t, "archive", dir)
		return dir
	}

	t.Run("latest", func(t *testing.T) {
		catalog := loadArchive(t, extract(t))
		faults, err := catalog.Verify(t.Context(), func(int64) {})
		require.NoError(t, err)
		require.Empty(t, faults)
		dir := restoreArchive(t, catalog, archive.Latest)
		checkErrands(t, func(use func(*calls.Client)) { serve(t, dir, use) })
	})

	t.Run("earlier", func(t *testing.T) {
		catalog := loadArchive(t, extract(t))
		require.Len(t, catalog.Timelines, 2)
		dir := restoreArchive(t, catalog, catalog.Timelines[1].Began-1)
		serve(t, dir, func(c *calls.Client) { finish(t, c, "errands/restored.txt") })
	})

	t.Run("continued", func(t *testing.T) {
		location, dir := extract(t), filepath.Join(t.TempDir(), "data")
		errands.folder(t, dir)
		serve(t, dir, func(c *calls.Client) {
			finishErrands(t, c)
			play(t, c, "errands/sell.txt")
			require.Eventually(t, func() bool { return archiveHasCaughtUp(t, c) }, time.Minute, 20*time.Millisecond)
		}, "--archive", location, "--archive-retention="+century)

		catalog := loadArchive(t, location)
		require.Len(t, catalog.Timelines, 3)
		require.Equal(t, catalog.Timelines[1], catalog.Timelines[2].Parent)
		restored := restoreArchive(t, catalog, archive.Latest)
		serve(t, restored, func(c *calls.Client) { finish(t, c, "errands/sold.txt") })
	})
}

// archiveHasCaughtUp reports whether all commits of a server are in its archive.
func archiveHasCaughtUp(t *testing.T, c *calls.Client) bool {
	response, err := c.HTTP.Get(c.Endpoint() + "/metrics")
	require.NoError(t, err)
	defer func() { require.NoError(t, response.Body.Close()) }()
	metrics, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return noLag.Match(metrics)
}

var noLag = regexp.MustCompile(`(?m)^sfc_archive_lag_seconds\S* 0$`)

func loadArchive(t *testing.T, location string) *archive.Catalog {
	store, err := archive.Open(location)
	require.NoError(t, err)
	catalog, err := archive.Load(t.Context(), store)
	require.NoError(t, err)
	return catalog
}

// restoreArchive returns a new data folder with the state at a time, as sfc restore writes it.
func restoreArchive(t *testing.T, catalog *archive.Catalog, at archive.Time) string {
	plan, err := catalog.Plan(at, 0)
	require.NoError(t, err)
	work := progress.Start(io.Discard, "", nil)
	defer work.Stop()
	dir := t.TempDir()
	_, err = storage.RestoreArchive(t.Context(), plan, dir, work)
	require.NoError(t, err)
	return dir
}
