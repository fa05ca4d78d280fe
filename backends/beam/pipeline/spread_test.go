// This file tests how shards are spread over Flink's tasks.

package pipeline

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/topics"
)

// The expected tasks are those of Flink's KeyGroupRangeAssignment for Beam's FlinkKey, with 2, 7 and 1000 tasks.
func TestTaskOf(t *testing.T) {
	for key, want := range map[string][3]int{
		"0": {1, 3, 399}, "1": {1, 6, 975}, "7.3": {1, 0, 335}, "999.12345": {1, 3, 715}, "12.3456789012": {1, 0, 695},
	} {
		require.Equal(t, want, [3]int{taskOf(key, 2), taskOf(key, 7), taskOf(key, 1000)}, key)
	}
}

func TestShardsAreSpreadEvenly(t *testing.T) {
	for _, tasks := range []int{1, 2, 3, 16, topics.MaxPartitions} {
		for shard := range topics.MaxPartitions {
			key := keyOf(shard, tasks)
			number, _, _ := strings.Cut(key, ".")
			require.Equal(t, strconv.Itoa(shard), number)
			require.Equal(t, shard%tasks, taskOf(key, tasks))
		}
	}
}

func TestCountersOutliveTheirWorkers(t *testing.T) {
	a, b := gatewaykafka.Status{Worker: "a", Commits: 5, Memory: 10}, gatewaykafka.Status{Worker: "b", Commits: 7, Memory: 20}
	first := []gatewaykafka.Status{a, b, a, b}
	total := sum(gatewaykafka.Status{}, nil, first)
	require.Equal(t, gatewaykafka.Status{Commits: 12, Memory: 30}, total)
	a.Commits, b = 6, gatewaykafka.Status{Worker: "c", Commits: 2, Memory: 25}
	require.Equal(t, gatewaykafka.Status{Commits: 15, Memory: 35}, sum(total, first, []gatewaykafka.Status{a, b, a, b}))
}
