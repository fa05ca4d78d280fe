// This file stops all writes for a final backup.

package storage

import (
	"context"

	"github.com/stateful-entities/sfc/runner/execution"
)

var _ execution.Finalizer = (*Engine)(nil)

// finalFile is the name of a file in a data folder. While it exists, the engine refuses writes and holds all processes. Backups
// do not contain it.
const finalFile = "final"

// SetFinal implements [execution.Finalizer].
func (e *Engine) SetFinal(ctx context.Context, final bool) error {
	e.finalizing.Lock()
	defer e.finalizing.Unlock()
	if err := e.role.setMark(finalFile, final); err != nil {
		return err
	}
	// Processes pause before requests are refused, and continue after that: a process whose call is refused would fail.
	ctx = context.WithoutCancel(ctx)
	if !final {
		e.final.Store(false)
	}
	if err := e.scheduler.Pause(ctx, final); err != nil {
		return err
	}
	if final {
		e.final.Store(true)
		return e.scheduler.Do(ctx, func() error { // what has changed the folder before is on disk after this
			if err := e.settle(func(uint64) bool { return true }); err != nil {
				return err
			}
			return e.onExecutor(func(*executor) error { return nil })
		})
	}
	if e.held.Load() || e.options.VirtualClock != nil {
		return nil
	}
	return e.scheduler.Resume(ctx)
}
