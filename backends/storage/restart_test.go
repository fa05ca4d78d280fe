// This file tests that a restart is no upgrade.

package storage

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/ir"
)

// The IR has the source of each wait, such as <-c, and package json escapes such characters when the IR is stored.
func TestRestartKnowsAProgramWithAngleBrackets(t *testing.T) {
	described, dir := gatewaytest.Described(), t.TempDir()
	described.Funcs[0].File = "<-a&b>.go"
	text, err := ir.Encode(described, ir.JSON)
	require.NoError(t, err)
	require.Contains(t, string(text), "<-a&b>")
	for range 2 {
		e, err := Open(dir, gatewaytest.Program(), text, Options{})
		require.NoError(t, err)
		require.NoError(t, e.Close())
		require.Equal(t, 1, e.stored.Number)
	}
}
