// This file holds processes: after a restore, so that a copy charges no cards, and when somebody asks for it.

package storage

import (
	"context"
	"errors"

	"github.com/cockroachdb/pebble/v2"

	"github.com/stateful-entities/sfc/runner/execution"
)

// HeldFile is the name of a file in a data folder. While it exists, programs that open the folder let no process go on.
const HeldFile = "held"

// findHeld reads from the options and the data folder whether processes are held.
func (e *Engine) findHeld() error {
	held, err := e.role.hasMark(HeldFile)
	final, failed := e.role.hasMark(finalFile)
	e.held.Store(e.options.Hold || held)
	e.final.Store(final)
	return errors.Join(err, failed)
}

// Held reports whether no process goes on.
func (e *Engine) Held() bool { return e.held.Load() || e.final.Load() }

// Resume lets the processes go on that are held. It returns an error if the program does not fit them.
func (e *Engine) Resume(ctx context.Context) error {
	e.finalizing.Lock()
	defer e.finalizing.Unlock()
	if e.final.Load() {
		return execution.Final()
	}
	if !e.held.Load() {
		return nil
	}
	if e.hasFailed() {
		return e.gone()
	}
	programs, err := programsOf(e.db)
	if err != nil {
		return err
	}
	b := e.db.NewBatch()
	defer b.Close()
	if err := adoptProcesses(e.db, b, e.program, programs, programs[len(programs)-1], e.options.Log); err != nil {
		return err
	}
	if err := e.commitBatch(b, pebble.Sync); err != nil {
		return err
	}
	if err := e.role.setMark(HeldFile, false); err != nil {
		return err
	}
	e.held.Store(false)
	if e.options.VirtualClock != nil { // processes go on when the clock is moved, and no function outside is called
		return nil
	}
	return e.scheduler.Resume(ctx)
}
