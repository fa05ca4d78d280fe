// This file lets operators and tests list and change processes, through any gateway. Its methods
// are those of execution.ProcessExecutor.

package mirror

import (
	"context"
	"encoding/json"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/cluster/leader"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/workflow/upgrade"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
	"github.com/stateful-entities/sfc/runner/txn"
)

// Processes returns a part of the list of processes.
func (m *Mirror) Processes(ctx context.Context, after uint64, limit int, failed bool) (list []api.Process, next uint64, err error) {
	if m == nil {
		return nil, 0, ErrNoGateway
	}
	return tracker.NewDescriber(m, m.o.Program, jsonvalue.For(m.o.Program), m.now()).Page(ctx, after, limit, failed)
}

// Retry makes the failed call of a process again.
func (m *Mirror) Retry(ctx context.Context, id uint64) error {
	_, err := m.change(ctx, change{ID: id, Kind: retry})
	return err
}

// Restart makes a process begin again.
func (m *Mirror) Restart(ctx context.Context, id uint64) error {
	_, err := m.change(ctx, change{ID: id, Kind: restart})
	return err
}

// Drop removes a process.
func (m *Mirror) Drop(ctx context.Context, id uint64) error {
	_, err := m.change(ctx, change{ID: id, Kind: drop})
	return err
}

// Move switches a process from old code to new code. If dry is set, Move changes nothing.
func (m *Mirror) Move(ctx context.Context, id uint64, dry bool) (api.Move, error) {
	return m.change(ctx, change{ID: id, Kind: move, Dry: dry})
}

// A change is an operator's request to retry, restart, drop or move a process.
type change struct {
	ID   uint64 `json:"id"`
	Kind string `json:"kind"`
	Dry  bool   `json:"dry,omitempty"`
}

// The kinds of changes.
const (
	retry   = "retry"
	restart = "restart"
	drop    = "drop"
	move    = "move"
)

// A replacement is the effect of a change: the process before and after the change.
type replacement struct {
	Before *process.Process `json:"before"` // nil if the shard does not have the process
	After  *process.Process `json:"after"`  // nil if it is removed
	Stays  bool             `json:"stays"`  // nothing is to be done
	Move   api.Move         `json:"move"`
}

// changeOp makes a shard compute a replacement. The shard changes nothing; the asker sends the
// replacement to the engine.
var changeOp = define(handler{
	name: "change a process", versions: ownVersion, decides: func(x any) bool { return x.(replacement).Before != nil },
}, func(_ context.Context, at site, c change) (x replacement, err error) {
	x.Before, err = at.db.Process(c.ID)
	switch {
	case err != nil && coded(err).Code == "NotFound":
		return replacement{}, nil
	case err != nil:
	case c.Kind == move:
		x.After, x.Move, err = at.db.Moved(x.Before)
		x.Stays = c.Dry || x.Move.OldVersion == 0
	default:
		x.After, err = at.changed(*x.Before, c.Kind)
	}
	return x, err
})

// changed returns what becomes of a process that is retried, restarted or dropped.
func (at site) changed(p process.Process, kind string) (*process.Process, error) {
	// Adopt the process now, because the rules for failed processes apply only while Failure is set.
	if p.Failure != nil {
		_ = at.db.Adopt(&p) // A process that does not fit the program may fit after a restart.
	}
	after := &p
	if kind != retry {
		after = p.Abandon(at.o.Program, kind == restart, at.m.now())
	} else if err := p.Retry(at.m.now()); err != nil {
		return nil, err
	}
	if after == nil || after.Track.HasEnded() {
		return after, nil
	}
	if err := at.db.Adopt(after); err != nil {
		return nil, storage.OtherVersion(p.ID, err)
	}
	if _, err := at.db.TakeNewCode(after, true); err != nil {
		return nil, storage.OtherVersion(p.ID, err)
	}
	return after, nil
}

// change carries out a change. It only tries again if the engine has certainly changed nothing.
func (m *Mirror) change(ctx context.Context, c change) (api.Move, error) {
	for began := time.Now(); ; feed.Sleep(ctx, feed.Lease/50) {
		shards, err := changeOp.read(ctx, m, c)
		if err != nil {
			return api.Move{}, err
		}
		// If a shard has the process, its result is the only one; see handler.decides.
		x := shards[0]
		if x.Before == nil {
			return api.Move{}, process.Unknown(c.ID)
		}
		if x.Stays {
			return x.Move, nil
		}
		kind := txn.Replace
		// An abandoned process needs a turn: it is replaced in the transaction that cleans up after it.
		if x.After != nil && x.After.Abandoned != nil {
			kind = txn.Turn
		}
		_, fail := m.o.Ask(ctx, leader.Request(kind, x.Before, x.After))
		switch {
		case fail == nil:
			return x.Move, nil
		case fail.Code != txn.Stale:
			return x.Move, fail
		case time.Since(began) > m.o.Timeout:
			return x.Move, execution.Errorf("Conflict", "process %d has been running all the time: try again", c.ID)
		}
	}
}

// A census is an [upgrade.Census] that decodes its programs from JSON.
type census struct{ *upgrade.Census }

func (c *census) UnmarshalJSON(text []byte) (err error) {
	c.Census, err = upgrade.DecodeCensus(text, "the reply of a shard")
	return err
}

var censusOp = define(handler{name: "census", versions: oneVersion, isHeavy: true}, func(ctx context.Context, at site, _ none) (census, error) {
	c, err := at.db.Census(ctx)
	return census{c}, err
})

// Census returns the versions of the program that its processes depend on, and the places in the
// code at which the processes are.
func (m *Mirror) Census(ctx context.Context) (*upgrade.Census, error) {
	shards, err := censusOp.read(ctx, m, none{})
	var all []*upgrade.Census
	for _, c := range shards {
		all = append(all, c.Census)
	}
	return upgrade.Sum(all), err
}

// Resume lets the held processes continue. It returns an error if the program cannot continue them.
func (m *Mirror) Resume(ctx context.Context) error {
	if m == nil {
		return ErrNoGateway
	}
	state, err := m.o.Control.Read(ctx)
	switch {
	case err != nil:
		return err
	case state.Refusal(true) != nil:
		return state.Refusal(true)
	case !m.Held():
		return nil
	}
	holdsOnlyTopics := state.Epoch() == 0 && !m.o.Processes // without a feed, there are no processes
	if !holdsOnlyTopics {
		if err := m.admit(ctx); err != nil {
			return err
		}
		if err := m.checkProcesses(ctx, nil); err != nil {
			return err
		}
	}
	if m.held.Store(false); !state.Held {
		return nil
	}
	return m.o.Control.SetHeld(ctx, false)
}

// lastYear is the year in which the times of package txn, which are nanoseconds since 1970,
// overflow.
const lastYear = 2262

// Advance moves the virtual clock by d. Such a clock needs a mirror with one shard.
func (m *Mirror) Advance(ctx context.Context, d time.Duration) error {
	if m == nil {
		return nil
	}
	if m.now().Add(d).Year() >= lastYear {
		return execution.Errorf("InvalidArgument", "the clock of this target ends with the year %d: advance it by less", lastYear-1)
	}
	s := m.whole()
	if s != nil {
		defer s.collector.Poll(ctx)
	}
	if s == nil || !s.hasProcesses(ctx) || m.o.Control.Last().Final {
		m.o.Clock.Set(m.now().Add(d))
		return nil
	}
	scheduler, err := s.scheduler(ctx)
	if err != nil {
		return err
	}
	return scheduler.Advance(ctx, m.o.Clock, d)
}

// Answer sets what a function outside of the program returns.
func (m *Mirror) Answer(ctx context.Context, function string, results []json.RawMessage, name string) error {
	s := m.whole()
	if s == nil || !s.hasProcesses(ctx) {
		return process.NotCalled(function)
	}
	scheduler, err := s.scheduler(ctx)
	if err != nil {
		return err
	}
	return scheduler.Answer(ctx, function, results, name)
}

// scheduler waits until this gateway schedules processes.
func (s *shard) scheduler(ctx context.Context) (*process.Scheduler, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	scheduler, err := s.leader.Scheduler(ctx)
	if err != nil {
		return nil, execution.Errorf("Unavailable", "this gateway does not schedule the processes: with --virtual-clock it must be the only one, and its mirror must work")
	}
	return scheduler, nil
}
