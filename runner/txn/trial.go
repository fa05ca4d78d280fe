// This file runs the request of a gathering once, and applies the effects if the gathering decides.

package txn

import (
	"slices"
	"time"

	"github.com/stateful-entities/sfc/internal/base/logging"
	"github.com/stateful-entities/sfc/runner"
)

// Limits of a trial. They bound the work that is thrown away.
const (
	trialSteps    = 100_000
	trialMemory   = 1 << 20
	trialEntities = 64
	trialBytes    = 256 << 10 // of the request, its debug output, and the states that it reads and writes
)

// errTrial stops a run whose outcome is discarded.
var errTrial error = runner.Stop{Code: "Conflict"}

// A trial is one run of a whole request. It is the store of that run, and has no effect until [trial.decide].
type trial struct {
	*step
	x    *message
	fn   *runner.Func
	time int64 // that the request was given

	used    []used
	bytes   int
	printed []*logging.Entry
	result  Answer
	out     runner.Outcome
	unfit   bool // the request must not be gathered
	err     error
}

// used is an entity that a trial has asked for.
type used struct {
	copied
	need    mode
	near    *step // nil if it is out of reach, or locked by the token
	changed bool
	after   []byte
}

// try runs the request of x, and updates the token's copies and floor.
func (s *step) try(x *message) (*trial, error) {
	r := x.request
	t := &trial{step: s, x: x, fn: s.function(r), time: max(r.Time.UnixNano(), x.floor), bytes: r.size(), used: make([]used, 0, 2), unfit: true}
	if t.bytes > trialBytes {
		return t, nil
	}
	c, fail := s.call(r, time.Unix(0, t.time))
	if fail != nil {
		return t, nil
	}
	if c.Debug != nil {
		c.Debug = logging.Sink(t.keepOutput)
	}
	t.unfit, t.result, c.Answer = false, Answer{ID: r.ID, Trace: c.Trace}, s.result(&t.result)
	l := s.Limits.OrDefault()
	l.Steps, l.Bytes, l.Entities = min(l.Steps, trialSteps), min(l.Bytes, trialMemory), min(l.Entities, trialEntities)
	if t.out = runner.Direct(s.Program, t, l, *c); t.out.Err != nil {
		t.result.Result, t.result.Error = nil, &t.out.Err.Error
		t.unfit = t.unfit || t.out.Err.Code == "LimitExceeded" || t.out.Err.Code == "DeadlineExceeded" // the floor may be ahead of the clock
	}
	t.unfit = t.unfit || tooManyStarts(t.out.Started, r.Caller) != nil
	s.effort += maxEffort/maxWaiting + t.bytes + t.result.size() + startedSize(t.out.Started) + len(t.out.Started)*(len(r.Caller)+spawnSize)
	return t, t.err
}

// keepOutput keeps debug output for the decision.
func (t *trial) keepOutput(e *logging.Entry) {
	if t.bytes += len(e.Text); t.bytes > trialBytes {
		t.unfit = true
	} else {
		t.printed = append(t.printed, e)
	}
}

// lockMode returns the mode in which a request for fn locks entities of a type.
func lockMode(fn *runner.Func, ty int) mode {
	if slices.Contains(fn.Locks, ty) {
		return exclusive
	}
	return shared
}

// Load implements [runner.Store]. It stops the run at an entity of which it has no state.
func (t *trial) Load(ty *runner.EntityType, key string) (any, error) {
	if ty.KeyFault(key) != "" { // it must not become an address
		return nil, t.abandon()
	}
	x, at := t.x, runner.Address{Type: ty.ID, Key: key}
	c, u := x.copyOf(at), used{copied: copied{at: at}, need: lockMode(t.fn, ty.ID)}
	if c == nil || !c.locked() {
		if u.near, t.err = t.reach(at); t.err != nil {
			return nil, errTrial
		}
	}
	if n := u.near; n != nil {
		if c == nil {
			x.copies = append(x.copies, copied{at: at, heat: t.heat(at, t.now)})
			c = &x.copies[len(x.copies)-1]
		}
		n.forgetWrongTime()
		c.value, x.floor = n.c.Value, max(x.floor, n.cell.last)
	}
	if c != nil {
		u.copied = *c
	}
	t.used, t.bytes = append(t.used, u), t.bytes+len(u.value)
	switch {
	case c == nil:
		return nil, errTrial
	case t.bytes > trialBytes || u.locked() && u.mode < u.need:
		return nil, t.abandon()
	case u.value == nil:
		return nil, nil
	}
	state, err := t.Program.DecodeState(ty, u.value)
	if err != nil {
		return nil, t.abandon()
	}
	return state, nil
}

// abandon stops the run for good. If the request has a fault, the transaction that replaces the gathering reports it.
func (t *trial) abandon() error {
	t.unfit = true
	return errTrial
}

// SaveUndo implements [runner.Store]. The encoded state serves as the backup.
func (*trial) SaveUndo(*runner.EntityType, string, any) {}

// Abort implements [runner.Store].
func (*trial) Abort() {}

// Commit implements [runner.Store]. It only encodes the states.
func (t *trial) Commit(changes []runner.Change, maxState int) (err error) {
	for _, c := range changes {
		u := &t.used[slices.IndexFunc(t.used, func(u used) bool { return u.at == runner.Address{Type: c.Type.ID, Key: c.Key} })]
		if u.changed = true; c.State != nil {
			u.after, err = t.Program.EncodeState(c.Type, c.State, min(maxState, trialBytes))
		}
		if t.bytes += len(u.after); err != nil || t.bytes > trialBytes {
			return t.abandon()
		}
	}
	return nil
}

// decide ends the gathering with the outcome of this trial, which must have read only current states.
func (t *trial) decide() error {
	s, x, a := t.step, t.x, t.result
	if t.out.Clock {
		x.floor = t.time
	}
	for _, e := range t.printed {
		s.output(e)
	}
	slices.SortFunc(t.used, func(a, b used) int { return s.order(a.at, b.at) })
	// The answer must not precede all parts. If this step emits none for an entity, it emits one for the request.
	first := slices.IndexFunc(t.used, func(u used) bool { return u.near != nil })
	tag := s.newTag(x.request, nil, len(t.used)+len(t.out.Started)-either(first >= 0, 1, 0))
	own := Part{Epoch: tag.epoch, Tx: tag.tx, Of: tag.parts, Key: a.ID}
	for i, u := range t.used {
		y := message{kind: commit, tx: x.lockOf(u.copied), floor: x.floor, tag: tag}
		if u.changed {
			a.Changed = append(a.Changed, s.Program.Types[u.at.Type].Name+"/"+u.at.Key)
		}
		n := u.near
		if n == nil {
			if x.copyOf(u.at).mode = free; u.changed {
				y.copies = []copied{{value: u.after}}
			}
			if err := s.send(u.at, y); err != nil {
				return err
			}
			continue
		}
		if n.cell.last = max(n.cell.last, x.floor); u.changed {
			n.store(u.after)
		}
		if p := n.part(tag, u.value, !Same(u.value, n.c.Value)); i == first {
			own = p
		} else if tag.epoch != 0 {
			s.out.Parts = append(s.out.Parts, p)
		}
	}
	if err := s.unlock(x); err != nil { // what only earlier trials have needed
		return err
	}
	if err := s.spawn(tag, x.request, t.out.Started, time.Unix(0, max(t.time, x.floor)).UTC()); err != nil {
		return err
	}
	return s.concludeIn(own, *x.request, a, x.floor)
}
