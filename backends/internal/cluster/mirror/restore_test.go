// This file tests how backups are loaded into an engine.

package mirror_test

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

// native is a data folder of the target native.
type native struct {
	*storage.Engine
	t *testing.T
}

func openNative(t *testing.T, dir string, o storage.Options) native {
	db, err := storage.Open(dir, gatewaytest.Program(), gatewaytest.Text(), o)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, db.Close()) })
	return native{db, t}
}

func (n native) call(id, method, key, arguments string) string {
	r, err := n.NewRequest(id, method, key, []byte(arguments))
	require.NoError(n.t, err)
	response := n.Call(n.t.Context(), r)
	if response.Err != nil {
		return response.Err.Code
	}
	return string(response.Result)
}

// twoAccounts returns a backup with ann=15 and bob=2, after three requests.
func twoAccounts(t *testing.T) string {
	n := openNative(t, t.TempDir(), storage.Options{})
	n.call("open-ann", "NewAccount", "", `["ann",10]`)
	n.call("open-bob", "NewAccount", "", `["bob",2]`)
	n.call("deposit", "Account.Deposit", "ann", `[5]`)
	return backUp(t, n.Engine)
}

func TestRestoreIsInterruptedAndRepeated(t *testing.T) {
	t.Parallel()
	file, e, dir := twoAccounts(t), withFeed(t), t.TempDir()
	var late txn.Request
	e.refuse = func(r txn.Request) bool {
		if r.Kind == txn.Load && r.Key == "ann" {
			late = r
			return true
		}
		return false
	}
	m := e.start(dir)
	require.ErrorContains(t, m.restore(e, file), "the test interrupts it")
	require.Equal(t, "Unavailable", e.call("", "Account.Balance", "ann", "[]"))
	require.Contains(t, m.accounts(), "a backup is being restored")
	require.ErrorContains(t, m.restore(e, twoAccounts(t)), "it has data from another backup")
	m.stop()

	e.refuse = nil
	m = e.start(dir)
	require.NoError(t, m.restore(e, file))
	require.Equal(t, "3: ann=15 bob=2", m.accounts())
	require.Equal(t, "null", e.call("deposit", "Account.Deposit", "ann", `{"amount": 5}`))
	require.Equal(t, "InvalidArgument", e.call("deposit", "Account.Deposit", "ann", "[6]"))
	e.deposit("ann", 100)
	_, fail := e.ask(t.Context(), late)
	require.Equal(t, "this backup is not being restored", fail.Message)
	require.NoError(t, m.restore(e, file), "a restart with the same arguments")
	require.Equal(t, "4: ann=115 bob=2", m.accounts())
	require.Equal(t, "4: ann=115 bob=2", e.start(t.TempDir()).accounts())
}

func TestRestoreRefusesBeforeItWrites(t *testing.T) {
	t.Parallel()
	file := twoAccounts(t)
	for name, c := range map[string]struct {
		engine  func(testing.TB) *engine
		used    bool
		options func(*mirror.Options)
		says    string
	}{
		"a used deployment":                {withFeed, true, func(*mirror.Options) {}, "it has run requests"},
		"a used deployment without a feed": {newEngine, true, func(*mirror.Options) {}, "it has had the entity Account/cy"},
		"a state beyond the limit":         {withFeed, false, func(o *mirror.Options) { o.Limits.State = 8 }, "the state of Account/ann has 20 bytes, and this server allows 8"},
		"another program":                  {withFeed, false, func(o *mirror.Options) { o.Program.ID = "other" }, `the backup is of the program "example.com/bank", not of "other"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := c.engine(t)
			if c.used {
				e.open("cy", 1)
			}
			cells := len(e.cells)
			require.ErrorContains(t, e.start(t.TempDir(), c.options).restore(e, file), c.says)
			require.Len(t, e.cells, cells)
			e.open("dan", 1)
		})
	}
}

// Ids whose answers are gone must not run again: neither in the engine, nor on native after the next move.
func TestOldIDsStayUsed(t *testing.T) {
	t.Parallel()
	n := openNative(t, t.TempDir(), storage.Options{HistoryCount: 1})
	forgotten := "call-" + strings.TrimPrefix(api.NewID(time.Now()), "auto-")
	n.call("expired", "NewAccount", "", `["ann",0]`)
	n.call(forgotten, "Account.Deposit", "ann", "[1]")
	for range 3 {
		n.call("", "Account.Deposit", "ann", "[1]")
	}
	e := withFeed(t)
	m := e.start(t.TempDir())
	require.NoError(t, m.restore(e, backUp(t, n.Engine)))
	generated := api.NewID(time.Now().Add(2 * time.Second))
	_, fail := e.ask(t.Context(), txn.Request{ID: generated, Method: "Account.Deposit", Key: "ann", Arguments: []byte("[1]")})
	require.Nil(t, fail)

	dir := t.TempDir()
	require.NoError(t, m.Read(t.Context(), func(db *storage.Engine) error {
		return storage.Restore(backUp(t, db), dir, gatewaytest.Program(), gatewaytest.Text(), storage.Options{}, io.Discard)
	}))
	back := openNative(t, dir, storage.Options{})
	require.Equal(t, "Expired", back.call(generated, "Account.Deposit", "ann", "[1]"))
	for _, call := range []func(id, method, key, arguments string) string{e.call, back.call} {
		for _, id := range []string{"expired", forgotten} {
			require.Equal(t, "Expired", call(id, "Account.Deposit", "ann", "[1]"), id)
		}
		require.Equal(t, "5", call("", "Account.Balance", "ann", "[]"))
	}
}

func TestIDsThatExpireDuringTheMoveStayUsed(t *testing.T) {
	t.Parallel()
	past := time.Now().Add(-2 * time.Hour) // beyond the horizon of the mirror
	n := openNative(t, t.TempDir(), storage.Options{Clock: func() time.Time { return past }})
	id := "call-" + strings.TrimPrefix(api.NewID(past), "auto-")
	n.call("open", "NewAccount", "", `["ann",0]`)
	n.call(id, "Account.Deposit", "ann", "[1]")
	e := withFeed(t)
	require.NoError(t, e.start(t.TempDir()).restore(e, backUp(t, n.Engine)))
	require.Equal(t, "Expired", e.call(id, "Account.Deposit", "ann", "[1]"))
}

// A record of several MiB is split, both in the feed and in loads.
func TestLongValuesAndTheClock(t *testing.T) {
	t.Parallel()
	ahead := time.Now().Add(runner.MaxAhead / 2).UTC()
	limits := runner.Limits{Message: 4 << 20}
	n := openNative(t, t.TempDir(), storage.Options{Limits: limits, Clock: func() time.Time { return ahead }})
	n.call("open", "NewAccount", "", `["ann",0]`)
	long := n.call("long", "Account.Repeat", "ann", "[400000]")
	require.Greater(t, len(long), 2<<20)
	e := withFeed(t)
	m := e.start(t.TempDir())
	require.NoError(t, m.restore(e, backUp(t, n.Engine)))
	require.Equal(t, long, e.call("long", "Account.Repeat", "ann", "[400000]"))
	require.Equal(t, long, e.call("again", "Account.Repeat", "ann", "[400000]"))
	require.NoError(t, m.Read(t.Context(), func(db *storage.Engine) error {
		record, err := db.Recorded(t.Context(), "again")
		require.NoError(t, err)
		require.Equal(t, long, string(record.Result))
		require.False(t, record.Time.Before(ahead), fmt.Sprint(record.Time, " is before the backup's clock"))
		return nil
	}))
}
