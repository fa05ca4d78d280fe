// This file runs the turns of the shards in one process.

package shard

import (
	"cmp"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/backends/beam/internal/store"
	"github.com/stateful-entities/sfc/internal/kafka"
	"github.com/stateful-entities/sfc/internal/option"
	"github.com/stateful-entities/sfc/runner/txn"
)

// A Host runs the shards of one process. They take their turns together and commit in one Kafka transaction, so messages between
// them stay in memory. Each may then depend on uncommitted steps of the others: if one fails, the host closes all.
//
// A Host is safe for concurrent use.
type Host struct {
	options  Options
	alone    bool                       // it has at most one shard, and commits with that shard's producer
	arrived  chan struct{}              // contains a token if a shard may have received a record
	progress []atomic.Pointer[Progress] // by number of shard; nil unless the shard is open
	fenced   fenced
	cleaner  cleaner
	cache    *store.Cache
	opening  sync.WaitGroup // the calls of Open, which use the cache

	mu       sync.Mutex // held during a turn
	open     []*Shard
	byNumber []*Shard      // nil for the shards of other hosts
	writer   *kafka.Writer // nil until a shard is open
	id       string        // transactional id of writer, unless alone is set
	cleaned  time.Time     // when clean last deleted records
	opened   time.Time     // when the last shard was opened
	memory   int64         // what the host has added to Options.Memory
	closed   bool
}

// Progress says how far a shard had read its topics after its last turn.
type Progress struct {
	Requests, Messages int64 // see [Shard.Applied]
	Lag                int64 // see [Shard.Lag]
}

// NewHost returns a host without shards.
func NewHost(o Options) *Host {
	return &Host{
		options: o, alone: o.Shards == 1, arrived: make(chan struct{}, 1), fenced: fenced{ids: map[string]bool{}},
		progress: make([]atomic.Pointer[Progress], o.Shards), byNumber: make([]*Shard, o.Shards),
		cache: store.NewCache(cmp.Or(o.MaxMemory, option.Memory.Default), o.Shards),
	}
}

// Progress returns the progress of a shard, or false if the shard is not open.
func (h *Host) Progress(number int) (Progress, bool) {
	if p := h.progress[number].Load(); p != nil {
		return *p, true
	}
	return Progress{}, false
}

func (h *Host) publish(s *Shard) {
	h.progress[s.number].Store(&Progress{s.position.Requests, s.position.Messages, s.Lag()})
}

// Waiting reports whether records wait for the next turn.
func (h *Host) Waiting() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.ContainsFunc(h.open, (*Shard).Waiting)
}

// await returns when records wait, or after the time d.
func (h *Host) await(d time.Duration) {
	for end := time.After(d); !h.Waiting(); {
		select {
		case <-h.arrived:
		case <-end:
			return
		}
	}
}

// notify makes await look for records again.
func (h *Host) notify() {
	select {
	case h.arrived <- struct{}{}:
	default:
	}
}

// Close closes all shards. Everything that was not committed runs again when they are opened the next time.
func (h *Host) Close() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return nil
	}
	h.closed = true
	h.setMemory(0)
	go func() {
		h.opening.Wait()
		h.cache.Close()
	}()
	return errors.Join(h.reset(), h.cleaner.close())
}

func (h *Host) setMemory(size int64) {
	h.options.Memory.Add(size - h.memory)
	h.memory = size
}

// reset closes the shards and the producer.
func (h *Host) reset() (err error) {
	if err = release(h.open...); h.writer != nil {
		err = errors.Join(err, h.writer.Close())
	}
	for _, s := range h.open {
		h.byNumber[s.number] = nil
		h.progress[s.number].Store(nil)
	}
	h.open, h.writer = nil, nil
	return err
}

// Turn is like [Shard.Turn] for all open shards. After an error no shard is open.
func (h *Host) Turn(wait time.Duration, end time.Time) (worked bool, err error) {
	h.await(wait)
	h.mu.Lock()
	defer h.mu.Unlock()
	t := &turn{Host: h, end: end}
	for err = t.round(); err == nil && !t.over() && slices.ContainsFunc(h.open, (*Shard).Waiting); {
		err = t.round() // for records that have arrived meanwhile
	}
	if err == nil {
		worked, err = t.commit()
	}
	if err != nil {
		return false, errors.Join(err, h.reset())
	}
	return worked, nil
}

// A turn collects the effects of steps for one commit.
type turn struct {
	*Host
	end  time.Time
	size atomic.Int64 // approximate size of the commit, in bytes

	collecting sync.Mutex
	out        []kafka.Record // in the order of the steps
}

func (t *turn) over() bool { return t.size.Load() >= maxCommit || !time.Now().Before(t.end) }

// round runs the shards that have records, in parallel.
func (t *turn) round() error {
	errs := make([]error, len(t.open))
	var working sync.WaitGroup
	for i, s := range t.open {
		if ended := slices.ContainsFunc(s.readers, (*kafka.Reader).Ended); s.Waiting() {
			working.Go(func() { errs[i] = t.work(s) })
		} else if ended {
			errs[i] = s.failure(errors.New("records that the shard has not taken yet are gone"))
		}
	}
	working.Wait()
	return errors.Join(errs...)
}

// work processes at least one record of s. It follows the resulting messages through the shards of the host before it takes the next record,
// so that a transaction holds its locks as briefly as possible.
func (t *turn) work(s *Shard) (err error) {
	var queue []txn.Message
	for first := true; err == nil && (first || !t.over()); first = false {
		if len(queue) > 0 {
			m, to := queue[0], t.byNumber[s.home(queue[0].To)]
			queue[0], queue = txn.Message{}, queue[1:]
			t.size.Add(-int64(len(m.Body)))
			err = t.at(to, &queue, func() error { return to.message(to.name(m.To), m.To, m.Body) })
		} else if s.Waiting() {
			err = t.at(s, &queue, func() error { return s.take(<-s.records) })
		} else {
			return nil
		}
	}
	if err != nil {
		return err
	}
	return t.at(s, &queue, func() error {
		for _, m := range queue { // there was no time for them: they return through Kafka
			s.post(m)
		}
		return nil
	})
}

// at calls step with exclusive access to s. It adds the messages for this host to queue, and the other effects to the commit.
func (t *turn) at(s *Shard, queue *[]txn.Message, step func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := step(); err != nil {
		return s.failure(err)
	}
	*queue = append(*queue, s.messages...)
	t.size.Add(s.pending)
	t.collecting.Lock()
	t.out = append(t.out, s.out...)
	t.collecting.Unlock()
	s.messages, s.out, s.pending, s.stepped = nil, nil, 0, true
	return nil
}

// commit writes everything that has happened in the turn, in one transaction, and deletes old data. It reports whether there was anything to write.
func (t *turn) commit() (bool, error) {
	logged := make([]int, len(t.open)) // number of records for the log of each shard
	for i, s := range t.open {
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
		if err := t.writer.Commit(t.out...); err != nil {
			return false, err
		}
		t.options.Commits.Add(1)
	}
	t.clean()
	for i, s := range t.open {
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
		t.publish(s)
	}
	if !t.closed {
		t.setMemory(t.cache.Size(len(t.open)))
	}
	return len(t.out) > 0, nil
}
