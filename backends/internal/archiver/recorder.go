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

	role Role

	mu        sync.Mutex // held during a commit, so that its other holders see only durable states
	stamp     stamp
	seal      uint64
	spool     spool
	origin    origin // the zero value after the first commit with a new position
	isClaimed bool   // the spool's identityFile has been written
	explained uint64 // the last position that was skipped, or dropped from the spool
}

// Attach returns a recorder for db. Close the recorder before closing db. If role is Alone, Attach
// returns an error for a database that is behind its archive, unless a.Unchecked is set.
func (a *Archiver) Attach(db Database, role Role, marks Marks) (*Recorder, error) {
	r := &Recorder{a: a, db: db, role: role, warning: rate.Sometimes{Interval: time.Minute}}
	r.spool.dir = filepath.Join(db.Dir(), SpoolFolder)
	if a == nil {
		r.spool.size = new(atomic.Int64)
		r.spool.recover(0) // deletes the files, which no erasure would reach
		return r, nil
	}
	a.warnIfInside(db.Dir(), role)
	err := errors.Join(load(db, keyStamp, r.stamp.decode), load(db, keySeal, func(b []byte) error {
		_, err := binary.Decode(b, binary.BigEndian, &r.seal)
		return err
	}))
	if err != nil {
		return nil, err
	}
	r.spool.undoCreation(r.stamp.Position)
	r.origin = r.findOrigin(marks)
	if role == Alone && !a.Unchecked {
		if err := r.check(); err != nil {
			return nil, err
		}
	}
	r.spool.limit, r.spool.size = a.Spool, &a.spooled
	r.spool.recover(r.stamp.Position)
	return r, nil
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
		if s.Point != last.Point {
			r.record(s, batch)
		}
		if s.Position > last.Position+1 {
			r.explained = max(r.explained, s.Position-1)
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
	// The spool keeps uploaded commits until a stored stamp says that they are uploaded. Before that,
	// a restart would need them, to upload them again.
	r.spool.drop(last.Shipped)
	if !r.isClaimed && last.Point != r.stamp.Point {
		claim(r.spool.dir)
		r.origin, r.isClaimed = origin{}, true
	}
	r.stamp, r.seal = last, sealed
	return nil
}

// record appends a commit to the spool. No failure of the spool is one of the commit.
func (r *Recorder) record(s stamp, batch []byte) {
	p := s.Point
	if r.spool.isFull(batch) {
		r.spool.drop(s.Shipped)
	}
	if r.spool.isFull(batch) {
		r.giveUp(p, "it is full: repair the store, or raise the option archive-spool")
	}
	if err := r.spool.append(p, batch); err != nil {
		r.giveUp(p, err.Error())
	}
}

// giveUp discards the whole spool, which has no commit after p, and counts a gap.
func (r *Recorder) giveUp(p archive.Point, reason string) {
	r.spool.drop(math.MaxUint64)
	r.explained = p.Position
	r.a.isGapCounted.Store(true)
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
	r.noteClosed()
	r.spool.cut()
	r.spool.removing.Wait()
}
