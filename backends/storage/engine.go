// This file opens and closes an engine, and stops it when the disk fails.

// Package storage is the transactional storage engine. It is the executor of the target native, and the mirror of the targets
// statefun and beam (replica.go). Go programs that embed an engine call [Open].
//
// One goroutine, the executor, runs short requests one after another on decoded entities in memory (executor.go, store.go).
// Workers run long ones optimistically on private copies, and the executor validates and commits these between the others
// (parallel.go). Each request is a transaction, and the order of the commits is a serial order.
//
// One database (internal/database) holds the states, the history, the program and the clock (layout.go). The engine's role
// decides whether it writes there directly, or through a replicated log (role.go). The history has an entry
// for each request that ran, with its arguments and its response. Read-only requests have none, and neither have those
// that failed with code Unavailable: they may run again (entry.go).
//
// Syncing the database to disk takes much longer than running a request, so the engine uses group commit: requests
// that arrive during one sync form a group, which is written as one batch and synced once (commit.go). The executor
// does not wait for the sync:
//
//	executor   run group 1 | run group 2         | run group 3         |
//	committer              | sync 1, send replies | sync 2, send replies |
//
// Group 2 may have read what group 1 wrote before that is on disk. This is safe because replies are sent in the order
// of the groups, those of read-only requests too: no client sees an effect that a crash could undo. (DeWitt et al.,
// "Implementation Techniques for Main Memory Database Systems", SIGMOD 1984, describe group commit with such
// pre-committed transactions.)
//
// The batch that contains the effects of a request also contains its entry in the history. A client that repeats the
// request, even after a crash, gets the recorded response. Old entries are deleted (Options.Horizon); a request whose
// entry was deleted is refused if it is repeated. To recognize it, the engine keeps the ids that clients chose, unless
// Options.ForgetIDs is set (forget.go); generated ids contain their time.
// So a request takes effect at most once. Recovery is opening the database: Pebble replays its
// log, and no request runs again.
//
// Queries do not pass through the executor. They read a snapshot of the database and wait until it is on disk. The
// snapshot includes every request whose reply was sent before the query (query.go).
//
// The engine assumes that a disk keeps what it has synced. A failed sync, a full disk or a wrong checksum stops the
// engine until the process is started again: it neither retries, nor truncates files, nor answers from doubtful data.
// A generated program exits. Pending requests may have taken effect or not, so clients repeat them with the same ids.
// A state that is undamaged but cannot be decoded fails only the requests that use it (repair.go).
package storage

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/backends/internal/collect"
	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage/internal/database"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
)

// An Engine runs the requests of one program on one data folder. Its methods may be called concurrently.
type Engine struct {
	execution.Changes

	program    *runner.Program
	codec      *jsonvalue.Codec
	options    Options
	stored     *stored // the program as stored in the database
	db         *database.DB
	role       role
	recorder   *archiver.Recorder // of db
	writer     *archiver.Writer   // takes all batches, and passes them to the role
	overflowed atomic.Bool        // the cache has been full: some entities are only on disk
	metrics    *metrics

	encoders sync.Pool // of *runner.Encoder

	queue     chan *task
	processes chan *task   // calls of processes
	parked    atomic.Int64 // clients' requests that have left the queue, and wait for a worker or an entity
	busy      atomic.Int32 // workers
	lagging   lagging
	scheduler *process.Scheduler
	decoded   decoded
	waiters   tracker.Waiters
	swept     uint64 // no ended process has an earlier position
	firstDue  firstDue
	upcoming  upcoming
	writers   writers
	held      atomic.Bool // no process goes on

	collector *collect.Collector // nil if the engine is passive, or the program has no signals
	revision  atomic.Uint64      // counts the groups that have changed states or processes

	finalizing sync.Mutex  // locked by SetFinal
	final      atomic.Bool // writes are refused (final.go)

	life    context.Context // ends when the engine fails; its cause is the failure
	failed  <-chan struct{} // life.Done()
	closing chan struct{}   // closed by Close
	over    <-chan struct{} // closed when no more replies will be sent: after the last group, or on failure
	end     func()          // closes over; further calls do nothing
	once    sync.Once       // for Close
	working sync.WaitGroup  // the executor and the committer

	subscribed subscribed

	durable durable
	reading sync.RWMutex // read-locked by readers of db other than the executor; locked by Close
	closed  bool
	pins    sync.Map // the set of open pins, with keys of type *pin

	querying chan struct{} // semaphore for queries, which run on at most half of the processors (rounded up)
}

var _ execution.Executor = (*Engine)(nil)

// Folder is the name of the subfolder of a data folder that contains the database. The data folder may also contain other
// files.
const Folder = database.Folder

// Open opens a data folder and creates it if it does not exist. text is the program's IR as JSON. Open returns an
// error if the folder is in use, belongs to another program, is damaged, or contains states that the program cannot
// read.
func Open(dir string, p *runner.Program, text []byte, o Options) (*Engine, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	if err := refuseReplicated(dir); err != nil {
		return nil, inFolder(dir, err)
	}
	o = o.orDefault()
	role := archiver.Mirror
	if !o.Passive {
		role = archiver.Alone
		if err := beginFromArchive(dir, o); err != nil {
			return nil, inFolder(dir, err)
		}
	}
	var e *Engine
	db, err := database.Open(dir, database.Options{FS: o.fs, Log: o.Log, Blocks: o.Blocks}, func(db *database.DB) error {
		recorder, err := o.Archiver.Attach(db, role, marksOf(dir))
		if err != nil {
			return err
		}
		files := fileMarks{o.fs, db.Dir()}
		if recorder.IsOutdated() {
			if err := files.setMark(HeldFile, true); err != nil {
				return err
			}
		}
		e = newEngine(db.Context(), db, recorder, p, o)
		owner := alone{e, files}
		e.role = owner
		if o.Passive {
			e.role = passive{owner}
		}
		if err = e.serve(text); err != nil {
			e.writer.Close()
			recorder.Close()
		}
		return err
	})
	if err != nil {
		return nil, inFolder(dir, err)
	}
	o.reportFailureOf(db)
	return e, nil
}

// inFolder adds the name of a data folder to an error, unless that is nil.
func inFolder(dir string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("data folder %q: %w", dir, err)
}

// newEngine returns an engine that fails when life ends. o must have its defaults. The caller must set its role, and call serve.
func newEngine(life context.Context, db *database.DB, recorder *archiver.Recorder, p *runner.Program, o Options) *Engine {
	replying, end := context.WithCancel(life)
	e := &Engine{
		program: p, codec: jsonvalue.For(p), options: o, db: db, recorder: recorder,
		life: life, failed: life.Done(), closing: make(chan struct{}), over: replying.Done(), end: end,
		queue: make(chan *task, o.Queue), processes: make(chan *task, processTasks),
		querying: make(chan struct{}, (runtime.GOMAXPROCS(0)+1)/2),
	}
	e.writer = recorder.NewWriter(func(b *pebble.Batch, o *pebble.WriteOptions) error { return e.role.commit(b, o) })
	e.encoders.New = func() any { return p.NewEncoder() }
	if !o.Passive {
		e.collector = collect.New(p, signalStore{e}, o.VirtualClock, o.Log)
	}
	e.metrics = newMetrics(e)
	return e
}

// serve starts the goroutines of an engine.
func (e *Engine) serve(text []byte) error {
	x, err := e.start(text)
	if err == nil && !e.options.Passive { // a mirror starts it when it has caught up
		err = e.options.Archiver.Start("")
	}
	if err == nil {
		err = e.metrics.register()
	}
	if err != nil {
		return err
	}
	outside := process.Outside{Program: e.program, Packages: e.options.Outside, Log: e.options.Log, Metrics: e.metrics.processes, StoresAttempts: true, Limits: e.options.Limits}
	if err := e.role.schedule(outside); err != nil {
		e.fail(err)
	}
	groups := make(chan *group)
	e.working.Go(func() { x.run(groups) })
	e.working.Go(func() { e.commit(groups, x.idle) })
	e.collector.Start()
	return nil
}

// startScheduler starts the scheduler. If it is idle, it lets no process go on by itself.
func (e *Engine) startScheduler(store process.Store, outside process.Outside, idle bool) {
	e.scheduler = process.Start(store, e.options.Clock, outside, idle)
	if e.final.Load() {
		e.options.Log.Warn(execution.Final().Message)
		_ = e.scheduler.Pause(context.Background(), true) // it only fails after Close
	}
}

// startActive starts the work that a passive engine leaves to others: it runs processes, and deletes what has expired.
func (e *Engine) startActive(store process.Store, outside process.Outside) {
	e.startScheduler(store, outside, e.Held() || e.options.VirtualClock != nil)
	if e.held.Load() && !e.final.Load() {
		e.options.Log.Warn(process.HeldWarning)
	}
	e.every(sweepEvery, tracked{e}.Sweep)
	if e.options.ForgetIDs > 0 {
		e.every(min(max(e.options.ForgetIDs/milestonesPerPeriod, time.Second), time.Minute), forgetter{e}.run)
	}
}

// every starts a goroutine that calls chore after each pause, until the engine stops.
func (e *Engine) every(pause time.Duration, chore func(context.Context) error) {
	e.working.Go(func() {
		var logged string
		for {
			select {
			case <-time.After(pause):
			case <-e.closing:
				return
			case <-e.over:
				return
			}
			err := chore(e.life)
			if err != nil && err.Error() != logged && !e.isClosing() && !e.hasFailed() {
				logged = err.Error()
				e.options.Log.Warn("expired data cannot be deleted", "error", err)
			}
		}
	})
}

// start records the engine's program, whose IR is text, in the database. It returns an executor that continues after the
// last stored request, or an error if the program cannot read the stored states.
func (e *Engine) start(text []byte) (*executor, error) {
	if err := e.findHeld(); err != nil {
		return nil, err
	}
	stored, err := checkSchema(e.db, e.commitBatch, e.program, text, e.held.Load(), e.options)
	if err != nil {
		return nil, err
	}
	e.stored = stored
	if err := buildIndexes(e.db, e.commitBatch, e.program, e.options.Log); err != nil {
		return nil, err
	}
	x, err := newExecutor(e)
	if err != nil {
		return nil, err
	}
	e.durable.reach(x.last)
	return x, e.role.prepare(x)
}

// Drain lets the running outside calls finish, which [Engine.Close] would interrupt; see [process.Scheduler.Drain].
func (e *Engine) Drain(ctx context.Context) { e.scheduler.Drain(ctx) }

// Close runs the requests in the queue, sends their replies, and closes the database. Later requests are refused.
func (e *Engine) Close() error {
	var err error
	e.once.Do(func() {
		defer e.metrics.unregister()
		e.stop()
		err = e.db.Do(func() error { // a reader may block forever if the disk fails
			e.reading.Lock()
			defer e.reading.Unlock()
			e.closed = true
			e.writer.Close()
			e.recorder.Close()
			return errors.Join(e.closePins(), e.db.Close())
		})
	})
	return err
}

// stop runs the requests in the queue, and sends their replies.
func (e *Engine) stop() {
	e.collector.Close()
	e.scheduler.Close()
	close(e.closing)
	<-e.over
}

// fail stops the engine for good because of err. Only the first call has an effect.
func (e *Engine) fail(err error) { e.role.fail(e.db.Explain(err)) }

func (e *Engine) isClosing() bool {
	select {
	case <-e.closing:
		return true
	default:
		return false
	}
}

func (e *Engine) hasFailed() bool {
	select {
	case <-e.failed:
		return true
	default:
		return false
	}
}

// Remove deletes the database in a data folder. If the data folder is empty afterwards, Remove deletes it too. It
// returns an error if an engine has the folder open. It does nothing if there is no database.
func Remove(dir string) error {
	path := filepath.Join(dir, Folder)
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err := database.Remove(dir); err != nil {
		return fmt.Errorf("data folder %q: %w", dir, err)
	}
	for _, name := range []string{HeldFile, finalFile, RestoredFile, MirrorFile, standby.MarkFile, archiver.SpoolFolder} { // they describe the database
		if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		return err
	}
	return os.Remove(dir)
}
