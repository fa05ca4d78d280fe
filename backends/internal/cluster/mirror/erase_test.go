// This file tests that an erasure reaches the engine and all mirrors.

package mirror_test

import (
	"encoding/hex"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

func TestErasureIsInterruptedAndRepeated(t *testing.T) {
	t.Parallel()
	e, told := withFeed(t), make(chan bool, 10)
	first, second := e.start(t.TempDir()), e.start(t.TempDir(), func(o *mirror.Options) { o.Erased = func() { told <- true } })
	e.open("bob", 1)
	for _, id := range []string{"a", "b"} {
		require.Equal(t, "NotFound", e.call(id, "Account.Deposit", "ann", "[7]"))
	}
	account := gatewaytest.Program().Types[0]
	e.refuse = func(r txn.Request) bool { return r.Key == "b" }
	_, err := first.Erase(t.Context(), account, "ann")
	require.ErrorContains(t, err, "the test interrupts it")
	e.refuse = nil
	_, err = first.Erase(t.Context(), account, "ann")
	require.NoError(t, err)
	<-told

	first.rebuild(e.keys)
	for _, id := range []string{"a", "b"} {
		require.Equal(t, "Expired", e.call(id, "Account.Deposit", "ann", "[7]"))
		require.Equal(t, "erased", string(e.cells[runner.Address{Type: runner.RequestCell, Key: id}].Value), "the stored form must not change")
		for _, m := range []running{first, second, e.start(t.TempDir())} {
			require.Eventually(t, func() bool { return m.accounts() == "3: bob=1" }, time.Minute, 10*time.Millisecond)
			require.ErrorContains(t, m.Read(t.Context(), func(db *storage.Engine) error {
				_, err := db.Recorded(t.Context(), id)
				return err
			}), "was erased")
		}
	}
}

// Feeds have parts in this form.
func TestErasedPartSample(t *testing.T) {
	t.Parallel()
	sample, err := hex.DecodeString("8c07090160f4626a310300f660d903e9a2013b0000000e7791f6ff280080")
	require.NoError(t, err)
	p, err := txn.DecodePart(sample)
	require.NoError(t, err)
	require.Equal(t, txn.Erased, p.Access)
	require.Equal(t, "/j1", p.Name())
}
