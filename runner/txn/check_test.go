// This file explores all orders in which messages can arrive, and checks the outcome of each.

package txn

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// A transaction is a request in a scenario.
type transaction struct {
	root   int  // method
	after  int  // 0, or the number (from 1) of the transaction whose answer the client sees first
	copies int  // for a client's id: how often the request is sent, each time through another gateway; 0: no such id
	time   int  // seconds
	hasty  bool // has a deadline, which passes at an arbitrary moment
}

// A scenario is a program with concurrent requests.
type scenario struct {
	name    string
	n       int // entities
	missing []int
	types   []int
	methods []method
	txns    []transaction
}

// item is a request or message that is under way.
type item struct {
	request *Request
	Message
	key string // differs from those of other items
}

func requested(r *Request) item { return item{request: r, key: "ask " + r.Reply} }

func sent(m Message) item { return item{Message: m, key: join("message", name(m.To), string(m.Body))} }

func name(a runner.Address) string { return fmt.Sprintf("%d/%s", a.Type, a.Key) }

// join returns a text that differs from those of all other lists.
func join(parts ...string) string {
	var b []byte
	for _, p := range parts {
		b = append(binary.AppendUvarint(b, uint64(len(p))), p...)
	}
	return string(b)
}

// world is the state of the whole system: the cells of all addresses, what is under way, and what clients have seen.
// It is immutable; deliver and similar methods change copies.
type world struct {
	cells map[runner.Address]Cell
	place placement
	items []item
	sent  []bool   // transactions whose requests were sent
	seen  []string // answers, as reply=text
	late  bool     // the deadline has passed
	again []bool   // transactions whose request was sent again after a refusal
	early bool     // clients see answers at once, although a crash may revoke them
	// With exactly-once output, answers are published at the next checkpoint. A crash returns the system to the last
	// one.
	held        []string
	checkpoints int
	crashes     int
	snapshot    *world     // never changes
	log         []*Request // all requests since the snapshot
	parts       []Part     // for the feed; no part of the state
	restarts    int        // no part of the state
	text        string     // of the snapshot: the result of key, once it is known

	tick, elapsed time.Duration // of each step, and of all; zero in a search
}

func newWorld(x *model, n int, missing []int) *world {
	w := &world{cells: map[runner.Address]Cell{}}
	for e := range n {
		if ty, key := x.entity(e); !slices.Contains(missing, e) {
			b, err := x.prog.EncodeState(ty, &box{key: key, val: "0"}, 1<<20)
			if err != nil {
				panic(err)
			}
			w.cells[runner.Address{Type: ty.ID, Key: key}] = Cell{Value: b}
		}
	}
	return w
}

func (w *world) clone() *world {
	c := *w
	c.text = ""
	c.cells = maps.Clone(w.cells)
	c.again = slices.Clone(w.again)
	c.items, c.sent, c.seen, c.held, c.log = slices.Clone(w.items), slices.Clone(w.sent), slices.Clone(w.seen), slices.Clone(w.held), slices.Clone(w.log)
	return &c
}

func (w *world) ask(to *[]item, r *Request) {
	*to = append(*to, requested(r))
	w.log = append(w.log, r)
}

func (w *world) now() time.Time {
	if w.late {
		return deadline.Add(time.Second)
	}
	return time.Unix(0, 0).Add(w.elapsed)
}

// deliver delivers an item.
func (w *world) deliver(mc *Machine, i int) error {
	it := w.items[i]
	w.items = slices.Delete(w.items, i, i+1)
	w.elapsed += w.tick
	_, effects, err := w.place.deliver(mc, w.cells, it, w.now())
	for _, msg := range effects.Messages {
		w.items = append(w.items, sent(msg))
	}
	w.restarts += effects.Restarts
	w.parts = append(slices.Clip(w.parts), effects.Parts...)
	for _, a := range effects.Answers {
		w.held = append(w.held, a.Reply+"="+said(a))
	}
	if w.checkpoints+w.crashes == 0 && w.snapshot == nil || w.early {
		w.publish()
	}
	return err
}

// publish makes answers visible to clients.
func (w *world) publish() {
	w.seen = append(w.seen, w.held...)
	w.held = nil
}

// key returns a text that two states share if the same can happen from both.
func (w *world) key() string {
	parts := make([]string, 0, len(w.cells)+len(w.items))
	for at, c := range w.cells {
		parts = append(parts, join("cell", name(at), string(c.Value), string(c.Log)))
	}
	for _, it := range w.items {
		parts = append(parts, it.key)
	}
	slices.Sort(parts)
	seen, held := slices.Sorted(slices.Values(w.seen)), slices.Sorted(slices.Values(w.held))
	key := join(join(parts...), join(seen...), join(held...), fmt.Sprint(w.sent, w.again, w.checkpoints, w.crashes, w.late))
	if w.crashes > 0 && w.snapshot != nil {
		if w.snapshot.text == "" {
			w.snapshot.text = w.snapshot.key()
		}
		key += w.snapshot.text
	}
	return key
}

// values returns the committed states.
func (w *world) values(x *model) string {
	var parts []string
	for e := range x.types {
		ty, key := x.entity(e)
		if c := w.cells[runner.Address{Type: ty.ID, Key: key}]; c.Value != nil {
			state, err := x.prog.DecodeState(ty, c.Value)
			if err != nil {
				return err.Error()
			}
			parts = append(parts, key+"="+state.(*box).val)
		}
	}
	return strings.Join(parts, " ")
}

// left returns what remains in cells that should be empty when nothing is under way.
func (w *world) left() (left []string) {
	for at, c := range w.cells {
		var x cell
		if c.Log == nil {
			continue
		}
		if err := decodeVersioned(emptyProgram, c.Log, func(c coder) { c.cell(&x) }); err != nil {
			return []string{err.Error()}
		}
		if n := len(x.holders) + len(x.queue) + len(x.running); n > 0 || x.asked != nil && x.asked.status == running {
			left = append(left, fmt.Sprintf("%v: %d locks, %d waiting, %d running", at, len(x.holders), len(x.queue), len(x.running)))
		}
	}
	return left
}

var emptyProgram = &runner.Program{}

// serial runs the transactions one after another with runner.Direct, which shares no code with the protocol.
func (x *model) serial(sc *scenario, order []int) (answers []string, values string) {
	world := runner.NewMemory(x.prog)
	var initial []runner.Change
	for e := range sc.n {
		if ty, key := x.entity(e); !slices.Contains(sc.missing, e) {
			initial = append(initial, runner.Change{Type: ty, Key: key, State: &box{key: key, val: "0"}})
		}
	}
	if err := world.Commit(initial, 1<<20); err != nil {
		panic(err)
	}
	answers = make([]string, len(sc.txns))
	for _, i := range order {
		r := x.request(i, 0, sc.txns[i])
		fn := x.prog.Funcs[sc.txns[i].root]
		out := runner.Direct(x.prog, world, runner.Limits{}, runner.Call{Func: fn, Key: r.Key, Frame: fn.New(), Request: runner.Request{ID: r.ID, Time: r.Time, Deadline: r.Deadline}})
		if out.Err != nil {
			answers[i] = failed(&out.Err.Error)
		} else {
			answers[i] = fmt.Sprintf("%q", out.Frame.(*frame).trace)
		}
	}
	var parts []string
	for e := range sc.n {
		ty, key := x.entity(e)
		if state, ok := world.State(ty, key); ok {
			parts = append(parts, key+"="+state.(*box).val)
		}
	}
	return answers, strings.Join(parts, " ")
}

// split separates the times from an answer.
func split(answer string) (without string, times []int) {
	parts := strings.Split(answer, "@")
	for i, p := range parts {
		if i%2 == 0 {
			without += p
			continue
		}
		n := 0
		fmt.Sscan(p, &n)
		times = append(times, n)
	}
	return without, times
}

// outcome is the result of a serial order. Refused requests are not part of it.
type outcome struct {
	order   []int
	real    bool // the order respects real time: what clients had seen before they sent a request
	answers []string
	values  string
}

// search is the exploration of all states of a scenario.
type search struct {
	sc       *scenario
	x        *model
	machine  *Machine
	place    placement
	outcomes []outcome
	states   []visited
	known    map[string]bool
	finals   int
	early    bool // see world
}

type visited struct {
	w      *world // nil once what follows it is known
	parent int
	how    string
}

func newSearch(sc *scenario) *search {
	s := &search{sc: sc, x: newModel(sc.n, sc.types, sc.methods), known: map[string]bool{}}
	s.machine = s.x.machine()
	permute(len(sc.txns), func(order []int) {
		inTime := true
		for i, t := range sc.txns {
			ran := slices.Contains(order, i)
			if !ran && !t.hasty {
				return
			}
			inTime = inTime && !(ran && t.after > 0 && slices.Index(order, t.after-1) > slices.Index(order, i))
		}
		answers, values := s.x.serial(sc, order)
		for i := range answers {
			answers[i], _ = split(answers[i])
		}
		s.outcomes = append(s.outcomes, outcome{slices.Clone(order), inTime, answers, values})
	})
	return s
}

// permute calls visit for every order of every subset of n elements.
func permute(n int, visit func([]int)) {
	order := make([]int, 0, n)
	var next func()
	next = func() {
		visit(order)
		for i := range n {
			if !slices.Contains(order, i) {
				order = append(order, i)
				next()
				order = order[:len(order)-1]
			}
		}
	}
	next()
}

// put sends the requests of transactions that may start now.
func (s *search) put(w *world) {
	if w.sent == nil {
		w.sent, w.again = make([]bool, len(s.sc.txns)), make([]bool, len(s.sc.txns))
	}
	for i, t := range s.sc.txns {
		if t.hasty && t.copies > 0 && !w.again[i] && slices.Contains(w.seen, fmt.Sprintf("%c0=DeadlineExceeded", 'a'+i)) {
			w.again[i] = true
			w.ask(&w.items, s.x.request(i, again, t))
		}
	}
	for i, t := range s.sc.txns {
		if w.sent[i] || t.after > 0 && !s.settled(w, t.after-1) {
			continue
		}
		w.sent[i] = true
		for c := range max(t.copies, 1) {
			w.ask(&w.items, s.x.request(i, c, t))
		}
	}
}

// settled reports whether the client knows the final outcome of a transaction. A refused request with an id is sent
// again.
func (s *search) settled(w *world, i int) bool {
	return slices.ContainsFunc(w.seen, func(a string) bool {
		reply, text, _ := strings.Cut(a, "=")
		return reply[0] == byte('a'+i) && (text != "DeadlineExceeded" || s.sc.txns[i].copies == 0)
	})
}

var errTooMany = errors.New("too many states")

// run visits all reachable states in breadth-first order. The error describes the shortest path to a violation.
func (s *search) run(checkpoints, crashes, limit int) error {
	w := newWorld(s.x, s.sc.n, s.sc.missing)
	w.checkpoints, w.crashes, w.early, w.place = checkpoints, crashes, s.early, s.place
	s.put(w)
	if crashes > 0 {
		w.snapshot, w.log = w.clone(), nil
		w.snapshot.snapshot = nil
	}
	s.states = []visited{{w, -1, "begin"}}
	for at := 0; at < len(s.states); at++ {
		if len(s.states) > limit {
			return errTooMany
		}
		w := s.states[at].w
		s.states[at].w = nil // its memory is no longer needed
		moves := 0
		for i := range w.items {
			if slices.ContainsFunc(w.items[:i], func(it item) bool { return it.key == w.items[i].key }) {
				continue
			}
			moves++
			next := w.clone()
			err := next.deliver(s.machine, i)
			if err != nil {
				return fmt.Errorf("%w\n%s%s", err, s.trace(at), s.describe(w.items[i]))
			}
			s.put(next)
			s.add(next, at, s.describe(w.items[i]))
		}
		if moves > 0 && !w.late && slices.ContainsFunc(s.sc.txns, func(t transaction) bool { return t.hasty }) {
			next := w.clone()
			next.late = true
			s.add(next, at, "the deadline passes")
		}
		if w.checkpoints > 0 {
			next := w.clone()
			next.checkpoints--
			next.publish()
			next.snapshot, next.log = nil, nil
			next.snapshot = next.clone()
			s.put(next)
			s.add(next, at, "checkpoint")
		}
		if w.crashes > 0 && (moves > 0 || len(w.held) > 0) {
			s.add(s.crash(w), at, "crash")
		}
		if moves > 0 {
			continue
		}
		if len(w.held) > 0 {
			next := w.clone()
			next.publish()
			next.snapshot, next.log = nil, nil
			if next.crashes > 0 {
				next.snapshot = next.clone()
			}
			s.put(next)
			s.add(next, at, "last checkpoint")
			continue
		}
		s.finals++
		if err := s.judge(w); err != nil {
			return fmt.Errorf("%w\n%s", err, s.trace(at))
		}
	}
	return nil
}

// crash restores the snapshot. Requests are in a log of their own, so those that came later are delivered again.
// Clients remember what they have seen.
func (s *search) crash(w *world) *world {
	next := w.snapshot.clone()
	next.snapshot = w.snapshot
	next.checkpoints, next.crashes = w.checkpoints, w.crashes-1
	next.seen, next.sent, next.held, next.late, next.again = slices.Clone(w.seen), slices.Clone(w.sent), nil, w.late, slices.Clone(w.again)
	for _, r := range w.log {
		next.items = append(next.items, requested(r))
	}
	next.log = slices.Clone(w.log)
	return next
}

func (s *search) add(w *world, parent int, how string) {
	if key := w.key(); !s.known[key] {
		s.known[key] = true
		s.states = append(s.states, visited{w, parent, how})
	}
}

func (s *search) describe(it item) string {
	if it.request != nil {
		return fmt.Sprintf("request %s of %s", it.request.Reply, it.request.Method)
	}
	var x message
	if err := decodeVersioned(s.x.prog, it.Body, func(c coder) { c.message(&x) }); err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%s %s.%d.%d to %d/%s", [...]string{"ask", "lock", "start", "call", "reply", "commit", "abort", "done", "stopped", "spawn", "gather"}[x.kind], x.tx.id, x.tx.run, x.tx.attempt, it.To.Type, it.To.Key)
}

func (s *search) trace(at int) string {
	var lines []string
	for ; at > 0; at = s.states[at].parent {
		lines = append(lines, s.states[at].how)
	}
	slices.Reverse(lines)
	return fmt.Sprintf("after %d steps:\n  %s\n  ", len(lines), strings.Join(lines, "\n  "))
}

// judge compares an end state with all serial orders that give the same answers and states. One of them must respect
// real time, and in one of them the times that requests read must not decrease. These may be different orders,
// because requests that share no entity may read the clocks of different gateways.
func (s *search) judge(w *world) error {
	if left := w.left(); len(left) > 0 {
		return fmt.Errorf("something is left: %v", left)
	}
	answers, times := make([]string, len(s.sc.txns)), make([][]int, len(s.sc.txns))
	for i, t := range s.sc.txns {
		copies := []int{0, 1, 2}[:max(t.copies, 1)]
		if w.again[i] {
			copies = append(copies, again)
		}
		for _, c := range copies {
			reply := fmt.Sprintf("%c%d=", 'a'+i, c)
			var got []string
			for _, a := range w.seen {
				if text, ok := strings.CutPrefix(a, reply); ok {
					got = append(got, text)
				}
			}
			if len(got) == 0 {
				return fmt.Errorf("copy %d of request %c has no answer", c, 'a'+i)
			}
			for _, text := range got {
				if t.hasty && text == "DeadlineExceeded" && c != again {
					continue
				}
				text, at := split(text)
				if answers[i] != "" && answers[i] != text {
					return fmt.Errorf("request %c has two answers: %s and %s", 'a'+i, answers[i], text)
				}
				answers[i], times[i] = text, at
			}
		}
	}
	values := w.values(s.x)
	inTime, inOrder := false, false
	for _, o := range s.outcomes {
		if !slices.Equal(o.answers, answers) || o.values != values {
			continue
		}
		inTime = inTime || o.real
		last, forward := 0, true
		for _, i := range o.order {
			for _, at := range times[i] {
				forward, last = forward && at >= last, at
			}
		}
		inOrder = inOrder || forward
	}
	if inTime && inOrder {
		return nil
	}
	return fmt.Errorf("no serial order gives %q, times %v, and %q", answers, times, values)
}

func txns(list ...transaction) []transaction { return list }

func ask1(root int) transaction { return transaction{root: root} }

var scenarios = []scenario{
	{name: "transfer both ways", n: 2, methods: []method{m(0, read(), write(), call_(1)), m(1, read(), write()), m(1, read(), write(), call_(3)), m(0, read(), write())}, txns: txns(ask1(0), ask1(2))},
	{name: "three in a ring", n: 3, methods: []method{
		m(0, read(), write(), call_(1)), m(1, read(), write()), m(1, read(), write(), call_(3)), m(2, read(), write()), m(2, read(), write(), call_(5)), m(0, read(), write()),
	}, txns: txns(ask1(0), ask1(2), ask1(4))},
	{name: "two buyers, item last", n: 3, methods: []method{m(0, call_(1), call_(2), write()), m(2, read()), m(2, write()), m(1, call_(1), call_(2), write())}, txns: txns(ask1(0), ask1(3))},
	{name: "two buyers, item first", n: 3, methods: []method{m(1, call_(1), call_(2), write()), m(0, read()), m(0, write()), m(2, call_(1), call_(2), write())}, txns: txns(ask1(0), ask1(3))},
	{name: "re-entrance against a transfer", n: 2, methods: []method{m(0, write(), call_(1), read()), m(1, write(), call_(2)), m(0, read(), write()), m(1, read(), write(), call_(2))}, txns: txns(ask1(0), ask1(3))},
	{name: "method of one entity against a transfer", n: 2, methods: []method{m(0, read(), write(), call_(1)), m(1, read(), write()), m(1, read(), write()), m(0, read())}, txns: txns(ask1(0), ask1(2), ask1(3))},
	{name: "reader after the answer of a transfer", n: 2, methods: []method{m(0, write(), call_(1)), m(1, write()), m(1, read(), call_(3)), m(0, read())}, txns: txns(ask1(0), transaction{root: 2, after: 1})},
	{name: "self-call", n: 2, methods: []method{m(0, write(), call_(1), read()), m(0, read(), write()), m(0, read(), write())}, txns: txns(ask1(0), ask1(2))},
	{name: "failure, half the work done", n: 2, methods: []method{m(0, write(), call_(1)), m(1, write(), fail()), m(1, read(), call_(3)), m(0, read())}, txns: txns(ask1(0), ask1(2))},
	{name: "failure recovered", n: 2, methods: []method{m(0, write(), call_(1), heal()), m(1, write(), fail()), m(1, read(), call_(3)), m(0, read())}, txns: txns(ask1(0), ask1(2))},
	{name: "a missing entity created twice", n: 2, missing: []int{1}, methods: []method{m(none, create(1)), m(0, read(), call_(2), heal()), m(1, read(), write())}, txns: txns(ask1(0), ask1(0), ask1(1))},
	{name: "deleted while another calls", n: 2, methods: []method{m(0, remove(1)), m(0, call_(2), heal()), m(1, read(), write())}, txns: txns(ask1(0), ask1(1))},
	{name: "the path depends on data", n: 3, methods: []method{m(2, call_(1), call_(2), write()), m(0, read(), write()), m(1, read(), odd(3)), m(0, write()), m(1, write(), call_(1))}, txns: txns(ask1(0), ask1(4))},
	{name: "three read against two writers", n: 3, methods: []method{m(0, read(), call_(1)), m(1, read(), call_(2)), m(2, read()), m(2, write(), call_(4)), m(0, write()), m(1, write(), call_(6)), m(2, write())}, txns: txns(ask1(0), ask1(3), ask1(5))},
	{name: "two of one type", n: 3, types: []int{0, 0, 1}, methods: []method{m(2, call_(1), call_(2)), m(0, read()), m(1, read(), write()), m(1, read(), call_(4)), m(0, read(), write())}, txns: txns(ask1(0), ask1(3))},

	{name: "one id from three gateways", n: 1, methods: []method{m(0, read(), write())}, txns: txns(transaction{root: 0, copies: 3}, ask1(0))},
	{name: "ids that cross", n: 2, methods: []method{m(0, read(), write(), call_(1)), m(1, read(), write()), m(1, read(), write(), call_(3)), m(0, read(), write())}, txns: txns(transaction{root: 0, copies: 2}, transaction{root: 2, copies: 1})},
	{name: "free function with an id", n: 2, methods: []method{m(none, call_(1), call_(2)), m(0, read(), write()), m(1, read(), write()), m(1, read(), write(), call_(1))}, txns: txns(transaction{root: 0, copies: 2}, ask1(3))},
	{name: "constructor with an id, read and deleted", n: 2, missing: []int{0}, methods: []method{m(none, create(0)), m(1, call_(2), remove(0), heal()), m(0, read())}, txns: txns(transaction{root: 0, copies: 2}, ask1(1))},
	{name: "the next request after the answer", n: 2, methods: []method{m(0, write(), call_(1)), m(1, write()), m(1, read(), call_(3)), m(0, read())}, txns: txns(transaction{root: 0, copies: 2}, transaction{root: 2, after: 1, copies: 1})},

	{name: "clock read, then another address", n: 2, methods: []method{m(0, now(), write(), call_(1)), m(1, read(), write()), m(1, now(), read(), write())}, txns: txns(transaction{root: 0, time: 1}, transaction{root: 2, time: 5})},
	{name: "a request without a clock between", n: 2, methods: []method{m(0, now(), write()), m(0, read(), call_(2)), m(1, write()), m(1, now(), read())}, txns: txns(transaction{root: 0, time: 5}, transaction{root: 1, time: 1}, transaction{root: 3, time: 3})},
	{name: "two wait behind a transfer", n: 2, methods: []method{m(0, read(), write(), call_(1)), m(1, read(), write()), m(1, read(), write())}, txns: txns(ask1(0), ask1(2), ask1(2))},
	{name: "two wait at the root of a transfer", n: 2, methods: []method{m(0, read(), write(), call_(1)), m(1, read(), write()), m(0, read(), write())}, txns: txns(ask1(0), ask1(2), ask1(2))},
	{name: "a transfer with a deadline", n: 2, methods: []method{m(1, read(), write(), call_(1)), m(0, read(), write()), m(0, read(), write(), call_(3)), m(1, read(), write())}, txns: txns(transaction{root: 0, hasty: true}, ask1(2))},
	{name: "an id with a deadline from two gateways", n: 2, methods: []method{m(1, read(), write(), call_(1)), m(0, read(), write()), m(0, read(), write(), call_(3)), m(1, read(), write())}, txns: txns(transaction{root: 0, copies: 2, hasty: true}, ask1(2))},
	{name: "a free function with a deadline", n: 2, methods: []method{m(none, call_(1), call_(2)), m(1, read(), write()), m(0, read(), write())}, txns: txns(transaction{root: 0, copies: 2, hasty: true}, transaction{root: 0, copies: 1, hasty: true})},
	{name: "the later request fails", n: 2, methods: []method{m(0, now(), call_(1), read(), fail()), m(1, read()), m(0, now(), write())}, txns: txns(transaction{root: 0, time: 5}, transaction{root: 2, time: 3})},
}

// TestEveryOrder explores every order of messages.
func TestEveryOrder(t *testing.T) {
	for _, sc := range scenarios {
		t.Run(sc.name, func(t *testing.T) {
			s := newSearch(&sc)
			require.NoError(t, s.run(0, 0, 400_000))
			t.Logf("%d states, %d ends", len(s.states), s.finals)
		})
	}
}

// TestEveryCrash adds a checkpoint and a crash at every point of every order.
func TestEveryCrash(t *testing.T) {
	long := func(sc scenario) bool { return !sample.All() && (len(sc.txns) > 2 || sc.txns[1].hasty) }
	for _, sc := range sample.Of(t, slices.DeleteFunc(slices.Clone(scenarios), long), 4) {
		t.Run(sc.name, func(t *testing.T) {
			t.Parallel()
			s := newSearch(&sc)
			require.NoError(t, s.run(1, 1, 2_000_000))
			t.Logf("%d states, %d ends", len(s.states), s.finals)
		})
	}
}

// TestEarlyAnswersDiffer is the control experiment: if clients see answers at once, a crash can change an answer that
// they have seen.
func TestEarlyAnswersDiffer(t *testing.T) {
	s := newSearch(&scenarios[0])
	s.early = true
	require.ErrorContains(t, s.run(1, 1, 100_000), "has two answers")
}
