// This file lets processes go on that wait.

package process

import (
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/api"
	"github.com/stateful-entities/sfc/ir"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// Ran is called after each request that a process has made. effects is set if it has changed entities or started processes.
type Ran func(r *execution.Request, effects bool)

// Turn lets a process go on until it waits or ends. r is the result of [Process.Request], and w the store with the entities.
// Turn returns what has become of the process, nil if it has ended, and the processes that it has started.
func Turn(x *execution.Transactor, w runner.Store, p *Process, r *execution.Request, now time.Time, ran Ran) (*Process, []runner.Start) {
	after := *p
	after.answer, after.refused = nil, nil
	after.Turns++
	if after.Failure = p.refused; p.refused != nil {
		return &after, nil // a retry makes the call outside again
	}
	after.Waits, after.Call = "", nil
	answer := p.answer
	if answer == nil && p.Waits != "" { // for time
		var err error
		if answer, err = runner.Answer(x.Program(), x.Program().Func(p.Waits), func([]any) {}); err != nil {
			after.Failure = &sfc.Error{Code: "Unavailable", Message: err.Error(), Method: p.Function}
			return &after, nil
		}
	}
	idle := p.Stack == nil || p.Idle
	end := x.Continue(w, r, now, runner.Turn{
		Func: r.Func, Arguments: p.Arguments, Stack: p.Stack, Answer: answer,
		NewID: func() string { return api.NewID(now) },
		Ran: func(c *runner.Call, effects bool) {
			idle = idle && !effects
			ran(&execution.Request{ID: c.Request.ID, Func: c.Func, Key: c.Key, Caller: p.Caller, Process: true}, effects)
		},
	})
	after.Stack = end.Stack
	after.Idle = idle && len(end.Started) == 0 && (end.Waits == nil || end.Waits.Func().Outside == ir.Sleep)
	switch {
	case end.Failure != nil && after.Idle && p.Orphaned(x.Program(), &end.Failure.Error):
		return nil, nil
	case end.Failure != nil:
		after.Failure = &end.Failure.Error
	case end.Stack == nil:
		return nil, end.Started
	case end.Waits == nil:
		after.Due = now
	case end.Waits.Func().Outside == ir.Sleep:
		after.Waits, after.Due = end.Waits.Func().Name, now.Add(max(0, *end.Waits.Args()[0].(*time.Duration)))
	default:
		var err error
		after.Waits, after.Due = end.Waits.Func().Name, now
		if after.Call, err = x.Program().EncodeFrame(end.Waits); err != nil {
			after.Failure = &sfc.Error{Code: "Unavailable", Message: err.Error(), Method: p.Function}
		}
	}
	return &after, end.Started
}
