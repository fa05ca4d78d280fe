// This file keeps the names of earlier releases.

package server

import (
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/runner"
)

// Main serves a program, and does not return.
//
// Deprecated: Pass the result of [Target] to [gateway.Main].
func Main(p *runner.Program, text []byte, limits runner.Limits) {
	gateway.Main(Target(p, text, limits))
}

// World is the former name of [Engine].
//
// Deprecated: Use [Engine].
type World = Engine
