// This file tests the warning for an archive in the wrong place.

package archiver_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/archiver"
)

func TestArchiveInsideTheDataFolderWarns(t *testing.T) {
	for place, want := range map[string]bool{"data/archive": true, "link/archive": true, "data-archive": false} {
		dir := t.TempDir()
		require.NoError(t, os.Symlink("data", filepath.Join(dir, "link")))
		log, err := os.Create(filepath.Join(dir, "log"))
		require.NoError(t, err)
		settings := archiver.Settings{Location: filepath.Join(dir, place), Retention: time.Hour, Spool: 1}
		a, err := settings.Open(gatewaytest.Program(), slog.New(slog.NewTextHandler(log, nil)), prometheus.NewRegistry())
		require.NoError(t, err)
		start(t, filepath.Join(dir, "data"), a).stop()
		require.NoError(t, log.Close())
		said, err := os.ReadFile(log.Name())
		require.NoError(t, err)
		require.Equal(t, want, strings.Contains(string(said), "inside the data folder"), place)
	}
}
