// This file reads processes from the mirror. For callers it falls back on the engine, so that they need no mirror, and a gap loses no response.

package cluster

import (
	"context"
	"encoding/json"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/workflow/track"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// Tracker implements [tracker.Provider].
func (a *App) Tracker() tracker.Tracker { return tracked{a} }

type tracked struct{ *App }

func (a tracked) Waiters() *tracker.Waiters { return a.mirror.Waiters() }

func (a tracked) Attempts() []process.Attempts { return a.mirror.Attempts() }

// Hasten must only be called after Each.
func (a tracked) Hasten(ctx context.Context, id uint64) error { return a.mirror.Hasten(ctx, id) }

func (a tracked) Each(ctx context.Context, ended bool, after uint64, f func(*process.Process, error) bool) error {
	return a.mirror.Each(ctx, ended, after, f)
}

func (a tracked) Called(ctx context.Context, request string) (p *process.Process, err error) {
	if a.gateway == nil {
		return nil, mirror.ErrNoGateway
	}
	if a.Waiters() != nil && a.hasFeed() { // Callers that poll only ask the engine.
		if p, err = a.mirror.Called(ctx, request); p != nil && err == nil {
			return p, nil
		}
	}
	answer, fail := a.gateway.ask(ctx, txn.Request{ID: api.NewID(time.Now()), Kind: txn.ReadRecorded, Key: track.Address(request)})
	switch {
	case fail != nil && fail.Code == "NotFound": // it may be on its way to its address, unless the mirror has answered
		return nil, err
	case fail != nil && fail.Code != "Expired":
		return nil, fail
	case fail == nil:
		p = new(process.Process)
		if err := json.Unmarshal(answer.Result, p); err != nil || !p.Track.IsExpired(a.gateway.now(), a.feed.Horizon) {
			return p, err
		}
	}
	return nil, execution.Expired(request)
}
