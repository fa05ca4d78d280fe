// This file tells subscribers when entities change.

package execution

import (
	"sync"
	"sync/atomic"

	"github.com/stateful-entities/sfc/runner"
)

// A Watcher is an executor that tells when entities change. Executors can embed [Changes] for that. The states of other executors are read
// every second while somebody watches them.
type Watcher interface {
	// Watch returns a channel that receives a value after the entity has changed and [Executor.State] shows the change.
	// Several changes may cause a single value. The caller must call stop. A nil channel means that the executor cannot tell.
	Watch(ty *runner.EntityType, key string) (changed <-chan struct{}, stop func())
}

// Changes is a [Watcher] that learns of changes from calls of its method Changed. The zero value is ready to use.
type Changes struct {
	watched atomic.Int64 // number of channels

	mu       sync.Mutex
	channels map[watched]map[chan struct{}]bool
}

type watched struct {
	ty  *runner.EntityType
	key string
}

// Watch implements [Watcher].
func (c *Changes) Watch(ty *runner.EntityType, key string) (changed <-chan struct{}, stop func()) {
	entity, channel := watched{ty, key}, make(chan struct{}, 1)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.channels == nil {
		c.channels = map[watched]map[chan struct{}]bool{}
	}
	if c.channels[entity] == nil {
		c.channels[entity] = map[chan struct{}]bool{}
	}
	c.channels[entity][channel] = true
	c.watched.Add(1)
	return channel, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if delete(c.channels[entity], channel); len(c.channels[entity]) == 0 {
			delete(c.channels, entity)
		}
		c.watched.Add(-1)
	}
}

// Changed tells those who watch an entity that it has changed. The new state must be committed.
func (c *Changes) Changed(ty *runner.EntityType, key string) {
	if c.watched.Load() == 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	notify(c.channels[watched{ty, key}])
}

// IsWatched reports whether anybody watches an entity.
func (c *Changes) IsWatched(ty *runner.EntityType, key string) bool {
	if c.watched.Load() == 0 {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.channels[watched{ty, key}] != nil
}

// AllChanged tells all who watch an entity that it may have changed.
func (c *Changes) AllChanged() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, channels := range c.channels {
		notify(channels)
	}
}

func notify(channels map[chan struct{}]bool) {
	for channel := range channels {
		select {
		case channel <- struct{}{}:
		default: // it has a value that nobody has received yet
		}
	}
}
