// This file keeps the state of a deployment, which every engine and gateway obeys.

package feed

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A State is the state of a deployment. Each record of the control log is a JSON object with the version and one other field, whose
// name is the record's key. A deployment without such records has no feed, and accepts all requests.
type State struct {
	Version  int      `json:"version"`
	First    int64    `json:"first"` // epoch of a feed that began with the deployment; the first record that sets it wins
	Later    int64    `json:"epoch"` // epoch that has replaced it; Off if the feed is turned off
	Snapshot Snapshot `json:"snapshot"`
	Final    bool     `json:"final"` // writes are refused
	Restore  Restore  `json:"restore"`
	Held     bool     `json:"held"`    // no process goes on
	Leader   string   `json:"leader"`  // the gateway that schedules processes; see leader.go
	Rewound  int64    `json:"rewound"` // the last epoch in which the engine was set back to a savepoint

	// Environment has the names of the settings of the gateway that has started last, separated by spaces.
	Environment string `json:"environment v1"`

	programs []*Program // see programs.go
	tenure   tenure
	next     int64     // offset of the next record
	read     time.Time // when the fetch began that found no further record
}

// version is the version of the control log's format.
const version = 1

// Off is the value of State.Later while the feed is turned off.
const Off = -1

// NewEpoch returns a new epoch. An epoch identifies a feed: mirrors and snapshots of another one are useless.
func NewEpoch() int64 { return 1 + rand.Int64N(1<<53) }

// Epoch returns the epoch of the feed, or 0 if none is kept.
func (s *State) Epoch() int64 {
	if s.Later != 0 {
		return max(s.Later, 0)
	}
	return s.First
}

// A Snapshot describes a copy of a mirror: a backup that is split over records of the snapshot log.
type Snapshot struct {
	Epoch    int64 `json:"epoch"`
	Location       // empty if the only mirror is the original
	Feed     int64 `json:"feed"` // offset of the first record in the feed that the copy needs
}

// A Location says where a snapshot is in its log.
type Location struct {
	Key   string `json:"key"`   // of its records
	Start int64  `json:"start"` // offset of its first record
	End   int64  `json:"end"`   // offset after its last record
	Size  int64  `json:"size"`  // in bytes
}

// A Restore describes the backup that a deployment was restored from.
type Restore struct {
	Sum       string    `json:"sum"`       // identifies the backup; empty if there is none
	Done      bool      `json:"done"`      // until then, requests are refused
	Time      time.Time `json:"time"`      // of all loads; no request in the backup has a later one
	Forgotten time.Time `json:"forgotten"` // see storage.Summary
}

// Loading reports whether a backup is being restored.
func (s *State) Loading() bool { return s.Restore.Sum != "" && !s.Restore.Done }

// CollectionRefusal returns an error if the engine may have handles of signals that the mirrors of this epoch have seen go, and otherwise nil.
func (s *State) CollectionRefusal() *sfc.Error {
	if s.Rewound == 0 || s.Rewound != s.Epoch() {
		return nil
	}
	return execution.Errorf("Unavailable", "the job may have been restored from a savepoint: run `sfc cluster mirror`")
}

// Refusal returns the error for a request that the deployment does not accept at present, or nil.
func (s *State) Refusal(writes bool) *sfc.Error {
	switch {
	case s.Loading():
		return execution.Errorf("Unavailable", "a backup is being restored: if that was interrupted, start the server with the same --restore again")
	case s.Final && writes:
		return execution.Final()
	}
	return nil
}

// Lease is how long a server may act on the state that it has read. So after a change, whoever has made it waits this long, and then
// knows that all servers obey. Only the rates of the servers' clocks matter.
const Lease = time.Second

// refusingLease is the lease of a state that refuses requests, so that they are accepted again soon.
const refusingLease = Lease / 10

// A Control reads and changes the state of a deployment. It reads only when it is asked, and is safe for concurrent use. It implements
// txn.Deployment.
type Control struct {
	log     Log
	state   atomic.Pointer[State]
	reading singleflight.Group
}

// NewControl returns the control of the deployment with the given control log.
func NewControl(log Log) *Control {
	c := &Control{log: log}
	c.state.Store(&State{next: kafka.Start})
	return c
}

// Last returns the state that was read last, without waiting.
func (c *Control) Last() *State { return c.state.Load() }

// Epoch returns the epoch of [Control.Last].
func (c *Control) Epoch() int64 { return c.Last().Epoch() }

// Forgot implements txn.Deployment.
func (c *Control) Forgot(id string) bool {
	made, ok := api.MadeAt(id)
	return ok && !made.After(c.Last().Restore.Forgotten)
}

// Leased returns the state if its lease holds, and nil otherwise. It renews a lease in the background when half of it is over.
func (c *Control) Leased() *State {
	s, lease := c.Last(), Lease
	if s.Refusal(true) != nil {
		lease = refusingLease
	}
	age := time.Since(s.read)
	if age > lease/2 {
		c.reading.DoChan("", c.refresh)
	}
	if age >= lease {
		return nil
	}
	return s
}

// Get returns a state whose lease holds. If the log cannot be read, Get tries again until ctx ends.
func (c *Control) Get(ctx context.Context) (*State, error) {
	if s := c.Leased(); s != nil {
		return s, nil
	}
	return c.Read(ctx)
}

// Read is like [Control.Get], but the state includes all changes that were made before the call.
func (c *Control) Read(ctx context.Context) (*State, error) {
	var failed error
	for begin := time.Now(); ; {
		if s := c.Last(); !s.read.Before(begin) {
			return s, nil
		}
		select {
		case r := <-c.reading.DoChan("", c.refresh):
			if failed = r.Err; failed != nil {
				Sleep(ctx, 50*time.Millisecond)
			}
		case <-ctx.Done():
		}
		if err := ctx.Err(); err != nil {
			if failed != nil {
				err = failed
			}
			return nil, fmt.Errorf("the state of the deployment cannot be read: %w", err)
		}
	}
}

// refresh reads the log to its end.
//
// A log can become shorter, as after a power failure of a single broker. Then refresh forgets the state and reads from the start, to agree with
// servers that start later. The lost records may have named another leader, so the tenure begins anew and counts as abandoned.
func (c *Control) refresh() (any, error) {
	for s, shortened := *c.Last(), false; ; {
		s.read = time.Now()
		b, err := c.log.Fetch(s.next, 0)
		if errors.Is(err, kafka.ErrDeleted) && !shortened {
			s, shortened = State{next: kafka.Start}, true
			continue
		}
		if err != nil {
			return nil, err
		}
		for _, r := range b.Records {
			first, leader := s.First, s.Leader
			if err := json.Unmarshal(r.Value, &s); err != nil || s.Version != version {
				return nil, fmt.Errorf("record %d of %q is damaged, or of a newer release of sfc", r.Offset, r.Topic)
			}
			if first != 0 {
				s.First = first
			}
			s.observeProgram(r.Value)
			s.tenure.observe(r, s.next, leader, s.Leader)
			s.next = r.Offset + 1
		}
		if s.next = b.Next; len(b.Records) == 0 || b.Next >= b.End {
			s.tenure.abandoned = s.tenure.abandoned || shortened
			c.state.Store(&s)
			return nil, nil
		}
	}
}

// set changes one field of the state.
func (c *Control) set(ctx context.Context, key, field string, value any) error {
	text, err := json.Marshal(map[string]any{"version": version, field: value})
	if err == nil {
		_, err = c.log.Append([]byte(key), text)
	}
	if err == nil {
		_, err = c.Read(ctx)
	}
	return err
}

// Begin starts the feed of a deployment that has not run any request. If several servers call it, one of them wins. Their records
// have different keys, so that compaction keeps the first.
func (c *Control) Begin(ctx context.Context) error {
	epoch := NewEpoch()
	return c.set(ctx, fmt.Sprint("first ", epoch), "first", epoch)
}

// SetSnapshot announces a snapshot.
func (c *Control) SetSnapshot(ctx context.Context, s Snapshot) error {
	return c.set(ctx, "snapshot", "snapshot", s)
}

// SetEpoch replaces the feed. Like the methods below, it returns when all servers obey.
func (c *Control) SetEpoch(ctx context.Context, epoch int64) error {
	return c.enforce(ctx, "epoch", epoch, Lease)
}

// SetFinal refuses writes, or accepts them again.
func (c *Control) SetFinal(ctx context.Context, final bool) error {
	if final {
		return c.enforce(ctx, "final", true, Lease)
	}
	return c.enforce(ctx, "final", false, refusingLease)
}

// SetEnvironment sets State.Environment.
func (c *Control) SetEnvironment(ctx context.Context, names string) error {
	return c.enforce(ctx, "environment v1", names, Lease)
}

// SetHeld holds the processes, or lets them go on.
func (c *Control) SetHeld(ctx context.Context, held bool) error {
	return c.enforce(ctx, "held", held, Lease)
}

// SetRewound must be called before the engine is set back to a savepoint. The engine then refuses to delete signals until the next epoch. A gap
// in the feed would not do: it does not stop the deletions that are on their way, or that the engine replays.
func (c *Control) SetRewound(ctx context.Context) error {
	s, err := c.Read(ctx)
	if err != nil || s.Epoch() == 0 {
		return err
	}
	return c.enforce(ctx, "rewound", s.Epoch(), Lease)
}

// SetRestore begins, ends or abandons a restore.
func (c *Control) SetRestore(ctx context.Context, r Restore) error {
	if r.Sum != "" && !r.Done {
		return c.enforce(ctx, "restore", r, Lease)
	}
	return c.enforce(ctx, "restore", r, refusingLease)
}

// enforce changes a field, and waits until leases of the given length have expired, with a margin for clocks that drift.
func (c *Control) enforce(ctx context.Context, field string, value any, lease time.Duration) error {
	if err := c.set(ctx, field, field, value); err != nil {
		return err
	}
	Sleep(ctx, lease+lease/10)
	return ctx.Err()
}

// Sleep waits for a time, or until ctx ends.
func Sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
