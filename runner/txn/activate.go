// This file runs functions of the program at an address.

package txn

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/base/logging"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// activate delivers an event to this address and runs the request here, until it calls another address, returns to
// its caller, or ends.
func (s *step) activate(x message, ev runner.Event) error {
	if x.carried != nil && s.at == x.root {
		s.unpack(&x)
	}
	for {
		h := s.holder(x.tx)
		home := runner.Participant{Committed: s.c.Value, Record: h.record, Visited: h.visited, Debug: s.debug()}
		switch {
		case s.at.Type < 0:
			home.Committed = nil // the value is a recorded answer, not a state
		case h.changed:
			home.Committed = h.value
		}
		x.meter(&ev)
		record, out, err := s.resume(&x, home, ev)
		if errors.Is(err, errDiverged) {
			return s.restart(x, hold{})
		}
		if errors.As(err, new(*runner.MigrationError)) { // only this request fails, and it may be sent again
			return s.giveUp(x, &Answer{Error: execution.Errorf("Unavailable", "entity %q: %v", s.at.Key, err)}, false)
		}
		if err != nil {
			return err
		}
		h.visited, h.record = true, record
		if out.Meter.Clock {
			x.floor = ev.Meter.Request.Time.UnixNano()
		}
		if why := tooManyStarts(out.Meter.Started, x.caller); why != nil {
			h.record = nil
			return s.giveUp(x, &Answer{Error: why}, false)
		}
		asks := out.To.Type != runner.Client && out.Kind <= runner.Question
		if !asks && !isJournal(record) { // frames wait in a journal
			if err := s.settle(&x, h); err != nil {
				return err
			}
		}
		switch {
		case out.To.Type == runner.Client:
			h.record = nil // no frame continues, and the record may be too large to store until the abort comes
			return s.answered(x, out)
		case out.To == s.at:
			ev = out
			continue
		case len(h.record) > s.suspendedLimit() || len(out.Body) > s.suspendedLimit():
			return s.tooLarge(x, h, asks)
		case asks && h.mode == shared && s.crowded():
			return s.restart(x, hold{at: s.at, mode: exclusive})
		}
		if x.carry(&out); s.at == x.root {
			s.pack(&x)
		} else if x.carried != nil && out.To == x.root && !asks {
			return s.continueRoot(x)
		}
		if t, rest, ok := cutTail(x.tails, out.To); ok {
			return s.continueCached(x, t, rest)
		}
		return s.send(out.To, x)
	}
}

// carry makes the token x the call or the reply that delivers ev.
func (x *message) carry(ev *runner.Event) {
	if x.kind, x.event = reply, ev; ev.Kind <= runner.Question {
		x.kind = call
	}
}

// meter describes the request of the token x in its event.
func (x *message) meter(ev *runner.Event) {
	now := x.now()
	if ev.Meter.Clock {
		now = time.Unix(0, x.floor).UTC()
	}
	ev.Meter.Request = runner.Request{ID: x.tx.id, Time: now, Caller: x.caller}
	if x.deadline != 0 {
		ev.Meter.Request.Deadline = time.Unix(0, x.deadline).UTC()
	}
}

// tooLarge aborts a request whose record at this address, or whose next event, is too large for an engine. Arguments,
// results and new entities have lower limits, so such an event is a panic.
func (s *step) tooLarge(x message, h *holder, asks bool) error {
	what := "the value of a panic has"
	switch {
	case asks:
		what = "a call that waits for another entity holds"
	case len(h.record) > s.suspendedLimit():
		what = "the state and the waiting calls of an entity have"
	}
	h.record = nil // the abort may come in a later step, and the record must not be stored until then
	why := fmt.Sprintf("%s more than %d bytes", what, s.suspendedLimit())
	return s.giveUp(x, &Answer{Error: &sfc.Error{Code: "LimitExceeded", Message: why}}, false)
}

// settle prepares the commit at this address. It does nothing while a frame of the transaction is suspended here. Otherwise
// it encodes the new state and drops the record, so that the commit only stores the encoded state and cannot fail. If the
// state is too large, settle keeps the record, since a later call may still shrink the state. If the state is too large in
// the end, decide aborts the request.
func (s *step) settle(x *message, h *holder) error {
	change, changed, err := runner.FinalChange(s.Program, s.at, h.record)
	if errors.Is(err, runner.ErrRuns) {
		return nil
	}
	if err != nil {
		return err
	}
	mark := hold{at: s.at, mode: h.mode, changed: h.changed || changed}
	if changed {
		var value []byte
		if change.State != nil {
			value, err = s.Program.EncodeState(change.Type, change.State, s.Limits.OrDefault().State)
		}
		if err != nil {
			mark.fault = err.Error()
		} else {
			h.changed, h.value = true, value
		}
	}
	if mark.fault == "" {
		h.record = nil
	}
	x.held = s.with(x.held, mark)
	for i := range x.held {
		if x.held[i].at == s.at {
			x.held[i] = mark
		}
	}
	return nil
}

// crowded reports whether several transactions have a shared lock here, and their records together are close to the size
// that an engine can store.
func (s *step) crowded() bool {
	n := 0
	for _, h := range s.cell.holders {
		n += len(h.record)
	}
	return n > s.suspendedLimit() && len(s.cell.holders) > 1
}

// answered ends a request with ev, the event that the program has sent to the client. If this address is not the request's
// root, where its function runs, the request was stopped here. answered then sends the token to the root.
func (s *step) answered(x message, ev runner.Event) error {
	if x.root != s.at {
		return s.giveUp(x, &Answer{Error: &ev.Failure.Error, Trace: ev.Meter.Trace}, false)
	}
	r := s.request(x.tx)
	if r == nil {
		return s.broken(x, "ends where nobody asked for it")
	}
	c, fail := s.call(r, time.Unix(0, x.time))
	if fail != nil {
		return s.decide(x, Answer{ID: r.ID, Error: &fail.Error}, nil)
	}
	a := Answer{ID: r.ID, Trace: ev.Meter.Trace}
	c.Answer = s.result(&a)
	out := s.Program.Outcome(c, ev)
	if out.Err != nil {
		a.Result, a.Error = nil, &out.Err.Error
	}
	return s.decide(x, a, out.Started)
}

// call returns the call that a request describes, with decoded arguments.
func (s *step) call(r *Request, now time.Time) (*runner.Call, *runner.Failure) {
	c := &runner.Call{Func: s.function(r), Key: r.Key, Debug: s.debug(), Request: runner.Request{ID: r.ID, Time: now.UTC(), Deadline: r.Deadline, Caller: r.Caller}}
	if c.Func == nil {
		return nil, &runner.Failure{Error: *s.gone(r).Error}
	}
	if c.JSON = s.arguments.Result; r.Trace {
		c.Trace = &runner.Trace{}
	}
	var err error
	if c.Frame, err = s.arguments.Frame(r.Arguments, c.Func); err != nil {
		return nil, &runner.Failure{Error: *s.named(r, "InvalidArgument", "arguments of "+r.Method+": "+err.Error())}
	}
	return c, nil
}

// result returns a function for the field Answer of a [runner.Call]. The function stores the results of the call in a, in
// the form for clients. It returns the error of [Options.Result], which then aborts the request.
func (s *step) result(a *Answer) func(runner.Frame) error {
	return func(f runner.Frame) error {
		text, fail := s.Result(f)
		if fail != nil {
			return fail
		}
		a.Result = text
		return nil
	}
}

func (s *step) debug() io.Writer {
	if s.Debug == nil && s.Log == nil {
		return nil
	}
	return logging.Sink(s.output)
}

func (m *Machine) output(e *logging.Entry) {
	if m.hold != nil {
		m.hold(e)
		return
	}
	if m.Debug != nil && e.Text != nil {
		m.Debug(e.Text)
	}
	if m.Log != nil {
		e.Log(m.Log)
	}
}

// alone returns the lock mode that must be available for a request that touches only this address.
func (s *step) alone(r *Request) mode {
	if fn := s.function(r); r.Kind == Call && fn != nil && fn.Writes {
		return exclusive
	}
	return shared
}

// runAlone runs a request that touches only this address. The request needs no lock, because it ends in the same step.
func (s *step) runAlone(r *Request) error {
	switch {
	case r.Kind == ReadState:
		return s.finish(*r, s.state(r), false)
	case r.Kind == Report:
		return s.finish(*r, s.report(r), false)
	case execution.Late(r.Deadline, s.now):
		return s.finish(*r, *s.refuse(r, execution.DeadlinePassed()), true)
	}
	before := s.c.Value
	s.forgetWrongTime()
	now := max(r.Time.UnixNano(), s.cell.last)
	a := Answer{ID: r.ID}
	c, fail := s.call(r, time.Unix(0, now))
	if fail != nil {
		a.Error = &fail.Error
		return s.conclude(s.newTag(r, nil, 0), *r, a, before)
	}
	c.Answer, a.Trace = s.result(&a), c.Trace
	w := &only{step: s}
	out := runner.Direct(s.Program, w, s.Limits, *c)
	if out.Clock {
		s.cell.last = now
	}
	if out.Err != nil {
		a.Result, a.Error = nil, &out.Err.Error
	} else if why := tooManyStarts(out.Started, r.Caller); why != nil {
		s.c.Value, out.Started = before, nil
		a.Result, a.Error = nil, s.named(r, why.Code, why.Message)
	} else if w.changed {
		a.Changed = []string{s.Program.Types[s.at.Type].Name + "/" + s.at.Key}
	}
	t := s.newTag(r, nil, len(out.Started))
	if err := s.spawn(t, r, out.Started, time.Unix(0, now).UTC()); err != nil {
		return err
	}
	return s.conclude(t, *r, a, before)
}

// state answers a request for the state of an entity.
func (s *step) state(r *Request) Answer {
	a := Answer{ID: r.ID}
	if s.c.Value == nil {
		a.Error = &sfc.Error{Code: "NotFound", Message: r.Method + "/" + r.Key + " does not exist", Entity: r.Method + "/" + r.Key}
		return a
	}
	text, fail := s.StateOf(s.at, s.c.Value)
	if a.Error = fail; fail == nil {
		a.Result = text
	}
	return a
}

// StateOf returns the state of an entity in the form for clients. value is the field Value of the entity's [Cell].
func (m *Machine) StateOf(at runner.Address, value []byte) (json.RawMessage, *sfc.Error) {
	state, err := m.Program.DecodeState(m.Program.Types[at.Type], value)
	if err != nil {
		return nil, &sfc.Error{Code: "Unavailable", Message: err.Error()}
	}
	return m.State(state)
}

// only is the store for a request that touches only this address.
type only struct {
	*step
	changed bool
}

// Load decodes the entity's state.
func (w *only) Load(ty *runner.EntityType, key string) (any, error) {
	if w.at != (runner.Address{Type: ty.ID, Key: key}) || w.c.Value == nil {
		return nil, nil
	}
	return w.Program.DecodeState(ty, w.c.Value)
}

// SaveUndo does nothing: the encoded state serves as backup.
func (w *only) SaveUndo(*runner.EntityType, string, any) {}

// Commit stores the entity's state.
func (w *only) Commit(changes []runner.Change, maxState int) error {
	for _, c := range changes {
		w.changed = true
		if c.State == nil {
			w.store(nil)
			continue
		}
		value, err := w.Program.EncodeState(c.Type, c.State, maxState)
		if err != nil {
			return err
		}
		w.store(value)
	}
	return nil
}

// Abort does nothing: the stored state has not changed.
func (w *only) Abort() {}
