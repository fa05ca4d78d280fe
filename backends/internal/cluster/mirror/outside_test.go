// This file tests what becomes of outside calls when the leader changes.

package mirror_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/internal/cluster/leader"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

func fetching(r execution.Retries, f func(context.Context, string) int) func(*mirror.Options) {
	return func(o *mirror.Options) {
		o.Outside[0].Retries = r
		o.Outside[0].Functions = func() map[string]any { return map[string]any{"bank.Fetch": f} }
	}
}

func TestDrainStoresResultsAndHandsOver(t *testing.T) {
	deploy(t, func(t *testing.T, d *deployment) {
		release := make(chan struct{})
		leader := d.join(fetching(execution.Retries{}, func(context.Context, string) int { <-release; return 7 }), func(o *mirror.Options) {
			o.Ask = func(ctx context.Context, r txn.Request) (txn.Answer, *sfc.Error) { // a slow engine
				select {
				case <-time.After(time.Second / 2):
					return d.ask(ctx, r)
				case <-ctx.Done():
					return txn.Answer{}, execution.Errorf("Unavailable", "not sent")
				}
			}
		})
		d.collect("ann")
		settle()
		follower := d.join()
		var draining sync.WaitGroup
		draining.Go(func() { leader.Drain(t.Context()) })
		d.collect("ann")
		settle()
		require.True(t, leader.IsLeader())
		close(release)
		draining.Wait()
		settle()
		require.Equal(t, "107", d.balance("ann"), "each gateway has made one call")
		require.EqualValues(t, 1, follower.attempts.Load())
	})
}

func TestAttemptsOutlastLeaders(t *testing.T) {
	deploy(t, func(t *testing.T, d *deployment) {
		const backoff = 30 * time.Second
		var attempts atomic.Int64
		failing := fetching(execution.Retries{Attempts: 3, Backoff: backoff, MaxBackoff: backoff}, func(ctx context.Context, _ string) int {
			if attempts.Add(1) == 2 {
				<-ctx.Done()
			}
			panic("no answer")
		})
		m := d.join(failing)
		expect := func(made, counted int) {
			t.Helper()
			settle()
			list, _, err := m.Processes(t.Context(), 0, 1, false)
			require.NoError(t, err)
			require.EqualValues(t, made, attempts.Load())
			require.Equal(t, counted, list[0].Attempts)
			require.Contains(t, list[0].Detail, "no answer")
		}
		replace := func() {
			m.Drain(t.Context())
			m.leave()
			m = d.join(failing)
		}
		d.collect("ann")
		expect(1, 1)
		replace()
		expect(1, 1) // the delay lasts too
		pass(backoff)
		replace() // interrupts the second attempt
		expect(3, 2)
		require.NoError(t, m.Restart(t.Context(), 1))
		expect(4, 1)
		replace()
		pass(3 * backoff)
		expect(6, 0)
		require.NoError(t, m.Retry(t.Context(), 1))
		expect(7, 1)
	})
}

func TestUnlimitedAttemptsAreNotStored(t *testing.T) {
	deploy(t, func(t *testing.T, d *deployment) {
		m := d.join(fetching(execution.Retries{}, func(context.Context, string) int { panic("no answer") }))
		d.collect("ann")
		pass(20 * time.Second)
		require.NoError(t, m.Read(t.Context(), func(db *storage.Engine) error {
			p, err := db.Process(1)
			require.NoError(t, err)
			require.EqualValues(t, 1, p.Turns)
			return nil
		}))
	})
}

func TestMoveKeepsTheOutsideCall(t *testing.T) {
	deploy(t, func(t *testing.T, d *deployment) {
		var attempts atomic.Int64
		answer, engine := make(chan struct{}), make(chan struct{})
		m := d.join(fetching(execution.Retries{}, func(context.Context, string) int { attempts.Add(1); <-answer; return 7 }), func(o *mirror.Options) {
			o.Ask = func(ctx context.Context, r txn.Request) (txn.Answer, *sfc.Error) {
				if r.Process != nil && r.Process.Answer != nil {
					<-engine
				}
				return d.ask(ctx, r)
			}
		})
		move := func() { // the program has no old code, so Move would do nothing
			require.NoError(t, m.Read(t.Context(), func(db *storage.Engine) error {
				p, err := db.Process(1)
				require.NoError(t, err)
				after, _, err := db.Moved(p)
				_, fail := d.ask(t.Context(), leader.Request(txn.Replace, p, after))
				require.Nil(t, fail)
				return err
			}))
			settle()
		}
		d.collect("ann")
		settle()
		move() // during the call
		close(answer)
		settle()
		move() // overtakes its result
		close(engine)
		settle()
		require.Equal(t, "7", d.balance("ann"))
		require.EqualValues(t, 1, attempts.Load())
	})
}
