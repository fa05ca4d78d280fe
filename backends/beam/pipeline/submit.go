// This file submits pipelines to runners.

package pipeline

import (
	"context"
	"errors"
	"os"

	"github.com/apache/beam/sdks/v2/go/pkg/beam"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/core/runtime/graphx"
	jobpb "github.com/apache/beam/sdks/v2/go/pkg/beam/model/jobmanagement_v1"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/runners/universal/extworker"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/runners/universal/runnerlib"
	"google.golang.org/protobuf/types/known/structpb"
)

// A submission contains what a Beam job service needs to run a pipeline, except the pipeline itself. Its method run
// submits the pipeline. The SDK has a function for that, too, but it cannot pass options to Flink.
type submission struct {
	name    string
	service jobpb.JobServiceClient
	urn     string         // URN of the environment in which workers run
	config  string         // configuration of the environment
	options map[string]any // pipeline options of the runner
}

// submit submits a pipeline, and returns the id that the job service has given it.
func (s submission) submit(ctx context.Context, p *beam.Pipeline) (id string, err error) {
	edges, _, err := p.Build()
	if err != nil {
		return "", err
	}
	environment, err := graphx.CreateEnvironment(ctx, s.urn, func(context.Context) string { return s.config })
	if err != nil {
		return "", err
	}
	graph, err := graphx.Marshal(edges, &graphx.Options{Environment: environment})
	if err != nil {
		return "", err
	}
	// The service requires a worker binary; it is empty, because the environment starts the workers.
	binary, err := os.CreateTemp("", "sfc-beam-")
	if err != nil {
		return "", err
	}
	defer os.Remove(binary.Name())
	if err := errors.Join(binary.Close(), runnerlib.UpdateGoEnvironmentWorker(binary.Name(), graph)); err != nil {
		return "", err
	}
	all := map[string]any{"beam:option:app_name:v1": s.name, "beam:option:job_name:v1": s.name, "beam:option:streaming:v1": true}
	for name, value := range s.options {
		all["beam:option:"+name+":v1"] = value
	}
	options, err := structpb.NewStruct(all)
	if err != nil {
		return "", err
	}
	prepared, err := s.service.Prepare(ctx, &jobpb.PrepareJobRequest{Pipeline: graph, PipelineOptions: options, JobName: s.name})
	if err != nil {
		return "", err
	}
	token, err := runnerlib.Stage(ctx, prepared.GetPreparationId(), prepared.GetArtifactStagingEndpoint().GetUrl(), binary.Name(), prepared.GetStagingSessionToken())
	if err != nil {
		return "", err
	}
	return runnerlib.Submit(ctx, s.service, prepared.GetPreparationId(), token)
}

// run submits a pipeline and waits until it has ended. If ctx ends, run cancels the pipeline.
func (s submission) run(ctx context.Context, p *beam.Pipeline) error {
	id, err := s.submit(ctx, p)
	if err != nil {
		return err
	}
	stop := context.AfterFunc(ctx, func() {
		// Fails if the pipeline has ended.
		_, _ = s.service.Cancel(context.WithoutCancel(ctx), &jobpb.CancelJobRequest{JobId: id})
	})
	defer stop()
	return runnerlib.WaitForCompletion(context.WithoutCancel(ctx), s.service, id)
}

// loopback runs a pipeline whose workers run in this process.
func loopback(ctx context.Context, s submission, p *beam.Pipeline) error {
	workers, err := extworker.StartLoopback(ctx, 0)
	if err != nil {
		return err
	}
	defer workers.Stop(ctx)
	s.urn, s.config = "beam:env:external:v1", workers.EnvironmentConfig(ctx)
	return s.run(ctx, p)
}
