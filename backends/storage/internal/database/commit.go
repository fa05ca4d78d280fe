// This file writes batches, and then the evidence that they were on disk.

package database

import (
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

const (
	idleDelay = 10 * time.Millisecond // without a commit, until a sync marker is written
	noteDelay = time.Second           // after a commit, until guard-logs has the new lengths of the logs
)

// NewBatch returns an empty batch for [DB.Commit].
func (db *DB) NewBatch() *pebble.Batch { return db.store.NewBatch() }

// NewBatchWithSize is like NewBatch, and reserves size bytes.
func (db *DB) NewBatchWithSize(size int) *pebble.Batch { return db.store.NewBatchWithSize(size) }

// Commit applies a batch atomically. Unless o is [pebble.NoSync], it returns when the batch is on disk. After an error, it is unknown
// whether the batch is.
//
// Invariant: every change of the database is a call of Commit, and the calls take effect one after another.
func (db *DB) Commit(b *pebble.Batch, o *pebble.WriteOptions) error {
	db.writing.Lock()
	defer db.writing.Unlock()
	if db.inUse.Err() != nil {
		return ErrClosed
	}
	stopTimer(db.marker)
	db.sequence.Add(uint64(b.Count()))
	if !o.GetSync() {
		return db.store.Apply(b, o)
	}
	if err := db.store.ApplyNoSyncWait(b, pebble.Sync); err != nil {
		return err
	}
	if err := b.SyncWait(); err != nil {
		return err
	}
	if db.marker != nil {
		db.marker.Reset(idleDelay)
	} else if !db.options.Replicated {
		db.marker = db.after(idleDelay, db.writeSyncMarker)
	}
	if db.note == nil {
		db.note = db.after(noteDelay, db.noteLengths)
	}
	return nil
}

// Sequence returns Pebble's next sequence number, which grows by the count of each batch, over the whole life of the data folder.
func (db *DB) Sequence() uint64 { return db.sequence.Load() }

// after calls write after a delay and between commits, unless the database is closed by then. An error stops the database.
func (db *DB) after(delay time.Duration, write func() error) *time.Timer {
	return time.AfterFunc(delay, func() {
		db.writing.Lock()
		defer db.writing.Unlock()
		if db.inUse.Err() != nil {
			return
		}
		if err := write(); err != nil {
			db.Fail(fmt.Errorf("the log cannot be written to disk: %w", db.Explain(err)))
		}
	})
}

func stopTimer(t *time.Timer) {
	if t != nil {
		t.Stop()
	}
}

// writeSyncMarker writes an empty record to the log, and syncs it. This proves that the last commit's record was completely on disk:
// if that record is invalid later, the file was damaged. Without the proof, a crash might also have interrupted its write (wal.go).
func (db *DB) writeSyncMarker() error { return db.store.LogData(nil, pebble.Sync) }

// noteLengths records how much of the logs is on disk (guard.go).
func (db *DB) noteLengths() error {
	db.note = nil
	return db.logs.note()
}
