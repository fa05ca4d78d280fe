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
	"github.com/stateful-entities/sfc/backends/internal/cluster"
	"github.com/stateful-entities/sfc/internal/deploy/choice"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/runner"
)

// settings are the values of the target's own flags.
type settings struct {
	cluster.Config
	functions, functionsURL string
	interval, transactions  time.Duration
	chaos                   bool
	wrap                    func(functions http.Handler) http.Handler
}

// flags defines the target's flags.
func (s *settings) flags(fs *flag.FlagSet) {
	option.StateFunRole.Flag(fs, &s.Role)
	option.StateFunEngine.Flag(fs, &s.Engine)
	option.StateFunKafka.Flag(fs, &s.Brokers)
	s.Define(fs)
	option.Functions.Flag(fs, &s.functions)
	option.FunctionsURL.Flag(fs, &s.functionsURL)
	option.Interval.Flag(fs, &s.interval)
	option.TransactionTimeout.Flag(fs, &s.transactions)
	option.StateFunChaos.Flag(fs, &s.chaos)
}

// check chooses the engine if no flag names it, and returns an error if flags contradict each other.
func (s *settings) check() error {
	if err := s.Choose(choice.StateFun); err != nil {
		return err
	}
	if s.Engine == option.Spawn && !s.Given(option.TransactionTimeout.Name) {
		s.transactions = engines.MaxTransactionTimeout
	}
	switch {
	case s.transactions > engines.MaxTransactionTimeout:
		return fmt.Errorf("--transaction-timeout: want at most %s, got %s: Kafka forgets producers after that", engines.MaxTransactionTimeout, s.transactions)
	case s.interval >= s.Timeout:
		return fmt.Errorf("--interval: want less than --timeout, which is %s, got %s: answers leave with checkpoints", s.Timeout, s.interval)
	}
	return nil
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
