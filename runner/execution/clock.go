// This file defines the clock of programs that are tested: it stands still until a client moves it.

package execution

import (
	"sync"
	"time"
)

// A Clock is a clock that stands still. It may be used concurrently.
type Clock struct {
	mu  sync.Mutex
	now time.Time
}

// Now returns the time that was set last, or the time of the first call.
func (c *Clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.now.IsZero() {
		c.now = time.Now()
	}
	return c.now
}

// Set sets the clock, unless it is ahead of t already.
func (c *Clock) Set(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if t.After(c.now) {
		c.now = t
	}
}
