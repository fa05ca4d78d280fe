// This file tests how a leader counts deaths during outside calls.

package storage

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/standby"
)

// A localLog accepts every record.
type localLog struct{ standby.Folder }

func (l localLog) Commit(batch []byte) error   { return l.Apply(nil, nil, batch) }
func (localLog) Confirm(context.Context) error { return nil }
func (localLog) Lease(context.Context) error   { return nil }

func TestCleanStopIsNoDeath(t *testing.T) {
	f, err := OpenStandby(t.TempDir(), gatewaytest.Program(), gatewaytest.Text(), Options{})
	require.NoError(t, err)
	defer func() { require.NoError(t, f.Close()) }()
	e, err := f.Lead(standby.Term{Log: localLog{f}, Context: t.Context()})
	require.NoError(t, err)
	l, call := e.(*leading), [3]uint64{1, 1, 0}
	deaths := func() uint64 {
		n, err := getNumber(l.db, attemptKey(call))
		require.NoError(t, err)
		return n
	}
	l.inherited[1] = 1
	l.deaths[string(attemptKey(call))] = 4
	l.MaxDeaths = func() uint64 { return 2 }
	require.EqualValues(t, 2, l.Deaths(call), "the third leader before this one is alive")
	l.NoteDeaths(call, 3)
	require.Zero(t, l.Deaths(call))
	require.NotNil(t, l.BeginAttempt())
	require.EqualValues(t, 3, deaths())
	require.True(t, l.Stop())
	require.NoError(t, l.Close())
	require.Zero(t, deaths())
}
