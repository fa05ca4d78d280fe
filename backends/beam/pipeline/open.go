// This file starts and stops the parts of an application: Kafka, Flink, the pipeline and the gateway.

package pipeline

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/log"
	jobpb "github.com/apache/beam/sdks/v2/go/pkg/beam/model/jobmanagement_v1"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/runners/prism"

	"github.com/stateful-entities/sfc/backends/beam/flink"
	"github.com/stateful-entities/sfc/backends/beam/shard"
	"github.com/stateful-entities/sfc/backends/gateway"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/backends/internal/mirror"
	"github.com/stateful-entities/sfc/backends/internal/rollback"
	"github.com/stateful-entities/sfc/internal/api"
	"github.com/stateful-entities/sfc/internal/engines"
	"github.com/stateful-entities/sfc/internal/group"
	"github.com/stateful-entities/sfc/internal/kafka"
	"github.com/stateful-entities/sfc/internal/option"
	"github.com/stateful-entities/sfc/internal/topics"
	"github.com/stateful-entities/sfc/runner"
)

// An app is the part of the application that this process starts: the gateway and, depending on the flags, the
// pipeline, Kafka and Flink. It implements gateway.Executor.
type app struct {
	gatewaykafka.App
	settings settings
	options  gateway.Options
	program  *runner.Program
	text     []byte // the program's IR
	names    shard.Names
	client   *kafka.Client
	groups   atomic.Pointer[group.Rule] // of the shards, as far as they are known
	imitated bool                       // Kafka runs in this process and does not compact its topics
	spawned  *engines.Spawned           // nil unless the engines are child processes
}

// IDRetention returns the time after which the engine may forget a request id. The gateway tells it to clients.
func (a *app) IDRetention() time.Duration { return a.settings.IDRetention() }

// open starts the parts of the application that the flags ask for. If one fails to start, open stops the others.
func open(p *runner.Program, text []byte, s settings, o gateway.Options) (gateway.Executor, error) {
	a := &app{settings: s, options: o, program: p, text: text, names: shard.NamesOf(topics.Deployment(p.ID, s.deployment))}
	mirror := gatewaykafka.MirrorOptions{Options: o, Program: p, IR: text, Keys: a.keys}
	return a, a.Start(func() error {
		if err := s.CheckProcesses(mirror, s.role == roleGateway); err != nil {
			return err
		}
		if err := a.start(); err != nil {
			return err
		}
		if a.imitated {
			mirror.Data = "" // nothing outlives this process
		}
		return a.StartMirror(mirror)
	})
}

// keys returns a function that lists the addresses in the logs of the shards.
func (a *app) keys(folder string, _ func(string)) (mirror.Keys, error) {
	if folder != "" {
		return nil, errors.New("this target has no savepoints, and needs none: leave out the folder")
	}
	return func(_ context.Context, f func(string) error) error { return shard.EachName(a.client, a.names, f) }, nil
}

// start starts the parts that the flags ask for.
func (a *app) start() (err error) {
	switch a.settings.engine {
	case option.Embedded:
		err = a.imitateKafka()
	case option.Spawn:
		err = a.spawn()
	}
	if err != nil {
		return err
	}
	a.settings.Log = a.options.Log
	if a.client, err = a.settings.Connect(); err != nil {
		return err
	}
	a.Started(a.client.Close)
	feed := gatewaykafka.FeedOptions{Settings: a.settings.Settings, Names: a.names.Feed(), Client: a.client, Private: a.imitated}
	if a.settings.role != roleGateway {
		if err := a.createTopics(); err != nil {
			return err
		}
		feed.HasRun = func() (bool, error) {
			newest, err := shard.Newest(a.client, a.names)
			return newest >= 0, err
		}
	}
	if _, err := a.OpenFeed(feed); err != nil {
		return err
	}
	if err := a.openGateway(); err != nil {
		return err
	}
	if a.settings.role == roleGateway {
		a.Monitor(a.remoteMetrics())
		return nil
	}
	if a.settings.runner == runnerFlink {
		return a.startOnFlink()
	}
	j := a.newJob()
	if j.Generation, err = a.newGeneration(); err != nil {
		return err
	}
	if err := a.runOnPrism(j); err != nil {
		return err
	}
	a.Monitor(gatewaykafka.MonitorOptions{Metrics: a.options.Metrics, Log: a.options.Log})
	return nil
}

// createTopics creates the topics that do not exist. Unless a flag sets the number of shards, it is that of the existing topics.
func (a *app) createTopics() error {
	if s := &a.settings; !s.cluster.Given(option.Partitions.Name) {
		existing, err := a.client.Exists(a.names.Log)
		switch tasks := max(1, s.cluster.Parallelism); {
		case err != nil:
			return err
		case existing > 0:
			s.Partitions = existing
		case s.engine != option.Remote && tasks == 1 && !s.cluster.Given(option.Workers.Name):
			s.Partitions = 1 // one process needs no more
		default:
			s.Partitions = min((s.Partitions+tasks-1)/tasks*tasks, topics.MaxPartitions) // the same number for each task
		}
	}
	if err := a.names.Create(a.client, a.settings.Partitions); err != nil {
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

// imitateKafka starts an imitation of a Kafka broker in this process.
func (a *app) imitateKafka() error {
	a.options.Log.Warn("Kafka is imitated in memory: nothing outlives this process")
	broker, err := a.StartBroker()
	if err != nil {
		return err
	}
	a.imitated, a.settings.Brokers = true, broker
	a.settings.Changes = false // no other program reads from this broker
	return nil
}

// forgetAnswers deletes old answers and dead letters from Kafka once a minute, until done is closed. Nobody needs them
// any more: the only gateway is in this process and has read the answers.
func (a *app) forgetAnswers(done <-chan struct{}) {
	for ends := map[string][]int64{}; ; {
		if err := a.client.DeleteSeen(ends, a.names.Answers, a.names.DeadLetters); err != nil {
			a.options.Log.Warn("old answers stay in memory", "error", err)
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
		ID: id, Server: gatewaykafka.Fingerprint(id), Program: gatewaykafka.Fingerprint(string(a.text), a.options.Limits),
		Deployment: s.deployment, Brokers: s.Brokers, Security: s.Security, Shards: s.Partitions, Horizon: s.Horizon, MaxMemory: s.memory, Changes: s.Changes, Shorten: a.imitated,
	}
}

// newGeneration submits the program. Existing shards keep their groups.
func (a *app) newGeneration() (shard.Generation, error) {
	wanted, _ := a.settings.groups.Rule() // checked at the start
	g, err := shard.SubmitGrouped(a.client, a.names, a.settings.Partitions, wanted, a.text, rollback.Check{Program: a.program, Accept: a.settings.AcceptLoss})
	if err != nil {
		return g, err
	}
	if a.settings.Partitions > 1 {
		a.options.Log.Info("the entities are divided into shards", "shards", a.settings.Partitions)
	}
	if a.groups.Store(&g.Groups); g.Groups != wanted {
		a.options.Log.Warn("entities cannot move between shards, so they keep the grouping of the first start", "grouping", g.Groups.String())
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
				a.options.Log.Info("the entities are left to a newer submission of the program")
				return
			}
			a.options.Log.Error("the pipeline has ended, and starts again", "error", err)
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
	w := newWorker(j, a.client, a.program, a.options)
	w.register(a.options.Metrics)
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
	s := submission{name: a.program.Name, service: service, options: map[string]any{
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
	beam.Init()
})

// prismService starts Prism in this process at the first call, and returns its job service. All applications of the
// process share one Prism, because it cannot be stopped.
var prismService = sync.OnceValues(func() (jobpb.JobServiceClient, error) {
	runtime.GOMAXPROCS(max(8, runtime.GOMAXPROCS(0))) // Prism sometimes busy-waits, which must not delay network I/O
	return prism.CreateJobServer(context.Background(), prism.Options{})
})

// spawn starts Kafka, and Flink if it is the runner, as child processes.
func (a *app) spawn() (err error) {
	s := &a.settings
	if a.options.Data == "" {
		return errors.New("the engine spawn keeps the entities in a folder: name it with --data")
	}
	c := engines.Cluster{Engine: "beam", Brokers: s.cluster.BrokerCount, Slots: s.cluster.Slots(), Settings: flink.Configuration()}
	if s.runner == runnerFlink {
		c.Workers = s.cluster.Workers
	}
	if a.spawned, err = engines.Spawn(c, a.options.Data, a.options.Log); err != nil {
		return err
	}
	a.Started(a.spawned.Close)
	s.Brokers, s.jobServer, s.cluster.Flink = a.spawned.Kafka, a.spawned.JobServer, a.spawned.Flink
	return nil
}

// openGateway starts the gateway.
func (a *app) openGateway() error {
	if _, err := a.client.Partitions(a.names.Generations); err != nil { // its error says what to do
		return err
	}
	groups, err := shard.Groups(a.client, a.names) // if they are not set yet, the shards will forward the requests
	if err != nil {
		return err
	}
	a.groups.Store(&groups)
	return a.StartGateway(gatewaykafka.Options{
		Key:    func(at runner.Address) string { return a.groups.Load().Of(at.Key) },
		Client: a.client, Home: gatewaykafka.NewMachine(a.program, a.options).Home, Answers: a.names.Answers,
		Topic: func(runner.Address) string { return a.names.Requests }, Clock: a.options.Clock,
		Queue: a.settings.Queue, Timeout: a.settings.Timeout, Log: a.options.Log,
	})
}
