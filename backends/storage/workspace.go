// This file has what is common to all runs that may be discarded.

package storage

import (
	"context"
	"log/slog"

	"github.com/stateful-entities/sfc/internal/base/logging"
	"github.com/stateful-entities/sfc/internal/base/meter"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// errDiscarded stops a run whose outcome nobody will see.
var errDiscarded error = runner.Stop{Code: "Conflict"}

// A workspace runs one request or turn at a time, notes what it touches, and holds its log back.
type workspace struct {
	transactor *execution.Transactor
	enc        *runner.Encoder
	handler    slog.Handler
	limit      int64 // of held

	drawer
	meter   meter.Meter
	touched []access // may have an entity several times
	records []slog.Record
	held    int64 // estimated bytes of the records and the private copies
	stopped bool  // the outcome is incomplete, and must be discarded
	reruns  bool  // the runner has asked for that
}

func newWorkspace(e *Engine) *workspace {
	w := &workspace{enc: e.program.NewEncoder(), handler: e.options.Log.Handler(), limit: e.options.Limits.Bytes}
	w.transactor = execution.NewTransactor(e.program, e.options.Limits, slog.New(heldLog{w.handler, w}))
	w.transactor.Chaos = e.options.Chaos
	w.meter.Rerun = w.rerun
	return w
}

// rerun is the meter's. A run that is stopped has only failed because of that.
func (w *workspace) rerun() {
	if !w.stopped {
		w.stopped, w.reruns = true, true
	}
}

// reset prepares the workspace for the next run.
func (w *workspace) reset() {
	clear(w.touched)
	w.reruns = false
	w.touched, w.records, w.held, w.stopped, w.meter.Clock = w.touched[:0], nil, 0, false, false
}

// Meter implements [meter.Store].
func (w *workspace) Meter() *meter.Meter { return &w.meter }

func (w *workspace) touch(ty *runner.EntityType, key string, writes bool) {
	w.touched = append(w.touched, access{entityID{ty, key}, writes})
}

// hold accounts for memory that is kept until the run ends, and stops the run if that is too much.
func (w *workspace) hold(bytes int) {
	w.held += int64(bytes)
	w.stopped = w.stopped || w.mustRunInPlace()
}

// mustRunInPlace reports whether the task must run in place, where nothing is held or metered.
func (w *workspace) mustRunInPlace() bool { return w.held > w.limit || w.reruns }

// writeLog writes the lines of a run that takes effect.
func (w *workspace) writeLog() {
	for _, r := range w.records {
		_ = w.handler.Handle(context.Background(), r) // as slog.Logger does
	}
	w.records = nil
}

// heldLog is the handler for the output of entity code. The transactor calls neither WithAttrs nor WithGroup.
type heldLog struct {
	slog.Handler
	w *workspace
}

// recordBytes is the memory of a record without its message.
const recordBytes = 512

func (l heldLog) Handle(_ context.Context, r slog.Record) error {
	size := recordBytes + len(r.Message)
	for a := range r.Attrs {
		size += logging.Size(a)
	}
	if l.w.hold(size); !l.w.stopped {
		l.w.records = append(l.w.records, r.Clone())
	}
	return nil
}
