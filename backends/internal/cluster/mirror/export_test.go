// This file shows tests the first of a gateway's shards.

package mirror

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/stateful-entities/sfc/backends/storage"
)

var ShardOf = shardOf

func (m *Mirror) Read(ctx context.Context, f func(*storage.Engine) error) error {
	return m.first().read(ctx, f)
}

func (m *Mirror) Status() (x struct {
	Problem      error
	Lag, Applied int64
},
) {
	return m.first().status()
}

func (m *Mirror) IsLeader() bool                       { return m.first().isLeader() }
func (m *Mirror) ProcessMetrics() prometheus.Collector { return m.first().metrics }
