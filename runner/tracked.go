// This file notes the steps and the result of a process in its track.

package runner

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/workflow/track"
)

// note adds a step at the present position to the history. It leaves out the goroutines that have no code of the user.
func (t *Thread) note(s track.Step) {
	if s.At = waitingPlace(t.stack); s.At != "" || len(t.stack) == 0 {
		t.process.turn.Call.Track.Note(s)
	}
}

func (p *waitingProcess) hasHistory() bool { return p.turn.Call.Track != nil && p.turn.Call.Track.On }

// noteWait notes that the running goroutine begins to wait for t.process.outside, if that is set.
func (t *Thread) noteWait() {
	p := t.process
	if p.outside == nil || !p.hasHistory() {
		return
	}
	s := track.Step{Kind: track.Wait, Function: p.outside.Func().Name}
	switch p.outside.Func().Outside {
	case outsideSleep:
	case outsidePark:
		for _, x := range slices.Backward(t.stack) {
			if x.fn.File != "" {
				break
			}
			s.Function, _, _ = strings.Cut(x.fn.Name, "[")
		}
	default:
		if s.Kind = track.Outside; p.goroutines != nil {
			s.Call = p.goroutines.calls + 1
		}
	}
	t.note(s)
}

// touch adds an entity to a track. It leaves out the internal ones, which nobody can ask for.
func touch(to *track.Track, ty *EntityType, key string) {
	if !ty.Internal && key != "" {
		to.Touch(ty.Name, key)
	}
}

// noteOperands notes the entities that a function which waits has as its receiver and arguments. It may wait before any transaction touches them.
func (t *Thread) noteOperands(f Frame) {
	to := t.process.turn.Call.Track
	if to == nil || f.Func().File == "" {
		return
	}
	for _, x := range f.Args() {
		if ref, ok := x.(Ref); ok && reflect.TypeOf(x).Elem().Kind() == reflect.String { // not a struct that embeds a reference
			touch(to, ref.EntityType(), ref.RefKey())
		}
	}
}

// noteStart notes that the frames of the process start another one. That is no split point, so only Go's stack has its line.
func (t *Thread) noteStart(fn *Func) {
	if fn.File != "" && t.process.hasHistory() {
		t.process.turn.Call.Track.Note(track.Step{Kind: track.Start, Function: fn.startedName(), At: userBase(t.place(false))})
	}
}

// startedName returns the name of f in a history.
func (f *Func) startedName() string { return cmp.Or(f.Runs[""].Name, f.Name) }

// noteRequest notes the outcome of a request, and the processes that it starts. It leaves out operations on signals, and successful reads of fields.
func (t *Thread) noteRequest(c *Call, fail *Failure, started []Start) {
	if !t.process.hasHistory() || c.do != nil || c.Func.File == "" || fail == nil && strings.Contains(c.Func.Name, "$get") {
		return
	}
	s := track.Step{Kind: track.Transaction, Function: c.Func.startedName()}
	if c.Func.Entity != nil && keyFault(c.Key) == "" {
		s.Entity = c.Func.Entity.Name + "/" + c.Key
	}
	if fail != nil {
		s.Error, started = fail.Message, nil
	}
	t.note(s)
	for _, x := range started {
		if x.Func.File != "" {
			t.note(track.Step{Kind: track.Start, Function: x.Func.startedName()})
		}
	}
}

// goroutineReturned takes the results in t.Ret, if the goroutine has run a function that a client has called.
func (t *Thread) goroutineReturned() {
	if p := t.process; p.turn.Call.Answer != nil && (p.goroutines == nil || p.goroutines.running.main) {
		c := p.turn.Call
		c.Func = t.Ret.Func()
		t.respond(c.answered(t.prog, t.Ret))
	}
}

// respond takes the outcome of the function of the process. An error that it has returned is the response, if a client waits for one. Any other
// failure stops the process, unless it was canceled. Call.Answer has taken the results already.
func (t *Thread) respond(out Outcome) {
	p := t.process
	if p.responded = p.turn.Call.Answer != nil && out.returned != nil; !p.responded {
		if out.Err != nil && !out.Err.Canceled {
			t.stopped = out.Err
		}
	} else if out.Err != nil {
		p.turn.Call.Track.Returned = &track.Response{Err: &out.Err.Error}
	}
}
