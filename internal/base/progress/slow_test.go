package progress

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOnlySlowStepsAreShown(t *testing.T) {
	t.Setenv("SFC_PROGRESS", "")
	f, err := os.Create(filepath.Join(t.TempDir(), "stderr"))
	require.NoError(t, err)
	synctest.Test(t, func(*testing.T) {
		for title, took := range map[string]time.Duration{"quick": time.Second, "slow": 3 * time.Second} {
			done := IfSlow(f, title)
			time.Sleep(took)
			done()
		}
	})
	text, err := os.ReadFile(f.Name())
	require.NoError(t, errors.Join(err, f.Close()))
	require.Equal(t, "slow\n", string(text))
}
