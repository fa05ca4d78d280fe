// This file tests requests that are under way when a newer version of the program takes over.

package txn

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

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

// While function servers are replaced, an older one can release the lock for which a newer token waits.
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

// The turn exceeds a limit at another address, and the newer program lacks the function of the process.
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
