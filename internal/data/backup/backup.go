// This file writes and reads backups. A backup is a tar stream. Its first entry, backup.json, is a list of all other
// entries with their sizes and checksums.

// Package backup writes a copy of a data folder as a tar stream, and restores a data folder from such a stream.
package backup

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stateful-entities/sfc/internal/base/folder"
	"github.com/stateful-entities/sfc/internal/base/scratch"
)

// format is the name and version of the format of backups.
const format = "sfc-backup/v2"

// listName is the name of the first entry in a backup, which contains the [List] in JSON.
const listName = "backup.json"

// A List describes the contents of a backup.
type List struct {
	Format  string `json:"format"`
	Program string `json:"program"` // id of the program
	Version int    `json:"version"` // version of the program
	Target  string `json:"target"`
	Files   []File `json:"files"`
}

// A File is a file in a data folder.
type File struct {
	Name string `json:"name"` // path relative to the folder, with slashes
	Size int64  `json:"size"` // in bytes
	Sum  string `json:"sum"`  // SHA-256, in hexadecimal
}

// Size returns the total size of all files, in bytes.
func (l *List) Size() int64 {
	var size int64
	for _, f := range l.Files {
		size += f.Size
	}
	return size
}

// IsPortable reports whether the backup contains a data folder of the storage engine, which every built-in target can restore.
func (l *List) IsPortable() bool {
	return slices.Contains([]string{"native", "statefun", "beam"}, l.Target)
}

// Sum returns a checksum that identifies the backup in a file. It only reads the list.
func Sum(name string) (string, error) {
	l, err := ListOf(name)
	if err != nil {
		return "", err
	}
	return l.Sum(), nil
}

// ListOf returns the list of the backup in a file.
func ListOf(name string) (*List, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil && info.IsDir() {
		return nil, errors.New("it is a folder: name the file that `sfc backup` has written")
	}
	return readList(unpack(f))
}

// Sum returns a checksum that identifies the backup.
func (l *List) Sum() string { return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, *l))) }

// unpack returns a reader for the entries of a backup, which may be compressed with gzip.
func unpack(from io.Reader) *tar.Reader {
	r := bufio.NewReader(from)
	if magic, _ := r.Peek(2); string(magic) == "\x1f\x8b" {
		if plain, err := gzip.NewReader(r); err == nil { // otherwise readList fails
			return tar.NewReader(plain)
		}
	}
	// Given the file itself, package tar seeks past the entries that it skips. If the file is a pipe,
	// Seek fails, and the buffered reader is used.
	if file, ok := from.(*os.File); ok {
		if _, err := file.Seek(int64(-r.Buffered()), io.SeekCurrent); err == nil {
			return tar.NewReader(file)
		}
	}
	return tar.NewReader(r)
}

// Of returns a list of the files in the folder dir, with their checksums. The parameter below restricts the list to the
// files in some subfolders. Nobody may write to the files until [List.Write] has returned.
func Of(dir, program string, version int, target string, below ...string) (*List, error) {
	l := &List{Format: format, Program: program, Version: version, Target: target}
	if len(below) == 0 {
		below = []string{"."}
	}
	for _, name := range below {
		err := filepath.WalkDir(filepath.Join(dir, name), func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			f, err := fileOf(dir, path)
			l.Files = append(l.Files, f)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return l, nil
}

// fileOf returns the entry in the list for the file at path, which is in the data folder dir.
func fileOf(dir, path string) (File, error) {
	name, err := filepath.Rel(dir, path)
	if err != nil {
		return File{}, err
	}
	f, err := os.Open(path)
	if err != nil {
		return File{}, err
	}
	defer f.Close()
	sum := sha256.New()
	size, err := io.Copy(sum, f)
	return File{filepath.ToSlash(name), size, hex.EncodeToString(sum.Sum(nil))}, err
}

// Write writes a backup: the list, and the listed files in dir.
func (l *List) Write(to io.Writer, dir string) error {
	t, err := l.begin(to)
	if err != nil {
		return err
	}
	for _, f := range l.Files {
		if err := writeFile(t, dir, f); err != nil {
			return err
		}
	}
	return t.Close()
}

func header(name string, size int64) *tar.Header {
	return &tar.Header{Typeflag: tar.TypeReg, Name: name, Size: size, Mode: 0o600}
}

func writeFile(t *tar.Writer, dir string, f File) error {
	file, err := os.Open(filepath.Join(dir, filepath.FromSlash(f.Name)))
	if err != nil {
		return err
	}
	defer file.Close()
	if err := t.WriteHeader(header(f.Name, f.Size)); err != nil {
		return err
	}
	_, err = io.Copy(t, file)
	return err
}

// maxList is the largest size of the list that Restore accepts, in bytes.
const maxList = 64 << 20

// Restore creates the data folder dir from a backup. If the folder exists, it must be empty. Even if Restore fails or the
// process is killed, no file or folder of the backup appears in dir before the whole backup has been read. When Restore
// returns, all files of the backup are synced to disk.
//
// First Restore reads the list of files and passes it to the function seen. Then it extracts the files to a temporary
// folder, compares their checksums, and passes the folder to the function check, which may add files. If check returns an
// error, Restore fails; otherwise it moves the contents of the temporary folder to dir.
func Restore(from io.Reader, dir string, seen func(*List), check func(folder string, l *List) error) error {
	return RestoreShard(from, AllShards, dir, seen, check)
}

// AllShards stands for the whole of a backup.
const AllShards = -1

// RestoreShard is like [Restore], but restores only one of the backup's shards. dir becomes the
// data folder of that shard.
func RestoreShard(from io.Reader, shard int, dir string, seen func(*List), check func(folder string, l *List) error) error {
	if _, err := isFree(dir); err != nil {
		return err
	}
	t := unpack(from)
	l, err := readList(t)
	if err != nil {
		return err
	}
	seen(l)
	prefix := ""
	if shard != AllShards {
		prefix = ShardName(shard, l.Shards()) + "/"
	}
	return Create(dir, func(folder string) error {
		if err := l.read(t, prefix, folder); err != nil {
			return err
		}
		return check(folder, l)
	})
}

// Create passes a temporary folder to fill and, unless that fails, moves its contents to dir, which must be missing or empty.
func Create(dir string, fill func(folder string) error) error {
	exists, err := isFree(dir)
	if err != nil {
		return err
	}
	dir = filepath.Clean(dir)
	// The temporary folder must be on the same file system as dir, which may be a mount point if it exists. If the process
	// is killed, the next call of New removes the temporary folder.
	parent, prefix := filepath.Dir(dir), "."+filepath.Base(dir)+restoring
	if exists {
		parent, prefix = dir, restoring
	}
	if err := os.MkdirAll(parent, 0o755); err != nil {
		return err
	}
	half, err := scratch.New(parent, prefix)
	if err != nil {
		return err
	}
	whole := filepath.Join(half.Path, "data")
	if err = os.Mkdir(whole, 0o755); err == nil {
		err = fill(whole)
	}
	switch {
	case err != nil:
	case exists:
		err = moveContents(whole, dir)
	default:
		err = errors.Join(os.Rename(whole, dir), syncFolder(parent))
	}
	return errors.Join(err, half.Remove())
}

// restoring is a part of the names of temporary folders.
const restoring = ".restoring-"

// isFree reports whether the folder dir exists. It returns an error if the folder has contents, other than what an earlier
// call of Restore has left.
func isFree(dir string) (exists bool, err error) {
	names, err := folder.Entries(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if slices.ContainsFunc(names, func(name string) bool { return !strings.HasPrefix(name, restoring) }) {
		return true, fmt.Errorf("the folder %q is not empty: a backup is restored to a new one", dir)
	}
	return true, nil
}

func readList(t *tar.Reader) (*List, error) {
	h, err := t.Next()
	if err != nil || h.Name != listName || h.Size > maxList {
		return nil, fmt.Errorf("this is no backup of sfc, or a damaged one: it does not begin with %s", listName)
	}
	l := &List{}
	if err := json.NewDecoder(t).Decode(l); err != nil {
		return nil, damaged("its list cannot be read: %v", err)
	}
	if l.Format != format && l.Format != shardsFormat {
		return nil, fmt.Errorf("the backup has format %q; this sfc knows %q and %q", l.Format, format, shardsFormat)
	}
	if _, err := l.countShards(); err != nil {
		return nil, damaged("%v", err)
	}
	return l, nil
}

// read extracts to dir those files of the backup whose names begin with prefix, and strips the
// prefix from their names. It returns an error unless the files have the order, the sizes and the
// checksums that the list gives.
func (l *List) read(t *tar.Reader, prefix, dir string) error {
	folders := map[string]bool{dir: true}
	for _, f := range l.Files {
		h, err := t.Next()
		if err != nil {
			return damaged("file %q is not where its list says: %v", f.Name, err)
		}
		name, isWanted := strings.CutPrefix(f.Name, prefix)
		if h.Name != f.Name || h.Size != f.Size || h.Typeflag != tar.TypeReg || !filepath.IsLocal(filepath.FromSlash(name)) {
			return damaged("it has %q with %d bytes where its list has %q with %d", h.Name, h.Size, f.Name, f.Size)
		}
		if !isWanted {
			continue
		}
		path := filepath.Join(dir, filepath.FromSlash(name))
		for above := filepath.Dir(path); !folders[above]; above = filepath.Dir(above) {
			folders[above] = true
		}
		sum, err := readFile(t, path)
		if errors.Is(err, io.ErrUnexpectedEOF) {
			return damaged("it ends in file %q", f.Name)
		}
		if err != nil {
			return fmt.Errorf("file %q: %w", f.Name, err)
		}
		if sum != f.Sum {
			return damaged("file %q has not the checksum that its list says", f.Name)
		}
	}
	for folder := range folders {
		if err := syncFolder(folder); err != nil {
			return err
		}
	}
	return nil
}

// damaged returns an error for a backup that has changed since it was written.
func damaged(format string, args ...any) error {
	return fmt.Errorf("the backup is damaged: "+format+": take another copy of it, or another backup", args...)
}

// readFile copies one file of a backup to path, syncs it and returns its checksum.
func readFile(from io.Reader, path string) (sum string, err error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return "", err
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return "", err
	}
	hash := sha256.New()
	_, err = io.Copy(io.MultiWriter(file, hash), from)
	return hex.EncodeToString(hash.Sum(nil)), errors.Join(err, file.Sync(), file.Close())
}

// moveContents moves all files and folders from one folder to another, and syncs the change to disk.
func moveContents(from, to string) error {
	entries, err := os.ReadDir(from)
	for _, e := range slices.Backward(entries) { // the database comes after the marks that describe it
		err = errors.Join(err, os.Rename(filepath.Join(from, e.Name()), filepath.Join(to, e.Name())))
	}
	return errors.Join(err, syncFolder(to))
}

func syncFolder(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
