// This file tests how gateways elect a leader, schedule processes, and change them for operators.

package mirror_test

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

func TestOnlyTheLeaderSchedules(t *testing.T) {
	deploy(t, func(t *testing.T, d *deployment) {
		leader, follower := d.pair()
		d.remind("ann", 20)
		d.collect("ann")
		for range 19 {
			pass(time.Second)
			require.True(t, leader.IsLeader(), "its heartbeats keep it in office")
			require.Equal(t, "100", d.balance("ann"))
		}
		follower.lists("1 Account.Deposit")
		settle()
		follower.lists()
		require.Equal(t, "101", d.balance("ann"))
		require.EqualValues(t, 1, leader.attempts.Load())
		require.Zero(t, follower.attempts.Load())
	})
}

func TestLeaderResigns(t *testing.T) {
	deploy(t, func(t *testing.T, d *deployment) {
		leader, follower := d.pair()
		d.hangs.Store(true)
		d.collect("ann")
		settle()
		require.EqualValues(t, 1, leader.attempts.Load())
		d.remind("ann", 1)
		leader.leave()
		d.hangs.Store(false)
		settle()
		require.True(t, follower.IsLeader())
		require.False(t, leader.IsLeader())
		require.Equal(t, "101", d.balance("ann"), "the successor waits neither for a vacancy nor for a timeout")
		leader.lists()
	})
}

func TestLeaderIsCutOff(t *testing.T) {
	deploy(t, func(t *testing.T, d *deployment) {
		leader, follower := d.pair()
		d.hangs.Store(true)
		d.collect("ann")
		settle()
		d.hangs.Store(false)
		leader.link.cut.Store(true)
		d.remind("ann", 2)
		settle()
		require.Equal(t, "0", d.balance("ann"), "no gateway has a lease")

		pass(feed.Vacancy)
		require.True(t, follower.IsLeader())
		require.False(t, leader.IsLeader())
		require.Equal(t, "1", d.balance("ann"), "the timer goes on, but the call waits for the attempt that is still running")
		pass(callTimeout + feed.Lease)
		require.Equal(t, "101", d.balance("ann"))

		leader.link.cut.Store(false)
		settle()
		require.False(t, leader.IsLeader())
		leader.lists()
		require.Equal(t, "101", d.balance("ann"))
		require.EqualValues(t, 1, leader.attempts.Load(), "it repeats no call without a lease")
		require.EqualValues(t, 1, follower.attempts.Load())
	})
}

func TestLeaderOfAnotherVersionAbstains(t *testing.T) {
	deploy(t, func(t *testing.T, d *deployment) {
		outdated := d.join(func(o *mirror.Options) {
			o.Ask = func(context.Context, txn.Request) (txn.Answer, *sfc.Error) {
				return txn.Answer{}, execution.Errorf(txn.OtherVersion, "the engine has another version")
			}
		})
		settle()
		require.True(t, outdated.IsLeader())
		current := d.join()
		d.remind("ann", 0)
		pass(4 * feed.Vacancy)
		require.True(t, current.IsLeader())
		require.Equal(t, "1", d.balance("ann"))
	})
}

func TestHoldOutlastsTheLeader(t *testing.T) {
	deploy(t, func(t *testing.T, d *deployment) {
		leader, follower := d.pair()
		require.NoError(t, follower.Hold(t.Context()))
		require.True(t, leader.Held())
		d.remind("ann", 0)
		d.collect("ann")
		settle()
		leader.leave()
		settle()
		require.True(t, follower.IsLeader())
		follower.lists("1 Account.Deposit", "2 collect")

		require.NoError(t, leader.Resume(t.Context()))
		settle()
		require.False(t, follower.Held())
		follower.lists()
		require.Equal(t, "101", d.balance("ann"))
	})
}

func TestOperatorUsesTheFollower(t *testing.T) {
	deploy(t, func(t *testing.T, d *deployment) {
		leader, follower := d.pair()
		d.collect("bob")
		settle()
		d.hangs.Store(true)
		d.collect("ann")
		d.remind("ann", 3600)
		pass(callTimeout + feed.Lease/2)
		follower.lists("1 collect NotFound", "2 collect bank.Fetch", "3 Account.Deposit")
		list, _, err := follower.Processes(t.Context(), 1, 1, false)
		require.NoError(t, err)
		require.Equal(t, 1, list[0].Attempts)
		require.Contains(t, list[0].Detail, "no answer")

		d.hangs.Store(false)
		d.open("bob", 0)
		require.NoError(t, follower.Restart(t.Context(), 2))
		require.NoError(t, follower.Retry(t.Context(), 1))
		require.ErrorContains(t, follower.Retry(t.Context(), 3), "Conflict")
		require.NoError(t, follower.Drop(t.Context(), 3))
		require.ErrorContains(t, leader.Drop(t.Context(), 3), "NotFound")
		settle()
		leader.lists()
		require.Equal(t, "100", d.balance("ann"))
		require.Equal(t, "100", d.balance("bob"))
	})
}

func TestVirtualClockOfASingleGateway(t *testing.T) {
	deploy(t, func(t *testing.T, d *deployment) {
		clock := new(execution.Clock)
		clock.Set(time.Now())
		m := d.join(func(o *mirror.Options) { o.Snapshots, o.Clock = nil, clock })
		d.remind("ann", 1)
		d.collect("ann")
		settle()
		m.lists("1 Account.Deposit", "2 collect")
		require.NoError(t, m.Answer(t.Context(), "bank.Fetch", []json.RawMessage{[]byte("7")}, ""))
		require.NoError(t, m.Advance(t.Context(), time.Minute))
		m.lists()
		require.Equal(t, "8", d.balance("ann"))
		require.Zero(t, m.attempts.Load())
	})
}

// Clients start processes and read their lists and metrics, while leaders are cut off, processes are held, and answers of the engine get lost.
func TestProcessesCountOnce(t *testing.T) {
	deploy(t, func(t *testing.T, d *deployment) {
		const clients, each = 4, 12
		losesAnswers := func(o *mirror.Options) {
			o.Ask = func(ctx context.Context, r txn.Request) (txn.Answer, *sfc.Error) {
				_, _ = d.ask(ctx, r)
				return txn.Answer{}, execution.Errorf("Unavailable", "the answer is lost")
			}
		}
		members := []*member{d.join(), d.join(losesAnswers)}
		var working sync.WaitGroup
		for c := range clients {
			rng, m, metrics := sample.Rand(t, uint64(c)), members[c%2], prometheus.NewRegistry()
			metrics.MustRegister(m.ProcessMetrics())
			for i := range each {
				d.open(fmt.Sprint(c, "-", i), 0)
			}
			working.Go(func() {
				for i := range each {
					time.Sleep(time.Duration(1+rng.IntN(4)) * time.Second) // whole seconds make the clients coincide
					d.remind("ann", rng.IntN(5))
					d.collect(fmt.Sprint(c, "-", i))
					_, _, err := m.Processes(t.Context(), 0, 10, false)
					assert.NoError(t, err)
					_, err = metrics.Gather()
					assert.NoError(t, err)
				}
			})
		}
		for _, m := range members {
			time.Sleep(5 * time.Second)
			m.link.cut.Store(true)
			time.Sleep(2 * feed.Vacancy)
			m.link.cut.Store(false)
			assert.NoError(t, m.Hold(t.Context()))
			assert.NoError(t, m.Resume(t.Context()))
		}
		working.Wait()
		pass(callTimeout + feed.Vacancy)
		for _, m := range members {
			m.lists()
			require.Positive(t, m.attempts.Load(), "each gateway has led")
		}
		require.Equal(t, fmt.Sprint(clients*each), d.balance("ann"))
		for n := range clients * each {
			require.Equal(t, "100", d.balance(fmt.Sprint(n/each, "-", n%each)))
		}
		require.Equal(t, members[0].accounts(), members[1].accounts())
	})
}
