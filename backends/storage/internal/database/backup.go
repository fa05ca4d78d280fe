// This file copies a database. Pebble's files keep deleted and overwritten values until a compaction happens to drop them, and
// its manifest keeps some keys. So once something is erased, a backup must not contain any of these files, and is written key by key.

package database

import (
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/internal/base/folder"
)

// ErasedKey is the key that a batch sets if backups must lack the values that were deleted or overwritten so far.
const ErasedKey = "merased"

const (
	rewriteSpace = 256 << 20 // free bytes on the disk at which Rewrite gives up; a full disk would stop the original
	rewriteBatch = 8 << 20   // bytes
)

// Backup writes a consistent copy of the database to dir, which must not exist, and is then a data folder. Commits continue meanwhile.
func (db *DB) Backup(dir string) error { return db.Do(func() error { return db.backup(dir) }) }

func (db *DB) backup(dir string) error {
	db.copying.RLock()
	defer db.copying.RUnlock()
	if db.inUse.Err() != nil {
		return ErrClosed
	}
	fs := db.options.FS
	if _, err := fs.Stat(dir); err == nil {
		return fmt.Errorf("backup: %q exists already", dir)
	}
	if err := makeFolder(fs, dir); err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	if erased, err := HasErased(db); err != nil {
		return err
	} else if erased {
		return Rewrite(db, dir, db.options)
	}
	if err := db.store.Checkpoint(fs.PathJoin(dir, Folder)); err != nil {
		return fmt.Errorf("backup to %q: %w", dir, err)
	}
	return nil
}

// HasErased reports whether a database has the [ErasedKey].
func HasErased(db pebble.Reader) (bool, error) {
	_, closer, err := db.Get([]byte(ErasedKey))
	if errors.Is(err, pebble.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return true, closer.Close()
}

// Rewrite creates the data folder dir with the present contents of a database, except for the [ErasedKey].
func Rewrite(from pebble.Reader, dir string, o Options) error {
	o.Blocks = 1 << 20
	err := With(dir, o, func(to *DB) error { return copyKeys(from, to) })
	if err != nil {
		return fmt.Errorf("copying the database to %q: %w", dir, err)
	}
	return nil
}

// copyKeys copies one snapshot of a database to an empty one.
func copyKeys(from pebble.Reader, to *DB) error {
	it, err := from.NewIter(nil)
	if err != nil {
		return err
	}
	b := to.NewBatch()
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		var value []byte
		if value, err = it.ValueAndErr(); err != nil || string(it.Key()) == ErasedKey {
			continue
		}
		if err = b.Set(it.Key(), value, nil); err != nil || b.Len() < rewriteBatch {
			continue
		}
		if free, unknown := folder.Free(to.Dir()); unknown == nil && free < rewriteSpace {
			err = fmt.Errorf("the disk has only %d MiB left: after an erasure, a backup needs room for a copy of the data", free>>20)
		} else {
			err = to.Commit(b, pebble.NoSync)
			b.Reset()
		}
	}
	if err == nil {
		err = to.Commit(b, pebble.Sync)
	}
	return errors.Join(err, it.Close(), b.Close())
}
