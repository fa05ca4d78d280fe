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
// Gatherings ignore the lock order. They prevent deadlock by wait-die: one that holds locks waits only for gatherings of higher priority, and
// otherwise releases its locks first. So a cycle could consist only of other transactions, and those obey the lock order. A gathering that is
// too large or takes too many runs starts again as such a transaction (step.go), so every request ends.

package txn

import (
	"hash/crc32"
	"slices"

	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

const (
	maxCopied = 8       // states in a token
	maxTrials = 24      // of one request
	maxEffort = 1 << 20 // after which a step leaves further trials to later steps; see step.effort

	// gathering is the field run in the identity of a gathering, whose field attempt is its priority. That identity need not be unique: a holder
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
	case x.version < s.Program.Version || fn == nil || !fn.Repeatable || x.next >= s.maxTrials:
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

// route returns the coldest entity whose current state the trial has lacked, or nil. It reports whether to lock those within reach first.
func (t *trial) route() (next *used, locks bool) {
	near, far := 0, -1 // the highest heats
	for i := range t.used {
		switch u := &t.used[i]; {
		case u.near != nil:
			near = max(near, u.heat)
		case !u.locked():
			if far = max(far, u.heat); next == nil || u.heat <= next.heat {
				next = u
			}
		}
	}
	return next, near <= far
}

// lock locks the entities within reach. A gathering keeps its priority while it holds a lock. That of hot entities is high, so that the many
// tokens which need them can wait with their cold locks.
func (t *trial) lock() {
	x := t.x
	if !slices.ContainsFunc(x.copies, copied.locked) {
		heat := 0
		for _, u := range t.used {
			if u.near != nil {
				heat = max(heat, u.heat)
			}
		}
		x.tx.attempt = heat<<12 | int(crc32.ChecksumIEEE([]byte(x.tx.id))>>20)
	}
	for _, u := range t.used {
		if n := u.near; n != nil {
			n.cell.holders = append(n.cell.holders, holder{tx: x.tx, mode: u.need})
			x.copyOf(u.at).mode = u.need
		}
	}
}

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
	if !slices.ContainsFunc(n.cell.holders, func(h holder) bool { return h.tx.run != gathering || h.tx.attempt <= x.tx.attempt }) {
		return nil
	}
	if slices.ContainsFunc(x.copies, copied.locked) {
		x.last = false
		s.out.Restarts++
	}
	return s.unlock(x)
}

// unlock releases the locks of a gathering. It keeps the copies.
func (s *step) unlock(x *message) error {
	for i := range x.copies {
		if c := &x.copies[i]; c.locked() {
			c.mode = free
			if err := s.send(c.at, message{kind: abort, tx: x.tx}); err != nil {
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
