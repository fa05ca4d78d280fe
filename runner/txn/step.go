// This file implements the protocol: strict two-phase locking with a token that travels with the calls of a
// transaction.
//
// A request starts at its root: the entity of its method or, for other functions, an address of its own. If the client
// chose the id, the request passes through its own address in any case, on the way to the root and back: that address
// records the answer, unless the function is read-only (request.go).
//
// If the request cannot touch another entity, it runs at once, or waits in the queue until no transaction holds a
// conflicting lock.
// Any other request gets a token. That of a short request follows the rules in gather.go.
//
// Suppose that BuyItem runs at User/alice and calls Item/pen:
//
//	start   User/alice   lock alice, run BuyItem up to the call to pen.Price
//	call    Item/pen     lock pen, run Price
//	reply   User/alice   continue BuyItem; it calls pen.UpdateStock in the same way
//	commit  Item/pen     alice has committed and answered; pen stores its new state and releases the lock
//
// If the root is small, the token carries it, and the steps of kind reply run at the callee (carry.go).
//
// Locks and deadlocks:
//
//   - An entity is locked when the token first reaches it: exclusively if the request may write any entity of this
//     type, otherwise in shared mode. A lock is held until the decision.
//   - A free lock is granted at once. If the lock is taken, the transaction waits only if the entity comes after all
//     entities that it has locked, in the lock order (see Machine.order). So there is no cycle of waiting transactions
//     (Havender, 1968).
//   - Otherwise the transaction restarts: it releases all locks, and the next attempt first acquires the locks that
//     it has needed so far, in the lock order. After many attempts the request fails with code Conflict. This answer is
//     not recorded, so the client may repeat the request.
//   - A transaction also restarts when its token reaches a newer version of the program.
//
// Decision: when the root function has returned, the step at the root alone decides. It gives the answer and sends
// commit or abort to all other entities. A commit cannot fail there, because each entity has encoded its new state
// when its last call returned. The entity stays locked until the commit arrives, so a request that starts after the
// answer sees the new state.
//
// Time: each address remembers the latest time that requests have read. A request that touches the address later gets
// no earlier time; if it has already read an earlier time elsewhere, it restarts.

package txn

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// ErrNewer is returned for a message from a newer version of the program, and for a cell in which a
// token of a newer version waits. The engine must deliver the message again, to a server with that
// version.
var ErrNewer = errors.New("the message comes from a newer version of the program")

// Limits of what waits at one address.
const (
	maxWaiting      = 256      // requests; others are refused with code Overloaded
	maxWaitingBytes = 4 << 20  // size of these requests; also of the tokens in the queue, and of the clients that wait for one id
	maxArguments    = 16 << 10 // maximum size of a call's arguments that may wait for a lock
	maxServed       = 8        // waiting requests and tokens that one step runs; engines limit the duration of a step
	maxSuspended    = 12 << 20 // size of suspended calls; see Machine.suspendedLimit
)

// step holds the data of a step: the processing of one message, or of one request, at an address.
type step struct {
	*Machine
	at    runner.Address
	c     *Cell
	cell  cell
	now   time.Time
	out   Effects
	local []message // messages to this address, which the same step processes
	ran   int       // number of requests and tokens from the queue that the step has run

	stored  *Cell   // the engine's
	next    Cell    // the copy to which c points
	reached []*step // see neighbors.go
	effort  int     // of trials: the bytes that they have read and written, and a fixed amount for each

	proxy *[]addressed // not nil if the step stands in for the root (carry.go); receives its messages
}

// Step processes a message that another step has sent to an address, and changes the cell of that address. If it returns
// an error, nothing has changed. Any error other than [ErrNewer] means that the message or the cell is not from this
// program.
func (m *Machine) Step(at runner.Address, c *Cell, body []byte, now time.Time) (Effects, error) {
	var x message
	if err := decodeVersioned(m.Program, body, func(c coder) { c.message(&x) }); err != nil {
		return Effects{}, fmt.Errorf("message: %w", err)
	}
	return m.run(at, c, now, func(s *step) error { return s.deliver(x) })
}

// run processes one message or request at an address: it decodes the cell, calls work and encodes the changed cell. After
// work, it also processes what waits in the queue, and the messages that the step has sent to its own address.
func (m *Machine) run(at runner.Address, c *Cell, now time.Time, work func(*step) error) (Effects, error) {
	s, err := m.open(at, c)
	if err != nil {
		return Effects{}, err
	}
	s.now = now
	err = work(s)
	for err == nil {
		if err = s.serve(); err != nil || len(s.local) == 0 {
			break
		}
		x := s.local[0]
		s.local = s.local[1:]
		err = s.deliver(x)
	}
	if err == nil {
		err = s.close()
	}
	if err != nil {
		return Effects{}, err
	}
	return s.out, nil
}

func (c *cell) empty() bool {
	return c.last == 0 && len(c.holders)+len(c.queue)+len(c.running) == 0 && c.asked == nil && c.process == nil
}

func (s *step) deliver(x message) error {
	isToken := x.kind == lock || x.kind == start || x.kind == call || x.kind == reply
	switch {
	case x.version > s.Program.Version:
		return ErrNewer
	case isToken && x.version < s.Program.Version: // its frames are from an older program: restart the request
		return s.restart(x, hold{})
	}
	if r := s.request(x.tx); x.kind == start && r != nil && r.Kind != Turn {
		fn := s.function(r)
		if fn == nil {
			return s.giveUp(x, s.gone(r), true)
		}
		x.fn = fn.ID // function IDs differ between versions
	}
	switch x.kind {
	case ask:
		return s.begin(x.request)
	case gather:
		return s.gather(x, false)
	case lock, start, call:
		return s.acquire(x)
	case reply:
		if s.holder(x.tx) == nil {
			return s.broken(x, "comes back to an address that it does not hold")
		}
		if s.atProcess() {
			return s.proceed(x)
		}
		return s.activate(x, *x.event)
	case spawn:
		s.spawned(x)
	case commit, abort:
		if x.carried != nil {
			return s.decided(x)
		}
		before := s.c.Value
		if !s.release(x.tx, x.floor, x.kind == commit) && x.kind == commit {
			return s.broken(x, "commits at an address that it does not hold")
		}
		if len(x.copies) > 0 {
			s.store(x.copies[0].value)
		}
		s.released(x.tag, before)
	case done:
		return s.done(x)
	case stopped:
		return s.giveUp(x, x.answer, x.refused)
	default:
		return fmt.Errorf("message of kind %d", x.kind)
	}
	return nil
}

// broken returns the error for a state that the protocol excludes. The engine must not continue.
func (s *step) broken(x message, what string) error {
	return fmt.Errorf("request %q (run %d, attempt %d) %s, at %v", x.tx.id, x.tx.run, x.tx.attempt, what, s.at)
}

// send sends a message. If it is for this address, this step processes it.
func (s *step) send(to runner.Address, x message) error {
	x.version = s.Program.Version
	if s.proxy != nil {
		*s.proxy = append(*s.proxy, addressed{to, x})
		return nil
	}
	if to == s.at {
		s.local = append(s.local, x)
		return nil
	}
	return s.post(to, x)
}

// post sends a message that another step will process, even if it is for this address.
func (s *step) post(to runner.Address, x message) error {
	if err := s.packHeld(&x); err != nil {
		return err
	}
	body, err := encodeVersioned(s.Program, func(c coder) { c.message(&x) })
	s.out.Messages = append(s.out.Messages, Message{To: to, Body: body})
	return err
}

func (s *step) holder(tx identity) *holder {
	for i := range s.cell.holders {
		if s.cell.holders[i].tx == tx {
			return &s.cell.holders[i]
		}
	}
	return nil
}

// fits reports whether a lock of mode m is compatible with the locks that are held here.
func (s *step) fits(m mode) bool {
	return len(s.cell.holders) == 0 || m == shared && s.cell.holders[0].mode == shared
}

// need returns the mode in which a token must lock this address. An entity that the request may write later is locked
// exclusively from the start. A lock then needs an upgrade only if a newer version of the program takes over the
// request.
func (s *step) need(x message) mode {
	if x.kind == lock {
		return x.plan[x.next].mode
	}
	if s.at.Type < 0 {
		return exclusive
	}
	return lockMode(s.Program.Funcs[x.fn], s.at.Type)
}

// acquire locks this address for a token and then processes the token. If the lock is not available, the token waits in the
// queue. If waiting could cause a deadlock, or the token is too large for the queue, the transaction restarts. If the queue
// is full, the request is refused.
func (s *step) acquire(x message) error {
	need := s.need(x)
	if i := slices.IndexFunc(s.cell.holders, func(h holder) bool { return h.tx.sameTransaction(x.tx) }); i >= 0 {
		switch h := &s.cell.holders[i]; {
		case h.tx.attempt > x.tx.attempt:
			return s.broken(x, "has begun another attempt meanwhile")
		case h.tx.attempt < x.tx.attempt: // held by an abandoned attempt whose abort has not arrived yet
			s.cell.holders = slices.Delete(slices.Clone(s.cell.holders), i, i+1)
			if s.fits(need) {
				return s.grant(x, need)
			}
		case h.mode >= need:
			return s.enter(x)
		case len(s.cell.holders) == 1:
			h.mode = need
			x.held = s.with(x.held, hold{at: s.at, mode: need})
			if s.raise(&x) {
				return s.restart(x, hold{at: s.at, mode: need})
			}
			return s.enter(x)
		default:
			return s.restart(x, hold{at: s.at, mode: need})
		}
	}
	if s.fits(need) && len(s.cell.queue) == 0 {
		return s.grant(x, need)
	}
	outOfOrder := len(x.held) > 0 && s.order(x.held[len(x.held)-1].at, s.at) >= 0
	if outOfOrder || x.kind == call && len(x.event.Body) > maxArguments {
		return s.restart(x, hold{at: s.at, mode: need})
	}
	if s.queueFull(x) {
		return s.giveUp(x, overload(), true)
	}
	s.cell.queue = append(s.cell.queue, x)
	s.out.Waits++
	return nil
}

// grant adds a lock for a token and then processes the token.
func (s *step) grant(x message, m mode) error {
	s.cell.holders = append(s.cell.holders, holder{tx: x.tx, mode: m})
	x.held = s.with(x.held, hold{at: s.at, mode: m})
	if s.raise(&x) {
		return s.restart(x, hold{at: s.at, mode: m})
	}
	if s.exhausted() { // the token keeps the lock, so it is not overtaken
		return s.post(s.at, x)
	}
	return s.enter(x)
}

// raise ensures that the request gets no earlier time than the last request at this address. It reports whether the
// request must restart, because its program has already read an earlier time.
func (s *step) raise(x *message) bool {
	s.forgetWrongTime()
	if s.cell.last <= x.floor {
		return false
	}
	x.floor = s.cell.last
	return x.event != nil && x.event.Meter.Clock
}

// forgetWrongTime deletes the time of the last request at this address if it is later than the current time by more than
// runner.MaxAhead: it comes from a clock that was wrong.
func (s *step) forgetWrongTime() {
	if s.cell.last-s.now.UnixNano() > int64(runner.MaxAhead) {
		s.cell.last = 0
	}
}

// enter processes a token that has the lock for this address.
func (s *step) enter(x message) error {
	if x.kind == lock {
		if x.next++; x.next < len(x.plan) {
			return s.send(x.plan[x.next].at, x)
		}
		x.kind, x.next = start, 0
		return s.send(x.root, x)
	}
	if x.kind == call {
		return s.activate(x, *x.event)
	}
	r := s.request(x.tx)
	if r == nil {
		return s.broken(x, "starts where nobody asked for it")
	}
	if r.Kind == Turn {
		return s.proceed(x)
	}
	if execution.Late(r.Deadline, s.now) {
		return s.giveUp(x, s.refuse(r, execution.DeadlinePassed()), true)
	}
	c, fail := s.call(r, x.now())
	if fail == nil {
		var ev runner.Event
		if ev, fail = s.Program.Ask(s.Limits.OrDefault(), c); fail == nil {
			return s.activate(x, ev)
		}
	}
	return s.decide(x, Answer{ID: r.ID, Error: &fail.Error}, nil)
}

// restart releases all locks of an attempt and starts the next one. The next attempt begins by acquiring, in the lock
// order, the locks that were needed so far and the lock in wanted. After too many attempts the request fails with code
// Conflict.
func (s *step) restart(x message, wanted hold) error {
	if err := s.unpackHeld(&x); err != nil {
		return err
	}
	plan := slices.Clone(x.plan)
	for _, h := range x.held {
		plan = s.with(plan, hold{at: h.at, mode: h.mode})
		if err := s.send(h.at, message{kind: abort, tx: x.tx}); err != nil {
			return err
		}
	}
	if wanted.mode != free {
		plan = s.with(plan, wanted)
	}
	next := message{kind: lock, tx: x.tx, root: x.root, fn: x.fn, time: x.time, deadline: x.deadline, caller: x.caller, plan: plan}
	if next.tx.attempt++; next.tx.attempt > 2*len(plan)+8 {
		next.kind, next.refused = stopped, true
		next.answer = &Answer{Error: &sfc.Error{Code: "Conflict", Message: "other requests were in the way each time: ask again"}}
		return s.send(x.root, next)
	}
	s.out.Restarts++
	if len(plan) == 0 { // a newer program received the request before it held a lock
		next.kind = start
		return s.send(x.root, next)
	}
	return s.send(plan[0].at, next)
}

// decide ends a request at its root, the address where its function runs. The same step gives the answer and sends commit
// or abort to all addresses that the request has locked. started are the processes that it starts if it commits.
func (s *step) decide(x message, a Answer, started []runner.Start) error {
	if err := s.unpackHeld(&x); err != nil {
		return err
	}
	for _, h := range x.held {
		if r := s.request(x.tx); r != nil && a.Error == nil && h.fault != "" {
			a.Result, a.Error = nil, s.named(r, "LimitExceeded", h.fault)
		}
	}
	if a.Error != nil {
		started = nil
	}
	for _, h := range x.held {
		if a.Error == nil && h.changed && h.at.Type >= 0 && len(a.Changed) < MaxChanged {
			a.Changed = append(a.Changed, s.Program.Types[h.at.Type].Name+"/"+h.at.Key)
		}
	}
	before := s.c.Value
	r, t, err := s.resolve(x, a.Error == nil, started)
	if err != nil {
		return err
	}
	if s.proxy != nil {
		return s.tellRoot(x, t, a, before)
	}
	return s.conclude(t, r, a, before)
}

// resolve commits or aborts a transaction at its root and at all other addresses that it has locked, and starts processes. It returns the
// transaction's request and tag.
func (s *step) resolve(x message, commits bool, started []runner.Start) (Request, tag, error) {
	r := s.request(x.tx)
	if r == nil {
		return Request{}, tag{}, s.broken(x, "ends where nobody asked for it")
	}
	t, kind := s.newTag(r, x.held, len(started)), abort
	if commits {
		kind = commit
	}
	for _, h := range x.held {
		if h.at == s.at {
			continue
		}
		if err := s.send(h.at, message{kind: kind, tx: x.tx, floor: x.floor, tag: t}); err != nil {
			return *r, t, err
		}
	}
	if !s.release(x.tx, x.floor, commits) {
		return *r, t, s.broken(x, "is decided at a root that it does not hold")
	}
	return *r, t, s.spawn(t, r, started, x.now())
}

// giveUp aborts a request that cannot continue. Only the step at the request's root, the address where its function runs,
// can do this. At any other address, giveUp sends the token to the root.
func (s *step) giveUp(x message, a *Answer, refused bool) error {
	if err := s.unpackHeld(&x); err != nil {
		return err
	}
	if x.root != s.at || s.proxy != nil {
		x.kind, x.answer, x.refused, x.event, x.carried = stopped, a, refused, nil, nil
		return s.send(x.root, x)
	}
	r := s.request(x.tx)
	if r == nil {
		return s.broken(x, "is stopped where nobody asked for it")
	}
	if r.Kind == Turn && !refused {
		return s.stopRequest(x, *a.Error)
	}
	var t tag
	if !refused { // a refusal says nothing about the states
		t = s.newTag(r, x.held, 0)
	}
	for _, h := range x.held {
		release := message{kind: abort, tx: x.tx}
		if h.at != s.at {
			release.tag = t
		}
		if err := s.send(h.at, release); err != nil {
			return err
		}
	}
	if a.Error.Method == "" {
		a = &Answer{Error: s.named(r, a.Error.Code, a.Error.Message), Trace: a.Trace}
	}
	a.ID = r.ID
	if refused {
		return s.finish(*r, *a, true)
	}
	return s.conclude(t, *r, *a, s.c.Value)
}

// release releases a transaction's lock on this address. On a commit it stores the changed state. Later requests at this
// address get no earlier time than floor. release returns false if the transaction holds no lock here.
func (s *step) release(tx identity, floor int64, commit bool) bool {
	i := slices.IndexFunc(s.cell.holders, func(h holder) bool { return h.tx == tx })
	if i < 0 {
		return false
	}
	h := s.cell.holders[i]
	s.cell.last = max(s.cell.last, floor)
	if commit && h.changed {
		s.store(h.value)
	}
	s.cell.holders = slices.Delete(slices.Clone(s.cell.holders), i, i+1)
	return true
}

// store commits the state of the entity at this address. nil deletes the entity.
func (s *step) store(value []byte) {
	if s.c.Value = value; s.at.Type >= 0 {
		s.Program.NoteState(s.Program.Types[s.at.Type].Name, s.at.Key, value, nil, s.Limits.OrDefault().State)
	}
}

// serve continues with the tokens and requests in the queue, in order, until one of them needs a lock that is not
// available. When the step is exhausted, it leaves further ones to later steps. Afterwards the queue is empty
// unless a lock is held.
func (s *step) serve() error {
	for len(s.cell.queue) > 0 {
		x := s.cell.queue[0]
		older := x.kind != ask && x.version < s.Program.Version
		need := free
		switch {
		case x.kind == ask:
			need = s.alone(x.request)
		case x.kind == gather:
			if fn := s.function(x.request); fn != nil {
				need = lockMode(fn, s.at.Type)
			}
		case !older:
			need = s.need(x)
		}
		if !older && !s.fits(need) {
			break
		}
		s.cell.queue = s.cell.queue[1:]
		var err error
		switch {
		case x.kind == gather:
			err = s.gather(x, !x.last) // if those that overtake could take the lock, the others might starve
		case older:
			err = s.restart(x, hold{})
		case x.kind != ask:
			err = s.grant(x, need)
			s.ran++
		case s.exhausted():
			err = s.post(s.at, x)
		default:
			s.ran++
			// In this version of the program, the request may touch other entities than it did when it was
			// queued.
			err = s.begin(x.request)
		}
		if err != nil {
			return err
		}
	}
	for i := range s.cell.queue { // the holders may have changed
		if err := s.yield(s, &s.cell.queue[i]); err != nil {
			return err
		}
	}
	return nil
}
