// This file deletes what a host no longer needs: the records that its shards have taken, and abandoned copies of shards.

package shard

import (
	"errors"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends/beam/internal/store"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

const (
	cleanEvery = 5 * time.Second // minimum time between deletions
	// abandoned is the time after which an unused copy is deleted. The host must also have opened no shard for that long: after an outage,
	// all copies are old.
	abandoned = 10 * time.Minute
)

// A cleaner deletes in the background, on connections of its own, because a broker answers a deletion only after its followers have fetched.
type cleaner struct {
	busy   sync.Mutex    // held during a deletion
	client *kafka.Client // nil before the first
}

// clean begins a deletion if one is due and none runs. The positions of the shards must be committed.
func (h *Host) clean() {
	if len(h.open) == 0 || time.Since(h.cleaned) <= cleanEvery || !h.cleaner.busy.TryLock() {
		return
	}
	h.cleaned = time.Now()
	requests, messages := map[int32]int64{}, map[int32]int64{}
	for _, s := range h.open {
		if s.taken {
			s.taken, requests[int32(s.number)], messages[int32(s.number)] = false, s.sealed.requests, s.sealed.messages
		}
	}
	o, settled := h.options, time.Since(h.opened) > abandoned
	go func() {
		defer h.cleaner.busy.Unlock()
		if err := h.cleaner.delete(o, requests, messages); err != nil {
			o.Log.Warn("requests that were taken stay in Kafka", "error", err)
		}
		if settled && o.Folder != "" {
			if err := store.Sweep(o.root(), time.Now().Add(-abandoned)); err != nil {
				o.Log.Warn("an unused copy of a shard stays on disk", "error", err)
			}
		}
	}()
}

// delete deletes the records below the given offsets, by partition.
func (c *cleaner) delete(o Options, requests, messages map[int32]int64) (err error) {
	if len(requests) == 0 {
		return nil
	}
	if c.client == nil {
		if c.client, err = o.Kafka.Clone(); err != nil {
			return err
		}
	}
	if err = errors.Join(c.client.DeleteEach(o.Names.Requests, requests), c.client.DeleteEach(o.Names.Messages, messages)); err != nil {
		err = errors.Join(err, c.client.Close()) // nothing else would replace its broken connections
		c.client = nil
	}
	return err
}

// close waits for the deletion that runs, and disconnects.
func (c *cleaner) close() error {
	c.busy.Lock()
	defer c.busy.Unlock()
	if c.client == nil {
		return nil
	}
	return c.client.Close()
}
