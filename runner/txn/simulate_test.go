// This file runs many concurrent clients, with random message orders and crashes, and checks what the clients have
// seen.

package txn

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/conformance/history"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// chains returns methods that call each other along chains of entities. Chains have entities in common. Each begins
// at a root; starts are the roots.
func chains(rng *rand.Rand, entities, n int) (methods []method, starts []int) {
	for range n {
		starts = append(starts, len(methods))
		visited := map[int]bool{}
		for range 1 + rng.IntN(8) {
			e := int(float64(entities) * rng.Float64() * rng.Float64()) // the first entities are the most popular
			if !visited[e] {
				visited[e] = true
				methods = append(methods, method{e: e})
			}
		}
		for i := starts[len(starts)-1]; i < len(methods); i++ {
			md := &methods[i]
			if rng.IntN(2) == 0 {
				md.ops = append(md.ops, write())
			}
			if rng.IntN(3) > 0 || len(md.ops) == 0 {
				md.ops = append(md.ops, read())
			}
			if i+1 < len(methods) {
				md.ops = append(md.ops, call_(i+1))
			}
		}
	}
	return methods, starts
}

// steps parses the answer of a request into the operations that the request did.
func steps(x *model, root, mark int, trace string) (steps []history.Step) {
	reads := strings.Split(trace, "(")[1:]
	for i := root; ; i++ {
		goesOn := false
		_, list := x.entity(x.methods[i].e)
		for _, o := range x.methods[i].ops {
			switch o.do {
			case "write":
				steps = append(steps, history.Step{List: list, Append: mark*1000 + x.methods[i].e})
			case "read":
				_, values, _ := strings.Cut(strings.TrimSuffix(reads[0], ")"), ":")
				reads = reads[1:]
				s := history.Step{List: list}
				for v := range strings.SplitSeq(strings.TrimSuffix(values, ";"), ";") {
					if n, err := strconv.Atoi(v); err == nil {
						s.Seen = append(s.Seen, n*1000+x.methods[i].e)
					}
				}
				steps = append(steps, s)
			case "call":
				goesOn = true
			}
		}
		if !goesOn {
			return steps
		}
	}
}

func TestManyClients(t *testing.T) { manyClients(t, func(*Machine) placement { return nil }) }

func TestManyClientsWithJournals(t *testing.T) {
	manyClients(t, func(mc *Machine) placement { journaling(mc); return nil })
}

func manyClients(t *testing.T, adapt func(*Machine) placement) {
	const clients, entities = 64, 40
	requests := 1500
	if sample.All() {
		requests = 10_000
	}
	rng := rand.New(rand.NewPCG(sample.Seed(t), 0))
	methods, roots := chains(rng, entities, 100)
	x := newModel(entities, nil, methods)
	mc := x.machine()
	w := &world{place: adapt(mc), cells: map[runner.Address]Cell{}}
	for e := range entities {
		ty, key := x.entity(e)
		b, err := x.prog.EncodeState(ty, &box{key: key}, 1<<20)
		require.NoError(t, err)
		w.cells[runner.Address{Type: ty.ID, Key: key}] = Cell{Value: b}
	}
	w.checkpoints = 1 // answers are held until a checkpoint
	w.snapshot = w.clone()

	var ops []history.AppendOp
	sentBy := map[string]int{} // reply → index in ops
	busy := make([]bool, clients)
	tick, messages, crashes, answered := time.Duration(0), 0, 0, 0
	checkpoint := func() {
		w.publish()
		for _, a := range w.seen {
			reply, text, _ := strings.Cut(a, "=")
			op := &ops[sentBy[reply]]
			if op.Outcome == history.Done {
				require.Equal(t, op.Answer, text, "request %s was answered twice", op.ID)
				continue
			}
			op.Outcome, op.Answer, op.Return = history.Done, text, tick
			trace, err := strconv.Unquote(text)
			require.NoError(t, err, text)
			op.Steps = steps(x, roots[sentBy[reply]%len(roots)], sentBy[reply]+1, trace)
			client, _ := strconv.Atoi(strings.SplitN(reply, "/", 2)[0])
			busy[client] = false
			answered++
		}
		w.seen, w.log, w.snapshot = nil, nil, nil
		w.snapshot = w.clone()
	}
	for answered < requests {
		for c := range clients {
			if i := len(ops); !busy[c] && i < requests {
				busy[c] = true
				root := roots[i%len(roots)]
				_, key := x.entity(methods[root].e)
				r := &Request{ID: fmt.Sprintf("%d;-id", i+1), Client: rng.IntN(2) == 0, Method: fmt.Sprintf("m%d", root), Key: key, Reply: fmt.Sprintf("%d/%d", c, i)}
				sentBy[r.Reply] = i
				ops = append(ops, history.AppendOp{Op: history.Op{ID: r.ID, Text: r.Method, Call: tick, Outcome: history.Unknown}})
				w.ask(&w.items, r)
			}
		}
		tick++
		switch {
		case len(w.items) == 0 || rng.IntN(400) == 0:
			checkpoint()
		case rng.IntN(3000) == 0:
			crashes++
			log := w.log
			w = w.snapshot.clone()
			w.snapshot = w.clone()
			for _, r := range log {
				w.ask(&w.items, r)
			}
		default:
			messages++
			require.NoError(t, w.deliver(mc, rng.IntN(len(w.items))))
		}
	}
	for len(w.items) > 0 {
		require.NoError(t, w.deliver(mc, rng.IntN(len(w.items))))
	}
	assert.Empty(t, w.left())
	for _, a := range history.CheckAppends(ops) {
		t.Error(a)
	}
	t.Logf("%d requests, %.1f messages each, %d crashes", requests, float64(messages)/float64(requests), crashes)
}

func TestMain(m *testing.M) { sample.Main(m) }

// TestRandomScenarios explores small random programs in the way of TestEveryOrder.
func TestRandomScenarios(t *testing.T) {
	sample.Slow(t, "some programs have tens of thousands of states")
	n := 10
	if sample.All() {
		n = 600
	}
	first := sample.Seed(t) % 1_000_000
	seeds := make(chan uint64)
	var tooMany atomic.Int64
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for seed := range seeds {
				rng := rand.New(rand.NewPCG(seed, 7))
				sc := randomScenario(rng)
				switch err := newSearch(&sc).run(rng.IntN(2), rng.IntN(2), 20_000); err {
				case nil:
				case errTooMany:
					tooMany.Add(1)
				default:
					t.Errorf("seed %d: %+v: %v", seed, sc, err)
				}
			}
		})
	}
	for seed := first; seed < first+uint64(n); seed++ {
		seeds <- seed
	}
	close(seeds)
	workers.Wait()
	assert.Less(t, tooMany.Load(), int64(n/2))
	t.Logf("%d programs, %d of them too large", n, tooMany.Load())
}

func randomScenario(rng *rand.Rand) scenario {
	sc := scenario{n: 2 + rng.IntN(2)}
	if rng.IntN(3) == 0 {
		sc.types = make([]int, sc.n)
		for e := range sc.types {
			sc.types[e] = min(e, rng.IntN(2))
		}
		sc.types[0] = 0
	}
	count := 4 + rng.IntN(3)
	for i := range count {
		md := method{e: rng.IntN(sc.n)}
		for range 1 + rng.IntN(4) {
			switch k := rng.IntN(12); {
			case k < 3:
				md.ops = append(md.ops, read())
			case k < 6:
				md.ops = append(md.ops, write())
			case k < 9 && i+1 < count: // only later methods, so that there is no endless recursion
				md.ops = append(md.ops, call_(i+1+rng.IntN(count-i-1)))
			case k == 9 && i+1 < count:
				md.ops = append(md.ops, odd(i+1+rng.IntN(count-i-1)))
			case k == 10:
				md.ops = append(md.ops, now())
			case k == 11 && rng.IntN(2) == 0:
				md.ops = append(md.ops, fail())
			default:
				md.ops = append(md.ops, heal())
			}
		}
		sc.methods = append(sc.methods, md)
	}
	for i := range 2 + rng.IntN(2) {
		x := transaction{root: rng.IntN(3), time: rng.IntN(5), copies: rng.IntN(3)}
		if i > 0 && rng.IntN(4) == 0 {
			x.after = i
		}
		x.hasty = rng.IntN(6) == 0
		sc.txns = append(sc.txns, x)
	}
	return sc
}
