// This file runs requests as transactions, for executors that run them one after another.

package execution

import (
	"encoding/json"
	"log/slog"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/base/logging"
	"github.com/stateful-entities/sfc/internal/workflow/called"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// A Transactor runs each request as one transaction. It must not be used concurrently.
type Transactor struct {
	Chaos bool // for tests: encode, drop and decode all frames and states at each suspension

	program *runner.Program
	codec   *jsonvalue.Codec
	limits  runner.Limits
	log     *slog.Logger

	request *Request // the one that is running
	result  json.RawMessage
	answer  func(runner.Frame) error       // the method value t.encode, allocated once
	json    func(any, int) ([]byte, error) // likewise, t.codec.Result
	debug   logging.Sink                   // likewise, t.logEntry
}

// NewTransactor returns a transactor for the requests of a program. Debug output of entity code goes to log.
func NewTransactor(p *runner.Program, limits runner.Limits, log *slog.Logger) *Transactor {
	t := &Transactor{program: p, codec: jsonvalue.For(p), limits: limits.OrDefault(), log: log}
	t.answer, t.json, t.debug = t.encode, t.codec.Result, t.logEntry
	return t
}

// Run runs a request on the store w. The parameter now is what time.Now returns to the request. Run encodes the result before
// the transaction commits. If the result cannot be encoded, the transaction aborts.
func (t *Transactor) Run(w runner.Store, r *Request, now time.Time) Response {
	t.request, t.result = r, nil
	drive := runner.Direct
	if t.Chaos {
		drive = runner.Chaos
	}
	var trace *runner.Trace
	if r.Trace {
		trace = &runner.Trace{Spans: make([]runner.Span, 0, 2)}
	}
	out := drive(t.program, w, t.limits, runner.Call{
		Func: r.Func, Key: r.Key, Frame: r.Frame, Debug: t.debug, Answer: t.answer, Trace: trace, NilReference: r.Process && r.Key == "",
		JSON:    t.json,
		Request: runner.Request{ID: r.ID, Time: now, Deadline: r.Deadline, Caller: r.Caller},
	})
	if out.Err != nil {
		return Response{ID: r.ID, Err: &out.Err.Error, Trace: trace, Canceled: r.Process && out.Err.Canceled}
	}
	return Response{ID: r.ID, Result: t.result, Trace: trace, Started: out.Started}
}

// Program returns the program whose requests the transactor runs.
func (t *Transactor) Program() *runner.Program { return t.program }

// Continue lets the process r go on, on the store w. turn says where; Continue adds the field Call.
func (t *Transactor) Continue(w runner.Store, r *Request, now time.Time, turn runner.Turn) runner.TurnEnd {
	t.request = r
	turn.Call = runner.Call{
		Func: r.Func, Key: r.Key, Debug: t.debug, Request: runner.Request{ID: r.ID, Time: now, Caller: r.Caller}, Track: turn.Call.Track, JSON: t.json,
		Answer: called.Answer(turn.Call.Track, func(f runner.Frame) (json.RawMessage, *sfc.Error) { return Result(t.codec, f, t.limits.Message) }),
	}
	return runner.Continue(t.program, w, t.limits, &turn)
}

// encode encodes the result of the running request, and stores it in t.result.
func (t *Transactor) encode(f runner.Frame) error {
	if t.request.Process {
		return nil
	}
	text, fail := Result(t.codec, f, t.limits.Message)
	if t.result = text; fail != nil {
		return fail
	}
	return nil
}

// logEntry logs the output of the running request.
func (t *Transactor) logEntry(e *logging.Entry) {
	if e.Entity == "" {
		e.Entity = t.request.Entity()
	}
	e.Log(t.log)
}
