// This file creates processes.

// Package process runs processes: the calls that requests start with go statements and time.AfterFunc. It belongs to
// executors that keep the processes themselves, in a [Store].
//
// A process begins when its call is due. Most calls then run like a request of a client, as one transaction, and the process
// ends with it: its removal is a part of this transaction. So the call takes effect exactly once. If it fails, it has changed
// nothing. The process then stays, with the reason, until somebody repeats its call or drops it.
//
// If the function waits, for time or for something outside, the process takes several turns; see [RunTurn]. What it does in one
// turn, and where it goes on, become durable together.
package process

import (
	"slices"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A Process is a call that a request has started and that has not succeeded yet.
type Process = execution.Process

// callOf returns the call id of p, and reports whether p waits for it. It does not if it has given up or begun again meanwhile.
func callOf(p *Process, id callID) (execution.Call, bool) {
	if id.number == 0 {
		return execution.Call{Function: p.Waits, Arguments: p.Call, Failed: p.Failed}, p.IsOutside() && p.Call != nil && p.CallTurn() == id.turn
	}
	for _, c := range p.Calls {
		if c.Number == id.number && c.Turn == id.turn {
			return c, p.IsOutside()
		}
	}
	return execution.Call{}, false
}

// give adds the answer a to p for its next turn, and reports whether p waits for it.
func give(p *Process, a answer) bool {
	_, waits := callOf(p, a.callID)
	if waits && a.failed.Count == 0 {
		p.Track.Tell(track.Outcome{Call: a.number, Answered: true, Attempts: a.before.Count + 1, Last: a.before.Last, Error: a.text})
	}
	switch {
	case !waits:
	case a.failed.Count > 0 && a.number == 0:
		p.Failed, p.CountOnly = a.failed, true
	case a.failed.Count > 0: // attach has cloned the calls
		c := &p.Calls[slices.IndexFunc(p.Calls, func(c execution.Call) bool { return c.Number == a.number })]
		c.Turn++
		c.Failed, p.CountOnly = a.failed, true
	case a.number == 0:
		p.Answer, p.Fault, p.Refused = a.results, a.fault, a.failure
	case a.failure != nil:
		p.Refused = a.failure
	default:
		p.Answers = append(p.Answers, runner.CallAnswer{Number: a.number, Results: a.results, Fault: a.fault})
	}
	return waits
}

// New returns the process that the request by has started at the time now.
func New(id uint64, s runner.Start, by *execution.Request, now time.Time) *Process {
	p := execution.NewProcess(s, by.Caller, now)
	p.ID = id
	return p
}

// HeldWarning is what a server logs if it starts with held processes.
const HeldWarning = "processes are held until `sfc ps resume`"

// Ends is [execution.Ends].
func Ends(r *execution.Request, outcome *sfc.Error) bool { return execution.Ends(r, outcome) }

// Unknown returns the error for an id that no process has.
func Unknown(id uint64) error {
	return execution.Errorf("NotFound", "no process %d: it has ended, or was dropped", id)
}
