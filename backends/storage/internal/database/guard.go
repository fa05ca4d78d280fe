// This file records the checksum of the database's list of files, and the lengths of its logs. It checks the list
// when the folder is opened; wal.go checks the logs.

package database

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// Pebble lists its tables in a file MANIFEST-n. Each record there has a checksum, but Pebble takes an invalid record
// for a torn write and ignores the rest: one flipped bit could hide tables, and their data, without an error. So the
// database writes a file guard-MANIFEST-n with the length and checksum of the manifest at its last sync. It does so
// before the sync is reported as done; only then does Pebble delete files that the older list still needs. After a
// crash in between, the manifest may be longer than its guard says, by at most one record.

// The manifest does not name the logs, so Pebble notices neither a missing nor a truncated log. The file guard-logs
// has a line with name and synced length for each log. A line is added once the log is sure to exist and removed
// before the log is; lengths are updated within a second after a write (note). [DB.Close] flushes all logs to tables.

const (
	manifestPrefix = "MANIFEST-"
	logSuffix      = ".log"
	logsGuard      = "guard-logs"
)

// guardName returns the path of the guard file for the manifest at path.
func guardName(fs vfs.FS, path string) string {
	return fs.PathJoin(fs.PathDir(path), "guard-"+fs.PathBase(path))
}

// guardFS is the file system on which Pebble writes the database. It keeps the guard files of manifests and logs up to
// date.
type guardFS struct {
	vfs.FS
	*logs
}

// logs records which logs are in a folder, and the length up to which each was synced.
type logs struct {
	fs  vfs.FS
	dir string

	mu     sync.Mutex
	synced map[string]int64 // by file name
	own    map[string]*log  // the logs that this process has written
}

// guard returns a guardFS for the database in dir. The database may already exist.
func guard(fs vfs.FS, dir string) (guardFS, error) {
	synced, err := guardedLogs(fs, dir)
	return guardFS{fs, &logs{fs: fs, dir: dir, synced: synced, own: map[string]*log{}}}, err
}

// guardedLogs reads the file guard-logs. The result contains the name of each log, and the length that the log must
// have at least.
func guardedLogs(fs vfs.FS, dir string) (map[string]int64, error) {
	synced := map[string]int64{}
	path := fs.PathJoin(dir, logsGuard)
	text, err := readFile(fs, path, 1<<20)
	if errors.Is(err, os.ErrNotExist) { // a new folder
		return synced, nil
	}
	for line := range strings.Lines(string(text)) {
		var name string
		var length int64
		if _, err := fmt.Sscanf(line, "%s %d\n", &name, &length); err != nil {
			return nil, damagedList(path, err)
		}
		synced[name] = length
	}
	return synced, err
}

// isLog reports whether a file is a log of the guarded database. The logs of a backup are in another folder.
func (g guardFS) isLog(name string) bool {
	return strings.HasSuffix(name, logSuffix) && g.PathDir(name) == g.dir
}

// Create creates a file. If the file is a manifest or a log, its guard file is updated from then on.
func (g guardFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := g.FS.Create(name, category)
	switch {
	case err != nil:
		return f, err
	case g.isLog(name):
		return g.begun(f, name)
	case strings.HasPrefix(g.PathBase(name), manifestPrefix):
		return &guarded{File: f, fs: g.FS, name: name}, nil
	}
	return f, nil
}

// ReuseForWrite renames the file of an obsolete log. Pebble then overwrites the file with a new log.
func (g guardFS) ReuseForWrite(old, name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if err := g.done(old); err != nil {
		return nil, err
	}
	f, err := g.FS.ReuseForWrite(old, name, category)
	if err != nil || !g.isLog(name) {
		return f, err
	}
	return g.begun(f, name)
}

// Open opens a file. Of a log that this process has written, Read returns only what has been written so far. A backup must not copy the
// zeros or old records after that: the writer may overtake the copy, which would then have a hole.
func (g guardFS) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	f, err := g.FS.Open(name, options...)
	if err != nil || !g.isLog(name) {
		return f, err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if l := g.own[g.PathBase(name)]; l != nil {
		return shortened{f, io.LimitReader(f, l.written.Load())}, nil
	}
	return f, nil
}

// A shortened is a file of which Read returns only the beginning.
type shortened struct {
	vfs.File
	beginning io.Reader
}

func (f shortened) Read(p []byte) (int, error) { return f.beginning.Read(p) }

// Remove removes a file. For a manifest it also removes the guard file, and for a log the line in guard-logs.
func (g guardFS) Remove(name string) error {
	switch {
	case g.isLog(name):
		if err := g.done(name); err != nil {
			return err
		}
	case strings.HasPrefix(g.PathBase(name), manifestPrefix):
		if err := g.FS.Remove(guardName(g.FS, name)); err != nil {
			if _, missing := g.Stat(guardName(g.FS, name)); missing == nil {
				return err
			}
		}
	}
	return g.FS.Remove(name)
}

// begun adds a log to guard-logs. It first syncs the folder, so that guard-logs never names a log that a crash can
// remove.
func (l *logs) begun(f vfs.File, name string) (*log, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	w := &log{File: f, logs: l, name: l.fs.PathBase(name)}
	if err := SyncFolder(l.fs, l.dir); err != nil {
		return w, err
	}
	l.synced[w.name], l.own[w.name] = 0, w
	return w, l.write()
}

// done removes a log from guard-logs. It must be called before the log is removed.
func (l *logs) done(name string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, known := l.synced[l.fs.PathBase(name)]; !known {
		return nil
	}
	delete(l.synced, l.fs.PathBase(name))
	delete(l.own, l.fs.PathBase(name))
	return l.write()
}

// note writes the current synced lengths to guard-logs.
func (l *logs) note() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.write()
}

func (l *logs) write() error {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(l.synced)) {
		fmt.Fprintln(&text, name, l.synced[name])
	}
	return replaceFile(l.fs, l.fs.PathJoin(l.dir, logsGuard), text.String())
}

// A log is a write-ahead log that one goroutine is writing. It counts all bytes of the log, so that each sync can record
// how much is on disk.
type log struct {
	vfs.File
	logs    *logs
	name    string
	written atomic.Int64
	size    int64 // of the file, at least
}

// Write appends p.
func (f *log) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	f.written.Add(int64(n))
	return n, err
}

// Preallocate does nothing. A sync takes longer if the file system has to convert preallocated extents.
func (*log) Preallocate(_, _ int64) error { return nil }

// Sync syncs the log and records its length.
func (f *log) Sync() error { return f.reached(f.written.Load(), f.File.Sync()) }

// SyncData does the same as Sync.
func (f *log) SyncData() error {
	if err := f.extend(); err != nil {
		return err
	}
	return f.reached(f.written.Load(), f.File.SyncData())
}

// zeros is what extend appends.
var zeros [256 << 10]byte

// extend appends zeros to a log that has reached the end of its file, so that the next syncs need not write the file's length.
// Readers ignore them like the old contents of a recycled log. A short log gets none.
func (f *log) extend() error {
	written := f.written.Load()
	if written < max(f.size, 2*logBlock) {
		return nil
	}
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if f.size = info.Size(); f.size <= written {
		_, err = f.WriteAt(zeros[:], written)
	}
	return err
}

func (f *log) reached(length int64, err error) error {
	if err != nil {
		return err
	}
	f.logs.mu.Lock()
	defer f.logs.mu.Unlock()
	if _, known := f.logs.synced[f.name]; known {
		f.logs.synced[f.name] = length
	}
	return nil
}

// Unwrap returns the underlying file system.
func (g guardFS) Unwrap() vfs.FS { return g.FS }

// A guarded is a manifest that Pebble is writing. It computes the length and the checksum of the whole manifest for the
// guard file.
type guarded struct {
	vfs.File
	fs     vfs.FS
	name   string
	length int64
	sum    uint32
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Write appends p.
func (f *guarded) Write(p []byte) (int, error) {
	sum := crc32.Update(f.sum, castagnoli, p) // before the write, which may change p
	n, err := f.File.Write(p)
	if err == nil {
		f.length, f.sum = f.length+int64(n), sum
	}
	return n, err
}

// Sync syncs the manifest, then writes its guard.
func (f *guarded) Sync() error { return f.guard(f.File.Sync()) }

// SyncData does the same as Sync.
func (f *guarded) SyncData() error { return f.guard(f.File.SyncData()) }

func (f *guarded) guard(err error) error {
	if err != nil {
		return err
	}
	return replaceFile(f.fs, guardName(f.fs, f.name), fmt.Sprintf("%d %08x\n", f.length, f.sum))
}

// replaceFile replaces a file atomically and durably.
func replaceFile(fs vfs.FS, name, text string) error {
	if err := writeSynced(fs, name+".new", text); err != nil {
		return err
	}
	if err := fs.Rename(name+".new", name); err != nil {
		return err
	}
	return SyncFolder(fs, fs.PathDir(name))
}

func writeSynced(fs vfs.FS, name, text string) error {
	f, err := fs.Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = io.WriteString(f, text)
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// SyncFolder makes the names in a folder durable.
func SyncFolder(fs vfs.FS, dir string) error {
	f, err := fs.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// checkGuard returns an error if the manifest in a folder is damaged, or if it is missing although the folder contains
// tables.
func checkGuard(fs vfs.FS, dir string) error {
	desc, err := pebble.Peek(dir, fs)
	if err != nil {
		return err
	}
	if !desc.Exists {
		return checkEmpty(fs, dir)
	}
	path := desc.ManifestFilename
	if filepath.Base(path) == path {
		path = fs.PathJoin(dir, path)
	}
	var length int64
	var sum uint32
	text, err := readFile(fs, guardName(fs, path), 64)
	if err != nil {
		return damagedList(guardName(fs, path), err)
	}
	if _, err := fmt.Sscanf(string(text), "%d %08x\n", &length, &sum); err != nil {
		return damagedList(guardName(fs, path), err)
	}
	list, err := readFile(fs, path, length)
	if err != nil {
		return damagedList(path, err)
	}
	if int64(len(list)) < length || crc32.Checksum(list, castagnoli) != sum {
		return damagedList(path, fmt.Errorf("its first %d bytes do not have the checksum %08x", length, sum))
	}
	return nil
}

func damagedList(path string, why error) error {
	return fmt.Errorf("file %q is damaged or missing: %w: restore the data folder from a backup", path, why)
}

// checkEmpty returns an error if a folder without a manifest contains tables, because then the manifest was lost.
func checkEmpty(fs vfs.FS, dir string) error {
	names, err := fs.List(dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		if strings.HasSuffix(name, ".sst") {
			return damagedList(fs.PathJoin(dir, manifestPrefix+"*"), fmt.Errorf("there is %q, but no list of files", name))
		}
	}
	return nil
}

// readFile returns the first bytes of a file, at most limit.
func readFile(fs vfs.FS, name string, limit int64) ([]byte, error) {
	f, err := fs.Open(name)
	if err != nil {
		return nil, err
	}
	b, err := io.ReadAll(io.LimitReader(f, limit))
	return b, errors.Join(err, f.Close())
}
