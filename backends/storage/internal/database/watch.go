// This file stops the database at the first failed operation on its data folder.

package database

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Pebble retries some failed operations, ignores others until they matter, and panics after others. That is not safe:
// a disk that failed once may have lost earlier writes, and reports that only once. So after the first failure
// nothing more is written to the folder. Goroutines that try to write there block forever, and those that read get
// the failure. Pebble then cannot continue in ways that were never tested.

// watchFS is a file system that stops the database if an operation on the database fails. An operation on other files, such
// as writing a backup, may fail without this effect.
type watchFS struct {
	vfs.FS
	*watch
}

// watch records the first failure of an operation on the database, and which files were opened last.
type watch struct {
	dir    string
	failed atomic.Pointer[error]
	tell   func(error)            // called with the first failure
	log    atomic.Pointer[string] // the log that was opened last
	last   atomic.Pointer[string] // the file that was opened last
}

// within reports whether a file belongs to the database: it is the data folder itself, or in its subfolder for the database.
// Other files in the data folder do not matter, such as those of backups.
func (w *watch) within(name string) bool {
	rest, err := filepath.Rel(w.dir, name)
	return err == nil && (rest == "." || rest == Folder || strings.HasPrefix(rest, Folder+string(filepath.Separator)))
}

// read runs f, an operation that changes no file. If f fails in the watched folder, read stops the database. After an
// earlier failure in that folder, read returns the earlier error and does not run f.
func (w *watch) read(op, name string, f func() error) error {
	if before := w.failed.Load(); before != nil && w.within(name) {
		return *before
	}
	err := patiently(f)
	if err == nil || expected(err) || !w.within(name) {
		return err
	}
	return w.fail(op, name, err)
}

// write runs f, an operation that changes a file. If f fails in the watched folder, write stops the database and never
// returns, unless the error is an expected one, such as a missing file. After an earlier failure, write never returns
// for a file in that folder, and does not run f.
func (w *watch) write(op, name string, f func() error) error {
	if !w.within(name) {
		return f()
	}
	if w.failed.Load() != nil {
		select {}
	}
	err := f()
	if err == nil || expected(err) {
		return err
	}
	_ = w.fail(op, name, err) // it has told the database
	select {}
}

// change does the same as write. But if the process has no file descriptor or memory left, change runs f again. So f
// must take effect as a whole or not at all.
func (w *watch) change(op, name string, f func() error) error {
	return w.write(op, name, func() error { return patiently(f) })
}

// patience limits how long the function [patiently] repeats an operation.
const patience = 30 * time.Second

// patiently runs f. If f fails because there is no file descriptor or memory left, patiently runs it again: such an
// error is temporary, and does not mean that the disk has failed. A failed f must have had no effect, so f must not
// write to a file or sync it.
func patiently(f func() error) error {
	began := time.Now()
	for wait := time.Millisecond; ; wait = min(2*wait, time.Second) {
		err := f()
		if !lacks(err) || time.Since(began) > patience {
			return err
		}
		time.Sleep(wait)
	}
}

// lacks reports whether an error means that the process or the machine has no file descriptor or no memory left.
func lacks(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) || errors.Is(err, syscall.ENOMEM)
}

// fail records a failed operation and stops the database, unless an earlier operation has failed. It returns the first
// failure.
func (w *watch) fail(op, name string, err error) error {
	if !errors.As(err, new(*fs.PathError)) && !errors.As(err, new(*os.LinkError)) {
		err = &fs.PathError{Op: op, Path: name, Err: err}
	}
	err = diskFailure{err}
	if w.failed.CompareAndSwap(nil, &err) {
		w.tell(err)
	}
	return *w.failed.Load()
}

// expected reports whether an error is a normal result, such as a missing file, and not a failure of the disk.
func expected(err error) bool {
	normal := []error{io.EOF, io.ErrUnexpectedEOF, fs.ErrNotExist, fs.ErrExist, fs.ErrClosed, errors.ErrUnsupported, vfs.ErrUnsupported}
	return slices.ContainsFunc(normal, func(e error) bool { return errors.Is(err, e) })
}

// diskFailure is an error of the disk. Its message says what to do.
type diskFailure struct{ error }

func (f diskFailure) Error() string {
	out := "check the disk, then start again"
	switch {
	case errors.Is(f.error, syscall.ENOSPC), errors.Is(f.error, syscall.EDQUOT):
		out = "make room on the disk, then start again"
	case errors.Is(f.error, fs.ErrPermission), errors.Is(f.error, syscall.EROFS):
		out = "let this user write there, then start again"
	case errors.Is(f.error, syscall.ENOMEM):
		out = "give the process more memory, then start again"
	case lacks(f.error):
		out = "allow more open files (ulimit -n), then start again"
	}
	return f.error.Error() + ": " + out + "; what was acknowledged is not lost"
}

func (f diskFailure) Unwrap() error { return f.error }

// open runs f, which opens a file. do is the method of the watch with which open runs f: read or change. Operations on
// the returned file are watched too.
func (w watchFS) open(do func(string, string, func() error) error, op, name string, f func() (vfs.File, error)) (vfs.File, error) {
	var file vfs.File
	err := do(op, name, func() (err error) { file, err = f(); return err })
	if err != nil || !w.within(name) {
		return file, err
	}
	w.last.Store(&name)
	if strings.HasSuffix(name, ".log") {
		w.log.Store(&name)
	}
	return &watched{File: file, watch: w.watch, name: name}, nil
}

// The following methods of vfs.FS access the disk. Each does what vfs.FS documents.

// Create creates a file.
func (w watchFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return w.open(w.change, "create", name, func() (vfs.File, error) { return w.FS.Create(name, c) })
}

// Link creates a second name for a file.
func (w watchFS) Link(from, to string) error {
	return w.change("link", to, func() error { return w.FS.Link(from, to) })
}

// Open opens a file for reading.
func (w watchFS) Open(name string, o ...vfs.OpenOption) (vfs.File, error) {
	return w.open(w.read, "open", name, func() (vfs.File, error) { return w.FS.Open(name, o...) })
}

// OpenReadWrite opens a file for reading and writing.
func (w watchFS) OpenReadWrite(name string, c vfs.DiskWriteCategory, o ...vfs.OpenOption) (vfs.File, error) {
	return w.open(w.change, "open", name, func() (vfs.File, error) { return w.FS.OpenReadWrite(name, c, o...) })
}

// OpenDir opens a folder to sync it.
func (w watchFS) OpenDir(name string) (vfs.File, error) {
	return w.open(w.change, "open", name, func() (vfs.File, error) { return w.FS.OpenDir(name) })
}

// Remove removes a file.
func (w watchFS) Remove(name string) error {
	return w.change("remove", name, func() error { return w.FS.Remove(name) })
}

// RemoveAll removes a folder.
func (w watchFS) RemoveAll(name string) error {
	return w.change("remove", name, func() error { return w.FS.RemoveAll(name) })
}

// Rename renames a file.
func (w watchFS) Rename(from, to string) error {
	return w.change("rename", to, func() error { return w.FS.Rename(from, to) })
}

// ReuseForWrite renames a file and opens it, so that it can be overwritten. The two steps are separate, so that each
// can be repeated if it fails.
func (w watchFS) ReuseForWrite(from, to string, c vfs.DiskWriteCategory) (vfs.File, error) {
	if err := w.Rename(from, to); err != nil {
		return nil, err
	}
	return w.OpenReadWrite(to, c)
}

// MkdirAll creates a folder and its parents.
func (w watchFS) MkdirAll(name string, mode os.FileMode) error {
	return w.change("mkdir", name, func() error { return w.FS.MkdirAll(name, mode) })
}

// List returns the names of the files in a folder.
func (w watchFS) List(name string) (names []string, err error) {
	err = w.read("list", name, func() (err error) { names, err = w.FS.List(name); return err })
	return names, err
}

// Stat returns information about a file.
func (w watchFS) Stat(name string) (info vfs.FileInfo, err error) {
	err = w.read("stat", name, func() (err error) { info, err = w.FS.Stat(name); return err })
	return info, err
}

// Unwrap returns the underlying file system.
func (w watchFS) Unwrap() vfs.FS { return w.FS }

// A watched is an open file of the watched folder.
type watched struct {
	vfs.File
	*watch
	name string
}

// The following methods of vfs.File access the disk. Close is not watched: what matters has been synced before.

// Read reads up to len(p) bytes.
func (f *watched) Read(p []byte) (n int, err error) {
	err = f.read("read", f.name, func() (err error) { n, err = f.File.Read(p); return err })
	return n, err
}

// ReadAt reads at an offset.
func (f *watched) ReadAt(p []byte, at int64) (n int, err error) {
	err = f.read("read", f.name, func() (err error) { n, err = f.File.ReadAt(p, at); return err })
	return n, err
}

// Write appends p.
func (f *watched) Write(p []byte) (n int, err error) {
	err = f.write("write", f.name, func() (err error) { n, err = f.File.Write(p); return err })
	return n, err
}

// WriteAt writes at an offset.
func (f *watched) WriteAt(p []byte, at int64) (n int, err error) {
	err = f.write("write", f.name, func() (err error) { n, err = f.File.WriteAt(p, at); return err })
	return n, err
}

// Preallocate reserves space.
func (f *watched) Preallocate(at, length int64) error {
	return f.write("preallocate", f.name, func() error { return f.File.Preallocate(at, length) })
}

// Sync syncs the file.
func (f *watched) Sync() error { return f.write("sync", f.name, f.File.Sync) }

// SyncData syncs the contents of the file.
func (f *watched) SyncData() error { return f.write("sync", f.name, f.File.SyncData) }

// SyncTo starts to write the first length bytes of the file to disk. If full is true, it has synced the whole file
// instead.
func (f *watched) SyncTo(length int64) (full bool, err error) {
	err = f.write("sync", f.name, func() (err error) { full, err = f.File.SyncTo(length); return err })
	return full, err
}
