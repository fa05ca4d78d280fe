// This file tests what programs read from their environment.

package gateway

import (
	"flag"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/option"
)

func TestVariablesSetEveryFlag(t *testing.T) {
	for name, value := range map[string]string{
		"SFC_LISTEN": "[::1]:1", "SFC_DATA": "d", "SFC_TOKEN_FILE": "t", "SFC_TLS_CERT": "c", "SFC_TLS_KEY": "k", "SFC_ALLOW_ORIGIN": "o",
		"SFC_REQUEST_MEMORY": "7", "SFC_INSECURE": "1", "SFC_PAGE": "false", "SFC_VIRTUAL_CLOCK": "true", "SFC_DRAIN_TIMEOUT": "1m",
	} {
		t.Setenv(name, value)
	}
	f, err := parse(testTarget(nil), nil, io.Discard)
	require.NoError(t, err)
	require.Equal(t, flags{listen: "[::1]:1", data: "d", tokenFile: "t", tlsCert: "c", tlsKey: "k", origins: "o", memory: 7, insecure: true, virtual: true, logFormat: "text", drain: time.Minute}, f)
}

func TestFlagBeforeVariableBeforeFile(t *testing.T) {
	var queue int
	target := testTarget(nil)
	target.Flags, target.Defaults = func(fs *flag.FlagSet) { option.Queue.Flag(fs, &queue) }, map[string]string{"queue": "1"}
	for _, tc := range []struct {
		variable, args string
		want           int
	}{{"", "", 1}, {"2", "", 2}, {"2", "--queue=3", 3}, {"many", "--queue=3", 3}} {
		t.Setenv("SFC_QUEUE", tc.variable)
		_, err := parse(target, strings.Fields(tc.args), io.Discard)
		require.NoError(t, err)
		require.Equal(t, tc.want, queue)
	}
	var said strings.Builder
	require.Equal(t, 2, Run(t.Context(), target, nil, io.Discard, &said))
	require.Equal(t, `SFC_QUEUE: want 1 to 2147483647, got "many"`+"\n", said.String())
}

func TestTokenFileInVariable(t *testing.T) {
	t.Setenv("SFC_TOKEN_FILE", tokenFile(t, "s3cret"))
	s := start(t, testTarget(func(Options) (Executor, error) { return closing{}, nil }), "--listen", "127.0.0.1:0")
	defer s.stop(t)
	status, _ := s.get(t, "/openapi.json")
	require.Equal(t, http.StatusUnauthorized, status)
}

func TestOtherProtocolOfTracesIsReported(t *testing.T) {
	for _, tc := range []struct{ exporter, all, traces, want string }{
		{"otlp", "", "", ""}, {"otlp", "http/protobuf", "", ""}, {"otlp", "grpc", "http/protobuf", ""}, {"none", "grpc", "", ""},
		{"otlp", "grpc", "", "OTEL_EXPORTER_OTLP_PROTOCOL is not supported"},
		{"otlp", "http/protobuf", "http/json", "OTEL_EXPORTER_OTLP_TRACES_PROTOCOL is not supported"},
	} {
		t.Setenv("OTEL_TRACES_EXPORTER", tc.exporter)
		t.Setenv("OTEL_EXPORTER_OTLP_PROTOCOL", tc.all)
		t.Setenv("OTEL_EXPORTER_OTLP_TRACES_PROTOCOL", tc.traces)
		var log strings.Builder
		warnOfProtocol(slog.New(slog.NewTextHandler(&log, nil)))
		require.Contains(t, log.String(), tc.want)
		require.Equal(t, tc.want == "", log.Len() == 0, "%v", tc)
	}
}

func TestEmptyFlagsKeepProtection(t *testing.T) {
	for name, value := range map[string]string{"SFC_TOKEN_FILE": "t", "SFC_TLS_CERT": "c", "SFC_TLS_KEY": "k", "SFC_ALLOW_ORIGIN": "o"} {
		t.Setenv(name, value)
	}
	f, err := parse(testTarget(nil), []string{"--token-file", "", "--tls-cert=", "--tls-key=", "--allow-origin="}, io.Discard)
	require.NoError(t, err)
	require.Equal(t, []string{"t", "c", "k", ""}, []string{f.tokenFile, f.tlsCert, f.tlsKey, f.origins})
}

func TestOctalNumbersAreRefused(t *testing.T) {
	for number, valid := range map[string]bool{"010": false, "0_10": false, "07": true, "100": true, "0x10": true} {
		_, err := parse(testTarget(nil), []string{"--request-memory", number}, io.Discard)
		require.Equal(t, valid, err == nil, number)
	}
}
