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
	"strings"
	"sync"
	"time"

	"github.com/stateful-entities/sfc/backends/gateway"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/backends/internal/cluster"
	"github.com/stateful-entities/sfc/backends/internal/cluster/environment"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/statefun/engine"
	"github.com/stateful-entities/sfc/backends/statefun/functions"
	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/internal/deploy/choice"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

// An app is the part of the application that this process starts: depending on the flags, the function server, an
// engine with its Kafka, and the gateway, or only some of them. It implements gateway.Executor.
type app struct {
	cluster.Server
	settings   settings
	module     module.Module
	machine    *txn.Machine
	listener   net.Listener   // of the function server; nil if this server has none
	url        string         // at which the engine reaches the function servers
	local      *engine.Engine // nil on Flink
	closeLocal func() error   // may be called twice
}

// open starts the parts of the application that the flags ask for. If one fails to start, open stops the others.
func open(p *runner.Program, text []byte, s settings, o gateway.Options) (_ gateway.Executor, err error) {
	a := &app{settings: s, module: module.Of(p), machine: cluster.NewMachine(p, o), url: s.functionsURL}
	a.Config, a.Options, a.Program, a.IR = &a.settings.Config, o, p, text
	a.module.TransactionTimeout, a.module.Steps = s.transactions, o.Limits.Steps
	t := cluster.Target{FlinkSettings: a.flinkSettings, Prepare: a.prepare, Routes: a.routes, Run: a.run, Keys: a.keys, Lossy: s.OnFlink}
	if s.Role != choice.Gateway {
		if a.listener, err = net.Listen("tcp", s.functions); err != nil {
			return nil, fmt.Errorf("--functions: %w", err)
		}
		a.Started(func() error { _ = a.listener.Close(); return nil }) // its server has closed it, if there is one
		if t.Serve = a.serveFunctions; s.Engine != option.Remote || !s.Given(option.FunctionsURL.Name) {
			a.url = "http://" + a.listener.Addr().String() + "/"
		}
	}
	return a, a.Open(t)
}

// prepare creates the topics, and starts the embedded engine if the flags choose it.
func (a *app) prepare() (cluster.FeedOptions, error) {
	o := cluster.FeedOptions{Names: feed.NamesOf(a.module.FeedPrefix())}
	if a.settings.Engine == option.Spawn {
		a.warnOfData(option.Embedded, "LOCK")
		if err := engine.AdoptWith(filepath.Join(a.Options.Data, "flink", "programs"), a.IR, a.Rollback()); err != nil {
			return o, fmt.Errorf("data folder %q: %w", a.Options.Data, err)
		}
	}
	if err := a.createTopics(); err != nil {
		return o, err
	}
	switch {
	case a.settings.Engine == option.Embedded:
		a.warnOfData(option.Spawn, "kafka")
		if err := a.startLocal(); err != nil {
			return o, err
		}
		o.HasRun, o.Local = a.local.HasRun, func(name string) feed.Log { return a.local.Log(name) }
	case a.listener != nil:
		o.HasRun = a.hasRun
	}
	return o, nil
}

// warnOfData warns if the data folder has a file that only another engine creates. That engine's entities would seem to be lost.
func (a *app) warnOfData(other, file string) {
	if _, err := os.Stat(filepath.Join(a.Options.Data, file)); err == nil && a.Options.Data != "" {
		a.Options.Log.Warn("the data folder also has entities that this engine does not see: they need --engine="+other, "folder", a.Options.Data)
	}
}

// serveFunctions starts the function server.
func (a *app) serveFunctions(control *feed.Control) {
	s := &http.Server{
		Handler: a.settings.wrap(functions.New(functions.Options{
			Machine: a.machine, Module: a.module, Horizon: a.settings.Horizon, Changes: a.settings.Changes, Log: a.Options.Log,
			Metrics: a.Options.Metrics, Version: a.version(), Control: control,
		})),
		ErrorLog: slog.NewLogLogger(a.Options.Log.Handler(), slog.LevelWarn), ReadHeaderTimeout: time.Minute,
	}
	if a.settings.Role == choice.Functions && len(a.Program.Environment) > 0 {
		s.Handler = a.checkEnvironment(control, s.Handler)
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
	if a.local != nil {
		a.Started(a.closeLocal) // before the function server, whose end it would take for a failure
	}
}

// checkEnvironment returns a handler that fails while this server lacks a setting of the gateway, which may start later. Flink repeats such calls.
func (a *app) checkEnvironment(control *feed.Control, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		state, err := control.Get(r.Context())
		if err == nil {
			err = environment.Check(a.Program.Environment, strings.Fields(state.Environment))
		}
		if err != nil {
			a.Options.Log.Error("this function server does not serve", "error", err)
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// createTopics creates the topics that do not exist.
func (a *app) createTopics() error {
	if err := a.Client.CreateKeyed(a.settings.Partitions, a.ingress()...); err != nil {
		return err
	}
	if err := a.Client.Create(a.settings.ResponsePartitions(), a.module.Answers()); err != nil {
		return err
	}
	if err := a.Client.Create(a.settings.Partitions, a.module.DeadLetters()); err != nil || !a.settings.Changes {
		return err
	}
	return a.Client.CreateCompacted(a.settings.Partitions, a.module.Changes())
}

// version identifies the program that this process runs.
func (a *app) version() string { return gatewaykafka.Fingerprint(string(a.IR), a.Options.Limits) }

// startLocal starts the embedded engine.
func (a *app) startLocal() (err error) {
	o := engine.Options{
		// The cluster gets a new id, because its topics are new.
		Module: a.module, Program: a.IR, URL: a.url, Kafka: a.Client, Cluster: api.NewID(time.Now()),
		Logs: []string{feed.NamesOf(a.module.FeedPrefix()).Feed}, Dir: a.Options.Data, Interval: a.settings.interval, Log: a.Options.Log, Metrics: a.Options.Metrics,
		Rollback: a.Rollback(),
	}
	if a.settings.chaos {
		seed := rand.Uint64()
		a.Options.Log.Info("messages arrive in random order", "seed", seed)
		o.Shuffle = rand.New(rand.NewPCG(seed, 0))
	}
	if a.local, err = engine.Start(o); err != nil {
		return err
	}
	a.closeLocal = sync.OnceValue(a.local.Close)
	a.Started(a.closeLocal)
	return nil
}

// routes returns where the gateway sends requests.
func (a *app) routes() (cluster.Options, error) {
	return cluster.Options{
		Home: a.machine.Home, Answers: a.module.Answers(),
		Topic: func(at runner.Address) string { return a.module.Ingress(a.module.Function(at)) },
	}, nil
}
