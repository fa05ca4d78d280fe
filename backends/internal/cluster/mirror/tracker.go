// This file implements [tracker.Tracker].

package mirror

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"math"
	"slices"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner/execution"
)

// Waiters implements [tracker.Tracker]. It returns nil on a gateway without replicas, where callers
// must poll.
func (m *Mirror) Waiters() *tracker.Waiters {
	if s := m.first(); s != nil {
		return &s.waiters
	}
	return nil
}

var calledOp = define(handler{name: "called"}, func(ctx context.Context, at site, request string) (*process.Process, error) {
	return at.db.Tracker().Called(ctx, request)
})

// Called implements [tracker.Tracker].
func (m *Mirror) Called(ctx context.Context, request string) (*process.Process, error) {
	if err := m.admit(ctx); err != nil {
		return nil, err
	}
	owner := shardOf("", track.Address(request), m.o.Control.Last().ShardCount())
	results, err := calledOp.ask(ctx, m, audience{shards: []int{owner}}, request)
	if err != nil {
		return nil, err
	}
	return results[0].value, nil
}

// listing says which processes a shard lists.
type listing struct {
	Ended bool   `json:"ended"`
	After uint64 `json:"after"`
	Limit int    `json:"limit"`
}

// A listed is a process in a list.
type listed struct {
	Process *process.Process `json:"process"`
	Unfit   string           `json:"unfit,omitempty"`
}

// A page is the beginning of a shard's list.
type page struct {
	List    []listed `json:"list"`
	HasMore bool     `json:"more"`
}

// Callers often want only the first process, so the first page is short.
const (
	firstPage, laterPages = 128, 4096 // processes
	maxPage               = 4 << 20   // bytes, roughly
)

// listOp needs replicas that run the asker's version of the program, because a replica lists
// processes in the form of its own version.
var listOp = define(handler{name: "list processes", versions: ownVersion, isHeavy: true}, func(ctx context.Context, at site, want listing) (x page, err error) {
	size := 0
	err = at.db.Tracker().Each(ctx, want.Ended, want.After, func(p *process.Process, unfit error) bool {
		x.HasMore = len(x.List) == want.Limit || size > maxPage
		if x.HasMore {
			return false
		}
		at.attempts.addTo(p)
		entry := listed{Process: p}
		if unfit != nil {
			entry.Unfit = unfit.Error()
		}
		x.List = append(x.List, entry)
		size += len(p.Arguments) + len(p.Stack) + len(p.Call) + len(p.Track.History)
		if p.Track.Response != nil {
			size += len(p.Track.Response.Result)
		}
		return true
	})
	return x, err
})

// Each implements [tracker.Tracker]. It asks the shards for pages, each time at a new barrier.
func (m *Mirror) Each(ctx context.Context, ended bool, after uint64, f func(*process.Process, error) bool) error {
	// Do not charge the request's memory budget, because only one page is kept at a time.
	ctx = context.WithValue(ctx, execution.BudgetKey{}, nil)
	for want := (listing{ended, after, firstPage}); ; want.Limit = laterPages {
		pages, err := listOp.read(ctx, m, want)
		if err != nil {
			return err
		}
		var all []listed
		end := uint64(math.MaxUint64) // The list is complete up to this id.
		for _, x := range pages {
			all = append(all, x.List...)
			if x.HasMore {
				end = min(end, x.List[len(x.List)-1].Process.ID)
			}
		}
		slices.SortFunc(all, func(a, b listed) int { return cmp.Compare(a.Process.ID, b.Process.ID) })
		for _, x := range all {
			if x.Process.ID <= end && !f(x.Process, x.unfit()) {
				return nil
			}
		}
		if end == math.MaxUint64 {
			return nil
		}
		want.After = end
	}
}

// unfit returns why the program cannot continue the process, or nil.
func (x listed) unfit() error {
	if x.Unfit == "" {
		return nil
	}
	return errors.New(x.Unfit)
}

// Attempts implements [tracker.Tracker]. It returns nil, because the processes that [Mirror.Each]
// lists already include their failed attempts.
func (*Mirror) Attempts() []process.Attempts { return nil }

// hasten is a special value of Attempts.Count. A record of the feed with this value asks the leader
// to make the next attempts of a process's outside calls now.
const hasten = -1

// Hasten implements [tracker.Tracker].
func (m *Mirror) Hasten(ctx context.Context, id uint64) error {
	if s := m.whole(); s != nil && m.o.Clock != nil {
		return s.leader.Hasten(ctx, id)
	}
	return feed.AppendAttempts(m.o.Feed, process.Attempts{Process: id, Count: hasten})
}

// sweep deletes the ended processes that have expired.
func (s *shard) sweep(ctx context.Context) error {
	if r := s.current(); r != nil {
		if err := r.db.Tracker().(interface{ Sweep(context.Context) error }).Sweep(ctx); r == s.current() {
			return err
		}
	}
	return nil
}

// eachResponse calls f with the address and the JSON of each ended process in db that a client has
// called.
func eachResponse(ctx context.Context, db *storage.Engine, f func(address string, text []byte) error) (err error) {
	failed := db.Tracker().Each(ctx, true, 0, func(p *process.Process, _ error) bool {
		if p.Track.Called != "" {
			var text []byte
			if text, err = json.Marshal(p); err == nil {
				err = f(track.Address(p.Track.Request), text)
			}
		}
		return err == nil
	})
	return errors.Join(failed, err)
}
