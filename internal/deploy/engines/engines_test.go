// This file tests how the libraries of engines are found.

package engines

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLibrariesNeedOnlyJarFiles(t *testing.T) {
	root := t.TempDir()
	t.Setenv("SFC_ENGINES", root)
	dir := filepath.Join(root, "kafka")
	require.NoError(t, os.Mkdir(dir, 0o755))
	_, err := Libraries("kafka")
	require.ErrorContains(t, err, "run `sfc engines fetch`")

	require.NoError(t, os.WriteFile(filepath.Join(dir, "kafka.jar"), nil, 0o644))
	found, err := Libraries("kafka")
	require.NoError(t, err)
	require.Equal(t, dir, found)
}
