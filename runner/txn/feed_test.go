// This file tests the rules for a consistent snapshot on random histories, and shows that each simpler rule fails.

package txn

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/conformance/history"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// withFeed is a deployment with a feed.
type withFeed struct{}

func (withFeed) Epoch() int64       { return 7 }
func (withFeed) Forgot(string) bool { return false }

// rules describe an engine and a reader of its feed. The zero value is a Flink-like engine with the right rules.
type rules struct {
	beam bool // each sink commits alone, and messages leave with its commit; otherwise there are common checkpoints, and rollbacks
	life bool // entities are created and deleted, and requests fail; a replay of the reader's order is the judge

	unordered     bool // parts are applied as they arrive
	atCheckpoints bool // queries read the latest checkpoint
	onlyWritten   bool // only addresses that were written emit parts
	partitioned   bool // the feed has three partitions
	eager         bool // whatever is complete goes first
	noBarrier     bool // queries do not wait
	readsConflict bool
}

func TestFeedGivesConsistentSnapshots(t *testing.T) {
	sample.Slow(t, "it simulates many schedules")
	histories := uint64(60)
	if sample.All() {
		histories = 1000
	}
	seed := sample.Seed(t) << 20
	for _, r := range []rules{{}, {beam: true}, {life: true}, {beam: true, life: true}} {
		for i := range histories {
			require.Empty(t, newFeedWorld(r, seed+i).play(), "%+v, history %d", r, i)
		}
	}
}

func TestSimplerRulesFail(t *testing.T) {
	sample.Slow(t, "it simulates many schedules")
	for name, r := range map[string]rules{
		"records applied as they arrive": {unordered: true}, "snapshots at checkpoints": {atCheckpoints: true},
		"parts only where written": {onlyWritten: true}, "parts only where written, on Beam": {onlyWritten: true, beam: true},
		"three partitions": {partitioned: true}, "whatever is complete goes first": {eager: true}, "no barrier": {noBarrier: true},
		"reads conflict with reads": {readsConflict: true},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(3000) {
				if why := newFeedWorld(r, seed).play(); why != "" {
					t.Logf("history %d: %s", seed, why)
					return
				}
			}
			t.Error("no history shows the fault")
		})
	}
}

// Random histories rarely have this schedule: A writes x, R reads x and y, B writes y, and the parts of y reach the feed first.
func TestReadOnlyTransactionsNeedParts(t *testing.T) {
	for _, onlyWriters := range []bool{false, true} {
		x := newModel(2, nil, []method{m(0, write()), m(0, read(), call_(2)), m(1, read()), m(1, write())})
		mc, cells := x.machine(), newWorld(x, 2, nil).cells
		mc.Deployment = withFeed{}
		sinks := make([][]Part, 2)
		for i, root := range []int{0, 1, 3} {
			for items := []item{{request: x.request(i, 0, transaction{root: root})}}; len(items) > 0; items = items[1:] {
				at, out, err := placement(nil).deliver(mc, cells, items[0], time.Unix(0, 0))
				require.NoError(t, err)
				if !onlyWriters || root != 1 {
					sinks[at.Type] = append(sinks[at.Type], out.Parts...)
				}
				for _, message := range out.Messages {
					items = append(items, item{Message: message})
				}
			}
		}
		var o Order
		for _, p := range slices.Concat(sinks[1], sinks[0]) {
			o.Add(&p)
		}
		order := ""
		o.Drain(func(t *Transaction) {
			for _, p := range t.Parts {
				order += strings.TrimSuffix(p.ID, "-id")
			}
		})
		require.Equal(t, map[bool]string{false: "abc", true: "ca"}[onlyWriters], order)
	}
}

// A feedRecord is a part or a barrier. A part belongs to a Kafka transaction of a sink.
type feedRecord struct {
	part    Part
	barrier int // number of a query, from 1
	fate    *fate
}

type fate int

const (
	undecided fate = iota
	committed
	aborted
)

// A sink is a producer of the engine, with its open Kafka transaction.
type sink struct {
	buffer   []Part // not yet in the feed
	fate     *fate
	answers  []Answer
	messages []item // to other sinks, on Beam
}

// A feedWorld is an engine with three sinks, a feed, a reader and eight clients, of which three send queries.
type feedWorld struct {
	rules
	rng     *rand.Rand
	model   *model
	roots   []int
	machine *Machine
	place   placement

	cells, savedCells        map[runner.Address]Cell
	items, savedItems, since []item
	sinks, sealed            []sink // sealed ones are certain to commit, but not visible yet
	feed                     [][]feedRecord

	writes map[int64]int // by transaction; see countWrites

	order    Order
	next     []int // offset of the reader, by partition
	taken    int64 // number of records that it has read
	barriers map[int][]int64
	states   map[string][]byte // by key
	serial   *runner.Memory
	replayed []history.Op // in the order of the reader

	tick     time.Duration
	ops      []history.AppendOp
	requests map[string]*Request
	clients  [8]int // number of the operation, from 1, that each waits for
	queries  []int
	wrong    string
}

const feedEntities, feedOps = 5, 60

func newFeedWorld(r rules, seed uint64) *feedWorld {
	w := &feedWorld{rules: r, rng: rand.New(rand.NewPCG(seed, 1)), cells: map[runner.Address]Cell{}, states: map[string][]byte{}, barriers: map[int][]int64{}, requests: map[string]*Request{}, writes: map[int64]int{}}
	var methods []method
	for range 20 {
		w.roots = append(w.roots, len(methods))
		methods = w.addChain(methods)
	}
	w.model = newModel(feedEntities, nil, methods)
	w.machine, w.serial = w.model.machine(), runner.NewMemory(w.model.prog)
	w.machine.Deployment = withFeed{}
	for e := range feedEntities {
		ty, key := w.model.entity(e)
		w.states[key], _ = w.model.prog.EncodeState(ty, &box{key: key}, 1<<20)
		w.cells[runner.Address{Type: ty.ID, Key: key}] = Cell{Value: w.states[key]}
		_ = w.serial.Commit([]runner.Change{{Type: ty, Key: key, State: &box{key: key}}}, 1<<20)
	}
	w.savedCells, w.sinks = maps.Clone(w.cells), []sink{{fate: new(fate)}, {fate: new(fate)}, {fate: new(fate)}}
	partitions := map[bool]int{false: 1, true: 3}[r.partitioned]
	w.feed, w.next = make([][]feedRecord, partitions), make([]int, partitions)
	return w
}

// addChain adds methods of up to three entities, of which each calls the next.
func (w *feedWorld) addChain(methods []method) []method {
	rng, first := w.rng, len(methods)
	if rng.IntN(5) == 0 {
		methods = append(methods, method{e: none})
	}
	for _, e := range rng.Perm(feedEntities)[:1+rng.IntN(3)] {
		methods = append(methods, method{e: e})
	}
	readOnly := rng.IntN(3) == 0
	for i := first; i < len(methods); i++ {
		md := &methods[i]
		if md.e != none && !readOnly && rng.IntN(2) == 0 {
			md.ops = append(md.ops, write())
		}
		if md.e != none {
			md.ops = append(md.ops, read())
		}
		if e := rng.IntN(feedEntities); w.life && rng.IntN(5) == 0 {
			md.ops = append(md.ops, []op{create(e), create(e), remove(e)}[rng.IntN(3)], heal())
		}
		if i+1 < len(methods) {
			if md.ops = append(md.ops, call_(i+1)); w.life && rng.IntN(2) == 0 {
				md.ops = append(md.ops, heal())
			}
		} else if w.life && rng.IntN(6) == 0 {
			md.ops = append(md.ops, fail())
		}
	}
	return methods
}

// play runs a history, and returns what is wrong with it.
func (w *feedWorld) play() string {
	for ; len(w.ops) < feedOps || w.clients != [8]int{} || len(w.items) > 0; w.tick++ {
		switch k := w.rng.IntN(100); {
		case w.tick > 400_000:
			return "a client waits forever"
		case w.wrong != "":
			return w.wrong
		case k < 10:
			w.send()
		case k < 60:
			w.step()
		case k < 64:
			s := &w.sinks[w.rng.IntN(3)]
			w.flush(s, w.rng.IntN(len(s.buffer)+1))
		case k < 70 && w.beam:
			w.seal(&w.sinks[w.rng.IntN(3)])
		case k < 66:
			for _, i := range w.rng.Perm(3) {
				w.seal(&w.sinks[i])
			}
			w.savedCells, w.savedItems, w.since = maps.Clone(w.cells), slices.Clone(w.items), nil
		case k == 66 && w.rng.IntN(3) == 0:
			for i, s := range w.sinks {
				*s.fate, w.sinks[i] = aborted, sink{fate: new(fate)}
			}
			w.cells, w.items = maps.Clone(w.savedCells), slices.Concat(w.savedItems, w.since)
		case k < 85:
			w.commit()
		default:
			w.read()
		}
	}
	return w.judge()
}

func (w *feedWorld) send() {
	c, i := w.rng.IntN(len(w.clients)), len(w.ops)
	if w.clients[c] != 0 || i >= feedOps {
		return
	}
	w.clients[c] = i + 1
	w.ops = append(w.ops, history.AppendOp{Op: history.Op{ID: fmt.Sprintf("%d;-id", i+1), Call: w.tick, Outcome: history.Unknown}})
	if c < 3 {
		w.queries = append(w.queries, i)
		for p := range w.feed {
			w.feed[p] = append(w.feed[p], feedRecord{barrier: i + 1, fate: new(committed)})
		}
		return
	}
	root := w.roots[i%len(w.roots)]
	r := &Request{ID: w.ops[i].ID, Client: w.rng.IntN(3) == 0, Method: fmt.Sprint("m", root), Reply: strconv.Itoa(i)}
	if e := w.model.methods[root].e; e != none {
		_, r.Key = w.model.entity(e)
	}
	w.requests[r.ID], w.items, w.since = r, append(w.items, item{request: r}), append(w.since, item{request: r})
}

// step delivers a message or a request. Some commits are very slow.
func (w *feedWorld) step() {
	if len(w.items) == 0 {
		return
	}
	i := w.rng.IntN(len(w.items))
	it := w.items[i]
	var x message
	if it.request == nil && decodeVersioned(w.model.prog, it.Body, func(c coder) { c.message(&x) }) == nil && x.kind == commit && scatter(x.tx.id, 3) == 0 && w.rng.IntN(60) != 0 {
		return
	}
	w.items = slices.Delete(w.items, i, i+1)
	at, out, err := w.place.deliver(w.machine, w.cells, it, time.Unix(0, 0))
	if err != nil {
		w.wrong = err.Error()
	}
	if w.onlyWritten {
		w.countWrites(out)
	}
	s := &w.sinks[scatter(at.Key, 3)]
	s.buffer, s.answers = append(s.buffer, out.Parts...), append(s.answers, out.Answers...)
	for _, next := range out.Messages {
		if w.beam && scatter(next.To.Key, 3) != scatter(at.Key, 3) {
			s.messages = append(s.messages, item{Message: next})
		} else {
			w.items = append(w.items, item{Message: next})
		}
	}
}

// countWrites makes the parts of a step count only the addresses that their transactions write.
func (w *feedWorld) countWrites(out Effects) {
	for i := range out.Parts {
		p := &out.Parts[i]
		if p.ID != "" { // the root has decided
			w.writes[p.Tx] = map[Access]int{Written: 1}[p.Access]
			for _, next := range out.Messages {
				var x message
				var to cell
				_ = decodeVersioned(w.model.prog, next.Body, func(c coder) { c.message(&x) })
				_ = decodeVersioned(w.model.prog, w.cells[next.To].Log, func(c coder) { c.cell(&to) })
				if x.kind == commit && x.tag.tx == p.Tx && slices.ContainsFunc(to.holders, func(h holder) bool { return h.tx == x.tx && h.changed }) {
					w.writes[p.Tx]++
				}
			}
		}
		p.Of = w.writes[p.Tx]
	}
}

// flush appends the first n parts of a sink to the feed, through their encoding.
func (w *feedWorld) flush(s *sink, n int) {
	for _, p := range s.buffer[:n] {
		text, _ := p.Encode()
		decoded, err := DecodePart(text)
		if err != nil {
			w.wrong = err.Error()
		}
		i := scatter(p.Key, len(w.feed))
		w.feed[i] = append(w.feed[i], feedRecord{part: *decoded, fate: s.fate})
	}
	s.buffer = s.buffer[n:]
}

func (w *feedWorld) seal(s *sink) {
	w.flush(s, len(s.buffer))
	w.sealed, w.items, *s = append(w.sealed, *s), append(w.items, s.messages...), sink{fate: new(fate)}
}

// commit makes the answers of a sealed sink visible, or else its parts. The sinks commit in any order.
func (w *feedWorld) commit() {
	if len(w.sealed) == 0 {
		return
	}
	i := w.rng.IntN(len(w.sealed))
	answers := w.sealed[i].answers
	if w.sealed[i].answers = nil; answers == nil {
		*w.sealed[i].fate = committed
		w.sealed = slices.Delete(w.sealed, i, i+1)
	}
	for _, a := range answers {
		n, _ := strconv.Atoi(a.Reply)
		w.finish(n)
		w.ops[n].Answer = said(a)
		if trace, err := strconv.Unquote(w.ops[n].Answer); err != nil {
			w.ops[n].Outcome = history.Failed
		} else if root := w.roots[n%len(w.roots)]; !w.life {
			if w.model.methods[root].e == none {
				root++
			}
			w.ops[n].Steps = steps(w.model, root, n+1, trace)
		}
	}
}

func (w *feedWorld) finish(i int) {
	w.ops[i].Outcome, w.ops[i].Return = history.Done, w.tick
	w.clients[slices.Index(w.clients[:], i+1)] = 0
}

// read lets the reader take a few records, and answer queries.
func (w *feedWorld) read() {
	p := w.rng.IntN(len(w.feed))
	for n := 1 + w.rng.IntN(3); n > 0 && w.next[p] < len(w.feed[p]) && *w.feed[p][w.next[p]].fate != undecided; n-- {
		if r := w.feed[p][w.next[p]]; *r.fate == committed {
			w.take(r)
		}
		w.next[p]++
	}
	w.queries = slices.DeleteFunc(w.queries, func(i int) bool {
		at, oldest := w.barriers[i+1], w.order.Oldest()
		passed := len(at) == len(w.feed) && (oldest == nil || oldest.Offsets[0][0] > slices.Max(at))
		if !passed && !w.noBarrier || w.rng.IntN(25) != 0 {
			return false
		}
		for e := range feedEntities {
			ty, key := w.model.entity(e)
			state, step := w.states[key], history.Step{List: key}
			if w.atCheckpoints {
				state = w.savedCells[runner.Address{Type: ty.ID, Key: key}].Value
			}
			for text := range strings.SplitSeq(w.value(ty, state), ";") {
				if n, err := strconv.Atoi(text); err == nil {
					step.Seen = append(step.Seen, n*1000+e)
				}
			}
			w.ops[i].Steps = append(w.ops[i].Steps, step)
		}
		w.finish(i)
		return true
	})
}

func (w *feedWorld) value(ty *runner.EntityType, state []byte) string {
	if state == nil {
		return "none"
	}
	decoded, _ := w.model.prog.DecodeState(ty, state)
	return decoded.(*box).val
}

func (w *feedWorld) take(r feedRecord) {
	p := r.part
	switch w.taken++; {
	case r.barrier > 0:
		w.barriers[r.barrier] = append(w.barriers[r.barrier], w.taken)
		return
	case w.unordered:
		p.Of = 1
	case w.onlyWritten && p.Access == Read:
		return
	case w.readsConflict && p.Access == Read:
		p.Access = Reported
	}
	w.order.Add(&p, w.taken)
	if w.eager {
		for _, t := range w.order.Pending() {
			w.order.apply(t, w.apply)
		}
	}
	w.order.Drain(w.apply)
}

// apply applies a transaction to the reader's states, and replays it on one thread.
func (w *feedWorld) apply(t *Transaction) {
	var r *Request
	for _, p := range t.Parts {
		if p.Access == Written {
			if p.Before != Checksum(w.states[p.Key]) {
				w.wrong = "a part replaces another state than the reader has"
			}
			w.states[p.Key] = p.Value
		}
		if p.ID != "" {
			if r = w.requests[p.ID]; r.Client != (p.Record != nil) {
				w.wrong = "exactly the requests with a client's id must have a record"
			}
		}
	}
	if !w.life {
		return
	}
	fn := w.machine.function(r)
	out := runner.Direct(w.model.prog, w.serial, runner.Limits{}, runner.Call{Func: fn, Key: r.Key, Frame: fn.New(), Request: runner.Request{ID: r.ID}})
	replayed := history.Op{ID: r.ID}
	if out.Err != nil {
		replayed.Answer = failed(&out.Err.Error)
	} else {
		replayed.Answer = strconv.Quote(out.Frame.(*frame).trace)
	}
	w.replayed = append(w.replayed, replayed)
	for e := range feedEntities {
		ty, key := w.model.entity(e)
		want := "none"
		if s, ok := w.serial.State(ty, key); ok {
			want = s.(*box).val
		}
		if want != w.value(ty, w.states[key]) {
			w.wrong = "a replay gives other states"
		}
	}
}

func (w *feedWorld) judge() string {
	if !w.life {
		if found := history.CheckAppends(w.ops); len(found) > 0 {
			return found[0].Name
		}
		return w.wrong
	}
	var latestCall time.Duration
	for _, replayed := range w.replayed {
		op := w.ops[slices.IndexFunc(w.ops, func(op history.AppendOp) bool { return op.ID == replayed.ID })]
		if latestCall = max(latestCall, op.Call); op.Answer != replayed.Answer || op.Return < latestCall {
			return "a replay gives another answer to " + op.ID + ", or contradicts real time"
		}
	}
	return w.wrong
}
