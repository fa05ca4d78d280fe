// This file takes outside calls over from an earlier scheduler, which may still be making them.
//
// Nothing can fence an outside call. But a scheduler only begins attempts while its lease holds, and each attempt ends with the timeout of its
// function. So attempts do not overlap if the successor waits for both. Calls that begin under the successor need not wait.

package process

import (
	"context"
	"time"
)

// TakeOver is like [Scheduler.Stored] for the processes that wait for outside calls when the scheduler starts, which each lists. It makes no call of a
// function before the time that quiet returns, which is given the function's timeout in this program. It returns the latest of these times.
func (s *Scheduler) TakeOver(ctx context.Context, each func(context.Context, func(*Process)) error, quiet func(function string, timeout time.Duration) time.Time) (last time.Time, err error) {
	c := s.calls
	postponed := 0
	delay := func(function string) time.Duration {
		var timeout time.Duration
		if p := c.packages[function]; p != nil {
			if p.pager != nil { // A query has no effects, so its attempts may overlap.
				return 0
			}
			timeout = p.Timeout
		}
		until := quiet(function, timeout)
		if until.After(last) {
			last = until
		}
		left := time.Until(until)
		if left > 0 {
			postponed++
		}
		return left
	}
	err = each(ctx, func(p *Process) { s.stored(p, delay) })
	if postponed > 0 {
		c.log.Info("outside calls wait until the attempts of the previous leader have timed out", "calls", postponed, "for", time.Until(last).Round(time.Second))
	}
	return last, err
}

// Inherited is like [Scheduler.Stored] for a process with goroutines whose calls another scheduler may still be making. They are made after the delay.
//
// Deprecated: Use [Scheduler.TakeOver].
func (s *Scheduler) Inherited(p *Process, delay time.Duration) {
	s.calls.update(p, func(string) time.Duration { return delay })
}

// A delayFunc returns the time until the first attempt of a call of a function.
type delayFunc func(function string) time.Duration

func noDelay(string) time.Duration { return 0 }

// callAfter is like [caller.call] after a delay.
func (c *caller) callAfter(id callID, function string, delay delayFunc) {
	if d := delay(function); d > 0 {
		time.AfterFunc(d, func() { c.call(id, function) })
	} else {
		c.call(id, function)
	}
}
