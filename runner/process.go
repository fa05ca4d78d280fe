// This file runs processes that wait. Such a process is not one transaction: each entity method that it calls is one, and so is
// each function that reaches entities without waiting. Between them, the process runs until it must wait for time or for
// something outside. Its frames are then stored, and go on later, maybe in a newer version of the program.

package runner

import (
	"fmt"
	"slices"
	"time"

	"github.com/stateful-entities/sfc/internal/base/funcname"
	"github.com/stateful-entities/sfc/internal/workflow/track"
)

// A Turn describes how a process goes on.
type Turn struct {
	Func      *Func  // if Stack is nil: the function that the process runs
	Arguments []byte // and its frame
	Stack     []byte // what an earlier turn has returned in TurnEnd.Stack; the process goes on there
	Answer    []byte // frame of the function outside for which the process has waited, with its results; nil if it has not
	// Fault, in place of Answer, says that the call outside has failed. If the function returns an error, that is Fault. Otherwise the call panics with it.
	Fault *Error
	Call  Call          // describes the process: its function, the time, the caller and the debug output
	NewID func() string // returns an id for each request that the process makes
	// Ran is called after each of these requests. effects is set if it has changed entities or started processes.
	Ran func(c *Call, effects bool)

	// The rest is for processes whose last turn has returned a TurnEnd.Waiting.

	Answers []CallAnswer
	Held    map[uint64]bool // the numbers of the calls that do not end with their contexts in this turn, because an attempt may be running
	Tokens  []string        // those of Waiting.Tokens that have not been woken; all other goroutines that listen are
	// WokenAt has the times at which tokens were woken, if the turn is overdue.
	WokenAt map[string]time.Time
	// Switches is the number of switches between goroutines after which the turn ends; 0 means some thousands. With 1, tests store a process at each wait.
	Switches int
}

// A TurnEnd is the result of a turn.
type TurnEnd struct {
	Failure *Failure // why the process has stopped; nil if it has not
	// Stack is nil if the process has ended. Otherwise, it goes on from there. After a failure, this repeats what the process has
	// done since the last request that changed something.
	Stack []byte
	Waits Frame // the call outside for which the process waits, with its arguments; nil if the process can go on at once
	// Waiting takes the place of Waits if the process has goroutines, or has waited for a channel, lock or context.
	Waiting *Waiting
	// Started has the processes that this one, or a request that it has made, has started. Those that a retry starts are not among them.
	Started []Start
}

// MaxTurn is the number of requests that a process makes in one turn. Then others have theirs.
const MaxTurn = 64

// waitingProcess is the state of a thread that runs a process.
type waitingProcess struct {
	store    Store // nil if leg is set
	leg      *leg
	turn     *Turn
	requests int     // made in this turn
	changed  bool    // a request has changed something since saved was made
	saved    []byte  // the frames after the last request that changed something; see TurnEnd.Stack
	started  []Start // processes that were started before saved was made; the others are in Thread.started
	outside  Frame   // the call for which the process waits

	unsaved   bool // saved is out of date; see checkpoint
	responded bool // the function that a client has called has returned in this turn

	goroutines *goroutines // nil until the process needs them
}

// Continue runs a turn of a process. The entities are in the store w.
func Continue(p *Program, w Store, l Limits, turn *Turn) TurnEnd {
	t := p.thread()
	defer p.release(t)
	t.begin(l, &turn.Call, inProcess)
	t.process = &waitingProcess{store: w, turn: turn, saved: turn.Stack}
	t.attachMeter(w)
	t.attempt(t.resumeProcess)
	t.runProcess()
	t.report(0, 0)
	end := t.endTurn()
	if end.Failure != nil && t.process.unsaved {
		t.meter.Rerun()
	}
	return end
}

// runProcess runs the frames of the process, unless they still wait for a call outside. That is so at a retry after the call has panicked.
func (t *Thread) runProcess() {
	if t.process.outside == nil {
		t.run()
	}
	if t.process.goroutines != nil {
		t.runGoroutines()
	}
}

// endTurn returns the result of the turn that the thread has run.
func (t *Thread) endTurn() TurnEnd {
	var end TurnEnd
	switch {
	case t.stopped != nil:
	case t.panicked != nil:
		t.stopped = panicFailure(t.prog, &t.process.turn.Call, t.panicked)
	case t.process.goroutines != nil:
		if len(t.stack)+len(t.process.goroutines.others) > 0 {
			t.attempt(func() { end = TurnEnd{Stack: t.saveStack(), Waiting: t.waiting()} })
		}
	case len(t.stack) > 0 || t.process.outside != nil:
		t.attempt(func() { end = TurnEnd{Stack: t.saveStack(), Waits: t.process.outside} })
	}
	if t.stopped != nil {
		return TurnEnd{Failure: t.stopped, Stack: t.process.saved, Started: t.process.started}
	}
	end.Started = append(t.process.started, t.started...)
	return end
}

// Answer returns a frame for Turn.Answer: fn is the function outside, and set gets pointers to its results.
func Answer(p *Program, fn *Func, set func(results []any)) ([]byte, error) {
	f := returned(fn)
	set(f.Results())
	return p.EncodeFrame(f)
}

// returned returns a frame of the function outside fn that has returned zero values.
func returned(fn *Func) Frame {
	f := fn.New()
	f.Step(Callback()) // its body only returns
	return f
}

// resumeProcess puts the frames of the process on the stack.
func (t *Thread) resumeProcess() {
	turn := t.process.turn
	if turn.Stack == nil {
		f := t.decodeFrame(turn.Func, turn.Arguments)
		if turn.Func.Outside == Wake { // the scheduler has done its work
			return
		}
		if turn.Func.Outside != "" { // its body is a placeholder: the process only waits for the call
			t.process.outside = f
			t.noteWait()
			return
		}
		if !turn.Func.Waits { // the process is a single request
			t.transact(Call{Func: turn.Func, Key: turn.Call.Key, Frame: f, NilReference: turn.Call.Key == "", Answer: turn.Call.Answer, JSON: turn.Call.JSON})
			return
		}
		t.push(f, turn.Func, nil, nil, false)
		t.process.saved = t.saveStack()
		return
	}
	if err := t.prog.Decode(turn.Stack, func(d *Dec) { t.decodeStack(d, sameName) }); err != nil {
		t.stop(Stop{Code: "Unavailable", Message: withoutOffset(err).Error()})
	}
	if t.process.goroutines != nil {
		t.takeAnswers()
		t.preempt()
	} else if turn.Answer != nil || turn.Fault != nil {
		t.takeAnswer(turn.Answer, turn.Fault)
	}
}

// takeAnswer ends the call outside for which the process waits. Results for which its variables have no room become a fault.
func (t *Thread) takeAnswer(answer []byte, fault *Error) {
	p := t.process
	fn, g := p.outside.Func(), t.suspended()
	p.outside = nil
	if fault == nil {
		var undo func()
		t.Ret, undo = t.receive(g, answer)
		if b, err := t.tryStack(); err != errTooLong || fn.Results == 0 {
			p.saved = t.checkStack(b, err) // nobody is asked again for the answer
			return
		}
		undo()
		fault = TooLong(fn.Name, t.limits)
	}
	if t.Ret = nil; !fn.HasError {
		t.raiseFault(fn, fault)
	}
	t.Ret = failed(fn, fault)
	p.saved = t.saveStack()
}

// raiseFault panics in the process because its call of fn has failed.
func (t *Thread) raiseFault(fn *Func, fault *Error) {
	at := fn.place()
	if n := len(t.stack); n > 0 {
		at = t.stack[n-1].fn.place()
	}
	panic(rethrown{&Panic{Val: fault, At: at}})
}

// failed returns a frame of the function outside fn that has returned the error fault.
func failed(fn *Func, fault *Error) Frame {
	f := returned(fn)
	results := f.Results()
	*results[len(results)-1].(*error) = fault
	return f
}

// TooLong returns the Turn.Fault for results of the given function outside that exceed the limits.
func TooLong(function string, l Limits) *Error {
	why := fmt.Sprintf("with the results of %s, the variables of the process would have more than %d bytes", function, l.OrDefault().Message)
	return &Error{Code: "LimitExceeded", Message: why, Method: function}
}

func sameName(name string) string { return name }

// callInProcess calls f, which a process calls without leaving its frames: a function that waits runs on the same stack, one
// outside ends the turn, and any other is a request.
func (t *Thread) callInProcess(f Frame) Op {
	switch fn := f.Func(); {
	case fn.Outside != "":
		if fn.Outside == outsideSleep && t.meter != nil { // it counts from the time of the turn
			t.meter.Clock = true
		}
		if !t.control(f) {
			t.Ret, t.process.outside = nil, f
		}
		t.noteWait()
	case fn.Waits:
		t.noteOperands(f)
		t.Ret = nil
		t.push(f, fn, nil, nil, false)
	default:
		t.transact(Call{Func: fn, Frame: f, within: t})
	}
	return Calling
}

// transact makes a request for the process, and stores the frame that has returned in Ret. A panic that leaves the request
// goes on in the process.
func (t *Thread) transact(c Call) {
	p := t.process
	p.requests++
	if p.goroutines != nil {
		p.goroutines.busy++
	}
	c.Request, c.Debug, c.nested = t.request, p.turn.Call.Debug, len(t.stack) > 0
	c.Request.ID = p.turn.NewID()
	if p.leg != nil {
		t.beginRequest(&c)
		return
	}
	c.Track = p.turn.Call.Track
	out := runDirect(t.prog, p.store, t.limits, c, directly)
	effects := out.Err == nil && (out.changed || len(out.Started) > 0)
	p.changed = p.changed || effects
	t.started = append(t.started, out.Started...)
	p.turn.Ran(&c, effects)
	t.noteRequest(&c, out.Err, out.Started)
	p.goroutines.afterRequest(&c, out.Started)
	t.took(&c, t.dropError(&c, out))
}

// took passes the outcome of the request c to the process.
func (t *Thread) took(c *Call, out Outcome) {
	if len(t.stack) == 0 { // the request was all of the process
		t.respond(out)
		return
	}
	if x := out.panicked; x != nil {
		if c.within == nil { // the request has not run in the memory of the process
			var err error
			if x, err = t.prog.copyPanic(x); err != nil {
				panic(asStop(err))
			}
		}
		if x.At == "" { // it was raised before the function ran
			x = &Panic{Val: x.Val, At: t.place(false)}
		}
		panic(rethrown{t.reached(x)})
	}
	if out.Err != nil && out.returned == nil {
		stop := Stop{Code: out.Err.Code, Message: out.Err.Message, at: out.Err.At}
		if stop.Code == "LimitExceeded" && c.do == nil && c.Func.File != "" {
			stop.Message = track.InTransaction(stop.Message, funcname.Declared(c.Func.Name))
		}
		panic(stop)
	}
	t.Ret = out.returned
	t.renewLimits()
}

// doInProcess makes a request that does nothing but call do.
func (t *Thread) doInProcess(do func(*Thread)) Op {
	t.transact(Call{Func: t.stack[len(t.stack)-1].fn, do: do})
	return Calling
}

// afterStep is called after a frame of a process has called something. It reports whether the turn ends here.
func (t *Thread) afterStep() bool {
	p := t.process
	if p.leg != nil {
		return p.outside != nil || p.requests > 0 || len(t.started) > 0
	}
	if p.changed || len(t.started) > 0 {
		t.checkpoint()
	}
	return p.outside != nil || p.requests >= MaxTurn
}

// manyGoroutines is the number of waiting goroutines from which saving them at each step costs more than running a failed turn twice.
const manyGoroutines = 16

// checkpoint notes that a retry must continue from here, because the process has had an effect.
//
// If n goroutines take a step each, that encodes n*n stacks, which only a failure needs. So they are not saved if the store can discard the turn.
// Such a turn must not take effect if it fails.
func (t *Thread) checkpoint() {
	p := t.process
	if p.goroutines != nil && len(p.goroutines.others) >= manyGoroutines && t.meter != nil && t.meter.Rerun != nil {
		p.unsaved = true
	}
	if !p.unsaved {
		p.saved = t.saveStack()
	}
	p.changed = false
	p.started, t.started = append(p.started, t.started...), nil
}

// saveStack encodes the frames of the process, and the frame whose results they have not taken yet.
func (t *Thread) saveStack() []byte { return t.checkStack(t.tryStack()) }

// tryStack is like saveStack, but returns an error. The result is valid until the thread encodes again.
func (t *Thread) tryStack() ([]byte, error) {
	t.enc.constants = t.prog.tables().constants
	defer func() { t.enc.constants = nil }()
	return t.enc.encode(true, false, t.limits.Message, t.encodeStack)
}

// checkStack returns a copy of the result of tryStack, or stops the process.
func (t *Thread) checkStack(b []byte, err error) []byte {
	if err == errTooLong {
		t.stop(exceeded("bytes of the variables of a process", int64(t.limits.Message)))
	}
	if err != nil {
		t.stop(asStop(fmt.Errorf("the variables of a process: %w", err)))
	}
	return slices.Clone(b)
}

func (t *Thread) encodeStack(e *Enc) {
	e.ByName = true
	defer func() { e.ByName = false }()
	if gs := t.process.goroutines; gs != nil {
		gs.encode(e)
	}
	t.suspended().encode(e)
}

func (g suspended) encode(e *Enc) {
	if g.handed != nil { // a deferred function is being called, or has just returned
		e.Nil()
		e.Panic(g.handed)
	}
	e.Bool(g.found)
	e.Array(len(g.stack))
	for _, s := range g.stack {
		e.Array(3)
		e.String(s.fn.Name)
		e.String(s.fn.Layout)
		s.f.Enc(e)
	}
	encodePending(e, g.outside)
	encodePending(e, g.ret)
}

// encodePending writes a frame that is on no stack. It may be nil.
func encodePending(e *Enc, f Frame) {
	if e.Bool(f != nil); f != nil {
		e.String(f.Func().Name)
		f.Enc(e)
	}
}

// decodeStack reads what encodeStack has written. nameOf returns the names that functions have now. Decode may call it several times.
func (t *Thread) decodeStack(d *Dec, nameOf func(string) string) {
	d.nameOf = nameOf
	gs := t.decodeGoroutines(d)
	t.resume(t.decodeSuspended(d))
	if t.process.goroutines = gs; gs != nil {
		for _, g := range gs.others {
			g.derive()
		}
	}
}

func (t *Thread) decodeSuspended(d *Dec) (g suspended) {
	if d.Nil() {
		g.handed = d.Panic()
	}
	g.found = d.Bool()
	depth := 0
	for range d.Array() {
		d.ArrayOf(3)
		f := decodeNamed(d, d.String(), d.String(), d.remap != nil)
		depth += t.facts.funcs[f.Func().ID].units
		g.stack = append(g.stack, slot{fn: f.Func(), depth: depth, f: f})
	}
	g.outside, g.ret = decodePending(d, d.remap != nil), decodePending(d, d.remap != nil)
	return g
}

func decodePending(d *Dec, remapped bool) Frame {
	if !d.Bool() {
		return nil
	}
	return decodeNamed(d, d.String(), "", remapped)
}

// decodeNamed reads a frame that is stored with the given name and layout. A pending frame has no layout.
func decodeNamed(d *Dec, name, layout string, remapped bool) Frame {
	if remapped {
		return d.remapFrame()
	}
	fn := d.funcNamed(d.nameOf(name))
	if layout != "" && layout != fn.Layout {
		d.fail("function %s (%s) has changed", fn.Name, fn.place())
	}
	f := fn.New()
	f.Dec(d)
	return f
}

func (d *Dec) funcNamed(name string) *Func {
	fn := d.p.Func(name)
	if fn == nil {
		d.fail("there is no function %s any more", name)
	}
	return fn
}

// RenewStack decodes a TurnEnd.Stack, and encodes it again in the form of the program p, which may be a later version of the one that
// made it. nameOf returns the name that a function of the old program has in p. RenewStack returns an error if the process cannot go on in p.
func RenewStack(p *Program, stack []byte, nameOf func(string) string) (renewed []byte, err error) {
	return p.rewriteStack(stack, func(t *Thread, d *Dec) { t.decodeStack(d, nameOf) })
}
