// This file keeps the state of a deployment, which every engine and gateway obeys.

package feed

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"strings"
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
	Version int `json:"version"`
	// First is the epoch of a feed that began with the deployment. The first record that sets it wins.
	First   int64   `json:"first"`
	Later   int64   `json:"epoch"` // epoch that has replaced it; Off if the feed is turned off
	Final   bool    `json:"final"` // writes are refused
	Restore Restore `json:"restore"`
	Held    bool    `json:"held"`    // no process goes on
	Rewound int64   `json:"rewound"` // the last epoch in which the engine was set back to a savepoint
	Shards  int     `json:"shards"`  // number of mirror shards, 0 for one; the first record wins
	Shard           // the state of shard 0

	// Environment has the names of the settings of the gateway that has started last, separated by spaces.
	Environment string `json:"environment v1"`
	// Erasure changes with each erasure, so that gateways that do not read the feed learn of erasures.
	Erasure int64 `json:"erasure v1"`

	others   map[int]Shard // the other shards, by their numbers
	programs []*Program    // see programs.go
	next     int64         // offset of the next record
}

// A Shard is the state of one shard of the mirror. The keys of the records of shard 2 begin with
// "shard 2 ", and those of shard 0 have no such prefix.
type Shard struct {
	Snapshot Snapshot `json:"snapshot"`
	Leader   string   `json:"leader"` // the gateway that schedules the processes; see leader.go

	tenure tenure
	read   time.Time // when the fetch began that found no further record
}

// ShardCount returns the number of shards of the mirror.
func (s *State) ShardCount() int { return max(s.Shards, 1) }

// Of returns the state of a shard.
func (s *State) Of(shard int) Shard {
	if shard == 0 {
		return s.Shard
	}
	other := s.others[shard]
	other.read = s.read
	return other
}

// Needed returns the offset of the first record in the feed that a shard other than the given one
// may need.
func (s *State) Needed(except int) int64 {
	needed := int64(math.MaxInt64)
	for shard := range s.ShardCount() {
		if shard != except {
			needed = min(needed, s.Of(shard).Snapshot.Kept)
		}
	}
	return needed
}

// The versions of the control log's format. Only a mirror with several shards has records of
// shardsVersion. Earlier releases refuse such records, which keeps their servers from becoming
// leaders and from trimming the feed.
const (
	version       = 1
	shardsVersion = 2
)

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
	Feed     int64 `json:"feed"` // offset of the first feed record that the copy needs
	// Kept is like Feed, but also covers what the previous copy needs. Earlier releases do not set it.
	Kept int64 `json:"kept"`
	Made int64 `json:"made v1,omitempty"` // in Unix seconds; earlier releases do not set it

	// IsLate says that the copy was made of a folder that replaced a lost folder, and began at the end
	// of the feed. Such a copy has a gap, and lacks all earlier requests. Earlier releases do not set
	// IsLate.
	IsLate bool `json:"late v1,omitempty"`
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
		if len(b.Records) > 0 {
			s.others = maps.Clone(s.others)
		}
		for _, r := range b.Records {
			if !s.observe(r) {
				return nil, fmt.Errorf("record %d of %q is damaged, or of a newer release of sfc", r.Offset, r.Topic)
			}
		}
		if s.next = b.Next; len(b.Records) == 0 || b.Next >= b.End {
			if shortened {
				s.changeShards(func(x *Shard) { x.tenure.abandoned = true })
			}
			c.state.Store(&s)
			return nil, nil
		}
	}
}

// observe applies the next record of the log, and reports whether the record is valid.
func (s *State) observe(r kafka.Record) bool {
	before := *s
	if json.Unmarshal(r.Value, s) != nil || s.Version != version && s.Version != shardsVersion {
		return false
	}
	s.First, s.Shards, s.Shard = cmp.Or(before.First, s.First), cmp.Or(before.Shards, s.Shards), before.Shard
	s.observeProgram(r.Value)

	number, field := 0, string(r.Key)
	if strings.HasPrefix(field, "shard ") {
		if _, err := fmt.Sscanf(field, shardKey, &number, &field); err != nil {
			return false
		}
	}
	shard := s.Of(number)
	leader := shard.Leader
	// This cannot fail, because the same text was decoded into a State, which has the same fields.
	_ = json.Unmarshal(r.Value, &shard)
	shard.tenure.observe(field, leader, shard.Leader)
	s.setShard(number, shard)
	if r.Offset > max(s.next, 0) { // The missing records may have named other leaders.
		s.changeShards(func(x *Shard) { x.tenure.since, x.tenure.abandoned = time.Now(), true })
	}
	s.next = r.Offset + 1
	return true
}

// shardKey is the format of the key for a field of a shard other than 0.
const shardKey = "shard %d %s"

func (s *State) setShard(number int, shard Shard) {
	switch {
	case number == 0:
		s.Shard = shard
	case s.others == nil:
		s.others = map[int]Shard{number: shard}
	default:
		s.others[number] = shard
	}
}

// changeShards calls change for each shard that has had a record.
func (s *State) changeShards(change func(*Shard)) {
	change(&s.Shard)
	for number, shard := range s.others {
		change(&shard)
		s.others[number] = shard
	}
}

// set changes one field of the state.
func (c *Control) set(ctx context.Context, key, field string, value any) error {
	return c.setIn(ctx, version, key, field, value)
}

// setOf changes one field of a shard.
func (c *Control) setOf(ctx context.Context, shard int, field string, value any) error {
	if shard == 0 {
		return c.set(ctx, field, field, value)
	}
	return c.setIn(ctx, shardsVersion, fmt.Sprintf(shardKey, shard, field), field, value)
}

func (c *Control) setIn(ctx context.Context, version int, key, field string, value any) error {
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

// SetShards sets the number of shards of a deployment that has no feed yet. If several servers call
// it, one of them wins, as in [Control.Begin].
func (c *Control) SetShards(ctx context.Context, n int) error {
	return c.setIn(ctx, shardsVersion, fmt.Sprint("shards ", NewEpoch()), "shards", n)
}

// SetSnapshot announces a snapshot of a shard.
func (c *Control) SetSnapshot(ctx context.Context, shard int, s Snapshot) error {
	return c.setOf(ctx, shard, "snapshot", s)
}

// NoteErasure changes State.Erasure.
func (c *Control) NoteErasure(ctx context.Context) error {
	return c.set(ctx, "erasure v1", "erasure v1", NewEpoch())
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
