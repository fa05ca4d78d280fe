// This file connects the DoFns of a process with its worker.

package pipeline

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/apache/beam/sdks/v2/go/pkg/beam/log"

	"github.com/stateful-entities/sfc/backends/beam/shard"
	"github.com/stateful-entities/sfc/backends/gateway"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/backends/internal/cluster/environment"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	naming "github.com/stateful-entities/sfc/internal/deploy/topics"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A job contains what workers need to know about a submission of the program. Beam sends it to them as JSON, in the
// fields of the DoFns.
type job struct {
	ID         string // identifies the submission
	Server     string // identifies the server that has made it
	Program    string // fingerprint of the program and its limits
	Deployment string // its name
	Brokers    string
	Security   kafka.Security
	Shards     int
	Generation shard.Generation
	Horizon    time.Duration
	MaxMemory  int64  // size of a worker's cache, in bytes
	Folder     string // for the cells; if empty, each worker chooses one
	Changes    bool   // write committed states to a topic
	Shorten    bool   // delete old records of the logs, because the broker does not compact them

	Environment []string `json:",omitempty"` // names of the settings that the server has
}

// here holds the workers of this process, and the program for them if Beam has started the process. It is a global
// variable because Beam creates the DoFns itself, and can only set their exported fields.
var here struct {
	sync.Mutex
	target  gateway.Target // the program, if a runner started this process as a worker
	ballast []byte
	workers map[string]*worker // by job.ID
}

// workerOf returns the worker that runs the shards of job j in this process. If Beam has started this process, the
// first call for j creates the worker. In any other process, workerOf returns an error if the job has ended.
func workerOf(j job) (*worker, error) {
	here.Lock()
	defer here.Unlock()
	if w := here.workers[j.ID]; w != nil {
		return w, nil
	}
	if here.target.Program == nil {
		return nil, fmt.Errorf("submission %q has ended in this process", j.ID)
	}
	if gatewaykafka.Fingerprint(string(here.target.IR), here.target.Limits) != j.Program {
		path, _ := os.Executable() // the message is useful without it
		return nil, fmt.Errorf("the executable %q on this task manager is not the version of the program that the job was submitted with: install that version there", path)
	}
	log := slog.New(slog.NewTextHandler(workerLog{}, &slog.HandlerOptions{ReplaceAttr: withoutTime}))
	if err := environment.Check(here.target.Program.Environment, j.Environment); err != nil {
		log.Error("a task manager cannot run the program", "error", err)
		return nil, err
	}
	s := gatewaykafka.Settings{Brokers: j.Brokers, Security: j.Security, Log: log}
	c, err := s.Connect()
	if err != nil {
		return nil, err
	}
	execution.LogLargeStates(here.target.Program, log)
	w, err := newWorker(j, c, here.target.Program, gateway.Options{Limits: here.target.Limits, Log: log})
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	keep(j.ID, w)
	return w, nil
}

// A workerLog sends log records to the runner, which adds them to its own log. It discards a worker's standard output.
type workerLog struct{}

func (workerLog) Write(record []byte) (int, error) {
	text, severity := strings.TrimSuffix(string(record), "\n"), log.SevInfo
	if strings.HasPrefix(text, "level=WARN") {
		severity = log.SevWarn
	} else if strings.HasPrefix(text, "level=ERROR") {
		severity = log.SevError
	}
	// Without a source position, the runner uses one logger for all records, whose name is empty.
	const noCaller = 1 << 20
	log.Output(context.Background(), severity, noCaller, engines.WorkerMark+text)
	return len(record), nil
}

// withoutTime removes the time from a log record.
func withoutTime(groups []string, a slog.Attr) slog.Attr {
	if a.Key == slog.TimeKey && len(groups) == 0 {
		return slog.Attr{}
	}
	return a
}

// keep stores w as the worker of the job with the given id. If w is nil, keep removes the job's worker. The caller must
// hold here.Mutex.
func keep(id string, w *worker) {
	if here.workers == nil {
		here.workers = map[string]*worker{}
	}
	if w == nil {
		delete(here.workers, id)
		return
	}
	here.workers[id] = w
}

// optionsOf returns the options for the shards of job j. It also changes p: it sets the program's version, and the
// ranks of its entity types, which determine the order of locks.
func optionsOf(j job, c *kafka.Client, p *runner.Program, o gateway.Options) shard.Options {
	j.Generation.Apply(p)
	names := shard.NamesOf(naming.Deployment(p.ID, j.Deployment))
	topics := gatewaykafka.Topics{Machine: gatewaykafka.NewMachine(p, o), Answers: names.Answers, DeadLetters: names.DeadLetters, Log: o.Log}
	if j.Changes {
		topics.Changes = names.Changes
	}
	topics = topics.WithFeed(feed.NewControl(c.Partition(names.Feed().Control, 0)), names.Feed().Feed)
	return shard.Options{
		Kafka: c, Names: names, Shards: j.Shards, Groups: j.Generation.Groups, Generation: j.Generation.Number, Topics: topics, Horizon: j.Horizon, MaxMemory: j.MaxMemory, Shorten: j.Shorten,
		Log: o.Log,
	}
}
