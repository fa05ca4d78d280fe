// This file keeps the track of a process up to date through its life cycle.

package execution

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/workflow/called"
	"github.com/stateful-entities/sfc/internal/workflow/dump"
	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner"
)

// noteAnswers adds the outside calls whose outcomes begin a turn to the history. Engines may begin a turn several times, so it is idempotent.
func (p *Process) noteAnswers(now time.Time) {
	t := &p.Track
	t.Pending, t.Returned, t.Outcomes = nil, nil, slices.Clone(t.Outcomes)
	for i, o := range t.Outcomes {
		if !o.Answered || o.Noted {
			continue
		}
		s := track.Step{Kind: track.Answered, Function: p.Waits, Call: o.Call, Attempts: o.Attempts, Error: o.Error, Last: o.Last}
		if k := slices.IndexFunc(p.Calls, func(c Call) bool { return c.Number == o.Call }); k >= 0 {
			s.Function = p.Calls[k].Function
		}
		t.Note(s)
		t.Outcomes[i].Noted = true
	}
	t.Commit(now)
}

// noteTurn adds the end of a turn to the track. before has the calls that p has waited for at its beginning.
func (p *Process) noteTurn(end runner.TurnEnd, before []Call, now time.Time) {
	t := &p.Track
	if end.Failure == nil && t.Response == nil {
		t.Response = t.Returned
	}
	later, waiting := t.Pending, make(map[uint64]bool, len(p.Calls))
	for _, c := range p.Calls {
		waiting[c.Number] = true
	}
	t.Pending = nil
	for _, c := range before {
		if waiting[c.Number] {
			continue
		}
		if o := t.OutcomeOf(c.Number); !o.Answered {
			t.Note(track.Step{Kind: track.GivenUp, Function: c.Function, Call: c.Number, Attempts: max(o.Attempts, c.Failed.Count), Last: cmp.Or(o.Last, c.Failed.Last)})
		}
	}
	t.Pending = append(t.Pending, later...)
	if f := p.Failure; f != nil {
		t.Note(track.Step{Kind: track.Failed, At: f.At[strings.LastIndexByte(f.At, '/')+1:], Entity: f.Entity, Error: f.Code + ": " + f.Message})
	}
	t.Outcomes, t.Returned = nil, nil
	t.Commit(now)
}

// noteOperator adds a step of an operator to the history.
func (p *Process) noteOperator(kind track.Kind, now time.Time) {
	p.Track.Pending, p.Track.Outcomes = nil, nil
	p.Track.Note(track.Step{Kind: kind})
	p.Track.Commit(now)
}

// noteDropped tells the callers of p that they get no result.
func (p *Process) noteDropped() {
	if p.Track.Dropped = true; p.Track.Called != "" && p.Track.Response == nil {
		p.Track.Response = &track.Response{Err: &sfc.Error{Code: "Aborted", Message: "the process was dropped before it returned: its steps so far have taken effect"}}
	}
}

// ended returns what remains of p when it ends at the time now. That is nil unless it has a caller or a history.
func (p *Process) ended(program *runner.Program, now time.Time) *Process {
	t, own := p.Track, p.own()
	if t.Called == "" && (!t.On || t.History == nil) {
		return nil
	}
	if t.Ended = now.UnixNano(); t.Called != "" && t.Response == nil { // it has missed an entity before it had an effect
		t.Response = &track.Response{Err: cmp.Or(p.Failure, Errorf("Aborted", "the process has ended without a result"))}
	}
	if r, unreadable := own.Request(program, now); unreadable == nil { // no upgrade keeps the arguments of an ended process readable
		t.Labels = called.InArguments(r.Frame).Record(&t)
		t.Name = dump.CallOf(program, r.Frame).Name
	}
	return &Process{ID: p.ID, Due: now, Function: own.Function, Key: own.Key, Arguments: own.Arguments, Caller: p.Caller, Track: t}
}

// own returns a process with the function, key and arguments that p was started with, even while p cleans up.
func (p *Process) own() *Process {
	switch {
	case p.restarts():
		return p.Abandoned
	case p.Abandoned != nil && p.Abandoned.Abandoned != nil:
		return p.Abandoned.Abandoned
	}
	return p
}
