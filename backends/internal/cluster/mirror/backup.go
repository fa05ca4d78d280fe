// This file makes backups. One replica of each shard copies its snapshot, all at the same barrier.
// Replicas on other gateways write their copies to the snapshot log, from which the asking gateway
// streams them without storing them.

package mirror

import (
	"context"
	"errors"
	"io"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/snapshot"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/runner/execution"
)

// IsWhole reports whether this gateway has all data in one folder, so that [Mirror.Backup] works.
func (m *Mirror) IsWhole() bool { return m.whole() != nil }

// Backup implements [execution.Backuper].
func (m *Mirror) Backup(dir string) error {
	if err := m.admit(context.Background()); err != nil {
		return err
	}
	s := m.whole()
	if s == nil {
		return execution.Errorf("Unimplemented", "this gateway does not have the whole mirror in one folder: use GET /backup")
	}
	return s.read(context.Background(), func(db *storage.Engine) error { return db.Backup(dir) })
}

// copyTo is where a shard writes its copy.
type copyTo struct {
	dir string // set only for the asker's own shards, because JSON omits the field
}

func (c copyTo) of(shard int) string { return filepath.Join(c.dir, strconv.Itoa(shard)) }

// keepCopies is the minimum time for which the copy for a backup stays in the snapshot log, unless
// the feed meanwhile grows by several times the size of the shard. A copy becomes the shard's new
// snapshot only if the last snapshot is at least keepCopies old. The reason is that each new
// snapshot deletes older copies, which slow clients may still be reading, and a part of the feed,
// which a stopped replica may still need.
const keepCopies = time.Hour

var (
	// All shards of a backup must come from one version of the program, so that this version can
	// restore all of them.
	offerCopyOp = define(handler{name: "offer a copy", versions: oneVersion}, nothing)

	copyOp = define(handler{name: "copy"}, func(ctx context.Context, at site, to copyTo) (feed.Location, error) {
		if to.dir != "" {
			return feed.Location{}, at.pin.Backup(to.of(at.number))
		}
		at.working.Lock()
		defer at.working.Unlock()
		made := time.Unix(at.o.Control.Last().Of(at.number).Snapshot.Made, 0)
		if time.Since(made).Abs() < keepCopies {
			return snapshot.Write(ctx, at.o.Snapshots(at.number), at.dir, at.o.Program.ID, at.pin.Backup)
		}
		return at.publishCopy(ctx, at.snapshot, at.pin.Backup)
	})
)

// StreamBackup calls send with a backup of all shards. dir is a new folder for the copies of this
// gateway's shards.
func (m *Mirror) StreamBackup(ctx context.Context, dir, target string, send func(*backup.Joined)) error {
	if err := m.admit(ctx); err != nil {
		return err
	}
	offers, err := offerCopyOp.ask(ctx, m, audience{}, none{})
	if err != nil {
		return err
	}
	to := copyTo{dir}
	copies, err := copyOp.ask(ctx, m, repliers(offers), to)
	if err != nil {
		return err
	}
	var readers []io.Reader
	var writing sync.WaitGroup
	defer writing.Wait()
	for _, c := range copies {
		if c.replica != m.name {
			readers = append(readers, snapshot.Open(ctx, m.o.Snapshots(c.shard), c.value))
			continue
		}
		r, w := io.Pipe()
		defer func() { _ = r.Close() }() // Closing stops the writer, and never fails.
		writing.Go(func() { w.CloseWithError(m.writeCopy(w, to.of(c.shard))) })
		readers = append(readers, r)
	}
	joined, err := backup.Join(readers, m.o.Program.Version, target)
	if err != nil {
		return errors.Join(err, ctx.Err())
	}
	send(joined)
	return nil
}

// writeCopy writes the data folder dir as a backup.
func (m *Mirror) writeCopy(to io.Writer, dir string) error {
	list, err := backup.Of(dir, m.o.Program.ID, 0, "")
	if err != nil {
		return err
	}
	return list.Write(to, dir)
}
