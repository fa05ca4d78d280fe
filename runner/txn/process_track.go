// This file keeps the origins and the responses of processes.
//
// The address of a process that a client has called is derived from the request id. When the process ends, that address becomes like one of a
// request: its value is the ended process, and engines expire it in the same way. So the id is remembered for as long after the end of the
// process as another id is after its request. Ended processes without a caller are only kept by mirrors.

package txn

import (
	"encoding/json"
	"time"

	"github.com/stateful-entities/sfc/internal/workflow/called"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// origin returns the origin of the processes that r starts.
func (s *step) origin(r *Request) (called.Origin, error) {
	if r.Kind != Turn {
		return called.Origin{Request: r.ID, Func: s.function(r)}, nil
	}
	p, err := s.during()
	if err != nil {
		return called.Origin{}, err
	}
	return called.Origin{Process: p.Track.ID, ChangedPast: p.Past.Changed}, nil
}

// callOf describes the process p, which is in a turn, to the runner.
func (s *step) callOf(p *execution.Process, r runner.Request) runner.Call {
	c := runner.Call{Func: s.Program.Func(p.Function), Key: p.Key, Debug: s.debug(), Request: r}
	if s.isTracked(p) {
		c.Track, c.Answer, c.JSON = &p.Track, called.Answer(&p.Track, s.Result), s.arguments.Result
	}
	return c
}

// isTracked reports whether the turns of p add to its track, as [execution.Process.BeginTurn] decides.
func (s *step) isTracked(p *execution.Process) bool {
	f := s.Program.Func(p.Function)
	return p.Abandoned == nil && (f != nil && f.Waits || p.Track.Called != "")
}

// touch adds the entities that a leg has locked to the track of p, except internal ones. It reports whether any is new.
func (s *step) touch(p *execution.Process, held []hold) (added bool) {
	if !s.isTracked(p) {
		return false
	}
	for _, h := range held {
		if h.at.Type >= 0 && !s.Program.Types[h.at.Type].Internal {
			added = p.Track.Touch(s.Program.Types[h.at.Type].Name, h.at.Key) || added
		}
	}
	return added
}

// spawned creates a process, unless the address has or has had one. That happens if a client repeats a request whose own address has forgotten it.
func (s *step) spawned(x message) {
	if s.cell.process != nil || s.cell.asked != nil || s.c.Value != nil {
		s.emit(s.part(x.tag, nil, false))
		return
	}
	s.emit(s.replaceProcess(x.tag, x.process))
}

// succeed is like replaceProcess for the process p, whose JSON is text, in a transaction with the given id and time.
//
// The part has an ended process as the arguments of a record without a method. Mirrors of earlier releases ignore that, and see a removal.
func (s *step) succeed(t tag, p *execution.Process, text []byte, id string, now time.Time) (part Part) {
	if p == nil || !p.Track.HasEnded() {
		part = s.replaceProcess(t, text)
	} else {
		part = s.replaceProcess(t, nil)
		if part.Record = (&Record{Outcome: Outcome{ID: id}, Time: now, Arguments: text}); p.Track.Called != "" {
			s.c.Value, s.cell.asked = text, &asked{status: answered}
		}
	}
	part.ID, part.Time = id, now
	return part
}

// withoutFrames answers r with what a caller needs of the process here.
func (s *step) withoutFrames(r *Request) Answer {
	var p execution.Process
	err := json.Unmarshal(s.cell.process.stored, &p)
	p.Stack, p.Call, p.Calls, p.Tokens, p.Track.History = nil, nil, nil, nil, nil
	text, _ := json.Marshal(&p) // it has been JSON
	if err != nil {
		return Answer{ID: r.ID, Error: execution.Errorf("Unavailable", "%v", err)}
	}
	return Answer{ID: r.ID, Result: text}
}
