// This file tests the cache of the variants of sfc.

package module

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBuildCommandWithoutGo(t *testing.T) {
	withGo, withoutGo := t.TempDir(), t.TempDir()
	script := "#!/bin/sh\n/bin/cp \"$0\" \"$GOBIN/sfc\"\n"
	require.NoError(t, os.WriteFile(filepath.Join(withGo, "go"), []byte(script), 0o700))
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	build := func(path, override string) (string, error) {
		t.Setenv("PATH", path)
		return BuildCommand(t.Context(), override, "s3")
	}
	_, err := build(withoutGo, "")
	require.ErrorIs(t, err, exec.ErrNotFound, "nothing is cached")

	built, err := build(withGo, "")
	require.NoError(t, err)
	cached, err := build(withoutGo, "")
	require.NoError(t, err)
	require.Equal(t, built, cached)

	_, err = build(withoutGo, "../../..")
	require.ErrorIs(t, err, exec.ErrNotFound, "the build is of another module")

	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(built), "builder"), []byte("0 \"\"\n"), 0o600))
	_, err = build(withoutGo, "")
	require.ErrorIs(t, err, exec.ErrNotFound, "the build is of another sfc")
}
