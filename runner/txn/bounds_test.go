// This file tests that cells and effects are bounded, and that shedding a message aborts its request.

package txn

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
)

// drain delivers all items in the order in which they were sent. It calls check, unless that is nil, after each.
func drain(t *testing.T, w *world, mc *Machine, check func()) {
	for len(w.items) > 0 {
		require.NoError(t, w.deliver(mc, 0))
		if check != nil {
			check()
		}
	}
}

// fill sets the value of an entity to a string of the given length.
func fill(t *testing.T, x *model, w *world, e, size int) {
	ty, key := x.entity(e)
	value, err := x.prog.EncodeState(ty, &box{key: key, val: strings.Repeat("x", size)}, 4<<20)
	require.NoError(t, err)
	w.cells[runner.Address{Type: ty.ID, Key: key}] = Cell{Value: value}
}

// count returns the number of answers that clients have seen and that end with suffix.
func count(w *world, suffix string) (n int) {
	for _, text := range w.seen {
		if strings.HasSuffix(text, suffix) {
			n++
		}
	}
	return n
}

// Whichever message of a transaction is shed, the request has no effect, leaves no lock, and can be repeated.
func TestShed(t *testing.T) {
	x := newModel(3, nil, []method{m(0, write(), call_(1)), m(1, write(), call_(2)), m(2, write())})
	mc, shed := x.machine(), 0
	for n := 1; ; n++ {
		w := newWorld(x, 3, nil)
		r := x.request(0, 0, transaction{copies: 1})
		r.Caller = strings.Repeat("c", minShed)
		w.ask(&w.items, r)
		for i := 0; i < n && len(w.items) > 0; i++ {
			require.NoError(t, w.deliver(mc, 0))
		}
		if len(w.items) == 0 {
			break
		}
		effects, ok := mc.Shed(w.items[0].Body)
		if !ok {
			continue
		}
		shed++
		require.Len(t, effects.Messages, 1)
		require.Less(t, len(effects.Messages[0].Body), 200)
		w.items[0] = sent(effects.Messages[0])
		drain(t, w, mc, nil)
		require.Equal(t, []string{"a0=Overloaded"}, w.seen)
		require.Equal(t, "e0=0 e1=0 e2=0", w.values(x))
		require.Empty(t, w.left())
		w.ask(&w.items, r)
		drain(t, w, mc, nil)
		require.Equal(t, "e0=0a e1=0a e2=0a", w.values(x))
	}
	require.Equal(t, 5, shed, "the request, two calls and two replies")
}

// Many readers wait for one entity, and each gets a long result. Neither the queue nor a step grows with their number.
func TestManyReadersWait(t *testing.T) {
	sample.Slow(t, "it simulates many schedules")
	const readers, result = 100, 900 << 10
	x := newModel(3, nil, []method{m(0, call_(1)), m(1, read()), m(1, write(), call_(3)), m(2, read())})
	mc, w := x.machine(), newWorld(x, 3, nil)
	fill(t, x, w, 1, result)
	w.ask(&w.items, x.request(0, 0, transaction{root: 2}))
	require.NoError(t, w.deliver(mc, 0)) // holds entity 1, and calls entity 2
	writer := w.items
	w.items = nil
	for i := range readers {
		r := x.request(1, i, transaction{})
		r.ID, r.Caller = fmt.Sprint("r", i), strings.Repeat("c", maxName)
		w.ask(&w.items, r)
		drain(t, w, mc, nil)
		// Let the root forget the long caller, as if each reader had a root of its own.
		root := runner.Address{Type: 0, Key: "e0"}
		var c cell
		require.NoError(t, decodeVersioned(x.prog, w.cells[root].Log, func(d coder) { d.cell(&c) }))
		for i := range c.running {
			c.running[i].Caller = ""
		}
		log, err := encodeVersioned(x.prog, func(e coder) { e.cell(&c) })
		require.NoError(t, err)
		w.cells[root] = Cell{Value: w.cells[root].Value, Log: log}
	}
	refused := count(w, "=Overloaded")
	require.Equal(t, readers-maxWaitingBytes/maxName+1, refused)
	w.items = writer
	for len(w.items) > 0 {
		before := len(w.items) - 1
		require.NoError(t, w.deliver(mc, 0))
		size := 0
		for _, it := range w.items[before:] {
			size += len(it.Body)
		}
		require.Less(t, size, maxOutput+maxWaitingBytes+1<<20)
	}
	require.Equal(t, readers-refused, count(w, `xa)"`))
	require.Empty(t, w.left())
}

// Each client that repeats an id gets the answer, or is told to ask again. The request runs once.
func TestManyClientsWaitForOneID(t *testing.T) {
	for _, c := range []struct{ result, reply, answered int }{{1<<20 - 100, 0, maxCopies >> 20}, {1, maxName, maxWaitingBytes / maxName}} {
		const clients = 100
		x := newModel(1, nil, []method{m(0, write(), read())})
		mc, w := x.machine(), newWorld(x, 1, nil)
		fill(t, x, w, 0, c.result)
		for i := range clients {
			r := x.request(0, i, transaction{copies: clients})
			r.Reply += strings.Repeat("r", c.reply)
			w.ask(&w.items, r)
		}
		drain(t, w, mc, nil)
		require.Equal(t, c.answered, count(w, `xa)"`))
		require.Equal(t, clients-c.answered, count(w, "=Unavailable"))
	}
}

// An id stays used while its answer is recorded, even if the engine has deleted the idle log.
func TestRecordedAnswerOutlivesTheLog(t *testing.T) {
	x := newModel(1, nil, []method{m(0, write(), read())})
	mc, w := x.machine(), newWorld(x, 1, nil)
	for i, caller := range []string{"ann", "ann", "bob"} {
		r := x.request(0, i, transaction{copies: 3})
		r.Caller = caller
		w.ask(&w.items, r)
		drain(t, w, mc, nil)
		at, _ := mc.Home(r)
		w.cells[at] = Cell{Value: w.cells[at].Value}
	}
	require.Equal(t, []string{`a0="(e0:0a)"`, `a1="(e0:0a)"`, "a2=InvalidArgument"}, w.seen)
}

func TestLongKeyIsRefusedBeforeItIsAnAddress(t *testing.T) {
	x := newModel(1, nil, []method{m(0, write())})
	r := x.request(0, 0, transaction{copies: 1})
	r.Key = strings.Repeat("k", maxName+1)
	at, _ := x.machine().Home(r)
	effects, err := x.machine().Request(at, &Cell{}, r, time.Unix(0, 0))
	require.NoError(t, err)
	require.Empty(t, effects.Messages)
	require.Equal(t, "InvalidArgument", effects.Answers[0].Error.Code)
}

func TestWaitsAndRestartsAreCounted(t *testing.T) {
	x := newModel(2, nil, []method{m(0, write(), call_(2)), m(1, write(), call_(3)), m(1, write()), m(0, write())})
	mc, w := x.machine(), newWorld(x, 2, nil)
	for i := range 2 {
		w.ask(&w.items, x.request(i, 0, transaction{root: i}))
	}
	for range 2 { // each holds its root, and calls the other's
		require.NoError(t, w.deliver(mc, 0))
	}
	var counts [][2]int
	for _, it := range w.items {
		c := w.cells[it.To]
		effects, err := mc.Step(it.To, &c, it.Body, time.Unix(0, 0))
		require.NoError(t, err)
		counts = append(counts, [2]int{effects.Waits, effects.Restarts})
	}
	require.Equal(t, [][2]int{{1, 0}, {1, 1}}, counts, "the second one restarts, and then waits for the first lock")
}
