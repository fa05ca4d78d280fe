// This file tests that daily deployments do not fill a data folder with programs.

package storage

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
)

func TestProgramsArePruned(t *testing.T) {
	dir := t.TempDir()
	var numbers []int
	for i := range 14 {
		text := bytes.ReplaceAll(gatewaytest.Text(), []byte("audit"), fmt.Append(nil, "audit", i))
		e, err := Open(dir, gatewaytest.Program(), text, Options{Hold: true})
		require.NoError(t, err)
		require.NoError(t, raw(e.db).Set(processKey(1), []byte(`{"ID":1,"Program":2}`), pebble.Sync))
		programs, err := programsOf(e.db)
		require.NoError(t, err)
		numbers = nil
		for _, s := range programs {
			numbers = append(numbers, s.Number)
		}
		require.NoError(t, e.Close())
	}
	require.Equal(t, []int{2, 7, 8, 9, 10, 11, 12, 13, 14}, numbers)
}
