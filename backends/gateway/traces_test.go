// This file tests when a program needs an exporter of traces.

package gateway

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/runner"
)

func TestOpenExporter(t *testing.T) {
	const collector = "OTEL_EXPORTER_OTLP_ENDPOINT=http://localhost:4318"
	opened := errors.New("the exporter was opened")
	with := Target{Program: &runner.Program{}, Traces: func(string, string) (Exporter, error) { return nil, opened }}
	for _, c := range []struct {
		environment string
		target      Target
		want        string // a part of the error
	}{
		{"", with, ""},
		{"", Target{}, ""},
		{collector, with, opened.Error()},
		{collector, Target{}, "built without an exporter"},
		{collector + " OTEL_TRACES_EXPORTER=none", with, ""},
		{collector + " OTEL_SDK_DISABLED=true", with, ""},
		{"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=http://localhost:4318/v1/traces", with, opened.Error()},
		{"OTEL_TRACES_EXPORTER=otlp", with, opened.Error()},
		{"OTEL_TRACES_EXPORTER=zipkin", with, `want otlp or none, got "zipkin"`},
	} {
		t.Run(c.environment, func(t *testing.T) {
			const unset = "OTEL_EXPORTER_OTLP_ENDPOINT= OTEL_EXPORTER_OTLP_TRACES_ENDPOINT= OTEL_TRACES_EXPORTER= OTEL_SDK_DISABLED= "
			for setting := range strings.FieldsSeq(unset + c.environment) {
				name, value, _ := strings.Cut(setting, "=")
				t.Setenv(name, value)
			}
			if _, err := openExporter(c.target); c.want == "" {
				require.NoError(t, err)
			} else {
				require.ErrorContains(t, err, c.want)
			}
		})
	}
}
