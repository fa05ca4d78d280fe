// This file keeps a wrong clock from deleting history.

package archive

import (
	"fmt"
	"slices"
	"time"
)

// A Clock has the recent jumps of the clock of a folder's servers.
//
// A server cannot tell a month in which it was stopped from a clock that is a month ahead. So the
// retention counts only the time that a server has seen pass. After a jump of three days, all
// objects stay three days longer, until the jump itself is one retention old.
type Clock struct {
	Read    Time   `json:"read"`              // at the last listing
	IsGuess bool   `json:"isGuess,omitempty"` // Read is only some earlier time
	Jumps   []Jump `json:"jumps,omitempty"`
}

// A Jump is a time that has passed on the clock, but not in a running server.
type Jump struct {
	End    Time          `json:"end"`
	Length time.Duration `json:"length"`
}

// minReportedJump keeps a short retention from making a finding of each stop.
const minReportedJump = 24 * time.Hour

// GuessClock returns the clock for the first listing of a timeline whose folder has none. Each time
// in which no timeline has had a commit before another one has begun counts as a jump.
func (c *Catalog) GuessClock(id ID, tolerance time.Duration) Clock {
	own := c.byID[id]
	clock, newest := Clock{Read: own.Began, IsGuess: true}, Time(0)
	for _, t := range c.Timelines {
		newest = max(newest, t.After)
		if pause := t.Began.Sub(newest); newest != 0 && pause > tolerance && t.Began <= own.Began {
			clock.Jumps = append(clock.Jumps, Jump{t.Began, pause})
		}
		newest = max(newest, t.Began, t.latest)
	}
	return clock
}

// Advance returns the clock after a server has run for the time elapsed, and reads now. It believes
// jumps up to the tolerance. A jump beyond the retention is also a finding.
func (c Clock) Advance(now Time, elapsed, tolerance, retention time.Duration) (Clock, []Finding) {
	length := now.Sub(c.Read) - elapsed
	next := Clock{Read: now, Jumps: slices.Clone(c.Jumps)}
	switch {
	case length > tolerance:
		next.Jumps = append(next.Jumps, Jump{now, length})
	case length < -tolerance: // The clock is set back, which undoes the newest jumps.
		rest := -length
		for i, j := range slices.Backward(next.Jumps) {
			undone := min(rest, j.Length)
			next.Jumps[i] = Jump{j.End.Add(length), j.Length - undone}
			rest -= undone
		}
	}
	next.forget(retention)
	if c.IsGuess || length <= max(retention, minReportedJump) {
		return next, nil
	}
	text := fmt.Sprintf("the clock has jumped from %v to %v: set the clock, unless the server was stopped for so long", c.Read, now)
	return next, []Finding{NewFinding(text, "clock", c.Read)}
}

// forget drops the jumps that are one retention old. The longest later jump may be a wrong clock,
// so it does not count. The others do, or else the nightly stops of a server would pile up.
func (c *Clock) forget(retention time.Duration) {
	var longest time.Duration
	for i, j := range slices.Backward(c.Jumps) {
		if c.Read.Sub(j.End)-longest > retention {
			c.Jumps = c.Jumps[i+1:]
			return
		}
		longest = max(longest, j.Length)
	}
}

// Trusted returns the time by which objects expire.
func (c Clock) Trusted() Time {
	trusted := c.Read
	for _, j := range c.Jumps {
		trusted = trusted.Add(-j.Length)
	}
	return trusted
}
