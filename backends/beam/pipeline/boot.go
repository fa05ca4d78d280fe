// This file runs a program as a worker process of a runner.

package pipeline

import (
	"context"
	"flag"
	"io"

	"github.com/apache/beam/sdks/v2/go/container/tools"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/runtime/harness"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/util/hooks"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/util/grpcx"

	"github.com/stateful-entities/sfc/backends/gateway"
)

// boot returns a function that runs this process as a Beam worker. It returns nil if args are not the arguments with
// which Beam starts a worker.
func boot(t gateway.Target, args []string) func(context.Context) error {
	fs := flag.NewFlagSet("worker", flag.ContinueOnError)
	fs.SetOutput(io.Discard)
	id, provision := fs.String("id", "", ""), fs.String("provision_endpoint", "", "")
	if fs.Parse(args) != nil || *provision == "" {
		return nil
	}
	return func(ctx context.Context) error {
		here.Lock()
		here.target = t
		here.Unlock()
		ctx = grpcx.WriteWorkerID(ctx, *id)
		info, err := tools.ProvisionInfo(ctx, *provision)
		if err != nil {
			return err
		}
		startBeam()
		hooks.SerializeHooksToOptions() // the harness runs only the hooks in the options; one of them sends the log to the runner
		ended := make(chan error, 1)    // harness.MainWithOptions may ignore the end of ctx
		go func() {
			ended <- harness.MainWithOptions(ctx, info.GetLoggingEndpoint().GetUrl(), info.GetControlEndpoint().GetUrl(), harness.Options{
				RunnerCapabilities: info.GetRunnerCapabilities(), StatusEndpoint: info.GetStatusEndpoint().GetUrl(),
			})
		}()
		select {
		case err = <-ended:
		case <-ctx.Done():
		}
		return err
	}
}
