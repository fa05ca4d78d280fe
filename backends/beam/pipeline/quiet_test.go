// This file tests which records of Beam's SDK are logged.

package pipeline

import (
	"log"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	beamlog "github.com/apache/beam/sdks/v2/go/pkg/beam/log"
	"github.com/stretchr/testify/require"
)

func TestLastMessagesOfAWorkerAreDropped(t *testing.T) {
	defer log.SetOutput(log.Writer())
	defer slog.SetDefault(slog.Default())
	out, err := os.Create(filepath.Join(t.TempDir(), "log"))
	require.NoError(t, err)
	logQuietly(slog.NewTextHandler(out, nil))
	new(beamlog.Standard).Log(t.Context(), beamlog.SevInfo, 0, "stopping worker")
	log.Print("from an outside function")
	require.NoError(t, out.Close())
	text, err := os.ReadFile(out.Name())
	require.NoError(t, err)
	require.NotContains(t, string(text), "stopping worker")
	require.Contains(t, string(text), "from an outside function")
}
