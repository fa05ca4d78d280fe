// This file makes the names of package execution available, for those who write a target.

// Package gateway is the HTTP API of every generated program; the paper calls it the ingress and egress router. It
// decodes a request into a frame, passes the frame to the target's [Executor], and encodes the outcome as JSON.
//
//	POST /v1/{Type}/{key}/{Method}   POST /v1/{Function}   GET /v1/{Type}/{key}   GET /v1/{Type}
//	POST /v1/requests   GET /v1/requests   GET /v1/requests/{id}   POST /query   GET /openapi.json   GET /graph   GET /program   GET /healthz   GET /readyz
//	GET /metrics   GET /backup   PUT or DELETE /backup/final   GET /v1/processes   POST /v1/processes/{id}/{retry, restart or drop}   POST /v1/processes/resume
//	POST /clock   POST /outside   POST /cluster   POST /webhooks/{name}
//	GET /topics   POST /topics/{name}/{resume or records}
//
// At / it serves a page for people (package page), which uses these resources.
//
// A generated program calls [Main] with its [Target]. [Embed] serves it in another program's server instead.
package gateway

import (
	"context"
	"encoding/json"
	"log/slog"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// The types of package [execution].
type (
	Request         = execution.Request
	Response        = execution.Response
	Record          = execution.Record
	Entity          = execution.Entity
	Selection       = execution.Selection
	Snapshot        = execution.Snapshot
	Found           = execution.Found
	Group           = execution.Group
	Executor        = execution.Executor
	ProcessExecutor = execution.ProcessExecutor
	Backuper        = execution.Backuper
	Watcher         = execution.Watcher
	Changes         = execution.Changes
	Transactor      = execution.Transactor
	Earlier         = execution.Earlier
	Clock           = execution.Clock
	Outside         = execution.Outside
	Retries         = execution.Retries
)

// BackupPrefix is [execution.BackupPrefix].
const BackupPrefix = execution.BackupPrefix

// Errorf calls [execution.Errorf].
func Errorf(code, format string, args ...any) *sfc.Error {
	return execution.Errorf(code, format, args...)
}

// Expired calls [execution.Expired].
func Expired(id string) *sfc.Error { return execution.Expired(id) }

// DeadlinePassed calls [execution.DeadlinePassed].
func DeadlinePassed() *sfc.Error { return execution.DeadlinePassed() }

// CheckID calls [execution.CheckID].
func CheckID(id string) *sfc.Error { return execution.CheckID(id) }

// CompareKeys calls [execution.CompareKeys].
func CompareKeys(ty *runner.EntityType, a, b string) int { return execution.CompareKeys(ty, a, b) }

// Take calls [execution.Take].
func Take(ctx context.Context, bytes int) error { return execution.Take(ctx, bytes) }

// NewTransactor calls [execution.NewTransactor].
func NewTransactor(p *runner.Program, limits runner.Limits, log *slog.Logger) *Transactor {
	return execution.NewTransactor(p, limits, log)
}

// Result calls [execution.Result].
func Result(c *jsonvalue.Codec, f runner.Frame, longest int) (json.RawMessage, *sfc.Error) {
	return execution.Result(c, f, longest)
}

// StateOf calls [execution.StateOf].
func StateOf(c *jsonvalue.Codec, state any) (json.RawMessage, *sfc.Error) {
	return execution.StateOf(c, state)
}

// ArgumentsOf calls [execution.ArgumentsOf].
func ArgumentsOf(p *runner.Program, c *jsonvalue.Codec, f *runner.Func, encoded []byte) json.RawMessage {
	return execution.ArgumentsOf(p, c, f, encoded)
}
