// This file runs the turns of processes by messages. Continue runs a whole turn over a store. Here a turn is a chain of legs, each of which
// ends with its first request, so that an engine can run a leg as one distributed transaction.

package runner

import (
	"fmt"
	"slices"
	"time"
)

// A Leg is the state of a leg of a turn: either its request is under way, or it has ended.
type Leg struct {
	// Record has the frames of the process and of its request while that waits for the answer to Next. It is nil if the leg has ended.
	Record []byte
	Next   Event
	Func   *Func // of the request; its field Locks says what the request may write

	// Saved, set by [BeginLeg], is where a retry continues if the process stops before a request has had an effect.
	Saved []byte

	Commit bool // whether the request has succeeded
	// End is what the turn would return if it ended here, but after a failure it has no Stack. It is nil if the turn cannot end here, because
	// the process has yet to receive a panic from its request: frames can only be stored where they call something.
	End *TurnEnd
	// Ahead is where the next leg begins if End is not stored, which is allowed if this leg has changed no entity. Then End.Failure does not
	// count either: it only says that the frames are too long to be stored.
	Ahead []byte
}

// BeginLeg runs a process until it waits, ends, has started others, or has made a request. at is the address of the process. ahead, if not
// nil, is that of the previous leg. It then takes the place of turn.Stack, except in Leg.Saved.
func BeginLeg(p *Program, l Limits, at Address, turn *Turn, ahead []byte) Leg {
	t, in := p.thread(), p.thread()
	defer p.release(t, in)
	t.begin(l, &turn.Call, inProcess)
	t.process = &waitingProcess{turn: turn, saved: turn.Stack, leg: &leg{at: at, callee: in}}
	if ahead == nil {
		t.attempt(t.resumeProcess)
	} else {
		t.attempt(func() { t.resumeAhead(ahead) })
	}
	t.runProcess()
	x := t.endLeg(&activation{t: in, ev: Event{To: at}, r: &record{}})
	x.Saved = t.process.saved
	return x
}

// ResumeLeg delivers the answer ev to the request of a process. stored is the last Leg.Record, and c describes the process as Turn.Call does.
// ResumeLeg returns an error if stored or ev does not come from this program.
func ResumeLeg(p *Program, l Limits, c Call, stored []byte, ev Event) (Leg, error) {
	t, in := p.thread(), p.thread()
	defer p.release(t, in)
	t.begin(l, &c, inProcess)
	g := &leg{at: ev.To, callee: in}
	t.process = &waitingProcess{turn: &Turn{Func: c.Func, Call: c}, leg: g}
	a := &activation{t: in, ev: ev, r: &record{}}
	err := a.begin(l, c.Debug)
	if err == nil {
		err = p.Decode(stored, func(d *Dec) { t.decodeLeg(d, a.r) })
	}
	if err != nil {
		return Leg{}, err
	}
	if len(a.r.waits) == 0 { // the request has no frame here: ev is its outcome
		a.r.waits = []waiting{{}}
	}
	if err := a.resume(); err != nil {
		return Leg{}, err
	}
	in.run()
	if in.out.Kind == 0 {
		t.Found = in.Found
		t.attempt(func() { t.calleeEnded(true) })
	}
	return t.endLeg(a), nil
}

// leg is the state of a thread that runs a leg.
type leg struct {
	at     Address
	callee *Thread // runs the frames that the request has at the address of the process
	call   *Call   // the request that is under way, or nil
	commit bool
	thrown *Panic // what the request has raised, until the process has received it
}

func (p *Program) thread() *Thread { return p.tables().threads.Get().(*Thread) }

func (p *Program) release(threads ...*Thread) {
	for _, t := range threads {
		t.end()
		p.tables().threads.Put(t)
	}
}

// beginRequest runs a request of the process until it needs another address. One that needs none ends at once.
func (t *Thread) beginRequest(c *Call) {
	g := t.process.leg
	in := g.callee
	t.Ret = nil
	in.end()
	in.begin(t.limits, c, byMessage)
	fail := refuse(c)
	if fail == nil && c.do == nil && c.Func.Entity != nil && !c.NilReference {
		in.out, fail = t.prog.Ask(t.limits, c)
		if len(t.stack) > 0 {
			in.out.At, in.out.Method = t.place(false), t.stack[len(t.stack)-1].fn.Name
		}
	} else if fail == nil {
		if c.within != nil {
			in.handed = t.handed
		}
		in.attempt(func() { in.start(c) })
		if c.do != nil {
			in.out.Method = c.Func.Name
		}
		in.run()
	}
	if fail != nil {
		t.took(c, Outcome{Err: fail})
		return
	}
	if g.call = c; in.out.Kind == 0 {
		t.calleeEnded(false)
	}
}

// calleeEnded passes the outcome of the request to the process. If the leg ends with this, a panic is kept for the next one.
func (t *Thread) calleeEnded(last bool) {
	g := t.process.leg
	in, c := g.callee, g.call
	if c.within != nil {
		t.handed = in.handed
	}
	if own := &t.process.turn.Call; len(t.stack) == 0 { // the request is all of the process
		c.Answer, c.JSON = own.Answer, own.JSON
	}
	out := in.outcome(c)
	t.noteRequest(c, out.Err, in.started)
	if g.call, g.commit = nil, out.Err == nil; g.commit {
		t.started = append(t.started, in.started...)
		out.Started = in.started
	}
	t.process.goroutines.afterRequest(c, out.Started)
	out = t.dropError(c, out)
	if last && out.panicked != nil && len(t.stack) > 0 {
		g.thrown = t.reached(out.panicked)
		return
	}
	t.took(c, out)
}

// resumeAhead continues where the previous leg has ended.
func (t *Thread) resumeAhead(ahead []byte) {
	g := t.process.leg
	if err := t.prog.Decode(ahead, t.decodeAhead); err != nil {
		t.stop(Stop{Code: "Unavailable", Message: err.Error()})
	}
	if x := g.thrown; x != nil {
		g.thrown, t.process.requests = nil, 1 // the leg ends at the next call, so that a turn can end
		panic(rethrown{x})
	}
	t.preempt()
}

// endLeg returns the state of the leg. a is the activation of its request.
func (t *Thread) endLeg(a *activation) Leg {
	g := t.process.leg
	var x Leg
	switch {
	case g.call != nil:
		r := a.saved()
		x = Leg{Record: t.encodeVariables(func(e *Enc) { t.encodeLeg(e, r) }), Next: a.send(a.t.out), Func: g.call.Func}
	case g.thrown != nil, t.stopped == nil && len(t.stack) > 0 && t.process.outside == nil && len(t.started) == 0:
		x.Ahead = t.encodeVariables(t.encodeAhead)
	}
	if t.stopped != nil {
		return Leg{End: &TurnEnd{Failure: t.stopped}}
	}
	if g.call == nil && g.thrown == nil {
		end := t.endTurn()
		if x.End, x.Commit = &end, g.commit; end.Failure != nil {
			x.End = &TurnEnd{Failure: end.Failure}
		}
	}
	return x
}

// encodeVariables returns the encoding of frames of the process. If there is none, it stops the process.
func (t *Thread) encodeVariables(write func(*Enc)) []byte {
	t.enc.constants = t.facts.constants
	defer func() { t.enc.constants = nil }()
	b, err := t.enc.encodeStates(true, false, maxEncoded, write)
	if err != nil {
		t.halt(asStop(fmt.Errorf("the variables of a process: %w", err)), "")
	}
	return slices.Clone(b)
}

// encodeAhead writes the frames of the process, and what it has done since they were stored.
func (t *Thread) encodeAhead(e *Enc) {
	t.encodeStack(e)
	e.Panic(t.process.leg.thrown)
	e.Array(len(t.started))
	for _, s := range t.started {
		e.Array(4)
		e.Uint(uint64(s.Func.ID))
		e.String(s.Key)
		e.Bytes(s.Arguments)
		e.Int(int64(s.After))
	}
}

func (t *Thread) decodeAhead(d *Dec) {
	t.decodeStack(d, sameName)
	t.process.leg.thrown, t.started = d.Panic(), nil // Decode may call this several times
	for range d.Array() {
		d.ArrayOf(4)
		t.started = append(t.started, Start{Func: d.function(), Key: d.String(), Arguments: d.Bytes(), After: DecInt[time.Duration](d)})
	}
}

// encodeLeg writes the process and its request as one graph, because a function that the process calls shares its memory. r has the
// frames of the request.
func (t *Thread) encodeLeg(e *Enc, r *record) {
	g := t.process.leg
	t.encodeAhead(e)
	e.Uint(uint64(g.call.Func.ID))
	e.String(g.call.Key)
	e.Bool(g.call.within != nil)
	e.Bool(g.call.do != nil)
	e.Panic(g.callee.handed)
	e.activations(r, nil)
}

func (t *Thread) decodeLeg(d *Dec, r *record) {
	g := t.process.leg
	t.decodeAhead(d)
	g.call = &Call{Func: d.function(), Key: d.String(), Request: g.callee.request, Debug: t.debug.w, nested: len(t.stack) > 0}
	if d.Bool() {
		g.call.within = t
	}
	if d.Bool() {
		g.call.do = func(*Thread) {} // it has been called
	}
	g.callee.handed = d.Panic()
	*r = record{}
	d.activations(r, nil)
}
