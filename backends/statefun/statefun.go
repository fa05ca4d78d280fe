// This file defines the target statefun and generates its bundles.

// Package statefun is the target statefun. Its programs run entities as functions of Apache Flink Stateful Functions,
// which has no transactions: package runner/txn implements them with messages.
package statefun

import (
	"fmt"
	"slices"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/ir"
)

// Backend is the target statefun. It implements backends.Backend.
type Backend struct{}

// Name returns "statefun".
func (Backend) Name() string { return "statefun" }

// Doc returns a one-line description of the target.
func (Backend) Doc() string {
	return "Apache Flink Stateful Functions with Kafka, or a built-in engine with the same protocol"
}

// Features returns the features of the target: all of them.
func (Backend) Features() backends.Features { return backends.AllFeatures() }

// FeaturesWith returns the features of a program that is started with the given command-line options. Without a feed it has no queries and no processes.
func (b Backend) FeaturesWith(options []string) backends.Features {
	return slices.DeleteFunc(b.Features(), func(f backends.Feature) bool {
		return (f == backends.Queries || f == backends.Processes || f == backends.Results) && !option.FeedIn(options)
	})
}

// Options returns the names of the target's options. Each is also a flag of the generated program.
func (Backend) Options() []string { return options.Names() }

var options backends.Values = option.Checks[backends.Value](option.StateFun)

// Lower generates a Go module. It contains a main package, the compiled program as another package, and the program's
// IR as a file that the main package embeds. It also contains the configuration of a Flink cluster, and a README.md
// that describes how to start the cluster. If o.Library is set, Lower generates a package to import instead, without
// go.mod, main package and the files for a cluster.
func (Backend) Lower(p *ir.Program, o backends.Options) (*backends.Bundle, error) {
	o.Limits = backends.MessageLimits(o.Limits)
	if l := o.Limits.OrDefault(); l.State > maxState || l.Message > maxMessage {
		return nil, fmt.Errorf("the limits of target statefun are at most %d bytes for state and %d for messages, got %d and %d",
			maxState, maxMessage, l.State, l.Message)
	}
	b, err := backends.LowerGo(p, o, backends.Runtime{
		Target: "statefun", Import: "github.com/stateful-entities/sfc/backends/statefun/server", Options: options,
	})
	if err != nil || o.Library != "" {
		return b, err
	}
	return b, addFiles(b, p, o.Target, o.Limits.Steps, len(o.Webhooks) > 0)
}

// The highest values that a program may set for its limits State and Message, in bytes. StateFun accepts responses of
// 32 MiB, which may contain a state several times, and Kafka records of 8 MiB.
const (
	maxState   = 4 << 20
	maxMessage = 3 << 20
)
