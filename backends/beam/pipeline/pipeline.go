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
	"flag"

	"github.com/stateful-entities/sfc/backends/beam/internal/group"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/internal/cluster"
	"github.com/stateful-entities/sfc/internal/deploy/choice"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/runner"
)

// settings are the values of the target's own flags.
type settings struct {
	cluster.Config
	jobServer  string
	workerPath string
	workerData string
	deployment string
	memory     int64
	groups     group.Settings
}

// flags defines the target's flags.
func (s *settings) flags(fs *flag.FlagSet) {
	option.BeamRole.Flag(fs, &s.Role)
	option.Runner.Flag(fs, new(string)) // Choose reads it
	option.BeamEngine.Flag(fs, &s.Engine)
	option.BeamKafka.Flag(fs, &s.Brokers)
	option.Deployment.Flag(fs, &s.deployment)
	option.JobServer.Flag(fs, &s.jobServer)
	option.WorkerPath.Flag(fs, &s.workerPath)
	s.Define(fs)
	option.WorkerData.Flag(fs, &s.workerData)
	option.Memory.Flag(fs, &s.memory)
	s.groups.Flags(fs)
}

// check chooses the engine and the runner if no flag names them, and returns an error if flags contradict each other.
func (s *settings) check() error {
	if _, err := s.groups.Rule(); err != nil {
		return err
	}
	return s.Choose(choice.Beam)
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
	t.Commands = map[string]func(context.Context, gateway.Target, []string) error{"batch": runBatch}
	t.Other = func(args []string) func(context.Context) error { return boot(t, args) }
	return t
}
