// This file kills and pauses gateways, workers and brokers while processes run, and measures the cost of sleeping timers.

//go:build unix

package clustertest

import (
	"context"
	"fmt"
	"hash/crc32"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

const tills = 8

// A shop places orders through several gateways.
type shop struct {
	t        *testing.T
	gateways []*node
	judges   []*node // the gateways that judge asks
	bank     *bank
	queried  atomic.Int64 // number of orders that a query has found
	slowest  atomic.Int64 // duration of a request with its retries
	placed   atomic.Int64 // number of orders that are placed, or will be
	stop     func()       // ends the load
}

// openShop starts the load: each of four clients places an order at most once per interval. The bank fails at the first attempt of every fifth call.
func openShop(t *testing.T, interval time.Duration, gateways ...*node) *shop {
	s := &shop{t: t, gateways: gateways, judges: gateways, bank: newBank(t)}
	s.bank.answer(func(call string, attempt int) int {
		return map[bool]int{true: http.StatusBadGateway, false: http.StatusOK}[attempt == 1 && crc32.ChecksumIEEE([]byte(call))%5 == 0]
	})
	for i := range tills {
		s.send(fmt.Sprint("till-", i), "NewTill", strconv.Itoa(i))
	}
	var clients sync.WaitGroup
	var over atomic.Bool
	for range 4 {
		clients.Go(func() {
			for ; !over.Load() && !t.Failed(); time.Sleep(interval) {
				i := int(s.placed.Add(1) - 1)
				s.send(fmt.Sprint("place-", i), "Place", fmt.Sprint("o", i), strconv.Itoa(i%tills), s.bank.url, i%20*500)
				clients.Go(func() { s.query(i) })
			}
		})
	}
	s.stop = func() { over.Store(true); clients.Wait() }
	t.Cleanup(s.stop)
	return s
}

// send sends a request to the gateways in turn, until it has succeeded.
func (s *shop) send(id, name string, args ...any) {
	r := request(name, args...)
	r.ID = id
	defer func(begin time.Time) { s.slowest.Store(max(s.slowest.Load(), int64(time.Since(begin)))) }(time.Now())
	for i, end := int(s.placed.Load()), time.Now().Add(5*time.Minute); s.t.Context().Err() == nil; i++ {
		ctx, cancel := context.WithTimeout(s.t.Context(), 3*time.Second)
		a, err := s.gateways[i%len(s.gateways)].client.Call(ctx, r)
		if cancel(); err == nil && a.Code == "" {
			return
		}
		if time.Now().After(end) {
			s.t.Errorf("%s: %v %s", id, err, a.Body)
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// query asks a gateway for an order that has been placed. The gateway need not answer, but must not miss the order.
func (s *shop) query(order int) {
	ctx, cancel := context.WithTimeout(s.t.Context(), 10*time.Second)
	defer cancel()
	found, err := s.gateways[order%len(s.gateways)].client.Query(ctx, api.Selection{Type: "Order", Key: fmt.Sprint("o", order)})
	if err == nil && found.Code == "" && assert.Len(s.t, found.Select[0].Entities, 1, "order %d", order) {
		s.queried.Add(1)
	}
}

// leader waits until one of the gateways schedules the processes, and returns it and the other one.
func (s *shop) leader() (leader, other *node) {
	require.Eventually(s.t, func() bool {
		i := slices.IndexFunc(s.gateways, func(n *node) bool { return n.metric("sfc_processes_leader") == 1 })
		if i >= 0 {
			leader, other = s.gateways[i], s.gateways[1-i]
		}
		return i >= 0
	}, 4*time.Minute, 100*time.Millisecond)
	return leader, other
}

// advances waits until an order that is placed from now on has reached its last outside call.
func (s *shop) advances(after string) {
	begin, call := time.Now(), fmt.Sprint("mail/o", s.placed.Load())
	require.Eventually(s.t, func() bool { return s.bank.count(call) > 0 }, 5*time.Minute, 50*time.Millisecond, after)
	s.t.Logf("a new order was paid %.0fs after: %s", time.Since(begin).Seconds(), after)
}

// failGateways kills the leader, pauses its successor until the first has taken over again, and stops that one.
func (s *shop) failGateways() {
	s.advances("the start")
	leader, other := s.leader()
	require.NoError(s.t, leader.Kill())
	s.advances("the leader was killed")
	require.NoError(s.t, leader.Restart(s.t.Context()))

	require.NoError(s.t, other.Signal(syscall.SIGSTOP))
	wake := sync.OnceValue(func() error { return other.Signal(syscall.SIGCONT) })
	defer func() { require.NoError(s.t, wake()) }()
	s.advances("the leader was paused")
	require.NoError(s.t, wake())
	s.advances("the paused gateway has continued")
	require.Eventually(s.t, func() bool { return other.metric("sfc_processes_leader")+leader.metric("sfc_processes_leader") == 1 }, time.Minute, 100*time.Millisecond)

	leader, _ = s.leader()
	require.NoError(s.t, leader.Terminate())
	s.advances("the leader was stopped")
	require.NoError(s.t, leader.Restart(s.t.Context()))
}

// judge ends the load, waits until no process is left, and checks each order, each till and the bank.
func (s *shop) judge() {
	s.stop()
	for _, n := range s.judges {
		n.processes()
	}
	n, orders, attempts := s.judges[0], int(s.placed.Load()), 0
	var readers sync.WaitGroup
	for first := range 32 {
		readers.Go(func() {
			for i := first; i < orders; i += 32 {
				id := fmt.Sprint("o", i)
				a, err := n.client.State(s.t.Context(), "Order", id)
				want := fmt.Sprintf(`{"ID":%q,"Steps":["%s"],"Expired":1,"Early":false,"Ready":false}`, id, strings.Join(paid(id).Steps, `","`))
				if err != nil || string(a.Value) != want {
					s.t.Errorf("want %s, got %s %v", want, a.Body, err)
				}
			}
		})
	}
	readers.Wait()
	for i := range orders {
		for _, call := range []string{fmt.Sprint("charge/o", i), fmt.Sprint("mail/o", i)} {
			require.Positive(s.t, s.bank.count(call), call)
			attempts += s.bank.count(call)
		}
	}
	for i := range tills {
		var till struct{ Paid, Expired int }
		n.state("Till", strconv.Itoa(i), &till)
		want := (orders + tills - 1 - i) / tills
		require.Equal(s.t, []int{want, want}, []int{till.Paid, till.Expired}, "till %d", i)
	}
	s.t.Logf("%d orders, and %d attempts of their %d outside calls", orders, attempts, 2*orders)
}

// TestLeaderIsKilled needs no real engines. Beam runs on Prism in a second server, which also takes over as the leader.
func TestLeaderIsKilled(t *testing.T) {
	sample.Slow(t, "a takeover takes several seconds")
	exe, args := newBuilder(t).pay("beam"), durable(t, "beam")
	engine := startNode(t, exe, args...)
	gateway := startNode(t, exe, append(args[2:], "--role=gateway", "--data", t.TempDir())...)
	require.NoError(t, engine.Terminate())
	gateway.awaitMetric("sfc_processes_leader", 1)
	require.NoError(t, engine.Restart(t.Context()))
	s := openShop(t, 100*time.Millisecond, engine, gateway)
	s.advances("the start")
	require.Zero(t, engine.metric("sfc_processes_leader"))
	require.NoError(t, gateway.Kill())
	s.advances("the leader was killed")
	require.NoError(t, gateway.Restart(t.Context()))
	s.judge()
}

// A leader that has the old version of the program gives way once the engine has the new one.
func TestOldLeaderGivesWay(t *testing.T) {
	sample.Slow(t, "a takeover takes several seconds")
	b, args, bank := newBuilder(t), durable(t, "beam"), newBank(t)
	old := b.pay("beam")
	engine := startNode(t, old, args...)
	gateway := startNode(t, old, append(args[2:], "--role=gateway", "--data", t.TempDir())...)
	require.NoError(t, engine.Terminate())
	gateway.awaitMetric("sfc_processes_leader", 1)
	engine = startNode(t, b.pay("beam", "t.Expired++", "t.Expired += 2"), args...)
	require.Zero(t, engine.metric("sfc_processes_leader"))
	gateway.call("NewTill", "t")
	gateway.call("Place", "o", "t", bank.url, 0)
	engine.processes()
	require.Equal(t, paid("o"), engine.order("o"))
	require.EqualValues(t, 1, engine.metric("sfc_processes_leader"))
}

// TestProcessFaults checks that each call to an entity takes effect once, that each outside call is made, and that no timer is lost or early.
func TestProcessFaults(t *testing.T) {
	sample.With(t, sample.Engines)
	b := newBuilder(t)
	for _, target := range []string{"statefun", "beam"} {
		t.Run(target, func(t *testing.T) {
			exe, d := b.pay(target), newCluster(t, target, 3)
			start := func(args ...string) *node {
				return startNode(t, exe, append(args, "--engine=remote", "--kafka="+d.cluster.Kafka, "--data", t.TempDir(), "--timeout=15s")...)
			}
			manager := []string{"--flink=" + d.cluster.Flink, "--parallelism=2", "--job-server=" + d.cluster.JobServer}
			if target == "statefun" {
				addresses, err := engines.FreePorts(1)
				require.NoError(t, err)
				start("--role=functions", "--functions="+addresses[0])
				manager = append(manager[:2], "--role=gateway", "--functions-url=http://"+addresses[0])
			}
			s := openShop(t, 400*time.Millisecond, start(manager...), start("--role=gateway"))
			s.failGateways()
			for _, name := range []string{"taskmanager-1", fmt.Sprint("kafka-", 1+sample.Seed(t)%3), "taskmanager-2"} {
				d.kill(name)()
				s.advances(name + " was killed")
			}
			s.judge()
		})
	}
}

// BenchmarkSleepingTimers reports the throughput of transfers with and without 100 000 timers that are due in a day, and how long it takes to set them.
// Two deployments take turns, and the ratio is the median of the pairs. Two clusters would disturb each other, so on Flink one is measured before and after.
func BenchmarkSleepingTimers(b *testing.B) {
	const entities, timers = 1000, 100_000
	build := newBuilder(b)
	rate := func(n *node, d time.Duration) float64 {
		var done atomic.Int64
		begin := time.Now()
		n.send(false, func(i int) (string, any, bool) {
			done.Add(1)
			return fmt.Sprintf("Till/%d/Move", i*7%(entities/2)), strconv.Itoa(entities/2 + i*7%(entities/2)), time.Since(begin) < d
		})
		return float64(done.Load()-256) / time.Since(begin).Seconds()
	}
	for _, name := range append([]string{"native"}, engineNames...) {
		b.Run(name, func(b *testing.B) {
			target, onFlink := strings.CutSuffix(name, "-flink")
			pairs, measured, args := 9, 2*time.Second, []string{}
			if onFlink {
				sample.With(b, sample.Engines)
				pairs, measured, args = 5, 8*time.Second, []string{"--workers=2"}
			}
			exe := build.pay(target)
			start := func() *node {
				n := startNode(b, exe, append(args, "--data", b.TempDir())...)
				n.send(false, func(i int) (string, any, bool) { return "NewTill", strconv.Itoa(i), i < entities })
				rate(n, 5*measured) // warms up
				return n
			}
			var with, without, ratios []float64
			idle, sleeping := start(), (*node)(nil)
			if sleeping = idle; !onFlink {
				sleeping = start()
			}
			for i := 0; i < pairs && onFlink; i++ {
				without = append(without, rate(idle, measured))
			}
			begin := time.Now()
			sleeping.send(false, func(i int) (string, any, bool) { return fmt.Sprintf("Till/%d/Remind", i%entities), 10, i < timers/10 })
			b.ReportMetric(time.Since(begin).Seconds(), "s-to-set")
			sleeping.awaitMetric(`sfc_processes{state="waiting"}`, timers)
			for i := range pairs {
				if with = append(with, rate(sleeping, measured)); !onFlink {
					without = append(without, rate(idle, measured))
				}
				ratios = append(ratios, with[i]/without[i])
			}
			b.ReportMetric(0, "ns/op")
			for unit, all := range map[string][]float64{"with/s": with, "without/s": without, "ratio": ratios} {
				slices.Sort(all)
				b.ReportMetric(all[pairs/2], unit)
			}
			b.Logf("ratios from %.2f to %.2f", ratios[0], ratios[pairs-1])
		})
	}
}
