// This file runs a program as a worker process of a runner.

package pipeline

import (
	"context"

	"github.com/stateful-entities/sfc/backends/beam/internal/process"
	"github.com/stateful-entities/sfc/backends/beam/transform"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/internal/ballast"
)

// boot returns a function that runs this process as a Beam worker. It returns nil if args are not the arguments with
// which Beam starts a worker.
func boot(t gateway.Target, args []string) func(context.Context) error {
	return process.Worker(args, func() {
		here.Lock()
		here.target, here.ballast = t, ballast.New()
		here.Unlock()
		transform.Register(t.Program, t.Limits, nil).WithIR(t.IR)
		startBeam()
	})
}
