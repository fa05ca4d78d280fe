// This file tests how a mirror's folder finds the programs that have written its processes.

package storage

import (
	"bytes"
	"runtime"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/process"
)

func TestWritersOfAnEarlierRelease(t *testing.T) {
	dir, o := t.TempDir(), Options{Passive: true, Hold: true}
	e := open(t, dir, o)
	written := &process.Process{Hash: e.program.Hash, Version: 1} // it is not the hash of the IR
	require.NoError(t, e.Apply(Update{Cursor: []byte("{}"), Processes: []ProcessWrite{{Address: "a", Process: written}}}))
	record, b := *e.stored, e.db.NewBatch()
	record.Hash = ""
	require.NoError(t, put(b, keyProgram, &record))
	require.NoError(t, b.Set(processKey(2), []byte(`{"ID":2,"Hash":"skipped","Version":1}`), nil))
	require.NoError(t, b.Commit(pebble.Sync))
	require.NoError(t, e.Close())

	next := gatewaytest.Program()
	next.Hash, next.Version = "next", 2
	e, err := Open(dir, next, bytes.ReplaceAll(gatewaytest.Text(), []byte("audit"), []byte("review")), o)
	require.NoError(t, err)
	defer func() { require.NoError(t, e.Close()) }()
	require.NoError(t, e.SetWriters([]Writer{{Hash: "skipped", Deployed: 1, IR: gatewaytest.Text()}}))
	programs, err := programsOf(e.db)
	require.NoError(t, err)
	require.Len(t, programs, 3)
	for i, s := range programs[:2] {
		p, err := e.Process(uint64(i + 1))
		require.NoError(t, err)
		require.Equal(t, []any{s.Number, s.hash()}, []any{p.Program, p.Hash})
	}
}

func TestAdoptInAViewDuringClose(t *testing.T) {
	e, closed := open(t, t.TempDir(), Options{Hold: true}), make(chan error)
	err := e.view(t.Context(), func(*view) error {
		go func() { closed <- e.Close() }()
		for ; e.reading.TryRLock(); runtime.Gosched() {
			e.reading.RUnlock()
		}
		return e.Adopt(&process.Process{Program: -1})
	})
	require.ErrorIs(t, err, ErrPrograms)
	require.NoError(t, <-closed)
}
