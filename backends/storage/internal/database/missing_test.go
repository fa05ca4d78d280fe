// This file tests that missing and truncated files are detected.

package database

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestMissingFilesAreMissed removes or truncates each file of a data folder. Open must refuse the folder and
// say what to do, or have lost nothing. The log of a killed process may be truncated, since a crash does that.
func TestMissingFilesAreMissed(t *testing.T) {
	const keys = 8
	for _, clean := range []bool{true, false} {
		dir := killed(t, keys, 1, true)
		if clean {
			db := open(t, dir, Options{})
			require.NoError(t, db.Close())
		}
		files, err := os.ReadDir(filepath.Join(dir, Folder))
		require.NoError(t, err)
		refused := 0
		for _, f := range files {
			for _, part := range []string{"all", "half", "content"} {
				if part != "all" && !clean && strings.HasSuffix(f.Name(), logSuffix) {
					continue
				}
				t.Logf("clean %v, %s of %s", clean, part, f.Name()) // no subtest, because the names of the files vary
				hurt := filepath.Join(t.TempDir(), "hurt")
				require.NoError(t, os.CopyFS(hurt, os.DirFS(dir)))
				path := filepath.Join(hurt, Folder, f.Name())
				info, err := os.Stat(path)
				require.NoError(t, err)
				switch part {
				case "all":
					err = os.Remove(path)
				case "half":
					err = os.Truncate(path, info.Size()/2)
				default:
					err = os.Truncate(path, 0)
				}
				require.NoError(t, err)
				db, err := Open(hurt, Options{}, nothing)
				if err != nil {
					require.ErrorContains(t, err, "restore the data folder from a backup")
					refused++
					continue
				}
				require.Equal(t, keys, size(t, db))
				require.NoError(t, db.Close())
			}
		}
		require.NotZero(t, refused)
	}
}
