// This file reads processes for their callers and for operators.

package storage

import (
	"context"

	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/backends/process"
)

// Tracker gives the gateway access to the results and histories of processes.
func (e *Engine) Tracker() tracker.Tracker { return tracked{e} }

type tracked struct{ *Engine }

func (e tracked) Waiters() *tracker.Waiters                   { return &e.waiters }
func (e tracked) Attempts() []process.Attempts                { return e.scheduler.Attempts() }
func (e tracked) Hasten(ctx context.Context, id uint64) error { return e.scheduler.Hasten(ctx, id) }

func (e tracked) Called(ctx context.Context, request string) (*process.Process, error) {
	var p *process.Process
	err := e.view(ctx, func(s *view) error {
		id, err := getNumber(s, calledKey(request))
		for _, key := range [][]byte{processKey(id), endedKey(id)} {
			if id != 0 && err == nil && p == nil {
				var text []byte
				if text, err = get(s, key); text != nil {
					p, err = decodeProcess(id, text)
				}
			}
		}
		return err
	})
	if err != nil || p == nil || p.Track.IsExpired(e.options.Clock(), e.options.Horizon) {
		return nil, err
	}
	if p.Track.Response != nil && !e.options.Passive { // a view only waits for groups with entries in the history
		err = e.onExecutor(func(*executor) error { return nil })
	}
	return p, err
}

func (e tracked) Each(ctx context.Context, ended bool, after uint64, f func(*process.Process, error) bool) error {
	if !ended {
		return e.EachProcess(ctx, after, func(p *process.Process) (bool, error) {
			unfit := e.Adopt(p)
			return f(p, unfit), nil
		})
	}
	now := e.options.Clock()
	return e.eachFrom(ctx, endedKey(after+1), func(p *process.Process) (bool, error) {
		return p.Track.IsExpired(now, e.options.Horizon) || f(p, nil), nil
	})
}
