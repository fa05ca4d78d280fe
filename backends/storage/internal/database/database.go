// This file opens and closes a database.

// Package database is the key-value store in a data folder. It knows nothing about programs or requests. The executor, a standby and a
// mirror read it like any Pebble database, and write it with [DB.Commit].
//
// It adds to Pebble what acknowledged data needs: it refuses files that are damaged, truncated or missing (guard.go, wal.go), and it stops
// for good at the first failure of the disk (watch.go).
package database

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/stateful-entities/sfc/backends/internal/openfiles"
	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/runner/execution"
)

// Folder is the name of the subfolder of a data folder that contains the database.
const Folder = "db"

// ErrClosed is the error of [DB.Commit] and [DB.Backup] after [DB.Close].
var ErrClosed = errors.New("the database is closed")

// Options configure a database.
type Options struct {
	FS     vfs.FS       // default vfs.Default
	Log    *slog.Logger // default: discard
	Blocks int64        // size of the block cache, in bytes
	// Replicated is whether a replicated log can repeat the last commit. The database then writes no sync markers (commit.go).
	Replicated bool
}

// A DB is an open database. Its methods may be called concurrently, but reads and Flush must have returned before Close.
// If the disk fails, these and Commit may block forever; see [DB.Do].
type DB struct {
	pebble.Reader

	store   *pebble.DB // the same as Reader
	options Options
	watch   *watch
	logs    *logs
	lock    *pebble.Lock
	unlock  func() error // releases lock; further calls do nothing
	errands chan func()  // idle goroutines of Do receive from it

	healthy context.Context // ends with the first failure
	stop    context.CancelCauseFunc
	inUse   context.Context // ends when closing begins
	endUse  context.CancelFunc

	sequence atomic.Uint64

	copying sync.RWMutex // read-locked during a backup
	writing sync.Mutex   // orders the records of the log, and guards the timers
	marker  *time.Timer  // calls writeSyncMarker; nil before the first commit
	note    *time.Timer  // calls noteLengths; nil if nothing was committed since the last call
}

// Open locks the data folder dir, which it creates if necessary, checks its files for damage, opens its database, and calls prepare.
// If any of this fails, Open releases the folder. After [DB.Fail] or a failure of the disk, it may stay locked until the process ends.
func Open(dir string, o Options, prepare func(*DB) error) (*DB, error) {
	if o.FS == nil {
		o.FS = vfs.Default
	}
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	db := &DB{options: o, errands: make(chan func()), unlock: func() error { return nil }}
	db.watch = &watch{dir: filepath.Clean(dir), tell: db.Fail}
	db.healthy, db.stop = context.WithCancelCause(context.Background())
	db.inUse, db.endUse = context.WithCancel(context.Background())
	err := db.Do(func() error {
		if err := db.open(); err != nil {
			return err
		}
		err := prepare(db)
		if err == nil || db.failure() != nil {
			return db.failure()
		}
		return errors.Join(db.Explain(err), db.close(db.store.Close))
	})
	if err != nil {
		db.endUse()
		return nil, errors.Join(cmp.Or(errors.Unwrap(db.failure()), err), db.unlock())
	}
	return db, nil
}

func (db *DB) open() error {
	fs, dir := watchFS{db.options.FS, db.watch}, filepath.Join(db.Dir(), Folder)
	if err := makeFolder(fs, dir); err != nil {
		return err
	}
	lock, err := lockFolder(dir, db.options.FS)
	if err != nil {
		return err
	}
	db.lock, db.unlock = lock, sync.OnceValue(lock.Close)
	for _, prefix := range []string{execution.BackupPrefix, scratch.SnapshotPrefix, scratch.JoinPrefix} {
		scratch.Clean(db.Dir(), prefix) // an interrupted copy may have filled the disk, and no erasure reaches it
	}
	if err := errors.Join(checkGuard(fs, dir), checkLogs(fs, dir)); err != nil {
		return err
	}
	guarded, err := guard(fs, dir)
	if err == nil {
		db.store, err = pebble.Open(dir, db.pebbleOptions(guarded))
	}
	if err != nil {
		return db.unreadable(err)
	}
	db.Reader, db.logs = db.store, guarded.logs
	now := db.store.NewSnapshot()
	db.sequence.Store(uint64(db.store.Metrics().Snapshots.EarliestSeqNum))
	return now.Close()
}

// With opens a database like [Open], calls f, and closes it.
func With(dir string, o Options, f func(*DB) error) error {
	db, err := Open(dir, o, f)
	if err != nil {
		return err
	}
	return db.Close()
}

// Dir returns the path of the data folder.
func (db *DB) Dir() string { return db.watch.dir }

// NewSnapshot returns the present contents. They may include a commit that is not on disk yet.
func (db *DB) NewSnapshot() *pebble.Snapshot { return db.store.NewSnapshot() }

// Flush moves all data from the logs to tables, which have checksums throughout. It must follow the first commit to a new database,
// whose first log has an old format in which damage looks like a torn write.
func (db *DB) Flush() error { return db.store.Flush() }

// Close waits for running commits and backups, flushes the database, and releases the folder. It must be called only once.
// After a failure it returns that, and the folder stays locked until the process ends.
func (db *DB) Close() error {
	return db.Do(func() error {
		return db.close(func() error { return errors.Join(db.Flush(), db.store.Close(), db.unlock()) })
	})
}

// close calls release when no commit, backup or timer uses the store. Each of these checks inUse under its lock, so none begins later.
func (db *DB) close(release func() error) error {
	db.endUse()
	db.copying.Lock()
	defer db.copying.Unlock()
	db.writing.Lock()
	defer db.writing.Unlock()
	stopTimer(db.marker)
	stopTimer(db.note)
	return release()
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
	return SyncFolder(fs, above)
}

const memtableSize = 32 << 20

func (db *DB) pebbleOptions(fs vfs.FS) *pebble.Options {
	o := &pebble.Options{
		FS: fs, Lock: db.lock, Logger: pebbleLog{db},
		FormatMajorVersion: pebble.FormatNewest,                // with older formats damage in the log can look like a torn write
		CacheSize:          db.options.Blocks + 2*memtableSize, // Pebble deducts the current and the recycled memtable
		MemTableSize:       memtableSize,
		MaxOpenFiles:       min(1000, openfiles.Limit()/4), // the gateway uses half of the limit for connections
		EventListener: &pebble.EventListener{
			BackgroundError: func(err error) {
				switch {
				case db.failure() != nil: // Pebble retries some background work without a pause
					time.Sleep(time.Second)
				case db.inUse.Err() == nil:
					db.Fail(db.Explain(err))
				}
			},
			DataCorruption: func(i pebble.DataCorruptionInfo) { db.Fail(damaged(i)) },
		},
	}
	for i := range o.Levels {
		o.Levels[i].FilterPolicy = bloom.FilterPolicy(10) // most looked-up request ids are new
	}
	return o
}
