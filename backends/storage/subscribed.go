// This file caches the states of entities with subscribers, who read them after each commit.

package storage

import (
	"sync"

	"github.com/stateful-entities/sfc/runner"
)

// Capacity of a subscribed.
const (
	maxSubscribed      = 4096    // states
	maxSubscribedBytes = 4 << 10 // of each
)

// A subscribed has some encoded states without pages. Each is both durable and the newest in the database, so it is what a snapshot would have.
type subscribed struct {
	mu     sync.Mutex
	states map[entityName][]byte
}

type entityName struct {
	ty  *runner.EntityType
	key string
}

// invalidate must be called before states are written.
func (c *subscribed) invalidate(writes []stateWrite) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range writes {
		delete(c.states, entityName{s.ty, s.key})
	}
}

// add may be called for a write when it is on disk, until the next group is written.
func (c *subscribed) add(s stateWrite) {
	if !s.unpaged || s.bytes == nil || len(s.bytes) > maxSubscribedBytes {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.states == nil || len(c.states) == maxSubscribed {
		c.states = map[entityName][]byte{}
	}
	c.states[entityName{s.ty, s.key}] = s.bytes
}

// get returns nil if the state is not cached.
func (c *subscribed) get(ty *runner.EntityType, key string) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.states[entityName{ty, key}]
}
