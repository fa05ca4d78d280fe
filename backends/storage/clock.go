// This file determines the times of requests, and the ages of their entries in the history.
//
// Times do not run backwards if the machine's clock is corrected by up to runner.MaxAhead. If it was further ahead, requests
// follow it back. The history then contains entries with later times than that of the current request:
//
//	position  1      2      3                    4
//	time      12:00  12:01  12:02 in 30 days     12:03
//
// These entries must neither be kept for 30 days nor make new generated ids look old.

package storage

import (
	"time"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
)

// clockLease is how far the stored clock may be ahead of the newest request. When the newest request is later than the
// stored clock, the engine sets the clock to the time of that request plus clockLease. So requests that only read cause at
// most one write per clockLease. After a crash, the first requests may get a time that is too late by up to clockLease.
const clockLease = 100 * time.Millisecond

// A correction is a moment at which the machine's clock was right, as far as the engine knows: its start, or when the clock
// was set back. All entries up to the position were made before that time.
type correction struct {
	position uint64
	at       time.Time
}

// now returns the time for the next request, in UTC and without a monotonic reading (runner.NextTime). It does not run
// backwards after a crash either, because the stored clock is never behind the time of an answered request, even of a
// read-only one.
func (x *executor) now() time.Time {
	now := runner.NextTime(x.e.options.Clock(), x.lastTime)
	back := now.Before(x.lastTime)
	if back {
		x.e.options.Log.Warn("the clock of this machine was set back: the time of requests follows it", "from", x.lastTime, "to", now)
		x.clock = time.Time{} // must be stored again
	}
	if back || x.corrected.at.IsZero() {
		x.corrected = correction{x.last, now}
	}
	x.lastTime = now
	return now
}

// beyond reports whether an entry is too old to be kept, according to Options.Horizon and Options.HistoryCount.
func (x *executor) beyond(entry *Entry, now time.Time) bool {
	return x.pastHorizon(entry, now) || x.last-min(x.last, entry.Position) >= x.e.options.HistoryCount
}

func (x *executor) pastHorizon(entry *Entry, now time.Time) bool {
	made := entry.Time
	if entry.Position <= x.corrected.position && made.After(x.corrected.at) {
		made = x.corrected.at
	}
	return now.Sub(made) > x.e.options.Horizon
}

// noteDropped counts an entry that Options.HistoryCount deletes before its horizon, and warns at most once an hour.
func (x *executor) noteDropped(entry *Entry) {
	x.e.metrics.dropped.Inc()
	if x.lastTime.Sub(x.warned).Abs() < time.Hour {
		return
	}
	x.warned = x.lastTime
	o := &x.e.options
	o.Log.Warn("responses are dropped before the horizon, so repeated requests get Expired sooner: raise the option history, or lower horizon",
		"history", o.HistoryCount, "horizon", o.Horizon, "age", x.lastTime.Sub(entry.Time).Round(time.Second))
}

// madeAt returns the time of a request or, if that is later, the time in its id. It returns false if the id contains no time.
func (x *Entry) madeAt() (time.Time, bool) {
	at, made := api.MadeAt(x.ID)
	return latest(x.Time, at), made
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
