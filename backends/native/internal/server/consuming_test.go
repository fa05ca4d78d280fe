// This file checks that a server with topics lets streams queue their requests directly.

package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/storage"
)

func TestConsumingCanEnqueue(t *testing.T) {
	engine := &storage.Engine{}
	require.True(t, engine.CanEnqueue(engine))
	x := consuming{Engine: engine}
	require.True(t, x.CanEnqueue(x))
}
