// This file runs a request or turn on the executor for as long as it seems to be short.

package storage

import (
	"math"
	"time"

	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A trial looks at the clock each time that it has used a slice of steps or bytes, so most requests never do.
const (
	sliceSteps = 16 << 10
	sliceBytes = 256 << 10
)

// longRun is the time after the first slice from which a run is worth a worker: many times the cost of handing it over. If the last run of
// the function was long, the trial ends after shortRun.
const (
	longRun  = 200 * time.Microsecond
	shortRun = 20 * time.Microsecond
)

// Typical costs, in nanoseconds.
const (
	stepCost     = 4
	allocateCost = 1.0 / 16 // of a byte
	decodeCost   = 4        // of a byte
)

// A trial is a [runner.Store] that changes the executor's store in place, unless it is stopped or meets a reservation.
type trial struct {
	*workspace
	store    *store
	number   uint64 // of the task's job; the greatest if it has none
	since    time.Time
	patience time.Duration
	reserved bool
}

// beginTrial prepares x.trial for a task.
func (x *executor) beginTrial(t *task) *trial {
	w := &x.trial
	w.reset()
	w.drawer = x.drawerOf(t)
	w.number, w.since, w.patience, w.reserved = math.MaxUint64, time.Time{}, longRun, false
	w.meter.Steps, w.meter.Bytes = sliceSteps, sliceBytes
	if t.job != nil {
		w.number = t.job.number
	}
	if fn := x.funcOf(t); fn != nil && x.long[fn.ID] {
		w.patience = shortRun
	}
	return w
}

// endTrial reports whether the trial of a task can take effect.
func (x *executor) endTrial(t *task) bool {
	if fn := x.funcOf(t); fn != nil {
		x.long[fn.ID] = x.trial.stopped
	}
	return x.trial.mayCommit()
}

// try runs a task in a trial, and completes it. If it returns false, nothing has happened, and x.trial tells why.
func (x *executor) try(t *task, now time.Time) bool {
	if t.process != nil {
		ok := x.tryTurn(t, t.process, now)
		if ok {
			x.complete(t, execution.Response{})
		}
		return ok
	}
	w := x.beginTrial(t)
	x.store.changed = []string{}
	resp := w.transactor.Run(w, &t.Request, now)
	x.store.Abort()
	if !x.endTrial(t) { // nothing runs after Commit, so that has had the same verdict
		x.keepDraws(t, w.workspace)
		return false
	}
	x.accept(w.workspace)
	x.answer(t, resp, now)
	return true
}

// tryTurn is like try for a turn, but does not complete the task. stored is as for [executor.turn]. A turn has several transactions, which the
// store could not undo, so it writes to private copies.
func (x *executor) tryTurn(t *task, stored *process.Process, now time.Time) bool {
	w := x.beginTrial(t)
	a := x.newAttempt(w.workspace, t, now)
	a.trial = w
	if a.run(); !x.endTrial(t) {
		x.keepDraws(t, w.workspace)
		return false
	}
	x.install(a, now)
	x.endTurn(t, stored, a.after, a.started, now)
	return true
}

// refill is the meter's. It includes the work that has been charged and not begun, such as a long library call.
func (w *trial) refill() bool {
	m := &w.meter
	if w.since.IsZero() {
		w.since = time.Now()
	}
	ahead := float64(max(0, -m.Steps))*stepCost + float64(max(0, -m.Bytes))*allocateCost
	w.stopped = w.stopped || ahead > float64(w.patience-time.Since(w.since))
	m.Steps, m.Bytes = sliceSteps, sliceBytes
	return !w.stopped
}

func (w *trial) mayCommit() bool {
	w.reserved = w.reserved || w.store.conflicts.isReserved(w.number, w.workspace)
	return !w.stopped && !w.reserved
}

// Load implements [runner.Store].
func (w *trial) Load(ty *runner.EntityType, key string) (any, error) {
	w.touch(ty, key, false)
	state, err := w.store.Load(ty, key)
	if state != nil && w.store.scalar[ty.ID] == nil { // a worker would have to decode it again
		x := w.store.cache.of[ty.ID][key]
		w.patience += time.Duration(decodeCost * (x.length + x.paged))
	}
	return state, err
}

// SaveUndo implements [runner.Store].
func (w *trial) SaveUndo(ty *runner.EntityType, key string, state any) {
	w.touch(ty, key, true)
	w.store.SaveUndo(ty, key, state)
}

// Commit implements [runner.Store].
func (w *trial) Commit(changes []runner.Change, maxState int) error {
	for _, c := range changes {
		w.touch(c.Type, c.Key, true)
	}
	if !w.mayCommit() {
		return errDiscarded
	}
	return w.store.Commit(changes, maxState)
}

// Abort implements [runner.Store].
func (w *trial) Abort() { w.store.Abort() }
