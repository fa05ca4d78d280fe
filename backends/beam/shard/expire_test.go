// This file tests for how long shards remember request ids.

package shard

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/runner/txn"
)

// The lifetime of a trace begins when its answer is dropped, although compaction removes the answer's tombstone.
func TestRebuiltTraceKeepsItsAge(t *testing.T) {
	h := idle(t, 1)
	s := h.owner("").shard
	commit := func() {
		worked, err := s.host.commit(0)
		require.NoError(t, err)
		require.True(t, worked)
	}
	c, err := s.cells.get("/id")
	require.NoError(t, err)
	s.cells.set("/id", c, txn.Cell{Value: []byte("answer"), Log: []byte("used")}, s.cells.clock.now())
	commit()

	time.Sleep(2 * time.Millisecond) // the times of records are in milliseconds
	dropped := time.Now().Truncate(time.Millisecond)
	s.cells.clock.ahead += s.Horizon
	commit()
	require.NoError(t, s.Close())

	c, err = h.compact().owner("").shard.cells.get("/id")
	require.NoError(t, err)
	require.Equal(t, txn.Cell{Log: []byte("used")}, c.Cell)
	require.GreaterOrEqual(t, c.Since, dropped.UnixNano())
}
