// This file opens the data folder, fills it from a snapshot, writes snapshots, and deletes what they replace.

package mirror

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/snapshot"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// folder returns the path of the data folder.
func (m *Mirror) folder() string { return filepath.Join(m.o.Dir, Folder) }

// Folder is the name of the mirror's data folder in Options.Dir.
const Folder = "mirror"

// openFolder opens the data folder. A folder without a cursor gets the zero cursor.
func (m *Mirror) openFolder() (*replica, error) {
	o := m.storageOptions()
	o.Archiver = m.o.Archiver
	db, err := storage.Open(m.folder(), m.o.Program, m.o.IR, o)
	if err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(m.folder(), storage.MirrorFile), nil, 0o600); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	_ = os.Remove(filepath.Join(m.folder(), storage.HeldFile)) // from a backup or snapshot; the deployment decides what is held
	r := &replica{db: db, checksums: map[string]int64{}, cursor: cursor{Version: cursorVersion}, snapshot: m.o.Control.Last().Snapshot.Feed}
	text, err := db.Cursor()
	if text != nil && (json.Unmarshal(text, &r.cursor) != nil || r.Version != cursorVersion) {
		err = errors.New("the mirror's cursor is damaged, or of a newer release of sfc")
	}
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	r.from = r.first()
	return r, nil
}

// removeFolder removes the data folder, unless another process has it open.
func (m *Mirror) removeFolder() error {
	m.o.Archiver.Abandon()
	if err := storage.Remove(m.folder()); err != nil {
		return err
	}
	return os.RemoveAll(m.folder())
}

// open replaces the replica old, which may be nil, by the best one for the current epoch. outrun says that the feed no longer has
// the records that old needs.
func (m *Mirror) open(ctx context.Context, old *replica, outrun bool) error {
	if !m.working.TryLock() {
		m.pause(ctx, fetchWait)
		return nil
	}
	defer m.working.Unlock()
	state, err := m.o.Control.Read(ctx)
	if err != nil || m.current() != old {
		return err
	}
	m.mu.Lock()
	err = m.replace(nil)
	m.mu.Unlock()
	if err != nil {
		m.o.Log.Warn("the mirror starts again", "error", err)
	}
	r, err := m.best(ctx, state, outrun)
	if err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.replace(r)
}

// best returns the existing data folder if it can follow the feed, and otherwise one from the newest snapshot. If there is none, the result
// has a gap.
func (m *Mirror) best(ctx context.Context, state *feed.State, outrun bool) (*replica, error) {
	epoch, s := state.Epoch(), state.Snapshot
	var r *replica
	_, why := os.Stat(m.folder())
	if why == nil {
		r, why = m.openFolder()
	} else if errors.Is(why, fs.ErrNotExist) {
		why = errors.New("the folder is missing")
	}
	if errors.As(why, new(*fs.PathError)) && !errors.Is(why, fs.ErrNotExist) { // such as a full disk: the folder may be fine
		return nil, why
	}
	if why == nil && r.Epoch == epoch && !outrun {
		return r, nil
	}
	// The first epoch begins with an empty folder at offset 0.
	fromStart := epoch == state.First && s.Epoch != epoch && !outrun
	loadable := s.Epoch == epoch && s.Key != "" && (!outrun || why != nil || r.from < s.Feed)
	if why == nil && !fromStart && !loadable { // its keys and request ids will serve the rebuild
		return r, m.skip(r, epoch, "no snapshot reaches the oldest record of the feed")
	}
	if why == nil {
		_ = r.db.Close() // it is removed
	}
	if err := m.removeFolder(); err != nil {
		return nil, err
	}
	if loadable {
		if r, why = m.load(ctx, s); !errors.As(why, new(unusable)) {
			return r, why
		}
		if err := m.removeFolder(); err != nil {
			return nil, err
		}
	}
	r, err := m.openFolder()
	if err != nil {
		return nil, err
	}
	if r.Epoch = epoch; fromStart {
		return r, nil
	}
	return r, m.skip(r, epoch, fmt.Sprintf("it can use neither its folder nor a snapshot: %v", why))
}

// skip gives a replica a gap, and lets it continue at the end of the feed. Unless the deployment has a snapshot of the epoch, the replica
// belongs to no epoch, so the next such snapshot replaces it. After an error the replica is closed.
func (m *Mirror) skip(r *replica, epoch int64, why string) error {
	end, err := m.o.Feed.Barrier()
	if err != nil {
		return errors.Join(err, r.db.Close())
	}
	if state := m.o.Control.Last(); state.Snapshot.Epoch != epoch && state.First != epoch {
		epoch, why = 0, elsewhere
	}
	m.setGap(r, why)
	r.Epoch, r.Next, r.from, r.Pending, r.local = epoch, end, end, nil, true
	return nil
}

// unusable is the error for a snapshot that another attempt cannot load either.
type unusable struct{ error }

// load creates the data folder from a snapshot, and opens it.
func (m *Mirror) load(ctx context.Context, s feed.Snapshot) (*replica, error) {
	m.o.Log.Info("the mirror is loading a snapshot", "bytes", s.Size)
	err := snapshot.Load(ctx, m.o.Snapshots, s.Location, m.folder())
	if errors.Is(err, kafka.ErrDeleted) {
		if state, _ := m.o.Control.Read(ctx); state != nil && state.Snapshot == s {
			return nil, unusable{err}
		}
	}
	if err != nil {
		return nil, err
	}
	r, err := m.openFolder()
	if err != nil {
		return nil, unusable{err}
	}
	r.Read = 0
	return r, nil
}

// shorten writes a snapshot if the feed has grown by twice the size of the previous one. Gateways elect no leader for that. Their
// thresholds differ, so usually one is first, and the others see its snapshot.
func (m *Mirror) shorten(ctx context.Context) error {
	if !m.working.TryLock() {
		return nil
	}
	defer m.working.Unlock()
	state := m.o.Control.Last()
	threshold := max(m.o.SnapshotAfter, 2*state.Snapshot.Size)
	threshold += int64(m.jitter * float64(threshold) / 4)
	if m.o.Snapshots == nil {
		threshold = m.o.SnapshotAfter / 16
	}
	m.mu.Lock()
	r := m.copy
	due := r != nil && r.Epoch == state.Epoch() && r.Read > threshold
	if due && r.local && m.o.Snapshots != nil { // it must not replace the snapshots of healthy mirrors, which come earlier
		due = r.Read > 4*threshold
	}
	m.mu.Unlock()
	if !due {
		return nil
	}
	return m.publish(ctx, r)
}

// publish writes a snapshot of a replica, and deletes what the previous snapshot does not need: mirrors that are a little behind, or are
// loading that one, can continue. The caller must hold m.working.
func (m *Mirror) publish(ctx context.Context, r *replica) error {
	previous := m.o.Control.Last().Snapshot
	m.mu.Lock()
	r.Read = 0
	err := m.save(r)
	s := feed.Snapshot{Epoch: r.Epoch, Feed: r.first()} // the copy may be newer, and then needs less
	m.mu.Unlock()
	if err == nil && m.o.Snapshots != nil {
		s.Location, err = snapshot.Write(ctx, m.o.Snapshots, m.o.Dir, m.o.Program.ID, r.db.Backup)
	}
	if err != nil {
		return fmt.Errorf("writing a snapshot: %w", err)
	}
	state, err := m.o.Control.Read(ctx)
	switch {
	case err != nil:
		return err
	case state.Epoch() != s.Epoch:
		return errors.New("the feed was replaced while the mirror wrote a snapshot")
	case state.Snapshot != previous && state.Snapshot.Epoch == s.Epoch:
		return nil // another gateway was faster
	}
	if m.o.Snapshots != nil || previous.Epoch != s.Epoch {
		if err := m.o.Control.SetSnapshot(ctx, s); err != nil {
			return err
		}
	}
	if m.o.Snapshots == nil {
		return m.o.Feed.Delete(s.Feed)
	}
	return errors.Join(m.o.Feed.Delete(min(previous.Feed, s.Feed)), m.o.Snapshots.Delete(previous.Start))
}
