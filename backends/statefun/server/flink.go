// This file runs the application on Apache Flink: on a cluster of child processes, or on the operator's.

package server

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/backends/internal/cluster"
	"github.com/stateful-entities/sfc/backends/internal/cluster/flink"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// flinkSettings returns the settings of a Flink cluster that keeps its checkpoints in the data folder.
func (a *app) flinkSettings() map[string]string {
	checkpoints := filepath.Join(a.Options.Data, "flink", "checkpoints")
	settings := module.Configuration(max(a.settings.interval, module.MinInterval), "file:"+filepath.ToSlash(checkpoints))
	if hasHeapCheckpoints(checkpoints) {
		a.Options.Log.Warn("this folder has checkpoints of Flink's hashmap backend, which takes longer the more entities there are", "folder", a.Options.Data)
		settings["state.backend"] = "hashmap"
	}
	return settings
}

// hasHeapCheckpoints reports whether a folder of checkpoints belongs to the hashmap state backend. RocksDB cannot restore those. Such a
// folder was made by the launcher of package statefun/flink, whose source lies beside it.
func hasHeapCheckpoints(dir string) bool {
	_, err := os.Stat(filepath.Join(filepath.Dir(dir), "Launcher.java"))
	return err == nil && flink.NewestIn(dir, "*") != ""
}

// run starts the monitor and, if this server manages it, the job.
func (a *app) run() error {
	app, monitor := a.Job(), cluster.MonitorOptions{Delay: a.settings.interval, Metrics: a.Options.Metrics, Log: a.Options.Log}
	if a.settings.OnFlink {
		monitor.Lag = func() (int64, error) {
			time.Sleep(time.Second) // Flink commits the offset of the probe after its response
			lag, _, err := a.Client.GroupLag(a.module.Name, a.ingress()...)
			return lag, err
		}
	}
	if app.Flink == "" {
		a.Monitor(monitor)
		return nil
	}
	app.Name, app.Version, app.MaxParallelism = a.module.Name, a.jobVersion(), keyGroups
	app.Kafka, app.HasRun, app.Explain = a.Client, a.hasRun, a.explain
	// Flink opens a producer for each checkpoint, which may first wait for any of the job's brokers. So the job must not list a silent one.
	brokers, answering := a.settings.Brokers, func() string { return strings.Join(a.Client.Bootstrap(), ",") }
	app.Outdated = func() string {
		if now := answering(); now != brokers {
			return "the brokers that answer are now " + now
		}
		return ""
	}
	app.Canceled = func(ctx context.Context, say flink.Progress) error {
		if answering() == a.settings.Brokers {
			return nil
		}
		say("waiting for the producers of the canceled job, because a broker is silent")
		feed.Sleep(ctx, leakedProducerTime)
		return context.Cause(ctx)
	}
	app.Submit = func(ctx context.Context, x flink.Submission) error {
		brokers = answering()
		jar, err := jarOf(a.yaml(x.Epoch, brokers))
		if err != nil {
			return err
		}
		arguments := []string{"--statefun.flink-job-name", x.Name, "--statefun.remote.module-name", "classpath:" + moduleFile}
		return app.Flink.Run(ctx, jar, mainClass, arguments, x)
	}
	return a.Manage(app, a.version(), monitor)
}

// leakedProducerTime is how long a new job waits for the producers of a canceled one.
//
// If a task is canceled during initTransactions, FlinkKafkaProducer does not close the task's
// producer. The leaked producer may wait for an unresponsive broker, and then register its
// transactional id with another broker. The new job uses the same ids, so Kafka would then abort
// the new job's transaction, even after the checkpoint has completed. The wait covers three times
// the setting request.timeout.ms in module.yaml.
const leakedProducerTime = 10 * time.Second

// yaml returns the module.yaml of a job.
func (a *app) yaml(epoch int, brokers string) string {
	m := a.module
	m.Epoch = epoch
	return m.YAML(a.url, brokers, a.settings.Security.JavaProperties()...)
}

// jobVersion identifies what only a new job can change. That includes the horizon: a task keeps the first expiry that it gets for a state.
func (a *app) jobVersion() string {
	return gatewaykafka.Fingerprint(a.yaml(0, a.settings.Brokers), a.settings.Horizon, jarRevision)
}

// ingress returns the topics of requests.
func (a *app) ingress() (topics []string) {
	for _, f := range a.module.Functions {
		topics = append(topics, a.module.Ingress(f))
	}
	return topics
}

// keyGroups is the number of parts into which Flink divides the state of a job by default. Each task needs at least one.
const keyGroups = 128

// hasRun reports whether a job has ever written a response.
func (a *app) hasRun() (bool, error) {
	n, err := a.Client.Partitions(a.module.Answers())
	for p := 0; p < n && err == nil; p++ {
		var end int64
		if end, err = a.Client.End(a.module.Answers(), p); end > 0 {
			return true, nil
		}
	}
	return false, err
}

// explain returns advice for a job that fails with a stack trace, or "".
func (a *app) explain(trace string) string {
	switch {
	case strings.Contains(trace, "RoutableKafkaIngressDeserializer"):
		r, found := a.Client.FindUnconsumed(a.module.Name, a.ingress(), func(r kafka.Record) bool { return r.Key == nil || r.Value == nil })
		if found {
			return fmt.Sprintf("record %d of partition %d of topic %q has no key or no value, and StateFun cannot skip it: "+
				"delete the records before offset %d with kafka-delete-records.sh", r.Offset, r.Partition, r.Topic, r.Offset+1)
		}
	case strings.Contains(trace, "remote function") || strings.Contains(trace, "nettyclient"):
		return "Flink cannot get a response from a function server: check that one runs at the URL in the option functions-url, and read its log"
	}
	return ""
}
