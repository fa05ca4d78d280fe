// This file runs the functions with the directive //sfc:process for their callers.

package driver

import (
	"encoding/json"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/workflow/called"
	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner"
)

// A caller is what a client can learn about the process that it has called.
type caller struct {
	track   track.Track
	results Answer // they count once the turn has ended without a failure
	answer  Answer
	ended   bool
}

// follow gives a caller to the process s, which the request c has just started.
func (w *world) follow(c runner.Call, s runner.Start) {
	to := &caller{
		track:  called.Origin{Request: c.Request.ID, Func: c.Func}.Track(w.program, s, w.last),
		answer: refused("Unavailable", "the process has not returned yet"),
	}
	w.callers[c.Request.ID] = to
	for i := range w.waiting {
		if w.waiting[i].id == w.started {
			w.waiting[i].caller = to
		}
	}
}

// proceedFor runs a turn of a process, and passes its outcome on to c unless that is nil.
func (w *world) proceedFor(c *caller, turn *runner.Turn) runner.TurnEnd {
	if c == nil {
		return w.proceed(w.limits, turn)
	}
	t := &c.track
	turn.Call.Track, turn.Call.Answer = t, called.Answer(t, func(f runner.Frame) (json.RawMessage, *sfc.Error) {
		c.results = w.results(f)
		return nil, nil
	})
	end := w.proceed(w.limits, turn)
	switch c.ended = end.Failure == nil && end.Stack == nil; {
	case t.Response != nil:
	case end.Failure != nil:
		c.answer = Answer{Error: &Failure{end.Failure.Code, end.Failure.Message, end.Failure.At}}
	case t.Returned != nil:
		t.Response, c.answer = t.Returned, c.results
		if e := t.Response.Err; e != nil {
			c.answer = Answer{Error: &Failure{e.Code, e.Message, e.At}}
		}
	}
	return end
}

// serveCaller answers the operations call, begin, attach and cancel.
func (w *world) serveCaller(r Request) (a Answer, err error) {
	if err := w.advance(r.Time); err != nil {
		return a, err
	}
	switch c := w.callers[r.ID]; {
	case c == nil && (r.Op == "call" || r.Op == "begin"):
		a = w.call(r)
	case c == nil:
		a = refused("NotFound", "request %q has called no process", r.ID)
	case r.Op != "cancel" || c.ended:
	case c.track.Signal == "":
		a = refused("InvalidArgument", "the process has no context to cancel")
	default:
		signal, _ := json.Marshal(c.track.Signal) // any string can be encoded
		a = w.callFunc(w.program.Func(called.CancelFunc), Request{ID: w.newID("cancel"), Time: r.Time, Args: []json.RawMessage{signal}})
	}
	err = w.advance(r.Time)
	if c := w.callers[r.ID]; c != nil && (r.Op == "call" || r.Op == "attach") {
		a = c.answer
	}
	return a, err
}
