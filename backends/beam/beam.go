// This file defines the target beam and generates its bundles.

// Package beam is the target beam. Its programs run entities in a pipeline of Apache Beam (package pipeline) and store
// them in Apache Kafka. Beam has no transactions: package runner/txn implements them with messages.
package beam

import (
	"fmt"
	"slices"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/backends/beam/internal/group"
	"github.com/stateful-entities/sfc/internal/deploy/choice"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/ir"
)

// Backend is the target beam. It implements backends.Backend.
type Backend struct{}

// Name returns "beam".
func (Backend) Name() string { return "beam" }

// Doc returns a one-line description of the target.
func (Backend) Doc() string {
	return "Apache Beam with Kafka, on the runner Prism (built in) or Flink"
}

// Features returns the features of the target: all of them.
func (Backend) Features() backends.Features { return backends.AllFeatures() }

// FeaturesWith returns the features of a program that is started with the given command-line options. Names and values
// are separate elements of options. With the engine embedded the program keeps its state in memory, so it is not durable.
// Without a feed it has no queries and no processes.
func (b Backend) FeaturesWith(options []string) backends.Features {
	chosen, _ := choice.Of(choice.Beam, func(name string) string { return option.ValueIn(options, name) }) // the server reports contradictions
	durable := chosen.Engine != option.Embedded
	return slices.DeleteFunc(b.Features(), func(f backends.Feature) bool {
		return f == backends.Durable && !durable || (f == backends.Queries || f == backends.Processes || f == backends.Results) && !option.FeedIn(options)
	})
}

// Options returns the names of the target's options. Each is also a flag of the generated program.
func (Backend) Options() []string { return options.Names() }

var options backends.Values = option.Checks[backends.Value](option.Beam)

// maxMessage is the highest value that a program may set for its limit Message, in bytes. A request and a response are
// each one Kafka record of at most 8 MiB, which also contains names. Shards split all other data over several records.
const maxMessage = 8<<20 - 256<<10

// Lower generates a Go module. It contains a main package, the compiled program as another package, and the program's IR as
// a file that the main package embeds. It also contains the files for a cluster, and a README.md that describes them. If o.Library
// is set, Lower generates a package to import instead, without go.mod, main package and the files for a cluster.
func (Backend) Lower(p *ir.Program, o backends.Options) (*backends.Bundle, error) {
	if _, err := group.In(o.Target).Rule(); err != nil {
		return nil, err
	}
	o.Limits = backends.MessageLimits(o.Limits)
	if l := o.Limits.OrDefault(); l.Message > maxMessage {
		return nil, fmt.Errorf("the limit of target beam is at most %d bytes for messages, got %d: lower limits.message", maxMessage, l.Message)
	}
	b, err := backends.LowerGo(p, o, backends.Runtime{
		Target: "beam", Import: "github.com/stateful-entities/sfc/backends/beam/pipeline", Options: options, Stages: engines.BeamStage,
	})
	if err == nil && o.Library == "" {
		addFiles(b, p, o.Target, len(o.Webhooks) > 0)
	}
	return b, err
}
