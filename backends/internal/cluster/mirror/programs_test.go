// This file tests that mirrors know the versions that have written their processes.

package mirror_test

import (
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/storage"
)

// engineHash is the hash of the engine's program. It is not that of its IR.
const engineHash = "by hand"

func (d *deployment) record(hash string, version int) {
	p := feed.Program{Number: d.control.Last().Newest().Number + 1, Hash: hash, Version: version}
	require.NoError(d.t, d.control.SetProgram(d.t.Context(), p, gatewaytest.Text()))
}

// knows returns the hashes of the programs in the data folder.
func (m *member) knows() (hashes []string) {
	require.NoError(m.t, m.Read(m.t.Context(), func(db *storage.Engine) error {
		known, _, err := db.Writers(m.t.Context())
		for _, w := range known {
			hashes = append(hashes, w.Hash)
		}
		return err
	}))
	return hashes
}

func version(n int) func(*mirror.Options) {
	return func(o *mirror.Options) { o.Program.Hash, o.Program.Version = "own", n }
}

func TestMirrorsLearnPrograms(t *testing.T) {
	deploy(t, func(t *testing.T, d *deployment) {
		outdated, early := d.join(version(0)), d.join(version(2))
		settle()
		pass(time.Millisecond) // so that the last read of the control log is in the past
		d.record(engineHash, 1)
		d.remind("ann", 3600)
		require.Equal(t, []string{engineHash, "own"}, early.knows(), "it does not wait for the end of its lease")
		require.Equal(t, []string{"own"}, outdated.knows())

		for i := range 10 {
			d.record(fmt.Sprint(i), 1)
		}
		for range 2 { // while the clock stands still, the mirror does not read its own withdrawals
			settle()
			require.NoError(t, early.TidyPrograms(t.Context()))
		}
		want := []string{engineHash, "2", "3", "4", "5", "6", "7", "8", "9", "own"}
		require.Equal(t, want, early.knows())
		require.Equal(t, want, d.join(version(2)).knows())
	})
}

func TestMirrorSharesAnUnrecordedProgram(t *testing.T) {
	deploy(t, func(t *testing.T, d *deployment) {
		d.remind("ann", 3600)
		d.record("next", 2)
		require.NoError(t, d.join().TidyPrograms(t.Context()))
		require.Equal(t, []string{engineHash, "next", "own"}, d.join(version(3)).knows())
	})
}

func TestCheckUpgradeWithoutAFolder(t *testing.T) {
	deploy(t, func(t *testing.T, d *deployment) {
		check := func() error {
			o := mirror.Options{
				Dir: t.TempDir(), Program: gatewaytest.Program(), IR: gatewaytest.Text(), Horizon: time.Hour, Log: slog.New(slog.DiscardHandler),
				Control: feed.NewControl(d.controlLog), Feed: d.feedLog, Snapshots: d.snapshots,
			}
			version(2)(&o)
			return mirror.New(o).CheckUpgrade(t.Context(), time.Second)
		}
		require.NoError(t, check())
		d.collect("ann")
		require.ErrorAs(t, check(), new(storage.UnfitError))
	})
}
