// This file stores build results by key.

// Package cache keeps build results on disk between runs. Any number of processes may use a cache at the same time, and its folder
// may be removed at any time. Failures are not reported: an entry that cannot be written, read or verified is a miss.
package cache

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// A Key identifies an entry.
type Key [sha256.Size]byte

// NewKey returns the key for a list of inputs. Different lists have different keys.
func NewKey(inputs ...string) Key {
	var text []byte
	for _, in := range inputs {
		text = fmt.Appendf(text, "%d:%s", len(in), in)
	}
	return sha256.Sum256(text)
}

// A Cache is a folder with a file for each entry. The file contains a checksum, followed by the data. A nil Cache stores nothing.
type Cache struct {
	dir   string
	limit int64
}

// New returns the cache in the folder dir, which need not exist. It removes the least recently used entries when they take more than
// limit bytes.
func New(dir string, limit int64) *Cache { return &Cache{dir, limit} }

// Default returns the cache in the user's cache folder, with a limit of 2 GiB. It returns nil if there is no such folder.
func Default() *Cache {
	dir, err := os.UserCacheDir()
	if err != nil {
		return nil
	}
	return New(filepath.Join(dir, "sfc", "build"), 2<<30)
}

func (c *Cache) path(key Key) string { return filepath.Join(c.dir, hex.EncodeToString(key[:])) }

// checksum covers the key too, so that an entry is not valid under another name.
func checksum(key Key, data []byte) []byte {
	h := sha256.New()
	h.Write(key[:])
	h.Write(data)
	return h.Sum(nil)
}

// Get returns the data of an entry, and reports whether it exists and is intact.
func (c *Cache) Get(key Key) (data []byte, found bool) {
	if c == nil {
		return nil, false
	}
	text, err := os.ReadFile(c.path(key))
	if err != nil || len(text) < sha256.Size || !bytes.Equal(text[:sha256.Size], checksum(key, text[sha256.Size:])) {
		return nil, false
	}
	_ = os.Chtimes(c.path(key), time.Time{}, time.Now()) // the modification time is that of the last use
	return text[sha256.Size:], true
}

// Put stores entries, and replaces those with the same keys. Readers see each either as it was or complete.
func (c *Cache) Put(entries map[Key][]byte) {
	if c == nil || len(entries) == 0 || os.MkdirAll(c.dir, 0o700) != nil {
		return
	}
	for key, data := range entries {
		f, err := os.CreateTemp(c.dir, "partial-")
		if err != nil {
			break
		}
		_, errSum := f.Write(checksum(key, data))
		_, errData := f.Write(data)
		if errors.Join(errSum, errData, f.Close()) != nil || os.Rename(f.Name(), c.path(key)) != nil {
			_ = os.Remove(f.Name()) // or else trim removes it
		}
	}
	c.trim()
}

// maxAge is how long an unused entry is kept.
const maxAge = 7 * 24 * time.Hour

// trim removes the files that are older than maxAge, and the oldest ones beyond the limit. Partial files that killed processes have left
// count like entries.
func (c *Cache) trim() {
	entries, _ := os.ReadDir(c.dir) // as many as can be read
	var files []fs.FileInfo
	for _, e := range entries {
		if info, err := e.Info(); err == nil {
			files = append(files, info)
		}
	}
	slices.SortFunc(files, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	var size int64
	for _, f := range files {
		if size += f.Size(); size > c.limit || time.Since(f.ModTime()) > maxAge {
			_ = os.Remove(filepath.Join(c.dir, f.Name())) // another process may have removed it
		}
	}
}
