// This file runs a short request in one piece, by bringing the states of its entities to one address.
//
// Each step of such a gathering runs the whole request (trial.go), on the cells within its reach and on the copies in its token. It decides if
// every state that the request has read is current: within reach and unlocked, or locked by the token. Otherwise the run only shows which
// entities are needed, and the token goes on to one of them. A transfer from alice to bob takes one step if both are within reach, and else:
//
//	gather   Account/alice   run; bob is missing: lock and copy alice
//	gather   Account/bob     run, decide, store bob
//	commit   Account/alice   store the new state
//
// The last address is never locked, so it should be the hottest (Zamanian et al., Chiller, SIGMOD 2020). A hot alice is copied without a lock.
// The token then locks bob, and returns to her.
//
// Gatherings have a lock order of their own, from cold to hot. Their estimates differ, so each lock has the heat that its holder has assumed. A
// gathering waits with its locks only for a later lock of another gathering, and otherwise releases them first. Along such waits the locks ascend,
// so a cycle could consist only of other transactions, which obey their own order.
//
// A gathering that is too large or takes too many runs starts again as such a transaction (step.go), so every request ends.

package txn

import (
	"slices"

	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

const (
	maxCopied = 8       // states in a token
	maxTrials = 128     // of one request
	yieldCost = 16      // in trials, of yielding to a transaction that is no gathering; a new attempt in the right order does not help then
	maxEffort = 1 << 20 // after which a step leaves further trials to later steps; see step.effort

	// gathering is the field run in the identity of a gathering's lock, whose field attempt is the heat. That identity need not be unique: a holder
	// has no data, and gets exactly one commit or abort.
	gathering = -1
)

// copied is what a gathering knows about an entity.
type copied struct {
	at    runner.Address
	heat  int
	mode  mode // free if the entity is not locked, so that the value may be stale
	value []byte
}

func (c copied) locked() bool { return c.mode != free }

// launch starts a request that has passed the check of its id.
func (s *step) launch(r *Request) error {
	root, fn := s.root(r), s.function(r)
	if fn != nil && fn.Suspends && fn.Repeatable && s.statistics.mayGather(fn) {
		x := message{kind: gather, version: s.Program.Version, tx: identity{id: r.ID, run: gathering}, root: root, request: r}
		switch n, err := s.reach(root); {
		case err != nil:
			return err
		case n != nil:
			return s.gather(x, false)
		case x.tokenSize() <= s.maxCarried:
			return s.send(root, x)
		}
	}
	if root != s.at {
		return s.send(root, message{kind: ask, request: r})
	}
	return s.begin(r)
}

// gather takes the next step of a gathering. served reports that it has waited for its turn in this address's queue.
func (s *step) gather(x message, served bool) error {
	r := x.request
	switch fn := s.function(r); {
	case x.version > s.Program.Version:
		return ErrNewer
	case x.version < s.Program.Version || fn == nil || !fn.Repeatable:
		return s.fallBack(x)
	case x.next >= s.maxTrials:
		s.statistics.wasted(fn)
		return s.fallBack(x)
	case execution.Late(r.Deadline, s.now):
		return s.turnAway(x, s.refuse(r, execution.DeadlinePassed()))
	case s.effort > maxEffort:
		return s.post(s.at, x)
	}
	x.next++
	t, err := s.try(&x)
	if err != nil {
		return err
	}
	if t.unfit {
		s.statistics.wasted(t.fn)
		return s.fallBack(x)
	}
	next, locks := t.route()
	for _, u := range t.used {
		switch n := u.near; {
		case n == nil || next != nil && !locks:
		case !n.fits(u.need), locks && len(n.cell.queue) > 0 && (n != s || !served):
			x.last = next == nil
			return s.enqueue(n, x)
		case locks && n.at == x.root && len(n.cell.holders) >= maxWaiting: // readers never wait, so the queue does not bound them
			return s.fallBack(x)
		}
	}
	switch {
	case next == nil && t.out.Clock && x.floor > t.time:
		return s.gather(x, served)
	case next == nil:
		return t.decide()
	case !s.canTravel(x):
		return s.fallBack(x)
	case locks:
		t.lock()
	}
	return s.send(next.at, x)
}

// precedes reports whether a is before b in the lock order of gatherings.
func (m *Machine) precedes(a, b copied) bool {
	return a.heat < b.heat || a.heat == b.heat && m.order(a.at, b.at) < 0
}

// route returns the entity that the trial has missed or else the first whose state may be stale, or nil. It reports whether to lock those within reach first.
func (t *trial) route() (next *used, locks bool) {
	near, far := 0, -1 // the highest heats
	for i := range t.used {
		switch u := &t.used[i]; {
		case u.near != nil:
			near = max(near, u.heat)
		case !u.locked():
			if far = max(far, u.heat); next == nil || t.x.copyOf(u.at) == nil || t.precedes(u.copied, next.copied) {
				next = u
			}
		}
	}
	if here := t.x.copyOf(t.at); t.neighbor == nil && here != nil && next != nil && t.x.copyOf(next.at) != nil {
		return next, t.precedes(*here, next.copied) // all are known, and each is a step of its own: keep the order
	}
	return next, near <= far
}

// lock locks the entities within reach.
func (t *trial) lock() {
	for _, u := range t.used {
		if n := u.near; n != nil {
			n.cell.holders = append(n.cell.holders, holder{tx: t.x.lockOf(u.copied), mode: u.need})
			t.x.copyOf(u.at).mode = u.need
		}
	}
}

// lockOf returns the identity under which a gathering locks an entity.
func (x *message) lockOf(c copied) identity { return identity{x.tx.id, gathering, c.heat} }

// copyOf returns the token's copy of an entity, or nil.
func (x *message) copyOf(at runner.Address) *copied {
	if i := slices.IndexFunc(x.copies, func(c copied) bool { return c.at == at }); i >= 0 {
		return &x.copies[i]
	}
	return nil
}

// canTravel reports whether a gathering is small enough for a message or a queue.
func (s *step) canTravel(x message) bool {
	small := len(x.copies) <= maxCopied && x.tokenSize() <= s.maxCarried
	if !small && x.next > 1 {
		s.statistics.wasted(s.function(x.request))
	}
	return small
}

// enqueue lets a gathering wait at n. If it needs no further lock, it overtakes those that do, which would keep it waiting for several messages.
func (s *step) enqueue(n *step, x message) error {
	x.copies = slices.DeleteFunc(x.copies, func(c copied) bool { return c.at == n.at })
	switch r := x.request; {
	case !s.canTravel(x):
		return s.fallBack(x)
	case n.at == x.root && n.overloaded(r):
		return s.turnAway(x, s.refusal(r, "Overloaded", "too many requests wait for "+r.Method))
	case n.queueFull(x):
		return s.turnAway(x, s.refuse(r, overload().Error))
	}
	if err := s.yield(n, &x); err != nil {
		return err
	}
	at := len(n.cell.queue)
	if at > 0 {
		s.statistics.contended(s.now)
	}
	if i := slices.IndexFunc(n.cell.queue, func(y message) bool { return !y.last }); x.last && i >= 0 {
		at = i
	}
	n.cell.queue = slices.Insert(n.cell.queue, at, x)
	s.out.Waits++
	return nil
}

// yield releases the locks of a gathering, unless it may wait for the holders at n. It must be called again when those change.
func (s *step) yield(n *step, x *message) error {
	for _, c := range x.copies {
		outOfOrder := func(h holder) bool {
			return h.tx.run != gathering || !s.precedes(c, copied{at: n.at, heat: h.tx.attempt})
		}
		if c.locked() && slices.ContainsFunc(n.cell.holders, outOfOrder) {
			if x.last = false; n.cell.holders[0].tx.run != gathering {
				x.next += yieldCost
			}
			s.out.Restarts++
			return s.unlock(x)
		}
	}
	return nil
}

// unlock releases the locks of a gathering. It keeps the copies.
func (s *step) unlock(x *message) error {
	for i := range x.copies {
		if c := &x.copies[i]; c.locked() {
			c.mode = free
			if err := s.send(c.at, message{kind: abort, tx: x.lockOf(*c)}); err != nil {
				return err
			}
		}
	}
	return nil
}

// fallBack ends a gathering, and starts its request again in the lock order.
func (s *step) fallBack(x message) error {
	if err := s.unlock(&x); err != nil {
		return err
	}
	y := message{kind: ask, version: s.Program.Version, request: x.request}
	if s.exhausted() {
		return s.post(s.root(y.request), y)
	}
	s.ran++
	return s.send(s.root(y.request), y)
}

// turnAway ends a gathering with a refusal.
func (s *step) turnAway(x message, a *Answer) error {
	if err := s.unlock(&x); err != nil {
		return err
	}
	return s.finish(*x.request, *a, true)
}
