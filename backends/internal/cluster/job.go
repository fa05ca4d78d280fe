// This file manages the application's job on a Flink cluster, and carries out the operations of `sfc cluster`.

package cluster

import (
	"context"
	"errors"
	"flag"
	"time"

	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/internal/cluster/flink"
	"github.com/stateful-entities/sfc/internal/deploy/option"
)

// ClusterSettings are the values of the flags that concern Flink and the engines that a server starts.
type ClusterSettings struct {
	Flink        string // URL of the REST API
	Workers      int
	BrokerCount  int
	Parallelism  int
	StartTimeout time.Duration

	flags *flag.FlagSet
}

// Flags defines the flags for the settings.
func (s *ClusterSettings) Flags(fs *flag.FlagSet) {
	s.flags = fs
	option.Flink.Flag(fs, &s.Flink)
	option.Workers.Flag(fs, &s.Workers)
	option.Brokers.Flag(fs, &s.BrokerCount)
	option.Parallelism.Flag(fs, &s.Parallelism)
	option.StartTimeout.Flag(fs, &s.StartTimeout)
}

// Given reports whether the command line, the environment or sfc.yaml sets the flag with this name.
func (s *ClusterSettings) Given(name string) (yes bool) {
	s.flags.Visit(func(f *flag.Flag) { yes = yes || f.Name == name })
	return yes
}

// Sized reports whether the flags say how many workers or brokers there are.
func (s *ClusterSettings) Sized() bool {
	return s.Given(option.Workers.Name) || s.Given(option.Brokers.Name)
}

// Resolve replaces the defaults that depend on the engine. Afterwards 0 stands for what the data folder or the cluster has.
func (s *ClusterSettings) Resolve(spawn bool) {
	if !s.Given(option.Brokers.Name) {
		s.BrokerCount = 0
	}
	if !s.Given(option.Parallelism.Name) {
		if s.Parallelism = 0; spawn {
			s.Parallelism = s.Workers
		}
	}
}

// Slots returns the number of slots that each worker needs.
func (s *ClusterSettings) Slots() int { return max(1, (s.Parallelism+s.Workers-1)/s.Workers) }

// Manage makes the application's job run in this server's version, and keeps it running. It returns
// when the job answers probes with a [records.Status] that has the given version. The gateway must
// have been started; Manage starts the monitor.
func (a *App) Manage(app flink.Application, version string, o MonitorOptions) error {
	app.Log, app.Delay = o.Log, o.Delay
	app.Probe = func(ctx context.Context, own bool) error {
		if own {
			return a.Answers(ctx, version)
		}
		return a.Answers(ctx, "")
	}
	if a.control != nil {
		app.BeforeRestore = a.control.SetRewound
	}
	a.manager = &flink.Manager{Application: app}
	err := a.manager.Upgrade(context.Background(), func(step string) { o.Log.Info("starting the Flink job", "step", step) })
	if errors.Is(err, flink.ErrNoState) { // the server must listen for the command that restores it
		o.Log.Error("the Flink job cannot start", "error", err)
	} else if err != nil {
		return err
	}
	promauto.With(o.Metrics).NewCounterFunc(gateway.Recoveries, func() float64 { return float64(a.manager.Restarts.Load()) })
	a.Monitor(o)
	a.background(func(ctx context.Context) {
		a.manager.Supervise(ctx, func() bool { return a.monitor.outage() != nil })
	})
	return nil
}

// Operate carries out an operation on the application's job. It implements [gateway.ClusterExecutor].
func (a *App) Operate(ctx context.Context, o gateway.Operation, progress func(step string)) (result string, err error) {
	m := a.manager
	switch {
	case o.Name == "mirror":
		return a.rebuildMirror(ctx, o.Location, progress)
	case m == nil && o.Name == "status" && a.mirror.IsSharded():
		return a.health(ctx, progress)
	case m == nil:
		return "", gateway.Errorf("Unimplemented", "this server manages no Flink job: send the command to the one that does; for the health of any engine, see /readyz?engine")
	case !m.HoldsEntities() && (o.Name == "savepoint" || o.Name == "restore"):
		return "", gateway.Errorf("Unimplemented", "this target keeps the entities in Kafka, so it has no savepoints: `sfc cluster upgrade` starts its job")
	}
	if o.Name != "status" { // the client may disconnect before the operation ends
		log, report := m.Log.With("operation", o.Name), progress
		progress = func(step string) {
			log.Info("an operation is in progress", "step", step)
			report(step)
		}
		defer func() {
			if err != nil {
				log.Error("an operation has failed", "error", err)
			} else {
				log.Info("an operation has ended", "result", result)
			}
		}()
	}
	switch o.Name {
	case "status":
		if result, err = m.Status(ctx); err == nil {
			progress(result)
			result, err = a.health(ctx, progress)
		}
		return result, err
	case "savepoint":
		return m.Savepoint(ctx, o.Location, progress)
	case "upgrade":
		if a.beforeUpgrade != nil {
			err = a.beforeUpgrade(ctx)
		}
		if err == nil {
			err = m.Upgrade(ctx, progress)
		}
	case "rescale":
		err = m.Rescale(ctx, o.Parallelism, progress)
	case "restore":
		if (o.Location == "") != o.Empty {
			return "", gateway.Errorf("InvalidArgument", "restore wants either a location or empty")
		}
		if err = m.Restore(ctx, o.Location, o.Parallelism, progress); err == nil && a.hasFeed() {
			progress("the mirror no longer follows the job: run `sfc cluster mirror`")
			err = a.appendGap("the job was restored")
		}
	default:
		return "", gateway.Errorf("InvalidArgument", "no operation %q: want status, upgrade, rescale, savepoint, restore or mirror", o.Name)
	}
	if err != nil {
		return "", err
	}
	a.monitor.recovered()
	return m.Status(ctx)
}
