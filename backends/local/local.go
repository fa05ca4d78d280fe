// This file defines the target local and generates its bundles.

// Package local is the reference target. Its programs keep all state in memory and run requests on one goroutine.
package local

import (
	"github.com/stateful-entities/sfc/backends"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/ir"
)

// Backend is the target local. It implements backends.Backend.
type Backend struct{}

// Name returns "local".
func (Backend) Name() string { return "local" }

// Doc returns a one-line description of the target.
func (Backend) Doc() string {
	return "one server that keeps all data in memory: the reference implementation"
}

// Features returns the features of the target: all except durability.
func (Backend) Features() backends.Features {
	return backends.Features{backends.Transactions, backends.Recursion, backends.Lifecycle, backends.Recorded, backends.Queries, backends.Processes, backends.Results, backends.Webhooks, backends.Topics}
}

// Options returns the names of the target's options. Each is also a flag of the generated program.
func (Backend) Options() []string { return options.Names() }

var options backends.Values = option.Checks[backends.Value](option.Local)

// Lower generates a Go module. It contains a main package, the compiled program as another package, and the program's
// IR as a file that the main package embeds. If o.Library is set, Lower generates a package to import instead, without
// go.mod and main package.
func (Backend) Lower(p *ir.Program, o backends.Options) (*backends.Bundle, error) {
	return backends.LowerGo(p, o, backends.Runtime{
		Target: "local", Import: "github.com/stateful-entities/sfc/backends/local/server", Options: options,
	})
}
