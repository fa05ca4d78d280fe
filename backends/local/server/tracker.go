// This file keeps the processes that have ended, and reads processes for their callers and for operators.

package server

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/backends/process"
)

// tracks is what an engine keeps beside its live processes.
type tracks struct {
	history bool
	waiters tracker.Waiters
	called  map[string]uint64 // ids of processes, by request id
	ended   map[uint64]*process.Process
	order   []uint64 // in which they have ended
	size    int      // of those in ended
}

func sizeOf(p *process.Process) int {
	size := 1024 + len(p.Arguments) + len(p.Track.History)
	if p.Track.Response != nil {
		size += len(p.Track.Response.Result)
	}
	return size
}

func (t *tracks) remove(id uint64) {
	if p := t.ended[id]; p != nil {
		t.size -= sizeOf(p)
		if delete(t.ended, id); p.Track.Called != "" {
			delete(t.called, p.Track.Request)
		}
	}
}

// expire removes the processes that have ended before the horizon, and the oldest ones while all take more than maxKept.
func (t *tracks) expire(now time.Time, horizon time.Duration) {
	for ; len(t.order) > 0; t.order = t.order[1:] {
		if p := t.ended[t.order[0]]; p != nil && t.size <= maxKept && !p.Track.IsExpired(now, horizon) {
			return
		}
		t.remove(t.order[0])
	}
}

// store replaces the process p by after, the result of a turn or of [process.Process.Abandon].
func (w *Engine) store(p, after *process.Process) {
	t := &w.tracks
	if t.waiters.Stored(after); after != nil && !after.Track.HasEnded() {
		w.processes.Replace(p, after)
		w.scheduler.Stored(after)
		return
	}
	w.processes.Replace(p, nil)
	if w.scheduler.Ended(p.ID); after != nil {
		t.ended[p.ID], t.order, t.size = after, append(t.order, p.ID), t.size+sizeOf(after)
		t.expire(w.clock(), w.horizon)
	}
}

// Tracker gives the gateway access to the results and histories of processes.
func (w *Engine) Tracker() tracker.Tracker { return tracked{w} }

type tracked struct{ *Engine }

func (w tracked) Waiters() *tracker.Waiters                   { return &w.tracks.waiters }
func (w tracked) Attempts() []process.Attempts                { return w.scheduler.Attempts() }
func (w tracked) Hasten(ctx context.Context, id uint64) error { return w.scheduler.Hasten(ctx, id) }

func (w tracked) Called(_ context.Context, request string) (p *process.Process, err error) {
	w.wait(func() {
		w.tracks.expire(w.clock(), w.horizon)
		if p, _ = w.processes.Process(w.tracks.called[request]); p == nil {
			p = w.tracks.ended[w.tracks.called[request]]
		}
	})
	return p, nil
}

func (w tracked) Each(_ context.Context, ended bool, after uint64, f func(*process.Process, error) bool) error {
	var list []*process.Process // stored processes are replaced, and never changed
	w.wait(func() {
		if w.tracks.expire(w.clock(), w.horizon); !ended {
			list = slices.Clone(w.processes.After(after))
			return
		}
		for _, id := range slices.Sorted(maps.Keys(w.tracks.ended)) {
			if id > after {
				list = append(list, w.tracks.ended[id])
			}
		}
	})
	for _, p := range list {
		if !f(p, nil) {
			break
		}
	}
	return nil
}
