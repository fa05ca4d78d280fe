// This file has the gateway's side of the protocol.

// Package kafka implements a gateway executor for engines that read requests from Apache Kafka and write their
// answers to it. Any number of gateways may run at the same time.
package kafka

import (
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/internal/cluster"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

type (
	// An Executor sends requests to Kafka. It implements gateway.Executor.
	Executor = cluster.Executor
	// Options configure an Executor.
	Options = cluster.Options
	// Settings are the values of the flags that all targets with Kafka have.
	Settings = cluster.Settings
)

// Open returns a running executor. It reads its answers from one partition of the topic o.Answers, beginning at the current end.
func Open(o Options) (*Executor, error) { return cluster.OpenExecutor(o) }

// NewMachine returns the machine that runs the program's transactions. It writes results and states as JSON, in the form of the gateway's API.
func NewMachine(p *runner.Program, o gateway.Options) *txn.Machine { return cluster.NewMachine(p, o) }

// Descriptions of metrics that several engines have.
var (
	Lag                 = cluster.Lag
	LockWaits           = cluster.LockWaits
	TransactionRestarts = cluster.TransactionRestarts
)
