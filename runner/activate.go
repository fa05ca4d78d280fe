// This file delivers an event to an address and runs the activation there until it must send the next event. It keeps
// no state in memory between events.

package runner

import (
	"errors"
	"fmt"
	"io"
	"slices"
)

// A Participant describes an address that takes part in a transaction: what is stored there, and where debug output goes.
type Participant struct {
	Committed []byte    // the entity's state when Record was still empty; nil: the entity does not exist
	Record    []byte    // the record that Activate returned for the last event here; nil: there was no event yet
	Visited   bool      // the transaction ran here before: Meter.Entities counts the entity already
	Debug     io.Writer // writer for debug output; nil: none
}

// Activate delivers the event ev to its address, and runs the activation there until it returns or needs an answer from
// another address. h describes what is stored at the address. Activate returns the new record to store there, and the event
// to send next. It returns an error if ev or h does not come from this program.
//
// A request never has more than one event under way. So if several activations wait at an address, the next answer is for
// the one that was started last.
func Activate(p *Program, l Limits, h Participant, ev Event) (record []byte, out Event, err error) {
	t := p.thread()
	defer p.release(t)
	a := &activation{t: t}
	if out, err = a.deliver(l, h, ev); err != nil {
		return nil, Event{}, err
	}
	return a.encode(out)
}

// deliver runs an event, and leaves the frames that wait in a.r.
func (a *activation) deliver(l Limits, h Participant, ev Event) (Event, error) {
	a.ev = ev
	if err := a.load(l, h); err != nil {
		return Event{}, err
	}
	if err := a.accept(); err != nil {
		return Event{}, err
	}
	a.t.run()
	out := a.answer()
	a.saved()
	return out, nil
}

// encode returns the record, and out. If the record cannot be encoded, it stops the request instead.
func (a *activation) encode(out Event) ([]byte, Event, error) {
	t, p := a.t, a.t.prog
	record, err := p.encodeRecord(&t.enc, a.r)
	if err != nil {
		t.halt(asStop(err), "")
		out = a.send(Event{Kind: Stopped, To: Address{Type: Client}, Failure: t.stopped})
		a.r.slots, a.r.waits, a.r.cell = nil, nil, nil
		record, err = p.encodeRecord(&t.enc, a.r)
	}
	return append([]byte(nil), record...), out, err
}

// activation holds the data of one call to [Activate].
type activation struct {
	t   *Thread
	ev  Event
	r   *record
	c   *entry  // nil at a request's own address
	now waiting // the activation that runs
}

// begin prepares the thread.
func (a *activation) begin(l Limits, debug io.Writer) error {
	t, m := a.t, a.ev.Meter
	t.begin(l, &Call{Request: m.Request, Debug: debug}, byMessage)
	t.Budget, t.bytes, t.invocations, t.Depth, t.clock = m.Steps, m.Bytes, m.Invocations, m.Depth, m.Clock
	t.started = slices.Clip(m.Started) // the event may be delivered again
	t.trace = m.Trace
	return t.random.load(m.Random)
}

// load prepares the thread, and decodes the record and the entity's state from h unless an earlier event has done so.
func (a *activation) load(l Limits, h Participant) error {
	t := a.t
	if err := a.begin(l, h.Debug); err != nil || a.r != nil {
		return err
	}
	if a.ev.To.Type >= 0 {
		if a.ev.To.Type >= len(t.prog.Types) {
			return fmt.Errorf("no entity type %d in program %s", a.ev.To.Type, t.prog.ID)
		}
		a.c = &entry{ty: t.prog.Types[a.ev.To.Type], key: a.ev.To.Key}
	}
	if h.Record == nil {
		return a.first(h.Committed, h.Visited)
	}
	var err error
	if a.r, err = t.prog.decodeRecord(h.Record, a.c); err != nil {
		return err
	}
	return a.reload(h.Committed)
}

// first handles an event for an address where the transaction has no record yet. It creates the record, and decodes the
// entity's committed state. Unless visited is set, it counts the entity toward the limit Entities.
func (a *activation) first(committed []byte, visited bool) error {
	a.r = &record{cell: a.c}
	if a.c == nil {
		return nil
	}
	if !visited {
		a.ev.Meter.Entities++
	}
	if committed == nil {
		return nil
	}
	a.c.existed = true
	a.c.obj = &object{entry: a.c}
	return a.reload(committed)
}

// reload decodes the entity's committed state if the record does not contain the state.
func (a *activation) reload(committed []byte) error {
	if a.c == nil || a.c.obj == nil || a.c.obj.state != nil {
		return nil
	}
	state, err := a.t.prog.DecodeState(a.c.ty, committed)
	a.c.obj.state = state
	return err
}

// accept handles the event: it starts a frame, changes the entity, or passes an answer to the frames that wait for
// it.
func (a *activation) accept() error {
	t, ev := a.t, &a.ev
	switch ev.Kind {
	case Invocation:
		if ev.Func < 0 || ev.Func >= len(t.prog.Funcs) {
			return fmt.Errorf("no function %d in program %s", ev.Func, t.prog.ID)
		}
		a.now = waiting{from: ev.From}
		t.base = t.Depth
		f, err := t.prog.DecodeFrame(t.prog.Funcs[ev.Func], ev.Body)
		if err != nil {
			return err
		}
		t.attempt(func() { a.enter(f) })
	case Creation, Deletion, Question:
		a.now = waiting{from: ev.From}
		t.base = t.Depth
		t.attempt(a.change)
	case Returned, Fulfilled, Answered, Panicked:
		return a.resume()
	default:
		return fmt.Errorf("an event of kind %d is not for an activation", ev.Kind)
	}
	return nil
}

// enter puts the invoked frame f on the stack. It panics if the entity does not exist.
func (a *activation) enter(f Frame) {
	t, fn := a.t, f.Func()
	var self *object
	if a.c != nil {
		a.countEntity()
		if a.c.obj == nil {
			panic(notFound(a.c.name(), fn.Name, a.ev.At))
		}
		self = a.c.obj
		if fn.Writes {
			t.beforeWrite(self)
		}
	}
	t.push(f, fn, self, a.c, true)
}

// change creates or deletes the entity, as the event asks. For an event of kind Question it changes nothing, since finished
// returns the answer.
func (a *activation) change() {
	a.countEntity()
	switch c := a.c; a.ev.Kind {
	case Creation:
		if c.obj != nil {
			panic(alreadyExists(c.name(), a.ev.At))
		}
		c.obj = &object{entry: c, state: a.t.decodeState(c.ty, a.ev.Body), created: true}
	case Deletion:
		if c.obj == nil {
			panic(notFound(c.name(), "", a.ev.At))
		}
		c.obj = nil
	}
}

func (a *activation) countEntity() {
	if a.ev.Meter.Entities > a.t.limits.Entities {
		a.t.stop(exceeded("entities", int64(a.t.limits.Entities)))
	}
}

// resume continues the activation that was started last at the address: it puts the activation's frames back on the stack
// and passes the answer to them.
func (a *activation) resume() error {
	a.t.trace.end(a.ev.Kind == Panicked)
	t, ev, n := a.t, &a.ev, len(a.r.waits)-1
	if n < 0 {
		return fmt.Errorf("an answer for %s, which waits for none", a.c.name())
	}
	a.now = a.r.waits[n]
	a.r.waits = a.r.waits[:n]
	first := len(a.r.slots) - a.now.frames
	if first < 0 {
		return fmt.Errorf("a record of %s with too few frames", a.c.name())
	}
	t.base = t.Depth
	for _, s := range a.r.slots[first:] {
		t.base -= t.facts.funcs[s.fn.ID].units
	}
	depth := t.base
	for _, s := range a.r.slots[first:] {
		depth += t.facts.funcs[s.fn.ID].units
		s.depth = depth
		t.stack = append(t.stack, s)
	}
	a.r.slots = a.r.slots[:first]
	switch ev.Kind {
	case Returned:
		if ev.Func < 0 || ev.Func >= len(t.prog.Funcs) {
			return fmt.Errorf("no function %d in program %s", ev.Func, t.prog.ID)
		}
		f, err := t.prog.DecodeFrame(t.prog.Funcs[ev.Func], ev.Body)
		if err != nil {
			return err
		}
		t.Ret = f
	case Answered:
		t.Found = ev.Yes
	case Panicked:
		p, err := t.prog.decodePanic(ev.Body)
		if err != nil {
			return err
		}
		t.throw(t.reached(p))
	}
	return nil
}

// answer returns the event to send next.
func (a *activation) answer() Event {
	t := a.t
	if ev, ok := a.finished(); ok {
		return a.send(ev)
	}
	if t.stopped != nil {
		t.stopped.ID = t.request.ID
		if t.stopped.Method == "" { // no frame has run: the failure belongs to the caller
			t.stopped.Method, t.stopped.At, t.stopped.Entity = a.ev.Method, a.ev.At, a.asker()
		}
		t.trace.endAll(true)
		return a.send(Event{Kind: Stopped, To: Address{Type: Client}, Failure: t.stopped})
	}
	return a.send(t.out)
}

// finished returns the event that tells the activation's caller how the activation ended. It returns false if the
// activation has not ended yet, or if the request was stopped.
func (a *activation) finished() (ev Event, ok bool) {
	t := a.t
	ev = Event{To: a.now.from}
	t.attempt(func() {
		switch {
		case t.stopped != nil:
			return
		case t.panicked != nil:
			ev.Kind, ev.Body = Panicked, a.panic()
			if t.stopped != nil {
				return
			}
		case len(t.stack) > 0:
			return
		case a.ev.Kind == Creation || a.ev.Kind == Deletion:
			ev.Kind = Fulfilled
		case a.ev.Kind == Question:
			ev.Kind, ev.Yes = Answered, a.c.obj != nil
		default:
			fn := t.Ret.Func()
			t.stack = append(t.stack, slot{f: t.Ret, fn: fn, home: a.c}) // so that a stop names this function
			ev.Kind, ev.Func, ev.Body = Returned, fn.ID, t.encodeFrame(t.Ret, fn.CopyResults, true, "results")
			if a.now.from.Type != Client && t.facts.funcs[fn.ID].results {
				t.payCrossing()
			}
			t.stack = t.stack[:0]
		}
		ok = true
	})
	return ev, ok
}

// panic returns the encoding of the panic that leaves the entity. If no frame has raised the panic, for example because the
// entity does not exist, the panic has no position yet. It then gets the position of the call.
func (a *activation) panic() []byte {
	p := a.t.panicked
	if p.Method == "" {
		q := *p
		q.Method, q.At, q.Entity = a.ev.Method, a.ev.At, a.asker()
		p = &q
	}
	b, err := a.t.prog.encodePanic(p)
	if err != nil {
		a.t.haltAt(asStop(err), p)
	}
	return b
}

// asker returns the name of the entity that sent the event. If a client sent it, asker returns the name of the entity
// that received it.
func (a *activation) asker() string {
	if a.ev.From.Type == Client {
		return a.t.prog.addressName(a.ev.To)
	}
	return a.t.prog.addressName(a.ev.From)
}

// send returns ev with the sender's address and the request's meter filled in.
func (a *activation) send(ev Event) Event {
	t := a.t
	ev.From = a.ev.To
	ev.Meter = Meter{
		Request: t.request, Steps: t.Budget, Bytes: t.bytes, Depth: t.Depth,
		Invocations: t.invocations, Entities: a.ev.Meter.Entities, Clock: t.clock, Random: t.random.save(), Started: t.started, Trace: t.trace,
	}
	return ev
}

// saved returns the record to store at the address. If frames remain on the stack, saved adds them to the record, because
// they wait for an answer.
func (a *activation) saved() *record {
	if n := len(a.t.stack); n > 0 && a.t.stopped == nil {
		a.r.waits = append(a.r.waits, waiting{from: a.now.from, frames: n})
		a.r.slots = append(a.r.slots, a.t.stack...)
	}
	return a.r
}

// addressName returns an address as Type/key, or "" if it is not an entity.
func (p *Program) addressName(a Address) string {
	if a.Type < 0 {
		return ""
	}
	return p.Types[a.Type].Name + "/" + a.Key
}

// ErrRuns is returned by [FinalChange] if frames of the transaction still wait at the address.
var ErrRuns = errors.New("frames of the transaction wait here")

// FinalChange returns the change that a transaction has made to the entity at an address. record is the last record that
// [Activate] returned for this address. FinalChange returns false if the entity has not changed, and [ErrRuns] if frames of
// the transaction still wait at the address.
func FinalChange(p *Program, to Address, record []byte) (Change, bool, error) {
	if to.Type < 0 {
		return Change{}, false, nil
	}
	c := &entry{ty: p.Types[to.Type], key: to.Key}
	r, err := p.decodeRecord(record, c)
	if err != nil {
		return Change{}, false, err
	}
	if len(r.waits) > 0 {
		return Change{}, false, ErrRuns
	}
	ch, ok := c.change()
	return ch, ok, nil
}
