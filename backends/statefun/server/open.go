// This file starts and stops the parts of an application that run in this process.

package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends/gateway"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/rollback"
	"github.com/stateful-entities/sfc/backends/statefun/engine"
	"github.com/stateful-entities/sfc/backends/statefun/functions"
	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/internal/api"
	"github.com/stateful-entities/sfc/internal/flink"
	"github.com/stateful-entities/sfc/internal/kafka"
	"github.com/stateful-entities/sfc/internal/option"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

// An app is the part of the application that this process starts: depending on the flags, the function server, an
// engine with its Kafka, and the gateway, or only some of them. It implements gateway.Executor.
type app struct {
	gatewaykafka.App
	settings settings
	options  gateway.Options
	text     []byte // the program's IR
	module   module.Module
	machine  *txn.Machine
	client   *kafka.Client
	listener net.Listener   // of the function server; nil if this server has none
	local    *engine.Engine // nil on Flink
}

// IDRetention returns the time after which the engine may forget a request id. The gateway tells it to clients.
func (a *app) IDRetention() time.Duration { return a.settings.IDRetention() }

// open starts the parts of the application that the flags ask for. If one fails to start, open stops the others.
func open(p *runner.Program, text []byte, s settings, o gateway.Options) (gateway.Executor, error) {
	a := &app{settings: s, options: o, text: text, module: module.Of(p), machine: gatewaykafka.NewMachine(p, o)}
	a.module.TransactionTimeout = s.transactions
	mirror := gatewaykafka.MirrorOptions{Options: o, Program: p, IR: text, Keys: a.keys}
	return a, a.Start(func() error {
		if err := s.CheckProcesses(mirror, s.role == roleGateway); err != nil {
			return err
		}
		if err := a.start(); err != nil || s.role == roleFunctions {
			return err
		}
		mirror.Lossy = a.local == nil
		return a.StartMirror(mirror)
	})
}

// start starts the parts that the flags ask for.
func (a *app) start() error {
	url := ""
	if a.settings.role != roleGateway {
		var err error
		if a.listener, err = net.Listen("tcp", a.settings.functions); err != nil {
			return fmt.Errorf("--functions: %w", err)
		}
		a.Started(func() error { _ = a.listener.Close(); return nil }) // its server has closed it, if there is one
		url = "http://" + a.listener.Addr().String() + "/"
	}
	switch a.settings.engine {
	case option.Embedded:
		a.warnOfData(option.Spawn, "kafka")
		return a.startLocal(url)
	case option.Spawn:
		a.warnOfData(option.Embedded, "LOCK")
		return a.spawn(url)
	}
	if err := a.connect(a.settings.Settings); err != nil {
		return err
	}
	if err := a.openFeed(); err != nil {
		return err
	}
	if a.settings.role == roleFunctions {
		a.Executor = functionsOnly{}
		return nil
	}
	if url == "" || a.settings.cluster.Given(option.FunctionsURL.Name) {
		url = a.settings.functionsURL
	}
	return a.useFlink(flink.Application{Flink: flink.Client(a.settings.cluster.Flink)}, a.settings.Settings, url)
}

// warnOfData warns if the data folder has a file that only another engine creates. That engine's entities would seem to be lost.
func (a *app) warnOfData(other, file string) {
	if _, err := os.Stat(filepath.Join(a.options.Data, file)); err == nil && a.options.Data != "" {
		a.options.Log.Warn("the data folder also has entities that this engine does not see: they need --engine="+other, "folder", a.options.Data)
	}
}

// openFeed opens the feed, and then starts the function server, if there is one.
func (a *app) openFeed() error {
	o := gatewaykafka.FeedOptions{Settings: a.settings.Settings, Names: feed.NamesOf(a.module.FeedPrefix()), Client: a.client}
	switch o.Log = a.options.Log; {
	case a.local != nil:
		o.HasRun, o.Local = a.local.HasRun, func(name string) feed.Log { return a.local.Log(name) }
	case a.listener != nil:
		o.HasRun = a.hasRun
	}
	control, err := a.OpenFeed(o)
	if err == nil && a.listener != nil {
		a.serveFunctions(control)
	}
	return err
}

// serveFunctions starts the function server.
func (a *app) serveFunctions(control *feed.Control) {
	s := &http.Server{
		Handler: a.settings.wrap(functions.New(functions.Options{
			Machine: a.machine, Module: a.module, Horizon: a.settings.Horizon, Changes: a.changes(), Log: a.options.Log,
			Metrics: a.options.Metrics, Version: a.version(), Control: control,
		})),
		ErrorLog: slog.NewLogLogger(a.options.Log.Handler(), slog.LevelWarn), ReadHeaderTimeout: time.Minute,
	}
	go s.Serve(a.listener)
	a.Started(func() error {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		if err := s.Shutdown(ctx); !errors.Is(err, context.DeadlineExceeded) {
			return err
		}
		return s.Close() // engines repeat requests that have no response
	})
}

// connect connects to Kafka, and creates the topics that do not exist.
func (a *app) connect(s gatewaykafka.Settings) error {
	var err error
	s.Log = a.options.Log
	if a.client, err = s.Connect(); err != nil {
		return err
	}
	a.Started(a.client.Close)
	if err := a.client.CreateKeyed(a.settings.Partitions, a.ingress()...); err != nil {
		return err
	}
	if err := a.client.Create(a.settings.Partitions, a.module.Answers(), a.module.DeadLetters()); err != nil || !a.changes() {
		return err
	}
	return a.client.CreateCompacted(a.settings.Partitions, a.module.Changes())
}

// version identifies the program that this process runs.
func (a *app) version() string { return gatewaykafka.Fingerprint(string(a.text), a.options.Limits) }

// changes reports whether committed states are written to a topic. With the local engine they are not, because no other
// program could read the topic.
func (a *app) changes() bool { return a.settings.Changes && a.settings.engine != option.Embedded }

// startLocal starts a broker, the local engine and a gateway in this process.
func (a *app) startLocal(url string) error {
	broker, err := a.StartBroker()
	if err != nil {
		return err
	}
	if err := a.connect(gatewaykafka.Settings{Brokers: broker}); err != nil {
		return err
	}
	o := engine.Options{
		// The cluster gets a new id, because its topics are new.
		Module: a.module, Program: a.text, URL: url, Kafka: a.client, Cluster: api.NewID(time.Now()),
		Logs: []string{feed.NamesOf(a.module.FeedPrefix()).Feed}, Dir: a.options.Data, Interval: a.settings.interval, Log: a.options.Log, Metrics: a.options.Metrics,
		Rollback: a.rollback(),
	}
	if a.settings.chaos {
		seed := rand.Uint64()
		a.options.Log.Info("messages arrive in random order", "seed", seed)
		o.Shuffle = rand.New(rand.NewPCG(seed, 0))
	}
	if a.local, err = engine.Start(o); err != nil {
		return err
	}
	closeEngine := sync.OnceValue(a.local.Close)
	a.Started(closeEngine)
	if err := a.openFeed(); err != nil {
		return err
	}
	a.Started(closeEngine) // before the function server, whose end it would take for a failure
	if err := a.openGateway(); err != nil {
		return err
	}
	a.Monitor(gatewaykafka.MonitorOptions{Delay: a.settings.interval, Metrics: a.options.Metrics, Log: a.options.Log})
	return nil
}

// rollback returns the check that lets the program replace a later version.
func (a *app) rollback() rollback.Check {
	return rollback.Check{Program: a.machine.Program, Accept: a.settings.AcceptLoss}
}

// openGateway starts the gateway.
func (a *app) openGateway() error {
	return a.StartGateway(gatewaykafka.Options{
		Client: a.client, Home: a.machine.Home, Answers: a.module.Answers(),
		Topic: func(at runner.Address) string { return a.module.Ingress(a.module.Function(at)) },
		Queue: a.settings.Queue, Timeout: a.settings.Timeout, Log: a.options.Log, Clock: a.options.Clock,
	})
}
