// This file connects the engine to the server of a generated program.

package engine

import (
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/native/internal/server"
	"github.com/stateful-entities/sfc/runner"
)

// Target returns the description of a program on the target native. text is the program's IR as JSON, and limits apply to each request.
//
// If the engine fails, the process exits. Clients then do not know the outcome of their pending requests. When the program runs again, they can
// repeat these requests with the same ids.
func Target(p *runner.Program, text []byte, limits runner.Limits) gateway.Target {
	return server.Target(p, text, limits, nil)
}
