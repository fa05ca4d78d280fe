// This file writes and loads snapshots.

// Package snapshot stores copies of a data folder in a log, in the format of backups. Several servers may write to the log at once. The caller
// announces snapshots, and deletes old ones.
package snapshot

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"path/filepath"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/internal/data/backup"
)

// Write appends a snapshot of a program's data to log. copyTo must create a consistent copy of the data in a new folder, which is below temp.
func Write(ctx context.Context, log feed.Log, temp, program string, copyTo func(dir string) error) (at feed.Location, err error) {
	half, err := scratch.New(temp, scratch.SnapshotPrefix)
	if err != nil {
		return at, err
	}
	defer func() { _ = half.Remove() }() // the next snapshot removes what is left
	dir := filepath.Join(half.Path, "copy")
	if err := copyTo(dir); err != nil {
		return at, err
	}
	list, err := backup.Of(dir, program, 0, "native")
	if err != nil {
		return at, err
	}
	at.Key = rand.Text()
	w := bufio.NewWriterSize(chunkWriter{ctx, log, &at}, feed.ChunkSize)
	err = errors.Join(list.Write(w, dir), w.Flush())
	return at, err
}

// Load fills dir, which must be missing or empty, from a snapshot. The error wraps kafka.ErrDeleted if the log no longer has the snapshot.
func Load(ctx context.Context, log feed.Log, at feed.Location, dir string) error {
	from := &chunkReader{ctx: ctx, log: log, snapshot: at, next: at.Start}
	err := backup.Restore(from, dir, func(*backup.List) {}, func(string, *backup.List) error { return nil })
	return cmp.Or(from.err, err)
}

// Open returns a reader for the backup that a snapshot consists of.
func Open(ctx context.Context, log feed.Log, at feed.Location) io.Reader {
	return &chunkReader{ctx: ctx, log: log, snapshot: at, next: at.Start}
}
