// This file runs the turns of a host. While one turn commits, the next one runs. If the commit fails, the host drops both.

package shard

import (
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner/txn"
)

const (
	maxAhead = 200 * time.Millisecond // for which a turn runs during the previous commit
	grace    = 10 * time.Millisecond  // after the end of a turn, for the messages of its last record

	// A commit costs the brokers about the same at any size. So under load the next one lingers, but no longer than the last one took.
	lingerEach = 40 * time.Microsecond // for each record of the last turn
	maxLinger  = 50 * time.Millisecond
)

// A turn collects the effects of steps for one commit.
type turn struct {
	end   time.Time
	pause <-chan struct{} // when it is closed, the turn takes no further record for now
	size  atomic.Int64    // approximate size of the commit, in bytes
	taken atomic.Int64    // records

	collecting sync.Mutex
	out        []kafka.Record // in the order of the steps
}

func (t *turn) over(grace time.Duration) bool {
	return t.size.Load() >= maxCommit || !time.Now().Before(t.end.Add(grace))
}

// takes reports whether the turn may take another record.
func (t *turn) takes() bool {
	select {
	case <-t.pause:
		return false
	default:
		return !t.over(0)
	}
}

// Turn is like [Shard.Turn] for all open shards, but begins the next turn during the commit. After an error no shard is open.
func (h *Host) Turn(wait time.Duration, end time.Time) (worked bool, err error) {
	return h.takeTurn(wait, end, maxAhead)
}

func (h *Host) takeTurn(wait time.Duration, end time.Time, ahead time.Duration) (worked bool, err error) {
	h.await(wait)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.turn.end, h.turn.pause = end, nil
	if err = h.round(); err == nil {
		err = h.runUntil(time.After(time.Until(h.due)))
	}
	if err == nil {
		worked, err = h.commit(ahead)
	}
	if err != nil {
		return false, errors.Join(err, h.reset())
	}
	return worked, nil
}

// runUntil runs records while the turn takes them. It waits for further ones until it can receive from due.
func (h *Host) runUntil(due <-chan time.Time) (err error) {
	for err == nil && h.turn.takes() {
		if slices.ContainsFunc(h.open, (*Shard).Waiting) {
			err = h.round()
			continue
		}
		select {
		case <-h.arrived:
		case <-h.turn.pause:
		case <-due:
			return nil
		}
	}
	return err
}

// round runs the shards that have records, in parallel.
func (h *Host) round() error {
	errs := make([]error, len(h.open))
	var working sync.WaitGroup
	for i, s := range h.open {
		if ended := slices.ContainsFunc(s.readers, (*kafka.Reader).Ended); s.Waiting() {
			working.Go(func() { errs[i] = s.work() })
		} else if ended {
			errs[i] = s.failure(errors.New("records that the shard has not taken yet are gone"))
		}
	}
	working.Wait()
	return errors.Join(errs...)
}

// work processes at least one record of s. It follows the resulting messages through the shards of the host before it takes the next record,
// so that a transaction holds its locks as briefly as possible.
func (s *Shard) work() error {
	t := s.host.turn
	for first := true; s.Waiting() && (first || t.takes()); first = false {
		t.taken.Add(1)
		err := s.take(<-s.records)
		for ; err == nil && len(s.messages) > 0; s.messages[0], s.messages = (txn.Message{}), s.messages[1:] {
			if m := s.messages[0]; t.over(grace) { // it returns through Kafka
				s.post(m)
			} else {
				s.pending -= int64(len(m.Body))
				err = s.message(s.name(m.To), m.To, m.Body)
			}
		}
		if err != nil {
			return s.failure(err)
		}
		s.collect()
	}
	return nil
}

// collect moves the records that s has produced to the turn.
func (s *Shard) collect() {
	t := s.host.turn
	t.size.Add(s.pending)
	t.collecting.Lock()
	t.out = append(t.out, s.out...)
	t.collecting.Unlock()
	clear(s.out)
	s.out, s.pending, s.stepped = s.out[:0], 0, true
}

// commit writes everything that has happened in the turn, in one transaction, and deletes old data. It reports whether there was anything to write.
func (h *Host) commit(ahead time.Duration) (bool, error) {
	t := h.turn
	logged := make([]int, len(h.open)) // number of records for the log of each shard
	for i, s := range h.open {
		if err := s.expire(); err != nil {
			return false, s.failure(err)
		}
		if s.stepped || len(s.cells.changed) > 0 {
			records := s.seal()
			t.out, logged[i] = append(t.out, records...), len(records)
		}
	}
	begin := time.Now()
	if len(t.out) > 0 {
		var failed error
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			failed = h.writer.Commit(t.out...)
		}()
		h.turn = &turn{end: begin.Add(ahead), pause: ended, out: make([]kafka.Record, 0, len(t.out))}
		err := h.runUntil(nil)
		if <-ended; err != nil || failed != nil {
			return false, errors.Join(failed, err)
		}
		h.options.Commits.Add(1)
		h.due = time.Now().Add(min(time.Duration(t.taken.Load())*lingerEach, time.Since(begin), maxLinger))
	}
	h.clean()
	for i, s := range h.open {
		err := s.cells.store.Maintain()
		if err == nil && logged[i] > 0 {
			err = s.committed(begin, logged[i])
		}
		if err == nil {
			err = s.shorten()
		}
		if err != nil {
			return false, s.failure(err)
		}
		h.publish(s)
	}
	if !h.closed {
		h.setMemory(h.cache.Size(len(h.open)))
	}
	return len(t.out) > 0, nil
}
