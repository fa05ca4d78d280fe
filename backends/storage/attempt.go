// This file runs a request or turn on private copies of entities.

package storage

import (
	"math"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// An attempt is a [runner.Store] that keeps its writes, for the executor to install. On a worker, it never touches the cache or the
// database: it asks the executor for encoded states and pages, which are immutable.
type attempt struct {
	engine  *Engine
	task    *task
	job     *job
	now     time.Time
	trial   *trial // set if it runs on the executor, and then reads the states in the cache
	inbox   chan<- event
	large   chan<- struct{}
	replies chan reply
	stale   atomic.Bool // an entity in seen has been written

	// These belong to the executor.
	epoch     uint64
	seen      map[entityID]bool
	overtaken bool // by a task that has run in place
	ended     bool

	// These belong to the worker until it has finished.
	*workspace
	processors int
	isLarge    bool // it has a place in large
	copies     map[entityID]*privateCopy
	steps      []step
	took       time.Duration
	counted    time.Time // up to which the metrics have its time

	response execution.Response // of a request
	after    *process.Process   // the rest is the result of a turn
	started  []runner.Start
}

// A privateCopy is an entity as an attempt has left it.
type privateCopy struct {
	root    []byte // nil if the entity does not exist
	pages   map[runner.PageID][]byte
	state   any // decoded from root; nil if a transaction may have changed it
	written bool

	// Of the state in the store.
	stored  []runner.PageSet
	indexed []string
}

// A step is the commit of a transaction, or the end of a request of a process.
type step struct {
	changes []runner.Change
	encoded []*runner.Paged
	made    *process.Made
}

// An event is a worker's message to the executor: it has finished, or waits for a reply with an entity or a page.
type event struct {
	attempt *attempt
	entityID
	page, finished bool
}

type reply struct {
	bytes []byte // nil if there is no such entity
	err   error
}

// yieldSteps is the number of steps after which a worker looks whether it should stop, and lets other goroutines run. Go would only preempt it
// after 10 ms, which each short request would then wait several times if all processors have workers.
const yieldSteps = 128 << 10

// Attempts share the memory that sharedLimits requests may allocate. One that needs more than its share waits until it is one of at most
// largeAttempts. Those wait for nothing but the executor.
const (
	sharedLimits  = 2
	largeAttempts = 2
)

func (x *executor) newAttempt(w *workspace, t *task, now time.Time) *attempt {
	w.drawer = x.drawerOf(t)
	return &attempt{engine: x.e, workspace: w, task: t, job: t.job, now: now, copies: map[entityID]*privateCopy{}}
}

// work runs the attempt on a worker.
func (a *attempt) work() {
	began := time.Now()
	a.counted = began
	a.meter.Steps, a.meter.Bytes, a.meter.Refill = yieldSteps, a.limit/int64(a.engine.options.Workers)*sharedLimits, a.refill
	a.processors = runtime.GOMAXPROCS(0)
	a.engine.busy.Add(1)
	a.run()
	a.engine.busy.Add(-1)
	_, _ = runner.TakeStop() // or it would stay recorded for a goroutine that has ended
	a.countTime()
	a.meter.Refill, a.took = nil, time.Since(began)
	a.inbox <- event{attempt: a, finished: true}
}

func (a *attempt) run() {
	if a.task.process == nil {
		a.response = a.transactor.Run(a, &a.task.Request, a.now)
		return
	}
	a.after, a.started = a.engine.runTurn(a.transactor, a, a.task.process, a.now, func(m process.Made) { a.steps = append(a.steps, step{made: &m}) })
}

func (a *attempt) countTime() {
	now := time.Now()
	a.engine.metrics.working.Add(now.Sub(a.counted).Seconds())
	a.counted = now
}

// isDoomed reports whether the attempt cannot commit any more. A read-only request that is stale has still read one consistent state, at a
// moment between its arrival and its response. That is its place in the serial order, unless it depends on its time.
func (a *attempt) isDoomed() bool {
	readOnly := a.task.process == nil && a.task.Func.ReadOnly && !a.meter.Clock
	return a.stopped || a.stale.Load() && !readOnly
}

// refill is the meter's on a worker.
func (a *attempt) refill() bool {
	m := &a.meter
	if m.Bytes < a.held && !a.isLarge && !a.isDoomed() {
		select {
		case a.large <- struct{}{}:
			a.isLarge, m.Bytes = true, math.MaxInt64/2
		case <-a.engine.failed:
		}
	}
	if m.Steps < 0 {
		a.countTime()
		if m.Steps = yieldSteps; int(a.engine.busy.Load()) >= a.processors { // otherwise it would only wake an idle thread
			runtime.Gosched()
		}
	}
	a.stopped = a.isDoomed() || a.engine.hasFailed()
	return !a.stopped
}

// fetch returns an encoded state or page, or nil if there is none.
func (a *attempt) fetch(id entityID, page bool) ([]byte, error) {
	if a.trial != nil {
		return a.trial.store.encoded(id)
	}
	if !a.refill() {
		return nil, errDiscarded
	}
	a.inbox <- event{attempt: a, entityID: id, page: page}
	r := reply{err: errDiscarded}
	select {
	case r = <-a.replies:
	case <-a.engine.failed:
	}
	a.stopped = r.err != nil // any other error has stopped the engine
	a.hold(overhead + (1+expansion)*len(r.bytes))
	return r.bytes, r.err
}

// Load implements [runner.Store].
func (a *attempt) Load(ty *runner.EntityType, key string) (state any, err error) {
	id := entityID{ty, key}
	c := a.copies[id]
	if c == nil && a.trial != nil {
		return a.trial.Load(ty, key)
	}
	if a.touch(ty, key, false); c == nil {
		c = &privateCopy{}
		if c.root, err = a.fetch(id, false); err != nil {
			return nil, err
		}
		a.copies[id] = c
	}
	if c.root != nil && c.state == nil {
		var sets []runner.PageSet
		c.state, sets, err = decodeState(a.engine.program, ty, key, c.root, privatePages{a, id, c}, false)
		if err == nil && !c.written {
			c.stored, c.indexed = sets, indexKeys(ty, key, c.state)
		}
	}
	return c.state, err
}

// SaveUndo implements [runner.Store]. The encoded state is the backup.
func (a *attempt) SaveUndo(ty *runner.EntityType, key string, _ any) {
	a.touch(ty, key, true)
	if c := a.copies[entityID{ty, key}]; c != nil {
		c.state = nil
	} else {
		a.trial.store.release(entityID{ty, key})
	}
}

// Commit implements [runner.Store].
func (a *attempt) Commit(changes []runner.Change, maxState int) (err error) {
	encoded := make([]*runner.Paged, len(changes))
	for i, c := range changes {
		if a.touch(c.Type, c.Key, true); c.State == nil {
			continue
		}
		if _, err := entityKey(c.Type, c.Key); err != nil {
			return err
		}
		if encoded[i], err = a.enc.Parts(c.Type, c.State, maxState, a.engine.options.PageSize); err != nil {
			return err
		}
	}
	for i, c := range changes {
		a.put(entityID{c.Type, c.Key}, encoded[i])
	}
	a.steps = append(a.steps, step{changes: changes, encoded: encoded})
	if a.stopped {
		return errDiscarded
	}
	return nil
}

// put replaces the copy of an entity. encoded is nil if the entity is deleted.
func (a *attempt) put(id entityID, encoded *runner.Paged) {
	c := a.copies[id]
	if c == nil {
		c = &privateCopy{}
		a.copies[id] = c
	}
	if c.root, c.state, c.written = nil, nil, true; encoded == nil {
		return
	}
	c.root = encoded.Root
	size := len(c.root)
	for _, p := range encoded.Pages {
		if c.pages == nil {
			c.pages = map[runner.PageID][]byte{}
		}
		c.pages[p.PageID], size = p.Bytes, size+len(p.Bytes)
	}
	a.hold(overhead + (1+expansion)*size)
}

// Abort implements [runner.Store].
func (*attempt) Abort() {}

// privatePages reads the pages of an entity for an attempt.
type privatePages struct {
	a    *attempt
	id   entityID
	copy *privateCopy
}

// Page implements [runner.Pages].
func (p privatePages) Page(id runner.PageID) ([]byte, error) {
	if b := p.copy.pages[id]; b != nil {
		return b, nil
	}
	b, err := p.a.fetch(entityID{p.id.ty, pageKey(p.id.key, id)}, true)
	if b == nil && err == nil {
		err = missingPage(id)
	}
	return b, err
}

// encoded returns a committed state or page, or nil if there is none.
func (w *store) encoded(id entityID) ([]byte, error) {
	x, err := w.fetch(id.ty, id.key)
	if x == nil || x.deleted || err != nil {
		return nil, err
	}
	err = w.refresh(x)
	return x.bytes, err
}

// release leaves the decoded state of an entity to the trial that has loaded it.
func (w *store) release(id entityID) {
	x := w.cache.of[id.ty.ID][id.key]
	if err := w.refresh(x); err != nil {
		w.fail(err)
	}
	x.state = nil
}

// prepare does for an entity that a worker has written what [store.Load] would have: it gives the cache the pages and index keys to replace.
func (w *store) prepare(id entityID, pages []runner.PageSet, indexed []string) {
	x, _ := w.fetch(id.ty, id.key) // an error has stopped the engine
	if x == nil || x.deleted {
		return
	}
	if x.pages = pages; x.indexed == nil {
		x.indexed, x.stored = indexed, indexed
	}
}
