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
	"context"
	"errors"
	"flag"

	"github.com/stateful-entities/sfc/backends/gateway"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/internal/option"
	"github.com/stateful-entities/sfc/runner"
)

// settings are the values of the target's own flags.
type settings struct {
	gatewaykafka.Settings
	all         *flag.FlagSet
	role        string
	runner      string
	engine      string
	jobServer   string
	parallelism int
	memory      int64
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

// engineLocal is the only value of --engine: it starts Kafka, and Flink if that is the runner, as child processes.
const engineLocal = "local"

// flags defines the target's flags.
func (s *settings) flags(fs *flag.FlagSet) {
	s.all = fs
	option.BeamRole.Flag(fs, &s.role)
	option.Runner.Flag(fs, &s.runner)
	option.BeamEngine.Flag(fs, &s.engine)
	option.BeamKafka.Flag(fs, &s.Brokers)
	option.JobServer.Flag(fs, &s.jobServer)
	option.Parallelism.Flag(fs, &s.parallelism)
	s.Settings.Flags(fs)
	option.Memory.Flag(fs, &s.memory)
}

// given reports whether the command line sets the flag with this name.
func (s *settings) given(name string) (yes bool) {
	s.all.Visit(func(f *flag.Flag) { yes = yes || f.Name == name })
	return yes
}

// check returns an error if flags contradict each other.
func (s *settings) check() error {
	if s.role == roleGateway {
		if s.Brokers == "" {
			return errors.New("--role=gateway: name the Kafka of the pipeline with --kafka")
		}
		return nil
	}
	local, flink := s.engine == engineLocal, s.runner == runnerFlink
	switch {
	case local && (s.Brokers != "" || s.jobServer != ""):
		return errors.New("--engine=local starts Kafka and Flink: leave out --kafka and --job-server, which name those that run")
	case flink && !local && (s.Brokers == "" || s.jobServer == ""):
		return errors.New("--runner=flink: add --engine=local to start Kafka and Flink beside the program, or name those that run with --kafka and --job-server")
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
			if err := s.check(); err != nil {
				return nil, err
			}
			return open(p, text, *s, o)
		},
	}
	t.Other = func(args []string) func(context.Context) error { return boot(t, args) }
	return t
}
