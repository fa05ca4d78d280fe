// This file tests the map of recently written cells.

package store

import (
	"runtime"
	"testing"
	"weak"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/runner/txn"
)

func TestTraceDoesNotKeepItsAnswerInMemory(t *testing.T) {
	c, err := decode(Cell{Cell: txn.Cell{Value: make([]byte, 1<<20), Log: []byte("used")}}.encode())
	require.NoError(t, err)
	answer, r := weak.Make(&c.Value[0]), recent{}
	r.put("/id", Cell{Cell: txn.Cell{Log: c.Log}}, 1<<20)
	runtime.GC()
	require.Nil(t, answer.Value())
	trace, _ := r.get("/id")
	require.Equal(t, txn.Cell{Log: []byte("used")}, trace.Cell)
}
