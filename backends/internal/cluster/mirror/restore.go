// This file loads a backup into an empty deployment.
//
// The states, recorded answers and processes go through the engine's ordinary ingress, so nothing here depends on the engine or on its number of
// shards. They do not come back through the feed. Instead the backup itself becomes the mirror, and so keeps its history and positions.

package mirror

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/lane"
	"github.com/stateful-entities/sfc/backends/internal/snapshot"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// Restore loads the backup in the file name into the engine, and shows its progress on talk. keys lists the engine's addresses if the
// mirror cannot. If keep is false, the deployment gets no feed.
//
// Restore writes nothing if the deployment is not empty, or if the program cannot use the backup. Otherwise the deployment refuses requests
// until a call with the same backup has succeeded. Further calls with that backup do nothing.
func (m *Mirror) Restore(ctx context.Context, name string, keys Keys, keep bool, talk io.Writer) error {
	list, err := backup.ListOf(name)
	if err != nil {
		return err
	}
	sum := list.Sum()
	state, err := m.o.Control.Read(ctx)
	switch {
	case err != nil:
		return err
	case state.Restore.Sum == sum && state.Restore.Done:
		return nil
	case state.Restore.Sum != sum && state.Restore.Sum != "":
		return notEmpty("it has data from another backup")
	case state.Final:
		return notEmpty("a final backup was made of it")
	}
	scratch.Clean(m.o.Dir, ".restore-")
	half, err := scratch.New(m.o.Dir, ".restore-")
	if err != nil {
		return err
	}
	defer func() { _ = half.Remove() }() // the next restore removes what is left
	from := &source{m: m, name: name, sum: sum, shards: list.Shards(), dir: half.Path, talk: talk}
	defer from.close()
	found, err := from.check(ctx)
	if err != nil {
		return err
	}
	restore, err := m.admitRestore(ctx, found, state.Restore, sum, keys, keep)
	if err != nil {
		return err
	}
	m.o.Log.Info("loading the backup: if this is interrupted, requests are refused until you start the server with the same --restore again")
	start := feed.Snapshot{Epoch: feed.NewEpoch()}
	if keep { // The feed gets no parts until the restore is done.
		if start.Feed, err = m.o.Feed.Barrier(); err != nil {
			return err
		}
	}
	snapshots := make([]feed.Snapshot, m.o.Shards)
	for shard := range snapshots {
		if snapshots[shard], err = m.restoreShard(ctx, from, shard, restore.Time, start, keep); err != nil {
			return err
		}
	}
	m.o.Log.Info("the backup is loaded", "entities_and_ids", from.loaded)
	if keep {
		if err := m.adopt(ctx, from, snapshots); err != nil {
			return err
		}
	}
	restore.Done = true
	return m.o.Control.SetRestore(ctx, restore)
}

func notEmpty(why string) error {
	return fmt.Errorf("the deployment is not empty (%s): restore to a new one, with a new data folder or new topics", why)
}

// admitRestore checks that a backup may be loaded, and makes the deployment refuse requests. before
// describes an earlier attempt.
func (m *Mirror) admitRestore(ctx context.Context, found storage.Summary, before feed.Restore, sum string, keys Keys, keep bool) (feed.Restore, error) {
	switch {
	case found.Processes && !keep:
		return before, errors.New("the backup has processes, which need the feed: leave out --feed=false")
	case before.Sum == sum && !before.Time.IsZero():
		return before, nil
	}
	restore := feed.Restore{Sum: sum, Forgotten: found.Forgotten}
	if err := m.checkEmpty(ctx, keys); err != nil {
		return restore, err
	}
	if err := m.o.Control.SetRestore(ctx, restore); err != nil {
		return restore, err
	}
	if err := m.checkEmpty(ctx, keys); err != nil { // another gateway may have accepted a request meanwhile
		return restore, errors.Join(err, m.o.Control.SetRestore(ctx, feed.Restore{}))
	}
	// The original deployment may still be running. Hold the copy, so that its processes do not repeat
	// outside calls, such as charging a card, and its consumers do not take partitions from the
	// original.
	if found.Processes || lane.Consumes(m.o.Program) {
		if err := m.o.Control.SetHeld(ctx, true); err != nil {
			return restore, err
		}
	}
	// Like the target native, follow a clock that was set back by more than runner.MaxAhead.
	restore.Time = runner.NextTime(m.now(), found.Clock)
	return restore, m.o.Control.SetRestore(ctx, restore)
}

var isEmptyOp = define(handler{name: "is empty"}, func(ctx context.Context, at site, _ none) (bool, error) {
	found, err := at.db.Summary(ctx)
	return !found.Entities && !found.Processes && found.Position == 0, err
})

// checkEmpty returns an error if the deployment has entities or recorded requests.
func (m *Mirror) checkEmpty(ctx context.Context, keys Keys) error {
	if m.o.Control.Epoch() != 0 {
		timeout := m.o.Timeout
		if len(m.shards) < m.o.Shards { // The replicas of a new deployment may not run yet.
			timeout = silence
		}
		limited, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		shards, err := isEmptyOp.ask(limited, m, audience{}, none{})
		if slices.ContainsFunc(shards, func(r result[bool]) bool { return !r.value }) {
			return notEmpty("it has run requests")
		}
		if err == nil {
			return nil
		}
	}
	return keys(ctx, func(name string) error {
		if isID(name) {
			return nil // some engines also name requests that have left nothing behind
		}
		return notEmpty("it has had the entity " + name)
	})
}

// restoreShard loads one shard's share of a backup into the engine. If keep is set, the share also
// becomes the shard's first snapshot: restoreShard returns start with the snapshot's location
// added.
func (m *Mirror) restoreShard(ctx context.Context, from *source, shard int, at time.Time, start feed.Snapshot, keep bool) (_ feed.Snapshot, err error) {
	dir, err := from.gather(shard)
	if err != nil {
		return start, err
	}
	db, err := storage.Open(dir, m.o.Program, m.o.IR, m.storageOptions())
	if err != nil {
		return start, err
	}
	c := m.newCursor(shard)
	c.Epoch, c.Next = start.Epoch, start.Feed
	text, err := json.Marshal(c)
	if err == nil {
		err = m.loadAll(ctx, db, from, shard, at)
	}
	if err == nil {
		err = db.Apply(storage.Update{Cursor: text, LastProcess: from.lastProcess, Wakes: from.wakesOutside(shard)})
	}
	if err == nil && keep && !m.isAlone() {
		start.Location, err = snapshot.Write(ctx, m.o.Snapshots(shard), from.dir, m.o.Program.ID, db.Backup)
	}
	err = errors.Join(err, db.Close())
	if m.own(shard) == nil {
		err = errors.Join(err, os.RemoveAll(dir))
	}
	return start, err
}

// ofShard returns the words that name a shard in a message, if there are several.
func (m *Mirror) ofShard(shard int) string {
	if m.o.Shards == 1 {
		return ""
	}
	return fmt.Sprint(" of shard ", shard)
}

// loadAll loads the entities, request ids and processes in db, a share of a backup. It also stores
// each state and process in db as the engine has it, so that they can be compared.
func (m *Mirror) loadAll(ctx context.Context, db *storage.Engine, from *source, shard int, at time.Time) error {
	var total int64
	err := errors.Join(
		db.EachKey(ctx, func(*runner.EntityType, string) error { total++; return nil }),
		eachID(ctx, db, func(string, *execution.Record) error { total++; return nil }),
		db.EachProcess(ctx, 0, func(*process.Process) (bool, error) { total++; return true, nil }),
		eachResponse(ctx, db, func(string, []byte) error { total++; return nil }),
	)
	if err != nil {
		return err
	}
	work := progress.StartCount(from.talk, "restoring entities and request ids"+m.ofShard(shard), int(total))
	defer work.Stop()
	w := newWindow(ctx)
	load := func(ty, key string, value []byte) error {
		return w.start(len(value), func(ctx context.Context) error {
			defer work.Add(1)
			return m.loadOne(ctx, txn.Request{Kind: txn.Load, Method: ty, Key: key, Time: at}, value)
		})
	}
	// The ids come first, because db forgets old generated ones when it is updated.
	err = eachID(w.ctx, db, func(id string, r *execution.Record) error {
		value, err := valueOf(r)
		if err != nil {
			return err
		}
		return load("", id, value)
	})
	if err == nil {
		err = eachResponse(w.ctx, db, func(address string, text []byte) error { return load("", address, text) })
	}
	if err != nil {
		return w.wait(err)
	}
	var rewritten storage.Update
	size := 0
	rewrite := func(ty, key string, value []byte) error {
		if size += len(value) + 256; size > 4<<20 {
			if err := db.Apply(rewritten); err != nil {
				return err
			}
			rewritten, size = storage.Update{}, 0
		}
		return load(ty, key, value)
	}
	err = db.EachState(w.ctx, func(x storage.Write) error {
		rewritten.Writes = append(rewritten.Writes, x)
		return rewrite(x.Type.Name, x.Key, x.State)
	})
	if err == nil {
		err = from.eachProcess(w.ctx, db, func(p *process.Process, text []byte) error {
			rewritten.Processes = append(rewritten.Processes, storage.ProcessWrite{Address: p.Address, Process: p})
			return rewrite("", p.Address, text)
		})
	}
	if err == nil {
		err = errors.Join(db.Apply(rewritten), db.DropPages())
	}
	if err := w.wait(err); err != nil {
		return err
	}
	from.loaded += total
	return nil
}

// eachProcess calls f with each process in db, a part of the backup, and with its JSON. It gives
// the process its address.
func (b *source) eachProcess(ctx context.Context, db *storage.Engine, f func(p *process.Process, text []byte) error) error {
	return db.EachProcess(ctx, 0, func(p *process.Process) (bool, error) {
		_ = db.Adopt(p) // one that does not fit keeps its form, and Resume reports it
		p.Address = b.addressOf(p)
		text, err := json.Marshal(p)
		if err != nil {
			return false, err
		}
		if len(text) > txn.MaxProcess {
			return false, fmt.Errorf("process %d has %d bytes, and this target allows %d: let it end or drop it with `sfc ps`, and make another backup", p.ID, len(text), txn.MaxProcess)
		}
		return true, f(p, text)
	})
}

// eachID calls f for the request ids that the engine must know. Gateways refuse the ids that they generate when a client sends them.
func eachID(ctx context.Context, db *storage.Engine, f func(id string, r *execution.Record) error) error {
	return db.EachID(ctx, func(id string, r *execution.Record) error {
		if api.IsOwn(id) || execution.CheckID(id) != nil {
			return nil
		}
		return f(id, r)
	})
}

// valueOf returns the value of the cell for a record, which may be nil.
func valueOf(r *execution.Record) ([]byte, error) {
	if r == nil {
		return nil, nil
	}
	a := txn.Answer{ID: r.ID, Result: r.Result, Error: r.Err, Changed: r.Changed[:min(len(r.Changed), txn.MaxChanged)]}
	if r.Arguments == nil { // the program cannot decode them, and cannot decode these either
		r.Arguments = []byte(`"unknown"`)
	}
	return (&txn.Record{Outcome: a.Outcome(), Time: r.Time, Method: r.Method, Entity: r.Entity, Caller: r.Caller, Arguments: r.Arguments}).Encode()
}

// loadOne loads a value, and checks that the engine has it afterwards. A record may have expired since an earlier attempt.
func (m *Mirror) loadOne(ctx context.Context, r txn.Request, value []byte) error {
	for offset := 0; ; offset += feed.ChunkSize {
		end := min(len(value), offset+feed.ChunkSize)
		r.Piece = &txn.Piece{Offset: offset, Data: value[offset:end], More: end < len(value)}
		sum, err := m.askEngine(ctx, r)
		switch {
		case err != nil:
			return err
		case r.Piece.More:
		case sum != txn.Checksum(value) && r.Method != "":
			return fmt.Errorf("the engine has another state for %s/%s than the backup: restore to a new deployment, with the version of the program that began the restore", r.Method, r.Key)
		default:
			return nil
		}
	}
}

// adopt begins the epoch of the snapshots, of which there is one for each shard, and announces
// them. This gateway's own shards take over the folders from which the snapshots were made.
func (m *Mirror) adopt(ctx context.Context, from *source, snapshots []feed.Snapshot) error {
	for _, s := range m.shards {
		defer s.reserve()()
	}
	if err := m.o.Control.SetEpoch(ctx, snapshots[0].Epoch); err != nil {
		return err
	}
	for shard, x := range snapshots {
		if s := m.own(shard); s != nil {
			if err := s.install(from.folderOf(shard)); err != nil {
				return err
			}
		}
		if err := m.o.Control.SetSnapshot(ctx, shard, x); err != nil {
			return err
		}
	}
	return nil
}

// install makes dir the data folder. The shard must be reserved.
func (s *shard) install(dir string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := errors.Join(s.replace(nil), s.removeFolder(), os.MkdirAll(s.dir, 0o750)); err != nil {
		return err
	}
	if err := os.Rename(dir, s.folder()); err != nil {
		return err
	}
	r, err := s.openFolder()
	if err != nil {
		return err
	}
	return s.replace(r)
}
