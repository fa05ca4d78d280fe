// This file causes events that docs/operations/guarantees.md lists under "What can lose data".

package mirror_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A new leader repeats an outside call when its own timeout for the call has passed. The former
// leader's attempt can still be running at that time. Only one of the two results takes effect.
func TestWhenAttemptsOverlap(t *testing.T) {
	for name, c := range map[string]struct {
		formerTimeout  time.Duration
		ignoresContext bool
		overlaps       bool
	}{
		"not with equal timeouts":                 {formerTimeout: callTimeout},
		"if the function ignores its context":     {formerTimeout: callTimeout, ignoresContext: true, overlaps: true},
		"if the new leader has a shorter timeout": {formerTimeout: 10 * callTimeout, overlaps: true},
	} {
		t.Run(name, func(t *testing.T) {
			deploy(t, func(t *testing.T, d *deployment) {
				var isRunning, hasOverlapped atomic.Bool
				release := make(chan struct{})
				slow := func(ctx context.Context, _ string) int {
					isRunning.Store(true)
					defer isRunning.Store(false)
					ended := ctx.Done()
					if c.ignoresContext {
						ended = nil
					}
					select {
					case <-ended:
						panic("no answer")
					case <-release:
						return 7
					}
				}
				quick := func(context.Context, string) int {
					hasOverlapped.Store(isRunning.Load())
					return 100
				}
				former := d.join(fetching(execution.Retries{}, slow), func(o *mirror.Options) {
					o.Outside[0].Timeout = c.formerTimeout
				})
				d.collect("ann")
				settle()
				require.True(t, isRunning.Load())

				d.join(fetching(execution.Retries{}, quick))
				former.link.cut.Store(true)
				pass(2*feed.Vacancy + callTimeout)
				require.Equal(t, "100", d.balance("ann"))
				require.Equal(t, c.overlaps, hasOverlapped.Load())

				former.link.cut.Store(false)
				close(release)
				settle()
				require.Equal(t, "100", d.balance("ann"), "the former leader's result is dropped")
			})
		})
	}
}

// Flink cannot list its entities. So a rebuild without a savepoint misses an entity that no topic
// names, and the mirror reports no gap afterwards.
func TestRebuildMissesUnnamedEntities(t *testing.T) {
	t.Parallel()
	e := withFeed(t)
	e.open("ann", 10)
	e.without(func() { e.open("bob", 7) })
	m := e.start(t.TempDir())
	require.Equal(t, "1: ann=10", m.accounts())
	m.rebuild(noKeys)
	require.Regexp(t, `^\d+: ann=10$`, m.accounts())
	require.Equal(t, "7", e.call("", "Account.Balance", "bob", "[]"))

	m.rebuild(e.keys) // like the keys in a savepoint
	require.Regexp(t, `^\d+: ann=10 bob=7$`, m.accounts())
}

// The engine learns of a final backup from the control log. While the engine cannot read that log,
// it still runs the requests of Kafka producers, and the backup lacks their changes.
func TestFinalBackupOfAnEngineThatIsCutOff(t *testing.T) {
	deploy(t, func(t *testing.T, d *deployment) {
		engineLink := &link{Log: d.controlLog}
		d.topics = d.topics.WithFeed(feed.NewControl(engineLink), names.Feed)
		m := d.join()
		d.deposit("ann", 1)

		engineLink.cut.Store(true)
		require.NoError(t, d.control.SetFinal(t.Context(), true))
		require.Equal(t, "2: ann=1", m.accounts(), "the backup is a copy of this mirror")
		d.deposit("ann", 2)

		engineLink.cut.Store(false)
		settle()
		require.Equal(t, "Unavailable", d.call("", "Account.Deposit", "ann", "[4]"))
		require.Equal(t, "3", d.balance("ann"))
	})
}
