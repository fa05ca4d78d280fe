// This file starts and stops a gateway's part of the mirror.

// Package mirror keeps a copy of a deployment's entities, recorded answers and processes in its
// gateways. The copy is divided into shards by the hash of each address's key, and a gateway has
// replicas of some shards, or of none. A replica is a data folder of the storage engine, which
// therefore answers queries and makes backups as it does on the target native.
//
//	shard.go      runs one replica, and waits for it
//	follow.go     reads the feed, and applies whole transactions in their serial order
//	share.go      decides what belongs to a shard
//	snapshot.go   starts a replica from a snapshot, writes snapshots, and deletes the beginning of
//	              the feed
//	ask.go        asks shards a question; tally.go decides when their replies suffice
//	answer.go     answers questions
//	query.go      asks queries, and for the health of the shards
//	backup.go     makes backups
//	rebuild.go    rebuilds a mirror that has a gap; report.go asks the engine for states
//	restore.go    loads a backup into the engine; reshard.go divides the backup among the shards
//	lead.go       decides when this gateway schedules processes
//	process.go    changes them for operators; tracker.go lists them
//	programs.go   knows the versions that have written them
//	erase.go      erases what remains of deleted entities
//	archive.go    decides when a replica is archived
//	collect.go    deletes the records of unreachable signals
//
// Every replica reads the whole feed and puts all transactions into their serial order, but stores
// only the data of its own shard. To ask the shards a question, a gateway appends a barrier to the
// feed, which enters the serial order like a transaction. Each replica takes a snapshot exactly at
// the barrier, and answers from that snapshot.
//
// Invariant: at a barrier, the union of the shards is the state after a prefix of the serial order,
// and that prefix includes every request that was answered before the barrier was sent. The order
// depends only on the feed, so all shards have the same prefix. If one shard answered from a
// slightly later state instead, a sum could include the deposit of a transfer, but not its
// withdrawal.
package mirror

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/internal/archiver"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/rollback"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// Options configure a [Mirror].
type Options struct {
	AcceptLoss string // as in [storage.Options]; applies to [Mirror.CheckFolder] and to restores

	Shards int                  // of the deployment; 0 means one
	Keeps  func(shard int) bool // reports whether this gateway has a replica of a shard; nil for all

	Dir     string // for the data folders and temporary folders
	Program *runner.Program
	IR      []byte
	Limits  runner.Limits
	Horizon time.Duration // how long answers stay recorded
	Timeout time.Duration // how long to wait for a silent shard; default 30 seconds

	Processes bool // whether the program starts processes
	History   bool // whether processes record their steps
	Turns     int  // maximum number of turns that a leader has in flight
	Outside   []execution.Outside
	Clock     *execution.Clock // nil unless the clock is virtual

	Control *feed.Control
	Feed    feed.Log
	// Snapshots returns the log for the snapshots of a shard. It is nil if no other gateway can read
	// the feed. Then the feed is deleted as soon as it is applied.
	Snapshots func(shard int) feed.Log
	// Replies is the log to which this gateway appends its replies to all other gateways. OpenReplies
	// returns the partition of that log that has the records with the given key, and creates the log
	// if it is missing.
	Replies     feed.Log
	OpenReplies func(key string) (feed.Log, error)
	// SnapshotAfter is the least length of the feed between two snapshots, in bytes; default 64 MiB.
	SnapshotAfter int64
	// Lossy says that Kafka may abort a transaction whose effects the engine keeps. Flink does not
	// notice that.
	Lossy bool
	// Ask sends a request to the engine, and returns its answer.
	Ask func(context.Context, txn.Request) (txn.Answer, *sfc.Error)
	// Erased, unless nil, is called when this gateway has learned of an erasure. It must not block.
	Erased    func()
	Archivers map[int]*archiver.Archiver // by shard; may be nil
	Log       *slog.Logger
}

// A Mirror is a gateway's part of the mirror, and its access to the rest. It is safe for concurrent
// use. A nil Mirror is that of a server without a gateway, and refuses all reads.
type Mirror struct {
	o      Options
	name   string                        // identifies this gateway until it stops
	types  map[string]*runner.EntityType // by name
	shards []*shard                      // the shards that this gateway stores, by ascending number

	life context.Context // ends when the gateway no longer asks or answers
	end  context.CancelFunc

	asker      asker
	held       atomic.Bool // see Hold
	rebuilding sync.Mutex  // locked by Rebuild
	deploying  bool        // see CheckUpgrade
}

// New returns a mirror. It follows the feed during [Mirror.Run].
func New(o Options) *Mirror {
	o.Shards, o.SnapshotAfter, o.Timeout = max(o.Shards, 1), cmp.Or(o.SnapshotAfter, 64<<20), cmp.Or(o.Timeout, 30*time.Second)
	m := &Mirror{o: o, name: rand.Text(), types: map[string]*runner.EntityType{}}
	m.life, m.end = context.WithCancel(context.Background())
	m.asker.open = map[uint64]*question{}
	for _, ty := range o.Program.Types {
		m.types[ty.Name] = ty
	}
	for number := range o.Shards {
		if o.Keeps == nil || o.Keeps(number) {
			m.shards = append(m.shards, newShard(m, number))
		}
	}
	return m
}

// Run follows the feed until ctx ends, applies what the feed has by then, and closes the data
// folders. It logs problems, and tries again.
func (m *Mirror) Run(ctx context.Context) error {
	errs := make([]error, len(m.shards))
	var running sync.WaitGroup
	for i, s := range m.shards {
		running.Go(func() { errs[i] = s.run(ctx) })
	}
	if len(m.shards) == 0 && m.o.Erased != nil {
		m.watchErasures(ctx)
	}
	<-ctx.Done()
	m.stopAsking()
	running.Wait()
	return errors.Join(errs...)
}

// forEach calls f with all of this gateway's shards at once.
func (m *Mirror) forEach(f func(*shard)) {
	var all sync.WaitGroup
	for _, s := range m.shards {
		all.Go(func() { f(s) })
	}
	all.Wait()
}

// own returns this gateway's replica of a shard, or nil.
func (m *Mirror) own(number int) *shard {
	i := slices.IndexFunc(m.shards, func(s *shard) bool { return s.number == number })
	if i < 0 || m.o.Shards != m.o.Control.Last().ShardCount() {
		return nil
	}
	return m.shards[i]
}

// first returns the first of this gateway's shards, or nil. That shard notifies subscribers and
// waiting callers of the changes in all shards.
func (m *Mirror) first() *shard {
	if m == nil || len(m.shards) == 0 {
		return nil
	}
	return m.shards[0]
}

// whole returns this gateway's replica if the mirror has only one shard, and otherwise nil.
func (m *Mirror) whole() *shard {
	if m == nil || m.o.Shards > 1 {
		return nil
	}
	return m.own(0)
}

// Watch implements [execution.Watcher]. Without a replica, the channel is nil.
func (m *Mirror) Watch(ty *runner.EntityType, key string) (changed <-chan struct{}, stop func()) {
	if s := m.first(); s != nil {
		return s.Watch(ty, key)
	}
	return nil, func() {}
}

// isAlone reports whether no other gateway can have a replica.
func (m *Mirror) isAlone() bool { return m.o.Snapshots == nil }

// now returns the time of requests.
func (m *Mirror) now() time.Time {
	if m.o.Clock != nil {
		return m.o.Clock.Now()
	}
	return time.Now()
}

// storageOptions returns the options for data folders. The folders keep recorded requests for as
// long as the engine does.
func (m *Mirror) storageOptions() storage.Options {
	return storage.Options{
		Limits: m.o.Limits, Horizon: m.o.Horizon, HistoryCount: math.MaxUint64, Hold: true, Passive: true, VirtualClock: m.o.Clock, Cache: 1, Queue: 1, Blocks: 32 << 20, Log: m.o.Log,
		AcceptLoss: rollback.Any,
	}
}

// ErrNoFeed is the error for reads in a deployment without a feed.
var ErrNoFeed error = execution.Errorf("Unimplemented", "this deployment keeps no feed, so it has no queries, backups or processes: `sfc cluster mirror` starts one")

// ErrNoGateway is the error of a nil [Mirror].
var ErrNoGateway error = execution.Errorf("Unimplemented", "this server is no gateway, which queries, backups and processes need: ask one with --role=gateway or --role=all")

// gapError returns the error for reads of a mirror that has a gap.
func gapError(why string) error {
	return execution.Errorf("Unavailable", "the mirror has a gap (%s): run `sfc cluster mirror`", why)
}

// admit returns an error if the deployment answers no reads of the mirror at present.
func (m *Mirror) admit(ctx context.Context) error {
	if m == nil {
		return ErrNoGateway
	}
	ctx, cancel := context.WithTimeout(ctx, m.o.Timeout)
	defer cancel()
	state, err := m.o.Control.Get(ctx)
	hasProblem := func(s *shard) bool { return s.status().Problem != nil }
	// Read the latest state, because another gateway may just have solved the problem.
	if err == nil && (state.Epoch() == 0 || slices.ContainsFunc(m.shards, hasProblem)) {
		state, err = m.o.Control.Read(ctx)
	}
	switch {
	case err != nil:
		return err
	case state.Loading():
		return state.Refusal(false)
	case state.Epoch() == 0:
		return ErrNoFeed
	}
	return nil
}
