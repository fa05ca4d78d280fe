// This file tracks up to which position the history is on disk. Queries wait for the position of their snapshot.

package storage

import (
	"context"
	"sync"
)

// durable contains the position up to which the history is on disk, and the goroutines that wait for later positions.
type durable struct {
	mu       sync.Mutex
	position uint64
	waiting  []waiter
}

type waiter struct {
	position uint64
	reached  chan struct{}
}

// reach records that all entries up to a position are on disk, and wakes the goroutines that wait for these entries.
func (d *durable) reach(position uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.position = max(d.position, position)
	kept := d.waiting[:0]
	for _, w := range d.waiting {
		if w.position <= d.position {
			close(w.reached)
		} else {
			kept = append(kept, w)
		}
	}
	d.waiting = kept
}

// after returns a channel that is closed when the entry at the given position is on disk.
func (d *durable) after(position uint64) <-chan struct{} {
	d.mu.Lock()
	defer d.mu.Unlock()
	reached := make(chan struct{})
	if position <= d.position {
		close(reached)
	} else {
		d.waiting = append(d.waiting, waiter{position, reached})
	}
	return reached
}

// wait waits until the entry at the given position is on disk. It returns an error if ctx ends or the engine fails
// first.
func (e *Engine) wait(ctx context.Context, position uint64) error {
	select {
	case <-e.durable.after(position):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-e.failed:
		return context.Cause(e.life)
	}
}
