// This file defines processes, and the rules for their calls.

// Package process runs processes: the calls that requests start with go statements and time.AfterFunc. It belongs to
// executors that keep the processes themselves, in a [Store].
//
// A process begins when its call is due. Most calls then run like a request of a client, as one transaction, and the process
// ends with it: its removal is a part of this transaction. So the call takes effect exactly once. If it fails, it has changed
// nothing. The process then stays, with the reason, until somebody repeats its call or drops it.
//
// If the function waits, for time or for something outside, the process takes several turns; see [Turn]. What it does in one
// turn, and where it goes on, become durable together.
package process

import (
	"cmp"
	"errors"
	"reflect"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/api"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// A Process is a call that a request has started and that has not succeeded yet.
type Process struct {
	ID        uint64     // from 1, in the order in which processes were started
	Due       time.Time  // when the call is made, in UTC
	Function  string     // such as Order.expire
	Key       string     // of the entity, if Function is a method; "" if it is called on a nil reference
	Arguments []byte     // a frame of the function, for [runner.Program.DecodeFrame]
	Caller    string     // what sfc.Caller returns: who sent the request that started the process
	Program   int        // number of the program that has written the arguments and the frames, if the executor counts them
	Failure   *sfc.Error // why the call has failed, or the process has stopped; nil if neither has happened

	// The rest is for processes that wait.

	Stack []byte // the frames that go on when the process has waited; nil if it has not begun
	Waits string // the function for which it waits, such as time.Sleep or bank.Charge; empty if it goes on at once
	Call  []byte // if that function runs outside of the program: its frame, with the arguments
	Idle  bool   `json:",omitempty"` // it has begun, but has done nothing but read and sleep
	Turns uint64 // how often the process has gone on or begun again

	answer  []byte     // the results of that function, for the next turn
	refused *sfc.Error // why the results could not be taken
}

// IsDue reports whether the process goes on at the time Due. Otherwise, it has failed, or waits for a function outside.
func (p *Process) IsDue() bool { return p.Failure == nil && p.Call == nil }

// IsOutside reports whether the process waits for a function outside of the program.
func (p *Process) IsOutside() bool { return p.Failure == nil && p.Call != nil }

// waitsFor reports whether the process waits for the given call. It does not if it has begun again meanwhile.
func (p *Process) waitsFor(id callID) bool { return p.IsOutside() && p.Turns == id.turn }

// New returns the process that the request by has started at the time now.
func New(id uint64, s runner.Start, by *execution.Request, now time.Time) *Process {
	return &Process{ID: id, Due: now.Add(s.After), Function: s.Func.Name, Key: s.Key, Arguments: s.Arguments, Caller: by.Caller}
}

// Request returns the request that makes the call of a process. now is the time for its id. The error says why the program
// cannot make the call.
func (p *Process) Request(program *runner.Program, now time.Time) (execution.Request, *sfc.Error) {
	r := execution.Request{ID: api.NewID(now), Key: p.Key, Caller: p.Caller, Process: true}
	f := program.Func(p.Function)
	if f == nil || f.Entity == nil && p.Key != "" {
		return r, &sfc.Error{Code: "Unavailable", Message: "the program has no function " + p.Function + " any more", Method: p.Function}
	}
	frame, err := program.DecodeFrame(f, p.Arguments)
	if err != nil {
		return r, &sfc.Error{Code: "Unavailable", Message: "the program cannot read the arguments: " + err.Error(), Method: p.Function}
	}
	r.Func, r.Frame = f, frame
	return r, nil
}

// Ends reports whether a process ends with the given outcome of its call r. It does if the call has succeeded, or if its
// entity does not exist any more. Otherwise, the process stays.
func Ends(r *execution.Request, outcome *sfc.Error) bool {
	return outcome == nil || outcome.Code == "NotFound" && r.Func.Entity != nil && outcome.Entity == r.Entity()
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
	for _, i := range r.Func.Owners {
		v := reflect.ValueOf(r.Frame.Args()[i])
		for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
			v = v.Elem()
		}
		if v.Kind() != reflect.String {
			continue
		}
		if ref, ok := v.Interface().(runner.Ref); ok {
			return outcome.Entity == ref.EntityType().Name+"/"+ref.RefKey()
		}
	}
	return false
}

// Retry makes the call of a process due at the time now. It returns the error Conflict if the call has not failed.
func (p *Process) Retry(now time.Time) error {
	if p.Failure == nil && p.Call != nil {
		return execution.Errorf("Conflict", "process %d waits for %s, which is called until it has an outcome", p.ID, p.Waits)
	}
	if p.Failure == nil {
		return execution.Errorf("Conflict", "the call of process %d has not failed: it is made at %s", p.ID, p.Due.Format(time.RFC3339))
	}
	p.Due, p.Failure = now, nil
	return nil
}

// Restart makes a process begin again at the time now, with its first arguments.
func (p *Process) Restart(now time.Time) {
	p.Due, p.Failure, p.Stack, p.Waits, p.Call = now, nil, nil, "", nil
	p.Turns++
}

// Unknown returns the error for an id that no process has.
func Unknown(id uint64) error {
	return execution.Errorf("NotFound", "no process %d: it has ended, or was dropped", id)
}

// Shown returns the description of a process for clients.
func (p *Process) Shown(program *runner.Program, codec *jsonvalue.Codec) api.Process {
	shown := api.Process{ID: p.ID, Due: p.Due, Method: p.Function, Caller: p.Caller, Waits: p.Waits}
	if r, fail := p.Request(program, p.Due); fail == nil {
		shown.Entity, shown.Arguments = r.Entity(), execution.ArgumentsOf(program, codec, r.Func, p.Arguments)
	}
	if p.Failure != nil {
		shown.Code, shown.Detail, shown.At = p.Failure.Code, p.Failure.Message, p.Failure.At
	}
	return shown
}

// Renew stores what p keeps in the form of the given program, which may be a later version of the one that has written it. later returns
// the name that a function has in the later version. If that version cannot read the function's arguments, or its variables if begun is set,
// later also returns the reason. The error of Renew says why the process cannot go on.
func (p *Process) Renew(program *runner.Program, later func(function string, begun bool) (name, why string)) error {
	name, why := later(p.Function, false)
	if why != "" {
		return errors.New(why)
	}
	p.Function = name
	r, fail := p.Request(program, p.Due)
	if fail != nil {
		return errors.New(fail.Message)
	}
	var err error
	if p.Arguments, err = program.EncodeFrame(r.Frame); err == nil && p.Stack != nil {
		p.Stack, err = runner.RenewStack(program, p.Stack, func(function string) string {
			name, fault := later(function, true)
			why = cmp.Or(why, fault)
			return name
		})
	}
	if err == nil && p.Call != nil {
		_, fault := later(p.Waits, false)
		why = cmp.Or(why, fault)
		var call runner.Frame
		if call, err = program.DecodeFrame(program.Func(p.Waits), p.Call); err == nil {
			p.Call, err = program.EncodeFrame(call)
		}
	}
	if why != "" {
		return errors.New(why)
	}
	return err
}
