// This file copies the commits of one database to its spool, whichever server has stamped them.

package archiver

import (
	"context"
	"encoding/binary"
	"errors"
	"math"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"golang.org/x/time/rate"

	"github.com/stateful-entities/sfc/internal/data/archive"
)

// A Database is the key-value store in a data folder.
type Database interface {
	pebble.Reader
	Dir() string
	NewBatch() *pebble.Batch
	NewSnapshot() *pebble.Snapshot
	Commit(*pebble.Batch, *pebble.WriteOptions) error
	// Sequence returns a number that grows by the count of each committed batch, even if another program commits it.
	Sequence() uint64
	// Context ends when the database fails. Its other methods may then block for ever.
	Context() context.Context
}

// A Recorder commits batches to a database. Without an archiver, that is all it does.
type Recorder struct {
	a       *Archiver
	db      Database
	uploads sync.WaitGroup
	shipped atomic.Uint64 // like stamp.Shipped, but possibly newer
	warning rate.Sometimes

	mu    sync.Mutex // held during a commit, so that its other holders see only durable states
	stamp stamp
	seal  uint64
	spool spool
}

// Attach returns the recorder of a database, which must be closed before that.
func (a *Archiver) Attach(db Database) (*Recorder, error) {
	r := &Recorder{a: a, db: db, warning: rate.Sometimes{Interval: time.Minute}}
	r.spool.dir = filepath.Join(db.Dir(), SpoolFolder)
	if a == nil {
		r.spool.size = new(atomic.Int64)
		r.spool.recover(0) // deletes the files, which no erasure would reach
		return r, nil
	}
	if a.folder != "" && isInside(a.folder, db.Dir()) {
		a.Log.Warn("the archive is inside the data folder, so both are lost together: put it on another disk")
	}
	err := errors.Join(load(db, keyStamp, r.stamp.decode), load(db, keySeal, func(b []byte) error {
		_, err := binary.Decode(b, binary.BigEndian, &r.seal)
		return err
	}))
	r.spool.limit, r.spool.size = a.Spool, &a.spooled
	r.spool.recover(r.stamp.Position)
	return r, err
}

// isInside reports whether a path is that of the folder dir, or below it.
func isInside(path, dir string) bool {
	path, _ = filepath.Abs(path) // without a working folder, the result is false
	dir, _ = filepath.Abs(dir)
	below, err := filepath.Rel(dir, path)
	return err == nil && path != "" && filepath.IsLocal(below)
}

// isExact reports whether the database is in the state that its stamp names. The caller must hold r.mu.
func (r *Recorder) isExact() bool { return r.seal == r.db.Sequence() }

// Commit commits b, which consists of the given encoded batches, and of keys that a restore does not need. With an archive it always
// syncs, because a commit that is uploaded must not be lost here.
func (r *Recorder) Commit(b *pebble.Batch, o *pebble.WriteOptions, batches ...[]byte) error {
	if r.a == nil {
		return r.db.Commit(b, o)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	last, exact := r.stamp, r.isExact()
	for _, batch := range batches {
		s, err := stampOf(batch)
		if err != nil {
			return err
		}
		exact = s.Position > 0
		if !exact {
			r.a.unstamped.CompareAndSwap(0, int64(archive.Now()))
			r.warn("the leader does not archive its commits: give the option archive to all servers")
			continue
		}
		r.spool.drop(s.Shipped)
		if s.Point != last.Point {
			r.record(s.Point, batch)
		}
		last = s
	}
	sealed := r.seal
	if exact {
		var err error
		if sealed, err = seal(r.db, b); err != nil {
			return err
		}
		r.a.unstamped.Store(0)
	}
	if err := r.db.Commit(b, pebble.Sync); err != nil {
		return err
	}
	r.stamp, r.seal = last, sealed
	return nil
}

// record appends a commit to the spool. No failure of the spool is one of the commit.
func (r *Recorder) record(p archive.Point, batch []byte) {
	if r.spool.isFull(batch) {
		r.giveUp("it is full: repair the store, or raise the option archive-spool")
	}
	if err := r.spool.append(p, batch); err != nil {
		r.giveUp(err.Error())
	}
}

func (r *Recorder) giveUp(reason string) {
	r.spool.drop(math.MaxUint64)
	r.a.gaps.Add(1)
	r.warn("commits are dropped from the spool, so the archive will continue with a new base", "reason", reason)
}

func (r *Recorder) warn(message string, args ...any) {
	r.warning.Do(func() { r.a.Log.Warn(message, args...) })
}

// Close waits for the last uploads of the writers, which must be closed.
func (r *Recorder) Close() {
	r.uploads.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	if shipped := r.shipped.Load(); shipped > r.stamp.Shipped && r.isExact() {
		if err := restamp(r.db, stamp{r.stamp.Point, shipped}); err == nil { // otherwise the next start uploads these commits again
			r.spool.drop(shipped)
		}
	}
	r.spool.cut()
	r.spool.removing.Wait()
}
