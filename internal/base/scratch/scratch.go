// This file creates temporary folders, and removes those of processes that no longer run.

// Package scratch creates temporary folders. If a process is killed before it removes its folder, a later process removes
// it.
package scratch

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/stateful-entities/sfc/internal/base/folder"
)

// A Folder is a temporary folder. The process that has created it holds a lock on it until it removes the folder or ends.
type Folder struct {
	Path string
	lock *os.File
}

// Prefixes of temporary copies of the data in a data folder. The next start removes those of a killed server.
const (
	SnapshotPrefix = ".snapshot-" // a snapshot that is being written
	JoinPrefix     = ".join-"     // one that is being loaded
)

// lockName is the name of the locked file in a folder.
const lockName = ".held"

// New creates a temporary folder whose name begins with prefix. The parameter in is the folder that will contain it, or
// empty for the system's folder for temporary files. New also removes abandoned folders with the same prefix from there:
// those that it has created in processes that no longer run.
func New(in, prefix string) (*Folder, error) {
	if in == "" {
		in = os.TempDir()
	}
	sweep(in, prefix, young)
	path, err := os.MkdirTemp(in, prefix)
	if err != nil {
		return nil, err
	}
	lock, err := os.OpenFile(filepath.Join(path, lockName), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(path))
	}
	f := &Folder{path, lock}
	if !folder.Lock(lock) {
		return nil, errors.Join(errors.New("a new folder is held by another process"), f.Remove())
	}
	return f, nil
}

// Remove removes the folder and its contents.
func (f *Folder) Remove() error { return errors.Join(f.lock.Close(), remove(f.Path)) }

// remove removes a folder with its contents. It removes the locked file last: if the process is killed meanwhile, [New]
// still recognizes the rest as an abandoned folder.
func remove(path string) error {
	entries, err := os.ReadDir(path)
	for _, e := range entries {
		if e.Name() != lockName {
			err = errors.Join(err, os.RemoveAll(filepath.Join(path, e.Name())))
		}
	}
	if err != nil {
		return err
	}
	return os.RemoveAll(path)
}

// Clean removes abandoned folders as New does, but also those that were created a moment ago. No other process may be
// calling New with the same arguments.
func Clean(in, prefix string) { sweep(in, prefix, 0) }

// young is the age below which a folder does not count as abandoned, because its process may not have locked it yet.
const young = time.Minute

// sweep removes abandoned folders whose names begin with prefix, if they are older than age. The parameter in is the folder
// that contains them. sweep ignores errors, because its callers do not depend on the result.
func sweep(in, prefix string, age time.Duration) {
	left, err := filepath.Glob(filepath.Join(quote(in), quote(prefix)+"*"))
	if err != nil {
		return
	}
	for _, path := range left {
		if abandoned(path, age) {
			remove(path)
		}
	}
}

// abandoned reports whether New has created a folder in a process that no longer runs, and longer ago than age. The result is
// false for a folder without a lock file, which may belong to another program.
func abandoned(path string, age time.Duration) bool {
	info, err := os.Lstat(path)
	if err != nil || !info.IsDir() || time.Since(info.ModTime()) < age {
		return false
	}
	lock, err := os.OpenFile(filepath.Join(path, lockName), os.O_RDWR, 0)
	if err != nil {
		return false
	}
	defer lock.Close()
	return folder.Locks && folder.Lock(lock)
}

// quote escapes the characters of a path that have a special meaning for filepath.Glob.
func quote(path string) string {
	var b []rune
	for _, r := range path {
		if r == '*' || r == '?' || r == '[' || r == '\\' && filepath.Separator != '\\' {
			b = append(b, '\\')
		}
		b = append(b, r)
	}
	return string(b)
}
