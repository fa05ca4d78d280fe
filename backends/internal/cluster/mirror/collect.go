// This file lets the leader collect signals. The mirror finds the garbage, the engine deletes it, and the feed tells all mirrors.
//
// A snapshot of the mirror does not show all handles. A process is not stored after a leg that has only read, so it may hold a handle that its
// entity has dropped since. The feed shows such legs. A collection therefore waits until these processes are stored, and treats all that is
// written meanwhile as reachable.
//
// Each shard collects its own signals, and asks the other shards which of these signals they refer
// to. Their snapshots need not be from the same moment as its own, because the shard also sees
// their writes in the feed. The signals of other shards all count as reachable, so signals in
// different shards that refer only to each other are never collected.

package mirror

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/collect"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// maxSearched limits the number of signals in a collector's batch if other shards must search for
// them. A question has room for twice as many ids.
const maxSearched = 1 << 16

func (s *shard) newCollector() *collect.Collector {
	c := collect.New(s.o.Program, &signalStore{s: s}, s.o.Clock, s.log)
	if c != nil && s.o.Shards > 1 {
		c.Batch, c.Stores = min(c.Batch, maxSearched), s.o.Shards
	}
	return c
}

var searchOp = define(handler{name: "search for signals"}, func(ctx context.Context, at site, ids []string) (found []string, err error) {
	if collect.SignalType(at.o.Program) == nil {
		return nil, declined{errOtherVersion}
	}
	err = storage.SignalStore(at.db).View(ctx, nil, func(v collect.Snapshot) (err error) {
		found, err = collect.Search(v, ids)
		return err
	})
	return found, err
})

// A writeBarrier passes the writes of a replica to a running collection.
type writeBarrier struct {
	marks *collect.Marks // nil unless one is running
	// reading must be locked, in addition to shard.mu, to change cursor.Reading. It lets the holder of
	// a snapshot read that field without locking shard.mu, whose holder may be closing the folder.
	reading sync.Mutex
}

// observe must be called with each transaction that the replica applies. The caller must hold
// shard.mu.
func (r *replica) observe(t *txn.Transaction) {
	r.writes.reading.Lock()
	defer r.writes.reading.Unlock()
	for _, p := range t.Parts {
		marks := r.writes.marks
		switch {
		case p.Type != "" || !txn.IsProcess(p.Key):
			if marks != nil {
				marks.Bytes(p.Value)
			}
		case p.Access == txn.Read && slices.ContainsFunc(t.Parts, func(q *txn.Part) bool { return q.ID != "" }):
			// A leg that only reads has no id. This is a repeated request that has found its process, which may never be stored again.
		case p.Access == txn.Read, p.Access == txn.Reported && !p.Time.IsZero():
			if r.Reading == nil {
				r.Reading = map[string]int64{}
			}
			if _, known := r.Reading[p.Key]; !known {
				r.Reading[p.Key] = t.Offsets[0][0]
			}
		default:
			delete(r.Reading, p.Key)
			var stored *execution.Process
			if marks != nil && json.Unmarshal(p.Value, &stored) == nil { // otherwise it has ended, or the mirror gets a gap
				marks.Process(stored)
			}
		}
	}
}

// signalStore implements [collect.Store].
type signalStore struct {
	s     *shard
	epoch int64 // of the last snapshot
}

func (x *signalStore) Revision() any {
	s, r := x.s, x.s.current()
	if r == nil || !s.isLeader() || s.m.Held() || s.o.Control.Last().Refusal(true) != nil || s.status().Problem != nil {
		return nil
	}
	return [3]any{r, storage.SignalStore(r.db).Revision(), s.foreign.Load()}
}

var errReplaced = errors.New("the mirror was replaced or rebuilt meanwhile")

func (x *signalStore) View(ctx context.Context, marks *collect.Marks, f func(collect.Snapshot) error) error {
	s, r := x.s, x.s.current()
	if r == nil {
		return errReplaced
	}
	if marks == nil { // the collector only chooses what to examine
		return storage.SignalStore(r.db).View(ctx, nil, f)
	}
	s.mu.Lock()
	r.writes.marks, x.epoch = marks, r.Epoch
	err := r.fault()
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		r.writes.marks = nil
	}()
	if err == nil {
		err = s.searchOthers(ctx, marks)
	}
	if err == nil {
		err = storage.SignalStore(r.db).View(ctx, nil, func(v collect.Snapshot) error { return f(signalView{v, r, s.o.Timeout}) })
	}
	if err != nil {
		return err
	}
	return s.read(ctx, func(db *storage.Engine) error { // fails if the snapshot may have had a gap
		if db != r.db || s.o.Control.Epoch() != x.epoch {
			return errReplaced
		}
		return nil
	})
}

// searchOthers marks the signals that other shards refer to. It then waits until this replica has
// read the feed past the barrier at which those shards took their snapshots.
func (s *shard) searchOthers(ctx context.Context, marks *collect.Marks) error {
	if s.o.Shards == 1 {
		return nil
	}
	results, err := searchOp.ask(ctx, s.m, audience{shards: s.others()}, marks.IDs(false))
	if err != nil {
		return err
	}
	for _, r := range results {
		for _, id := range r.value {
			marks.Bytes([]byte(id))
		}
	}
	return s.read(ctx, func(*storage.Engine) error { return nil })
}

func (x *signalStore) Delete(ctx context.Context, records []collect.Record) (int, error) {
	if len(records) == 0 {
		return 0, nil
	}
	var deleted atomic.Int64
	var err error
	w, ty := newWindow(ctx), collect.SignalType(x.s.o.Program)
	for i := 0; i < len(records) && err == nil; i++ {
		r := txn.Request{Kind: txn.Collect, Method: ty.Name, Key: records[i].Key, Arguments: fmt.Appendf(nil, "[%d,%d]", x.epoch, records[i].Checksum)}
		err = w.start(0, func(ctx context.Context) error {
			// The request needs a deadline, because a job that is restored from a savepoint replays
			// requests, possibly with other outcomes.
			r.Deadline = time.Now().Add(x.s.o.Timeout)
			n, err := x.s.m.askEngine(ctx, r)
			deleted.Add(n)
			return err
		})
	}
	if err = w.wait(err); err == nil { // the next snapshot should not have these records
		err = x.s.read(ctx, func(*storage.Engine) error { return nil })
	}
	return int(deleted.Load()), err
}

// signalView is a snapshot of a replica.
type signalView struct {
	collect.Snapshot
	r       *replica
	timeout time.Duration
}

// Settle waits until each process that has read since it was stored is stored again.
func (v signalView) Settle() error {
	reading := func() map[string]int64 {
		v.r.writes.reading.Lock()
		defer v.r.writes.reading.Unlock()
		return maps.Clone(v.r.Reading)
	}
	for waiting, end := reading(), time.Now().Add(v.timeout); len(waiting) > 0; {
		if err := v.Snapshot.Settle(); err != nil {
			return err
		}
		if time.Now().After(end) {
			return fmt.Errorf("%d processes have not finished their turns in %v", len(waiting), v.timeout)
		}
		time.Sleep(linger / 5)
		now := reading()
		maps.DeleteFunc(waiting, func(key string, since int64) bool {
			offset, reads := now[key]
			return !reads || offset != since
		})
	}
	return nil
}
