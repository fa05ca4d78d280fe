// This file defines the target native and generates its bundles.

// Package native is the target native: one server with a database on disk. Every request is a strictly serializable
// transaction, and acknowledged requests survive crashes. The engine itself is in package engine.
package native

import (
	"maps"

	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/internal/deploy/topics"
	"github.com/stateful-entities/sfc/ir"
)

// Backend is the target native. It implements backends.Backend.
type Backend struct{}

// Name returns "native".
func (Backend) Name() string { return "native" }

// Doc returns a one-line description of the target.
func (Backend) Doc() string {
	return "one process with a transactional database on disk: acknowledged requests survive crashes"
}

// Features returns the features of the target: all that exist.
func (Backend) Features() backends.Features {
	return backends.Features{backends.Transactions, backends.Recursion, backends.Lifecycle, backends.Recorded, backends.Durable, backends.Queries, backends.Processes, backends.Results, backends.Webhooks, backends.Topics}
}

// Options returns the names of the target's options. Each but servers and brokers is also a flag of the generated program.
func (Backend) Options() []string { return options.Names() }

var options backends.Values = option.Checks[backends.Value](option.Native)

// Lower generates a Go module. It contains a main package, the compiled program as another package, and the program's
// IR as a file that the main package embeds. The engine stores the IR beside the data, and compares later versions of
// the program with it. If o.Library is set, Lower generates a package to import instead, without go.mod and main
// package. This package has a function Open that opens an engine.
//
// The program links replication, and with it Kafka, only if o.Target has an option that concerns it, if only replicate: false. The module then
// has manifests for Kubernetes and, with the option servers or brokers, a compose.yaml. Every module has alerting rules for Prometheus.
func (Backend) Lower(p *ir.Program, o backends.Options) (*backends.Bundle, error) {
	const folder = "github.com/stateful-entities/sfc/backends/native/"
	r, given := backends.Runtime{Target: "native", Import: folder + "engine", Library: open, Options: options}, o.Target
	if option.Replicates(given) {
		r.Import, r.LibraryImport = folder+"replicated", r.Import
	}
	o.Target = maps.Clone(given)
	for _, x := range []option.Of[int]{option.Servers, option.NativeBrokers} {
		if x.Check(given[x.Name]) == "" { // LowerGo reports an invalid value
			delete(o.Target, x.Name)
		}
	}
	b, err := backends.LowerGo(p, o, r)
	if err != nil || o.Library != "" {
		return b, err
	}
	prefix, webhooks := topics.Prefix(topics.Deployment(p.ID, given[option.LogDeployment.Name])), len(o.Webhooks) > 0
	b.Files["alerts.yaml"] = []byte(engines.Alerts(prefix))
	if option.Replicates(given) {
		maps.Copy(b.Files, engines.Kubernetes(prefix, given, webhooks))
	}
	if servers, _ := option.ServersIn(given); servers > 0 {
		b.Files["compose.yaml"] = []byte(engines.Compose(r.Target, prefix, given, webhooks))
	}
	return b, nil
}

// open is the Go source of the function Open. Only a package that is generated as a library contains it.
const open = `
// Open opens the data folder dir, and creates it if it does not exist. If o.Limits is the zero value, the limits from
// sfc.yaml apply to each request. If o.Outside is nil, processes call the outside packages that sfc.yaml lists.
func Open(dir string, o engine.Options) (*engine.Engine, error) {
	if o.Limits == (runner.Limits{}) {
		o.Limits = limits
	}
	if o.Outside == nil {
		o.Outside = target().Outside
	}
	return engine.Open(dir, program.Program(), text, o)
}
`
