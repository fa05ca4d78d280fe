// This file caches the state of groups, because each access to Beam's state is a call to the runner.

package transform

import "sync"

// A heads holds the heads that a bundle has read or written, as they are stored. Nothing else changes the state of its keys until it ends.
type heads struct {
	stored map[string][]byte // by group
	size   int               // approximate, in bytes
}

// maxHeads is the size at which a [heads] is emptied.
const maxHeads = 16 << 20

func (h *heads) set(group string, stored []byte) {
	if h.stored == nil || h.size > maxHeads {
		*h = heads{stored: map[string][]byte{}}
	}
	h.size += len(group) + len(stored) - len(h.stored[group])
	h.stored[group] = stored
}

// logs caches the logs that this process has used last.
var logs cache

// A cache holds logs by their tags. A tag is committed together with the log that it stands for, so a cached log is never out of date: after
// a failed bundle, the head has an older tag, which is no longer in the cache.
type cache struct {
	mu         sync.Mutex
	young, old map[string]*replayed
	size       int64 // of young
}

// maxCached is the size of the young logs in a cache at which the old ones are dropped, in bytes.
const maxCached = 64 << 20

// take removes a log from the cache and returns it, so the caller may change it. It returns nil if the log is not cached.
func (c *cache) take(tag string) *replayed {
	c.mu.Lock()
	defer c.mu.Unlock()
	log := c.old[tag]
	if young := c.young[tag]; young != nil {
		log, c.size = young, c.size-young.size
	}
	delete(c.young, tag)
	delete(c.old, tag)
	return log
}

func (c *cache) put(tag string, log *replayed) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.young == nil || c.size > maxCached {
		c.young, c.old, c.size = map[string]*replayed{}, c.young, 0
	}
	c.young[tag], c.size = log, c.size+log.size
}
