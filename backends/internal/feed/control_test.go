// This file tests a control log that loses records.

package feed

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// bounded refuses offsets beyond its end, as Kafka does.
type bounded struct{ compacted }

func (l *bounded) Fetch(from int64, wait time.Duration) (kafka.Batch, error) {
	if from > l.end {
		return kafka.Batch{}, kafka.ErrDeleted
	}
	return l.compacted.Fetch(from, wait)
}

func TestControlLogBecomesShorter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		log := &bounded{}
		c := NewControl(log)
		require.NoError(t, c.SetLeader(ctx, 0, "a"))
		time.Sleep(Lease)
		require.NoError(t, c.SetFinal(ctx, true))
		require.True(t, c.Last().Final && c.Last().Leads("a"))

		log.records, log.end = log.records[:1], 1
		state, err := c.Read(ctx)
		require.NoError(t, err)
		require.Equal(t, "a", state.Leader)
		require.False(t, state.Final, "a server that starts now does not see it either")
		require.False(t, state.Leads("a"), "a lost record may have named another leader")
		_, abandoned := state.Tenure()
		require.True(t, abandoned)
	})
}
