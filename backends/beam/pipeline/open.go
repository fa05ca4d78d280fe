// This file starts and stops the parts of an application: Kafka, Flink, the pipeline and the gateway.

package pipeline

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/log"
	jobpb "github.com/apache/beam/sdks/v2/go/pkg/beam/model/jobmanagement_v1"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/runners/prism"

	"github.com/stateful-entities/sfc/backends/beam/flink"
	"github.com/stateful-entities/sfc/backends/beam/internal/group"
	"github.com/stateful-entities/sfc/backends/beam/shard"
	"github.com/stateful-entities/sfc/backends/gateway"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/backends/internal/cluster"
	"github.com/stateful-entities/sfc/backends/internal/cluster/environment"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/internal/base/logging"
	"github.com/stateful-entities/sfc/internal/deploy/choice"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/internal/deploy/topics"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
)

// An app is the part of the application that this process starts: the gateway and, depending on the flags, the
// pipeline, Kafka and Flink. It implements gateway.Executor.
type app struct {
	cluster.Server
	settings settings
	names    shard.Names
	groups   atomic.Pointer[group.Rule] // of the shards, as far as they are known
	imitated bool                       // Kafka runs in this process and does not compact its topics
}

// open starts the parts of the application that the flags ask for. If one fails to start, open stops the others.
func open(p *runner.Program, text []byte, s settings, o gateway.Options) (gateway.Executor, error) {
	a := &app{settings: s, names: shard.NamesOf(topics.Deployment(p.ID, s.deployment)), imitated: s.Engine == option.Embedded}
	if a.imitated {
		o.Log.Warn("Kafka is imitated in memory: nothing outlives this process")
		o.Data = ""
	}
	a.Config, a.Options, a.Program, a.IR = &a.settings.Config, o, p, text
	return a, a.Open(cluster.Target{FlinkSettings: flink.Configuration, Prepare: a.prepare, Routes: a.routes, Run: a.run, Keys: a.keys})
}

// keys returns a function that lists the addresses in the logs of the shards.
func (a *app) keys(folder string, _ func(string)) (mirror.Keys, error) {
	if folder != "" {
		return nil, errors.New("this target has no savepoints, and needs none: leave out the folder")
	}
	return func(_ context.Context, f func(string) error) error { return shard.EachName(a.Client, a.names, f) }, nil
}

// prepare creates the topics, unless this server is only a gateway.
func (a *app) prepare() (cluster.FeedOptions, error) {
	feed := cluster.FeedOptions{Names: a.names.Feed()}
	if a.settings.Role == choice.Gateway {
		return feed, nil
	}
	feed.HasRun = func() (bool, error) {
		newest, err := shard.Newest(a.Client, a.names)
		return newest >= 0, err
	}
	return feed, a.createTopics()
}

// run starts the monitor and, unless this server is only a gateway, the pipeline.
func (a *app) run() (err error) {
	if a.settings.Role == choice.Gateway {
		a.Monitor(a.remoteMetrics())
		return nil
	}
	if a.settings.OnFlink {
		return a.startOnFlink()
	}
	j := a.newJob()
	if j.Generation, err = a.newGeneration(); err != nil {
		return err
	}
	if err := a.runOnPrism(j); err != nil {
		return err
	}
	a.Monitor(cluster.MonitorOptions{Metrics: a.Options.Metrics, Log: a.Options.Log})
	return nil
}

// createTopics creates the topics that do not exist. Unless a flag sets the number of shards, it is that of the existing topics.
func (a *app) createTopics() error {
	if s := &a.settings; !s.Given(option.Partitions.Name) {
		existing, err := a.Client.Exists(a.names.Log)
		switch tasks := max(1, s.Parallelism); {
		case err != nil:
			return err
		case existing > 0:
			s.Partitions = existing
		case s.Engine != option.Remote && tasks == 1 && !s.Given(option.Workers.Name):
			s.Partitions = 1 // one process needs no more
		default:
			s.Partitions = min((s.Partitions+tasks-1)/tasks*tasks, topics.MaxPartitions) // the same number for each task
		}
	}
	if err := a.Client.Create(a.settings.ResponsePartitions(), a.names.Answers); err != nil {
		return err
	}
	if err := a.names.Create(a.Client, a.settings.Partitions); err != nil {
		return err
	}
	if a.imitated {
		done := make(chan struct{})
		var running sync.WaitGroup
		running.Go(func() { a.forgetAnswers(done) })
		a.Started(func() error { close(done); running.Wait(); return nil })
	}
	return nil
}

// forgetAnswers deletes old answers and dead letters from Kafka once a minute, until done is closed. Nobody needs them
// any more: the only gateway is in this process and has read the answers.
func (a *app) forgetAnswers(done <-chan struct{}) {
	for ends := map[string][]int64{}; ; {
		if err := a.Client.DeleteSeen(ends, a.names.Answers, a.names.DeadLetters); err != nil {
			a.Options.Log.Warn("old answers stay in memory", "error", err)
		}
		select {
		case <-time.After(time.Minute):
		case <-done:
			return
		}
	}
}

// newJob returns the description of a submission, without its generation.
func (a *app) newJob() job {
	s := a.settings
	id := api.NewID(time.Now())
	return job{
		ID: id, Server: gatewaykafka.Fingerprint(id), Program: gatewaykafka.Fingerprint(string(a.IR), a.Options.Limits),
		Deployment: s.deployment, Brokers: s.Brokers, Security: s.Security, Shards: s.Partitions, Horizon: s.Horizon, MaxMemory: s.memory, Changes: s.Changes, Shorten: a.imitated,
		Folder: cellsFolder(s.workerData, a.Options.Data, !s.OnFlink || a.Spawned != nil), Environment: environment.Names(a.Program.Environment),
	}
}

// newGeneration submits the program. Existing shards keep their groups.
func (a *app) newGeneration() (shard.Generation, error) {
	wanted, _ := a.settings.groups.Rule() // checked at the start
	g, err := shard.SubmitGrouped(a.Client, a.names, a.settings.Partitions, wanted, a.IR, a.Rollback())
	if err != nil {
		return g, err
	}
	if a.settings.Partitions > 1 {
		a.Options.Log.Info("the entities are divided into shards", "shards", a.settings.Partitions)
	}
	if a.groups.Store(&g.Groups); g.Groups != wanted {
		a.Options.Log.Warn("entities cannot move between shards, so they keep the grouping of the first start", "grouping", g.Groups.String())
	}
	return g, nil
}

// keepRunning runs a pipeline in the background. If the pipeline fails, it is run again after a second, unless the error is
// shard.ErrReplaced.
func (a *app) keepRunning(run func(context.Context) error) {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for {
			err := run(ctx)
			if ctx.Err() != nil {
				return
			}
			if errors.Is(err, shard.ErrReplaced) {
				a.Options.Log.Info("the entities are left to a newer submission of the program")
				return
			}
			a.Options.Log.Error("the pipeline has ended, and starts again", "error", err)
			time.Sleep(time.Second)
		}
	}()
	a.Started(func() error {
		cancel()
		<-ended
		return nil
	})
}

// runOnPrism starts the worker of a job in this process, and keeps the pipeline running on Prism.
func (a *app) runOnPrism(j job) error {
	w, err := newWorker(j, a.Client, a.Program, a.Options)
	if err != nil {
		return err
	}
	w.register(a.Options.Metrics)
	here.Lock()
	keep(j.ID, w)
	here.Unlock()
	a.Started(func() error {
		here.Lock()
		keep(j.ID, nil)
		here.Unlock()
		return w.close()
	})
	startBeam()
	service, err := prismService()
	if err != nil {
		return err
	}
	s := submission{name: a.Program.Name, service: service, options: map[string]any{
		// If Prism splits a slow bundle, an entity runs twice at a time, and updates are lost.
		"experiments": []any{"beam_fn_api", "prism_disable_sdf_split"},
	}}
	a.keepRunning(func(ctx context.Context) error { return loopback(ctx, s, build(j, 0)) })
	a.Started(func() error { w.drain(); return nil })
	return nil
}

// startBeam registers the DoFns and initializes Beam's SDK. Further calls do nothing.
var startBeam = sync.OnceFunc(func() {
	log.LogLevel = "error"
	registerAll()
	own := logging.Default()
	beam.Init() // it replaces the default logger, which outside functions use
	logQuietly(cmp.Or(own, slog.Handler(slog.NewTextHandler(os.Stderr, nil))))
})

// prismService starts Prism in this process at the first call, and returns its job service. All applications of the
// process share one Prism, because it cannot be stopped.
var prismService = sync.OnceValues(func() (jobpb.JobServiceClient, error) {
	runtime.GOMAXPROCS(max(8, runtime.GOMAXPROCS(0))) // Prism sometimes busy-waits, which must not delay network I/O
	return prism.CreateJobServer(context.Background(), prism.Options{})
})

// routes returns where the gateway sends requests.
func (a *app) routes() (cluster.Options, error) {
	if _, err := a.Client.Partitions(a.names.Generations); err != nil { // its error says what to do
		return cluster.Options{}, err
	}
	groups, err := shard.Groups(a.Client, a.names) // if they are not set yet, the shards will forward the requests
	a.groups.Store(&groups)
	return cluster.Options{
		Home: cluster.NewMachine(a.Program, a.Options).Home, Answers: a.names.Answers,
		Key:   func(at runner.Address) string { return a.groups.Load().Of(at.Key) },
		Topic: func(runner.Address) string { return a.names.Requests },
	}, err
}
