// This file lets a data folder follow a replicated log.
//
// Invariant: a replicated folder is a function of a prefix of its log. So [standbyFolder.Apply] is its only writer, even on the leader.

package storage

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/runner"
)

// A standbyFolder implements [standby.Folder]. Its engine only owns the database, which it lends to the engine of each term.
type standbyFolder struct {
	*Engine
	text  []byte
	holds *uint64   // the value of the mark HeldFile when the server had first caught up
	noted time.Time // when the lengths of the write-ahead logs were last recorded
}

// OpenStandby opens a data folder for the servers that sfc generates with replication. Other programs call [Open].
func OpenStandby(dir string, p *runner.Program, text []byte, o Options) (standby.Folder, error) {
	e := newEngine(dir, o)
	e.program = p
	err := e.beside(func() error {
		if err := e.openDatabase(); err != nil {
			return err
		}
		if some, err := hasKeys(e.db, nil, nil); some || err != nil {
			return err
		}
		return errors.Join(e.db.Set(keyPosition, nil, pebble.Sync), e.db.Flush()) // see checkSchema for the flush
	})
	if err != nil {
		return nil, fmt.Errorf("data folder %q: %w", dir, err)
	}
	e.handOver()
	return &standbyFolder{Engine: e, text: text}, nil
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
		err = b.Commit(pebble.Sync)
	}
	if err == nil && time.Since(f.noted) > noteEvery {
		err, f.noted = f.logs.note(), time.Now()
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
	e := newEngine(f.watch.dir, f.options)
	e.disk, e.db, e.logs, e.options.Hold = f.Engine, f.db, f.logs, false
	e.term = &leading{Engine: e, Term: term}
	e.setProgram(f.program)
	context.AfterFunc(term.Context, func() { e.fail(context.Cause(term.Context)) })
	held, err := f.wouldHold()
	if err == nil {
		err = e.setMark(HeldFile, held)
	}
	if err == nil {
		err = e.serve(f.text)
	}
	if err != nil {
		return nil, err
	}
	return e.term, nil
}

func (f *standbyFolder) Erased() (string, error) {
	b, err := get(f.db, keyErasure)
	return string(b), err
}

func (f *standbyFolder) Seed() error {
	if err := f.findHeld(); err != nil {
		return err
	}
	if err := f.check(f.held.Load()); err != nil {
		return err
	}
	b := f.db.NewBatch()
	last, err := getNumber(f.db, keyLast)
	err = errors.Join(err, b.Set(keyLogged, number(last), nil))
	for name, set := range map[string]bool{HeldFile: f.held.Load(), finalFile: f.final.Load()} {
		if err = errors.Join(err, b.Delete(markKey(name), nil)); set {
			err = errors.Join(err, b.Set(markKey(name), number(1), nil))
		}
	}
	if err == nil {
		err = b.Commit(pebble.Sync)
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
		err = errors.Join(f.setMark(HeldFile, held), f.setMark(finalFile, isSet(finals)))
	}
	if err == nil {
		err = f.setMark(standby.MarkFile, false)
	}
	return standby.Detached{Position: position, Held: held, Unpublished: messages}, err
}

func (f *standbyFolder) Close() error {
	close(f.closing)
	return f.closeDatabase()
}
