// This file defines the target's flags and the entry point of generated programs.

// Package pipeline is the runtime of the target beam. A generated program serves its [Target]: a gateway and an
// Apache Beam pipeline.
//
// The entities are divided into shards (package shard). Shards read requests from Kafka and write answers to it, so the
// pipeline carries no requests. Its elements are numbers of shards, and Beam decides which process runs a shard and
// when. For example, a request to an entity of shard 2 takes this way on the runner Prism:
//
//	gateway   writes the request to partition 2 of the requests' topic
//	worker    has a reader for that partition, and notes that shard 2 has something to do
//	News      the source of the pipeline, emits "2"
//	Shards    a stateful DoFn, runs shard 2: it processes the request and commits the answer to Kafka
//
// On Flink the source emits the numbers of all shards at a fixed interval instead. They only assign shards to
// processes, in which the shards then run without pause (ticks.go).
//
// Beam runs at most one bundle with the same key at a time, so a shard usually runs in one process only. Correctness
// does not depend on that: Kafka accepts writes only from the process that opened the shard last. The state that Beam
// stores is the position of each shard. It serves only to detect that Kafka has lost records.
package pipeline

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"

	"github.com/stateful-entities/sfc/backends/gateway"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/internal/group"
	"github.com/stateful-entities/sfc/internal/option"
	"github.com/stateful-entities/sfc/runner"
)

// settings are the values of the target's own flags.
type settings struct {
	gatewaykafka.Settings
	cluster    gatewaykafka.ClusterSettings
	role       string
	runner     string
	engine     string
	jobServer  string
	workerPath string
	deployment string
	memory     int64
	groups     group.Settings
}

// Values of --runner.
const (
	runnerPrism = "prism"
	runnerFlink = "flink"
)

// Values of --role.
const (
	roleAll     = "all"
	roleGateway = "gateway"
)

// engineLocal is a value of --engine that differs from spawn in the default runner, which is Prism.
const engineLocal = "local"

// flags defines the target's flags.
func (s *settings) flags(fs *flag.FlagSet) {
	option.BeamRole.Flag(fs, &s.role)
	option.Runner.Flag(fs, &s.runner)
	option.BeamEngine.Flag(fs, &s.engine)
	option.BeamKafka.Flag(fs, &s.Brokers)
	option.Deployment.Flag(fs, &s.deployment)
	option.JobServer.Flag(fs, &s.jobServer)
	option.WorkerPath.Flag(fs, &s.workerPath)
	s.cluster.Flags(fs)
	s.Settings.Flags(fs)
	option.Memory.Flag(fs, &s.memory)
	s.groups.Flags(fs)
}

// check chooses the engine and the runner if no flag names them, and returns an error if flags contradict each other.
func (s *settings) check() error {
	if _, err := s.groups.Rule(); err != nil {
		return err
	}
	if s.role == roleGateway {
		if s.Brokers == "" {
			return errors.New("--role=gateway: name the Kafka of the pipeline with --kafka")
		}
		s.engine = option.Remote
		return nil
	}
	named := s.engine
	switch {
	case s.engine == "" && s.Brokers != "":
		s.engine = option.Remote
	case s.engine == engineLocal, s.engine == "" && s.cluster.Sized():
		s.engine = option.Spawn
	case s.engine == "":
		s.engine = option.Embedded
	}
	spawn := s.engine == option.Spawn
	if !s.cluster.Given(option.Runner.Name) &&
		(spawn && (named != engineLocal || s.cluster.Given(option.Workers.Name)) || s.engine == option.Remote && s.cluster.Flink != "") {
		s.runner = runnerFlink
	}
	s.cluster.Resolve(spawn)
	switch flink := s.runner == runnerFlink; {
	case s.engine != option.Remote && named != "" && (s.Brokers != "" || s.jobServer != ""):
		return fmt.Errorf("--engine=%s starts its own Kafka: leave out --kafka and --job-server, which name those that run", named)
	case s.engine == option.Remote && s.Brokers == "":
		return errors.New("--engine=remote: name the brokers with --kafka")
	case flink && !spawn && (s.Brokers == "" || s.jobServer == ""):
		return errors.New("--runner=flink: add --engine=spawn to start Kafka and Flink beside the program, or name those that run with --kafka, --job-server and --flink")
	case !flink && s.jobServer != "":
		return errors.New("--job-server is where Flink is asked to run the pipeline: add --runner=flink")
	}
	return nil
}

// Target returns what package gateway needs to run a program on the target beam. text is the program's IR as JSON, and
// limits apply to each request.
func Target(p *runner.Program, text []byte, limits runner.Limits) gateway.Target {
	s := &settings{}
	t := gateway.Target{
		Name: "beam", Program: p, IR: text, Limits: limits, Flags: s.flags,
		Open: func(o gateway.Options) (gateway.Executor, error) {
			if err := cmp.Or(s.check(), s.CheckRestore()); err != nil {
				return nil, err
			}
			return open(p, text, *s, o)
		},
	}
	t.Commands = map[string]func(context.Context, gateway.Target, []string) error{"batch": runBatch}
	t.Other = func(args []string) func(context.Context) error { return boot(t, args) }
	return t
}
