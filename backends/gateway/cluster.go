// This file serves the resources that concern a target's engine: /readyz?engine and /cluster.

package gateway

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/base/textfile"
	"github.com/stateful-entities/sfc/internal/http/api"
)

// An Operation is a request to a [ClusterExecutor].
type Operation = api.Operation

// A ClusterExecutor is an [Executor] whose engine can fail while the server runs.
type ClusterExecutor interface {
	Executor
	// CheckEngine returns an error unless requests travel through the engine and back.
	CheckEngine(ctx context.Context) error
	// Operate carries out an operation, and describes its result. It calls progress for each step, but not concurrently.
	Operate(ctx context.Context, o Operation, progress func(step string)) (result string, err error)
}

// anonymousKey marks the context of a request that has no token although the server requires tokens.
type anonymousKey struct{}

// checkEngine returns the problem that /readyz?engine reports, or nil. The reason names hosts and topics, so it needs the right to read the metrics.
func (h *Handler) checkEngine(r *http.Request) *sfc.Error {
	x, ok := h.exec.(ClusterExecutor)
	if !ok {
		return nil // the engine is part of this process, and ends it if it fails
	}
	err := x.CheckEngine(r.Context())
	switch {
	case err == nil:
		return nil
	case r.Context().Value(anonymousKey{}) != nil || !allows(r, scopeMetrics):
		return Errorf("Unavailable", "the engine does not answer requests: send a token with the scope metrics to see the reason")
	}
	return &sfc.Error{Code: "Unavailable", Message: err.Error()}
}

// operate serves POST /cluster. Once the operation has made a step, the response is a stream of [api.Step], one on each line.
func (h *Handler) operate(w http.ResponseWriter, r *http.Request) {
	x, ok := h.exec.(ClusterExecutor)
	if !ok {
		writeProblem(w, Errorf("Unimplemented", "this server has no cluster: it runs alone, without --replicate"), "")
		return
	}
	var o Operation
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 64<<10))
	if err == nil {
		body, err = textfile.UTF8(body)
	}
	if err == nil {
		err = json.Unmarshal(body, &o)
	}
	if err != nil {
		writeProblem(w, Errorf("InvalidArgument", "the operation: %v", err), "")
		return
	}
	begun := false
	send := func(s api.Step) {
		w.Header().Set("Content-Type", "application/x-ndjson")
		begun = true
		_ = json.NewEncoder(w).Encode(s) // the operation continues without its client
		_ = http.NewResponseController(w).Flush()
	}
	result, err := x.Operate(r.Context(), o, func(step string) { send(api.Step{Step: step}) })
	var refusal *sfc.Error
	switch {
	case err == nil:
		send(api.Step{Result: result})
	case begun:
		send(api.Step{Error: err.Error()})
	case errors.As(err, &refusal):
		writeProblem(w, refusal, "")
	default:
		writeProblem(w, &sfc.Error{Code: "Unavailable", Message: err.Error()}, "")
	}
}
