// This file measures the protocol in virtual time, on a simulated engine with slow messages between shards.

package txn

import (
	"fmt"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// A setting is the configuration of a simulation.
type setting struct {
	engine    string
	low, high time.Duration // how long a message takes to another shard, or to and from a client
	batch     time.Duration // a shard works only at multiples of it; 0 means at once
	shards    int
	clients   int
	transfers int  // of 100 requests; the others read or write one account
	zipf      bool // accounts are chosen by Zipf's law as YCSB does, else evenly
	ids       bool // clients choose the ids of requests

	accounts, requests int
	work, receive      time.Duration // what a shard needs for a step, and in addition for a message from another shard
	neighbors          bool          // a step reaches all cells of its shard
	mirror             time.Duration // what a mirror needs for a part of the feed; 0 means that there is no feed
}

// BenchmarkDelays simulates clients that each send their next request when they have the answer to the last one. All 160
// settings take minutes with -benchtime 1x; -bench Delays/engine=flink/zipf=true chooses some. Metrics, in virtual time:
//
//	req/s, p50-ms, p99-ms    throughput and latency, as clients see them
//	mirrored/s               the throughput with which a mirror keeps up
//	restarts/1k, refused/1k  attempts beyond the first, and errors, of 1000 requests
//	hot-%, hot-queue         how long the most popular account is locked, and the most that waits there
func BenchmarkDelays(b *testing.B) {
	seed := sample.Seed(b)
	engines := []setting{
		{engine: "prism", low: 3 * time.Millisecond, high: 14 * time.Millisecond},
		{engine: "flink", low: 13 * time.Millisecond, high: 59 * time.Millisecond},
	}
	for i := range 160 {
		s := engines[i/80]
		digit := func(base int) int { d := i % base; i /= base; return d }
		s.clients, s.shards, s.batch = 64, 1<<digit(5), time.Duration(digit(2))*5*time.Millisecond
		s.ids, s.transfers, s.zipf = digit(2) == 1, []int{100, 10}[digit(2)], digit(2) == 1
		s.accounts, s.requests, s.work = 10_000, 10_000, 50*time.Microsecond
		name := fmt.Sprintf("engine=%s/zipf=%t/transfers=%d/ids=%t/batch=%v/shards=%d", s.engine, s.zipf, s.transfers, s.ids, s.batch, s.shards)
		b.Run(name, func(b *testing.B) {
			b.Logf("SFC_SEED=%d", seed) // what the outer benchmark logs is not shown
			for b.Loop() {
				s.simulate(b, rand.New(rand.NewPCG(seed, 0)))
			}
		})
	}
}

// BenchmarkScaling simulates up to 64 workers with one processor each. Their costs follow from the processor time of Flink in BenchmarkWorkers
// of package clustertest: with four workers, a transfer with an id has three messages between them. It has five steps on statefun, and on beam
// one more than its messages. The cost of a part is from BenchmarkMirror of package mirror.
func BenchmarkScaling(b *testing.B) {
	seed := sample.Seed(b)
	for _, e := range []struct {
		name          string
		work, receive time.Duration // in microseconds
	}{{"statefun", 2374 / 5, (5210 - 2374) / 3}, {"beam", 118, (632 - 4*118) / 3}} {
		for _, zipf := range []bool{false, true} {
			for _, workers := range []int{1, 2, 4, 16, 64} {
				s := setting{
					low: 13 * time.Millisecond, high: 59 * time.Millisecond, shards: workers, clients: max(2048, 512*workers), transfers: 100, zipf: zipf, ids: true,
					accounts: 1_000_000, work: e.work * time.Microsecond, receive: e.receive * time.Microsecond, neighbors: e.name == "beam", mirror: time.Second / 69_000,
				}
				if zipf {
					s.clients = 1024 // many more would only be refused
				}
				s.requests = max(10_000, 5*s.clients)
				b.Run(fmt.Sprintf("%s/zipf=%t/workers=%d", e.name, zipf, workers), func(b *testing.B) {
					for b.Loop() {
						s.simulate(b, rand.New(rand.NewPCG(seed, 0)))
					}
				})
			}
		}
	}
}

// simulate runs some thousand requests of all clients and reports the metrics.
func (s setting) simulate(b *testing.B, rng *rand.Rand) {
	accounts, requests := s.accounts, s.requests
	var methods []method                            // one for each request
	numbers := map[int]int{scatter(0, accounts): 0} // the model has only the accounts that are used, the most popular first
	number := func(account int) int {
		if _, known := numbers[account]; !known {
			numbers[account] = len(numbers)
		}
		return numbers[account]
	}
	for range requests {
		from, to := s.account(rng, accounts), s.account(rng, accounts)
		for to == from {
			to = s.account(rng, accounts)
		}
		from, to = number(from), number(to)
		md := m(from, write(), call_(to))
		if rng.IntN(100) >= s.transfers {
			md = m(from, [2]op{read(), write()}[rng.IntN(2)])
		}
		methods = append(methods, md)
	}
	accounts = len(numbers)
	called := make([]method, accounts)
	for e := range called {
		called[e] = m(e, write())
	}
	x := newModel(accounts, make([]int, accounts), append(called, methods...))
	mc, w := x.machine(), newWorld(x, accounts, nil)
	variant{}.apply(mc)
	machines := []*Machine{mc} // without neighbors, each function server sees a sample of all requests
	if mc.heat = mc.statistics.heat; s.mirror > 0 {
		mc.Deployment = withFeed{}
	}
	if s.neighbors {
		for w.place = func(at runner.Address) int { return scatter(at.Key, s.shards) }; len(machines) < s.shards; {
			own := New(Options{Program: emptyProgram})
			own.Options, own.functions, own.arguments = mc.Options, mc.functions, mc.arguments
			machines = append(machines, own)
		}
	}

	type arrival struct {
		item
		at time.Duration
	}
	var arrivals []arrival
	var queue []int32 // indexes in arrivals, by time
	send := func(at time.Duration, it item) {
		if at += s.low + time.Duration(rng.Int64N(int64(s.high-s.low))); s.batch > 0 {
			at = at.Truncate(s.batch) + s.batch
		}
		i, _ := slices.BinarySearchFunc(queue, at+1, func(a int32, at time.Duration) int { return int(arrivals[a].at - at) })
		queue, arrivals = slices.Insert(queue, i, int32(len(arrivals))), append(arrivals, arrival{it, at})
	}
	var sent []time.Duration
	ask := func(at time.Duration) {
		if i := len(sent); i < requests {
			r := x.request(0, 0, transaction{root: accounts + i})
			r.ID, r.Client, r.Reply = fmt.Sprintf("-%d", i), s.ids, fmt.Sprint(i) // what writes add to a state ends at the hyphen
			home, _ := mc.Home(r)
			sent = append(sent, at)
			send(at, item{request: r, Message: Message{To: home}})
		}
	}
	for range s.clients {
		ask(0)
	}

	_, key := x.entity(0)
	hot := runner.Address{Key: key}
	var locked, since, end, mirrored time.Duration
	longest, refused := 0, 0
	var latencies []time.Duration
	free := make([]time.Duration, s.shards) // when a shard has done its work
	for len(queue) > 0 {
		next := arrivals[queue[0]]
		arrivals[queue[0]], queue = arrival{}, queue[1:]
		shard := scatter(next.To.Key, s.shards)
		now := max(next.at, free[shard])
		if next.request == nil {
			now += s.receive
		}
		for w.items = []item{next.item}; len(w.items) > 0; {
			before := w.cells[hot].Log
			require.NoError(b, w.deliver(machines[shard%len(machines)], 0))
			now += s.work
			mirrored, w.parts = mirrored+time.Duration(len(w.parts))*s.mirror, nil
			if log := w.cells[hot].Log; !Same(before, log) {
				var c cell
				if log != nil {
					require.NoError(b, decodeVersioned(x.prog, log, func(d coder) { d.cell(&c) }))
				}
				if longest = max(longest, len(c.queue)); since > 0 {
					locked += now - since
				}
				if since = 0; len(c.holders) > 0 {
					since = now
				}
			}
			w.items = slices.DeleteFunc(w.items, func(it item) bool {
				away := scatter(it.To.Key, s.shards) != shard
				if away {
					send(now, it)
				}
				return away
			})
			for _, a := range w.seen {
				reply, text, _ := strings.Cut(a, "=")
				var i int
				_, err := fmt.Sscan(reply, &i)
				require.NoError(b, err)
				if !strings.HasPrefix(text, `"`) {
					refused++
				}
				end = now + s.low + time.Duration(rng.Int64N(int64(s.high-s.low)))
				latencies = append(latencies, end-sent[i])
				ask(end)
			}
			w.seen = nil
		}
		free[shard] = now
	}
	require.Len(b, latencies, requests)
	require.Empty(b, w.left())

	slices.Sort(latencies)
	slices.Sort(sent)
	ms := func(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
	rate := float64(requests-s.clients) / sent[requests-1].Seconds() // until the clients begin to stop
	b.ReportMetric(rate, "req/s")
	if s.mirror > 0 {
		b.ReportMetric(min(rate, float64(requests)/mirrored.Seconds()), "mirrored/s")
	}
	b.ReportMetric(ms(latencies[requests/2]), "p50-ms")
	b.ReportMetric(ms(latencies[requests*99/100]), "p99-ms")
	b.ReportMetric(float64(w.restarts)*1000/float64(requests), "restarts/1k")
	b.ReportMetric(float64(refused)*1000/float64(requests), "refused/1k")
	b.ReportMetric(100*float64(locked)/float64(end), "hot-%")
	b.ReportMetric(float64(longest), "hot-queue")
}

// account returns one of n accounts. The ranks are those of YCSB's scrambled generator, which has 10 billion items
// for any n.
func (s setting) account(rng *rand.Rand, n int) int {
	const theta, items, zeta = 0.99, 1e10, 26.46902820178302
	u := rng.Float64()
	if !s.zipf {
		return int(u * float64(n))
	}
	eta := (1 - math.Pow(2/items, 1-theta)) / (1 - (1+math.Pow(0.5, theta))/zeta)
	switch uz := u * zeta; {
	case uz < 1:
		return scatter(0, n)
	case uz < 1+math.Pow(0.5, theta):
		return scatter(1, n)
	}
	return scatter(int(items*math.Pow(eta*u-eta+1, 1/(1-theta))), n)
}

// scatter distributes values over n places.
func scatter(value any, n int) int {
	return int(crc32.ChecksumIEEE(fmt.Append(nil, value)) % uint32(n))
}
