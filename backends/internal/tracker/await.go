// This file waits for the response of a process that a client has called.

package tracker

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

const (
	pollEvery = 500 * time.Millisecond // without [Waiters]
	// checkEvery is for what [Waiters] cannot tell: a mirror has loaded a snapshot, or the server no longer leads.
	checkEvery = 5 * time.Second
)

// ErrRunning is the error in the response to a caller whose wait has ended before the process. It must not be changed.
var ErrRunning = execution.Errorf("Unavailable", "the process has not returned yet: ask again with the same id")

// A Call is a caller's view of a process.
type Call struct {
	tracker Tracker
	id      string
	changed chan *process.Process
	// StartOnly makes Follow return ErrRunning even if the process has a response.
	StartOnly bool
	// Close must be called in the end.
	Close func()
	// Check, unless it is nil, returns an error if the process is not the caller's.
	Check func(*process.Process) *sfc.Error
}

// Attach returns the call with the given request id. It misses no later change, so it can precede the request.
func Attach(t Tracker, id string) *Call {
	c := &Call{tracker: t, id: id}
	c.changed, c.Close = t.Waiters().subscribe(id)
	return c
}

// MayHaveStarted reports whether the response of an executor leaves open what the client gets, because a process may have its id.
func MayHaveStarted(resp execution.Response) bool {
	return resp.Err == nil && string(resp.Result) == track.Accepted || resp.Err != nil && resp.Err.Code == "Expired"
}

// Follow returns the response for the client, given that of the executor to the request r. It waits for the process until wait ends.
func (c *Call) Follow(ctx, wait context.Context, program *runner.Program, codec *jsonvalue.Codec, r *execution.Request, resp execution.Response) execution.Response {
	// An engine that has forgotten the id runs the request again, and the receiver may have been deleted since.
	if isGone := r.Func.Process && resp.Err != nil && resp.Err.Code == "NotFound"; !isGone && !MayHaveStarted(resp) {
		return resp
	}
	var p *process.Process
	if isNew := r.Func.Process && len(resp.Started) > 0; !isNew {
		c.Check = func(p *process.Process) *sfc.Error {
			return (&execution.Earlier{Same: isFor(program, codec, p, r), Caller: p.Caller}).Refusal(r.ID, r.Caller)
		}
		var fail *sfc.Error
		switch p, fail = c.Read(ctx); {
		case fail != nil:
			return r.Refuse(new(*fail))
		case p == nil && (resp.Err != nil || !r.Func.Process):
			return resp
		case p == nil && c.changed != nil:
			return r.Refuse(execution.Expired(r.ID))
		}
	}
	out := execution.Response{ID: r.ID, Err: ErrRunning}
	if !c.StartOnly {
		out = c.Wait(wait, p)
	}
	out.Changed, out.Trace = resp.Changed, resp.Trace
	return out
}

// isFor reports whether a request like r has started p. If the program cannot decode the arguments any more, it cannot compare them either.
func isFor(program *runner.Program, codec *jsonvalue.Codec, p *process.Process, r *execution.Request) bool {
	first, unreadable := p.Request(program, p.Due)
	if p.Track.Called != r.Func.Name || unreadable != nil || p.Abandoned != nil || p.OldVersion() > 0 {
		return p.Track.Called == r.Func.Name
	}
	had, has, key := first.Frame.Args(), r.Frame.Args(), p.Key
	if len(had) < len(has) {
		return true
	}
	if len(had) > len(has) {
		if receiver, ok := had[0].(runner.Ref); ok {
			key = receiver.RefKey()
		}
	}
	for i, x := range had[len(had)-len(has):] {
		const longest = 64 << 20
		a, _ := codec.Argument(x, longest) // both are nil if they have no JSON form
		if b, _ := codec.Argument(has[i], longest); !bytes.Equal(a, b) {
			return false
		}
	}
	return key == r.Key || r.Func.Entity == nil
}

// Read returns the process, or nil if there is none.
func (c *Call) Read(ctx context.Context) (*process.Process, *sfc.Error) {
	p, err := c.tracker.Called(ctx, c.id)
	if fail := (*sfc.Error)(nil); errors.As(err, &fail) {
		return nil, fail
	} else if err != nil {
		return nil, execution.Errorf("Unavailable", "%v", err)
	}
	return p, c.check(p)
}

func (c *Call) check(p *process.Process) *sfc.Error {
	if p == nil || c.Check == nil {
		return nil
	}
	return c.Check(p)
}

// Wait returns the response of the process, or [ErrRunning] if ctx ends first. p is the result of [Call.Read], or nil if the process is new.
func (c *Call) Wait(ctx context.Context, p *process.Process) execution.Response {
	every := checkEvery
	if c.changed == nil {
		every = pollEvery
	}
	for p == nil || p.Track.Response == nil && p.Failure == nil {
		var fail *sfc.Error
		select {
		case next := <-c.changed:
			if p == nil || next.Track.Response != nil || next.Turns > p.Turns { // otherwise it has been retried since
				p, fail = next, c.check(next)
			}
		case <-time.After(every):
			if p, fail = c.Read(ctx); fail != nil && ctx.Err() != nil {
				fail = ErrRunning
			} else if p == nil && fail == nil && c.changed != nil && len(c.changed) == 0 {
				fail = execution.Expired(c.id)
			}
		case <-ctx.Done():
			fail = ErrRunning
		}
		if fail != nil {
			return execution.Response{ID: c.id, Err: fail}
		}
	}
	return ResponseOf(p)
}

// ResponseOf returns what the callers of p get at present.
func ResponseOf(p *process.Process) execution.Response {
	resp := execution.Response{ID: p.Track.Request}
	switch x := p.Track.Response; {
	case x == nil && p.Failure == nil:
		resp.Err = ErrRunning
	case x == nil:
		resp.Err = new(*p.Failure)
		resp.Err.Method = p.Track.Called
		// Generated clients recognize this text, because such a failure may have a code that they would otherwise retry.
		resp.Err.Message += fmt.Sprintf(" (process %d has stopped: after `sfc ps retry %[1]d` or restart, ask again with the same id)", cmp.Or(p.ID, p.Track.ID))
	case x.Err != nil:
		resp.Err = new(*x.Err)
		resp.Err.Method = p.Track.Called
	default:
		resp.Result = x.Result
	}
	return resp
}
