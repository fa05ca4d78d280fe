// This file starts a cluster as child processes.

package engines

import (
	"crypto/rand"
	_ "embed"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/stateful-entities/sfc/internal/base/folder"
)

// A Spawned is a cluster whose nodes are child processes that listen on the loopback interface. A node that ends is started again.
type Spawned struct {
	Kafka     string // addresses of the brokers, separated by commas
	Flink     string // URL of Flink's REST API; empty without workers
	JobServer string // address of Beam's job server; empty without one

	cluster Cluster
	dir     string // of Flink
	logs    string // folder for the output of the nodes
	log     *slog.Logger
	network network
	claim   *os.File

	mu    sync.Mutex
	nodes map[string]*Process // by name
}

// Spawn starts a cluster with its data in the folder dir, and waits until the nodes listen. Each node writes its output to a file in
// dir/logs. If c.Brokers is 0, the cluster has as many brokers as the folder has data of, or one.
func Spawn(c Cluster, dir string, log *slog.Logger) (*Spawned, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	s := &Spawned{cluster: c, dir: filepath.Join(dir, "flink"), logs: filepath.Join(dir, "logs"), log: log, nodes: map[string]*Process{}}
	if err := s.start(filepath.Join(dir, "kafka")); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// StartKafka starts one broker as a child process, and returns its address. The broker keeps its topics in the folder dir. This folder
// belongs to the given target from then on; see [folder.Claim].
func StartKafka(dir, target string, log *slog.Logger) (address string, p *Process, err error) {
	s := &Spawned{cluster: Cluster{Engine: target, Brokers: 1}, logs: filepath.Join(dir, "logs"), log: log, nodes: map[string]*Process{}}
	if err := s.start(dir); err != nil {
		return "", nil, errors.Join(err, s.Close())
	}
	p = s.Node(nameOf(broker, 1))
	p.claim = s.claim
	return s.Kafka, p, nil
}

// start starts all nodes at the same time. data is the folder of Kafka.
func (s *Spawned) start(data string) (err error) {
	c := &s.cluster
	needed := []string{"kafka"}
	if c.Workers > 0 {
		needed = append(needed, c.Engine)
	}
	if err := Installed(needed...); err != nil {
		return err
	}
	if dir, err := Libraries("statefun"); err == nil && slices.Contains(needed, "statefun") && !strings.Contains(strings.Join(jars(dir), " "), "flink-runtime-web") {
		return fmt.Errorf("the libraries in %q are those of an earlier release: run `sfc engines fetch`", dir)
	}
	if s.claim, err = folder.Claim(data, c.Engine); err != nil {
		return err
	}
	stored := 0
	for exists(filepath.Join(brokerData(data, stored), "meta.properties")) {
		stored++
	}
	if c.Brokers == 0 {
		c.Brokers = max(1, stored)
	} else if stored > 0 && stored != c.Brokers {
		return fmt.Errorf("the folder %q was created with --brokers=%d, and the number of brokers cannot change: keep it, or use another folder", data, stored)
	}
	if s.network, err = loopback(2*c.Brokers + 4); err != nil {
		return err
	}
	if err := os.MkdirAll(s.logs, 0o755); err != nil {
		return err
	}
	s.Kafka = c.bootstrap(s.network)
	starts, err := s.prepareKafka(data)
	if err != nil || c.Workers == 0 {
		return errors.Join(err, together(starts))
	}
	more, err := s.prepareFlink()
	if err != nil {
		return err
	}
	return together(append(starts, more...))
}

// loopback returns a network whose addresses have free ports of this machine, at most count. Task managers choose their ports themselves.
func loopback(count int) (network, error) {
	free, err := FreePorts(count)
	taken := map[string]string{}
	return network{bind: "127.0.0.1", address: func(node string, port int) string {
		if strings.HasPrefix(node, taskManager) {
			return "127.0.0.1:0"
		}
		key := fmt.Sprint(node, ":", port)
		if taken[key] == "" {
			taken[key], free = free[0], free[1:]
		}
		return taken[key]
	}}, err
}

// brokerData returns the data folder of the broker with the index i.
func brokerData(dir string, i int) string {
	if i == 0 {
		return filepath.Join(dir, "data")
	}
	return filepath.Join(dir, fmt.Sprint("data-", i+1))
}

// prepareKafka writes the settings of the brokers, formats new data folders, and returns the functions that start the brokers.
func (s *Spawned) prepareKafka(dir string) (starts []func() error, err error) {
	libraries, err := Libraries("kafka")
	if err != nil {
		return nil, err
	}
	var id [16]byte
	_, _ = rand.Read(id[:]) // never fails
	isNew := !exists(filepath.Join(brokerData(dir, 0), "meta.properties"))
	// The first broker is formatted last, so that a start which is interrupted leaves a folder that counts as new.
	for i, n := range slices.Backward(s.cluster.brokers(s.network)) {
		data, file := brokerData(dir, i), filepath.Join(dir, n.name+".properties")
		maps.Copy(n.settings, map[string]string{
			"log.dirs": filepath.ToSlash(data), "num.network.threads": "1", "num.io.threads": "2", "background.threads": "2",
			"log.cleaner.dedupe.buffer.size": "33554432",
		})
		if err := os.WriteFile(file, []byte(strings.Join(lines("%s=%s\n", n.settings), "")), 0o644); err != nil {
			return nil, err
		}
		if isNew {
			format := Java("64m", libraries, "kafka.tools.StorageTool", "format", "--cluster-id="+base64.RawURLEncoding.EncodeToString(id[:]), "-c", file)
			if err := os.RemoveAll(data); err != nil {
				return nil, err
			}
			if out, err := format.CombinedOutput(); err != nil {
				return nil, fmt.Errorf("cannot format the folder %q for Kafka: %w\n%s", data, err, out)
			}
		}
		address := s.network.address(n.name, brokerPort)
		starts = append(starts, func() error { return s.run(n.name, address, "384m", libraries, "kafka.Kafka", file) })
	}
	return starts, nil
}

// workerHeap and workerLimits are what Flink's start script, which is not among the libraries, derives from smallWorker.
const workerHeap = "768m"

var workerLimits = []string{"-XX:MaxDirectMemorySize=704m", "-XX:MaxMetaspaceSize=256m"}

// smallWorker has the memory sizes of a task manager. Its tasks have as much direct memory as with [FlinkDefaults].
var smallWorker = map[string]string{
	"taskmanager.cpu.cores":                      "1",
	"taskmanager.memory.framework.heap.size":     "64m",
	"taskmanager.memory.task.heap.size":          "704m",
	"taskmanager.memory.framework.off-heap.size": "128m",
	"taskmanager.memory.task.off-heap.size":      "512m",
	"taskmanager.memory.network.min":             "64m",
	"taskmanager.memory.network.max":             "64m",
	"taskmanager.memory.managed.size":            "256m",
	"taskmanager.memory.jvm-metaspace.size":      "256m",
	"taskmanager.memory.jvm-overhead.min":        "64m",
	"taskmanager.memory.jvm-overhead.max":        "64m",
}

const (
	loopbackFile = "Loopback.java"
	emptyJar     = "empty.jar" // a zip file without entries
)

//go:embed Loopback.java
var loopbackSource []byte

// prepareFlink writes the settings of Flink, and returns the functions that start its nodes.
func (s *Spawned) prepareFlink() (starts []func() error, err error) {
	temporary := filepath.Join(s.dir, "tmp")
	if err := errors.Join(os.RemoveAll(temporary), os.MkdirAll(temporary, 0o755)); err != nil { // a killed node leaves large files
		return nil, err
	}
	settings := maps.Clone(s.cluster.Settings)
	delete(settings, "taskmanager.memory.process.size")
	maps.Copy(settings, smallWorker)
	settings["classloader.resolve-order"] = "parent-first" // Flink and the job are on one class path
	if err := errors.Join(
		os.WriteFile(filepath.Join(s.dir, "flink-conf.yaml"), []byte(FlinkConf(settings)), 0o644),
		os.WriteFile(filepath.Join(s.dir, loopbackFile), loopbackSource, 0o644),
		os.WriteFile(filepath.Join(temporary, emptyJar), append([]byte("PK\x05\x06"), make([]byte, 18)...), 0o644),
	); err != nil {
		return nil, err
	}
	rest := s.network.address(jobManager, restPort)
	s.Flink = "http://" + rest
	for _, n := range s.cluster.masters(s.network) {
		address, memory, arguments := rest, "384m", s.flinkArguments("entrypoint.StandaloneSessionClusterEntrypoint", n)
		if n.role == jobServer {
			s.JobServer = s.network.address(jobServer, jobPort)
			address, arguments = s.JobServer, append(
				[]string{"org.apache.beam.runners.flink.FlinkJobServerDriver", "--artifacts-dir=" + filepath.Join(temporary, "artifacts")},
				lines("--%s=%s", n.settings)...)
		}
		starts = append(starts, func() error { return s.runFlink(n.name, address, memory, arguments) })
	}
	return append(starts, func() error { return s.Grow(s.cluster.Workers * s.cluster.Slots) }), nil
}

// flinkArguments returns the arguments of Java for a node of Flink with the given main class.
func (s *Spawned) flinkArguments(class string, n node) []string {
	return append([]string{"org.apache.flink.runtime." + class, "--configDir", s.dir}, lines("-D%s=%s", n.settings)...)
}

// Grow starts task managers until they have the given number of slots together. It does not wait until Flink knows them.
func (s *Spawned) Grow(slots int) error {
	for i := 1; (i-1)*s.cluster.Slots < slots; i++ {
		if n := s.cluster.worker(s.network, i); s.Node(n.name) == nil {
			if err := s.runFlink(n.name, "", workerHeap, s.flinkArguments("taskexecutor.TaskManagerRunner", n)); err != nil {
				return err
			}
		}
	}
	return nil
}

// opened contains the packages that Flink and Beam access by reflection.
var opened = strings.Fields(`java.lang java.lang.invoke java.lang.reflect java.io java.net java.nio java.text java.time java.util
	java.util.concurrent java.util.concurrent.atomic java.util.concurrent.locks sun.net.util`)

// runFlink is like run, for a node that needs the libraries of Flink.
func (s *Spawned) runFlink(name, address, memory string, arguments []string) error {
	libraries, err := Libraries(s.cluster.Engine)
	if err != nil {
		return err
	}
	options := []string{
		"-Djava.io.tmpdir=" + filepath.Join(s.dir, "tmp"), "-Djava.net.preferIPv4Stack=true",
		"-Dorg.slf4j.simpleLogger.log.org.apache.flink.statefun.flink.core.nettyclient=error",
		"-Dorg.slf4j.simpleLogger.log.=info", // the logs of Beam's workers
	}
	for _, p := range opened {
		options = append(options, "--add-opens=java.base/"+p+"=ALL-UNNAMED")
	}
	if strings.HasPrefix(name, taskManager) {
		options = append(options, workerLimits...)
	}
	if s.cluster.Engine == "beam" && name != jobManager {
		options = append(options, "-Dsfc.upload="+filepath.Join(s.dir, "tmp", emptyJar), filepath.Join(s.dir, loopbackFile))
	}
	return s.run(name, address, memory, libraries, append(options, arguments...)...)
}

// run starts a node, and waits until it listens at address, unless that is empty. The other parameters are those of [Java].
func (s *Spawned) run(name, address, memory, libraries string, arguments ...string) error {
	out := &output{file: filepath.Join(s.logs, name+".log"), log: s.log.With("node", name)}
	if err := os.WriteFile(out.file, nil, 0o644); err != nil {
		return err
	}
	arguments = append([]string{"-Dorg.slf4j.simpleLogger.showDateTime=true", "-Dorg.slf4j.simpleLogger.dateTimeFormat=yyyy-MM-dd'T'HH:mm:ss.SSSX"}, arguments...)
	p, err := Start(name, func() *exec.Cmd {
		cmd := Java(memory, libraries, arguments...)
		cmd.Stderr = out
		return cmd
	}, s.log, func() error {
		if address == "" {
			return nil
		}
		return Listens(address)
	})
	if err == nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.nodes[name] = p
	}
	return err
}

// Node returns the process of the node with a name such as kafka-1, jobmanager, jobserver or taskmanager-2, or nil.
func (s *Spawned) Node(name string) *Process {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.nodes[name]
}

// Close ends all nodes. Those of Flink are killed: they keep nothing but their checkpoints, and take seconds to stop.
func (s *Spawned) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var stops []func() error
	for name, p := range s.nodes {
		if strings.HasPrefix(name, broker) {
			stops = append(stops, p.Close)
		} else {
			p.stop(0)
		}
	}
	clear(s.nodes)
	err := together(stops)
	if s.claim != nil {
		err, s.claim = errors.Join(err, s.claim.Close()), nil
	}
	return err
}

// together calls the functions concurrently, and returns their errors.
func together(functions []func() error) error {
	errs := make([]error, len(functions))
	var all sync.WaitGroup
	for i, f := range functions {
		all.Go(func() { errs[i] = f() })
	}
	all.Wait()
	return errors.Join(errs...)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
