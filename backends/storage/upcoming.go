// This file caches the processes that the scheduler is about to read: new ones that are due, and those that wait for an outside call.

package storage

import (
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends/process"
)

// Capacity of an upcoming.
const (
	maxUpcoming      = 1024     // processes
	maxUpcomingBytes = 16 << 10 // of each
)

// An upcoming has some of these processes, as the last durable group has left them.
type upcoming struct {
	mu   sync.Mutex
	byID map[uint64]*process.Process
}

// update must be called for each change, when it is on disk and before anybody learns of it. soon is a time shortly after the change.
func (c *upcoming) update(change processChange, soon time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if change.before != nil {
		delete(c.byID, change.before.ID)
	}
	p := change.after
	wanted := p != nil && (p.Call != nil && p.IsOutside() || change.before == nil && !p.Due.After(soon))
	if wanted && len(c.byID) < maxUpcoming && len(p.Arguments)+len(p.Stack)+len(p.Call) <= maxUpcomingBytes {
		if c.byID == nil {
			c.byID = map[uint64]*process.Process{}
		}
		c.byID[p.ID] = p
	}
}

// get returns a shallow copy of a process, or nil if it is not cached.
func (c *upcoming) get(id uint64) *process.Process {
	c.mu.Lock()
	defer c.mu.Unlock()
	if p := c.byID[id]; p != nil {
		return new(*p)
	}
	return nil
}
