// This file tests the warning about the data of another engine, and the check of settings.

package server

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/runner"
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

func TestFunctionServerNamesMissingSettings(t *testing.T) {
	broker, err := broker.Start(nil)
	require.NoError(t, err)
	defer broker.Close()
	client, err := kafka.Options{}.Connect(broker.Addresses(), kafka.Security{})
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	require.NoError(t, client.Create(1, "control"))
	log := client.Partition("control", 0)
	_, err = log.Append([]byte("environment v1"), []byte(`{"environment v1":"KEY LIMIT UNUSED","version":1}`))
	require.NoError(t, err)

	a := &app{}
	a.Options.Log = slog.New(slog.DiscardHandler)
	a.Program = &runner.Program{Environment: map[string]bool{"KEY": true, "LIMIT": false}}
	handler := a.checkEnvironment(feed.NewControl(log), http.NotFoundHandler())
	call := func() *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/", nil))
		return w
	}
	require.Contains(t, call().Body.String(), "set LIMIT, and restart it")
	require.NoError(t, feed.NewControl(log).SetEnvironment(t.Context(), "KEY"))
	require.Equal(t, http.StatusNotFound, call().Code)
}
