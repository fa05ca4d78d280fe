// This file freezes nodes and cuts them off. Unlike a killed process, such a node does not close its connections.

package clustertest

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// A site is a shop on a cluster that has a spare of each node but the job manager.
type site struct {
	*shop
	d         *deployment
	functions []*node
}

func openSite(t *testing.T, target string, brokers int, settings ...string) *site {
	exe := newBuilder(t).pay(target)
	s := &site{d: newCluster(t, target, brokers, settings...)}
	start := func(args ...string) *node {
		return startNode(t, exe, append(args, "--engine=remote", "--kafka="+s.d.cluster.Kafka, "--data", t.TempDir(), "--timeout=15s")...)
	}
	manager := []string{"--flink=" + s.d.cluster.Flink, "--parallelism=2", "--job-server=" + s.d.cluster.JobServer}
	if target == "statefun" {
		addresses := []string{sample.Address(t), sample.Address(t)}
		for _, address := range addresses {
			s.functions = append(s.functions, start("--role=functions", "--functions="+address))
		}
		manager = append(manager[:2], "--role=gateway", "--functions-url="+balanceHealthy(t, s.functions, addresses))
	}
	s.shop = openShop(t, 2*time.Second, start(manager...), start("--role=gateway"))
	s.advances("the start")
	return s
}

// balanceHealthy returns the URL of a load balancer for two function servers, which avoids one that fails its health check.
func balanceHealthy(t *testing.T, servers []*node, addresses []string) string {
	var down [2]atomic.Bool
	for i, n := range servers {
		go func(url string) {
			for ; t.Context().Err() == nil; time.Sleep(time.Second) {
				ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
				_, _, err := get(ctx, url+"/readyz")
				cancel()
				down[i].Store(err != nil)
			}
		}(n.URL())
	}
	var requests atomic.Uint64
	s := httptest.NewServer(&httputil.ReverseProxy{ErrorLog: slog.NewLogLogger(slog.DiscardHandler, 0), Rewrite: func(r *httputil.ProxyRequest) {
		i := requests.Add(1) % 2
		if down[i].Load() {
			i = 1 - i
		}
		r.SetURL(&url.URL{Scheme: "http", Host: addresses[i]})
	}})
	t.Cleanup(s.Close)
	return s.URL
}

// freeze stops a process until thaw is called, or the test ends.
func (s *site) freeze(signal func(os.Signal) error) (thaw func()) {
	require.NoError(s.t, signal(syscall.SIGSTOP))
	thaw = sync.OnceFunc(func() { require.NoError(s.t, signal(syscall.SIGCONT)) })
	s.t.Cleanup(thaw)
	return thaw
}

// freezeNode is like freeze, for a node of the cluster with its children.
func (s *site) freezeNode(name string) (thaw func()) {
	group := -s.d.cluster.Node(name).PID()
	require.Negative(s.t, group)
	return s.freeze(func(signal os.Signal) error { return syscall.Kill(group, signal.(syscall.Signal)) })
}

// busyWorker waits until Flink has three workers, and returns the name of one that runs a task.
func (s *site) busyWorker() string {
	require.NoError(s.t, s.d.await(s.d.cluster.Flink, "/overview", `"taskmanagers":3,"slots-total":3,"slots-available":1`))
	_, body, err := get(s.t.Context(), s.d.cluster.Flink+"/taskmanagers")
	require.NoError(s.t, err)
	var list struct {
		TaskManagers []struct{ DataPort, FreeSlots int }
	}
	require.NoError(s.t, json.Unmarshal([]byte(body), &list))
	for _, w := range list.TaskManagers {
		owner := run(s.t, "ss", "-Hltnp", fmt.Sprint("sport = :", w.DataPort))
		for _, name := range workers {
			if w.FreeSlots == 0 && strings.Contains(owner, fmt.Sprintf("pid=%d,", s.d.cluster.Node(name).PID())) {
				return name
			}
		}
	}
	require.FailNow(s.t, "no worker is busy", body)
	return ""
}

var workers = []string{"taskmanager-1", "taskmanager-2", "taskmanager-3"}

// recovers waits until requests, queries and processes work, and logs how long clients have waited since the last call.
func (s *site) recovers(after string) {
	s.advances(after)
	begin, wanted := time.Now(), s.queried.Load()+8
	require.Eventually(s.t, func() bool { return s.queried.Load() >= wanted }, 5*time.Minute, 50*time.Millisecond, after)
	s.t.Logf("the slowest request took %.0fs, and eight more orders with queries %.0fs, after: %s", time.Duration(s.slowest.Swap(0)).Seconds(), time.Since(begin).Seconds(), after)
}

// jobs returns the number of jobs that Flink has had.
func (s *site) jobs() int {
	_, body, err := get(s.t.Context(), s.d.cluster.Flink+"/jobs/overview")
	require.NoError(s.t, err)
	return strings.Count(body, `"jid"`)
}

// reports waits until the managing server reports an outage.
func (s *site) reports(reason string) {
	require.NoError(s.t, s.d.await(s.gateways[0].URL(), "/readyz?engine", reason))
}

// TestSilence checks that no request, timer or step is lost or repeated, and that a spare node takes over while the other is still frozen.
func TestSilence(t *testing.T) {
	if sample.With(t, sample.Engines); !inOwnNetwork(t) {
		return
	}
	for _, target := range []string{"statefun", "beam"} {
		t.Run(target, func(t *testing.T) {
			s, broker := openSite(t, target, 3), sample.Seed(t)
			require.NoError(t, s.d.cluster.Grow(3))
			s.busyWorker()
			selected := func(name string) (yes bool) { // by the flag -run
				t.Run(name, func(*testing.T) { yes = true })
				return yes
			}
			type kind struct {
				name   string
				freeze func() (thaw func())
			}
			kinds := []kind{
				{"function server", func() func() { return s.freeze(s.functions[0].Signal) }},
				{"worker", func() func() { return s.freezeNode(s.busyWorker()) }},
				{"broker", func() func() { broker++; return s.freezeNode(fmt.Sprint("kafka-", 1+broker%3)) }},
				{"gateway", func() func() {
					leader, other := s.leader()
					s.judges = []*node{other}
					return s.freeze(leader.Signal)
				}},
			}
			if target == "beam" {
				kinds = kinds[1:]
			}
			for _, k := range kinds {
				if selected("thawed " + k.name) {
					thaw := k.freeze()
					s.recovers("a " + k.name + " was frozen")
					thaw()
					s.recovers("it was thawed")
				}
			}
			if selected("only job manager") {
				thaw := s.freezeNode("jobmanager")
				s.reports("cannot reach Flink's job manager")
				thaw()
				s.recovers("the only job manager was frozen and thawed")
			}
			if selected("partition of all workers") {
				heal := s.d.cutOff(workers...)
				s.reports("Unavailable")
				time.Sleep(30 * time.Second) // the clients' timeouts expire
				heal()
				s.recovers("all workers were cut off from the brokers for a while")
			}
			if selected("partition of one worker") { // Flink keeps a worker that answers its heartbeats, so an operator must stop it
				name := s.busyWorker()
				heal := s.d.cutOff(name)
				s.reports("Unavailable")
				release := s.d.kill(name)
				s.recovers("a worker was cut off from the brokers, and stopped")
				heal()
				release()
			}
			for _, k := range kinds {
				if selected("frozen " + k.name) {
					jobs := s.jobs()
					k.freeze()
					s.recovers("a " + k.name + " was frozen for good")
					if k.name == "broker" && target == "statefun" {
						require.Eventually(t, func() bool { return s.jobs() > jobs }, 4*time.Minute, time.Second)
						s.recovers("the job was replaced by one without that broker")
					}
				}
			}
			s.judge()
		})
	}
}

// TestSilentJobManager has a standby job manager, with Flink's high availability on ZooKeeper.
func TestSilentJobManager(t *testing.T) {
	sample.With(t, sample.Engines)
	for _, target := range []string{"statefun", "beam"} {
		t.Run(target, func(t *testing.T) {
			start := func(name, address string, command func() *exec.Cmd) *engines.Process {
				p, err := engines.Start(name, command, slog.New(slog.NewTextHandler(t.Output(), nil)), func() error { return engines.Listens(address) })
				require.NoError(t, err)
				t.Cleanup(func() { require.NoError(t, p.Close()) })
				return p
			}
			libraries, err := engines.Libraries("statefun")
			require.NoError(t, err)
			dir, keeper, rest := t.TempDir(), sample.Address(t), sample.Address(t)
			port := func(address string) string { return strings.TrimPrefix(address, "127.0.0.1:") }
			file := filepath.Join(dir, "zoo.cfg")
			require.NoError(t, os.WriteFile(file, fmt.Appendf(nil, "tickTime=1000\nadmin.enableServer=false\nclientPortAddress=127.0.0.1\nclientPort=%s\ndataDir=%s\n", port(keeper), dir), 0o600))
			start("zookeeper", keeper, func() *exec.Cmd {
				return engines.Java("128m", libraries, "org.apache.flink.shaded.zookeeper3.org.apache.zookeeper.server.ZooKeeperServerMain", file)
			})
			s := openSite(t, target, 1, "high-availability", "zookeeper", "high-availability.zookeeper.quorum", keeper, "high-availability.storageDir", "file:"+dir)

			first, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", s.d.cluster.Node("jobmanager").PID()))
			require.NoError(t, err)
			args := strings.Split(regexp.MustCompile(`rest\.port=\d+`).ReplaceAllString(strings.TrimSuffix(string(first), "\x00"), "rest.port="+port(rest)), "\x00")
			standby := start("standby", rest, func() *exec.Cmd { return exec.Command(args[0], args[1:]...) })
			// On beam, the workers answer until they miss the job manager. So the test waits for the successor's job.
			takesOver := func(url, after string) {
				require.Eventually(t, func() bool {
					ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
					defer cancel()
					_, body, _ := get(ctx, url+"/overview")
					return strings.Contains(body, `"slots-total":2,"slots-available":0,"jobs-running":1`)
				}, 4*time.Minute, 250*time.Millisecond, after)
				s.recovers(after)
			}
			thaw := s.freezeNode("jobmanager")
			takesOver("http://"+rest, "the job manager was frozen")
			thaw()
			takesOver(s.d.cluster.Flink, "it was thawed")
			s.freeze(func(signal os.Signal) error { return syscall.Kill(standby.PID(), signal.(syscall.Signal)) })
			takesOver(s.d.cluster.Flink, "its successor was frozen for good")
			s.judge()
		})
	}
}
