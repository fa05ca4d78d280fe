// This file keeps the names of earlier releases.

// Package plan has moved.
//
// Deprecated: Use [github.com/stateful-entities/sfc/backends/bench/plan].
package plan

import (
	"io/fs"

	"github.com/stateful-entities/sfc/backends/bench/plan"
)

// The types of the package.
//
// Deprecated: Use those of [github.com/stateful-entities/sfc/backends/bench/plan].
type (
	Plan = plan.Plan
)

// The constants of the package.
//
// Deprecated: Use those of [github.com/stateful-entities/sfc/backends/bench/plan].
const (
	Aims        = plan.Aims
	Cells       = plan.Cells
	Overhead    = plan.Overhead
	Process     = plan.Process
	HTTP        = plan.HTTP
	YCSBA       = plan.YCSBA
	YCSBB       = plan.YCSBB
	Transfer    = plan.Transfer
	Mixed       = plan.Mixed
	MaxAccounts = plan.MaxAccounts
	MaxClients  = plan.MaxClients
	MaxField    = plan.MaxField
	MaxSize     = plan.MaxSize
)

// Source calls [plan.Source].
//
// Deprecated: Use [plan.Source].
func Source() fs.FS { return plan.Source() }

// Theta calls [plan.Theta].
//
// Deprecated: Use [plan.Theta].
func Theta(keys string) (float64, error) { return plan.Theta(keys) }

// Default calls [plan.Default].
//
// Deprecated: Use [plan.Default].
func Default() Plan { return plan.Default() }
