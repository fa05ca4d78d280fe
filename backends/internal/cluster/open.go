// This file has the order in which the parts of a server start.

// Package cluster is the server of the targets that run on Kafka: the gateway's executor, the feed and the mirror, the monitor, and the
// manager of the Flink job. [Server.Open] starts them, and a [Target] supplies what differs.
//
// Package backends/gateway/kafka has aliases of [App], [Executor] and their options, so the exported names of these types are public API.
package cluster

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/internal/cluster/flink"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/rollback"
	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/internal/base/scratch"
	"github.com/stateful-entities/sfc/internal/deploy/choice"
	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A Target supplies what differs between the targets. [Server.Open] calls its functions in this order.
type Target struct {
	// FlinkSettings returns the settings of the Flink cluster that the engine spawn starts.
	FlinkSettings func() map[string]string
	// Prepare creates the topics, and starts an embedded engine that keeps the feed. It returns the names of the feed, HasRun and Local.
	Prepare func() (FeedOptions, error)
	// Serve, if not nil, starts what answers the engine. The feed is open by then.
	Serve func(*feed.Control)
	// Routes returns the topics and keys of requests, and the topic of the responses.
	Routes func() (Options, error)
	// Run starts the job, if this server has one, and the monitor. The gateway runs by then.
	Run func() error

	Keys  func(folder string, progress func(step string)) (mirror.Keys, error) // see [MirrorOptions]
	Lossy bool                                                                 // see mirror.Options
}

// A Config has the values of the flags that all targets have.
type Config struct {
	Settings
	ClusterSettings
	choice.Choice
	target string
}

// Define defines the flags. The target defines those for the engine, the role and the brokers.
func (c *Config) Define(fs *flag.FlagSet) {
	c.Settings.Flags(fs)
	c.ClusterSettings.Flags(fs)
}

// Choose chooses the engine of a target, and returns an error if flags contradict each other.
func (c *Config) Choose(target string) (err error) {
	given := map[string]string{}
	c.flags.Visit(func(f *flag.Flag) { given[f.Name] = f.Value.String() })
	c.target = target
	if c.Choice, err = choice.Of(target, func(name string) string { return given[name] }); err != nil {
		return err
	}
	if c.Role == choice.Functions && c.Restore != "" {
		return errors.New("--restore needs a gateway: give it to one server with --role=gateway or --role=all")
	}
	c.Resolve(c.Engine == option.Spawn)
	return nil
}

// ResponsePartitions returns the number of partitions for a new topic of responses. Each gateway
// chooses one partition at random, and must read the responses of all gateways that have chosen the
// same partition. An engine writes only to chosen partitions, so unused ones cost little.
func (c *Config) ResponsePartitions() int {
	const forManyGateways = 32
	if c.Engine != option.Remote {
		return c.Partitions
	}
	return max(c.Partitions, forManyGateways)
}

// A Server is the part of an application that runs in this process.
type Server struct {
	App
	Config  *Config // Open sets the addresses of the engines that it starts
	Options gateway.Options
	Program *runner.Program
	IR      []byte

	// Open sets these fields.

	Client  *kafka.Client
	Spawned *engines.Spawned // nil unless the engines are child processes
}

// The gateway finds these interfaces by type assertions.
var _ interface {
	gateway.ClusterExecutor
	gateway.ProcessExecutor
	standby.Upgrader
	standby.Streamer
	gateway.Backuper
	gateway.Watcher
	execution.Eraser
	execution.Finalizer
} = (*Server)(nil)

// IDRetention returns the time after which the engine may forget a request id. The gateway tells it to clients.
func (s *Server) IDRetention() time.Duration { return s.Config.IDRetention() }

// Rollback returns the check that lets the program replace a later version.
func (s *Server) Rollback() rollback.Check {
	return rollback.Check{Program: s.Program, Accept: s.Config.AcceptLoss}
}

// Open starts the parts that the flags ask for. If one fails to start, it stops the others.
func (s *Server) Open(t Target) error { return s.Start(func() error { return s.open(t) }) }

func (s *Server) open(t Target) error {
	c := s.Config
	if c.Log = s.Options.Log; len(c.Ignored) > 0 {
		c.Log.Warn("some options have no effect on this server: leave them out, or choose another --engine", "options", strings.Join(c.Ignored, ","), "engine", c.Engine)
	}
	if err := cmp.Or(c.CheckRestore(), s.checkShards(c.Settings), s.checkArchive(), s.prepareFolder()); err != nil {
		return err
	}
	m := MirrorOptions{Options: s.Options, Program: s.Program, IR: s.IR, Keys: t.Keys, Lossy: t.Lossy}
	if err := s.checkFolders(m); err != nil {
		return err
	}
	if err := s.connect(t); err != nil {
		return err
	}
	f, err := t.Prepare()
	if err != nil {
		return err
	}
	f.Settings, f.Client, f.Private = c.Settings, s.Client, c.Engine == option.Embedded
	control, err := s.OpenFeed(f)
	if err != nil {
		return err
	}
	s.warnOfShards()
	if err := cmp.Or(s.checkShards(s.feed.Settings), s.openArchives(&s.feed.Settings, s.Options.Metrics)); err != nil {
		return err
	}
	if err := s.announce(context.Background(), m, c.Hold || c.Restore != ""); err != nil {
		return err
	}
	if err := s.announceEnvironment(); err != nil {
		return err
	}
	s.beforeUpgrade = func(ctx context.Context) error {
		elsewhere := m
		elsewhere.Data = "" // the running mirror has the folder
		return s.announce(ctx, elsewhere, s.control.Last().Newest().Hash == s.Program.Hash)
	}
	if t.Serve != nil {
		t.Serve(control)
	}
	if c.Role == choice.Functions {
		s.Executor = functionsOnly{}
		return nil
	}
	routes, err := t.Routes()
	if err != nil {
		return err
	}
	routes.Client, routes.Queue, routes.Timeout, routes.Log, routes.Clock = s.Client, c.Queue, c.Timeout, c.Log, s.Options.Clock
	if err := s.StartGateway(routes); err != nil {
		return err
	}
	if err := t.Run(); err != nil {
		return err
	}
	return s.StartMirror(m)
}

// prepareFolder gives the engine spawn a data folder if it has none, and returns an error if the server needs a folder that it cannot write.
// The mirror opens in the background, so the server would otherwise seem ready while no timer fires.
func (s *Server) prepareFolder() error {
	c, dir := s.Config, s.Options.Data
	if dir == "" && c.Engine == option.Spawn {
		temporary, err := scratch.New("", "sfc-flink-")
		if err != nil {
			return err
		}
		c.Log.Warn("the entities are in a temporary folder, which is deleted when the server stops: add --data FOLDER to keep them")
		s.Started(temporary.Remove)
		s.Options.Data = temporary.Path
	}
	// Only the engine remote needs the check, because the other engines open the folder at once.
	if dir == "" || c.Engine != option.Remote || !c.hasReplicas() || c.Role == choice.Functions {
		return nil
	}
	for _, dir := range []string{dir, filepath.Join(dir, mirror.Folder)} {
		if err := checkWritable(dir, dir == s.Options.Data); err != nil {
			return fmt.Errorf("the mirror cannot write the folder %q: give it to the user %d, or name another with --data (%w)", dir, os.Getuid(), err)
		}
	}
	return nil
}

// checkWritable returns an error if no file can be made in a folder. A missing folder is created if create is set, and passes otherwise.
func checkWritable(dir string, create bool) error {
	if _, err := os.Stat(dir); os.IsNotExist(err) && !create {
		return nil
	}
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	f, err := os.CreateTemp(dir, ".writable-")
	if err != nil {
		return err
	}
	return errors.Join(f.Close(), os.Remove(f.Name()))
}

// connect starts Kafka and Flink unless they are remote, and connects to Kafka.
func (s *Server) connect(t Target) (err error) {
	c := s.Config
	connect := c.Connect
	var patience time.Duration
	switch c.Engine {
	case option.Embedded:
		if c.Brokers, err = s.StartBroker(); err != nil {
			return err
		}
		c.Flink, c.Security, c.Replicas = "", kafka.Security{}, 0
		c.Changes = false // no other program can read the topic
	case option.Spawn:
		if s.Options.Data, err = filepath.Abs(s.Options.Data); err != nil {
			return err
		}
		nodes := engines.Cluster{Engine: c.target, Brokers: c.BrokerCount, Slots: c.Slots(), Settings: t.FlinkSettings()}
		if c.OnFlink {
			nodes.Workers = c.Workers
		}
		if s.Spawned, err = engines.Spawn(nodes, s.Options.Data, c.Log); err != nil {
			return err
		}
		s.Started(s.Spawned.Close)
		c.Brokers, c.Flink, c.Security = s.Spawned.Kafka, s.Spawned.Flink, kafka.Security{}
		patience = c.StartTimeout // a broker listens before it has recovered and joined the cluster
		connect = c.connectToSpawned
	}
	if s.Client, err = connectWithin(patience, connect); err == nil {
		s.Started(s.Client.Close)
	}
	return err
}

// connectToSpawned connects to brokers that this server has just started, and ends the transactions
// that their last crash has left hanging. No job runs yet.
func (c *Config) connectToSpawned() (*kafka.Client, error) {
	client, err := c.Connect()
	if err != nil {
		return nil, err
	}
	if err := client.SettleHanging(); err != nil {
		return nil, errors.Join(err, client.Close())
	}
	return client, nil
}

// connectWithin calls connect until it succeeds, or the time patience has passed.
func connectWithin(patience time.Duration, connect func() (*kafka.Client, error)) (*kafka.Client, error) {
	for end := time.Now().Add(patience); ; time.Sleep(time.Second) {
		client, err := connect()
		if err == nil || !time.Now().Before(end) {
			return client, err
		}
	}
}

// Job returns the fields of the Flink job that do not depend on the target. Its field Flink is empty if this server manages no job.
func (s *Server) Job() flink.Application {
	c := s.Config
	job := flink.Application{Flink: flink.Client(c.Flink), Patience: c.StartTimeout, Parallelism: c.Parallelism}
	if s.Spawned != nil {
		job.Private, job.Grow = true, s.Spawned.Grow
	}
	return job
}

// checkArchive returns an error if the option archive is wrong, before anything has started.
func (s *Server) checkArchive() error {
	c := s.Config
	switch {
	case c.archive.Location == "" || c.Role == choice.Functions:
		return nil
	case !c.Feed:
		return errors.New("--archive copies the mirror: leave out --feed=false, or archive on another gateway")
	}
	_, err := c.archive.Open(s.Program, c.Log, nil)
	return err
}
