// This file decides where and when a request or the turn of a process runs.
//
// The executor first runs each in a trial (trial.go), which is all that a short one needs. If the trial takes too long, or meets
// a reservation (conflicts.go), the executor discards it and parks the task. A long task then runs on a worker, as an attempt on
// private copies (attempt.go). The executor validates the attempt, and commits it between other requests or parks the task again.
//
// No task starves. Parked tasks are resumed in the order of their age, and only wait for older ones, for a free worker, or for a
// running task with the same id. After its first loss, an attempt can only be invalidated by an older task. One whose time is
// outdated again and again runs in place, where it cannot lose.

package storage

import (
	"cmp"
	"slices"
	"time"

	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A pool is the part of the executor that shares work with workers.
type pool struct {
	conflicts

	trial  trial
	long   []bool        // by Func.ID: whether the last run of the function was long
	free   []*workspace  // of the workers that have been used, and are idle
	inbox  chan event    // from workers; sending never blocks
	large  chan struct{} // semaphore for attempts that exceed their share of the memory
	jobs   uint64        // the number of the youngest job
	parked []*task       // oldest first
	rescan bool          // whether a parked task may be able to run

	turnDraws map[uint64]draws // by process, for a turn whose runs have all been discarded so far
}

// A job is what the executor knows of a task that it has set aside.
type job struct {
	number    uint64            // lower for older jobs
	long      bool              // it needs a worker
	inPlace   bool              // it runs on the executor, however long that takes
	footprint map[entityID]bool // the entities that its runs have touched; true for those that they may have written
	clock     bool              // a run has depended on its time
	losses    int               // discarded attempts
	outdated  int               // those of them whose time was outdated
	draws     draws             // of its discarded runs, if it is a request
	blocker   *attempt          // for which it waits, if that is known
}

// maxOutdated is the number of attempts with an outdated time after which a task runs in place. Reservations prevent a second one,
// unless the task touches other entities each time.
const maxOutdated = 3

func (x *executor) openPool() {
	x.store.conflicts, x.long = &x.conflicts, make([]bool, len(x.e.program.Funcs))
	x.inbox, x.large = make(chan event, 2*x.e.options.Workers), make(chan struct{}, largeAttempts)
	x.turnDraws = map[uint64]draws{}
	x.trial = trial{workspace: newWorkspace(x.e), store: x.store}
	x.trial.meter.Refill = x.trial.refill
}

// events returns the channel of the workers, or nil if none runs, which is cheaper to select on.
func (x *executor) events() chan event {
	if len(x.running) == 0 {
		return nil
	}
	return x.inbox
}

// execute runs a request or a turn that need not wait, or has a worker run it.
func (x *executor) execute(t *task) error {
	now, j := x.now(), t.job
	if t.process == nil {
		resp, runs, err := x.admit(t, now)
		if err != nil {
			return err
		}
		if runs && j != nil { // an earlier run may have changed the frame
			if t.Frame, err = x.e.program.DecodeFrame(t.Func, t.arguments); err != nil {
				resp, runs = t.Refuse(execution.Errorf("InvalidArgument", "arguments of %s: %v", t.Func.Name, err)), false
			}
		}
		if !runs {
			x.complete(t, resp)
			return nil
		}
	}
	switch {
	case x.e.options.Workers == 1 || j != nil && j.inPlace:
		x.runInPlace(t, now)
	case j != nil && j.long:
		x.launch(t, now)
	case x.e.options.ForceWorkers:
		x.jobOf(t).long = true
		x.park(t)
	case !x.try(t, now):
		j = x.jobOf(t)
		j.note(x.trial.workspace)
		j.long = x.trial.stopped
		x.park(t)
	}
	return nil
}

// runInPlace runs a task on the executor's goroutine, to its end. No older attempt may be running.
func (x *executor) runInPlace(t *task, now time.Time) {
	for _, a := range x.running { // the reads of t are not noted
		a.overtaken = true
	}
	if t.process != nil {
		x.turn(t, t.process, now)
		x.complete(t, execution.Response{})
		return
	}
	x.store.changed = []string{}
	resp := x.transactor.Run(x.storeFor(t), &t.Request, now)
	x.store.Abort() // restores states that the transaction changed but did not commit
	x.answer(t, resp, now)
}

// firstTurn runs the first turn of a process that is not stored yet. If it returns false, nothing has happened.
func (x *executor) firstTurn(t *task) bool {
	if x.e.options.Workers == 1 {
		x.turn(t, nil, x.now())
		return true
	}
	return !x.e.options.ForceWorkers && x.tryTurn(t, nil, x.now())
}

// funcOf returns the function that a task runs, or nil if the program lacks it.
func (x *executor) funcOf(t *task) *runner.Func {
	if t.process != nil {
		return x.e.program.Func(t.process.Function)
	}
	return t.Func
}

func (x *executor) jobOf(t *task) *job {
	if t.job == nil {
		x.jobs++
		t.job = &job{number: x.jobs, footprint: map[entityID]bool{}}
	}
	return t.job
}

// note adds what a discarded run has touched to the footprint.
func (j *job) note(w *workspace) {
	for _, a := range w.touched {
		j.footprint[a.entityID] = j.footprint[a.entityID] || a.writes
	}
	j.clock = j.clock || w.meter.Clock
}

// mustWait reports whether a task cannot run now, or would be discarded if it did.
func (x *executor) mustWait(t *task) bool {
	j := t.job
	if j != nil && j.blocker != nil {
		if !j.blocker.ended {
			return true
		}
		j.blocker = nil
	}
	if t.after != nil && !t.after.ran || j != nil && j.long && len(x.running) == x.e.options.Workers {
		return true
	}
	for _, a := range x.running {
		if t.ID != "" && t.ID == a.task.ID { // so an id that is new when an attempt begins is still new when it commits
			return true
		}
		if j != nil && a.job.number < j.number && (j.inPlace || a.delays(j)) {
			j.blocker = a
			return true
		}
	}
	return false
}

// park sets a task aside until it can run. Those who wait for it learn that it lags. A request is refused here if too many wait, and not
// when it arrives, so that the requests for one busy entity cannot keep out all others.
func (x *executor) park(t *task) {
	if n := cap(x.e.queue); t.engine != nil && t.late == nil && int(x.e.parked.Load()) >= n && x.mustWait(t) {
		x.complete(t, t.Refuse(execution.Errorf("Overloaded", "%d requests are waiting for long requests", n)))
		return
	}
	i, _ := slices.BinarySearchFunc(x.parked, x.jobOf(t).number, func(other *task, n uint64) int { return cmp.Compare(other.job.number, n) })
	x.parked = slices.Insert(x.parked, i, t)
	x.rescan = x.rescan || !x.mustWait(t)
	if t.engine != nil {
		x.e.parked.Add(1)
	}
	t.begun.Store(false)
	if t.late == nil {
		t.late = make(chan execution.Response, 1)
		close(t.answer)
	}
}

// unpark takes the parked tasks that can run, oldest first, until the group is full.
func (x *executor) unpark() {
	all := x.parked
	x.parked, x.rescan = all[:0], false // it grows by at most one for each task that is passed
	for _, t := range all {
		switch {
		case x.mustWait(t):
			x.parked = append(x.parked, t)
		case x.rescan || x.full() || x.e.hasFailed(): // a task that was parked again must not be overtaken
			x.parked, x.rescan = append(x.parked, t), true
		default:
			if t.engine != nil {
				x.e.parked.Add(-1)
			}
			x.take(t)
		}
	}
	clear(all[len(x.parked):])
}

// launch starts an attempt on a free worker.
func (x *executor) launch(t *task, now time.Time) {
	var w *workspace
	if n := len(x.free) - 1; n >= 0 {
		w, x.free = x.free[n], x.free[:n]
	} else {
		w = newWorkspace(x.e)
	}
	a := x.newAttempt(w, t, now)
	a.inbox, a.large, a.replies, a.seen = x.inbox, x.large, make(chan reply, 1), map[entityID]bool{}
	x.begin(a)
	x.e.metrics.parallel.Inc()
	go a.work()
}

// serve handles an event of a worker.
func (x *executor) serve(ev event) {
	a := ev.attempt
	switch {
	case ev.finished:
		x.finish(a)
	case a.stale.Load(): // so an attempt only sees states that have existed together
		a.replies <- reply{err: errDiscarded}
	default:
		if !ev.page {
			a.seen[ev.entityID] = true
		}
		b, err := x.store.encoded(ev.entityID)
		a.replies <- reply{b, err}
	}
	x.boundCache()
}

// finish commits an attempt that has ended, or parks its task again.
func (x *executor) finish(a *attempt) {
	t, j := a.task, a.job
	x.end(a)
	x.rescan = len(x.parked) > 0
	lost := a.isDoomed() || x.isReserved(j.number, a.workspace)
	if !lost && x.isOutdated(a) {
		j.outdated++
		lost = true
	}
	if lost {
		x.e.metrics.conflicts.Inc()
		j.note(a.workspace)
		x.keepDraws(t, a.workspace)
		j.losses++
		j.inPlace = a.mustRunInPlace() || j.outdated == maxOutdated
		j.long = !j.inPlace
		x.park(t)
	} else {
		x.commitAttempt(a)
	}
	x.forget()
	if a.isLarge {
		<-x.large
	}
	a.reset()
	x.free = append(x.free, a.workspace)
}

// commitAttempt adds the effects of a valid attempt of a worker to the group.
func (x *executor) commitAttempt(a *attempt) {
	t, now := a.task, a.now
	if fn := x.funcOf(t); fn != nil {
		x.long[fn.ID] = a.took > longRun
	}
	if t.process == nil && x.isFinalFor(t) {
		x.complete(t, t.Refuse(execution.Final()))
		return
	}
	if a.meter.Clock {
		x.stamp = a.epoch
	} else { // nothing can tell the difference, and the history stays in the order of time
		now = x.now()
	}
	x.install(a, now)
	x.stamp = x.epoch
	if t.process == nil {
		x.answer(t, a.response, now)
		return
	}
	x.endTurn(t, t.process, a.after, a.started, now)
	x.complete(t, execution.Response{})
}

// install adds the transactions of an attempt to the store and the history, and writes its log.
func (x *executor) install(a *attempt, now time.Time) {
	x.accept(a.workspace)
	for id, c := range a.copies {
		if c.written && a.trial == nil {
			x.store.prepare(id, c.stored, c.indexed)
		}
	}
	x.store.changed = []string{}
	for _, s := range a.steps {
		if x.store.putAll(s.changes, s.encoded); s.made != nil {
			x.recordStep(*s.made, now)
		}
	}
}

// accept must be called for a run that takes effect.
func (x *executor) accept(w *workspace) {
	x.read(w)
	w.writeLog()
}
