// This file tests when a checkpoint counts as stalled.

package flink

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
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
