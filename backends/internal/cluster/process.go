// This file gives an application its processes. The engine keeps and runs them, and the mirror lists and schedules them.

package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/workflow/upgrade"
)

var _ gateway.ProcessExecutor = (*App)(nil)

// CheckProcesses returns an error if the server must not start because of processes. It should precede the start of an engine, which
// would remember the new program. onlyGateway says that the server runs no entities, so that other gateways may have the mirror.
func (s *Settings) CheckProcesses(o MirrorOptions, onlyGateway bool) error {
	switch {
	case !s.Feed && s.Hold && !onlyGateway:
		return errors.New("--hold needs a server with a mirror: leave out --feed=false")
	case !s.Feed && (!onlyGateway || o.Clock != nil) && storage.StartsProcesses(o.IR):
		return errors.New("--feed=false: the program starts processes, which need the feed: leave out the option")
	case !s.hasReplicas() && o.Clock != nil && storage.StartsProcesses(o.IR):
		return errors.New("--virtual-clock needs the mirror on this server, which moves the clock of the processes: leave out --mirror-shard")
	case !s.Feed || s.Hold || o.Data == "":
		return nil
	}
	return mirror.New(o.options(*s)).CheckFolder()
}

// schedule checks the waiting processes, unless they are held, and then lets the mirror schedule them.
func (a *App) schedule(o MirrorOptions, starts bool) error {
	m, ctx := a.mirror, context.Background()
	switch {
	case a.feed.Hold:
		if err := errors.Join(a.feed.create(), m.Hold(ctx)); err != nil {
			return err
		}
	case starts && !m.Held():
		if err := m.CheckProcesses(ctx); errors.As(err, new(storage.UnfitError)) {
			return err
		} else if err != nil {
			o.Log.Warn("no process goes on until the mirror works", "reason", err)
		}
	}
	if !a.feed.Private && a.hasFeed() && (starts || len(a.control.Last().Programs()) > 0) {
		a.background(a.tidyPrograms)
	}
	if a.feed.Feed && m.Held() && !a.control.Last().Final {
		o.Log.Warn(process.HeldWarning)
	}
	a.background(m.Schedule)
	return nil
}

// tidyPrograms calls [mirror.Mirror.TidyPrograms] until it succeeds. Other shards may start later
// than this server.
func (a *App) tidyPrograms(ctx context.Context) {
	for attempt := 1; ctx.Err() == nil; attempt++ {
		err := a.mirror.TidyPrograms(ctx)
		if err == nil || ctx.Err() != nil {
			return
		}
		if attempt == 3 {
			a.feed.Log.Warn("the list of the program's versions cannot be updated, and the server will try again", "reason", err)
		}
		feed.Sleep(ctx, time.Minute)
	}
}

// Drain lets the running outside calls finish. The gateway calls it before Close, so the engine can
// still store their results.
func (s *Server) Drain(ctx context.Context) { s.mirror.Drain(ctx) }

// Processes implements [gateway.ProcessExecutor].
func (a *App) Processes(ctx context.Context, after uint64, limit int, failed bool) (list []api.Process, next uint64, err error) {
	return a.mirror.Processes(ctx, after, limit, failed)
}

// Retry implements [gateway.ProcessExecutor].
func (a *App) Retry(ctx context.Context, id uint64) error { return a.mirror.Retry(ctx, id) }

// Restart implements [gateway.ProcessExecutor].
func (a *App) Restart(ctx context.Context, id uint64) error { return a.mirror.Restart(ctx, id) }

// Drop implements [gateway.ProcessExecutor].
func (a *App) Drop(ctx context.Context, id uint64) error { return a.mirror.Drop(ctx, id) }

// Move implements standby.Upgrader.
func (a *App) Move(ctx context.Context, id uint64, dry bool) (api.Move, error) {
	return a.mirror.Move(ctx, id, dry)
}

// Census implements standby.Upgrader.
func (a *App) Census(ctx context.Context) (*upgrade.Census, error) {
	if a.mirror == nil || !a.hasFeed() {
		return nil, nil
	}
	return a.mirror.Census(ctx)
}

// Held implements [gateway.ProcessExecutor].
func (a *App) Held() bool { return a.mirror.Held() }

// Resume implements [gateway.ProcessExecutor].
func (a *App) Resume(ctx context.Context) error { return a.mirror.Resume(ctx) }

// Advance implements [gateway.ProcessExecutor].
func (a *App) Advance(ctx context.Context, d time.Duration) error {
	if a.mirror == nil && a.gateway != nil {
		a.gateway.options.Clock.Set(a.gateway.now().Add(d))
	}
	return a.mirror.Advance(ctx, d)
}

// Answer implements [gateway.ProcessExecutor].
func (a *App) Answer(ctx context.Context, function string, results []json.RawMessage, err string) error {
	return a.mirror.Answer(ctx, function, results, err)
}
