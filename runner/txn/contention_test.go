// This file tests gatherings that meet duplicates, long queues and limits, and compares them with suspended requests.

package txn

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// cellOf returns the decoded log of an entity.
func cellOf(t *testing.T, x *model, w *world, e int) cell {
	ty, key := x.entity(e)
	at := runner.Address{Type: ty.ID, Key: key}
	s, err := x.machine().open(at, new(w.cells[at]))
	require.NoError(t, err)
	return s.cell
}

// stall runs the first step of a request, and withholds its messages.
func stall(t *testing.T, w *world, mc *Machine, r *Request) (withheld []item) {
	w.ask(&w.items, r)
	require.NoError(t, w.deliver(mc, 0))
	withheld, w.items = w.items, nil
	return withheld
}

// A Kafka producer may repeat an id that is no idempotency key. Each request is then a transaction of its own.
func TestRequestsThatShareAnID(t *testing.T) {
	const requests = 6
	rng := rand.New(rand.NewPCG(sample.Seed(t), 0))
	for _, v := range variants {
		t.Run(fmt.Sprint(v), func(t *testing.T) {
			for range 20 {
				x := newModel(2, nil, []method{m(0, write(), call_(4)), m(1, write(), call_(5)), m(0, write(), call_(4)), m(1, write(), call_(5)), m(1, write(), begin(5)), m(0, write(), begin(4))})
				mc, w := x.machine(), newWorld(x, 2, nil)
				mc.Deployment, w.place, w.tick = withFeed{}, v.apply(mc), time.Microsecond
				for i := range requests {
					w.ask(&w.items, x.request(0, i, transaction{root: rng.IntN(4)}))
				}
				for len(w.items) > 0 {
					require.NoError(t, w.deliver(mc, rng.IntN(len(w.items))))
				}
				require.Empty(t, w.left())
				require.Equal(t, requests, count(w, `=""`))
				require.Equal(t, "e0=0aaaaaa e1=0aaaaaa", w.values(x))
				require.Len(t, w.processes(x), requests)
				parts := map[int64]int{}
				for _, p := range w.parts {
					parts[p.Tx]++
				}
				for _, p := range w.parts {
					require.Equal(t, p.Of, parts[p.Tx])
				}
			}
		})
	}
}

func TestOneStepEndsRequestsThatShareAnID(t *testing.T) {
	x := newModel(2, nil, []method{m(0, write(), write(), call_(3)), m(0, write(), odd(3), write(), begin(3)), m(0, write(), begin(3)), m(1)})
	mc, w := x.machine(), newWorld(x, 2, nil)
	variant{}.apply(mc)
	var withheld []item
	for i, root := range []int{0, 1, 1, 2, 2} {
		withheld = append(withheld, stall(t, w, mc, x.request(0, i, transaction{root: root}))...)
	}
	w.items = withheld
	drain(t, w, mc, nil)
	require.Len(t, w.processes(x), 4)
}

func TestReadersOfOneRootAreBounded(t *testing.T) {
	x := newModel(2, nil, []method{m(0, call_(1)), m(1, read())})
	mc, w := x.machine(), newWorld(x, 2, nil)
	variant{}.apply(mc)
	var withheld []item
	for i := range 2*maxWaiting + 5 {
		withheld = append(withheld, stall(t, w, mc, x.request(i, 0, transaction{}))...)
	}
	require.Equal(t, 5, count(w, "=Overloaded"))
	w.items = withheld
	drain(t, w, mc, nil)
	require.Equal(t, 2*maxWaiting, count(w, `(e1:0)"`))
	require.Empty(t, w.left())
}

// Request c overtakes b, because it expects to need only e0. After a has changed e0, it needs e1 too. A series of such requests must not starve b.
func TestOvertakingGivesNoLock(t *testing.T) {
	x := newModel(2, nil, []method{m(0, write(), call_(2)), m(0, write(), odd(2)), m(1, write())})
	mc, w := x.machine(), newWorld(x, 2, nil)
	variant{}.apply(mc)
	var withheld []item
	for i, root := range []int{0, 0, 1} {
		withheld = append(withheld, stall(t, w, mc, x.request(i, 0, transaction{root: root}))...)
	}
	require.Equal(t, "c-id", cellOf(t, x, w, 0).queue[0].tx.id)
	w.items = withheld
	drain(t, w, mc, nil)
	require.Equal(t, "e0=0abc e1=0ab", w.values(x))
}

// The third request holds e1, and waits for the first at e0. Then the second, which is suspended, gets e0 and waits for e1.
func TestWaiterYieldsToANewHolder(t *testing.T) {
	x := newModel(3, nil, []method{m(0, write(), call_(5)), m(0, write(), call_(4)), m(1, write(), call_(3), call_(5)), m(0, write()), m(1, write()), m(2)})
	mc, w := x.machine(), newWorld(x, 3, nil)
	variant{heats: [3]int{0, -1, 0}}.apply(mc) // e1 precedes e0
	x.prog.Funcs[1].Repeatable = false
	first := stall(t, w, mc, x.request(0, 0, transaction{}))
	for root := 1; root < 3; root++ {
		w.ask(&w.items, x.request(root, 0, transaction{root: root}))
		drain(t, w, mc, nil)
	}
	w.items = first
	drain(t, w, mc, nil)
	require.Equal(t, 3, count(w, `=""`))
	require.Empty(t, w.left())
}

func TestStepReachesFewLongLogs(t *testing.T) {
	const entities = 5
	methods := []method{m(none)}
	for e := range entities {
		methods[0].ops = append(methods[0].ops, call_(e+1))
		methods = append(methods, m(e, read()))
	}
	x := newModel(entities, nil, methods)
	mc, w, reached := x.machine(), newWorld(x, entities, nil), 0
	variant{}.apply(mc)
	log, err := encodeVersioned(x.prog, func(c coder) { c.cell(&cell{holders: []holder{{mode: shared, record: make([]byte, maxEffort)}}}) })
	require.NoError(t, err)
	mc = mc.WithNeighbors(func(at runner.Address) *Cell {
		reached++
		return &Cell{Value: w.cells[at].Value, Log: log}
	})
	require.Len(t, stall(t, w, mc, x.request(0, 0, transaction{})), 1)
	require.Equal(t, 1, reached)
}

// A trial keeps debug output until it decides, so it gives up a request that prints much.
func TestDebugOutputOfATrialIsBounded(t *testing.T) {
	const lines, size = 600, 1000
	x := newModel(2, nil, []method{m(0, call_(1)), m(1, slices.Repeat([]op{{do: "print"}}, lines)...)})
	mc, w, printed := x.machine(), newWorld(x, 2, nil), 0
	w.place, mc.Debug = variant{workers: 1}.apply(mc), func([]byte) { printed++ }
	fill(t, x, w, 1, size)
	w.items = stall(t, w, mc, x.request(0, 0, transaction{}))
	require.Zero(t, printed)
	drain(t, w, mc, nil)
	require.Equal(t, lines, printed)
}

func TestGatheredEqualsSuspended(t *testing.T) {
	say, callee := op{do: "print"}, runner.Address{Type: 1, Key: "e1"}
	for name, c := range map[string]struct {
		ops    []op // of the callee
		limits runner.Limits
		adapt  func(*world, *Request)
	}{
		"write":            {ops: []op{write(), now(), say}},
		"read":             {ops: []op{read()}},
		"panic":            {ops: []op{write(), begin(2), say, fail()}},
		"error":            {ops: []op{write(), refuse()}},
		"callback":         {ops: []op{call_(2), say}},
		"processes":        {ops: []op{begin(2), begin(2)}},
		"create":           {ops: []op{create(2)}},
		"create twice":     {ops: []op{create(2), create(2)}},
		"delete":           {ops: []op{remove(1)}},
		"delete the root":  {ops: []op{remove(0)}},
		"delete nothing":   {ops: []op{remove(2)}},
		"recursion":        {ops: []op{call_(1)}, limits: runner.Limits{Depth: 9}},
		"entities":         {limits: runner.Limits{Entities: 1}},
		"invocations":      {ops: []op{call_(2)}, limits: runner.Limits{Invocations: 1}},
		"state":            {limits: runner.Limits{State: 5}},
		"missing callee":   {adapt: func(w *world, _ *Request) { delete(w.cells, callee) }},
		"missing root":     {adapt: func(_ *world, r *Request) { r.Key = "e7" }},
		"invalid key":      {adapt: func(_ *world, r *Request) { r.Key = strings.Repeat("1", 3000) }},
		"wrong arguments":  {adapt: func(_ *world, r *Request) { r.Client, r.Arguments = false, []byte("[1]") }},
		"long caller":      {adapt: func(_ *world, r *Request) { r.Caller = strings.Repeat("c", maxName) }},
		"late":             {adapt: func(w *world, r *Request) { w.late, r.Deadline = true, deadline }},
		"late when it ran": {adapt: func(_ *world, r *Request) { r.Deadline = r.Time.Add(-time.Second) }},
	} {
		t.Run(name, func(t *testing.T) {
			outcome := func(apply func(*Machine) placement) []any {
				x := newModel(3, nil, []method{m(0, write(), say, call_(1), now()), m(1, c.ops...), m(0, write(), read())})
				mc, w, r := x.machine(), newWorld(x, 3, []int{2}), x.request(0, 0, transaction{copies: 1, time: 9})
				place, printed, answers := apply(mc), "", []Answer{}
				mc.Limits, mc.Debug, r.Trace = c.limits, func(text []byte) { printed += string(text) }, true
				if c.adapt != nil {
					c.adapt(w, r)
				}
				for items := []item{requested(r)}; len(items) > 0; items = items[1:] {
					_, out, err := place.deliver(mc, w.cells, items[0], w.now())
					require.NoError(t, err)
					answers = append(answers, out.Answers...)
					for _, m := range out.Messages {
						items = append(items, sent(m))
					}
				}
				require.Len(t, answers, 1)
				a, spans := answers[0], ""
				if a.Trace != nil {
					for _, s := range a.Trace.Spans {
						spans += fmt.Sprintln(s.Parent, s.Name, s.Key, s.Failed)
					}
				}
				return []any{a.Result, a.Error, a.Changed, spans, printed, w.values(x), len(w.processes(x)), w.left()}
			}
			want := outcome(func(*Machine) placement { return nil })
			for _, v := range variants {
				require.Equal(t, want, outcome(v.apply), "%+v", v)
			}
		})
	}
}
