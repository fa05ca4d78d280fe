// This file tests when a checkpoint counts as stalled.

package flink

import (
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

func TestStalledCheckpoints(t *testing.T) {
	const (
		seventh   = `{"id": 7, "status": "IN_PROGRESS"}, {"id": 6, "status": "COMPLETED"}`
		eighth    = `{"id": 8, "status": "IN_PROGRESS"}, {"id": 7, "status": "COMPLETED"}`
		savepoint = `{"id": 8, "status": "IN_PROGRESS"}, {"id": 7, "status": "IN_PROGRESS", "is_savepoint": true}`
		idle      = `{"id": 7, "status": "COMPLETED"}`
	)
	start := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		before, after string // the histories at two checks
		took          time.Duration
		completed     int
		replaced      time.Time
		want          bool
	}{
		"stalled":             {seventh, seventh, time.Minute, 6, time.Time{}, true},
		"not yet":             {seventh, seventh, 59 * time.Second, 6, time.Time{}, false},
		"the next checkpoint": {seventh, eighth, time.Minute, 6, time.Time{}, false},
		"a long interval":     {idle, idle, time.Hour, 6, time.Time{}, false},
		"the first":           {seventh, seventh, time.Hour, 0, time.Time{}, false},
		"a savepoint":         {savepoint, savepoint, time.Hour, 6, time.Time{}, false},
		"after a savepoint":   {savepoint, eighth, time.Hour, 6, time.Time{}, false},
		"again soon":          {seventh, seventh, time.Minute, 6, start.Add(-time.Minute), false},
		"again after an hour": {seventh, seventh, time.Minute, 6, start.Add(-time.Hour), true},
	} {
		s := stall{replaced: c.replaced}
		lasts := func(history string, now time.Time) bool {
			var all checkpoints
			text := fmt.Appendf(nil, `{"counts": {"completed": %d}, "history": [%s]}`, c.completed, history)
			require.NoError(t, json.Unmarshal(text, &all))
			return s.lasts("job", all, now)
		}
		require.False(t, lasts(c.before, start), name)
		require.Equal(t, c.want, lasts(c.after, start.Add(c.took)), name)
	}
}

// stalledJob returns a manager that has seen the checkpoint of its job hang for a minute.
func stalledJob(t *testing.T) (*model, *Manager, *kfake.Cluster) {
	brokers, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	t.Cleanup(brokers.Close)
	c := newModel(t)
	m := c.manager("1")
	m.Kafka, err = kafka.Connect(brokers.ListenAddrs(), kafka.Security{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, m.Kafka.Close()) })
	require.NoError(t, m.Upgrade(t.Context(), quiet))
	c.jobs[0].completed, c.jobs[0].history = 6, []map[string]any{{"id": 7, "status": "IN_PROGRESS"}}
	require.NoError(t, m.tend(t.Context(), true, quiet))
	m.stall.since = m.stall.since.Add(-stallTime)
	return c, m, brokers
}

func TestStalledJobIsReplacedAfterAFailedAttempt(t *testing.T) {
	c, m, _ := stalledJob(t)
	require.NoError(t, m.tend(t.Context(), false, quiet))
	require.Len(t, c.jobs, 1, "requests are answered")

	m.Grow = func(int) error { return errors.New("no worker starts") }
	require.Error(t, m.tend(t.Context(), true, quiet))
	require.Empty(t, m.renewing, "the job would return if an operator canceled it")

	m.Grow = nil
	require.NoError(t, m.tend(t.Context(), true, quiet))
	require.Equal(t, c.checkpoint(c.jobs[0]), c.only(t).From)
	require.EqualValues(t, 1, m.Restarts.Load())
}

func TestReplacingAStalledJobUndoesNoUpgrade(t *testing.T) {
	c, m, _ := stalledJob(t)
	require.True(t, m.hasStalled(t.Context()))
	require.NoError(t, c.manager("2").Upgrade(t.Context(), quiet))
	require.NoError(t, m.replaceStalled(t.Context(), quiet))
	require.Equal(t, "shop-2", c.only(t).Name)
}

func TestJobGetsTimeAfterAnOutageOfKafka(t *testing.T) {
	_, m, brokers := stalledJob(t)
	var isBack atomic.Bool
	brokers.ControlKey(int16(kmsg.ListTransactions), func(kmsg.Request) (kmsg.Response, error, bool) {
		brokers.KeepControl()
		return nil, errors.New("down"), !isBack.Load()
	})
	require.False(t, m.hasStalled(t.Context()))
	isBack.Store(true)
	require.False(t, m.hasStalled(t.Context()))
	m.stall.since = m.stall.since.Add(-stallTime)
	require.True(t, m.hasStalled(t.Context()))
}
