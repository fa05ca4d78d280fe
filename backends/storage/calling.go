// This file caches the processes that the scheduler is about to read: new ones that are due, and those that wait for an outside call.

package storage

import (
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends/process"
)

// Capacity of a calling.
const (
	maxCalling      = 1024     // processes
	maxCallingBytes = 16 << 10 // of each
)

// A calling has some of these processes, as the last durable group has left them.
type calling struct {
	mu   sync.Mutex
	byID map[uint64]*process.Process
}

// update must be called for each change, when it is on disk and before anybody learns of it. soon is a time shortly after the change.
func (c *calling) update(change processChange, soon time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if change.before != nil {
		delete(c.byID, change.before.ID)
	}
	p := change.after
	wanted := p != nil && (p.Call != nil && p.IsOutside() || change.before == nil && !p.Due.After(soon))
	if wanted && len(c.byID) < maxCalling && len(p.Arguments)+len(p.Stack)+len(p.Call) <= maxCallingBytes {
		if c.byID == nil {
			c.byID = map[uint64]*process.Process{}
		}
		c.byID[p.ID] = p
	}
}

// get returns a shallow copy of a process, or nil if it is not cached.
func (c *calling) get(id uint64) *process.Process {
	c.mu.Lock()
	defer c.mu.Unlock()
	if p := c.byID[id]; p != nil {
		return new(*p)
	}
	return nil
}
