// This file forgets the request ids that clients have chosen, if Options.ForgetIDs is set.
//
// The key of an id has a position, but no time. So the engine now and then stores a milestone, which dates all positions so far. When a
// milestone is old enough, one pass over the ids deletes those up to its position. That adds nothing to a request, and also covers the
// ids that were stored without the option.
//
// Invariant: an id is deleted only after its entry in the history, and after the processes that its request has started. Such an id
// admits no request, so what a pass has read about it still holds when the executor deletes it.

package storage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/internal/http/api"
)

const (
	milestonesPerPeriod = 8        // in each Options.ForgetIDs; also the number of passes
	idsPerView          = 64 << 10 // a snapshot keeps old files on disk, and delays Close
)

// IDRetention returns the time after which the engine may forget a request id, or 0 if it never does. The gateway tells it to clients.
func (e *Engine) IDRetention() time.Duration { return e.options.ForgetIDs }

// A milestone says that the requests up to a position had run at a time.
type milestone struct {
	Position uint64    `json:"position"`
	Time     time.Time `json:"time"`
}

// isChosen reports whether a client has chosen an id. Generated ids never run again; see [executor.trim].
func isChosen(id string) bool {
	_, generated := api.MadeAt(id)
	return !generated
}

// finishedKey returns the key that makes the id of a called process age from the end of that process.
func finishedKey(request string) []byte { return append([]byte{prefixFinish}, request...) }

// A forgetter deletes old ids. It writes through the executor, so standbys follow it, and the next leader continues its work.
type forgetter struct{ e *Engine }

// run adds a milestone and makes a pass, if these are due. Calls must not be concurrent.
func (f forgetter) run(ctx context.Context) error {
	if f.e.final.Load() {
		return nil
	}
	now := f.e.options.Clock()
	list, err := f.milestones(ctx, now)
	if err != nil {
		return err
	}
	for i, m := range slices.Backward(list) { // earlier ones may have later times, from a clock that was ahead
		if now.Sub(m.Time) <= f.e.options.ForgetIDs {
			continue
		}
		if err := f.forgetUpTo(ctx, m.Position); err != nil {
			return err
		}
		return f.e.onExecutor(func(x *executor) error { return x.putMilestones(list[i+1:]) })
	}
	return nil
}

// milestones returns the milestones in the order of their positions. It first stores a new one, if that is due.
func (f forgetter) milestones(ctx context.Context, now time.Time) ([]milestone, error) {
	var list []milestone
	var position uint64
	err := f.e.view(ctx, func(s *view) error {
		position = s.position
		text, err := get(s, keyMilestones)
		if text == nil {
			return err
		}
		return json.Unmarshal(text, &list)
	})
	if err != nil {
		return nil, fmt.Errorf("the ages of request ids: %w", err)
	}
	var last milestone
	if len(list) > 0 {
		last = list[len(list)-1]
	}
	if position == last.Position || now.Sub(last.Time).Abs() < f.e.options.ForgetIDs/milestonesPerPeriod {
		return list, nil
	}
	err = f.e.onExecutor(func(x *executor) error {
		list = append(list, milestone{x.last, x.now()})
		return x.putMilestones(list)
	})
	if err != nil {
		return nil, err
	}
	return list, nil
}

func (x *executor) putMilestones(list []milestone) error {
	text, err := json.Marshal(list)
	x.group.puts = append(x.group.puts, keyValue{keyMilestones, text})
	return err
}

// forgetUpTo makes a pass. The ids up to the position that it has to keep wait for a later one.
func (f forgetter) forgetUpTo(ctx context.Context, position uint64) error {
	if err := f.trimUpTo(position); err != nil {
		return err
	}
	running := map[string]bool{}
	err := f.e.EachProcess(ctx, 0, func(p *process.Process) (bool, error) {
		if f.e.isClosing() {
			return false, f.e.gone()
		}
		if isChosen(p.Track.Request) {
			running[p.Track.Request] = true
		}
		return true, nil
	})
	for from := requestKey(""); from != nil && err == nil; {
		from, err = f.forgetSome(ctx, from, position, running)
	}
	return err
}

// trimUpTo deletes the expired entries of the history up to a position. Otherwise they wait for further requests.
func (f forgetter) trimUpTo(position uint64) error {
	for {
		var g *group
		err := f.e.onExecutor(func(x *executor) error {
			x.now()
			g = x.group
			g.sweeps = true
			return nil
		})
		if err != nil || g.first > position || len(g.deletes) == 0 {
			return err
		}
	}
}

// forgetSome continues a pass at the key from. It returns the next key, or nil at the end.
func (f forgetter) forgetSome(ctx context.Context, from []byte, position uint64, running map[string]bool) ([]byte, error) {
	var next []byte
	var deletes []keyValue
	err := f.e.view(ctx, func(s *view) error {
		seen := 0
		return s.scan(from, []byte{prefixRequest + 1}, func(key, value []byte) (bool, error) {
			if seen == idsPerView || len(deletes) >= sweepBatch {
				next = slices.Clone(key)
				return false, nil
			}
			seen++
			at, err := parseNumber(key, value)
			if err != nil || at > position || at >= s.first {
				return true, err
			}
			id := string(key[1:])
			if running[id] || !isChosen(id) {
				return true, nil
			}
			called, err1 := getNumber(s, calledKey(id))
			finished, err2 := getNumber(s, finishedKey(id))
			if called == 0 && finished <= position {
				deletes = append(deletes, keyValue{key: requestKey(id)})
				if finished != 0 {
					deletes = append(deletes, keyValue{key: finishedKey(id)})
				}
			}
			return true, errors.Join(err1, err2)
		})
	})
	if err != nil {
		return nil, err
	}
	return next, f.e.onExecutor(func(x *executor) error {
		x.group.puts = append(x.group.puts, deletes...)
		return nil
	})
}
