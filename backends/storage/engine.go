// This file opens and closes an engine, and stops it when the disk fails.

// Package storage is the transactional storage engine. It is the executor of the target native, and the mirror of the targets
// statefun and beam (replica.go). Go programs that embed an engine call [Open].
//
// One goroutine, the executor, runs short requests one after another on decoded entities in memory (executor.go, store.go).
// Workers run long ones optimistically on private copies, and the executor validates and commits these between the others
// (parallel.go). Each request is a transaction, and the order of the commits is a serial order.
//
// One Pebble database holds the states, the history, the program and the clock (layout.go). The history has an entry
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
// entry was deleted is refused if it is repeated. To recognize it, the engine keeps all ids that clients chose; generated
// ids contain their time. So a request takes effect at most once. Recovery is opening the database: Pebble replays its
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
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/stateful-entities/sfc/backends/internal/collect"
	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/internal/openfiles"
	"github.com/stateful-entities/sfc/internal/scratch"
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
	db         *pebble.DB
	disk       *Engine  // owns db: the engine itself, or that of a standby (standby.go)
	term       *leading // nil without replication
	lock       *pebble.Lock
	unlock     func() error // releases lock; further calls do nothing
	overflowed atomic.Bool  // the cache has been full: some entities are only on disk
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

	closing chan struct{}  // closed by Close
	failed  chan struct{}  // closed when failure is set
	over    chan struct{}  // closed when no more replies will be sent: after the last group, or on failure
	end     func()         // closes over; further calls do nothing
	once    sync.Once      // for Close
	working sync.WaitGroup // the executor and the committer
	watch   *watch
	logs    *logs

	mu      sync.Mutex
	opened  bool  // Open has succeeded: later failures are reported to Options.Fatal
	failure error // why the engine has stopped

	subscribed subscribed

	durable durable
	reading sync.RWMutex // read-locked by readers of db other than the executor; locked by Close
	closed  bool

	errands  chan func()   // idle goroutines of beside receive from it
	querying chan struct{} // semaphore for queries, which run on at most half of the processors (rounded up)
}

var _ execution.Executor = (*Engine)(nil)

// Folder is the name of the subfolder of a data folder that contains the database. The data folder may also contain other
// files.
const Folder = "db"

// Open opens a data folder and creates it if it does not exist. text is the program's IR as JSON. Open returns an
// error if the folder is in use, belongs to another program, is damaged, or contains states that the program cannot
// read.
func Open(dir string, p *runner.Program, text []byte, o Options) (*Engine, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	e := newEngine(dir, o)
	e.setProgram(p)
	result := make(chan error, 1)
	go func() { result <- e.open(text) }() // may block forever if the disk fails
	var err error
	select {
	case err = <-result:
	case <-e.failed:
		err = errors.Unwrap(e.failure)
		if e.isOpen() { // open succeeded just before the failure
			err = <-result
		} else if e.unlock != nil {
			err = errors.Join(err, e.unlock())
		}
	}
	if err != nil {
		return nil, fmt.Errorf("data folder %q: %w", dir, err)
	}
	return e, nil
}

// newEngine returns an engine without a database. The caller must call openDatabase next.
func newEngine(dir string, o Options) *Engine {
	e := &Engine{options: o.orDefault(), closing: make(chan struct{}), over: make(chan struct{}), failed: make(chan struct{})}
	e.errands = make(chan func())
	e.end = sync.OnceFunc(func() { close(e.over) })
	e.watch = &watch{dir: filepath.Clean(dir), tell: e.fail}
	e.disk = e
	return e
}

// setProgram prepares the engine to run the requests of p.
func (e *Engine) setProgram(p *runner.Program) {
	e.program, e.codec = p, jsonvalue.For(p)
	e.queue, e.processes = make(chan *task, e.options.Queue), make(chan *task, processTasks)
	e.querying = make(chan struct{}, (runtime.GOMAXPROCS(0)+1)/2)
	e.encoders.New = func() any { return p.NewEncoder() }
	if !e.options.Passive {
		e.collector = collect.New(p, signalStore{e}, e.options.VirtualClock, e.options.Log)
	}
	e.metrics = newMetrics(e)
}

// openDatabase locks the folder, checks its files for damage, and opens the database.
func (e *Engine) openDatabase() error {
	fs, dir := watchFS{e.options.fs, e.watch}, filepath.Join(e.watch.dir, Folder)
	if err := makeFolder(fs, dir); err != nil {
		return err
	}
	lock, err := lockFolder(dir, e.options.fs)
	if err != nil {
		return err
	}
	e.lock, e.unlock = lock, sync.OnceValue(lock.Close)
	scratch.Clean(e.watch.dir, execution.BackupPrefix) // an interrupted backup may have filled the disk
	if err := errors.Join(checkGuard(fs, dir), checkLogs(fs, dir)); err != nil {
		return errors.Join(err, e.unlock())
	}
	guarded, err := guard(fs, dir)
	if e.logs = guarded.logs; err == nil {
		e.db, err = pebble.Open(dir, e.databaseOptions(guarded))
	}
	if err != nil {
		return errors.Join(e.unreadable(err), e.unlock())
	}
	return nil
}

func (e *Engine) open(text []byte) error {
	if err := refuseReplicated(e.watch.dir); err != nil {
		return err
	}
	if err := e.openDatabase(); err != nil {
		return err
	}
	err := e.serve(text)
	if err != nil && e.hasFailed() {
		return e.watch.explain(err) // Open has returned already
	}
	if err != nil {
		return errors.Join(e.watch.explain(err), e.db.Close(), e.unlock())
	}
	return nil
}

// serve starts the goroutines of an engine whose database is open.
func (e *Engine) serve(text []byte) error {
	x, err := e.start(text)
	if err == nil {
		err = e.metrics.register()
	}
	if err != nil {
		return err
	}
	outside := process.Outside{Program: e.program, Packages: e.options.Outside, Log: e.options.Log, Metrics: e.metrics.processes, StoresAttempts: true, Limits: e.options.Limits}
	store := process.Store(e)
	if e.term != nil {
		store = e.term
		e.handOver() // nobody else would report a failure
	} else if !e.options.Passive { // the scheduler of a mirror's leader uses the folder
		outside.Folder = e.watch.dir
	}
	e.scheduler = process.Start(store, e.options.Clock, outside, e.Held() || e.options.VirtualClock != nil || e.options.Passive)
	if e.final.Load() {
		e.options.Log.Warn(execution.Final().Message)
		_ = e.scheduler.Pause(context.Background(), true) // it only fails after Close
	} else if e.Held() && !e.options.Passive {
		e.options.Log.Warn(process.HeldWarning)
	}
	if err := e.callOutside(); err != nil {
		e.fail(err)
	}
	groups := make(chan *group)
	e.working.Go(func() { x.run(groups) })
	e.working.Go(func() { e.commit(groups, x.idle) })
	e.collector.Start()
	if !e.options.Passive {
		e.working.Go(e.sweepRegularly)
	}
	e.handOver()
	return nil
}

// makeFolder creates a folder and its missing parents, and syncs each parent so that the new folder survives a crash.
func makeFolder(fs vfs.FS, dir string) error {
	if _, err := fs.Stat(dir); err == nil {
		return nil
	}
	above := filepath.Dir(dir)
	if above != dir {
		if err := makeFolder(fs, above); err != nil {
			return err
		}
	}
	if err := fs.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return syncFolder(fs, above)
}

const memtableSize = 32 << 20

func (e *Engine) databaseOptions(fs vfs.FS) *pebble.Options {
	o := &pebble.Options{
		FS: fs, Lock: e.lock, Logger: (*pebbleLog)(e),
		FormatMajorVersion: pebble.FormatNewest,               // with older formats damage in the log can look like a torn write
		CacheSize:          e.options.Blocks + 2*memtableSize, // Pebble deducts the current and the recycled memtable
		MemTableSize:       memtableSize,
		MaxOpenFiles:       min(1000, openfiles.Limit()/4), // the gateway uses half of the limit for connections
		EventListener: &pebble.EventListener{
			BackgroundError: func(err error) {
				switch {
				case e.hasFailed(): // Pebble retries some background work without a pause
					time.Sleep(time.Second)
				case !e.isClosing():
					e.fail(e.watch.explain(err))
				}
			},
			DataCorruption: func(i pebble.DataCorruptionInfo) { e.fail(damaged(i)) },
		},
	}
	for i := range o.Levels {
		o.Levels[i].FilterPolicy = bloom.FilterPolicy(10) // most looked-up request ids are new
	}
	return o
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
	if e.term == nil {
		if err := e.dropOutbox(); err != nil {
			return nil, err
		}
	}
	if err := buildIndexes(e.db, e.commitBatch, e.program, e.options.Log); err != nil {
		return nil, err
	}
	x, err := newExecutor(e)
	if err != nil {
		return nil, err
	}
	e.durable.reach(x.last)
	return x, nil
}

// Drain lets the running outside calls finish, which [Engine.Close] would interrupt; see [process.Scheduler.Drain].
func (e *Engine) Drain(ctx context.Context) { e.scheduler.Drain(ctx) }

// Close runs the requests in the queue, sends their replies, and closes the database. Later requests are refused.
func (e *Engine) Close() error {
	var err error
	e.once.Do(func() {
		defer e.metrics.unregister()
		e.stop()
		err = e.closeDatabase()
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

func (e *Engine) closeDatabase() error {
	return e.beside(func() error {
		e.reading.Lock()
		defer e.reading.Unlock()
		e.closed = true
		// After a flush all data is in tables, which have checksums throughout, and none is in a log.
		return errors.Join(e.db.Flush(), e.db.Close(), e.unlock())
	})
}

// beside runs f on another goroutine, waits for it, and returns its error. If the engine fails first, beside returns the
// engine's error instead. f may then block forever, so the database stays open and locked until the process ends.
func (e *Engine) beside(f func() error) error {
	result := make(chan error, 1)
	errand := func() {
		if e.hasFailed() {
			result <- e.failure
		} else {
			result <- f()
		}
	}
	select {
	case e.errands <- errand:
	default:
		go e.runErrands(errand)
	}
	select {
	case err := <-result:
		return err
	case <-e.disk.failed: // after the end of a term, f still returns
		return e.disk.failure
	}
}

// runErrands calls errand, and for a second those that follow. The stack of a new goroutine would have to grow for each read of the database.
func (e *Engine) runErrands(errand func()) {
	for end := time.After(time.Second); ; {
		errand()
		select {
		case errand = <-e.errands:
		case <-end:
			return
		case <-e.closing:
			return
		}
	}
}

// fail stops the engine for good because of err. Only the first call has an effect. If Open has already succeeded, fail
// logs the error and calls Options.Fatal. Otherwise Open returns the error.
func (e *Engine) fail(err error) {
	e.mu.Lock()
	first, opened := e.failure == nil, e.opened
	if first {
		e.failure = fmt.Errorf("the engine has stopped: %w", err)
		if e.term != nil && e.term.Context.Err() != nil { // the server continues as a standby
			e.failure, opened = context.Cause(e.term.Context), false
		}
		e.watch.failed.CompareAndSwap(nil, &e.failure)
		close(e.failed)
		e.end()
	}
	e.mu.Unlock()
	if first && opened {
		e.options.Log.Error(e.failure.Error())
		e.options.Fatal(e.failure)
	}
}

// handOver records that Open has succeeded, unless the engine has failed already. From then on, fail reports errors to
// Options.Fatal.
func (e *Engine) handOver() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.opened = e.failure == nil
}

func (e *Engine) isOpen() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.opened
}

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

// damaged returns the error for a corrupt file.
func damaged(i pebble.DataCorruptionInfo) error {
	return fmt.Errorf("file %q is damaged (%v): restore the data folder from a backup", i.Path, i.Details)
}

// explain returns err, or a better error if err reports a damaged file. The better error names the file, if it is
// known, and says what to do.
func (w *watch) explain(err error) error {
	info, log := pebble.ExtractDataCorruptionInfo(err), w.log.Load()
	switch {
	case info != nil:
		return damaged(*info)
	case !pebble.IsCorruptionError(err):
		return err
	case log != nil && strings.Contains(err.Error(), "WAL"): // the log that was opened last
		return fmt.Errorf("file %q is damaged: %w: restore the data folder from a backup", *log, err)
	}
	return fmt.Errorf("it is damaged: %w: restore the data folder from a backup", err)
}

// unreadable returns the error to report if the database cannot be opened because of err. It names the damaged file or,
// if that is not known, the file that was read last.
func (e *Engine) unreadable(err error) error {
	why := e.watch.explain(err)
	last := e.watch.last.Load()
	if e.hasFailed() || why != err || last == nil {
		return why
	}
	return fmt.Errorf("a file is damaged or missing: %w (%q was read last): restore the data folder from a backup", err, *last)
}

// pebbleLog is the logger that the database writes to.
type pebbleLog Engine

// Infof discards informational messages.
func (*pebbleLog) Infof(string, ...any) {}

// Errorf logs a message as a warning.
func (l *pebbleLog) Errorf(format string, args ...any) {
	l.options.Log.Warn("database: " + fmt.Sprintf(format, args...))
}

// Fatalf stops the engine. It never returns, because Pebble's code does not expect to continue after a fatal error.
func (l *pebbleLog) Fatalf(format string, args ...any) {
	(*Engine)(l).fail(fmt.Errorf(format, args...))
	select {}
}
