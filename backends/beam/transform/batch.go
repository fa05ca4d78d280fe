// This file applies bounded input.

package transform

import (
	"bytes"
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/graph/mtime"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/state"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/timers"

	"github.com/stateful-entities/sfc/runner"
)

// batch is a stateful DoFn that collects the requests of a group. When the input has ended, batch
// sorts the requests and applies them in memory. The entities need not be kept in Beam's state: no
// later element could read them, and if the runner repeats the timer, batch starts over.
//
// A GroupByKey would be simpler, but lets the watermark pass the times of the requests. Later
// windows would then drop the outputs as late.
type batch struct {
	Job      job
	Save     bool // whether to emit the group's data for a state file
	Requests state.Bag[[]byte]
	End      timers.EventTime

	applier *applier
}

// A queued is a request in the state of a [batch].
type queued struct {
	At beam.EventTime // of its element
	Request
}

func newBatch(j job, save bool) *batch {
	return &batch{Job: j, Save: save, Requests: state.MakeBagState[[]byte]("requests"), End: timers.InEventTime("end")}
}

func (f *batch) Setup() (err error) {
	f.applier, err = newApplier(f.Job)
	return err
}

func (f *batch) ProcessElement(at beam.EventTime, sp state.Provider, tp timers.Provider, _ string, r Request,
	_ func(beam.EventTime, Response), _, _ func(beam.EventTime, Change), _ func([]byte),
) error {
	f.End.Set(tp, mtime.EndOfGlobalWindowTime.ToTime(), timers.WithOutputTimestamp(mtime.MinTimestamp.ToTime()))
	return f.Requests.Add(sp, encode(queued{at, r}))
}

func (f *batch) OnTimer(ctx context.Context, sp state.Provider, _ timers.Provider, group string, _ timers.Context,
	respond func(beam.EventTime, Response), change, final func(beam.EventTime, Change), save func([]byte),
) error {
	t, requests, err := f.take(sp)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(requests, func(r queued) bool { return r.Time.IsZero() && r.Line == 0 }) && len(requests) > 1 {
		warnOfOrder()
	}
	order(requests)
	for _, r := range requests {
		response, changes, err := f.applier.apply(ctx, t, group, r.Request, 0)
		if err != nil {
			return err
		}
		at := max(r.At, mtime.FromTime(response.Time)) // the watermark may have reached r.At
		respond(at, response)
		for _, c := range changes {
			if !f.Job.NoChanges {
				change(at, c)
			}
			c.State = nil
			t.last[c.Type+"/"+c.Key] = c
		}
	}
	f.applier.enter(t, group) // apply has not entered the group if it had no request
	types := f.applier.program.code.Types
	for _, name := range slices.Sorted(maps.Keys(t.last)) {
		c := t.last[name]
		if c.Deleted {
			continue
		}
		ty := types[slices.IndexFunc(types, func(ty *runner.EntityType) bool { return ty.Name == c.Type })]
		text, fail := f.applier.state(ty, c.Key)
		if c.State = text; fail != nil {
			c.State, c.Error = nil, fail.Message
		}
		final(mtime.EndOfGlobalWindowTime, c)
	}
	if f.Save {
		t.save(group, save)
	}
	return nil
}

// take reads and clears f.Requests. It returns the group's data as an earlier run has left it, and
// the group's requests in this run.
func (f *batch) take(sp state.Provider) (*memory, []queued, error) {
	stored, _, err := f.Requests.Read(sp)
	if err != nil {
		return nil, nil, err
	}
	t, requests := newMemory(), make([]queued, 0, len(stored))
	for _, encoded := range stored {
		var r queued
		if err := decode(encoded, &r); err != nil {
			return nil, nil, err
		}
		if r.Kind != carried {
			requests = append(requests, r)
			continue
		}
		if err := t.load(r.Arguments); err != nil {
			return nil, nil, err
		}
	}
	return t, requests, f.Requests.Clear(sp)
}

var warnOfOrder = sync.OnceFunc(func() {
	slog.Warn("requests have neither a time nor a line, so they run in the order of their ids or contents: read files with ReadLines, or give each request a time")
})

// order sorts the requests of a group by time, then by place, then by id. A request from a file that has no time gets that of the one before it.
func order(requests []queued) {
	slices.SortFunc(requests, func(a, b queued) int {
		if n := cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line), cmp.Compare(a.ID, b.ID)); n != 0 {
			return n
		}
		return bytes.Compare(encode(a.Request), encode(b.Request)) // the runner's order is not repeatable
	})
	for i := 1; i < len(requests); i++ {
		if r, before := &requests[i], &requests[i-1]; r.Time.IsZero() && before.Line > 0 && r.File == before.File {
			r.Time = before.Time
		}
	}
	slices.SortStableFunc(requests, func(a, b queued) int { return timeOf(a.Request).Compare(timeOf(b.Request)) })
}
