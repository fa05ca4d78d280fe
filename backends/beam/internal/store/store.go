// This file opens, flushes and closes the database of a shard.

// Package store keeps a local copy of a shard's cells in Pebble.
//
// The copy can always be rebuilt from Kafka. So it has no write-ahead log, and is deleted after any error. A crash loses the
// latest calls of [Store.Write], but never part of one.
package store

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// A Cache is the memory that the stores of a worker share. Pebble takes their memtables out of it.
type Cache struct {
	blocks   *pebble.Cache
	memtable int64 // size of one, in bytes
}

// NewCache returns a cache of the given size in bytes, for at most so many stores.
func NewCache(size int64, stores int) *Cache {
	return &Cache{pebble.NewCache(size), min(max(size/8/int64(stores), 512<<10), 16<<20)}
}

// Size returns the approximate memory in use, in bytes, if so many stores are open.
func (c *Cache) Size(stores int) int64 { return c.blocks.Size() + int64(stores)*c.memtable }

// Close frees the memory once all stores are closed. No store may be opened afterwards.
func (c *Cache) Close() { c.blocks.Unref() }

// A Store has the cells of one shard. Only calls of Get may be concurrent.
type Store struct {
	db     *pebble.DB
	cache  *Cache
	folder *os.File // locked; nil if the store is in memory
	fault  *fault
	recent recent
	oldest map[Queue]int64 // no entry of a queue is older, so scans skip what was deleted before

	unflushed int64           // approximate bytes in the memtable
	flushed   time.Time       // when the last flush began
	flushing  <-chan struct{} // closed when it has ended
}

// Open opens the newest copy of a shard in the folder root that no other store has open. If there is none, or it is unreadable,
// Open creates an empty one. If root is empty, the store is in memory.
func Open(root string, shard int, c *Cache, log *slog.Logger) (*Store, error) {
	if root == "" {
		return open(vfs.NewMem(), nil, c)
	}
	for _, path := range copies(root, shard) {
		if folder := lock(path); folder != nil {
			s, err := open(vfs.Default, folder, c)
			if err == nil {
				return s, nil
			}
			log.Warn("the local copy of a shard is unreadable, and is deleted", "shard", shard, "error", err)
		}
	}
	return Create(root, shard, c)
}

// Create is like [Open], but always creates an empty store, on disk.
func Create(root string, shard int, c *Cache) (*Store, error) {
	folder, err := newFolder(root, shard)
	if err != nil {
		return nil, fmt.Errorf("the folder for cells: %w: make it writable, or name another with --worker-data", err)
	}
	return open(vfs.Default, folder, c)
}

func open(fs vfs.FS, folder *os.File, c *Cache) (*Store, error) {
	s := &Store{cache: c, folder: folder, fault: &fault{happened: make(chan struct{})}, oldest: map[Queue]int64{}, flushed: time.Now()}
	if folder != nil {
		s.fault.path = folder.Name()
	}
	o := &pebble.Options{
		FS: fs, Cache: c.blocks, MemTableSize: uint64(c.memtable), DisableWAL: true, FormatMajorVersion: pebble.FormatVirtualSSTables,
		LBaseMaxBytes: 4 * c.memtable, L0CompactionThreshold: 8, // each flush spans all keys, so a compaction rewrites the whole base level
		// On a full disk, Pebble would stall a write for ever. Store.flush waits in its place.
		MemTableStopWritesThreshold: math.MaxInt32, L0StopWritesThreshold: math.MaxInt32,
		Logger: s.fault, EventListener: &pebble.EventListener{BackgroundError: s.fault.set},
	}
	for i := range o.Levels {
		o.Levels[i].FilterPolicy = bloom.FilterPolicy(10) // most request ids are new
	}
	var err error
	if s.db, err = pebble.Open(s.fault.path, o); err == nil {
		_, err = s.Checkpoint() // checks the version
	}
	if err := s.fault.check(err); err != nil {
		return nil, errors.Join(err, s.Remove())
	}
	return s, nil
}

// flushEvery bounds how much of the changelog a shard must read again after a crash.
const flushEvery = 30 * time.Second

// Maintain must be called regularly. It begins a flush if one is due, and reports errors of background work.
func (s *Store) Maintain() error {
	if s.unflushed > s.cache.memtable*3/4 || s.unflushed > 0 && time.Since(s.flushed) > flushEvery {
		return s.flush()
	}
	return s.fault.check(nil)
}

// flush waits for the previous flush, which bounds the number of memtables, and begins another.
func (s *Store) flush() (err error) {
	if err = s.awaitFlush(); err == nil {
		s.unflushed, s.flushed = 0, time.Now()
		s.flushing, err = s.db.AsyncFlush()
	}
	return s.fault.check(err)
}

func (s *Store) awaitFlush() error {
	if s.flushing != nil {
		select {
		case <-s.flushing:
		case <-s.fault.happened:
		}
	}
	return s.fault.check(nil)
}

// Close flushes and closes the store. If the store has failed, Close deletes it.
func (s *Store) Close() error {
	if s.folder == nil || s.flush() != nil || s.awaitFlush() != nil {
		return s.Remove()
	}
	return errors.Join(s.db.Close(), os.Chtimes(s.folder.Name(), time.Time{}, time.Now()), s.folder.Close())
}

// Remove closes and deletes the store.
func (s *Store) Remove() error {
	if s.db != nil {
		_ = s.db.Close() // its data is not needed
	}
	if s.folder == nil {
		return nil
	}
	return remove(s.folder)
}

// A fault holds the first error of a store. It is also Pebble's logger, so that a fatal error ends the store and not the process.
type fault struct {
	path     string
	once     sync.Once
	err      error
	happened chan struct{} // closed when err is set
}

func (f *fault) set(err error) {
	f.once.Do(func() {
		f.err = fmt.Errorf("the cells in folder %q: %w: if this recurs, check the disk and its free space", f.path, err)
		close(f.happened)
	})
}

// check records err unless it is nil, and returns the first error.
func (f *fault) check(err error) error {
	if err != nil {
		f.set(err)
	}
	select {
	case <-f.happened:
		return f.err
	default:
		return nil
	}
}

func (*fault) Infof(string, ...any)                {}
func (*fault) Errorf(string, ...any)               {}
func (f *fault) Fatalf(format string, args ...any) { f.set(fmt.Errorf(format, args...)) }
