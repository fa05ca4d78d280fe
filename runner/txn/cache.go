// This file caches the decoded records of journals.

package txn

import (
	"hash/maphash"
	"slices"
	"sync"

	"github.com/stateful-entities/sfc/runner"
)

// Capacity of a recordCache.
const (
	maxCached        = 16 << 20 // bytes, in encoded form
	maxCachedRecords = 256
)

// A cacheKey identifies a decoded record. After the recovery of an engine, an attempt may run again with other inputs, so it has hashes of all.
type cacheKey struct {
	at      runner.Address
	tx      identity
	base    string // tail.base
	entries uint64 // hash of tail.entries

	// For a record that has had one more event, whose outcome its address has yet to see:
	event uint64 // hash
	time  int64  // of the request
}

var cacheSeed = maphash.MakeSeed()

func (t *tail) key(tx identity) cacheKey {
	return cacheKey{at: t.at, tx: tx, base: string(t.base), entries: maphash.Bytes(cacheSeed, t.entries)}
}

// after returns the key for the record after an event, which is given decoded and encoded.
func (k cacheKey) after(ev runner.Event, encoded []byte) cacheKey {
	k.event, k.time = maphash.Bytes(cacheSeed, encoded), ev.Meter.Request.Time.UnixNano()
	return k
}

type cached struct {
	key    cacheKey
	frames *runner.Suspended
	out    runner.Event // what they have sent last
	size   int
}

// A recordCache has the decoded records of recent journals.
type recordCache struct {
	mu      sync.Mutex
	entries []*cached // the oldest first
	size    int
}

// take removes a record from the cache, because the next event changes it. It returns nil if the cache does not have it.
func (c *recordCache) take(key cacheKey) *cached {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.IndexFunc(c.entries, func(e *cached) bool { return e.key == key }); i >= 0 {
		return c.remove(i)
	}
	return nil
}

func (c *recordCache) put(e *cached) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.entries) > 0 && c.size+e.size > maxCached || len(c.entries) == maxCachedRecords {
		c.remove(0)
	}
	c.entries, c.size = append(c.entries, e), c.size+e.size
}

func (c *recordCache) remove(i int) *cached {
	e := c.entries[i]
	c.entries, c.size = slices.Delete(c.entries, i, i+1), c.size-e.size
	return e
}
