// This file is the life cycle of a process, for all targets. Its functions are pure: they return what a process becomes, and the caller stores
// that atomically with the effects of the process's requests. The fields of the result say what comes next:
//
//	IsDue       a turn, at the time Due
//	IsOutside   a call outside, and then a turn with its results
//	Tokens      a turn, when a process of a function runner.Wake has one of them
//	Failure     nothing, until an operator acts
//	nil         nothing: the process has ended. If it has a caller or a history, a record with Track.Ended takes the place of nil

package execution

import (
	"reflect"
	"slices"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/runner"
)

// sleep is the value of runner.Func.Outside for time.Sleep.
const sleep = "sleep"

// NewProcess returns the process that a request of the given caller has started at the time now.
func NewProcess(s runner.Start, caller string, now time.Time) *Process {
	return &Process{Due: now.Add(s.After), Function: s.Func.Name, Key: s.Key, Arguments: s.Arguments, Caller: caller}
}

// BeginTurn returns what p is during a turn, the request for its call, and where the turn begins. If the field Failure of during is set, the turn is
// already over, and during is its result. Otherwise the caller must run the turn, and call [Process.EndTurn] on during.
func (p *Process) BeginTurn(program *runner.Program, now time.Time) (during *Process, r Request, turn runner.Turn) {
	next := *p
	next.Answer, next.Refused, next.Answers, next.Woken, next.WokenAt = nil, nil, nil, nil, nil
	next.Turns++
	next.noteAnswers(now)
	if r, next.Failure = p.Request(program, now); next.Failure == nil {
		next.Failure = p.Refused // a retry makes the call outside again
	}
	if next.Failure != nil {
		next.Fault = nil
		next.stopWaiting()
		next.noteTurn(runner.TurnEnd{}, nil, now)
		return &next, r, turn
	}
	turn = runner.Turn{Func: r.Func, Arguments: p.Arguments, Stack: p.Stack, Answer: p.Answer, Fault: p.Fault}
	if p.Abandoned == nil && (r.Func.Waits || p.Track.Called != "") { // a single transaction is in the history of requests
		turn.Call.Track = &next.Track
	}
	if p.Goroutines {
		woken := make(map[string]bool, len(p.Woken))
		for _, token := range p.Woken {
			woken[token] = true
		}
		next.Tokens = slices.DeleteFunc(slices.Clone(p.Tokens), func(token string) bool { return woken[token] })
		turn.Answers, turn.Tokens, turn.WokenAt, turn.Held = p.Answers, next.Tokens, p.WokenAt, p.held()
	} else if p.Answer == nil && p.Fault == nil && p.Waits != "" { // for time
		var err error
		if turn.Answer, err = runner.Answer(program, program.Func(p.Waits), func([]any) {}); err != nil {
			next.Failure = p.unavailable(err)
			return &next, r, turn
		}
	}
	next.Waits, next.Call, next.Idle = "", nil, p.Stack == nil || p.Idle
	return &next, r, turn
}

// held returns the value of runner.Turn.Held.
func (p *Process) held() map[uint64]bool {
	if !p.Patient {
		return nil
	}
	held := make(map[uint64]bool, len(p.Calls))
	for _, c := range p.Calls {
		held[c.Number] = true
	}
	for _, number := range p.GivenUp {
		delete(held, number)
	}
	return held
}

// EndTurn returns what p becomes when its turn ends at the time now, or nil if the process ends. effects says whether a request in the turn has changed
// entities. The caller must also start the processes in end.Started.
func (p *Process) EndTurn(program *runner.Program, end runner.TurnEnd, effects bool, now time.Time) *Process {
	after := *p
	after.Stack, after.Fault = end.Stack, nil
	after.stopWaiting()
	after.Idle = p.Idle && !effects && len(end.Started) == 0 && (end.Waits == nil || end.Waits.Func().Outside == sleep)
	ends := false
	switch {
	case end.Failure != nil:
		after.Failure = &end.Failure.Error
		r := &Request{Func: program.Func(p.Function), Key: p.Key}
		ends = after.Idle && (!r.Func.Waits && Ends(r, after.Failure) || p.Orphaned(program, after.Failure) || p.answersWith(program, after.Failure))
	case end.Stack == nil && p.restarts():
		after.Function, after.Key, after.Arguments, after.Abandoned = p.Abandoned.Function, p.Abandoned.Key, p.Abandoned.Arguments, nil
	case end.Stack == nil:
		ends = true
	case end.Waiting != nil:
		if err := after.waitFor(program, end.Waiting, p.Calls, now); err != nil {
			after.Failure = p.unavailable(err)
			after.stopWaiting()
		}
	case end.Waits == nil:
		after.Due = now
	case end.Waits.Func().Outside == sleep:
		after.Waits, after.Due = end.Waits.Func().Name, now.Add(max(0, *end.Waits.Args()[0].(*time.Duration)))
	default:
		var err error
		after.Waits, after.Due = end.Waits.Func().Name, now
		if after.Call, err = program.EncodeFrame(end.Waits); err != nil {
			after.Failure = p.unavailable(err)
		}
	}
	if after.Waits != "" || after.Failure != nil || ends {
		after.Patient, after.GivenUp = false, nil
	}
	if after.noteTurn(end, p.Calls, now); ends {
		return after.ended(program, now)
	}
	return &after
}

// waitFor makes p wait for what its goroutines wait for. before has the calls that they have waited for at the beginning of the turn.
func (p *Process) waitFor(program *runner.Program, w *runner.Waiting, before []Call, now time.Time) error {
	p.Goroutines, p.Due, p.Tokens, p.Idle = true, now, w.Tokens, p.Idle && len(w.Calls) == 0
	known := make(map[uint64]Call, len(before))
	for _, c := range before {
		known[c.Number] = c
	}
	canceled := map[uint64]bool{}
	for _, number := range w.Canceled {
		canceled[number] = true
	}
	for _, c := range w.Calls {
		call, ok := known[c.Number]
		if !ok {
			arguments, err := program.EncodeFrame(c.Frame)
			if err != nil {
				return err
			}
			call = Call{Number: c.Number, Turn: p.Turns, Function: c.Frame.Func().Name, Arguments: arguments, Deadline: c.Deadline}
		}
		call.Canceled = canceled[c.Number]
		delete(canceled, c.Number)
		p.Calls = append(p.Calls, call)
	}
	for _, call := range before {
		if p.Patient && canceled[call.Number] {
			call.Canceled = true
			p.Calls = append(p.Calls, call)
		}
	}
	switch {
	case w.Running:
		return nil
	case len(p.Calls) > 0:
		p.Waits = p.Calls[0].Function
	case w.Until.IsZero():
		p.Waits = "signal"
	default:
		p.Waits = "time.Sleep"
	}
	if p.Untimed = w.Until.IsZero(); !p.Untimed {
		p.Due = w.Until.UTC()
	}
	return nil
}

func (p *Process) unavailable(err error) *sfc.Error {
	return &sfc.Error{Code: "Unavailable", Message: err.Error(), Method: p.Function}
}

// Ends reports whether a process ends with the given outcome of its call r. It does if the call has succeeded, or if its
// entity does not exist any more. Otherwise, the process stays.
func Ends(r *Request, outcome *sfc.Error) bool {
	return outcome == nil || outcome.Code == "NotFound" && r.Func.Entity != nil && outcome.Entity == r.Entity()
}

// answersWith reports whether a failure of p before any effect is just the response to its client, as that of a request would be. Nobody would
// learn of it if p has responded already, or if a go statement, a timer or a webhook has started it.
func (p *Process) answersWith(program *runner.Program, outcome *sfc.Error) bool {
	f := program.Func(p.Track.Called)
	return outcome.Code == "NotFound" && f != nil && !f.Webhook && p.Track.Response == nil && !p.Track.Restarted
}

// Orphaned reports whether the call of p has failed with the given error because the entity that p belongs to does not exist
// any more; see [runner.Func.Owners]. If the call has had no effects, the process then ends, as that of a method does.
func (p *Process) Orphaned(program *runner.Program, outcome *sfc.Error) bool {
	if outcome == nil || outcome.Code != "NotFound" {
		return false
	}
	r, fail := p.Request(program, p.Due) // the call may have changed its own frame
	if fail != nil {
		return false
	}
	owner := r.owner()
	return owner != "" && outcome.Entity == owner
}

// owner returns the entity that a timer or started literal belongs to, as Type/key, or "" if there is none.
func (r *Request) owner() string {
	for _, i := range r.Func.Owners {
		if e := entityIn(reflect.ValueOf(r.Frame.Args()[i])); e != "" {
			return e
		}
	}
	return ""
}

// entityIn returns the entity that v refers to, through any pointers and interfaces, as Type/key. It returns "" for other values.
func entityIn(v reflect.Value) string {
	for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		v = v.Elem()
	}
	if v.Kind() != reflect.String {
		return ""
	}
	if ref, ok := reflect.Zero(v.Type()).Interface().(runner.Ref); ok {
		return ref.EntityType().Name + "/" + v.String()
	}
	return ""
}
