// This file cleans up after a process that an operator drops or restarts.

package execution

import (
	"time"

	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner"
)

// Functions that the compiler adds to programs; see docs/ir.md.
const (
	timerFunc        = "sfc.timer" // its arguments are an action, and the two for abandonTimerFunc
	lockHolderFunc   = "sfc.lockHolder"
	abandonFunc      = "sfc.abandon"
	abandonTimerFunc = "sfc.abandonTimer"
	finishCloseFunc  = "sfc.finishClose"
)

// Abandon returns what p becomes when an operator restarts it, or else drops it, at the time now. nil means that the process ends.
//
// If p waits for a signal, holds a lock or is a timer that an entity keeps, the result has the field Abandoned set. The caller should then run its
// turn at once, even if processes are held. That turn withdraws p, and then restarts or ends it.
//
// A process that only completes a committed operation on a signal stays as it is, unless it has failed. Others would wait for ever without it.
func (p *Process) Abandon(program *runner.Program, restart bool, now time.Time) *Process {
	after := *p
	if p.Failure == nil && p.completesOperation(program) {
		return &after
	}
	if after.Restart(now); restart {
		after.Track.Restarted = true
		after.noteOperator(track.Restarted, now)
	} else {
		after.noteDropped()
	}
	name, claims := abandonFunc, runner.Claims(p.Stack)
	if declared(p.Function) == lockHolderFunc {
		claims = runner.Claims(p.Arguments)
	} else if declared(p.Function) == timerFunc && !restart {
		if r, fail := p.Request(program, now); fail == nil {
			name, claims = abandonTimerFunc, []string{*r.Frame.Args()[1].(*string), *r.Frame.Args()[2].(*string)}
		}
	}
	if arguments := claimsFor(program, name, claims); arguments != nil {
		own := &Process{Function: p.Function, Key: p.Key, Arguments: p.Arguments}
		after.Function, after.Key, after.Arguments, after.Abandoned = name, "", arguments, own
		if !restart {
			after.Abandoned = &Process{Abandoned: own}
		}
	} else if !restart {
		return after.ended(program, now)
	}
	return &after
}

// completesOperation reports whether p is a wake, or a further batch of a close or of a withdrawal, that the program can run.
func (p *Process) completesOperation(program *runner.Program) bool {
	f, name := program.Func(p.Function), declared(p.Function)
	return f != nil && (f.Outside == runner.Wake || name == finishCloseFunc || name == abandonFunc && p.Abandoned == nil)
}

// claimsFor returns a frame of the function with the given name. It returns nil if there are no claims, or the program has no such function.
func claimsFor(program *runner.Program, name string, claims []string) []byte {
	f := program.Func(name)
	if f == nil || len(claims) == 0 || len(f.Params) != 1 {
		return nil
	}
	frame := f.New()
	list, ok := frame.Args()[0].(*[]string)
	if !ok {
		return nil
	}
	*list = claims
	arguments, _ := program.EncodeFrame(frame) // strings always have an encoding
	return arguments
}

// restarts reports whether p begins again when it has cleaned up.
func (p *Process) restarts() bool { return p.Abandoned != nil && p.Abandoned.Function != "" }
