// This file keeps the names of earlier releases.

// Package bench has moved.
//
// Deprecated: Use [github.com/stateful-entities/sfc/backends/bench].
package bench

import (
	"github.com/stateful-entities/sfc/backends/bench"
	"github.com/stateful-entities/sfc/runner"
)

// The types of the package.
//
// Deprecated: Use those of [github.com/stateful-entities/sfc/backends/bench].
type (
	Aim        = bench.Aim
	Machine    = bench.Machine
	MoneyError = bench.MoneyError
	Overhead   = bench.Overhead
	Report     = bench.Report
	Row        = bench.Row
	Side       = bench.Side
)

// The constants of the package.
//
// Deprecated: Use those of [github.com/stateful-entities/sfc/backends/bench].
const (
	Throughput = bench.Throughput
	Median     = bench.Median
)

// Main calls [bench.Main].
//
// Deprecated: Use [bench.Main].
func Main(p *runner.Program, text []byte) { bench.Main(p, text) }
