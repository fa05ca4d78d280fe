// This file runs the goroutines of a process that share memory. They run one at a time, and switch only where they wait. docs/ir.md describes
// the functions with which a program controls them.

package runner

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Values of Func.Outside that the runner implements.
const (
	outsideSleep   = "sleep"
	outsideDetach  = "detach"
	outsidePark    = "park"
	outsideListen  = "listen"
	outsideListens = "listens"
	outsideLimit   = "limit"
	// Wake is the value of Func.Outside for the processes that wake another one. Their only argument is a token; see Waiting.Tokens.
	Wake = "wake"
)

// defaultSwitches is the number of switches between goroutines after which a turn ends.
const defaultSwitches = 4096

// timeSlice is the number of transactions and switches after which a process that has not come to rest lets its other goroutines run. Otherwise one that
// polls, or two that keep waking each other, would starve the rest.
const timeSlice = 256

// Waiting describes what the goroutines of a process wait for at the end of a turn.
type Waiting struct {
	Running bool      // one of them has only paused: the process goes on at once
	Until   time.Time // when the first can go on without an answer; zero if none can
	Calls   []OutsideCall
	// Canceled has the numbers of the calls whose contexts have ended, and which their goroutines have not given up yet. Those that cannot return an
	// error are also in Calls.
	Canceled []uint64
	// Tokens has the tokens for which goroutines listen. The process must get a turn for each process of a [Wake] function with one of them.
	Tokens []string
}

// An OutsideCall is a call for which a goroutine waits. It is listed after each turn until it is answered, or the goroutine gives up.
type OutsideCall struct {
	Number   uint64 // counts the calls since the process has begun
	Frame    Frame
	Deadline time.Time // of its context; zero if there is none
}

// A CallAnswer is the outcome of an [OutsideCall].
type CallAnswer struct {
	Number  uint64
	Results []byte `json:",omitempty"` // like Turn.Answer
	Fault   *Error `json:",omitempty"` // like Turn.Fault
}

// goroutines is the state of a process that has used a function of this file.
type goroutines struct {
	running  goroutineState // its frames are those of the thread, which has none if all wait
	others   []*coroutine   // in the order in which they began to wait
	calls    uint64
	busy     uint64          // transactions and switches in the present time slice
	switches int             // in this turn
	held     map[uint64]bool // see Turn.Held
}

type goroutineState struct {
	main  bool   // it runs the function of the process
	limit Frame  // the arguments of limit, for the next outside call
	token string // for the next park
	woken bool   // by that token
}

// A coroutine is a goroutine that does not run.
type coroutine struct {
	goroutineState
	suspended
	call  uint64    // the number of its outside call, or 0
	until time.Time // when it goes on at the latest, or zero

	blocked *bool  // it goes on when this is false; derived from its frames
	now     *int64 // see selectTime
	fault   *Error // the call panics with it. It is not stored: until the goroutine has run, the call counts as unanswered
}

// suspended has the frames of a goroutine.
type suspended struct {
	stack   []slot
	handed  *Panic
	found   bool
	outside Frame // the call for which it waits
	ret     Frame // the frame whose results it has not taken yet
}

func (t *Thread) suspended() suspended {
	return suspended{t.stack, t.handed, t.Found, t.process.outside, t.Ret}
}

func (t *Thread) resume(s suspended) {
	t.stack, t.handed, t.Found, t.process.outside, t.Ret = s.stack, s.handed, s.found, s.outside, s.ret
	t.Depth = t.depth()
}

// control runs f if it is a call that controls goroutines, and reports whether it is.
func (t *Thread) control(f Frame) bool {
	p, what := t.process, f.Func().Outside
	if what != outsideDetach && what != outsidePark && what != outsideListen && what != outsideListens && what != outsideLimit {
		return false
	}
	if p.goroutines == nil {
		p.goroutines = &goroutines{running: goroutineState{main: true}}
	}
	g := &p.goroutines.running
	t.Ret = returned(f.Func())
	switch what {
	case outsideDetach: // the caller's frame becomes a goroutine, and returns to its own caller as an empty one
		top := t.stack[len(t.stack)-1]
		top.depth = t.facts.funcs[top.fn.ID].units
		t.Charge(256)
		p.goroutines.others = append(p.goroutines.others, &coroutine{suspended: suspended{stack: []slot{top}, ret: t.Ret}})
		t.pop()
		t.Ret = top.fn.New()
	case outsidePark:
		t.Ret, p.outside = nil, f
	case outsideListen:
		g.token, g.woken = *f.Args()[0].(*string), false
	case outsideListens:
		token := *f.Args()[0].(*string)
		*t.Ret.Results()[0].(*bool) = slices.ContainsFunc(p.goroutines.others, func(g *coroutine) bool { return g.token == token })
	case outsideLimit:
		g.limit = f
	}
	return true
}

// preempt moves the running goroutine behind the others if its time slice is over. It must only be called when the frames have just been loaded. A function
// without source is never preempted: those for channels rely on that.
func (t *Thread) preempt() {
	gs, n := t.process.goroutines, len(t.stack)
	if gs != nil && gs.busy >= timeSlice && n > 0 && t.stack[n-1].fn.File != "" && t.process.outside == nil {
		gs.others = append(gs.others, &coroutine{goroutineState: gs.running, suspended: t.suspended()})
		t.resume(suspended{})
	}
}

// runGoroutines runs one goroutine after another. It returns when all wait, or the turn must end for another reason.
func (t *Thread) runGoroutines() {
	p := t.process
	for t.stopped == nil && t.panicked == nil && (p.outside != nil || len(t.stack) == 0) {
		gs := p.goroutines
		if p.outside != nil {
			gs.others = append(gs.others, t.suspend())
		}
		t.Ret, gs.running = nil, goroutineState{}
		i := gs.next(t.request.Time)
		if i < 0 {
			gs.busy = 0
			gs.setTime(0)
			t.checkDeadlock()
			return
		}
		if gs.switches++; gs.switches > cmp.Or(p.turn.Switches, defaultSwitches) || p.responded { // a response is stored with the frames that follow it
			return
		}
		if gs.busy++; gs.busy > timeSlice {
			gs.busy = 0
		}
		g := gs.others[i]
		gs.others = slices.Delete(gs.others, i, i+1)
		gs.advanceTo(g)
		t.attempt(func() { t.switchTo(g) })
		t.run()
	}
}

// suspend takes the running goroutine, which waits, off the thread.
func (t *Thread) suspend() *coroutine {
	gs := t.process.goroutines
	g := &coroutine{goroutineState: gs.running, suspended: t.suspended()}
	t.resume(suspended{})
	switch g.outside.Func().Outside {
	case outsideSleep:
		g.until = t.request.Time.Add(max(0, *g.outside.Args()[0].(*time.Duration)))
	case outsidePark:
	default:
		gs.calls++
		g.call = gs.calls
	}
	g.derive()
	return g
}

// derive sets the fields blocked, until and now from the arguments of park or limit. A call that cannot return an error cannot be given up.
func (g *coroutine) derive() {
	f := g.outside
	if f != nil && g.limit != nil && f.Func().HasError {
		f = g.limit
	} else if f == nil || f.Func().Outside != outsidePark {
		return
	}
	args := f.Args()
	g.blocked, g.until = *args[0].(**bool), *args[1].(*time.Time)
	g.now = g.selectTime()
}

// isReady reports whether g can go on, whatever the time is.
func (g *coroutine) isReady() bool {
	return g.outside == nil || g.woken || g.fault != nil || g.blocked != nil && !*g.blocked
}

// isHeld reports whether only an answer lets g go on in this turn.
func (gs *goroutines) isHeld(g *coroutine) bool {
	return gs.held[g.call] && g.outside != nil && g.fault == nil
}

// next returns the index of the goroutine that runs next, or -1 if all wait. Those whose time has come go last, in the order of their times, so that
// a late turn has the order of a punctual one. At the end of a time slice they go first.
func (gs *goroutines) next(now time.Time) int {
	due, ready := -1, -1
	for i, g := range gs.others {
		if gs.isHeld(g) {
			continue
		}
		if g.isReady() {
			if gs.busy < timeSlice {
				return i
			} else if ready < 0 {
				ready = i
			}
		} else if !g.until.IsZero() && !g.until.After(now) && (due < 0 || g.until.Before(gs.others[due].until)) {
			due = i
		}
	}
	if due < 0 {
		return ready
	}
	return due
}

// switchTo puts g on the thread, and ends its wait.
func (t *Thread) switchTo(g *coroutine) {
	t.resume(g.suspended)
	t.process.goroutines.running = goroutineState{main: g.main}
	t.renewLimits()
	if g.outside == nil {
		return
	}
	t.process.outside = nil
	if g.fault != nil {
		t.raiseFault(g.outside.Func(), g.fault)
	}
	if t.Ret = returned(g.outside.Func()); g.call != 0 {
		**g.limit.Args()[2].(**bool) = true
	}
}

// checkDeadlock is called when all goroutines wait. If nothing can ever wake one, the process fails. If its function has returned, it ends instead: in
// Go, such goroutines only leak.
func (t *Thread) checkDeadlock() {
	gs := t.process.goroutines
	if slices.ContainsFunc(gs.others, func(g *coroutine) bool { return g.call != 0 || g.token != "" || !g.until.IsZero() }) {
		return
	}
	main := slices.IndexFunc(gs.others, func(g *coroutine) bool { return g.main })
	if main < 0 {
		gs.others = nil
		return
	}
	count := map[string]int{}
	for _, g := range gs.others {
		count[waitingPlace(g.stack)]++
	}
	var places []string
	for _, at := range slices.Sorted(maps.Keys(count)) {
		places = append(places, fmt.Sprintf("%d at %s", count[at], at))
	}
	stack := gs.others[main].stack
	t.haltAt(Stop{Code: "Deadlock", Message: "all goroutines of the process wait for each other: " + strings.Join(places, ", ")}, &Panic{At: waitingPlace(stack), Method: stack[0].fn.Name})
}

// takeAnswers passes what has happened since the last turn to the goroutines.
func (t *Thread) takeAnswers() {
	p := t.process
	listening, answers := map[string]bool{}, map[uint64]CallAnswer{}
	for _, token := range p.turn.Tokens {
		listening[token] = true
	}
	for _, a := range p.turn.Answers {
		answers[a.Number] = a
	}
	wake := func(g *goroutineState) { g.woken = g.token != "" && !listening[g.token] }
	wake(&p.goroutines.running)
	p.goroutines.deferWakes(p.turn.WokenAt, t.request.Time)
	var answered []*coroutine
	undo := map[*coroutine]func(){}
	for _, g := range p.goroutines.others {
		wake(&g.goroutineState)
		if a, ok := answers[g.call]; ok && g.outside != nil {
			fn := g.outside.Func()
			if a.Fault != nil {
				g.fail(fn, a.Fault)
				continue
			}
			g.ret, undo[g] = t.receive(g.suspended, a.Results)
			g.outside, g.limit = nil, nil
			answered = append(answered, g)
		}
	}
	if len(answers) == 0 {
		return
	}
	p.goroutines.setTime(0)
	b, err := t.tryStack()
	for ; err == errTooLong && len(answered) > 0; b, err = t.tryStack() { // the longest results become faults
		g := slices.MaxFunc(answered, func(a, b *coroutine) int { return len(answers[a.call].Results) - len(answers[b.call].Results) })
		answered = slices.DeleteFunc(answered, func(other *coroutine) bool { return other == g })
		fn := g.ret.Func()
		if !fn.HasError {
			break
		}
		undo[g]()
		g.fail(fn, TooLong(fn.Name, t.limits))
	}
	p.saved = t.checkStack(b, err) // nobody is asked again for the answers
}

// deferWakes orders wakes behind the times that came before them, as a punctual turn would have. Such a wake becomes the time of its goroutine's
// park, which is stored if the turn ends first.
func (gs *goroutines) deferWakes(wokenAt map[string]time.Time, now time.Time) {
	first := now
	for _, g := range gs.others {
		if g.outside != nil && !gs.isHeld(g) && !g.until.IsZero() && g.until.Before(first) {
			first = g.until
		}
	}
	for _, g := range gs.others {
		if at := wokenAt[g.token]; at.After(first) && !at.After(now) && g.outside != nil && g.outside.Func().Outside == outsidePark {
			g.token, g.woken = "", false
			*g.outside.Args()[1].(*time.Time) = at // even if a tick is earlier: it would only find the select decided
			g.derive()
		}
	}
}

// fail ends the call of fn for which g waits with a fault.
func (g *coroutine) fail(fn *Func, fault *Error) {
	if fn.HasError {
		g.outside, g.ret, g.limit = nil, failed(fn, fault), nil
	} else {
		g.fault = fault
	}
}

// waiting returns the description of the goroutines at the end of a turn.
func (t *Thread) waiting() *Waiting {
	gs := t.process.goroutines
	w := &Waiting{Running: len(t.stack) > 0 || gs.next(t.request.Time) >= 0}
	listens := func(g goroutineState) {
		if g.token != "" && !g.woken {
			w.Tokens = append(w.Tokens, g.token)
		}
	}
	listens(gs.running)
	for _, g := range gs.others {
		if listens(g.goroutineState); g.outside == nil {
			continue
		}
		expired := gs.isHeld(g) && !g.until.IsZero() && !g.until.After(t.request.Time)
		if expired || g.call != 0 && g.limit != nil && !**g.limit.Args()[0].(**bool) {
			w.Canceled = append(w.Canceled, g.call)
			if g.outside.Func().HasError {
				continue
			}
		}
		if !g.until.IsZero() && (w.Until.IsZero() || g.until.Before(w.Until)) {
			w.Until = g.until
		}
		if g.call != 0 {
			c := OutsideCall{Number: g.call, Frame: g.outside}
			if g.limit != nil {
				c.Deadline = *g.limit.Args()[1].(*time.Time)
			}
			w.Calls = append(w.Calls, c)
		}
	}
	return w
}

// goroutinesFormat is the version of the encoding of goroutines. The frames of a process without them do not begin with an integer.
const goroutinesFormat = 1

func (gs *goroutines) encode(e *Enc) {
	state := func(s goroutineState) {
		e.Bool(s.main)
		e.String(s.token)
		e.Bool(s.woken)
		encodePending(e, s.limit)
	}
	e.Uint(goroutinesFormat)
	e.Uint(gs.calls)
	e.Uint(gs.busy)
	state(gs.running)
	e.Array(len(gs.others))
	for _, g := range gs.others {
		state(g.goroutineState)
		e.Uint(g.call)
		e.Time(g.until)
		g.encode(e)
	}
}

// hasGoroutines reads the version of the encoding of goroutines, if the process has any.
func (d *Dec) hasGoroutines() bool {
	if d.peek()>>5 != majorUint {
		return false
	}
	if v := d.Uint(); v != goroutinesFormat {
		d.fail("its goroutines are stored in format %d, which needs a newer release of sfc", v)
	}
	return true
}

// decodeGoroutines reads what goroutines.encode has written. It returns nil if the process has no goroutines.
func (t *Thread) decodeGoroutines(d *Dec) *goroutines {
	if !d.hasGoroutines() {
		return nil
	}
	state := func() goroutineState {
		return goroutineState{main: d.Bool(), token: d.String(), woken: d.Bool(), limit: decodePending(d, false)}
	}
	gs := &goroutines{calls: d.Uint(), busy: d.Uint(), running: state()}
	if turn := t.process.turn; turn != nil {
		gs.held = turn.Held
	}
	for range d.Array() {
		gs.others = append(gs.others, &coroutine{goroutineState: state(), call: d.Uint(), until: d.Time(), suspended: t.decodeSuspended(d)})
	}
	return gs
}
