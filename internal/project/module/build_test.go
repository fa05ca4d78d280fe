// This file tests the parts of building bundles that compile nothing.

package module

import (
	"os"
	"path/filepath"
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestVerboseOutput(t *testing.T) {
	var compiled []string
	out := &verboseOutput{compiling: func(pkg string) { compiled = append(compiled, pkg) }}
	const messages = "# sfc.bundle/a\na/a.go:1:2: undefined: x\n\thave\n"
	for _, part := range []string{"sfc.bun", "dle/a\n" + messages + "sfc", ".bundle\n"} {
		_, err := out.Write([]byte(part))
		require.NoError(t, err)
	}
	require.Equal(t, []string{"sfc.bundle/a", "sfc.bundle"}, compiled)
	require.Equal(t, messages, string(out.messages))
}

func TestBuildNeedsNoCacheFolder(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	for _, name := range []string{"XDG_CACHE_HOME", "HOME", "LocalAppData"} {
		t.Setenv(name, file)
	}
	t.Setenv("TMPDIR", t.TempDir())
	root, overlay, err := inOneFolder(t.TempDir())
	require.NoError(t, err)
	require.DirExists(t, root)
	require.NoError(t, os.Remove(overlay))
}

func TestSharedTags(t *testing.T) {
	tagged := &debug.BuildInfo{Settings: []debug.BuildSetting{{Key: "-tags", Value: "pebblegozstd"}}}
	t.Setenv("GOFLAGS", "-trimpath")
	require.Equal(t, []string{"-tags=pebblegozstd"}, sharedTags(t.Context(), tagged))
	require.Empty(t, sharedTags(t.Context(), &debug.BuildInfo{}))
	require.Empty(t, sharedTags(t.Context(), nil))
	t.Setenv("GOFLAGS", "-tags=mine")
	require.Empty(t, sharedTags(t.Context(), tagged))
}
