// This file has what differs between an engine that runs alone, a passive one, and that of a leader.

package storage

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/backends/process"
)

// A role decides how an engine's writes reach the database, and who runs its processes. An engine has one role for life.
// A standby has no engine (standby.go).
type role interface {
	marks

	// prepare is called before the executor runs.
	prepare(*executor) error
	// schedule starts the scheduler, even if it returns an error, and passes it the outside calls that are waiting.
	schedule(process.Outside) error
	// fill adds the role's own keys to the batch of a group.
	fill(*group, *pebble.Batch) error
	// commit commits a batch for the engine's writer.
	commit(*pebble.Batch, *pebble.WriteOptions) error
	// confirm returns when what was read before the call is known to be up to date.
	confirm() error
	// fail ends the engine's life.
	fail(error)
}

// alone is the role of an engine that owns its database. They fail and close together.
type alone struct {
	e *Engine
	fileMarks
}

func (a alone) prepare(*executor) error          { return a.e.dropOutbox() }
func (a alone) fill(*group, *pebble.Batch) error { return nil }
func (a alone) confirm() error                   { return nil }
func (a alone) fail(err error)                   { a.e.db.Fail(err) }

func (a alone) commit(b *pebble.Batch, o *pebble.WriteOptions) error {
	return a.e.recorder.Commit(b, o, b.Repr())
}

func (a alone) schedule(outside process.Outside) error {
	outside.Folder = a.dir
	a.e.startActive(a.e, outside)
	return a.e.EachOutside(context.Background(), a.e.scheduler.Stored)
}

// passive is the role of an engine with Options.Passive, such as that of a mirror.
type passive struct{ alone }

// schedule leaves the outside calls, and their journal in the data folder, to the scheduler of the mirror's leader.
func (p passive) schedule(outside process.Outside) error {
	p.e.startScheduler(p.e, outside, true)
	return nil
}

// replicated is the role of a leader's engine. It borrows the database of a standby for one term, and writes only through the log.
type replicated struct {
	keyMarks
	term *leading
	stop context.CancelCauseFunc // ends the engine's life
}

func (r replicated) prepare(x *executor) error {
	if r.term.Change != nil {
		x.changeMessages, x.store.putVisible = r.term.Change, x.putAndEmit
	}
	return nil
}

func (r replicated) schedule(outside process.Outside) error {
	r.e.startActive(r.term, outside)
	return r.term.inherit()
}

func (r replicated) fill(g *group, b *pebble.Batch) error {
	err := b.Set(keyLogged, number(g.last), nil)
	if g.erases {
		err = errors.Join(err, b.Set(keyErasure, []byte(rand.Text()), nil))
	}
	if g.lastMessage > 0 {
		err = errors.Join(err, b.Set(keyOutbox, number(g.lastMessage), nil))
	}
	return err
}

func (r replicated) commit(b *pebble.Batch, _ *pebble.WriteOptions) error {
	if b.Empty() {
		return nil
	}
	data := b.Repr() // only once, because it writes to the batch
	err := r.term.Commit(data)
	if err != nil { // the log may still use the memory, which Close and Reset would recycle
		_ = b.SetRepr(slices.Clone(data))
	}
	return err
}

func (r replicated) confirm() error { return r.term.Confirm(r.term.Context) }

// fail reports the first failure, unless the term has ended: the server then continues as a standby.
func (r replicated) fail(err error) {
	failure := fmt.Errorf("the engine has stopped: %w", err)
	r.stop(cmp.Or(context.Cause(r.term.Context), failure))
	if context.Cause(r.e.life) == failure {
		r.e.options.report(failure)
	}
}
