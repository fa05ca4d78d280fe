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
		Archiver: s.archiver,
	}
}

// StartMirror starts the mirror, unless the settings turn the feed off. If they name a backup, StartMirror restores it. The engine and the
// gateway must have been started.
func (a *App) StartMirror(o MirrorOptions) error {
	s := a.feed
	if _, err := os.Stat(filepath.Join(o.Data, storage.Folder)); err == nil && o.Data != "" {
		o.Log.Warn("the data folder also has data of the target native, which this server does not see: move it with `sfc backup` and --restore", "folder", o.Data)
	}
	if why := a.control.Last().Refusal(true); why != nil && s.Restore == "" {
		o.Log.Warn(why.Message)
	}
	if !s.Feed && s.Restore == "" {
		return nil
	}
	if o.Data == "" {
		temporary, err := scratch.New("", "sfc-mirror-")
		if err != nil {
			return fmt.Errorf("the mirror needs a folder: add --data FOLDER, or --feed=false (%w)", err)
		}
		a.Started(temporary.Remove)
		o.Data = temporary.Path
	}
	options := o.options(s.Settings)
	options.Control, options.Feed, options.Ask = a.control, s.log(s.Names.Feed), a.gateway.ask
	if s.Local == nil && !s.Private {
		options.Snapshots = s.log(s.Names.Snapshots)
	}
	options.Erased = func() {
		if f := a.erased.Load(); f != nil {
			(*f)()
		}
	}
	m := mirror.New(options)
	if a.keys = o.Keys; s.Feed {
		a.mirror = m
		registerMirror(o.Metrics, m)
		a.background(func(ctx context.Context) {
			if err := m.Run(ctx); err != nil {
				o.Log.Error("the mirror has not stopped cleanly", "error", err)
			}
		})
	}
	if s.Restore != "" {
		begin := time.Now()
		if err := a.restore(m, o.Data); err != nil {
			return fmt.Errorf("--restore %q: %w", s.Restore, err)
		}
		promauto.With(o.Metrics).NewGauge(prometheus.GaugeOpts{Name: "sfc_restore_seconds", Help: "Time that the option restore has taken at the start."}).Set(time.Since(begin).Seconds())
	}
	if !s.Feed {
		return nil
	}
	return a.schedule(o, options.Processes)
}

// restore loads the backup that the settings name. dir is the folder of the mirror m.
func (a *App) restore(m *mirror.Mirror, dir string) error {
	defer debug.SetGCPercent(debug.SetGCPercent(100)) // the server starts with a low value, at which collections would take half of the time
	if !a.feed.Feed && a.hasFeed() {
		return errors.New("the deployment keeps a feed, so this server needs a mirror: leave out --feed=false")
	}
	if err := errors.Join(os.MkdirAll(dir, 0o750), a.feed.create()); err != nil {
		return err
	}
	return m.Restore(context.Background(), a.feed.Restore, func(ctx context.Context, f func(string) error) error {
		keys, err := a.keys("", func(string) {})
		if err != nil {
			return fmt.Errorf("it is not known whether the deployment is empty: %w", err)
		}
		return keys(ctx, f)
	}, a.feed.Feed, os.Stderr)
}

func registerMirror(r prometheus.Registerer, m *mirror.Mirror) {
	with := promauto.With(r)
	with.NewGaugeFunc(prometheus.GaugeOpts{Name: "sfc_mirror_up", Help: "1 if the mirror follows the feed and has no gap, and 0 if not."}, func() float64 {
		if m.Status().Problem != nil {
			return 0
		}
		return 1
	})
	with.NewGaugeFunc(prometheus.GaugeOpts{Name: "sfc_mirror_lag", Help: "Records in the feed that the mirror has not read yet."}, func() float64 {
		return float64(m.Status().Lag)
	})
	with.NewCounterFunc(prometheus.CounterOpts{Name: "sfc_mirror_transactions_total", Help: "Transactions that the mirror has stored."}, func() float64 {
		return float64(m.Status().Applied)
	})
}

var errNoMirror = gateway.Errorf("Unimplemented", "this server has no mirror, which queries, backups and processes need: ask another gateway, or restart this one without --feed=false and run `sfc cluster mirror`")

// read calls f with the mirror, when that has caught up. It waits for at most the given time.
func (a *App) read(ctx context.Context, wait time.Duration, f func(*storage.Engine) error) error {
	if a.mirror == nil {
		return errNoMirror
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	return a.mirror.Read(ctx, f)
}

// mirrored is an executor that also reads the mirror of its application.
type mirrored struct {
	*Executor
	app *App
}

// Query answers a query from the mirror.
func (x mirrored) Query(ctx context.Context, selections ...gateway.Selection) (s *gateway.Snapshot, err error) {
	a := x.app
	err = a.read(ctx, a.feed.Timeout, func(db *storage.Engine) (err error) {
		s, err = db.Query(ctx, selections...)
		return err
	})
	return s, err
}

// Recorded returns the engine's record of a request. It adds the position if the mirror can tell that in a few seconds.
func (x mirrored) Recorded(ctx context.Context, id string) (*gateway.Record, error) {
	a := x.app
	record, err := x.Executor.Recorded(ctx, id)
	if err != nil {
		return nil, err
	}
	var copied *gateway.Record
	if a.read(ctx, min(a.feed.Timeout, 10*time.Second), func(db *storage.Engine) (err error) {
		copied, err = db.Recorded(ctx, id)
		return err
	}) == nil {
		record.Position = copied.Position
	}
	return record, nil
}

// Backup copies the mirror. It implements [gateway.Backuper].
func (a *App) Backup(dir string) error {
	return a.read(context.Background(), a.feed.Timeout, func(db *storage.Engine) error { return db.Backup(dir) })
}

// Erase implements [execution.Eraser].
func (a *App) Erase(ctx context.Context, ty *runner.EntityType, key string) (execution.Erasure, error) {
	if a.mirror == nil {
		return execution.Erasure{}, errNoMirror
	}
	return a.mirror.Erase(ctx, ty, key)
}

// OnErasure sets a function that is called when the mirror has learned of an erasure, through any gateway.
func (a *App) OnErasure(f func()) { a.erased.Store(&f) }

// SetFinal implements execution.Finalizer. It does not stop the writes if no backup could follow.
func (a *App) SetFinal(ctx context.Context, final bool) error {
	if a.control == nil {
		return errNoMirror
	}
	state, err := a.control.Read(ctx)
	switch {
	case err != nil:
	case state.Loading():
		err = state.Refusal(true)
	case final:
		err = a.read(ctx, a.feed.Timeout, func(*storage.Engine) error { return nil })
	case !state.Final:
		return nil // the control topic may not even exist
	}
	if err != nil {
		return err
	}
	return a.control.SetFinal(ctx, final)
}

// Watch implements [gateway.Watcher]. Without a mirror, the channel is nil.
func (a *App) Watch(ty *runner.EntityType, key string) (changed <-chan struct{}, stop func()) {
	if a.mirror == nil {
		return nil, func() {}
	}
	return a.mirror.Watch(ty, key)
}

// rebuildMirror carries out `sfc cluster mirror`.
func (a *App) rebuildMirror(ctx context.Context, folder string, progress func(step string)) (string, error) {
	switch {
	case a.mirror == nil:
		return "", errNoMirror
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
