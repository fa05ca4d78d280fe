// This file answers clients of a process that only serves functions.

package cluster

import (
	"context"
	"encoding/json"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/runner"
)

// functionsOnly is the executor of a process with --role=functions. It refuses all requests of clients.
type functionsOnly struct{}

func refusal() *sfc.Error {
	return gateway.Errorf("Unimplemented", "this process serves functions to the engine: ask one with --role=gateway")
}

func (functionsOnly) Call(_ context.Context, r gateway.Request) gateway.Response {
	return gateway.Response{ID: r.ID, Err: refusal()}
}

func (functionsOnly) State(context.Context, *runner.EntityType, string) (json.RawMessage, error) {
	return nil, refusal()
}

func (functionsOnly) Query(context.Context, ...gateway.Selection) (*gateway.Snapshot, error) {
	return nil, refusal()
}

func (functionsOnly) Recorded(context.Context, string) (*gateway.Record, error) {
	return nil, refusal()
}

func (functionsOnly) Close() error { return nil }
