// This file runs a program as a worker process of a runner.

// Package process runs a program as a Beam worker. In the environment PROCESS, the runner starts the program's own executable, which then
// needs no boot loader.
package process

import (
	"context"
	"encoding/json"
	"flag"
	"io"
	"slices"

	"github.com/apache/beam/sdks/v2/go/container/tools"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/runtime"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/runtime/harness"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/util/hooks"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/util/grpcx"
)

// Worker returns a function that runs this process as a Beam worker. It returns nil if args are not the arguments with which a runner starts
// a worker. start must initialize Beam's SDK.
func Worker(args []string, start func()) func(context.Context) error {
	fs := flag.NewFlagSet("worker", flag.ContinueOnError)
	fs.SetOutput(io.Discard)
	id, provision := fs.String("id", "", ""), fs.String("provision_endpoint", "", "")
	if slices.Contains(args, "--worker=true") { // in a container, whose boot loader has prepared the worker
		return func(context.Context) error {
			grpcx.Dial = Dial
			err := flag.CommandLine.Parse(args)
			if err == nil {
				start() // does not return
			}
			return err
		}
	}
	if fs.Parse(args) != nil || *provision == "" {
		return nil
	}
	return func(ctx context.Context) error {
		grpcx.Dial = Dial
		ctx = grpcx.WriteWorkerID(ctx, *id)
		info, err := tools.ProvisionInfo(ctx, *provision)
		if err != nil {
			return err
		}
		// The harness runs only the hooks in the options; one of them sends the log to the runner. The pipeline's options, if it has any, come
		// second, since they may name other hooks. GlobalOptions.Import would discard the first.
		hooks.SerializeHooksToOptions()
		var options runtime.RawOptions
		if text, err := info.GetPipelineOptions().GetFields()["beam:option:go_options:v1"].GetStructValue().MarshalJSON(); err == nil && json.Unmarshal(text, &options) == nil {
			for name, value := range options.Options {
				runtime.GlobalOptions.Set(name, value)
			}
		}
		start()
		ended := make(chan error, 1) // harness.MainWithOptions may ignore the end of ctx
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
