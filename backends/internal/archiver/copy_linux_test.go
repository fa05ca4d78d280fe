// This file tests copies of data folders, which only servers on Linux notice.

package archiver_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/data/archive"
)

func TestACopyOfTheFolderIsAFinding(t *testing.T) {
	a, s := begin(t)
	s.stop()
	moved := filepath.Join(t.TempDir(), "moved")
	require.NoError(t, os.Rename(s.dir, moved))
	s = start(t, moved, a.Archiver())
	a.Await(s.Archiver)
	s.stop()
	require.Empty(t, a.Findings())

	s = start(t, copyOf(t, moved), a.Archiver())
	a.Await(s.Archiver)
	s.stop()
	require.Contains(t, a.Findings(), "in a copy of the data folder")
	_, r, err := a.Restore(archive.Latest, 0)
	require.NoError(t, err)
	require.Len(t, r.Doubts, 2, "the copy, and its finding")
	x, _ := withFlags(t, a, "--restore-if-empty")
	requireRefusal(t, t.TempDir(), x, "it has the open finding")
}
