// This file applies unbounded input.

package transform

import (
	"context"
	"errors"
	"time"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/graph/mtime"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/state"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/timers"
)

// stream is a stateful DoFn that applies each request when it arrives. Its key is the name of a group. See keyed.go for the state.
type stream struct {
	Job    job
	Head   state.Value[[]byte]
	Map    state.Map[string, []byte]
	Log    state.Bag[[]byte]
	Expiry timers.EventTime

	applier *applier
	heads   heads
}

func newStream(j job) *stream {
	return &stream{
		Job: j, Head: state.MakeValueState[[]byte]("head"), Map: state.MakeMapState[string, []byte]("map"), Log: state.MakeBagState[[]byte]("log"),
		Expiry: timers.InEventTime("expiry"),
	}
}

func (f *stream) Setup() (err error) {
	f.applier, err = newApplier(f.Job)
	return err
}

// StartBundle forgets the heads of the previous bundle, which the runner may have discarded.
func (f *stream) StartBundle(func(Response), func(Change)) { f.heads = heads{} }

func (f *stream) ProcessElement(ctx context.Context, at beam.EventTime, sp state.Provider, tp timers.Provider, group string, r Request,
	respond func(Response), change func(Change),
) error {
	t := f.open(sp, group)
	expires := f.after(at.Milliseconds())
	response, changes, err := f.applier.apply(ctx, t, group, r, expires)
	if t.head.Timer == nil && t.recorded {
		f.setTimer(t, tp, expires)
	}
	// If the state could not be read, the request has run on wrong data. The error makes the runner discard the bundle.
	if err := errors.Join(err, t.close()); err != nil {
		return err
	}
	respond(response)
	for _, c := range changes {
		if !f.Job.NoChanges {
			change(c)
		}
	}
	return nil
}

// OnTimer forgets the request ids that have expired. It reads all ids of the group, so it runs at most once in a horizon.
func (f *stream) OnTimer(sp state.Provider, tp timers.Provider, group string, _ timers.Context, _ func(Response), _ func(Change)) error {
	t := f.open(sp, group)
	if t.head.Timer == nil {
		return t.close()
	}
	now, earliest, left := *t.head.Timer, int64(mtime.MaxTimestamp), false
	t.head.Timer, t.dirty = nil, true
	var expired []string
	for _, name := range t.ids() {
		stored := t.get(name)
		if stored == nil { // Prism also lists keys that were removed
			continue
		}
		var r record
		if t.fail(decode(stored, &r)); r.Expires <= now {
			expired = append(expired, name)
		} else {
			earliest, left = min(earliest, r.Expires), true
		}
	}
	for _, name := range expired { // after all reads, because Beam's SDK goes through the earlier writes at each read of a map
		t.put(name, nil)
	}
	if left {
		f.setTimer(t, tp, max(earliest, f.after(now)))
	}
	if t.flush(true); !left && t.head.Sequence == 0 { // it has never had an entity, so it is empty now
		t.head.Layout, t.log = noRest, nil
	}
	return t.close()
}

// after returns the event time a horizon after another, in Unix milliseconds. A timer cannot be later than the end of its window.
func (f *stream) after(at int64) int64 {
	return min(at+f.Job.Horizon.Milliseconds(), mtime.EndOfGlobalWindowTime.Milliseconds())
}

func (f *stream) setTimer(t *keyed, tp timers.Provider, at int64) {
	t.head.Timer = &at
	f.Expiry.Set(tp, time.UnixMilli(at))
}
