// This file tests the warning about the data of another engine.

package server

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/internal/option"
)

func TestWarnOfData(t *testing.T) {
	var log strings.Builder
	a := &app{}
	a.Options = gateway.Options{Data: t.TempDir(), Log: slog.New(slog.NewTextHandler(&log, nil))}
	a.warnOfData(option.Spawn, "kafka")
	require.Empty(t, log.String())
	require.NoError(t, os.Mkdir(filepath.Join(a.Options.Data, "kafka"), 0o755))
	a.warnOfData(option.Spawn, "kafka")
	require.Contains(t, log.String(), "they need --engine=spawn")
}
