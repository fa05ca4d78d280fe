// This file tests that traces show the same calls on every target.

package main

import (
	"cmp"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	trace "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// collect serves as a collector of traces. It sends the spans to the channel that it returns.
func collect(t *testing.T) (endpoint string, spans chan []*trace.Span) {
	spans = make(chan []*trace.Span, 100)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		var batch trace.TracesData // has the fields of a request to a collector, whose package would import gRPC
		if err != nil || proto.Unmarshal(body, &batch) != nil {
			http.Error(w, "not a batch of spans", http.StatusBadRequest)
			return
		}
		for _, of := range batch.ResourceSpans {
			for _, scope := range of.ScopeSpans {
				spans <- scope.Spans
			}
		}
	}))
	t.Cleanup(s.Close)
	return s.URL, spans
}

// tree returns the spans of a trace below a parent as text, in the order in which they began.
func tree(spans []*trace.Span, parent []byte, indent string) string {
	slices.SortStableFunc(spans, func(a, b *trace.Span) int { return cmp.Compare(a.StartTimeUnixNano, b.StartTimeUnixNano) })
	text := ""
	for _, s := range spans {
		if string(s.ParentSpanId) != string(parent) {
			continue
		}
		text += indent + s.Name
		for _, a := range s.Attributes {
			if a.Key == "sfc.entity" {
				text += " " + a.Value.GetStringValue()
			}
		}
		if s.Status.GetCode() == trace.Status_STATUS_CODE_ERROR {
			text += " failed"
		}
		text += "\n" + tree(spans, s.SpanId, indent+"  ")
	}
	return text
}

func TestTraces(t *testing.T) {
	sample.Slow(t, "it builds a program with the exporter for each target")
	for _, target := range []string{"native", "statefun"} {
		t.Run(target, func(t *testing.T) {
			endpoint, spans := collect(t)
			t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", endpoint)
			t.Setenv("OTEL_BSP_SCHEDULE_DELAY", "10") // milliseconds
			url := example(t, "shop", "--target", target)
			client := api.Client{Endpoint: func() string { return url }}
			of := map[string][]*trace.Span{}
			// call does a request and returns its trace.
			call := func(r api.Request) string {
				_, err := client.Call(t.Context(), r)
				require.NoError(t, err)
				for {
					select {
					case batch := <-spans:
						for _, s := range batch {
							id := string(s.TraceId)
							of[id] = append(of[id], s)
							if s.Kind == trace.Span_SPAN_KIND_SERVER { // the last one that ends
								return tree(of[id], nil, "")
							}
						}
					case <-time.After(time.Minute):
						t.Fatalf("no span of the request itself arrived, but these: %v", of)
					}
				}
			}
			require.Equal(t, "NewItem\n  NewItem\n    create Item/pen\n  commit\n", call(api.Request{Name: "NewItem", Args: []any{"pen", 3}}))
			call(api.Request{Name: "Restock", Args: []any{"pen", 10}})
			call(api.Request{Name: "NewUser", Args: []any{"alice", 100}})
			require.Equal(t, strings.TrimPrefix(`
User.BuyItem User/alice
  User.BuyItem User/alice
    Item.Price Item/pen
    Item.UpdateStock Item/pen
  commit
`, "\n"), call(api.Request{Type: "User", Key: "alice", Name: "BuyItem", Args: []any{2, "pen"}}))
			require.Equal(t, strings.TrimPrefix(`
User.BuyItem User/alice failed
  User.BuyItem User/alice failed
    Item.Price Item/ink failed
`, "\n"), call(api.Request{Type: "User", Key: "alice", Name: "BuyItem", Args: []any{2, "ink"}}))
		})
	}
}
