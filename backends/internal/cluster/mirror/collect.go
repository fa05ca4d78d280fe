// This file lets the leader collect signals. The mirror finds the garbage, the engine deletes it, and the feed tells all mirrors.
//
// A snapshot of the mirror does not show all handles. A process is not stored after a leg that has only read, so it may hold a handle that its
// entity has dropped since. The feed shows such legs. A collection therefore waits until these processes are stored, and treats all that is
// written meanwhile as reachable.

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

	"github.com/prometheus/client_golang/prometheus"

	"github.com/stateful-entities/sfc/backends/internal/collect"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// SignalMetrics returns the metrics of the garbage collection of signals.
func (m *Mirror) SignalMetrics() []prometheus.Collector { return m.collector.Metrics() }

// A writeBarrier passes the writes of a replica to a running collection.
type writeBarrier struct {
	marks *collect.Marks // nil unless one is running
	// reading must be locked, in addition to Mirror.mu, to change cursor.Reading. The holder of a snapshot cannot lock Mirror.mu, whose holder
	// may be closing the folder.
	reading sync.Mutex
}

// observe must be called with each transaction that the replica applies. The caller must hold Mirror.mu.
func (r *replica) observe(t *txn.Transaction) {
	r.barrier.reading.Lock()
	defer r.barrier.reading.Unlock()
	for _, p := range t.Parts {
		marks := r.barrier.marks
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
	m     *Mirror
	epoch int64 // of the last snapshot
}

func (s *signalStore) Revision() any {
	m, r := s.m, s.m.current()
	if r == nil || !m.IsLeader() || m.Held() || m.o.Control.Last().Refusal(true) != nil || m.Status().Problem != nil {
		return nil
	}
	return [2]any{r, storage.SignalStore(r.db).Revision()}
}

var errReplaced = errors.New("the mirror was replaced or rebuilt meanwhile")

func (s *signalStore) View(ctx context.Context, marks *collect.Marks, f func(collect.Snapshot) error) error {
	m, r := s.m, s.m.current()
	if r == nil {
		return errReplaced
	}
	if marks == nil { // the collector only chooses what to examine
		return storage.SignalStore(r.db).View(ctx, nil, f)
	}
	m.mu.Lock()
	r.barrier.marks, s.epoch = marks, r.Epoch
	err := r.fault()
	m.mu.Unlock()
	defer func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		r.barrier.marks = nil
	}()
	if err == nil {
		err = storage.SignalStore(r.db).View(ctx, nil, func(v collect.Snapshot) error { return f(signalView{v, r, m.o.Timeout}) })
	}
	if err != nil {
		return err
	}
	return m.read(ctx, func(db *storage.Engine) error { // fails if the snapshot may have had a gap
		if db != r.db || m.o.Control.Epoch() != s.epoch {
			return errReplaced
		}
		return nil
	})
}

func (s *signalStore) Delete(ctx context.Context, records []collect.Record) (int, error) {
	if len(records) == 0 {
		return 0, nil
	}
	var deleted atomic.Int64
	var err error
	w, ty := newWindow(ctx), collect.SignalType(s.m.o.Program)
	for i := 0; i < len(records) && err == nil; i++ {
		r := txn.Request{Kind: txn.Collect, Method: ty.Name, Key: records[i].Key, Arguments: fmt.Appendf(nil, "[%d,%d]", s.epoch, records[i].Checksum)}
		err = w.start(0, func(ctx context.Context) error {
			r.Deadline = time.Now().Add(s.m.o.Timeout) // a job that is restored from a savepoint replays requests, with other outcomes
			n, err := s.m.ask(ctx, r)
			deleted.Add(n)
			return err
		})
	}
	if err = w.wait(err); err == nil { // the next snapshot should not have these records
		err = s.m.read(ctx, func(*storage.Engine) error { return nil })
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
		v.r.barrier.reading.Lock()
		defer v.r.barrier.reading.Unlock()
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
