// This file defines processes, and what operators can do with them. lifecycle.go has the rules for their turns.

package execution

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/workflow/stack"
	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner"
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

	// Abandoned is set while the call cleans up; see [Process.Abandon]. It has the function, key and arguments to restart with, if any.
	// Otherwise its own field Abandoned may have those that the process has had.
	Abandoned *Process `json:",omitempty"`

	// Past is for the upgrades of this module's targets. The processes that this one starts inherit Past.Changed.
	Past stack.Past `json:"past v1,omitzero"`

	// Track is for the targets of this module. While it is zero, a process that ends becomes nil.
	Track track.Track `json:",omitzero"`

	// The rest is for processes that wait.

	Stack []byte // the frames that go on when the process has waited; nil if it has not begun
	Waits string // the function for which it waits, such as time.Sleep or bank.Charge; empty if it goes on at once
	Call  []byte // if that function runs outside of the program: its frame, with the arguments
	Idle  bool   `json:",omitempty"` // it has begun, but has done nothing but read and sleep
	Turns uint64 // how often the process has gone on, begun again, counted a failed attempt or been moved
	Moves uint64 `json:",omitempty"` // how many of Turns were moves into new code

	Failed FailedAttempts `json:",omitzero"` // of Call

	// These take the place of Call in a process that has goroutines; see [runner.Waiting]. It may then be due and wait for calls at the same time.

	Goroutines bool     `json:",omitempty"`
	Untimed    bool     `json:",omitempty"` // no time makes it due; Due is when it began to wait
	Calls      []Call   `json:",omitempty"`
	Tokens     []string `json:",omitempty"`

	// A scheduler sets these for the turn that follows a call outside. They are not stored.

	Answer  []byte     `json:",omitempty"` // the results of the call, for [runner.Turn]
	Fault   *sfc.Error `json:",omitempty"` // in place of Answer; see there
	Refused *sfc.Error `json:",omitempty"` // why the results could not be taken

	Answers []runner.CallAnswer  `json:",omitempty"` // to Calls
	Woken   []string             `json:",omitempty"` // of Tokens
	WokenAt map[string]time.Time `json:",omitempty"` // for those of Woken that came after Due

	// If Patient is set, only those of Calls end with their contexts whose numbers are in GivenUp; see [runner.Turn.Held]. Both fields are kept while
	// the process goes on at once.
	Patient bool     `json:",omitempty"`
	GivenUp []uint64 `json:",omitempty"`

	CountOnly bool `json:"-"` // only failed attempts have changed: in place of a turn, the process is stored as it is, with Turns incremented

	// These are for engines that keep each process at an address of its own.

	Address string `json:",omitempty"`
	Hash    string `json:",omitempty"` // of the program that has written the arguments and the frames
	Version int    `json:",omitempty"` // of that program
}

// A Call is an outside call for which a goroutine waits.
type Call struct {
	Number    uint64
	Turn      uint64 // in which the call began, plus Failed.Count; numbers repeat after a restart
	Function  string
	Arguments []byte
	Deadline  time.Time      `json:",omitzero"`
	Failed    FailedAttempts `json:",omitzero"`
	Canceled  bool           `json:"Canceled v1,omitempty"` // its context has ended
}

// FailedAttempts are the attempts of an outside call that have had no outcome. They are only stored if [Retries] limits their number.
type FailedAttempts struct {
	Count int
	Last  string    // the beginning of the last one's error
	At    time.Time // when that one ended
}

// IsDue reports whether the process goes on at the time Due. Otherwise, it has failed, or waits only for outside functions or signals.
func (p *Process) IsDue() bool {
	return p.Failure == nil && p.Call == nil && !p.Untimed && !p.Track.HasEnded()
}

// CallTurn identifies the outside call in the field Call. Unlike Turns, it stays the same at a move, so the call goes on.
func (p *Process) CallTurn() uint64 { return p.Turns - p.Moves }

// IsOutside reports whether the process waits for a function outside of the program.
func (p *Process) IsOutside() bool { return p.Failure == nil && (p.Call != nil || len(p.Calls) > 0) }

// Request returns the request that makes the call of a process. now is the time for its id. The error says why the program
// cannot make the call.
func (p *Process) Request(program *runner.Program, now time.Time) (Request, *sfc.Error) {
	r := Request{ID: api.NewID(now), Key: p.Key, Caller: p.Caller, Process: true}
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

// Retry makes the call of a process due at the time now. It returns the error Conflict if the call has not failed.
func (p *Process) Retry(now time.Time) error {
	if p.Failure == nil && p.Call != nil {
		return Errorf("Conflict", "process %d waits for %s, which is called until it has an outcome", p.ID, p.Waits)
	}
	if p.Failure == nil && p.Untimed {
		return Errorf("Conflict", "process %d has not failed: it waits for %s", p.ID, p.Waits)
	}
	if p.Failure == nil {
		return Errorf("Conflict", "the call of process %d has not failed: the process is due at %s", p.ID, p.Due.Format(time.RFC3339))
	}
	p.Due, p.Failure = now, nil
	p.noteOperator(track.Retried, now)
	p.stopWaiting()
	return nil
}

// Restart makes a process begin again at the time now, with its first arguments. It leaves the process registered at signals; see [Process.Abandon].
func (p *Process) Restart(now time.Time) {
	p.Due, p.Failure, p.Stack, p.Waits, p.Call = now, nil, nil, "", nil
	p.Goroutines, p.GivenUp = false, nil
	p.stopWaiting()
	p.Turns++
}

// stopWaiting withdraws the calls and tokens of p. At its next turn, the calls begin again, and all goroutines that listen ask their signals again.
func (p *Process) stopWaiting() {
	p.Untimed, p.Calls, p.Tokens, p.Failed = false, nil, nil, FailedAttempts{}
}

// oldCode matches the end of the name of a function that the compiler has copied from an earlier version.
var oldCode = regexp.MustCompile(`#+(\d+)$`)

// declared returns the name that a function has had in its own version.
func declared(function string) string { return oldCode.ReplaceAllString(function, "") }

// OldVersion returns the version of the program whose code p runs, or 0 if that is the version that has stored it.
func (p *Process) OldVersion() int {
	version, _ := strconv.Atoi(strings.TrimLeft(oldCode.FindString(p.Function), "#"))
	return version
}

// receiver is like [Request.Entity], but also knows methods that wait, which have their receiver as the first argument.
func (r *Request) receiver() string {
	if args := r.Frame.Args(); len(args) > 0 && strings.HasPrefix(r.Func.Name, "(*") && !strings.Contains(r.Func.Name, "$") {
		if ref, ok := args[0].(runner.Ref); ok {
			return ref.EntityType().Name + "/" + ref.RefKey()
		}
	}
	return r.Entity()
}

// Renew stores what p keeps in the form of the given program, which may be a later version of the one that has written it. later returns
// the name that a function has in the later version. If that version cannot read the function's arguments, or its variables if begun is set,
// later also returns the reason. The error of Renew says why the process cannot go on.
func (p *Process) Renew(program *runner.Program, later func(function string, begun bool) (name, why string)) error {
	name, why := later(p.Function, false)
	if why != "" {
		return errors.New(why)
	}
	if p.restarts() {
		again := *p.Abandoned
		if err := again.Renew(program, later); err != nil {
			return err
		}
		p.Abandoned = &again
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
	renew := func(function string, arguments *[]byte) {
		_, fault := later(function, false)
		why = cmp.Or(why, fault)
		var call runner.Frame
		if call, err = program.DecodeFrame(program.Func(function), *arguments); err == nil {
			*arguments, err = program.EncodeFrame(call)
		}
	}
	if err == nil && p.Call != nil {
		renew(p.Waits, &p.Call)
	}
	p.Calls = slices.Clone(p.Calls)
	for i := 0; i < len(p.Calls) && err == nil; i++ {
		renew(p.Calls[i].Function, &p.Calls[i].Arguments)
	}
	if why != "" {
		return errors.New(why)
	}
	return err
}
