// This file drops the cells that have expired.
//
// A recorded answer is dropped after Options.Horizon. What remains of its cell is a trace: the log says that the id was
// used, so that a repeated request is refused rather than run again. Addresses of entities that do not exist leave
// traces, too. A trace is dropped when it has not changed for its lifetime and no transaction is active there.

package shard

import (
	"github.com/stateful-entities/sfc/backends/beam/internal/store"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/runner/txn"
)

// cutoff returns the time before which the cells of a queue have expired.
func (s *Shard) cutoff(q store.Queue) int64 {
	lifetime := s.Horizon
	if q == store.Traces {
		lifetime = option.Remembered(s.Horizon)
	}
	return s.cells.clock.now() - int64(lifetime)
}

// expired reports whether a cell is in the queue q, and too old.
func (s *Shard) expired(q store.Queue, name string, c store.Cell) bool {
	return c.Queue(name) == q && c.Since < s.cutoff(q)
}

// expire drops some of the answers and traces that are too old: few enough for a short turn, but more than the turn has added.
func (s *Shard) expire() error {
	limit, size := 1000+len(s.cells.changed), maxCommit/int64(len(s.host.open))+s.cells.size
	for _, q := range []store.Queue{store.Traces, store.Answers} {
		full := s.cells.size + size
		names, err := s.cells.store.Due(q, s.cutoff(q), limit)
		for ; err == nil && len(names) > 0 && s.cells.size < full; names = names[1:] {
			err = s.drop(q, names[0])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// drop drops an answer or a trace, unless the current turn has renewed it. A trace that is in use begins a new lifetime.
func (s *Shard) drop(q store.Queue, name string) error {
	c, err := s.cells.get(name)
	if err != nil || !s.expired(q, name, c) {
		return err
	}
	next := txn.Cell{Log: c.Log}
	if q == store.Traces {
		if idle, err := s.Topics.Machine.Idle(c.Log); err != nil {
			return err
		} else if idle {
			next.Log = nil
		}
	}
	s.cells.set(name, c, next, s.cells.clock.now())
	return nil
}
