// This file lets operators and tests list and change processes, through any gateway. Its methods are those of execution.ProcessExecutor.

package mirror

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/stateful-entities/sfc/backends/internal/cluster/leader"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/rollback"
	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/workflow/upgrade"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
	"github.com/stateful-entities/sfc/runner/txn"
)

// now returns the time of requests.
func (m *Mirror) now() time.Time {
	if m.o.Clock != nil {
		return m.o.Clock.Now()
	}
	return time.Now()
}

// ProcessMetrics returns the metrics of the processes.
func (m *Mirror) ProcessMetrics() prometheus.Collector { return m.metrics }

func (m *Mirror) countProcesses(now time.Time) (process.Counts, error) {
	if r := m.current(); r != nil {
		return r.db.CountProcesses(now)
	}
	return process.Counts{}, errors.New("the mirror is not open")
}

// IsLeader reports whether this gateway is the leader, even if processes are held.
func (m *Mirror) IsLeader() bool {
	state := m.o.Control.Leased()
	return m.isAlone() || state != nil && m.election.Leads(state)
}

// CheckFolder returns a [storage.UnfitError] if the mirror's data folder, as it was left, has processes that the program cannot let go on, and
// a [rollback.LossError] if it has values that the program would lose. The folder is then unchanged, so the previous program can go on.
// CheckFolder must be called before [Mirror.Run], which deals with all other errors.
func (m *Mirror) CheckFolder() error {
	if _, err := os.Stat(m.folder()); err != nil {
		return nil
	}
	o := m.storageOptions()
	o.Hold, o.AcceptLoss, o.Archiver = false, m.o.AcceptLoss, m.o.Archiver
	db, err := storage.Open(m.folder(), m.o.Program, m.o.IR, o)
	if unfit := (storage.UnfitError{}); errors.As(err, &unfit) {
		return unfit
	}
	if loss := new(rollback.LossError); errors.As(err, &loss) {
		return loss
	}
	if err != nil {
		return nil
	}
	return db.Close()
}

// CheckProcesses is like [Mirror.CheckFolder] for a mirror that has caught up. It also returns the errors of reads.
func (m *Mirror) CheckProcesses(ctx context.Context) error {
	return m.read(ctx, func(db *storage.Engine) error { return db.CheckProcesses(ctx) })
}

// read is like [Mirror.Read], but waits for at most Options.Timeout.
func (m *Mirror) read(ctx context.Context, f func(*storage.Engine) error) error {
	ctx, cancel := context.WithTimeout(ctx, m.o.Timeout)
	defer cancel()
	return m.Read(ctx, f)
}

// Processes returns a part of the list of processes.
func (m *Mirror) Processes(ctx context.Context, after uint64, limit int, failed bool) (list []api.Process, next uint64, err error) {
	return tracker.NewDescriber(m, m.o.Program, jsonvalue.For(m.o.Program), m.now()).Page(ctx, after, limit, failed)
}

// Retry makes the failed call of a process again.
func (m *Mirror) Retry(ctx context.Context, id uint64) error {
	return m.change(ctx, id, func(p process.Process) (*process.Process, error) { return &p, p.Retry(m.now()) })
}

// Restart makes a process begin again.
func (m *Mirror) Restart(ctx context.Context, id uint64) error { return m.abandon(ctx, id, true) }

// Drop removes a process.
func (m *Mirror) Drop(ctx context.Context, id uint64) error { return m.abandon(ctx, id, false) }

func (m *Mirror) abandon(ctx context.Context, id uint64, restart bool) error {
	return m.change(ctx, id, func(p process.Process) (*process.Process, error) {
		return p.Abandon(m.o.Program, restart, m.now()), nil
	})
}

// Census returns the versions of the program that matter for its processes, and where these are.
func (m *Mirror) Census(ctx context.Context) (c *upgrade.Census, err error) {
	err = m.read(ctx, func(db *storage.Engine) error { c, err = db.Census(ctx); return err })
	return c, err
}

// Move takes a process from old code into new code, unless dry is set.
func (m *Mirror) Move(ctx context.Context, id uint64, dry bool) (move api.Move, err error) {
	err = m.replaceProcess(ctx, id, func(db *storage.Engine, p *process.Process) (after *process.Process, err error) {
		if after, move, err = db.Moved(p); dry || move.OldVersion == 0 {
			after = p
		}
		return after, err
	})
	return move, err
}

// change is like replaceProcess for a process that is retried, restarted or dropped.
func (m *Mirror) change(ctx context.Context, id uint64, f func(process.Process) (*process.Process, error)) error {
	return m.replaceProcess(ctx, id, func(db *storage.Engine, p *process.Process) (*process.Process, error) {
		before := *p
		if p.Failure != nil { // the rules for a failed process only apply while it is one
			_ = db.Adopt(&before) // if it does not fit, it may after a restart
		}
		after, err := f(before)
		if err != nil || after == nil || after.Track.HasEnded() {
			return after, err
		}
		if err := db.Adopt(after); err != nil {
			return nil, storage.OtherVersion(id, err)
		}
		if _, err := db.TakeNewCode(after, true); err != nil {
			return nil, storage.OtherVersion(id, err)
		}
		return after, nil
	})
}

// replaceProcess replaces a process by the result of f, or removes it if that is nil. It does nothing if f returns its argument. It only tries again if the
// engine has certainly changed nothing.
func (m *Mirror) replaceProcess(ctx context.Context, id uint64, f func(*storage.Engine, *process.Process) (*process.Process, error)) error {
	for end := time.Now().Add(m.o.Timeout); time.Now().Before(end); feed.Sleep(ctx, feed.Lease/50) {
		var before, after *process.Process
		err := m.read(ctx, func(db *storage.Engine) (err error) {
			if before, err = db.Process(id); err == nil {
				after, err = f(db, before)
			}
			return err
		})
		if err != nil || after == before {
			return err
		}
		kind := txn.Replace
		if after != nil && after.Abandoned != nil { // the process is replaced in the transaction that cleans up
			kind = txn.Turn
		}
		if _, fail := m.o.Ask(ctx, leader.Request(kind, before, after)); fail == nil {
			return nil
		} else if fail.Code != txn.Stale {
			return fail
		}
	}
	return execution.Errorf("Conflict", "process %d has been running all the time: try again", id)
}

// Resume lets the processes go on that are held. It returns an error if the program does not fit them.
func (m *Mirror) Resume(ctx context.Context) error {
	state, err := m.o.Control.Read(ctx)
	switch {
	case err != nil:
		return err
	case state.Refusal(true) != nil:
		return state.Refusal(true)
	case !m.Held():
		return nil
	}
	if err := m.CheckProcesses(ctx); err != nil {
		return err
	}
	if m.held.Store(false); !state.Held {
		return nil
	}
	return m.o.Control.SetHeld(ctx, false)
}

// lastYear is the year in which the times of package txn, which are nanoseconds since 1970, overflow.
const lastYear = 2262

// Advance moves the virtual clock by d.
func (m *Mirror) Advance(ctx context.Context, d time.Duration) error {
	if m.now().Add(d).Year() >= lastYear {
		return execution.Errorf("InvalidArgument", "the clock of this target ends with the year %d: advance it by less", lastYear-1)
	}
	defer m.collector.Poll(ctx)
	if !m.hasProcesses(ctx) || m.o.Control.Last().Final {
		m.o.Clock.Set(m.now().Add(d))
		return nil
	}
	s, err := m.scheduler(ctx)
	if err != nil {
		return err
	}
	return s.Advance(ctx, m.o.Clock, d)
}

// Answer sets what a function outside of the program returns.
func (m *Mirror) Answer(ctx context.Context, function string, results []json.RawMessage, name string) error {
	if !m.hasProcesses(ctx) {
		return process.NotCalled(function)
	}
	s, err := m.scheduler(ctx)
	if err != nil {
		return err
	}
	return s.Answer(ctx, function, results, name)
}

// scheduler waits until this gateway schedules processes.
func (m *Mirror) scheduler(ctx context.Context) (*process.Scheduler, error) {
	ctx, cancel := context.WithTimeout(ctx, m.o.Timeout)
	defer cancel()
	s, err := m.leader.Scheduler(ctx)
	if err != nil {
		return nil, execution.Errorf("Unavailable", "this gateway does not schedule the processes: with --virtual-clock it must be the only one, and its mirror must work")
	}
	return s, nil
}
