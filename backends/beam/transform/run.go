// This file runs a pipeline with the settings that the transform needs on each runner.

package transform

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	jobpb "github.com/apache/beam/sdks/v2/go/pkg/beam/model/jobmanagement_v1"
	pipepb "github.com/apache/beam/sdks/v2/go/pkg/beam/model/pipeline_v1"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/options/jobopts"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/runners"
	_ "github.com/apache/beam/sdks/v2/go/pkg/beam/runners/flink" // other runners are for the pipeline to import
	_ "github.com/apache/beam/sdks/v2/go/pkg/beam/runners/prism"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/util/grpcx"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/stateful-entities/sfc/backends/beam/internal/process"
)

// Init parses the command line and initializes Beam. A pipeline's main function calls it first, in place of flag.Parse and beam.Init. If a
// runner has started the executable as a worker, Init does not return. Unlike beam.Init, it also does that in the environment PROCESS.
func Init() {
	if work := process.Worker(os.Args[1:], beam.Init); work != nil {
		if err := work(context.Background()); err != nil {
			fmt.Fprintln(os.Stderr, "the worker has failed:", err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	flag.Parse()
	beam.Init()
}

// runnerOptions are the pipeline options for a job server. Those that it does not know have no effect.
var runnerOptions = map[string]any{
	"checkpointing_interval": 1000, // milliseconds; without checkpoints, Flink loses the state at a failure
	// Without these, a pipeline on Flink sometimes hangs at its start.
	"finish_bundle_before_checkpointing": true, "max_bundle_time_mills": 100,
}

func init() {
	flag.Func("runner_option", "pipeline option of the job server as `name=value`, such as checkpointing_interval=5000; can be repeated", func(text string) error {
		name, text, ok := strings.Cut(text, "=")
		if !ok || name == "" {
			return errors.New("want name=value")
		}
		var value any
		if json.Unmarshal([]byte(text), &value) != nil {
			value = text
		}
		runnerOptions[name] = value
		return nil
	})
}

// protectState keeps Prism from splitting a slow bundle. It would then process a key twice at the same time, and lose updates.
func protectState() {
	const experiment = "prism_disable_sdf_split"
	if all := jobopts.GetExperiments(); !slices.Contains(all, experiment) {
		*jobopts.Experiments = strings.Join(append(all, experiment), ",")
	}
}

// Run runs a pipeline on the runner that the flag --runner names, by default Prism, and waits until it has ended. On Flink it turns
// checkpoints on. It must not be called concurrently, because Beam keeps its settings in flags.
func Run(ctx context.Context, p *beam.Pipeline) (beam.PipelineResult, error) {
	protectState()
	name := cmp.Or(*runners.Runner, "prism")
	if strings.HasPrefix(strings.ToLower(name), "prism") {
		runtime.GOMAXPROCS(max(8, runtime.GOMAXPROCS(0))) // Prism sometimes busy-waits, which must not delay network I/O
	} else {
		// The SDK cannot send options to a job server, so they are added to its request.
		dial := grpcx.Dial
		defer func() { grpcx.Dial = dial }()
		grpcx.Dial = func(_ context.Context, endpoint string, _ time.Duration) (*grpc.ClientConn, error) {
			return process.DialWith(endpoint, grpc.WithUnaryInterceptor(addOptions))
		}
	}
	if strings.EqualFold(*jobopts.EnvironmentType, "process") && *jobopts.WorkerBinary == "" {
		// The workers have the executable. Beam would compile another one from source, and send it to them.
		empty, err := os.CreateTemp("", "sfc-beam-")
		if err != nil {
			return nil, err
		}
		defer func() { _, _, *jobopts.WorkerBinary = empty.Close(), os.Remove(empty.Name()), "" }()
		*jobopts.WorkerBinary = empty.Name()
	}
	running, cancel := context.WithCancel(context.WithoutCancel(ctx)) // Prism panics when a deadline passes
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	return beam.Run(running, name, p)
}

// addOptions is an interceptor that adds runnerOptions to the request that prepares a job.
func addOptions(ctx context.Context, method string, request, reply any, c *grpc.ClientConn, invoke grpc.UnaryInvoker, o ...grpc.CallOption) (err error) {
	if prepare, ok := request.(*jobpb.PrepareJobRequest); ok {
		// Flink streams unbounded input in any case, but without this option it ignores the limits of a bundle.
		options := map[string]any{"streaming": false}
		for _, c := range prepare.GetPipeline().GetComponents().GetPcollections() {
			if c.GetIsBounded() == pipepb.IsBounded_UNBOUNDED {
				options["streaming"] = true
			}
		}
		maps.Copy(options, runnerOptions)
		for name, value := range options {
			if prepare.PipelineOptions.Fields["beam:option:"+name+":v1"], err = structpb.NewValue(value); err != nil {
				return err
			}
		}
	}
	return invoke(ctx, method, request, reply, c, o...)
}
