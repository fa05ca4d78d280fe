// This file ensures that only one engine at a time uses a data folder.

package database

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/stateful-entities/sfc/internal/base/folder"
)

// ErrInUse is the error for a data folder that is locked.
var ErrInUse = errors.New("it is in use by another process or engine")

// lockFolder locks the folder of a database against other processes and engines.
func lockFolder(path string, on vfs.FS) (*pebble.Lock, error) {
	if folder.Locks && on == vfs.Default {
		on = fileLocks{on}
	}
	lock, err := pebble.LockDirectory(path, on)
	switch {
	case err == nil:
		return lock, nil
	case errors.As(err, new(*fs.PathError)): // the lock file cannot be created
		return nil, fmt.Errorf("it cannot be locked: %w", diskFailure{err})
	}
	return nil, fmt.Errorf("%w: %w", ErrInUse, err)
}

// fileLocks is a file system whose locks belong to open files (flock). Those of Pebble belong to the process (fcntl): they
// end when any file descriptor of the lock file is closed, for example after a backup has read it, and they do not keep the
// same process from opening the folder again by another path.
type fileLocks struct{ vfs.FS }

// Lock locks a file until the returned Closer is closed. It also locks the file's folder, because
// somebody may mistake the lock file for a leftover and delete it. The file must be locked too,
// because earlier releases lock only the file.
func (fileLocks) Lock(name string) (io.Closer, error) {
	dir, err := openLocked(filepath.Dir(name), os.O_RDONLY)
	if err != nil {
		return nil, err
	}
	file, err := openLocked(name, os.O_RDWR|os.O_CREATE)
	if err != nil {
		return nil, errors.Join(err, dir.Close())
	}
	return bothLocks{dir, file}, nil
}

type bothLocks struct{ dir, file *os.File }

func (l bothLocks) Close() error { return errors.Join(l.file.Close(), l.dir.Close()) }

func openLocked(name string, flags int) (*os.File, error) {
	f, err := os.OpenFile(name, flags, 0o644)
	if err != nil {
		return nil, err
	}
	if !folder.Lock(f) {
		return nil, errors.Join(errors.New("the lock is held"), f.Close())
	}
	return f, nil
}

// Remove deletes the database in a data folder, unless it is in use.
func Remove(dir string) error {
	path := filepath.Join(dir, Folder)
	lock, err := lockFolder(path, vfs.Default)
	if err != nil {
		return err
	}
	return errors.Join(os.RemoveAll(path), lock.Close())
}
