// This file tests clients that fence the same writer at once.

package kafka

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/engines"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestRivalsFenceAnOpenTransaction(t *testing.T) { fenceAtOnce(t, connect(t)) }

func TestRivalsFenceAnOpenTransactionOnKafka(t *testing.T) {
	sample.With(t, sample.Engines)
	require.NoError(t, engines.Installed("kafka"))
	address, broker, err := engines.StartKafka(filepath.Join(t.TempDir(), "kafka"), "test", slog.New(slog.NewTextHandler(t.Output(), nil)))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, broker.Close()) })
	c, err := Connect([]string{address}, Security{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	fenceAtOnce(t, c)
}

// fenceAtOnce lets several clients fence the same writer concurrently. It checks that all of them
// succeed, and that the writer's open transaction is aborted.
func fenceAtOnce(t *testing.T, c *Client) {
	const rounds, rivals = 10, 4
	require.NoError(t, c.Create(1, "a"))
	got := make(chan string, 3*rounds)
	r, err := c.Read("a", 0, Start, func(r Record) { got <- string(r.Value) })
	require.NoError(t, err)
	for round := range rounds {
		name := fmt.Sprint("host-", round)
		old, err := c.Writer(name, "a")
		require.NoError(t, err)
		require.NoError(t, old.write(Record{Topic: "a", Value: []byte("open")}))
		var all sync.WaitGroup
		for range rivals {
			all.Go(func() { assert.NoError(t, c.Fence(name, "a")) })
		}
		all.Wait()
		require.Error(t, old.end(true))
		require.NoError(t, old.Close())
		require.NoError(t, c.Send(Record{Topic: "a", Value: []byte(name)}))
		require.Equal(t, name, <-got)
	}
	require.NoError(t, Close(r))
}
