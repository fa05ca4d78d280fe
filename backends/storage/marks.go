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
)

// markKey returns the key that counts how often a mark was set or cleared.
func markKey(name string) []byte { return metaKey(name) }

func isSet(changes uint64) bool { return changes%2 == 1 }

// hasMark reports whether a mark is set.
func (e *Engine) hasMark(name string) (bool, error) {
	if e.term != nil {
		n, err := getNumber(e.db, markKey(name))
		return isSet(n), err
	}
	_, err := os.Stat(filepath.Join(e.watch.dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// setMark sets or clears a mark durably.
func (e *Engine) setMark(name string, set bool) (err error) {
	if e.term != nil {
		return e.setMarkKey(markKey(name), set)
	}
	path := filepath.Join(e.watch.dir, name)
	if set {
		err = os.WriteFile(path, nil, 0o600)
	} else if err = os.Remove(path); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return errors.Join(err, syncFolder(e.options.fs, e.watch.dir))
}

func (e *Engine) setMarkKey(key []byte, set bool) error {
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
