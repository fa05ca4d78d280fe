// This file finds, locks and deletes the folders of stores.
//
// A shard can have several, named shard-NUMBER-RANDOM, because a frozen process keeps its lock. Only the holder of a folder's lock
// changes or deletes it.

package store

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/internal/base/folder"
)

const folderPrefix = "shard-"

func prefixOf(shard int) string { return fmt.Sprintf("%s%d-", folderPrefix, shard) }

// list returns the folders in root whose names begin with prefix.
func list(root, prefix string) (found []os.FileInfo) {
	entries, _ := os.ReadDir(root) // newFolder reports a root that is unusable
	for _, e := range entries {
		if e.IsDir() && strings.HasPrefix(e.Name(), prefix) {
			if info, err := e.Info(); err == nil {
				found = append(found, info)
			}
		}
	}
	return found
}

// copies returns the folders of a shard, the most recently changed first.
func copies(root string, shard int) (paths []string) {
	found := list(root, prefixOf(shard))
	slices.SortFunc(found, func(a, b os.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for _, info := range found {
		paths = append(paths, filepath.Join(root, info.Name()))
	}
	return paths
}

// lock locks a folder until the result is closed. It returns nil if the folder is in use or gone.
func lock(path string) *os.File {
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	if folder.Lock(f) {
		if _, err := os.Stat(path); err == nil { // the previous holder may have deleted it
			return f
		}
	}
	_ = f.Close() // nothing was written
	return nil
}

// newFolder creates and locks a folder for a shard.
func newFolder(root string, shard int) (*os.File, error) {
	if err := os.MkdirAll(root, 0o750); err != nil {
		return nil, err
	}
	path, err := os.MkdirTemp(root, prefixOf(shard))
	if err != nil {
		return nil, err
	}
	if f := lock(path); f != nil {
		return f, nil
	}
	return nil, fmt.Errorf("%q cannot be locked", path)
}

// remove deletes a locked folder.
func remove(f *os.File) error { return errors.Join(os.RemoveAll(f.Name()), f.Close()) }

// Sweep deletes the stores in root that are not open, and have not changed since the given time.
func Sweep(root string, since time.Time) (err error) {
	for _, info := range list(root, folderPrefix) {
		if folder.Locks && info.ModTime().Before(since) {
			if f := lock(filepath.Join(root, info.Name())); f != nil {
				err = errors.Join(err, remove(f))
			}
		}
	}
	return err
}
