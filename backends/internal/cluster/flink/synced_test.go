// This file tests the synced savepoint, and the detection of lost checkpoints.

package flink

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOneSyncedSavepointStays(t *testing.T) {
	c, ctx := newModel(t), t.Context()
	m := c.manager("1")
	require.NoError(t, m.Upgrade(ctx, quiet))
	// after makes the savepoints older, and returns those that a restarted server leaves.
	after := func(d time.Duration) []string {
		for _, pattern := range []string{"*", "*/*"} {
			names, _ := filepath.Glob(filepath.Join(m.syncedFolder(c.dir), pattern))
			for _, name := range names {
				require.NoError(t, os.Chtimes(name, time.Time{}, modified(name).Add(-d)))
			}
		}
		m.nextSync = time.Time{}
		require.NoError(t, m.keepSynced(ctx, time.Now()))
		names, _ := filepath.Glob(filepath.Join(m.syncedFolder(c.dir), "*"))
		return names
	}
	first := after(0)
	require.Len(t, first, 1)
	require.Equal(t, first, after(syncedInterval-savepointLimit/2))
	partial := filepath.Join(m.syncedFolder(c.dir), "savepoint-partial")
	require.NoError(t, os.Mkdir(partial, 0o755))
	require.Equal(t, append(first, partial), after(savepointLimit/2), "another server may be writing it")
	second := after(savepointLimit)
	require.Equal(t, []string{m.newestSynced(c.dir).path}, second)
	require.NotEqual(t, first, second)
	require.NoError(t, m.Restore(ctx, "/saved", 0, quiet))
	require.NotContains(t, after(time.Minute), second[0])
}

func TestNoOlderStateWithoutAnOperator(t *testing.T) {
	for want, damage := range map[string]func(string) error{
		"is damaged":  func(name string) error { return os.Truncate(name, 0) },
		"are missing": os.Remove,
	} {
		c, ctx := newModel(t), t.Context()
		m := c.manager("1")
		m.Private = true
		require.NoError(t, m.Upgrade(ctx, quiet))
		require.NoError(t, m.Restore(ctx, "", 0, quiet)) // leaves the checkpoint of the first job
		require.NoError(t, m.keepSynced(ctx, time.Now()))
		require.NoError(t, os.Chtimes(localPath(c.checkpoint(c.jobs[0]))+"/_metadata", time.Time{}, time.Now().Add(-time.Hour)))
		require.NoError(t, damage(localPath(c.checkpoint(c.jobs[1]))+"/_metadata"))
		c.jobs = nil

		err, savepoint := m.Upgrade(ctx, quiet), m.newestSynced(c.dir).path
		require.ErrorIs(t, err, ErrNoState)
		require.ErrorContains(t, err, want)
		require.ErrorContains(t, m.Diagnose(ctx, nil), "`sfc cluster restore "+savepoint+"`")
		require.Empty(t, c.live())
		require.NoError(t, m.Restore(ctx, savepoint, 0, quiet))
	}
}
