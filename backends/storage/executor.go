// This file is the executor: it runs requests one after another and collects their effects in groups. It also answers
// repeated requests from the history, and deletes old entries.
//
// The executor runs requests into a group while the committer (commit.go) writes the group before. When the committer
// is done, the executor hands over its group and begins the next one. So groups grow with the load: one client gets a
// sync per request, and a thousand clients share one.

package storage

import (
	"errors"
	"fmt"
	"runtime"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/internal/data/archive"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner/execution"
)

// An executor commits requests in one order, on one goroutine. No other goroutine uses its fields, except idle and inbox.
type executor struct {
	e             *Engine
	store         *store
	idle          chan struct{}     // contains a token while no group is being committed
	last          uint64            // position of the newest entry of the history
	first         uint64            // position of the oldest entry that is kept
	oldest        *Entry            // the entry at first; nil if it has not been read yet
	newestDeleted time.Time         // the latest time of a generated id that was deleted with its entry
	lastTime      time.Time         // the time of the last request
	warned        time.Time         // when noteDropped last logged
	corrected     correction        // the last one that is known
	clock         time.Time         // the latest time that requests may be given before the clock must be stored again
	lastProcess   uint64            // id of the process that was started last
	lastMessage   uint64            // number of the newest message in the outbox
	recent        map[string]*Entry // entries of the current group, by request id
	before        map[string]*Entry // entries of the previous group; nil once they can be read from the database
	emptyMap      map[string]*Entry // an empty map, for reuse
	ids           *idFilter         // of all groups before the current one
	group         *group

	entries        []Entry // allocated in advance
	transactor     *execution.Transactor
	changeMessages standby.ChangeFunc // nil if changes are not published
	resumed        time.Time          // when the executor last stopped waiting

	pool
}

// A group is a set of requests whose effects are written to disk together, in one batch.
type group struct {
	tasks   []*task // whose responses are sent after the commit, including recorded ones
	entries []*Entry
	states  []stateWrite
	indexes indexChange
	deletes [][]byte   // keys of deleted entries
	puts    []keyValue // of replication, in order
	sweeps  bool       // whether it deletes a batch of expired entries
	erases  bool       // whether the group is a part of an erasure
	erased  []*Entry   // replace the entries at their positions

	erasures []archive.Digest // the entities whose erasure it completes

	updated bool         // by Engine.Apply, which sets the next two fields
	writes  []stateWrite // states that bypass the cache
	cursor  []byte

	processes   []processChange
	lastProcess uint64 // id of the process that was started last

	lastMessage uint64 // 0 unless the group adds to the outbox

	commits bool      // whether there is anything to write
	bytes   int       // estimated size of the batch
	results int       // total size of the responses
	clock   time.Time // stored as "clock" (layout.go)
	deleted time.Time // stored as "deleted"
	first   uint64    // position of the oldest entry that is kept
	last    uint64    // position of the newest entry that requests of the group may have seen
}

// A keyValue is a write to the database. A nil value deletes the key.
type keyValue struct{ key, value []byte }

// maxBatch is the size at which a group is full, in bytes: of its batch, or of its responses.
const maxBatch = 8 << 20

// newExecutor returns an executor that continues after the last request in the database.
func newExecutor(e *Engine) (*executor, error) {
	x := &executor{
		e: e, store: newStore(e), idle: make(chan struct{}, 1), recent: map[string]*Entry{},
		transactor: execution.NewTransactor(e.program, e.options.Limits, e.options.Log),
	}
	var clock, deleted uint64
	for _, n := range []struct {
		key []byte
		to  *uint64
	}{{keyLast, &x.last}, {keyFirst, &x.first}, {keyClock, &clock}, {keyDeleted, &deleted}, {keyProcess, &x.lastProcess}, {keyOutbox, &x.lastMessage}} {
		var err error
		if *n.to, err = getNumber(e.db, n.key); err != nil {
			return nil, err
		}
	}
	x.first = max(x.first, 1)
	x.clock = time.Unix(0, int64(clock)).UTC()
	x.lastTime = x.clock
	x.newestDeleted = time.Unix(0, int64(deleted)).UTC()
	x.transactor.Chaos = e.options.Chaos
	x.openPool()
	x.idle <- struct{}{}
	var err error
	x.ids, err = newIDFilter(e.db)
	return x, err
}

// run forms groups and hands them to the committer. It returns when the engine fails, or when it is being closed and the
// queue is empty.
func (x *executor) run(groups chan<- *group) {
	defer close(groups)
	x.resumed = time.Now()
	for x.group = (&group{}); x.await(); x.group = (&group{}) {
		if !x.fill() {
			return
		}
		if err := x.seal(); err != nil {
			x.e.fail(err)
			return
		}
		select {
		case groups <- x.group:
		case <-x.e.failed:
			return
		}
	}
	x.stop(groups)
}

// await runs tasks until the group has one. It returns false if the engine has failed, or if it is being closed and no request is left.
func (x *executor) await() bool {
	for len(x.group.tasks) == 0 && !x.e.hasFailed() {
		if x.rescan {
			x.unpark()
			continue
		}
		closing := x.e.closing
		if len(x.running) > 0 {
			closing = nil
		}
		var t *task
		var ev event
		x.pause()
		select {
		case t = <-x.e.queue:
		case t = <-x.e.processes:
		case ev = <-x.events():
		case <-x.e.failed:
		case <-closing:
			if len(x.e.queue) == 0 {
				return false
			}
		}
		x.handle(t, ev)
	}
	return !x.e.hasFailed()
}

// pause must be called before the executor waits, and handle after that. They measure the time in which it works.
func (x *executor) pause() { x.e.metrics.executing.Add(time.Since(x.resumed).Seconds()) }

// handle takes the task or the event that has ended a wait. Both may be zero.
func (x *executor) handle(t *task, ev event) {
	if x.resumed = time.Now(); t != nil {
		x.take(t)
	} else if ev.attempt != nil {
		x.serve(ev)
	}
}

// fill runs further requests and adds them to the group. It ends the group when the committer has finished the previous
// group, and either the queue is empty or the group is full. It returns false if the engine has failed.
//
// Before fill ends the group, it yields once to other goroutines: clients that have just received a reply may be about to
// send their next request. These requests then need no sync of their own. If no goroutine is ready, yielding takes no time.
func (x *executor) fill() bool {
	for x.drain() {
		var queue, processes chan *task
		var events chan event
		if !x.full() {
			queue, processes, events = x.e.queue, x.e.processes, x.events()
		}
		var t *task
		var ev event
		x.pause()
		select {
		case t = <-queue:
		case t = <-processes:
		case ev = <-events:
		case <-x.idle:
			x.applied()
			runtime.Gosched()
			x.handle(nil, event{})
			return x.drain()
		case <-x.e.failed:
		}
		x.handle(t, ev)
	}
	return false
}

// drain runs the requests in the queue and the calls of processes, until there are none or the group is full. If there are
// many of both, each gets about half of the time. drain returns false if the engine has failed.
func (x *executor) drain() bool {
	for !x.e.hasFailed() {
		if x.full() {
			return true
		}
		if x.rescan {
			x.unpark()
			continue
		}
		select {
		case t := <-x.e.queue:
			x.take(t)
		case t := <-x.e.processes:
			x.take(t)
		case ev := <-x.events():
			x.serve(ev)
		default:
			return true
		}
	}
	return false
}

func (x *executor) full() bool {
	g := x.group
	return len(g.tasks) >= x.e.options.Group || g.bytes+x.store.bytes >= maxBatch || g.results >= maxBatch
}

// take determines the response to a task, and adds the task to the group, unless it sets the task aside (parallel.go). It runs
// the request unless [execution.Request.Admit] refuses that, for example because an earlier request had the same id. If the
// client no longer waits, take does nothing.
func (x *executor) take(t *task) {
	if !t.begin() {
		return // its caller has given up
	}
	if x.mustWait(t) {
		x.park(t)
		return
	}
	var err error
	switch {
	case t.work != nil:
		if err = t.work(x); err == nil {
			x.complete(t, execution.Response{})
		}
	case t.changes != nil:
		for _, c := range t.changes {
			x.changeProcess(c)
		}
		x.complete(t, execution.Response{})
	default:
		err = x.execute(t)
	}
	if err != nil {
		x.e.fail(err)
	}
	x.boundCache()
}

// complete adds a task with its response to the group.
func (x *executor) complete(t *task, resp execution.Response) {
	if t.then != nil {
		t.then(x, resp)
	} else {
		t.response = resp
	}
	t.ran, t.after, t.job = true, nil, nil
	x.group.tasks = append(x.group.tasks, t)
	x.group.results += len(resp.Result)
}

func (x *executor) boundCache() {
	if c := x.store.cache; c.size > c.bound {
		c.shrink()
		x.e.overflowed.Store(true)
	}
}

// admit reports whether a client's request may run at the time now. If not, resp is its response.
func (x *executor) admit(t *task, now time.Time) (resp execution.Response, runs bool, err error) {
	entry, err := x.lookup(t, now)
	if errors.As(err, new(badEntry)) { // the damage concerns only this request
		return t.Refuse(execution.Errorf("Unavailable", "request %q has run: %v", t.ID, err)), false, nil
	}
	if err != nil {
		return resp, false, err
	}
	var before *execution.Earlier
	if entry != nil {
		before = &execution.Earlier{Response: entry.response(), Expired: entry.Position == 0, Same: entry.isFor(t, x.e.program, x.e.stored), Caller: entry.Caller}
	}
	if resp, runs = t.Admit(before, now); runs && x.isFinalFor(t) {
		return t.Refuse(execution.Final()), false, nil
	}
	return resp, runs, nil
}

// isFinalFor reports whether a final backup forbids a client's request.
func (x *executor) isFinalFor(t *task) bool { return x.e.final.Load() && !t.Func.ReadOnly }

// answer completes a client's request that has run at the time now, and whose changes are in the store.
func (x *executor) answer(t *task, resp execution.Response, now time.Time) {
	resp.Changed = x.store.changed
	if resp.Err != nil {
		x.e.metrics.aborts.WithLabelValues(resp.Err.Code).Inc()
	}
	if t.Func.IsRecorded(resp.Err) {
		x.record(t, now, resp)
	}
	x.start(t, resp.Started, now)
	x.complete(t, resp)
}

// lookup returns the entry of an earlier request with the same id as t, or nil if there was no such request. If the
// entry was deleted or is too old to be kept, lookup returns one without a position.
//
// An id that the gateway has just generated needs no lookup, because it contains 128 random bits. But a client may send
// such an id to repeat a request. If the id is not found then, the entry may have been deleted together with the id.
// lookup decides this by comparing the time in the id with that of the newest deleted entry.
func (x *executor) lookup(t *task, now time.Time) (*Entry, error) {
	for _, entries := range [...]map[string]*Entry{x.recent, x.before} {
		if entry := entries[t.ID]; entry != nil {
			return entry, nil
		}
	}
	if !t.Client {
		return nil, nil
	}
	var entry *Entry
	var err error
	if x.ids.mayHave(t.ID) {
		entry, err = find(x.e.db, t.ID, x.first)
	}
	if entry != nil && x.beyond(entry, now) {
		return &Entry{}, nil
	}
	if made, ok := api.MadeAt(t.ID); entry == nil && ok && err == nil && !made.After(x.newestDeleted) {
		return &Entry{}, nil
	}
	return entry, err
}

// find returns the entry of the request with the given id, or nil if there was no such request. Entries with positions
// below first have been deleted: instead of such an entry, find returns one without a position.
func find(r pebble.Reader, id string, first uint64) (*Entry, error) {
	position, err := getNumber(r, requestKey(id))
	if position == 0 || err != nil {
		return nil, err
	}
	if position < first {
		return &Entry{}, nil
	}
	entry, err := readEntry(r, position)
	if err == nil && entry.Function == "" { // it was erased, or a mirror has only seen that the id was used
		return &Entry{}, nil
	}
	return entry, err
}

func readEntry(r pebble.Reader, position uint64) (*Entry, error) {
	b, err := get(r, historyKey(position))
	if err != nil {
		return nil, err
	}
	if b == nil {
		return nil, fmt.Errorf("the history has no position %d", position)
	}
	return decodeEntry(position, b)
}

// record adds a request that ran to the history.
func (x *executor) record(t *task, now time.Time, resp execution.Response) {
	x.last++
	if len(x.entries) == 0 {
		x.entries = make([]Entry, 64)
	}
	entry := &x.entries[0]
	x.entries = x.entries[1:]
	*entry = Entry{
		Position: x.last, ID: t.ID, Client: t.Client, Program: x.e.stored.Number, Time: now, Function: t.Func.Name, Key: t.Key,
		Arguments: t.arguments, Result: resp.Result, Err: resp.Err, Changed: resp.Changed, Caller: t.Caller,
	}
	x.recent[t.ID] = entry
	x.group.entries = append(x.group.entries, entry)
	x.group.bytes += len(t.arguments) + len(resp.Result)
}

// seal ends the current group and determines what its batch will contain. The previous group must already be in the
// database.
func (x *executor) seal() error {
	g := x.group
	g.last = x.last
	x.e.metrics.cached.Set(float64(x.store.cache.size))
	g.lastProcess = x.lastProcess
	if len(g.entries) == 0 && len(g.processes) == 0 && len(g.puts) == 0 && len(x.store.group) == 0 && !g.updated && !g.erases && !g.sweeps && !x.lastTime.After(x.clock) {
		return nil
	}
	g.commits = true
	for _, entry := range g.entries {
		x.ids.add(entry.ID)
	}
	g.bytes += x.store.bytes
	var err error
	if g.updated {
		g.states = g.writes
	} else if g.states, g.indexes, err = x.store.sealed(); err != nil {
		return err
	}
	if x.emptyMap == nil {
		x.emptyMap = map[string]*Entry{}
	}
	x.before, x.recent, x.emptyMap = x.recent, x.emptyMap, nil
	if x.lastTime.After(x.clock) {
		x.clock = x.lastTime.Add(clockLease)
	}
	if err := x.trim(g); err != nil {
		return err
	}
	g.clock, g.deleted = x.clock, x.newestDeleted
	return nil
}

// applied must be called when the previous group is in the database. From then on, the cache may drop the entities of
// that group, and its entries are read from the database.
func (x *executor) applied() {
	x.store.applied()
	if x.before != nil {
		clear(x.before)
		x.before, x.emptyMap = nil, x.before
	}
}

// trim adds deletions of the oldest entries in the history to the group, if these entries are too old to be kept. It
// deletes at most about twice as many entries as the group adds, so that commits do not take too long. It keeps the ids
// that clients chose, and generated ones that lookup could not recognize by their time.
func (x *executor) trim(g *group) error {
	most := 2*len(g.entries) + 8
	if g.sweeps {
		most += sweepBatch
	}
	for range most {
		if x.first+uint64(len(g.entries)) > x.last { // the group's own entries are not in the database yet
			break
		}
		if x.oldest == nil {
			entry, err := readEntry(x.e.db, x.first)
			if err != nil {
				return err
			}
			x.oldest = entry
		}
		if !x.beyond(x.oldest, x.lastTime) {
			break
		}
		if !x.pastHorizon(x.oldest, x.lastTime) {
			x.noteDropped(x.oldest)
		}
		g.deletes = append(g.deletes, historyKey(x.first))
		// The time in an id is that of a machine. It says nothing about the id's age by a virtual clock, so the id must stay.
		if at, made := x.oldest.madeAt(); made && x.e.options.VirtualClock == nil && !at.After(x.lastTime) {
			g.deletes = append(g.deletes, requestKey(x.oldest.ID))
			x.newestDeleted = latest(x.newestDeleted, at)
		}
		x.first++
		x.oldest = nil
	}
	g.first = x.first
	return nil
}

// stop stores the time of the last request as the clock, before the engine is closed. If the engine crashes instead, the
// stored clock may be up to clockLease later than the last request.
func (x *executor) stop(groups chan<- *group) {
	select {
	case <-x.idle:
	case <-x.e.failed:
		return
	}
	select {
	case groups <- &group{commits: true, clock: x.lastTime, deleted: x.newestDeleted, first: x.first, last: x.last}:
	case <-x.e.failed:
	}
}
