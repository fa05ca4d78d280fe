// This file keeps commits on disk until they are uploaded.

package archiver

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/stateful-entities/sfc/internal/base/folder"
	"github.com/stateful-entities/sfc/internal/data/archive"
)

// SpoolFolder is the name of the spool in a data folder.
const SpoolFolder = "archive-spool"

// A spool has the records of the newest commits, in files that are named by their first position.
//
// A record is written before its commit, so a killed process loses none. It is never synced, and counts only if it is intact, has the
// expected timeline and position, and was committed. A power failure or a replaced database thus causes a gap, and nothing worse.
type spool struct {
	dir      string
	limit    int64
	size     *atomic.Int64
	files    []spoolFile
	open     *os.File // the last file, if records may be appended to it
	buffer   []byte
	removing sync.WaitGroup
}

type spoolFile struct {
	first, last uint64
	size        int64
}

func (s *spool) path(first uint64) string {
	return filepath.Join(s.dir, fmt.Sprintf("%020d.v1", first))
}

// firstOf returns the first position in the spool file with the given name. It returns 0 if the
// name is not that of a file of records.
func firstOf(name string) uint64 {
	first, _ := strconv.ParseUint(strings.TrimSuffix(name, ".v1"), 10, 64)
	return first
}

// fileSize returns the size at which a file is complete. Each becomes one object.
func (s *spool) fileSize() int64 { return min(4<<20, s.limit/8) }

// undoCreation deletes a spool that contains only the record of a first commit that never happened,
// because the server was killed between writing the record and committing. The data folder then
// counts as new again. position is that of the database's last commit.
func (s *spool) undoCreation(position uint64) {
	files, _ := os.ReadDir(s.dir)
	if len(files) == 1 && firstOf(files[0].Name()) > position {
		_ = os.RemoveAll(s.dir) // If the spool stays, the data folder only seems older.
	}
}

// recover finds the files of an earlier process, whose last commit has the given position.
func (s *spool) recover(position uint64) {
	s.size.Store(0)
	entries, _ := os.ReadDir(s.dir) // without them, there is a gap
	for _, entry := range slices.Backward(entries) {
		if entry.Name() == identityFile {
			continue
		}
		first := firstOf(entry.Name())
		info, err := entry.Info()
		if err != nil || first == 0 || first > position {
			_ = os.Remove(filepath.Join(s.dir, entry.Name()))
			continue
		}
		s.files = append(s.files, spoolFile{first, position, info.Size()})
		s.size.Add(info.Size())
		position = first - 1
	}
	slices.Reverse(s.files)
}

// isFull reports whether a batch would take the spool past its limit, or past a third of the room that the database leaves on the disk.
// An empty spool takes any batch.
func (s *spool) isFull(batch []byte) bool {
	limit := s.limit
	if s.open == nil { // once for each file
		if free, err := folder.Free(s.dir); err == nil {
			limit = min(limit, free/2)
		}
	}
	return len(s.files) > 0 && s.size.Load()+int64(len(batch)) > limit
}

// append adds a commit. After an error, the caller must drop all files.
func (s *spool) append(p archive.Point, batch []byte) error {
	if n := len(s.files); n > 0 && s.files[n-1].last+1 != p.Position {
		s.cut()
	}
	if s.open == nil {
		if err := os.MkdirAll(s.dir, 0o750); err != nil {
			return err
		}
		file, err := os.OpenFile(s.path(p.Position), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
		if err != nil {
			return err
		}
		s.open, s.files = file, append(s.files, spoolFile{first: p.Position})
	}
	s.buffer = archive.AppendRecord(s.buffer[:0], p, batch)
	n, err := s.open.Write(s.buffer)
	f := &s.files[len(s.files)-1]
	f.last, f.size = p.Position, f.size+int64(n)
	s.size.Add(int64(n))
	if f.size >= s.fileSize() {
		s.cut()
	}
	return err
}

// cut makes the next commit begin a new file.
func (s *spool) cut() {
	if s.open != nil {
		_ = s.open.Close() // its reader finds what is lost
		s.open, s.buffer = nil, nil
	}
}

// find returns the file with the commit at a position. Nothing more is appended to it.
func (s *spool) find(position uint64) (spoolFile, bool) {
	i := slices.IndexFunc(s.files, func(f spoolFile) bool { return f.first <= position && position <= f.last })
	if i < 0 {
		return spoolFile{}, false
	}
	if i == len(s.files)-1 {
		s.cut()
	}
	return s.files[i], true
}

// firstAfter returns the first position of the first file that begins after the given position, or
// math.MaxUint64 if there is no such file.
func (s *spool) firstAfter(position uint64) uint64 {
	for _, f := range s.files {
		if f.first > position {
			return f.first
		}
	}
	return math.MaxUint64
}

// oldest returns about the time of the first commit after a position, or 0 if the spool has none.
func (s *spool) oldest(position uint64) archive.Time {
	for _, f := range s.files {
		if f.last > position {
			data, _ := os.ReadFile(s.path(f.first)) // only a metric needs it
			for p, _, rest := archive.CutRecord(data); p.Position > 0; p, _, rest = archive.CutRecord(rest) {
				if p.Position > position {
					return p.Time
				}
			}
		}
	}
	return 0
}

// drop deletes the files that have no commit after a position. It does not wait for that: positions grow, so no name is used again.
func (s *spool) drop(position uint64) {
	var paths []string
	for ; len(s.files) > 0 && s.files[0].last <= position; s.files = s.files[1:] {
		paths = append(paths, s.path(s.files[0].first))
		s.size.Add(-s.files[0].size)
	}
	if len(s.files) == 0 {
		s.cut()
	}
	if paths != nil {
		s.removing.Go(func() {
			for _, path := range paths {
				_ = os.Remove(path) // the next start finds it again
			}
		})
	}
}

// read returns the records of a file from a position on, and their object. It stops at the first that is not in the lineage.
func (s *spool) read(f spoolFile, first uint64, l archive.Lineage) (o archive.Object, records []byte) {
	data, _ := os.ReadFile(s.path(f.first)) // without it, there is a gap
	start, end := 0, 0
	for position := f.first; position <= f.last; position++ {
		p, _, rest := archive.CutRecord(data[end:])
		if p.Position != position || p.Timeline != l.At(position) {
			break
		}
		end = len(data) - len(rest)
		if position < first {
			start = end
			continue
		}
		o = archive.Object{Timeline: l.ID(), Kind: archive.Commits, First: first, Last: position, From: cmp.Or(o.From, p.Time), To: p.Time, Offset: p.Offset}
	}
	return o, data[start:end]
}
