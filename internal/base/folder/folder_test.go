package folder

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestClaim(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new", "data")
	f, err := Claim(dir, "beam")
	require.NoError(t, err)
	_, err = Claim(dir, "beam")
	require.ErrorContains(t, err, "in use")
	require.NoError(t, f.Close())
	_, err = Claim(dir, "statefun")
	require.ErrorContains(t, err, "is of target beam")
	f, err = Claim(dir, "beam")
	require.NoError(t, err)
	require.NoError(t, f.Close())

	other := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(other, "db"), 0o755))
	_, err = Claim(other, "beam")
	require.ErrorContains(t, err, "holds other files")
}
