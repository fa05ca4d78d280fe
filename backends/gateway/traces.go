// This file connects the gateway to an exporter of traces.

package gateway

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"time"
)

// An Exporter sends traces of requests to a collector. Package tracing has the one for OpenTelemetry. The gateway does not import that package,
// because its libraries take long to compile and to link, and most programs that run during development send no traces.
type Exporter interface {
	// Begin begins the trace of a request that has just arrived. name is the requested function. The caller must call end with the response and
	// the time at which it came from the executor. end is nil if the request is not sampled.
	Begin(r *http.Request, name string) (end func(req *Request, resp Response, answered time.Time))
	// Close sends the traces that have not been sent yet.
	Close() error
}

// TracesWanted reports whether the environment names a collector of traces. OTEL_TRACES_EXPORTER=otlp means the collector at its default address
// on this machine. TracesWanted returns an error if that variable names another exporter.
func TracesWanted() (bool, error) {
	switch to := os.Getenv("OTEL_TRACES_EXPORTER"); {
	case os.Getenv("OTEL_SDK_DISABLED") == "true" || to == "none":
		return false, nil
	case to == "":
		return os.Getenv("OTEL_EXPORTER_OTLP_ENDPOINT") != "" || os.Getenv("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT") != "", nil
	case to != "otlp":
		return false, fmt.Errorf("OTEL_TRACES_EXPORTER: want otlp or none, got %q", to)
	}
	return true, nil
}

// warnOfProtocol logs a warning if the environment wants traces in a protocol that the exporter does not speak. The program still starts,
// because such variables are often set for all services of a cluster.
func warnOfProtocol(log *slog.Logger) {
	name := "OTEL_EXPORTER_OTLP_TRACES_PROTOCOL"
	if os.Getenv(name) == "" {
		name = "OTEL_EXPORTER_OTLP_PROTOCOL"
	}
	if wanted, _ := TracesWanted(); wanted && os.Getenv(name) != "" && !strings.EqualFold(os.Getenv(name), "http/protobuf") {
		log.Warn(name+" is not supported: traces are sent as http/protobuf, so name the collector's port for HTTP, usually 4318", "got", os.Getenv(name))
	}
}

// openExporter returns the exporter of a program. It sends nothing if the environment names no collector.
func openExporter(t Target) (Exporter, error) {
	wanted, err := TracesWanted()
	if !wanted {
		return noExporter{}, err
	}
	if t.Traces == nil {
		return nil, errors.New("the environment names a collector of traces, but this program was built without an exporter: " +
			"start it with `sfc run`, build it with `sfc compile`, or set OTEL_TRACES_EXPORTER=none")
	}
	return t.Traces(t.Program.Name, t.Name)
}

// noExporter samples no request.
type noExporter struct{}

func (noExporter) Begin(*http.Request, string) func(*Request, Response, time.Time) { return nil }
func (noExporter) Close() error                                                    { return nil }
