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
	"path/filepath"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/base/progress"
	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/workflow/track"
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
	sum, err := backup.Sum(name)
	if err != nil {
		return err
	}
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
	dir := filepath.Join(half.Path, "data")
	o := m.storageOptions()
	o.AcceptLoss = m.o.AcceptLoss
	if err := storage.Restore(name, dir, m.o.Program, m.o.IR, o, talk); err != nil {
		return err
	}
	db, err := storage.Open(dir, m.o.Program, m.o.IR, m.storageOptions())
	if err != nil {
		return err
	}
	restore, err := m.admit(ctx, db, state.Restore, sum, keys, keep)
	if err == nil {
		err = m.loadAll(ctx, db, sum, restore.Time, talk)
	}
	if err := errors.Join(err, db.Close()); err != nil {
		return err
	}
	if keep {
		if err := m.adopt(ctx, dir); err != nil {
			return err
		}
	}
	restore.Done = true
	return m.o.Control.SetRestore(ctx, restore)
}

func notEmpty(why string) error {
	return fmt.Errorf("the deployment is not empty (%s): restore to a new one, with a new data folder or new topics", why)
}

// admit checks that the backup in db may be loaded, and makes the deployment refuse requests. before describes an earlier attempt.
func (m *Mirror) admit(ctx context.Context, db *storage.Engine, before feed.Restore, sum string, keys Keys, keep bool) (feed.Restore, error) {
	found, err := db.Summary(ctx)
	switch {
	case err != nil:
		return before, err
	case found.Processes && !keep:
		return before, errors.New("the backup has processes, which need the feed: leave out --feed=false")
	case before.Sum == sum && !before.Time.IsZero():
		return before, nil
	}
	if err := eachProcess(ctx, db, sum, func(*process.Process, []byte) error { return nil }); err != nil {
		return before, err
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
	if found.Processes { // the original may still run, and a copy must not charge cards again
		if err := m.o.Control.SetHeld(ctx, true); err != nil {
			return restore, err
		}
	}
	// Like the target native, follow a clock that was set back by more than runner.MaxAhead.
	restore.Time = runner.NextTime(m.now(), found.Clock)
	return restore, m.o.Control.SetRestore(ctx, restore)
}

// checkEmpty returns an error if the deployment has entities or recorded requests.
func (m *Mirror) checkEmpty(ctx context.Context, keys Keys) error {
	if state := m.o.Control.Last(); state.Epoch() != 0 {
		limited, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		if r, err := m.await(limited, func(r *replica) (bool, error) { return true, r.fault() }); err == nil {
			found, err := r.db.Summary(ctx)
			if err == nil && (found.Entities || found.Processes || found.Position > 0) {
				err = notEmpty("it has run requests")
			}
			return err
		}
	}
	return keys(ctx, func(name string) error {
		if isID(name) {
			return nil // some engines also name requests that have left nothing behind
		}
		return notEmpty("it has had the entity " + name)
	})
}

// loadAll loads the entities, request ids and processes in db, a backup with the given checksum. It also stores each state and process in db as the
// engine has it, so that they can be compared.
func (m *Mirror) loadAll(ctx context.Context, db *storage.Engine, sum string, at time.Time, talk io.Writer) error {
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
	m.o.Log.Info("loading the backup: if this is interrupted, requests are refused until you start the server with the same --restore again")
	work := progress.StartCount(talk, "restoring entities and request ids", int(total))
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
		err = eachProcess(w.ctx, db, sum, func(p *process.Process, text []byte) error {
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
	m.o.Log.Info("the backup is loaded", "entities_and_ids", total)
	return nil
}

// eachProcess calls f with each process in db, a backup with the given checksum, and with its JSON. It gives the process its new address.
func eachProcess(ctx context.Context, db *storage.Engine, sum string, f func(p *process.Process, text []byte) error) error {
	return db.EachProcess(ctx, 0, func(p *process.Process) (bool, error) {
		_ = db.Adopt(p) // one that does not fit keeps its form, and Resume reports it
		if p.Address = txn.ProcessKey(fmt.Sprint(sum, " ", p.ID), 0); p.Track.Called != "" {
			p.Address = track.Address(p.Track.Request)
		}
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
		sum, err := m.ask(ctx, r)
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

// adopt makes the data folder dir the mirror of a new epoch.
func (m *Mirror) adopt(ctx context.Context, dir string) error {
	defer m.own()()
	epoch := feed.NewEpoch()
	end, err := m.o.Feed.Barrier()
	if err == nil {
		err = m.o.Control.SetEpoch(ctx, epoch)
	}
	if err != nil {
		return err
	}
	m.mu.Lock()
	err = errors.Join(m.replace(nil), m.removeFolder())
	m.mu.Unlock()
	if err == nil {
		err = os.Rename(dir, m.folder())
	}
	if err != nil {
		return err
	}
	r, err := m.openFolder()
	if err != nil {
		return err
	}
	r.cursor, r.from = cursor{Version: cursorVersion, Epoch: epoch, Next: end}, end
	m.mu.Lock()
	m.copy = r
	m.mu.Unlock()
	return m.publish(ctx, r)
}
