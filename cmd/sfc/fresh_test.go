package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/statefun"
	"github.com/stateful-entities/sfc/backends/statefun/module"
)

func TestFreshKeepsSavepoints(t *testing.T) {
	data := t.TempDir()
	settings := module.Configuration(module.MinInterval, filepath.Join(data, "flink", "checkpoints"))
	savepoint := filepath.Join(settings["state.savepoints.dir"], "savepoint-1")
	require.NoError(t, os.MkdirAll(savepoint, 0o700))
	require.ErrorContains(t, forget(statefun.Backend{}, data), "--fresh would delete the savepoints")
	require.DirExists(t, savepoint)

	require.NoError(t, os.Remove(savepoint))
	require.NoError(t, forget(statefun.Backend{}, data))
	require.NoDirExists(t, data)
}
