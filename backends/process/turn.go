// This file runs the turns of processes, for executors that have all entities in one store.

package process

import (
	"time"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A Made is a request that a process has made.
type Made struct {
	Request   execution.Request
	Arguments []byte             // its frame before it ran, if the request is all of the process
	Response  execution.Response // without Changed and Started
	Recorded  bool               // whether it belongs in the history
}

// A repeatingStore is a store on which a turn may be discarded and run again.
type repeatingStore interface {
	// NextID replaces [api.NewID]. It returns the same sequence in each run of a turn.
	NextID(now time.Time) string
}

// RunTurn runs a turn of the process p on the entities in the store w, and calls made after each of its requests. It returns what has become of the
// process, nil if it has ended, and the processes that it has started.
func RunTurn(x *execution.Transactor, w runner.Store, p *Process, now time.Time, made func(Made)) (*Process, []runner.Start) {
	return runTurn(x, w, p, nil, now, made)
}

// runTurn is like RunTurn. If as is not nil, it takes the place of the result of [Process.Request].
func runTurn(x *execution.Transactor, w runner.Store, p *Process, as *execution.Request, now time.Time, made func(Made)) (*Process, []runner.Start) {
	if p.CountOnly {
		after := *p
		after.CountOnly, after.Turns, after.Track.Outcomes = false, p.Turns+1, nil
		return &after, nil
	}
	during, r, turn := p.BeginTurn(x.Program(), now)
	if during.Failure != nil {
		return during, nil
	}
	newID := api.NewID
	if s, ok := w.(repeatingStore); ok {
		newID = s.NextID
		r.ID = newID(now)
	}
	if as != nil {
		r, turn.Func = *as, as.Func
	}
	var end runner.TurnEnd
	changed := false
	if r.Func.Waits || turn.Call.Track != nil {
		turn.NewID = func() string { return newID(now) }
		turn.Ran = func(c *runner.Call, effects bool) {
			changed = changed || effects
			id := c.Request.ID
			made(Made{Request: execution.Request{ID: id, Func: c.Func, Key: c.Key, Caller: p.Caller, Process: true}, Response: execution.Response{ID: id}, Recorded: effects})
		}
		end = x.Continue(w, &r, now, turn)
	} else {
		resp := x.Run(w, &r, now)
		if end.Started, resp.Started = resp.Started, nil; resp.Err != nil && !resp.Canceled {
			end.Failure = &runner.Failure{Error: *resp.Err}
		}
		made(Made{r, p.Arguments, resp, r.Func.IsRecorded(resp.Err)})
	}
	return during.EndTurn(x.Program(), end, changed, now), end.Started
}

// Ran is called after each request that a process has made. effects is set if it has changed entities or started processes.
type Ran func(r *execution.Request, effects bool)

// Turn is like [RunTurn], for a process that waits. r is the result of [Process.Request].
//
// Deprecated: Use [RunTurn].
func Turn(x *execution.Transactor, w runner.Store, p *Process, r *execution.Request, now time.Time, ran Ran) (*Process, []runner.Start) {
	return runTurn(x, w, p, r, now, func(m Made) { ran(&m.Request, m.Recorded) })
}
