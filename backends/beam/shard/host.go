// This file holds the shards in one process.

package shard

import (
	"cmp"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/backends/beam/internal/store"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/option"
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
	latches  latches
	cache    *store.Cache
	opening  sync.WaitGroup // the calls of Open, which use the cache

	mu       sync.Mutex // held during a turn
	turn     *turn      // the one that commits next
	due      time.Time  // until when it lingers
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
		options: o, turn: &turn{}, alone: o.Shards == 1, arrived: make(chan struct{}, 1), fenced: fenced{ids: map[string]bool{}},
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
	h.progress[s.number].Store(&Progress{s.sealed.requests, s.sealed.messages, s.Lag()})
}

// Waiting reports whether records wait for the next turn.
func (h *Host) Waiting() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.turn.taken.Load() > 0 || slices.ContainsFunc(h.open, (*Shard).Waiting)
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
	h.open, h.writer, h.turn = nil, nil, &turn{}
	return err
}
