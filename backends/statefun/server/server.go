// This file defines the target's flags and the entry point of generated programs.

// Package server is the runtime of the target statefun. A generated program serves its [Target]. It consists of a gateway, the
// function server and an engine, which run in one process or in separate ones.
package server

import (
	"flag"
	"fmt"
	"net/http"
	"time"

	"github.com/stateful-entities/sfc/backends/gateway"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/runner"
)

// settings are the values of the target's own flags.
type settings struct {
	gatewaykafka.Settings
	role, engine string
	functions    string
	interval     time.Duration
	chaos        bool
	wrap         func(functions http.Handler) http.Handler
}

// Values of --role.
const (
	roleAll       = "all"
	roleGateway   = "gateway"
	roleFunctions = "functions"
)

// Values of --engine.
const (
	engineLocal  = "local"
	engineFlink  = "flink"
	engineRemote = "remote"
)

// flags defines the target's flags.
func (s *settings) flags(fs *flag.FlagSet) {
	fs.StringVar(&s.role, "role", roleAll, "`part` of the application that this process is: gateway, functions, or all")
	fs.StringVar(&s.engine, "engine", engineLocal, "what runs the functions: local, within this process; flink, as child processes; remote, a cluster that is there")
	fs.StringVar(&s.Brokers, "kafka", module.Brokers, "`brokers` of a remote engine, host:port with commas between")
	s.Settings.Flags(fs)
	fs.StringVar(&s.functions, "functions", "127.0.0.1:0", "`host:port` to serve the functions on, which the engine calls")
	fs.String("functions-url", module.FunctionsURL, "`URL` at which a remote engine finds the functions: it stands in module.yaml")
	fs.DurationVar(&s.interval, "interval", 5*time.Millisecond, "how long answers wait for a checkpoint")
	fs.BoolVar(&s.chaos, "chaos", false, "for tests: messages arrive in random order")
}

// check returns an error if a value is invalid or if flags contradict each other.
func (s *settings) check() error {
	switch {
	case s.role != roleAll && s.role != roleGateway && s.role != roleFunctions:
		return fmt.Errorf("--role: want gateway, functions or all, got %q", s.role)
	case s.engine != engineLocal && s.engine != engineFlink && s.engine != engineRemote:
		return fmt.Errorf("--engine: want local, flink or remote, got %q", s.engine)
	case s.role != roleAll && s.engine != engineRemote:
		return fmt.Errorf("--role=%s is a part of an application on a remote engine: add --engine=remote and --kafka", s.role)
	case s.interval < 0 || s.interval >= s.Timeout:
		return fmt.Errorf("--interval: want less than --timeout, which is %s, got %s: answers leave with checkpoints", s.Timeout, s.interval)
	}
	return s.Settings.Check()
}

// Target returns what package gateway needs to run a program on the target statefun. text is the program's IR as JSON,
// and limits apply to each request.
func Target(p *runner.Program, text []byte, limits runner.Limits) gateway.Target {
	return Around(p, text, limits, func(functions http.Handler) http.Handler { return functions })
}

// Around is like [Target], but lets the caller wrap the functions in another handler. The engine sends its requests to
// the handler that wrap returns. This handler may answer some requests itself, and pass the others to functions.
func Around(p *runner.Program, text []byte, limits runner.Limits, wrap func(functions http.Handler) http.Handler) gateway.Target {
	s := settings{wrap: wrap}
	return gateway.Target{
		Name: "statefun", Program: p, IR: text, Limits: limits, Flags: s.flags,
		Open: func(o gateway.Options) (gateway.Executor, error) {
			if err := s.check(); err != nil {
				return nil, err
			}
			return open(p, text, s, o)
		},
	}
}
