// This file gives the tests access to the first shard of a gateway.

package mirror

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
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

func (m *Mirror) SelectFor(ctx context.Context, x execution.Selection) (*execution.Snapshot, error) {
	return m.selectFor(ctx, x)
}

func (m *Mirror) Program() *runner.Program { return m.o.Program }

func (m *Mirror) IsLeader() bool                       { return m.first().isLeader() }
func (m *Mirror) ProcessMetrics() prometheus.Collector { return m.first().metrics }

// Rebuilt makes a mirror with one shard take part in a rebuild that another deployment runs on the
// same feed.
func (m *Mirror) Rebuilt(ctx context.Context, epoch int64) (finish func() error, _ error) {
	at, p := site{shard: m.first()}, plan{Epoch: epoch}
	_, err := beginBuild(ctx, at, p)
	return func() error {
		_, err := finishBuild(ctx, at, p)
		return err
	}, err
}
