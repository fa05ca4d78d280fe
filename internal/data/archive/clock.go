// This file keeps a wrong clock from deleting history.

package archive

import (
	"fmt"
	"slices"
	"time"
)

// A Clock records the recent jumps of the clock on the servers that have used a data folder.
//
// A server cannot tell whether it was stopped for a month or its clock is a month ahead. So only
// the time that a running server has seen pass counts towards the retention period. For example,
// after a jump of three days, all objects are kept three days longer, until the jump itself is
// older than the retention period.
type Clock struct {
	Read    Time   `json:"read"`              // the clock's time at the last listing
	IsGuess bool   `json:"isGuess,omitempty"` // Read is just some earlier time, not that of a listing
	Jumps   []Jump `json:"jumps,omitempty"`
}

// A Jump is a period that has passed on the clock, but that no running server has seen pass.
type Jump struct {
	End    Time          `json:"end"`
	Length time.Duration `json:"length"`
}

// minReportedJump is the length up to which a jump is never a finding. Without this minimum, a
// short retention period would turn every stop of the server into a finding.
const minReportedJump = 24 * time.Hour

// GuessClock returns the clock for the first listing by the timeline id, if its data folder has
// stored no clock. It infers the jumps from the archive: each pause before the beginning of a
// timeline, in which no timeline has had a commit, counts as a jump if it exceeds the tolerance.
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

// Advance returns the updated clock, given that the server has run for the time elapsed since
// c.Read, and that its clock now shows now. A discrepancy up to the tolerance does not count as a
// jump. For a jump that is longer than the retention period, Advance also returns a finding.
func (c Clock) Advance(now Time, elapsed, tolerance, retention time.Duration) (Clock, []Finding) {
	length := now.Sub(c.Read) - elapsed
	next := Clock{Read: now, Jumps: slices.Clone(c.Jumps)}
	switch {
	case length > tolerance:
		next.Jumps = append(next.Jumps, Jump{now, length})
	case length < -tolerance: // The clock has been set back, which undoes the newest jumps.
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

// forget drops the jumps that are older than the retention period. The longest of the later jumps
// may be due to a wrong clock, so it does not count towards the age of a jump. The other later
// jumps do count. Otherwise the jumps of a server that is stopped every night would pile up.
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

// Trusted returns the clock's time minus all jumps. This time decides which objects have expired.
func (c Clock) Trusted() Time {
	trusted := c.Read
	for _, j := range c.Jumps {
		trusted = trusted.Add(-j.Length)
	}
	return trusted
}
