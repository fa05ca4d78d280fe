// This file lets a data folder follow a replicated log.
//
// Invariant: the contents of a replicated folder are determined by a prefix of its log. So
// [standbyFolder.Apply] is the folder's only writer, even on the leader. There is one exception:
// what the folder remembers of its archive may come from a record that the log has since lost.

package storage

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/backends/storage/internal/database"
	"github.com/stateful-entities/sfc/runner"
)

// A standbyFolder implements [standby.Folder]. It owns the database, which it lends to the engine of each term.
type standbyFolder struct {
	db       *database.DB
	recorder *archiver.Recorder
	files    fileMarks // the marks before Seed and after Detach
	program  *runner.Program
	text     []byte
	options  Options
	holds    *uint64 // the value of the mark HeldFile when the server had first caught up
}

// OpenStandby opens a data folder for the servers that sfc generates with replication. Other programs call [Open].
func OpenStandby(dir string, p *runner.Program, text []byte, o Options) (standby.Folder, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	o = o.orDefault()
	f := &standbyFolder{files: fileMarks{o.fs, dir}, program: p, text: text, options: o}
	db, err := database.Open(dir, database.Options{FS: o.fs, Log: o.Log, Blocks: o.Blocks, Replicated: true}, func(db *database.DB) (err error) {
		f.db = db
		if f.recorder, err = o.Archiver.Attach(db, archiver.Replica, marksOf(dir)); err != nil {
			return err
		}
		if some, err := hasKeys(db, nil, nil); some || err != nil {
			return err
		}
		return errors.Join(f.Apply(nil, nil), db.Flush()) // see checkSchema for the flush
	})
	if err != nil {
		return nil, inFolder(dir, err)
	}
	o.reportFailureOf(db)
	return f, nil
}

// refuseReplicated returns an error if a data folder belongs to a log.
func refuseReplicated(dir string) error {
	if _, err := os.Stat(filepath.Join(dir, standby.MarkFile)); err == nil {
		return errors.New("it belongs to a replicated deployment, and only its log may change it: " +
			"start the server with --replicate, or take the folder out of the deployment with the server's command detach")
	}
	return nil
}

func (f *standbyFolder) Position() (position, term []byte, err error) {
	position, err1 := get(f.db, keyPosition)
	term, err2 := get(f.db, keyTerm)
	last, err3 := getNumber(f.db, keyLast)
	logged, err4 := getNumber(f.db, keyLogged)
	if err = errors.Join(err1, err2, err3, err4); err == nil && last != logged {
		err = errors.New("an earlier release of sfc has run requests on it that the log lacks: move it away to join again, or keep it with the server's command detach")
	}
	return position, term, err
}

func (f *standbyFolder) Apply(position, term []byte, batches ...[]byte) error {
	size := 256 + len(term)
	for _, data := range batches {
		size += len(data)
	}
	b := f.db.NewBatchWithSize(size)
	err := b.Set(keyPosition, position, nil)
	if term != nil {
		err = errors.Join(err, b.Set(keyTerm, term, nil))
	}
	for _, data := range batches {
		var part pebble.Batch
		if err = errors.Join(err, part.SetRepr(data)); err == nil {
			err = b.Apply(&part, nil)
		}
	}
	if err == nil {
		err = f.recorder.Commit(b, pebble.Sync, batches...)
	}
	return errors.Join(err, b.Close())
}

func (f *standbyFolder) Check() error {
	held, err := f.wouldHold()
	if err != nil {
		return err
	}
	return f.check(held)
}

func (f *standbyFolder) check(held bool) error {
	o := f.options
	o.Log = slog.New(slog.DiscardHandler)
	_, err := checkSchema(f.db, func(*pebble.Batch, *pebble.WriteOptions) error { return nil }, f.program, f.text, held, o)
	return err
}

// wouldHold reports whether processes would be held in a term that begins now. Options.Hold lapses once an operator has resumed them:
// otherwise a failover could hold them again, weeks later.
func (f *standbyFolder) wouldHold() (bool, error) {
	n, err := getNumber(f.db, markKey(HeldFile))
	if f.holds == nil {
		f.holds = &n
	}
	return isSet(n) || f.options.Hold && n == *f.holds, err
}

func (f *standbyFolder) Succeed(old standby.Folder) { f.holds = old.(*standbyFolder).holds }

func (f *standbyFolder) Lead(term standby.Term) (standby.Engine, error) {
	o := f.options
	o.Hold = false // the mark takes its place
	life, stop := context.WithCancelCause(term.Context)
	e := newEngine(life, f.db, f.recorder, f.program, o)
	l := &leading{Engine: e, Term: term}
	e.role = replicated{keyMarks{e}, l, stop}
	held, err := f.wouldHold()
	if err == nil {
		err = e.role.setMark(HeldFile, held)
	}
	if err == nil {
		err = e.serve(f.text)
	}
	if err != nil {
		e.writer.Close()
		return nil, err
	}
	return l, nil
}

func (f *standbyFolder) Erased() (string, error) {
	b, err := get(f.db, keyErasure)
	return string(b), err
}

func (f *standbyFolder) Seed() error {
	held, err1 := f.files.hasMark(HeldFile)
	final, err2 := f.files.hasMark(finalFile)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	held = held || f.options.Hold
	if err := f.check(held); err != nil {
		return err
	}
	b := f.db.NewBatch()
	last, err := getNumber(f.db, keyLast)
	err = errors.Join(err, b.Set(keyLogged, number(last), nil))
	for name, set := range map[string]bool{HeldFile: held, finalFile: final} {
		if err = errors.Join(err, b.Delete(markKey(name), nil)); set {
			err = errors.Join(err, b.Set(markKey(name), number(1), nil))
		}
	}
	if err == nil {
		err = f.db.Commit(b, pebble.Sync)
	}
	return errors.Join(err, b.Close())
}

func (f *standbyFolder) Detach() (standby.Detached, error) {
	position, err1 := getNumber(f.db, keyLast)
	holds, err2 := getNumber(f.db, markKey(HeldFile))
	finals, err3 := getNumber(f.db, markKey(finalFile))
	// The deployment may still run, and a copy must not charge cards again.
	processes, err4 := hasKeys(f.db, []byte{prefixProcess}, []byte{prefixProcess + 1})
	messages, err5 := unpublished(f.db)
	held := processes || isSet(holds)
	err := errors.Join(err1, err2, err3, err4, err5)
	if err == nil {
		err = errors.Join(f.files.setMark(HeldFile, held), f.files.setMark(finalFile, isSet(finals)))
	}
	if err == nil {
		err = f.files.setMark(standby.MarkFile, false)
	}
	return standby.Detached{Position: position, Held: held, Unpublished: messages}, err
}

func (f *standbyFolder) Backup(dir string) error { return f.db.Backup(dir) }

func (f *standbyFolder) Close() error {
	return f.db.Do(func() error {
		f.recorder.Close()
		return f.db.Close()
	})
}
