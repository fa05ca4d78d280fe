// This file gives an application its mirror, and with it queries, subscriptions, backups and processes.

package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"golang.org/x/time/rate"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/internal/data/backup"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// MirrorOptions configure [App.StartMirror].
type MirrorOptions struct {
	gateway.Options
	Program *runner.Program
	IR      []byte
	Lossy   bool // see mirror.Options
	// Keys returns a function that lists the engine's addresses. folder is the argument of `sfc cluster mirror`, or empty. The error
	// says why there is no such function.
	Keys func(folder string, progress func(step string)) (mirror.Keys, error)
}

// options returns the options of a mirror, without its connections.
func (o MirrorOptions) options(s Settings) mirror.Options {
	return mirror.Options{
		Dir: o.Data, Program: o.Program, IR: o.IR, Limits: o.Limits, Horizon: s.Horizon, Timeout: s.Timeout, History: s.history, Turns: s.turns,
		Processes: storage.StartsProcesses(o.IR), Outside: o.Outside, Clock: o.Clock, Lossy: o.Lossy, Log: o.Log, AcceptLoss: s.AcceptLoss,
		Shards: s.shards, Keeps: s.keeps, Archivers: s.archivers,
	}
}

// connected is like options, with the logs of the deployment.
func (a *App) connected(o MirrorOptions) mirror.Options {
	s := a.feed
	options := o.options(s.Settings)
	options.Control, options.Feed = a.control, s.log(s.Names.Feed)
	if s.Local == nil && !s.Private {
		options.Snapshots, options.Replies, options.OpenReplies = s.snapshots(), s.log(s.Names.Replies()), s.openReplies
	}
	return options
}

// StartMirror starts this server's replicas of the mirror, if it has any, and its access to the
// replicas of other gateways. If the settings name a backup, StartMirror restores it. The engine
// and the gateway must have been started.
func (a *App) StartMirror(o MirrorOptions) error {
	s := a.feed
	if _, err := os.Stat(filepath.Join(o.Data, storage.Folder)); err == nil && o.Data != "" {
		o.Log.Warn("the data folder also has data of the target native, which this server does not see: move it with `sfc backup` and --restore", "folder", o.Data)
	}
	if why := a.control.Last().Refusal(true); why != nil && s.Restore == "" {
		o.Log.Warn(why.Message)
	}
	s.warnOfFolders(o)
	if o.Data == "" && (s.hasReplicas() || s.Restore != "") {
		temporary, err := scratch.New("", "sfc-mirror-")
		if err != nil {
			return fmt.Errorf("the mirror needs a folder: add --data FOLDER, or --feed=false (%w)", err)
		}
		a.Started(temporary.Remove)
		o.Data = temporary.Path
	}
	options := a.connected(o)
	options.Ask = a.gateway.ask
	options.Erased = func() {
		if f := a.erased.Load(); f != nil {
			(*f)()
		}
	}
	a.mirror, a.keys = mirror.New(options), o.Keys
	a.mirror.Register(o.Metrics)
	a.background(func(ctx context.Context) {
		if err := a.mirror.Run(ctx); err != nil {
			o.Log.Error("the mirror has not stopped cleanly", "error", err)
		}
	})
	if s.Restore != "" {
		begin := time.Now()
		if err := a.restore(o.Data); err != nil {
			return fmt.Errorf("--restore %q: %w", s.Restore, err)
		}
		promauto.With(o.Metrics).NewGauge(prometheus.GaugeOpts{Name: "sfc_restore_seconds", Help: "Time that the option restore has taken at the start."}).Set(time.Since(begin).Seconds())
	}
	return a.schedule(o, options.Processes)
}

// restore loads the backup that the settings name. dir is the folder of the mirror.
func (a *App) restore(dir string) error {
	defer debug.SetGCPercent(debug.SetGCPercent(100)) // the server starts with a low value, at which collections would take half of the time
	if !a.feed.Feed && a.hasFeed() {
		return errors.New("the deployment keeps a feed, so this server needs a mirror: leave out --feed=false")
	}
	if err := errors.Join(os.MkdirAll(dir, 0o750), a.feed.create()); err != nil {
		return err
	}
	return a.mirror.Restore(context.Background(), a.feed.Restore, func(ctx context.Context, f func(string) error) error {
		keys, err := a.keys("", func(string) {})
		if err != nil {
			return fmt.Errorf("it is not known whether the deployment is empty: %w", err)
		}
		return keys(ctx, f)
	}, a.feed.Feed, os.Stderr)
}

// mirrored is an executor that also reads the mirror of its application.
type mirrored struct {
	*Executor
	app *App
}

// Query answers a query from the mirror.
func (x mirrored) Query(ctx context.Context, selections ...gateway.Selection) (*gateway.Snapshot, error) {
	return x.app.mirror.Query(ctx, selections...)
}

// Recorded returns the engine's record of a request, with its position if the mirror can tell that.
func (x mirrored) Recorded(ctx context.Context, id string) (*gateway.Record, error) {
	record, err := x.Executor.Recorded(ctx, id)
	if err != nil {
		return nil, err
	}
	record.Position = x.app.mirror.Position(ctx, id)
	return record, nil
}

// Backup copies the mirror, if this server has the whole mirror in one folder. It implements
// [gateway.Backuper].
func (a *App) Backup(dir string) error { return a.mirror.Backup(dir) }

// StreamsBackups implements standby.Streamer.
func (s *Server) StreamsBackups() bool { return !s.mirror.IsWhole() }

// StreamBackup implements standby.Streamer.
func (s *Server) StreamBackup(ctx context.Context, dir, target string, send func(*backup.Joined)) error {
	return s.mirror.StreamBackup(ctx, dir, target, send)
}

// Erase implements [execution.Eraser].
func (a *App) Erase(ctx context.Context, ty *runner.EntityType, key string) (execution.Erasure, error) {
	return a.mirror.Erase(ctx, ty, key)
}

// OnErasure sets a function that is called when the mirror has learned of an erasure, through any gateway.
func (a *App) OnErasure(f func()) { a.erased.Store(&f) }

// SetFinal implements execution.Finalizer. It does not stop the writes if no backup could follow.
func (a *App) SetFinal(ctx context.Context, final bool) error {
	if a.control == nil {
		return mirror.ErrNoGateway
	}
	state, err := a.control.Read(ctx)
	switch {
	case err != nil:
	case state.Loading():
		err = state.Refusal(true)
	case final:
		err = a.mirror.CatchUp(ctx)
	case !state.Final:
		return nil // the control topic may not even exist
	}
	if err != nil {
		return err
	}
	return a.control.SetFinal(ctx, final)
}

// Watch implements [gateway.Watcher]. Without a replica, the channel is nil.
func (a *App) Watch(ty *runner.EntityType, key string) (changed <-chan struct{}, stop func()) {
	return a.mirror.Watch(ty, key)
}

// rebuildMirror carries out `sfc cluster mirror`.
func (a *App) rebuildMirror(ctx context.Context, folder string, progress func(step string)) (string, error) {
	switch {
	case a.mirror == nil:
		return "", mirror.ErrNoGateway
	case !a.feed.Feed && !a.hasFeed():
		return "", gateway.Errorf("Unimplemented", "this server has the option --feed=false: restart all servers without it, and run the command again")
	case a.control.Last().Loading():
		return "", a.control.Last().Refusal(false)
	}
	keys, err := a.keys(folder, progress)
	if err != nil {
		return "", gateway.Errorf("InvalidArgument", "%v", err)
	}
	if err := cmp.Or(a.CheckEngine(ctx), a.feed.create()); err != nil {
		return "", err
	}
	progress("starting a new feed")
	often := rate.Sometimes{Interval: 5 * time.Second}
	n, err := a.mirror.Rebuild(ctx, func(ctx context.Context, f func(string) error) error {
		// Once the probes are answered, the engine has committed the steps that began before it knew of the feed.
		limited, cancel := context.WithTimeout(ctx, a.feed.Timeout)
		defer cancel()
		if err := a.Answers(limited, ""); err != nil {
			return err
		}
		return keys(ctx, f)
	}, func(done int64) {
		often.Do(func() { progress(fmt.Sprintf("copying entities and request ids: %d so far", done)) })
	})
	return fmt.Sprintf("the mirror is complete, after asking the engine for %d entities and request ids", n), err
}
