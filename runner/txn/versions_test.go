// This file tests requests that are under way when a newer version of the program takes over.

package txn

import (
	"errors"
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

// The newer program may lack the function of such a request. The request then ends and releases its locks.
func TestFunctionGone(t *testing.T) {
	older := newModel(2, nil, []method{m(1, read()), m(0, write()), m(0, write(), call_(0))})
	newer := newModel(2, nil, []method{m(0, read())})
	newer.prog.Version, newer.prog.Funcs[0].Name = 2, "look"
	for _, copies := range []int{0, 1} {
		for steps, left := 0, 1; left > 0; steps++ {
			w := newWorld(older, 2, nil)
			for i, root := range []int{2, 2, 1} {
				w.ask(&w.items, older.request(i, 0, transaction{root: root, copies: copies}))
			}
			for range steps {
				require.NoError(t, w.deliver(older.machine(), 0))
			}
			for left = len(w.items); len(w.items) > 0; {
				require.NoError(t, w.deliver(newer.machine(), 0))
			}
			require.Len(t, w.seen, 3, "after %d steps", steps)
			changes := 0
			for _, answer := range w.seen {
				if !strings.HasSuffix(answer, "=NotFound") {
					changes++
				}
			}
			r := older.request(5, 0, transaction{root: 1})
			r.Method = "look"
			at, _ := newer.machine().Home(r)
			c := w.cells[at]
			e, err := newer.machine().Request(at, &c, r, time.Unix(0, 0))
			require.NoError(t, err)
			require.Len(t, e.Answers, 1, "after %d steps: the entity is free", steps)
			require.Len(t, said(e.Answers[0]), len(`"(e0:0)"`)+changes, fmt.Sprint("after ", steps, " steps: ", w.seen))
		}
	}
}

// While function servers are being replaced, an older server can release the lock for which a token
// of a newer version waits.
func TestAnOlderVersionRunsNoQueuedTokenOfANewerOne(t *testing.T) {
	methods := []method{m(1, put('a'), call_(1)), m(2, put('b')), m(0, put('x'), call_(3)), m(1, put('y'))}
	older, newer := newModel(3, nil, methods), newModel(3, nil, methods)
	newer.prog.Version = 2
	a, b, w := older.machine(), newer.machine(), newWorld(older, 3, nil)
	w.ask(&w.items, older.request(0, 0, transaction{root: 0}))
	require.NoError(t, w.deliver(a, 0)) // locks e1
	w.ask(&w.items, older.request(1, 0, transaction{root: 2}))
	require.NoError(t, w.deliver(b, 1)) // locks e0
	require.NoError(t, w.deliver(b, 1)) // waits at e1
	require.NoError(t, w.deliver(a, 0)) // decides at e2

	release := w.items[0]
	require.ErrorIs(t, w.deliver(a, 0), ErrNewer)
	w.items = append(w.items, release) // The engine delivers it again.
	drain(t, w, b, nil)
	require.Equal(t, "e0=0x e1=0ay e2=0b", w.values(older))
	require.Empty(t, w.left())
}

// A build without the previous version has the version number 1 again, and numbers its functions
// anew. So it misreads or refuses the messages of transactions that are under way.
func TestABuildWithoutThePreviousVersion(t *testing.T) {
	transfer := []method{m(0, put('a'), call_(1)), m(1, put('b')), m(1, put('x'))}
	begin := func(version int) (*model, *world) {
		running := newModel(2, nil, transfer)
		running.prog.Version = version
		w := newWorld(running, 2, nil)
		w.ask(&w.items, running.request(0, 0, transaction{root: 0}))
		require.NoError(t, w.deliver(running.machine(), 0)) // locks e0, and calls function 1 at e1
		return running, w
	}
	// The new source declares the last two methods in the other order.
	rebuilt := newModel(2, nil, []method{m(0, put('a'), call_(2)), m(1, put('x')), m(1, put('b'))})
	rebuilt.prog.Hash = "other"

	_, w := begin(2)
	require.ErrorIs(t, w.deliver(rebuilt.machine(), 0), ErrNewer)

	running, w := begin(1)
	drain(t, w, rebuilt.machine(), nil)
	require.Equal(t, "e0=0a e1=0x", w.values(running), "both sources give e1=0b")
}

// The turn exceeds a limit at another address, and the newer program lacks the function of the
// process.
func TestAStoppedTurnReachesANewerVersion(t *testing.T) {
	methods := []method{m(0, begin(1)), m(0, put('t'), call_(2)), m(1, call_(3)), m(2, put('u'))}
	for steps, left := 1, 1; left > 0; steps++ {
		older, newer := newModel(3, nil, methods), newModel(3, nil, methods)
		newer.prog.Version, newer.prog.Hash, newer.prog.Funcs[1].Name = 2, "other", "renamed"
		a, w := older.machine(), newWorld(older, 3, nil)
		a.Limits = runner.Limits{Entities: 2}
		w.ask(&w.items, older.request(0, 0, transaction{}))
		drain(t, w, a, nil)
		for key, p := range w.processes(older) {
			w.ask(&w.items, turnOf(key, p))
		}
		for range steps {
			require.NoError(t, w.deliver(a, 0))
		}
		left = len(w.items)
		drain(t, w, newer.machine(), nil)
		require.Len(t, w.seen, 2, "after %d steps", steps)
		require.Equal(t, "e0=0 e1=0 e2=0", w.values(older))
	}
}

// A request is queued while its function touches only its own entity. In the newer version, which
// runs the request, the function also touches other entities.
func TestAQueuedRequestTouchesMoreInANewerVersion(t *testing.T) {
	for want, added := range map[string]op{
		"e0=0ax e1=0bb":     call_(1),
		"e0=0ax e1=0b e2=b": create(2),
		"e0=0ax":            remove(1),
	} {
		holder := []method{m(0, put('a'), call_(1)), m(1, put('b'))}
		older := newModel(3, nil, append(slices.Clone(holder), m(0, put('x'))))
		newer := newModel(3, nil, append(slices.Clone(holder), m(0, put('x'), added)))
		newer.prog.Version = 2
		a, w := older.machine(), newWorld(older, 3, []int{2})
		w.ask(&w.items, older.request(0, 0, transaction{root: 0}))
		require.NoError(t, w.deliver(a, 0)) // locks e0
		w.ask(&w.items, older.request(1, 0, transaction{root: 2}))
		require.NoError(t, w.deliver(a, 1)) // waits at e0
		require.NoError(t, w.deliver(a, 0)) // decides at e1
		drain(t, w, newer.machine(), nil)
		require.Equal(t, want, w.values(older))
		require.Empty(t, w.left())
	}
}

// Old and new servers take steps at random. The newer version has an additional entity type and
// different function ids, and a method that touched only one entity now also calls another entity.
func TestMixedVersions(t *testing.T) {
	older := newModel(2, nil, []method{
		m(0, write(), call_(3)), m(1, write(), call_(2)), m(0, write()), m(1, write()), m(0, write()),
	})
	newer := newModel(3, nil, []method{
		m(2, write(), call_(3)),
		m(0, write(), call_(4)), m(1, write(), call_(3)), m(0, write()), m(1, write()), m(0, write(), call_(4)),
	})
	newer.prog.Version, newer.prog.Funcs[0].Name = 2, "added"
	for i, fn := range older.prog.Funcs[:5] {
		newer.prog.Funcs[i+1].Name = fn.Name
	}
	// writes has the possible numbers of writes of each function. The added function is last.
	writes := [][]int{{2}, {2}, {1}, {1}, {1, 2}, {2}}

	r := rand.New(rand.NewPCG(sample.Seed(t), 0))
	for round := range 2000 {
		for _, fn := range slices.Concat(older.prog.Funcs, newer.prog.Funcs) {
			fn.Repeatable = round%2 == 0
		}
		a, b, w := older.machine(), newer.machine(), newWorld(newer, 3, nil)
		roots := make([]int, 6)
		for i := range roots {
			roots[i] = r.IntN(len(writes))
			request := older.request(i, 0, transaction{root: roots[i] % 5, copies: r.IntN(2)})
			if roots[i] == 5 {
				request = newer.request(i, 0, transaction{})
				request.Method = "added"
			}
			w.ask(&w.items, request)
		}
		for step := 0; len(w.items) > 0; step++ {
			require.Less(t, step, 5000, "round %d", round)
			i := r.IntN(len(w.items))
			next, server := w.items[i], b
			require.NotEqual(t, Unknown, next.To.Type, "round %d", round)
			if next.To.Type != 2 && r.IntN(40) > step/2 {
				server = a
			}
			if err := w.deliver(server, i); errors.Is(err, ErrNewer) {
				w.items = append(w.items, next)
			} else {
				require.NoError(t, err, "round %d", round)
			}
		}
		require.Empty(t, w.left(), "round %d", round)
		values := strings.NewReplacer("e0=", "", "e1=", "", "e2=", "").Replace(w.values(newer))
		for i, root := range roots {
			name := string(rune('a' + i))
			if root == 5 && slices.Contains(w.seen, name+"0=NotFound") { // An old server received it.
				require.NotContains(t, values, name, "round %d", round)
				continue
			}
			require.Contains(t, w.seen, name+`0=""`, "round %d", round)
			require.Contains(t, writes[root], strings.Count(values, name), "round %d: %s", round, values)
		}
	}
}
