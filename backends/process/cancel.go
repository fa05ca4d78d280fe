// This file ends outside calls with their contexts.
//
// An attempt may succeed although its context has ended, and the process must then get its result. So a process never gives a call up by itself.
// It stores that the call is canceled. The scheduler then interrupts the running attempt, and allows no further one. Once none is running, and there
// is no answer, it lets the process give the call up. A deadline needs no such record, and a new scheduler has no running attempts.

package process

import (
	"context"
	"time"

	"github.com/stateful-entities/sfc/runner/execution"
)

// isGivenUp reports whether no attempt of the call may begin at the time now, because its context has ended.
func (c *caller) isGivenUp(call execution.Call, now time.Time) bool {
	if !call.Canceled && !isLate(call, now) {
		return false
	}
	fn := c.program.Func(call.Function) // nil if another version has stored the call
	return fn == nil || fn.HasError
}

func isLate(call execution.Call, now time.Time) bool {
	return !call.Deadline.IsZero() && !call.Deadline.After(now)
}

// heed applies the state of the stored call's context to live. The caller must hold c.live.mu.
func (c *caller) heed(live *liveCall, call execution.Call, now time.Time) {
	live.closed = live.closed || c.isGivenUp(call, now)
	if call.Canceled && !isLate(call, now) { // otherwise the attempt must see DeadlineExceeded
		live.interrupt()
	}
}

// isOver reports whether the call will never have an answer for which its process should wait.
func (call *liveCall) isOver() bool { return call.closed && call.running == nil && call.answer == nil }

// begin returns the context for an attempt, or nil if none may begin. The process waits for the attempt until end is called, but at most for the timeout.
func (c *caller) begin(id callID, call execution.Call, timeout time.Duration) (ctx context.Context, end func()) {
	if id.number == 0 {
		return c.ctx, func() {}
	}
	l := &c.live
	l.mu.Lock()
	defer l.mu.Unlock()
	live := l.find(id)
	if live == nil || live.closed || c.isGivenUp(call, time.Now()) {
		return nil, func() {}
	}
	var timer *time.Timer
	end = func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		timer.Stop()
		if live.running == timer { // the next attempt may have begun
			live.running = nil
		}
		if live.isOver() {
			l.answered[id.process] = true
			l.wake()
		}
	}
	timer = time.AfterFunc(timeout+grace, end)
	live.running = timer
	return live.attempts, end
}
