// This file runs the pipeline on Apache Flink.

package pipeline

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"strings"
	"time"

	jobpb "github.com/apache/beam/sdks/v2/go/pkg/beam/model/jobmanagement_v1"
	"github.com/apache/beam/sdks/v2/go/pkg/beam/util/grpcx"

	"github.com/stateful-entities/sfc/backends/beam/shard"
	"github.com/stateful-entities/sfc/backends/internal/cluster/flink"
	"github.com/stateful-entities/sfc/internal/deploy/topics"
	"github.com/stateful-entities/sfc/internal/http/api"
)

// checkpointing is the interval of Flink's checkpoints. Requests do not wait for them, because all data is in Kafka.
const checkpointing = time.Second

// startOnFlink runs the pipeline on Flink, and waits until it answers. Flink starts the program's executable as a worker, which runs the
// shards (boot.go).
func (a *app) startOnFlink() (err error) {
	startBeam()
	s, j := a.settings, a.newJob()
	if len(j.Environment) > 0 && a.Spawned == nil { // Beam discards the output of a worker whose initialization fails
		a.Options.Log.Info("the task managers need these environment variables too", "names", strings.Join(j.Environment, ","))
	}
	if s.workerPath == "" {
		if a.settings.workerPath, err = os.Executable(); err != nil {
			return err
		}
	}
	// Flink may still run the previous job, or its workers may not have noticed its end. A new generation prevents them from taking the shards.
	prepare := func(upgrade bool) (err error) {
		next := j.Generation
		if upgrade {
			next, err = a.newGeneration()
		} else {
			next, err = shard.SubmitAgain(a.Client, a.names, j.Generation, j.Shards, a.IR)
		}
		if err == nil {
			j.ID, j.Generation = api.NewID(time.Now()), next
		}
		return err
	}
	app := a.Job()
	app.Name, app.Version, app.Prepare = topics.Prefix(topics.Deployment(a.Program.ID, s.deployment)), j.Server, prepare
	app.Parallelism, app.MaxParallelism = min(app.Parallelism, j.Shards), j.Shards
	app.Submit = func(ctx context.Context, x flink.Submission) error { return a.submit(ctx, j, x) }
	if a.Spawned != nil {
		a.settings.jobServer = a.Spawned.JobServer
	}
	if app.Flink != "" {
		return a.Manage(app, j.Server, a.remoteMetrics())
	}

	a.Options.Log.Warn("without --flink, this server cannot cancel earlier jobs of the program: they keep their slots until you cancel them")
	if err := prepare(true); err != nil {
		return err
	}
	server, submitted := j.Server, false
	a.keepRunning(func(ctx context.Context) error {
		if submitted {
			if err := prepare(false); err != nil {
				return err
			}
		}
		return a.withJobServer(ctx, flink.Submission{Name: app.Name, Parallelism: max(1, app.Parallelism)}, func(s submission) error {
			if err := s.replace(ctx); err != nil {
				return err
			}
			submitted = true
			return s.run(ctx, build(j, max(1, app.Parallelism)))
		})
	})
	for end := time.Now().Add(app.Patience); ; time.Sleep(200 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		err := a.Answers(ctx, server)
		cancel()
		if err == nil {
			a.Monitor(a.remoteMetrics())
			return nil
		}
		if time.Now().After(end) {
			return fmt.Errorf("the new job on Flink has not answered within %s: %w; if it lacks slots, cancel the earlier job, or add --flink", app.Patience, err)
		}
	}
}

// withJobServer calls f with a submission that is connected to the job server.
func (a *app) withJobServer(ctx context.Context, x flink.Submission, f func(submission) error) error {
	environment, err := json.Marshal(map[string]string{"command": a.settings.workerPath})
	if err != nil {
		return err
	}
	connection, err := grpcx.Dial(ctx, a.settings.jobServer, 30*time.Second)
	if err != nil {
		return err
	}
	defer connection.Close()
	return f(submission{
		name: x.Name, service: jobpb.NewJobServiceClient(connection), urn: "beam:env:process:v1", config: string(environment),
		options: map[string]any{
			"experiments": []any{"beam_fn_api"}, "checkpointing_interval": checkpointing.Milliseconds(),
			"parallelism": x.Parallelism, "max_parallelism": x.Parallelism, // each task has one key group: see keyOf
			"number_of_execution_retries": math.MaxInt32, "execution_retry_delay": 1000, // whatever the cluster's restart strategy is
			// Without the last option, the pipeline sometimes hangs at its start.
			"max_bundle_time_mills": tick.Milliseconds() / 2, "finish_bundle_before_checkpointing": true,
		},
	})
}

// submit passes the pipeline of a job to the job server, and waits until that has passed it on to Flink.
func (a *app) submit(ctx context.Context, j job, x flink.Submission) error {
	return a.withJobServer(ctx, x, func(s submission) error {
		id, err := s.submit(ctx, build(j, x.Parallelism))
		for err == nil && !flink.Client(a.settings.Flink).Has(ctx, x.Name) {
			var event *jobpb.JobStateEvent
			if event, err = s.service.GetState(ctx, &jobpb.GetJobStateRequest{JobId: id}); event.GetState() == jobpb.JobState_FAILED {
				err = errors.New("the pipeline has failed: see the job server's log")
			}
			time.Sleep(200 * time.Millisecond)
		}
		if err != nil {
			return fmt.Errorf("the job server %q has not submitted the job to %q: %w", a.settings.jobServer, a.settings.Flink, err)
		}
		return nil
	})
}

// replace asks the job server to cancel earlier submissions with the same name. With Beam 2.70, Flink nevertheless
// continues to run them until somebody cancels them in Flink itself.
func (s submission) replace(ctx context.Context) error {
	jobs, err := s.service.GetJobs(ctx, &jobpb.GetJobsRequest{})
	if err != nil {
		return err
	}
	for _, j := range jobs.GetJobInfo() {
		if j.GetJobName() != s.name {
			continue
		}
		switch j.GetState() {
		case jobpb.JobState_DONE, jobpb.JobState_FAILED, jobpb.JobState_CANCELLED:
			continue
		}
		if _, err := s.service.Cancel(ctx, &jobpb.CancelJobRequest{JobId: j.GetJobId()}); err != nil {
			return err
		}
	}
	return nil
}
