// This file tests indexes.

package storage

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/storage/internal/database"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// checkIndexes compares the indexes in the database with the states.
func checkIndexes(t *testing.T, e *Engine) {
	t.Helper()
	var want, got []string
	for _, ty := range e.program.Types {
		require.NoError(t, (&view{Snapshot: e.db.NewSnapshot(), e: e}).each(typePrefix(ty.Name), typeEnd(ty.Name), func(k, v []byte) {
			key, err := keyText(ty, k[len(typePrefix(ty.Name)):])
			require.NoError(t, err)
			state, err := e.program.DecodeState(ty, v)
			require.NoError(t, err)
			want = append(want, indexKeys(ty, key, state)...)
		}))
	}
	require.NoError(t, (&view{Snapshot: e.db.NewSnapshot(), e: e}).each([]byte{prefixIndex}, []byte{prefixIndex + 1}, func(k, _ []byte) { got = append(got, string(k)) }))
	require.ElementsMatch(t, want, got)
}

// each calls f for all keys in [from, end), and closes the snapshot.
func (s *view) each(from, end []byte, f func(key, value []byte)) error {
	defer s.Close()
	return s.scan(from, end, func(k, v []byte) (bool, error) { f(k, v); return true, nil })
}

// TestIndexedQueries compares queries that use an index with the same queries without.
func TestIndexedQueries(t *testing.T) {
	r := rand.New(rand.NewPCG(sample.Seed(t), 1))
	dir := t.TempDir()
	e := open(t, dir, Options{Cache: 2 << 10})
	for i := range 300 {
		call(t, e, "", "NewAccount", "", fmt.Sprintf(`["a%03d",%d]`, i, r.IntN(40)))
		call(t, e, "", "NewCounter", "", fmt.Sprintf(`[%d]`, i-150))
		call(t, e, "", "Account.Deposit", fmt.Sprintf("a%03d", r.IntN(i+1)), fmt.Sprintf(`[%d]`, r.IntN(300)))
		call(t, e, "", "Counter.Bump", fmt.Sprint(r.IntN(i+1)-150), ``)
	}
	ops := []string{"==", "<", "<=", ">", ">="}
	compare := func() {
		for range int(200 * sample.Effort()) {
			sel := execution.Selection{Type: "Account", Limit: 1 + r.IntN(60)}
			n := func() int { return r.IntN(400) - 10 } // with all values of the last byte
			switch r.IntN(4) {
			case 0:
				sel.Where = fmt.Sprintf("Balance %s %d", ops[r.IntN(5)], n())
			case 1:
				sel.Where = fmt.Sprintf("%d %s Balance && Balance %s %d && owner != \"a001\"", n(), ops[r.IntN(5)], ops[r.IntN(5)], n())
			case 2:
				sel.Where = fmt.Sprintf("owner %s \"a%03d\"", ops[r.IntN(5)], r.IntN(310))
			default:
				sel.Type, sel.Where = "Counter", fmt.Sprintf("n %s %d", ops[r.IntN(5)], r.IntN(5))
			}
			plain := sel
			plain.Where = "(" + sel.Where + ") || false"
			for pages := 0; ; pages++ {
				cut, err := e.Query(context.Background(), sel, plain)
				require.NoError(t, err, sel.Where)
				require.Equal(t, keysOf(cut.Select[1].Entities), keysOf(cut.Select[0].Entities), "%+v", sel)
				if len(cut.Select[0].Entities) < sel.Limit || cut.Select[0].Next == "" || pages == 3 {
					break
				}
				sel.After, plain.After = cut.Select[0].Next, cut.Select[0].Next
			}
		}
	}
	compare()
	checkIndexes(t, e)
	require.NoError(t, e.Close())

	// Indexes that are missing are built when the folder is opened.
	require.NoError(t, repair(dir, func(db *database.DB) error {
		require.NoError(t, raw(db).DeleteRange([]byte{prefixIndex}, []byte{prefixIndex + 1}, pebble.Sync))
		return raw(db).Delete(keyIndexes, pebble.Sync)
	}))
	e = open(t, dir, Options{})
	checkIndexes(t, e)
	compare()
	accounts := e.entityType("Account")
	require.NoError(t, e.Close())

	// Entities that are unreadable when an index is built appear in all results.
	require.NoError(t, repair(dir, func(db *database.DB) error {
		for _, key := range []string{"a000", "a001", "a150", "a151", "a299"} {
			require.NoError(t, raw(db).Set(append(typePrefix(accounts.Name), key...), []byte{0xff}, pebble.NoSync))
		}
		return raw(db).Delete(keyIndexes, pebble.Sync)
	}))
	e = open(t, dir, Options{})
	compare()
	require.NoError(t, e.Close())
}

// BenchmarkIndexedQuery measures a query that finds ten of a million entities by an index.
func BenchmarkIndexedQuery(b *testing.B) {
	const entities = 1_000_000
	dir, p := b.TempDir(), gatewaytest.Program()
	e, err := Open(dir, p, gatewaytest.Text(), Options{})
	require.NoError(b, err)
	require.NoError(b, e.Close())
	require.NoError(b, repair(dir, func(db *database.DB) error {
		for i := range entities {
			owner := fmt.Sprint("a", i)
			state, err := p.Encode(false, func(e *runner.Enc) {
				e.Map(2)
				e.String("owner")
				e.String(owner)
				e.String("Balance")
				e.Int(int64(i / 10))
			})
			key, _ := entityKey(p.Types[0], owner) // a key of the type string
			if err = errors.Join(err, raw(db).Set(key, state, pebble.NoSync)); err != nil {
				return err
			}
		}
		return raw(db).Delete(keyIndexes, pebble.Sync)
	}))
	e, err = Open(dir, p, gatewaytest.Text(), Options{}) // builds the indexes
	require.NoError(b, err)
	defer func() { require.NoError(b, e.Close()) }()
	for n := 0; b.Loop(); n++ {
		cut, err := e.Query(context.Background(), execution.Selection{Type: "Account", Where: fmt.Sprintf("Balance == %d", n*7919%(entities/10)), Limit: 100})
		require.NoError(b, err)
		require.Len(b, cut.Select[0].Entities, 10)
	}
}
