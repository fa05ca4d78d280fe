// This file restarts the targets that keep their data only in memory.

package clustertest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestTargetsInMemoryStartEmpty(t *testing.T) {
	sample.Slow(t, "it builds a program for two targets")
	b := newBuilder(t)
	for _, target := range []string{"local", "beam"} {
		t.Run(target, func(t *testing.T) {
			n := startNode(t, b.pay(target))
			n.call("NewTill", "a")
			require.NoError(t, n.Terminate())
			require.NoError(t, n.Restart(t.Context()))
			a, err := n.client.State(t.Context(), "Till", "a")
			require.NoError(t, err)
			require.Equal(t, "NotFound", a.Code)
			n.call("NewTill", "a")
		})
	}
}
