// Package tracing sends traces of requests to an OpenTelemetry collector.
//
// The usual environment variables configure it, such as OTEL_EXPORTER_OTLP_ENDPOINT, OTEL_EXPORTER_OTLP_HEADERS, OTEL_SERVICE_NAME and
// OTEL_TRACES_SAMPLER (https://opentelemetry.io/docs/languages/sdk-configuration/). The protocol is OTLP over HTTP.
package tracing

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/sdk/resource"
	"go.opentelemetry.io/otel/sdk/trace"
	api "go.opentelemetry.io/otel/trace"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/runner"
)

// An exporter implements [gateway.Exporter].
type exporter struct {
	provider *trace.TracerProvider
	tracer   api.Tracer
}

// New returns an exporter for a program that runs on a target. It is the value for [gateway.Target.Traces].
func New(program, target string) (gateway.Exporter, error) {
	ctx := context.Background()
	client, err := otlptracehttp.New(ctx)
	if err != nil {
		return nil, fmt.Errorf("the exporter of traces: %w", err)
	}
	about, err := resource.New(ctx,
		resource.WithAttributes(attribute.String("service.name", program), attribute.String("sfc.target", target)),
		resource.WithTelemetrySDK(), resource.WithFromEnv()) // the environment has precedence
	if err != nil {
		return nil, fmt.Errorf("OTEL_RESOURCE_ATTRIBUTES: %w", err)
	}
	provider := trace.NewTracerProvider(trace.WithBatcher(client), trace.WithResource(about))
	return &exporter{provider, provider.Tracer("github.com/stateful-entities/sfc")}, nil
}

// Close sends the traces that have not been sent yet.
func (x *exporter) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if err := x.provider.Shutdown(ctx); err != nil {
		return errors.New("some traces were not sent: " + err.Error())
	}
	return nil
}

// Begin begins the trace of a request. If the client sends the header traceparent (W3C Trace Context), the trace continues the client's one.
func (x *exporter) Begin(r *http.Request, name string) func(*gateway.Request, gateway.Response, time.Time) {
	ctx := propagation.TraceContext{}.Extract(r.Context(), propagation.HeaderCarrier(r.Header))
	ctx, span := x.tracer.Start(ctx, name, api.WithSpanKind(api.SpanKindServer))
	if !span.IsRecording() {
		return nil
	}
	return (&request{x, ctx, span}).end
}

// A request is a request whose trace is exported.
type request struct {
	exporter *exporter
	ctx      context.Context // of the span
	span     api.Span
}

// end ends the trace. It contains a span for the request, with one for what the program did, in which each call to an entity has its own, and
// one for the commit.
func (r *request) end(req *gateway.Request, resp gateway.Response, answered time.Time) {
	r.span.SetAttributes(attribute.String("sfc.request", resp.ID))
	if entity := req.Entity(); entity != "" {
		r.span.SetAttributes(attribute.String("sfc.entity", entity))
	}
	if resp.Err != nil {
		r.span.SetAttributes(attribute.String("error.type", resp.Err.Code))
		r.span.SetStatus(codes.Error, short(resp.Err.Message))
	}
	if t := resp.Trace; t != nil && len(t.Spans) > 0 {
		r.calls(t, resp.Err)
		if len(resp.Changed) > 0 {
			r.add(r.ctx, runner.Span{Name: "commit", Start: t.Spans[0].End, End: max(t.Spans[0].End, answered.UnixNano())}, nil)
		}
	}
	r.span.End()
}

// calls adds a span for each one of the trace. failure is the error of the request, or nil.
func (r *request) calls(t *runner.Trace, failure *sfc.Error) {
	within := make([]context.Context, len(t.Spans))
	for i, s := range t.Spans {
		parent := r.ctx
		if s.Parent >= 0 {
			parent = within[s.Parent]
		}
		s.Failed = s.Failed || i == 0 && failure != nil
		err := failure
		if s.Parent >= 0 && !t.Spans[s.Parent].Failed { // the caller has recovered
			err = nil
		}
		within[i] = r.add(parent, s, err)
	}
	if t.Dropped > 0 {
		r.span.SetAttributes(attribute.Int("sfc.dropped_calls", t.Dropped))
	}
}

// add adds a span that has ended, and returns the context for the spans in it. err is the error that ended it, if that is known.
func (r *request) add(parent context.Context, s runner.Span, err *sfc.Error) context.Context {
	ctx, span := r.exporter.tracer.Start(parent, s.Name, api.WithTimestamp(time.Unix(0, s.Start)))
	if s.Key != "" {
		span.SetAttributes(attribute.String("sfc.entity", s.Type+"/"+s.Key))
	}
	switch {
	case s.Failed && err != nil:
		span.SetStatus(codes.Error, short(err.Error()))
	case s.Failed:
		span.SetStatus(codes.Error, "a panic, from which the caller has recovered")
	}
	span.End(api.WithTimestamp(time.Unix(0, s.End)))
	return ctx
}

// short returns the beginning of a message. Entity code can make messages very long, and spans wait for their collector.
func short(message string) string {
	const most = 500 // characters
	n := 0
	for i := range message {
		if n++; n > most {
			return message[:i] + "…"
		}
	}
	return message
}
