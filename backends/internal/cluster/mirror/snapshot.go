// This file opens the data folder, fills it from a snapshot, writes snapshots, and deletes what
// they replace.

package mirror

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/snapshot"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// folder returns the path of the data folder.
func (s *shard) folder() string { return filepath.Join(s.dir, Folder) }

// Folder is the name of the mirror's data folder in Options.Dir. If there are several shards, each
// shard has a subfolder of Options.Dir, which contains the shard's data folder.
const Folder = "mirror"

// newCursor returns the cursor of a shard that has read nothing.
func (m *Mirror) newCursor(shard int) cursor {
	c := cursor{Version: cursorVersion}
	if m.o.Shards > 1 {
		c.Shard, c.Cut = backup.ShardName(shard, m.o.Shards), c.Cut.Passed()
	}
	return c
}

// openFolder opens the data folder. A folder without a cursor gets a new one.
func (s *shard) openFolder() (*replica, error) {
	o := s.m.storageOptions()
	o.Archiver, o.Log = s.archiver, s.log
	// The commits that Open makes do not advance the folder in the feed.
	s.archiver.Follow(0)
	db, err := storage.Open(s.folder(), s.o.Program, s.o.IR, o)
	if err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(s.folder(), storage.MirrorFile), nil, 0o600); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	// A backup or a snapshot may have left this file, but the control log decides whether processes
	// are held.
	_ = os.Remove(filepath.Join(s.folder(), storage.HeldFile))
	r := &replica{
		db: db, cursor: s.m.newCursor(s.number), backlog: -1, snapshot: s.o.Control.Last().Of(s.number).Snapshot.Feed,
		checksums: map[string]int64{}, barriers: map[int64]barrier{},
	}
	text, err := db.Cursor()
	if text != nil {
		name := r.Shard
		r.cursor = cursor{}
		if json.Unmarshal(text, &r.cursor) != nil || r.Version != cursorVersion {
			err = errors.New("the mirror's cursor is damaged, or of a newer release of sfc")
		} else if r.Shard != name {
			err = errors.New("the mirror's folder is that of another shard")
		}
	}
	if err == nil {
		r.lastProcess, _, err = storage.ForMirror(db).Counts()
	}
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	r.from = r.first()
	return r, nil
}

// removeFolder removes the data folder, unless another process has it open.
func (s *shard) removeFolder() error {
	s.archiver.Abandon()
	if err := storage.Remove(s.folder()); err != nil {
		return err
	}
	return os.RemoveAll(s.folder())
}

// open replaces the replica old, which may be nil, by the best one for the current epoch. outrun
// says that the feed no longer has the records that old needs.
func (s *shard) open(ctx context.Context, old *replica, outrun bool) error {
	if !s.working.TryLock() {
		s.pause(ctx, fetchWait)
		return nil
	}
	defer s.working.Unlock()
	state, err := s.o.Control.Read(ctx)
	if err != nil || s.current() != old {
		return err
	}
	s.mu.Lock()
	err = s.replace(nil)
	s.mu.Unlock()
	if err != nil {
		s.log.Warn("the mirror starts again", "error", err)
	}
	r, err := s.best(ctx, state, outrun)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.replace(r)
}

// best opens the existing data folder if it can follow the feed, and otherwise creates a folder
// from the newest snapshot. If there is no usable snapshot, the returned replica has a gap.
func (s *shard) best(ctx context.Context, state *feed.State, outrun bool) (*replica, error) {
	epoch, newest := state.Epoch(), state.Of(s.number).Snapshot
	var r *replica
	_, why := os.Stat(s.folder())
	if why == nil {
		r, why = s.openFolder()
	} else if errors.Is(why, fs.ErrNotExist) {
		why = errors.New("the folder is missing")
	}
	// After an error such as a full disk, the folder may be fine, so do not replace it.
	if errors.As(why, new(*fs.PathError)) && !errors.Is(why, fs.ErrNotExist) {
		return nil, why
	}
	if why == nil && r.Epoch == epoch && !outrun {
		return r, nil
	}
	// The first epoch begins with an empty folder at offset 0.
	fromStart := epoch == state.First && newest.Epoch != epoch && !outrun
	loadable := newest.Epoch == epoch && newest.Key != "" && (!outrun || why != nil || r.from < newest.Feed)
	// The folder and the snapshot both have a gap, but only the folder has the history of requests.
	if why == nil && newest.IsLate && r.Skipped != skippedAll {
		loadable = false
	}
	if why == nil && !fromStart && !loadable { // its keys and request ids will serve the rebuild
		return r, s.skip(r, epoch, "no snapshot reaches the oldest record of the feed")
	}
	if why == nil {
		_ = r.db.Close() // it is removed
	}
	if err := s.removeFolder(); err != nil {
		return nil, err
	}
	if loadable {
		if r, why = s.load(ctx, newest); !errors.As(why, new(unusable)) {
			return r, why
		}
		if err := s.removeFolder(); err != nil {
			return nil, err
		}
	}
	r, err := s.openFolder()
	if err != nil {
		return nil, err
	}
	if r.Epoch = epoch; fromStart {
		return r, nil
	}
	return r, s.skip(r, epoch, fmt.Sprintf("it can use neither its folder nor a snapshot: %v", why))
}

// skip gives a replica a gap, and lets it continue at the end of the feed. Unless the deployment
// has a snapshot of the epoch, the replica belongs to no epoch, so the next such snapshot replaces
// it. After an error the replica is closed.
func (s *shard) skip(r *replica, epoch int64, why string) error {
	end, err := s.o.Feed.Barrier()
	if err != nil {
		return errors.Join(err, r.db.Close())
	}
	if state := s.o.Control.Last(); state.Of(s.number).Snapshot.Epoch != epoch && state.First != epoch {
		epoch, why = 0, elsewhere
	}
	s.setGap(r, why)
	r.skipTo(end)
	r.Epoch, r.from = epoch, end
	return nil
}

// unusable is the error for a snapshot that another attempt cannot load either.
type unusable struct{ error }

// load creates the data folder from a snapshot, and opens it.
func (s *shard) load(ctx context.Context, from feed.Snapshot) (*replica, error) {
	s.log.Info("the mirror is loading a snapshot", "bytes", from.Size)
	err := snapshot.Load(ctx, s.o.Snapshots(s.number), from.Location, s.folder())
	if errors.Is(err, kafka.ErrDeleted) {
		if state, _ := s.o.Control.Read(ctx); state != nil && state.Of(s.number).Snapshot == from {
			return nil, unusable{err}
		}
	}
	if err != nil {
		return nil, err
	}
	r, err := s.openFolder()
	if err != nil {
		return nil, unusable{err}
	}
	r.Read = 0
	return r, nil
}

// shorten writes a snapshot if the feed has grown by twice the size of the previous snapshot. The
// gateways elect no leader for this task. Their thresholds differ slightly, so usually one gateway
// is first, and the others see its snapshot.
func (s *shard) shorten(ctx context.Context) error {
	if !s.working.TryLock() {
		return nil
	}
	defer s.working.Unlock()
	state := s.o.Control.Last()
	threshold := max(s.o.SnapshotAfter, 2*state.Of(s.number).Snapshot.Size)
	threshold += int64(s.jitter * float64(threshold) / 4)
	if s.m.isAlone() {
		threshold = s.o.SnapshotAfter / 16
	}
	s.mu.Lock()
	r := s.copy
	due := r != nil && r.Epoch == state.Epoch() && r.Read > threshold
	// A replica that has skipped records waits longer, so that healthy replicas write their snapshots
	// first, and its own does not replace theirs.
	if due && r.Skipped != skippedNothing && !s.m.isAlone() {
		due = r.Read > 4*threshold
	}
	s.mu.Unlock()
	if !due {
		return nil
	}
	return s.publish(ctx, r)
}

// publish writes a snapshot of a replica. The caller must hold s.working.
func (s *shard) publish(ctx context.Context, r *replica) error {
	s.mu.Lock()
	r.Read = 0
	err := s.save(r)
	// The copy may be newer than this offset. It then only needs less of the feed than it says.
	next := feed.Snapshot{Epoch: r.Epoch, Feed: r.first()}
	next.IsLate = r.Skipped == skippedAll
	s.mu.Unlock()
	if err != nil {
		return fmt.Errorf("writing a snapshot: %w", err)
	}
	_, err = s.publishCopy(ctx, next, r.db.Backup)
	return err
}

// publishCopy writes the snapshot next, whose data copyTo creates, and returns its location. It
// deletes only the records that the previous snapshot does not need, so that replicas that are a
// little behind, or are loading the previous snapshot, can continue. The caller must hold
// s.working.
func (s *shard) publishCopy(ctx context.Context, next feed.Snapshot, copyTo func(dir string) error) (_ feed.Location, err error) {
	previous := s.o.Control.Last().Of(s.number).Snapshot
	if !s.m.isAlone() {
		if next.Location, err = snapshot.Write(ctx, s.o.Snapshots(s.number), s.dir, s.o.Program.ID, copyTo); err != nil {
			return next.Location, fmt.Errorf("writing a snapshot: %w", err)
		}
	}
	state, err := s.o.Control.Read(ctx)
	if err != nil {
		return next.Location, err
	}
	newest := state.Of(s.number).Snapshot
	switch {
	case state.Epoch() != next.Epoch:
		return next.Location, errors.New("the feed was replaced while the mirror wrote a snapshot")
	case newest.Epoch == next.Epoch && (newest != previous || newest.Feed > next.Feed):
		return next.Location, nil // another gateway was faster
	}
	next.Kept, next.Made = min(previous.Feed, next.Feed), time.Now().Unix()
	if !s.m.isAlone() || previous.Epoch != next.Epoch {
		if err := s.o.Control.SetSnapshot(ctx, s.number, next); err != nil {
			return next.Location, err
		}
	}
	if s.m.isAlone() {
		return next.Location, s.trimAlone(next.Feed)
	}
	needed := min(next.Kept, s.o.Control.Last().Needed(s.number))
	return next.Location, errors.Join(s.o.Feed.Delete(needed), s.o.Snapshots(s.number).Delete(previous.Start))
}

// trimAlone notes the first record that the shard's folder needs, and deletes what no shard needs.
func (s *shard) trimAlone(needed int64) error {
	s.kept.Store(needed)
	for _, other := range s.m.shards {
		needed = min(needed, other.kept.Load())
	}
	return s.o.Feed.Delete(needed)
}
