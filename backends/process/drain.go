// This file lets outside calls finish before a server stops.

package process

import (
	"context"
	"time"

	"github.com/stateful-entities/sfc/internal/deploy/option"
)

// A laggingStore is a [Store] whose method Run returns before the turns are durable.
type laggingStore interface {
	// Storing reports whether such a turn follows the call in a field Process.Call.
	Storing() bool
}

// Drain begins no further attempts of outside calls. It waits until the running ones have ended and their results are stored, or until ctx
// ends. If ctx has no deadline, it waits at most five seconds. Processes go on in all other respects until [Scheduler.Close].
func (s *Scheduler) Drain(ctx context.Context) {
	s.calls.draining.Store(true)
	limit := option.DrainTimeout.Default
	if deadline, ok := ctx.Deadline(); ok {
		limit = time.Until(deadline)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	store, lags := s.store.(laggingStore)
	busy := false
	look := func() error { // in the order in which an answer moves; that of a held process cannot be stored
		busy = !s.held && (s.calls.isCalling() || s.calls.live.hasAnswers() || lags && store.Storing())
		return nil
	}
	for ctx.Err() == nil && s.Do(ctx, look) == nil && busy {
		time.Sleep(5 * time.Millisecond)
	}
	if busy {
		s.calls.log.Warn("some outside calls have not finished before the stop, and may be made again: raise --drain-timeout", "limit", limit.Round(time.Millisecond))
	}
}

// isCalling reports whether an attempt is running.
func (c *caller) isCalling() (calling bool) {
	for _, p := range c.all {
		p.mu.Lock()
		calling = calling || p.running > 0
		p.mu.Unlock()
	}
	return calling
}

// hasAnswers reports whether an answer is not stored yet.
func (l *liveCalls) hasAnswers() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range l.of {
		for _, call := range p.calls {
			if call.answer != nil {
				return true
			}
		}
	}
	return false
}
