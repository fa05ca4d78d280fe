// This file tests processes: in every order of their messages with schedulers that repeat themselves, and against runner.Continue.

package txn

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

func put(c rune) op  { return op{"put", int(c)} } // appends c to the entity's value
func begin(n int) op { return op{"go", n} }       // starts a process
func run(n int) op   { return op{"run", n} }      // calls a function

func refuse() op { return op{do: "refuse"} } // returns an error

// sleeping is the method that stands for time.Sleep.
var sleeping = m(none, op{do: "sleep"})

func isSleep(md method) bool { return slices.Equal(md.ops, sleeping.ops) }

// waits reports whether a method can reach sleeping. Methods only run later ones.
func (x *model) waits(i int) bool {
	return isSleep(x.methods[i]) || slices.ContainsFunc(x.methods[i].ops, func(o op) bool { return o.do == "run" && x.waits(o.n) })
}

// processes returns the stored processes by their keys.
func (w *world) processes(x *model) map[string]*execution.Process {
	all := map[string]*execution.Process{}
	for at, c := range w.cells {
		var decoded cell
		if IsProcess(at.Key) && decodeVersioned(x.prog, c.Log, func(c coder) { c.cell(&decoded) }) == nil && decoded.process != nil {
			all[at.Key] = new(execution.Process)
			if err := json.Unmarshal(decoded.process.stored, all[at.Key]); err != nil {
				panic(err)
			}
		}
	}
	return all
}

func turnOf(key string, p *execution.Process) *Request {
	id := fmt.Sprint(key, "@", p.Turns)
	return &Request{ID: "turn" + id, Kind: Turn, Key: key, Process: p, Revision: Revision(p), Time: time.Unix(0, 0), Reply: id}
}

// everyOrder explores all orders of the messages for the client's requests to the given methods. Each revision of a process that is due gets copies
// requests for a turn. It returns the final states: the values of the entities, and the codes of the failed processes.
func everyOrder(t *testing.T, x *model, copies int, roots ...int) []string {
	mc, first := x.machine(), newWorld(x, len(x.types), nil)
	for i, root := range roots {
		first.ask(&first.items, x.request(i, 0, transaction{root: root}))
	}
	known, finals := map[string]bool{}, map[string]bool{}
	for queue := []*world{first}; len(queue) > 0; {
		w := queue[len(queue)-1]
		queue = queue[:len(queue)-1]
		before := w.processes(x)
		if len(w.items) == 0 {
			require.Empty(t, w.left())
			final := w.values(x)
			for key, p := range before {
				if p.IsDue() { // all its requests have found an earlier turn running, which was then refused
					w.ask(&w.items, turnOf(key, p))
				} else {
					final += " " + p.Failure.Code
				}
			}
			if len(w.items) == 0 {
				finals[final] = true
				for at := range w.cells {
					require.True(t, !IsProcess(at.Key) || before[at.Key] != nil, "an ended process has left a cell")
				}
			}
		}
		for i := range w.items {
			next := w.clone()
			require.NoError(t, next.deliver(mc, i))
			next.seen, next.log = nil, nil
			for key, p := range next.processes(x) {
				for n := 0; n < copies && p.IsDue() && Revision(p) != Revision(before[key]); n++ {
					next.ask(&next.items, turnOf(key, p))
				}
			}
			if key := next.key(); !known[key] {
				known[key], queue = true, append(queue, next)
			}
		}
	}
	t.Logf("%d states", len(known))
	return slices.Sorted(maps.Keys(finals))
}

func TestProcessesInEveryOrder(t *testing.T) {
	for _, c := range []struct {
		name    string
		methods []method
		roots   []int
		want    []string
	}{
		{"a timer on an entity", []method{m(0, put('a'), begin(1)), m(0, put('t'))}, []int{0}, []string{"e0=0at e1=0"}},
		{"a start in a callee", []method{m(0, call_(1)), m(1, begin(2)), m(0, put('t'))}, []int{0}, []string{"e0=0t e1=0"}},
		{"a request that fails starts nothing", []method{m(0, call_(1), fail()), m(1, begin(2)), m(0, put('t'))}, []int{0}, []string{"e0=0 e1=0"}},
		{"a call that fails", []method{m(0, begin(1)), m(0, put('t'), call_(2)), m(1, put('u'), fail())}, []int{0}, []string{"e0=0 e1=0 Panic"}},
		{
			"steps around a sleep, and a client between them",
			[]method{m(0, begin(1)), m(none, call_(2), run(4), call_(3)), m(0, put('1')), m(0, put('2')), sleeping, m(0, put('c'))},
			[]int{0, 5}, []string{"e0=012c e1=0", "e0=01c2 e1=0", "e0=0c12 e1=0"},
		},
		{
			"a step that panics is undone, and the process recovers",
			[]method{m(0, begin(1)), m(none, run(5), call_(2), heal(), call_(4)), m(0, put('x'), begin(4), call_(3)), m(1, put('y'), fail()), m(1, put('z')), sleeping},
			[]int{0}, []string{"e0=0 e1=0z"},
		},
		{
			"a function is one transaction, also if it restarts",
			[]method{m(0, begin(1)), m(none, run(7), run(2)), m(none, call_(4), call_(3)), m(0, put('p')), m(1, put('p')), m(0, put('c'), call_(6)), m(1, put('c')), sleeping},
			[]int{0, 5}, []string{"e0=0cp e1=0cp", "e0=0pc e1=0pc"},
		},
		{
			"a process starts another",
			[]method{m(0, begin(1)), m(none, run(4), begin(2), call_(3)), m(1, put('k')), m(0, put('p')), sleeping},
			[]int{0}, []string{"e0=0p e1=0k"},
		},
		{
			"a timer whose entity is gone ends",
			[]method{m(0, begin(1)), m(1, put('t')), m(0, remove(1))}, []int{0, 2}, []string{"e0=0"},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			require.Equal(t, c.want, everyOrder(t, newModel(2, nil, c.methods), 2, c.roots...))
		})
	}
}

// settle delivers all messages in a random order.
func (w *world) settle(t *testing.T, mc *Machine, rng *rand.Rand) {
	for len(w.items) > 0 {
		require.NoError(t, w.deliver(mc, rng.IntN(len(w.items))))
	}
}

// A turn whose transaction is refused leaves the process as it was stored. The same request then runs it again, although aborts of the first
// run are still under way.
func TestRefusedTurnIsRepeated(t *testing.T) {
	x := newModel(2, nil, []method{m(0, begin(1)), m(none, call_(2), run(3), run(6)), m(0, put('1')), m(none, call_(4), call_(5)), m(0, put('2')), m(1, put('3')), sleeping})
	seed := sample.Seed(t)
	for i := range uint64(200) {
		mc, w, rng := x.machine(), newWorld(x, 2, nil), rand.New(rand.NewPCG(seed, i))
		w.ask(&w.items, x.request(0, 0, transaction{}))
		for refusals := 3; len(w.items) > 0 || len(w.processes(x)) > 0; {
			for key, p := range w.processes(x) {
				if len(w.items) < 3 {
					w.ask(&w.items, turnOf(key, p))
				}
			}
			n := rng.IntN(len(w.items))
			var token message
			if decodeVersioned(x.prog, w.items[n].Body, func(c coder) { c.message(&token) }) == nil && token.kind == call && refusals > 0 && rng.IntN(2) == 0 {
				refusals--
				s := &step{Machine: mc}
				require.NoError(t, s.send(token.root, message{kind: stopped, tx: token.tx, root: token.root, held: token.held, answer: overload(), refused: true}))
				w.items[n] = sent(s.out.Messages[0])
			}
			require.NoError(t, w.deliver(mc, n))
		}
		require.Equal(t, "e0=012 e1=03", w.values(x))
		require.Empty(t, w.left())
	}
}

// randomProcesses returns a program whose method 0 starts a process. Methods only call and start later ones.
func randomProcesses(rng *rand.Rand) *model {
	const waiting, functions, count = 3, 5, 10 // the methods below waiting are functions that wait, and those below functions are functions
	methods := []method{m(0, begin(1+rng.IntN(count-1)))}
	for i := 1; i < count; i++ {
		md := method{e: none}
		if i >= functions {
			md.e = rng.IntN(3)
		}
		for range 1 + rng.IntN(5) {
			later := i + 1 + rng.IntN(count-i)
			switch k := rng.IntN(14); {
			case k < 6 && later < functions:
				md.ops = append(md.ops, run(later))
			case k < 6 && later < count:
				md.ops = append(md.ops, call_(later))
			case k == 6 && later < count:
				md.ops = append(md.ops, begin(later))
			case k == 7:
				md.ops = append(md.ops, []op{fail(), refuse()}[rng.IntN(2)])
			case k == 8:
				md.ops = append(md.ops, remove(1+rng.IntN(2)))
			case k < 12 && md.e != none:
				md.ops = append(md.ops, put(rune('a'+i)))
			default:
				md.ops = append(md.ops, heal())
			}
		}
		if i < waiting {
			md.ops = slices.Insert(md.ops, rng.IntN(len(md.ops)+1), run(count))
		}
		methods = append(methods, md)
	}
	return newModel(3, nil, append(methods, sleeping))
}

// directTurn runs a turn of p with runner.Continue. It returns what p becomes, and the processes that it has started.
func directTurn(x *model, store runner.Store, p *execution.Process) (*execution.Process, []runner.Start) {
	during, _, turn := p.BeginTurn(x.prog, p.Due)
	changed := false
	turn.Call = runner.Call{Func: turn.Func, Key: p.Key, Request: runner.Request{Time: p.Due}}
	turn.NewID, turn.Ran = func() string { return "" }, func(_ *runner.Call, effects bool) { changed = changed || effects }
	end := runner.Continue(x.prog, store, runner.Limits{}, &turn)
	return during.EndTurn(x.prog, end, changed, p.Due), end.Started
}

// After each turn by messages, the entities and all processes are what a turn in one piece gives: also the frames from which a retry would continue. A reader of the
// feed sees the same, and numbers the processes in the order in which they were started.
func TestTurnsAgreeWithContinue(t *testing.T) {
	programs, seed, failures := uint64(500), sample.Seed(t), 0
	if sample.All() {
		programs = 10_000
	}
	for i := range programs {
		rng := rand.New(rand.NewPCG(seed, i))
		x := randomProcesses(rng)
		mc, w, store := x.machine(), newWorld(x, 3, nil), runner.NewMemory(x.prog)
		mc.Deployment = withFeed{}
		for e := range 3 {
			ty, key := x.entity(e)
			require.NoError(t, store.Commit([]runner.Change{{Type: ty, Key: key, State: &box{key: key, val: "0"}}}, 1<<20))
		}
		var want []*execution.Process
		start := func(started []runner.Start, now time.Time) {
			for _, s := range started {
				want = append(want, execution.NewProcess(s, "", now))
			}
		}
		start(runner.Direct(x.prog, store, runner.Limits{}, runner.Call{Func: x.prog.Funcs[0], Key: "e0", Frame: x.prog.Funcs[0].New()}).Started, time.Unix(0, 0).UTC())
		w.ask(&w.items, x.request(0, 0, transaction{}))
		var keys []string // of the processes in want
		for turns := 0; turns < 40; turns++ {
			w.settle(t, mc, rng)
			keys = w.readFeed(t, keys)
			got := w.processes(x)
			require.Len(t, keys, len(want), "program %d: %v", i, x.methods)
			for n, key := range keys {
				require.Equal(t, describe(want[n]), describe(got[key]), "program %d, process %d: %v", i, n, x.methods)
			}
			var values []string
			for e := range 3 {
				if state, ok := store.State(x.entity(e)); ok {
					values = append(values, state.(*box).key+"="+state.(*box).val)
				}
			}
			require.Equal(t, strings.Join(values, " "), w.values(x), "program %d: %v", i, x.methods)
			n := -1
			for k, p := range want {
				if p != nil && p.IsDue() && (n < 0 || p.Due.Before(want[n].Due)) {
					n = k
				}
			}
			if n < 0 {
				break
			}
			w.ask(&w.items, turnOf(keys[n], got[keys[n]]))
			after, started := directTurn(x, store, want[n])
			start(started, want[n].Due)
			if want[n] = after; after != nil && after.Failure != nil {
				failures++
			}
		}
	}
	require.Greater(t, failures, int(programs/10))
}

// readFeed takes the parts that steps have emitted, all of whose transactions must be whole. It appends the keys of new processes.
func (w *world) readFeed(t *testing.T, keys []string) []string {
	var order Order
	for i := range w.parts {
		order.Add(&w.parts[i])
	}
	order.Drain(func(tx *Transaction) {
		var added []string
		for _, p := range tx.Parts {
			if IsProcess(p.Key) && p.Access == Written && p.Before == 0 {
				added = append(added, p.Key)
			}
		}
		keys = append(keys, slices.Sorted(slices.Values(added))...)
	})
	require.Empty(t, order.Pending())
	w.parts = nil
	return keys
}

func describe(p *execution.Process) string {
	if p == nil {
		return "ended"
	}
	if p.Failure != nil { // nothing reads the time
		return fmt.Sprintf("%s %q failed: %s %s in %s, idle %t, %x", p.Function, p.Key, p.Failure.Code, p.Failure.Message, p.Failure.Method, p.Idle, p.Stack)
	}
	return fmt.Sprintf("%s %q at %d waits for %q, idle %t, %x", p.Function, p.Key, p.Due.Unix(), p.Waits, p.Idle, p.Stack)
}

func TestOperatorsReplaceProcesses(t *testing.T) {
	x := newModel(1, nil, []method{m(0, begin(1)), m(0, put('t'))})
	mc, w, rng := x.machine(), newWorld(x, 1, nil), sample.Rand(t, 0)
	ask := func(r *Request) string {
		w.ask(&w.items, r)
		w.settle(t, mc, rng)
		_, answer, _ := strings.Cut(w.seen[len(w.seen)-1], "=")
		return answer
	}
	ask(x.request(0, 0, transaction{}))
	key := slices.Collect(maps.Keys(w.processes(x)))[0]
	p := w.processes(x)[key]
	idle, err := mc.Idle(w.cells[runner.Address{Type: runner.RequestCell, Key: key}].Log)
	require.True(t, err == nil && !idle, "the engine must keep the cell")

	other := *p
	other.Hash = "another program"
	require.Equal(t, OtherVersion, ask(turnOf(key, &other)))
	replace := &Request{ID: "r", Kind: Replace, Key: key, Process: p, Revision: Revision(p)}
	require.Empty(t, ask(replace))
	require.Equal(t, Stale, ask(replace))
	require.Equal(t, Stale, ask(turnOf(key, p)))
	require.Empty(t, ask(&Request{ID: "d", Kind: Replace, Key: key}))
	require.Equal(t, Stale, ask(turnOf(key, p)), "a process that was dropped does not come back")
	require.Equal(t, "e0=0", w.values(x))
	require.Len(t, w.cells, 1)

	_, known := mc.Home(&Request{ID: key, Client: true, Method: "m1", Key: "e0"})
	require.False(t, known, "clients cannot use the address")
}

func TestStartedProcessesAreBounded(t *testing.T) {
	many := slices.Repeat([]op{begin(2)}, 100)
	x := newModel(2, nil, []method{m(0, append(many, put('a'))...), m(1, put('b'), call_(0)), m(0, put('t'))})
	for root := range 2 {
		w, r := newWorld(x, 2, nil), x.request(0, 0, transaction{root: root})
		r.Caller = strings.Repeat("x", maxName)
		w.ask(&w.items, r)
		w.settle(t, x.machine(), sample.Rand(t, 0))
		require.Equal(t, []string{"a0=LimitExceeded"}, w.seen)
		require.Equal(t, "e0=0 e1=0", w.values(x))
		require.Empty(t, w.processes(x))
		require.Empty(t, w.left())
	}
}

// The sample has the cells and messages of a process in the middle of a step, and the message that starts another one. To write it, set SFC_UPDATE=1.
func TestStoredProcesses(t *testing.T) {
	storedProcesses(t, "testdata/processes.txt", sample.Update())
	storedProcesses(t, "testdata/processes-unversioned.txt", false)
}

func storedProcesses(t *testing.T, file string, update bool) {
	x := newModel(2, nil, []method{m(0, begin(1), begin(5)), m(none, run(2), run(6)), m(none, call_(3), begin(5), call_(4)), m(0, put('a')), m(1, put('b')), m(1, put('t')), sleeping})
	mc, w := x.machine(), newWorld(x, 2, nil)
	if update {
		w.ask(&w.items, x.request(0, 0, transaction{}))
		require.NoError(t, errors.Join(w.deliver(mc, 0), w.deliver(mc, 0)))
		for key, p := range w.processes(x) {
			w.ask(&w.items, turnOf(key, p))
		}
		require.NoError(t, errors.Join(w.deliver(mc, 1), w.deliver(mc, 1), w.deliver(mc, 1)))
		var lines []string
		for at, c := range w.cells {
			lines = append(lines, fmt.Sprintf("cell %d %q %q %q\n", at.Type, at.Key, c.Value, c.Log))
		}
		for _, it := range w.items {
			lines = append(lines, fmt.Sprintf("message %d %q %q \"\"\n", it.To.Type, it.To.Key, it.Body))
		}
		require.NoError(t, os.WriteFile(file, []byte(strings.Join(slices.Sorted(slices.Values(lines)), "")), 0o600))
	}
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	w = &world{cells: map[runner.Address]Cell{}}
	for line := range strings.Lines(string(text)) {
		var kind, first, second string
		var at runner.Address
		_, err := fmt.Sscanf(line, "%s %d %q %q %q", &kind, &at.Type, &at.Key, &first, &second)
		require.NoError(t, err)
		if kind == "cell" {
			w.cells[at] = Cell{Value: append([]byte(nil), first...), Log: append([]byte(nil), second...)}
		} else {
			w.items = append(w.items, sent(Message{at, []byte(first)}))
		}
	}
	for len(w.items) > 0 {
		w.settle(t, mc, sample.Rand(t, 0))
		for key, p := range w.processes(x) {
			w.ask(&w.items, turnOf(key, p))
		}
	}
	require.Contains(t, []string{"e0=0a e1=0btt", "e0=0a e1=0tbt"}, w.values(x))
}

// The limit on the variables of a process applies where they are stored: after a step with an effect, which is then undone, but not after one that only reads.
func TestLongVariables(t *testing.T) {
	x := newModel(1, nil, []method{m(0, begin(1)), m(none, append(slices.Repeat([]op{call_(2)}, 20), call_(3), run(4))...), m(0, read()), m(0, put('x')), sleeping})
	mc, w, rng := x.machine(), newWorld(x, 1, nil), sample.Rand(t, 0)
	mc.Limits.Message, mc.Deployment = 100, withFeed{}
	w.ask(&w.items, x.request(0, 0, transaction{}))
	w.settle(t, mc, rng)
	key := slices.Collect(maps.Keys(w.processes(x)))[0]
	w.parts = nil
	w.ask(&w.items, turnOf(key, w.processes(x)[key]))
	w.settle(t, mc, rng)
	require.Equal(t, "LimitExceeded", w.processes(x)[key].Failure.Code)
	require.Len(t, w.parts, 2*21, "each call has run")
	require.Equal(t, "e0=0", w.values(x))
}
