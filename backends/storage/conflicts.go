// This file detects the conflicts between running attempts and the transactions that commit meanwhile.
//
// Validation. The executor notes each entity that it hands to an attempt, even an absent one, and each write makes the attempts
// that have seen its entity stale. A page is only written together with its entity. So an attempt that is not stale has read
// exactly what it would read at its commit. This does not depend on the cache, and needs no versions.
//
// Reservations. A running attempt reserves the entities that earlier runs of its task were writing. After a loss, it also reserves
// all that they have read, and all that it reads. Younger tasks wait instead of writing these. Only running attempts reserve, and
// they never wait for each other, so there are no deadlocks.
//
// Time. An attempt gets its time when it begins, and commits after transactions with later times. If it depends on its time, none
// of these may conflict with it. Epochs stand for times, because the machine's clock may be set back.

package storage

import (
	"maps"
	"slices"

	"github.com/stateful-entities/sfc/runner"
)

// An entityID identifies an entity or a page.
type entityID struct {
	ty  *runner.EntityType
	key string
}

// An access is the use of an entity by a transaction.
type access struct {
	entityID
	writes bool
}

// conflicts belongs to the executor.
type conflicts struct {
	running []*attempt // in the order of their epochs
	epoch   uint64     // of the attempt that began last
	stamp   uint64     // the epoch in which the committing transaction has got its time

	stamps map[entityID]stamps // of the entities that were used while attempts ran
	kept   int                 // the length of stamps when it was last pruned
}

// stamps are the latest epochs of the transactions that have written an entity, and of those that have read both it and their time.
type stamps struct{ written, read uint64 }

// begin must be called when an attempt has got its time.
func (c *conflicts) begin(a *attempt) {
	c.epoch++
	a.epoch, c.stamp, c.running = c.epoch, c.epoch, append(c.running, a)
	if c.stamps == nil {
		c.stamps = map[entityID]stamps{}
	}
}

// end releases the reservations of an attempt.
func (c *conflicts) end(a *attempt) {
	a.ended = true
	c.running = slices.DeleteFunc(c.running, func(other *attempt) bool { return other == a })
}

// forget drops the stamps that no running attempt needs, in amortized constant time.
func (c *conflicts) forget() {
	if len(c.running) == 0 {
		c.stamps, c.kept = nil, 0
	} else if len(c.stamps) > 2*c.kept {
		maps.DeleteFunc(c.stamps, func(_ entityID, s stamps) bool { return max(s.written, s.read) < c.running[0].epoch })
		c.kept = len(c.stamps)
	}
}

// wrote must be called for each entity that is written, created or deleted. c may be nil.
func (c *conflicts) wrote(id entityID) {
	if c == nil || len(c.running) == 0 {
		return
	}
	for _, a := range c.running {
		if a.seen[id] {
			a.stale.Store(true)
		}
	}
	s := c.stamps[id]
	c.stamps[id] = stamps{max(s.written, c.stamp), s.read}
}

// read notes the reads of a run that takes effect.
func (c *conflicts) read(w *workspace) {
	if len(c.running) == 0 || !w.meter.Clock {
		return
	}
	for _, x := range w.touched {
		s := c.stamps[x.entityID]
		c.stamps[x.entityID] = stamps{s.written, max(s.read, c.stamp)}
	}
}

// isOutdated reports whether time.Now would run backward between conflicting transactions if the attempt committed.
func (c *conflicts) isOutdated(a *attempt) bool {
	return a.meter.Clock && (a.overtaken || slices.ContainsFunc(a.touched, func(x access) bool {
		s := c.stamps[x.entityID]
		return s.written >= a.epoch || x.writes && s.read >= a.epoch
	}))
}

// isReserved reports whether a run must not take effect, because of the reservations of a job with a lower number.
func (c *conflicts) isReserved(number uint64, w *workspace) bool {
	return slices.ContainsFunc(c.running, func(a *attempt) bool {
		return a.job.number < number && slices.ContainsFunc(w.touched, func(x access) bool { return a.reserves(x, w.meter.Clock) })
	})
}

// reserves reports whether the attempt forbids an access of a younger task. clock is whether that task depends on its time.
func (a *attempt) reserves(x access, clock bool) bool {
	j := a.job
	writes, known := j.footprint[x.entityID]
	if x.writes {
		return writes || j.losses > 0 && (known || a.seen[x.entityID])
	}
	return writes && j.losses > 0 && j.clock && clock
}

// delays reports whether a younger job should wait for the attempt: it would meet a reservation, or has lost before and would again.
func (a *attempt) delays(j *job) bool {
	for id, writes := range j.footprint {
		if a.reserves(access{id, writes}, j.clock) || j.losses > 0 && a.job.footprint[id] {
			return true
		}
	}
	return false
}
