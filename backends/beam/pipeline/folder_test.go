// This file tests the choice of a worker's folder.

package pipeline

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFolderOfCells(t *testing.T) {
	data := t.TempDir()
	require.Equal(t, filepath.Join(data, "cells"), cellsFolder("", data, true))
	require.Equal(t, "there", cellsFolder("there", data, false))
	require.Empty(t, cellsFolder("", data, false))

	file := filepath.Join(data, "file")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	_, _, err := job{Folder: file}.folder()
	require.ErrorContains(t, err, "--worker-data")
	for home, kept := range map[string]bool{data: true, file: false} {
		t.Setenv("HOME", home)
		t.Setenv("XDG_CACHE_HOME", home)
		path, done, err := job{}.folder()
		require.NoError(t, err)
		require.DirExists(t, path)
		require.NoError(t, done())
		_, err = os.Stat(path)
		require.Equal(t, kept, err == nil)
	}
}
