// This file tests deployments whose mirror has several shards, each on gateways of its own.

package clustertest

import (
	"bufio"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/tools/txtar"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// postsSource returns a copy of testdata/pay with lists, and with the posts of the conformance
// suite.
func (b builder) postsSource() string {
	dir := b.editedSource("pay", withLists("")...)
	posts, err := txtar.ParseFile("../../../conformance/cases/processes/posts.txtar")
	require.NoError(b.t, err)
	const query = `sfc.Select[Post](ctx, "Coins > 0", nil)` // Earlier releases lack sfc.Select.
	source := strings.NewReplacer("package posts", "package pay", query, "[]error{}").Replace(string(posts.Files[0].Data))
	source += "\nfunc (t *Till) Close() { sfc.Delete(t) }\n"
	require.NoError(b.t, os.WriteFile(filepath.Join(dir, "posts.go"), []byte(source), 0o600))
	b.requireSFC(dir)
	return dir
}

// A postLoad moves a coin between the posts, adds up their coins, and runs workflows with signals.
type postLoad struct {
	t            *testing.T
	passes       atomic.Int64 // the number of passes that have begun
	sums, relays atomic.Int64 // the numbers of sums and of relays that have succeeded
	stop         func()
}

// startPosts starts the load. The posts must exist.
func startPosts(t *testing.T, gateways ...*node) *postLoad {
	l, seed := &postLoad{t: t}, sample.Seed(t)
	ctx, cancel := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	for client, send := range []func(context.Context, []*node, *rand.Rand){l.pass, l.pass, l.sum, l.sum, l.relay} {
		rnd := rand.New(rand.NewPCG(seed, uint64(client)))
		clients.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
				send(ctx, gateways, rnd)
			}
		})
	}
	l.stop = func() { cancel(); clients.Wait() }
	t.Cleanup(l.stop)
	return l
}

// pass moves the coin, and asks one gateway after another until the request has ended.
//
// A request keeps running after its client has given up. If the client then sent a new request, a
// slow cluster would get requests faster than they end, and the workflows would wait ever longer
// for the first post.
func (l *postLoad) pass(ctx context.Context, gateways []*node, rnd *rand.Rand) {
	r := request("Pass", rnd.IntN(12))
	r.ID = fmt.Sprint("pass-", l.passes.Add(1))
	for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
		limited, cancel := context.WithTimeout(ctx, 3*time.Second)
		a, err := pickOne(rnd, gateways...).client.Call(limited, r)
		cancel()
		// Success or failure, the sum of the coins stays the same.
		if err == nil && a.Code != "Unavailable" {
			return
		}
	}
}

func (l *postLoad) sum(ctx context.Context, gateways []*node, rnd *rand.Rand) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	found, err := pickOne(rnd, gateways...).client.Query(ctx, api.Selection{Type: "Post", Sum: "Coins"})
	if err != nil || found.Code == "Unavailable" || !assert.Empty(l.t, found.Code, found.Detail) {
		return
	}
	all := found.Select[0].Groups[0]
	assert.Equal(l.t, "12 posts with 1 coin", fmt.Sprintf("%d posts with %s coin", all.Count, all.Sum))
	l.sums.Add(1)
}

// relay runs a chain of processes. It asks one gateway after another until it has the result.
func (l *postLoad) relay(_ context.Context, gateways []*node, rnd *rand.Rand) {
	r := request("Relay", 1)
	r.ID = fmt.Sprint("relay-", l.relays.Load())
	for end := time.Now().Add(10 * time.Minute); l.t.Context().Err() == nil; time.Sleep(100 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(l.t.Context(), 5*time.Second)
		a, err := pickOne(rnd, gateways...).client.Call(ctx, r)
		cancel()
		isAnswered := err == nil && a.Code != "Unavailable"
		if isAnswered || time.Now().After(end) {
			assert.Equal(l.t, "[66,false]", string(a.Value), "%s: %s %v", r.ID, a.Body, err)
			l.relays.Add(1)
			return
		}
	}
}

// advances waits until the running workflow has ended, and some more sums have succeeded. after
// names the preceding event, for messages.
func (l *postLoad) advances(after string) {
	begin, sums, relays := time.Now(), l.sums.Load(), l.relays.Load()
	hasAdvanced := func() bool { return l.sums.Load() > sums+4 && l.relays.Load() > relays }
	require.Eventually(l.t, hasAdvanced, 5*time.Minute, 50*time.Millisecond, after)
	l.t.Logf("sums and signals have worked %.0fs after: %s", time.Since(begin).Seconds(), after)
}

// A mixedLoad combines three loads: orders with timers and outside calls, lists whose history is
// checked, and posts.
type mixedLoad struct {
	shop  *shop
	lists *listLoad
	posts *postLoad
}

func startMixed(t *testing.T, interval time.Duration, gateways ...*node) mixedLoad {
	s := openShop(t, interval, gateways...)
	s.send("open", "Open")
	var senders sync.WaitGroup
	for first := range 50 { // One request for all lists would take minutes on two workers.
		senders.Go(func() {
			for i := first; i < lists; i += 50 {
				s.send(fmt.Sprint("list-", i), "NewList", strconv.Itoa(i))
			}
		})
	}
	senders.Wait()
	return mixedLoad{s, useLists(t, gateways, []string{"write", "query"}), startPosts(t, gateways...)}
}

func (l mixedLoad) advances(after string) {
	l.shop.advances(after)
	l.posts.advances(after)
}

// judge ends the load, and checks that nothing is lost, doubled or wrong.
func (l mixedLoad) judge() {
	require.Empty(l.shop.t, l.lists.anomalies(l.shop.judges[0]))
	l.shop.stop()
	l.posts.stop()
	l.shop.judge()
}

// leaderOf waits until one of the gateways leads a shard, and returns that gateway.
func leaderOf(t *testing.T, shard int, gateways []*node) *node {
	leads := func(n *node) bool { return n.metric(fmt.Sprintf(`sfc_processes_leader{shard="%d"}`, shard)) == 1 }
	i := -1
	require.Eventually(t, func() bool {
		i = slices.IndexFunc(gateways, leads)
		return i >= 0
	}, 4*time.Minute, 100*time.Millisecond)
	return gateways[i]
}

// onCluster returns a function that starts a server on a cluster.
func (d *deployment) onCluster() func(exe string, args ...string) *node {
	return func(exe string, args ...string) *node {
		n := startNode(d.t, exe, append(args, "--engine=remote", "--kafka="+d.cluster.Kafka, "--timeout=15s")...)
		d.t.Cleanup(n.explainFailure)
		return n
	}
}

// explainFailure logs the processes and the log of a server if the test has failed.
func (n *node) explainFailure() {
	if !n.t.Failed() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	list, err := n.client.Processes(ctx, 0, false)
	n.t.Logf("%s has the processes %.2000s (error: %v), and its log ends with:\n%s", n.URL(), list.Body, err, n.Said())
}

// managerArgs returns the arguments of the server that manages the job. functions is the URL of the
// function servers of statefun.
func (d *deployment) managerArgs(functions string) []string {
	args := []string{"--flink=" + d.cluster.Flink, "--parallelism=2", "--data", d.t.TempDir()}
	if d.target == "statefun" {
		return append(args, "--role=gateway", "--functions-url="+functions)
	}
	return append(args, "--job-server="+d.cluster.JobServer)
}

// TestShardFaults injects faults into a deployment with three shards and two replicas of each, on
// real Flink and three brokers.
func TestShardFaults(t *testing.T) {
	sample.With(t, sample.Engines)
	b := newBuilder(t)
	for _, target := range []string{"statefun", "beam"} {
		t.Run(target, func(t *testing.T) {
			b.t = t
			exe, d := b.compile(target, b.postsSource(), "."), newCluster(t, target, 3)
			start, functions := d.onCluster(), sample.Address(t)
			if target == "statefun" {
				start(exe, "--role=functions", "--functions="+functions, "--mirror-shards=3")
			}
			gateways := []*node{start(exe, append(d.managerArgs("http://"+functions), "--mirror-shards=3", "--mirror-shard=none")...)}
			for i := range 6 {
				gateways = append(gateways, start(exe, "--role=gateway", "--data", t.TempDir(), fmt.Sprint("--mirror-shard=", i/2)))
			}
			require.NoError(t, d.await(gateways[0].URL(), "/readyz?engine", "ready\n"))
			l := startMixed(t, 2*time.Second, gateways[0], gateways[1], gateways[4], gateways[5])
			l.shop.judges = gateways
			l.advances("the start")
			s := &site{shop: l.shop, d: d}
			for shard := range 3 {
				replicas := gateways[1+2*shard : 3+2*shard]
				leader := leaderOf(t, shard, replicas)
				other := replicas[1-slices.Index(replicas, leader)]
				require.NoError(t, leader.Kill())
				l.advances(fmt.Sprint("the leader was killed in shard ", shard))
				require.NoError(t, leader.Restart(t.Context()))

				thaw := s.freeze(other.Signal)
				l.advances(fmt.Sprint("the leader was frozen in shard ", shard))
				thaw()
			}
			for _, name := range []string{"taskmanager-1", fmt.Sprint("kafka-", 1+sample.Seed(t)%3)} {
				replicas := gateways[1:3]
				follower := replicas[1-slices.Index(replicas, leaderOf(t, 0, replicas))]
				thaw := s.freeze(follower.Signal)
				d.kill(name)()
				l.advances(name + " was killed, and a replica frozen")
				thaw()
				require.NoError(t, follower.Kill())
				require.NoError(t, follower.Restart(t.Context()))
			}
			l.judge()
		})
	}
}

// TestShardOfARelease replaces the servers of an earlier release one by one, under load. The mirror
// of those servers becomes the only shard.
func TestShardOfARelease(t *testing.T) {
	sample.With(t, sample.Engines)
	today := newBuilder(t)
	release := today.released("971087c0")
	for _, target := range []string{"statefun", "beam"} {
		t.Run(target, func(t *testing.T) {
			release.t, today.t = t, t
			previous := release.lower(target, release.postsSource(), ".")
			today.flags = []string{"--previous", previous}
			old, exe := release.build(previous), today.compile(target, today.postsSource(), ".")
			d := newCluster(t, target, 3)
			start, functions := d.onCluster(), sample.Address(t)
			roles := [][]string{d.managerArgs("http://" + functions), {"--role=gateway", "--data", t.TempDir()}, {"--role=gateway", "--data", t.TempDir()}}
			var servers []*node
			if target == "statefun" {
				roles = slices.Insert(roles, 0, []string{"--role=functions", "--functions=" + functions})
			}
			// Start the servers through symbolic links. A server keeps its address if only the target of its
			// link changes.
			links := t.TempDir()
			link := func(i int, to string) string {
				name := filepath.Join(links, fmt.Sprint(i))
				require.NoError(t, os.RemoveAll(name))
				require.NoError(t, os.Symlink(to, name))
				return name
			}
			for i, args := range roles {
				servers = append(servers, start(link(i, old), args...))
			}
			gateways := servers[len(servers)-3:]
			require.NoError(t, d.await(gateways[0].URL(), "/readyz?engine", "ready\n"))
			l := startMixed(t, time.Second, gateways...)
			l.advances("the start")
			before := d.topics()
			// The managing server is replaced last.
			for _, n := range slices.Concat(gateways[1:], servers[:len(servers)-2]) {
				i := slices.Index(servers, n)
				require.NoError(t, n.Terminate())
				link(i, exe)
				require.NoError(t, n.Restart(t.Context()))
				l.advances(fmt.Sprint("the upgrade of server ", i))
			}
			l.judge()
			require.ElementsMatch(t, before, d.topics())
		})
	}
}

// topics returns the names of all topics.
func (d *deployment) topics() []string {
	client, err := sarama.NewClient(strings.Split(d.cluster.Kafka, ","), nil)
	require.NoError(d.t, err)
	defer func() { require.NoError(d.t, client.Close()) }()
	names, err := client.Topics()
	require.NoError(d.t, err)
	return names
}

// status returns the output of `sfc cluster status`.
func (n *node) status() (string, error) {
	var lines []string
	result, err := n.client.Operate(n.t.Context(), api.Operation{Name: "status"}, func(step string) { lines = append(lines, step) })
	return strings.Join(append(lines, result), "\n"), err
}

// TestShardsOnGateways needs no real engines: Beam runs on Prism, in a server without a mirror.
func TestShardsOnGateways(t *testing.T) {
	sample.Slow(t, "it builds two targets, and waits for several leases")
	b := newBuilder(t)
	source, remote := b.postsSource(), durable(t, "beam")[2:]
	exe := b.compile("beam", source, ".")
	a := folderArchive(t, b, b.compile("native", source, "."))
	bare := startNode(t, exe, append(remote, "--data", t.TempDir(), "--mirror-shards=3", "--mirror-shard=none")...)
	gateways := []*node{bare}
	for shard := range 3 {
		args := append(slices.Clone(remote), "--role=gateway", "--data", t.TempDir(), fmt.Sprint("--mirror-shard=", shard), a.flag())
		gateways = append(gateways, startNode(t, exe, args...))
	}
	l := startMixed(t, 300*time.Millisecond, gateways...)
	l.advances("the start")
	text, err := bare.status()
	require.NoError(t, err)
	require.Contains(t, text, "shard 2 of the mirror answers")

	require.NoError(t, gateways[3].Kill())
	checkLostShard(t, l, gateways[:3])
	require.NoError(t, gateways[3].Restart(t.Context()))
	l.advances("the shard has returned")
	bare.awaitMetric(`sfc_mirror_shard_up{shard="2"}`, 1)
	l.judge()

	for _, n := range gateways {
		checkSubscription(t, n, bare)
	}
	checkErasure(t, gateways)
	bare.call("Till/0/Remind", 9)
	want := bare.contents()
	require.Len(t, want.processes, 9)
	t.Run("archive", func(t *testing.T) {
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			n := a.restore()
			defer func() { assert.NoError(c, n.Kill()) }()
			assert.Equal(c, want, n.contents())
		}, time.Minute, time.Second)
		a.succeeds("archive", "--verify")
	})
	t.Run("backup", func(t *testing.T) {
		restore := "--restore=" + bare.backup()
		for _, n := range []*node{startNode(t, a.native, restore, "--data", t.TempDir()), startNode(t, exe, restore, "--mirror-shards=2")} {
			require.Equal(t, want, n.contents())
			n.ok(n.client.ResumeProcesses(t.Context()))
			require.Equal(t, "[66,false]", n.ok(n.client.Call(t.Context(), request("Relay", 1))))
		}
	})
}

// checkLostShard checks a deployment whose shard 2 has no replica.
func checkLostShard(t *testing.T, l mixedLoad, gateways []*node) {
	for _, n := range gateways {
		found, err := n.client.Query(t.Context(), api.Selection{Type: "Post", Count: true})
		require.NoError(t, err)
		require.Equal(t, "Unavailable", found.Code)
		require.Contains(t, found.Detail, "shard 2 of the mirror: it has no live replica")
		require.Zero(t, n.metric(`sfc_mirror_shard_up{shard="2"}`))
		require.EqualValues(t, 1, n.metric(`sfc_mirror_shard_up{shard="1"}`))
	}
	text, err := gateways[0].status()
	require.ErrorContains(t, err, "shard 2 of the mirror")
	require.Contains(t, text, "shard 2 of the mirror does not answer")

	first := l.shop.placed.Load()
	isSomeOrderPaid := func() bool {
		for order := first; order < l.shop.placed.Load(); order++ {
			if l.shop.bank.count(fmt.Sprint("mail/o", order)) > 0 {
				return true
			}
		}
		return false
	}
	require.Eventually(t, isSomeOrderPaid, time.Minute, 50*time.Millisecond, "the processes of the other shards go on")
}

// checkSubscription checks that a subscriber of one gateway sees the change that another gateway
// makes.
func checkSubscription(t *testing.T, subscribed, other *node) {
	key := fmt.Sprint("watched-", subscribed.URL()[len("http://127.0.0.1:"):])
	other.call("NewTill", key)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	response, err := subscribed.client.Open(ctx, http.MethodGet, "/v1/Till/"+key+"?watch", nil, nil)
	require.NoError(t, err)
	defer func() { _ = response.Body.Close() }() // It is only read.
	lines := bufio.NewScanner(response.Body)
	await := func(text string) {
		for !strings.Contains(lines.Text(), text) {
			require.True(t, lines.Scan(), "%s: %v", text, lines.Err())
		}
	}
	await(`"Paid":0`)
	other.call("Till/"+key+"/Move", "0")
	await(`"Paid":-1`)
}

// checkErasure erases an entity through each gateway. Its requests are recorded in several shards.
func checkErasure(t *testing.T, gateways []*node) {
	for i, n := range gateways {
		key := fmt.Sprint("secret-", i)
		n.call("NewTill", key)
		for j := range 6 {
			r := request("Till/"+key+"/Move", "0")
			r.ID = fmt.Sprint("erased-", i, "-", j)
			n.ok(n.client.Call(t.Context(), r))
			a, err := n.client.Recorded(t.Context(), r.ID)
			require.NoError(t, err)
			require.Contains(t, string(a.Body), key)
		}
		n.call("Till/" + key + "/Close")
		n.ok(n.client.Erase(t.Context(), "Till", key))
		for j := range 6 {
			a, err := n.client.Recorded(t.Context(), fmt.Sprint("erased-", i, "-", j))
			require.NoError(t, err)
			require.NotContains(t, string(a.Body), key)
		}
	}
}

// contents are the entities and the processes of a deployment.
type contents struct{ states, processes []string }

func (n *node) contents() (c contents) {
	for _, ty := range []string{"Till", "Post", "Order", "List"} {
		found, err := n.client.Query(n.t.Context(), api.Selection{Type: ty, Limit: 1000})
		n.ok(found.Answer, err)
		for _, e := range found.Select[0].Entities {
			c.states = append(c.states, ty+"/"+e.Key+" "+string(e.State))
		}
	}
	list, err := n.client.Processes(n.t.Context(), 0, false)
	n.ok(list.Answer, err)
	for _, p := range list.Processes {
		c.processes = append(c.processes, fmt.Sprint(p.ID, " ", p.Method, " ", p.Due.UTC()))
	}
	return c
}
