// This file stores the marks of a data folder: HeldFile and finalFile.
//
// On one machine a mark is a file, so that backups lack it. With replication it is a key, so that it goes through the log.

package storage

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/stateful-entities/sfc/backends/storage/internal/database"
)

// markKey returns the key that counts how often a mark was set or cleared.
func markKey(name string) []byte { return metaKey(name) }

func isSet(changes uint64) bool { return changes%2 == 1 }

// marks stores the marks of one data folder.
type marks interface {
	// hasMark reports whether a mark is set.
	hasMark(name string) (bool, error)
	// setMark sets or clears a mark durably.
	setMark(name string, set bool) error
}

// fileMarks stores marks as files in the folder dir.
type fileMarks struct {
	fs  vfs.FS
	dir string
}

func (m fileMarks) hasMark(name string) (bool, error) {
	_, err := os.Stat(filepath.Join(m.dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

func (m fileMarks) setMark(name string, set bool) (err error) {
	path := filepath.Join(m.dir, name)
	if set {
		err = os.WriteFile(path, nil, 0o600)
	} else if err = os.Remove(path); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return errors.Join(err, database.SyncFolder(m.fs, m.dir))
}

// keyMarks stores marks as keys, which an engine commits.
type keyMarks struct{ e *Engine }

func (m keyMarks) hasMark(name string) (bool, error) {
	n, err := getNumber(m.e.db, markKey(name))
	return isSet(n), err
}

func (m keyMarks) setMark(name string, set bool) error {
	e, key := m.e, markKey(name)
	if e.hasFailed() {
		return e.gone()
	}
	n, err := getNumber(e.db, key)
	if err != nil || isSet(n) == set {
		return err
	}
	b := e.db.NewBatch()
	if err = b.Set(key, number(n+1), nil); err == nil {
		err = e.commitBatch(b, pebble.Sync)
	}
	return errors.Join(err, b.Close())
}
