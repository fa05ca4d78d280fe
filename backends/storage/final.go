// This file stops all writes for a final backup.

package storage

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/stateful-entities/sfc/runner/execution"
)

var _ execution.Finalizer = (*Engine)(nil)

// finalFile is the name of a file in a data folder. While it exists, the engine refuses writes and holds all processes. Backups
// do not contain it.
const finalFile = "final"

// hasFile reports whether the data folder has a file with the given name.
func (e *Engine) hasFile(name string) (bool, error) {
	_, err := os.Stat(filepath.Join(e.watch.dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// SetFinal implements [execution.Finalizer].
func (e *Engine) SetFinal(ctx context.Context, final bool) error {
	e.finalizing.Lock()
	defer e.finalizing.Unlock()
	name := filepath.Join(e.watch.dir, finalFile)
	var err error
	if final {
		err = os.WriteFile(name, nil, 0o600)
	} else if err = os.Remove(name); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if err := errors.Join(err, syncFolder(e.options.fs, e.watch.dir)); err != nil {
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
			return e.onExecutor(func(*executor) error { return nil })
		})
	}
	if e.held.Load() || e.options.VirtualClock != nil {
		return nil
	}
	return e.scheduler.Resume(ctx)
}
