// This file tests the wakes that cross between shards.

package mirror_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// turns records the turns that leaders ask for. Its method option also adds a wake function to the
// program.
type turns struct {
	mu    sync.Mutex
	woken map[string][]string // by address
}

func (x *turns) option(o *mirror.Options) {
	fn := &runner.Func{Name: "wake", ID: len(o.Program.Funcs), Outside: runner.Wake, Params: []string{"token"}}
	fn.New = func() runner.Frame { return &frame{fn: fn} }
	o.Program.Funcs, o.Turns = append(o.Program.Funcs, fn), 2
	o.Ask = func(_ context.Context, r txn.Request) (txn.Answer, *sfc.Error) {
		x.mu.Lock()
		defer x.mu.Unlock()
		x.woken[r.Key] = append([]string{}, r.Process.Woken...)
		return txn.Answer{}, nil
	}
}

// of returns the tokens with which a process has been asked for a turn, or nil if it has not been.
func (x *turns) of(address string) []string {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.woken[address]
}

// startPart returns the part that starts a process in a shard.
func (s *sharded) startPart(shard int, p execution.Process) txn.Part {
	s.last++
	return processPart(s.t, s.key(fmt.Sprint(txn.ProcessKey("", 0), s.last, "-"), shard, 0), 0, &p)
}

// start starts a process in a shard, and returns its address.
func (s *sharded) start(shard int, p execution.Process) string {
	part := s.startPart(shard, p)
	s.append(s.decide(txn.Part{Key: "root"}, part)...)
	return part.Key
}

func timedProcess(token string, due time.Time) execution.Process {
	return execution.Process{Goroutines: true, Stack: []byte{0}, Tokens: []string{token}, Due: due}
}

func wakeProcess(t testing.TB, token string, due time.Time) execution.Process {
	arguments, err := gatewaytest.Program().NewEncoder().Arguments(&frame{fn: &runner.Func{Params: []string{"token"}}, owner: token})
	require.NoError(t, err)
	return execution.Process{Function: "wake", Arguments: arguments, Due: due}
}

func (s *sharded) listener(shard int, token string) string {
	return s.start(shard, execution.Process{Goroutines: true, Untimed: true, Stack: []byte{0}, Tokens: []string{token}})
}

func (s *sharded) timed(shard int, token string, due time.Time) string {
	return s.start(shard, timedProcess(token, due))
}

func (s *sharded) wake(shard int, token string) string { return s.wakeAt(shard, token, time.Now()) }

func (s *sharded) wakeAt(shard int, token string, due time.Time) string {
	return s.start(shard, wakeProcess(s.t, token, due))
}

func TestAWakeWaitsForTheShardOfItsListener(t *testing.T) {
	x := &turns{woken: map[string][]string{}}
	deployShards(t, func(t *testing.T, s *sharded) {
		s.hold(1) // Without a barrier, this shard would say that nobody listens.
		listener, wake := s.listener(1, "token"), s.wake(0, "token")
		pass(time.Minute)
		require.Nil(t, x.of(wake))
		s.replicas[1].release()
		pass(10 * time.Second)
		require.Equal(t, []string{"token"}, x.of(listener))

		s.restart(1) // The listener has not had its turn.
		x.mu.Lock()
		clear(x.woken)
		x.mu.Unlock()
		pass(20 * time.Second)
		require.Equal(t, []string{"token"}, x.of(listener))
		require.Nil(t, x.of(wake))

		s.append(s.decide(txn.Part{Key: "root"}, processPart(t, listener, 1, nil))...)
		pass(10 * time.Second)
		require.NotNil(t, x.of(wake))
	}, x.option)
}

func TestWakesForADeadShardTakeNoTurns(t *testing.T) {
	x := &turns{woken: map[string][]string{}}
	deployShards(t, func(t *testing.T, s *sharded) {
		s.replicas[2].close()
		var stuck []string
		for i := range 10 {
			stuck = append(stuck, s.wake(0, fmt.Sprint("lost", i)))
		}
		listener := s.listener(1, "token")
		s.wake(0, "token")
		due := s.start(0, execution.Process{Function: "Account.Deposit", Due: time.Now()})
		pass(time.Minute)
		require.NotNil(t, x.of(due))
		require.Equal(t, []string{"token"}, x.of(listener))
		hasTurn := func(wake string) bool { return x.of(wake) != nil }
		require.False(t, slices.ContainsFunc(stuck, hasTurn))
		s.restart(2)
		pass(time.Minute)
		require.True(t, slices.ContainsFunc(stuck, hasTurn), "one turn is free")
	}, x.option)
}

// lateListener starts a wake that is due a second later, and then its listener. So the listener's
// shard sees the wake before it has a listener, and only an offer can deliver the wake.
func (s *sharded) lateListener(from, to int, token string) string {
	s.wakeAt(from, token, time.Now().Add(time.Second))
	pass(time.Second / 2)
	return s.listener(to, token)
}

// lateListeners calls lateListener for each pair of shards.
func (s *sharded) lateListeners() (listeners []string) {
	for from := range s.shards {
		for to := range s.shards {
			listeners = append(listeners, s.lateListener(from, to, fmt.Sprint("token", from, to)))
		}
	}
	return listeners
}

func TestOffersReachTheLeaderPastAFollower(t *testing.T) {
	x := &turns{woken: map[string][]string{}}
	inBubble(t, func(t *testing.T) {
		s := newSharded(t, 3)
		s.options = append(s.options, x.option, func(o *mirror.Options) { o.Turns = 100 })
		s.gateway(unchanged, 1)
		pass(10 * time.Second)
		s.gateway(unchanged, 0, 1, 2)
		pass(10 * time.Second)
		listeners := s.lateListeners()
		pass(time.Minute)
		for _, listener := range listeners {
			require.Len(t, x.of(listener), 1)
		}
	})
}

func TestOffersReachTheAskersOwnLeaderPastAFollower(t *testing.T) {
	x := &turns{woken: map[string][]string{}}
	inBubble(t, func(t *testing.T) {
		s := newSharded(t, 2)
		s.options = append(s.options, x.option)
		s.gateway(func(o *mirror.Options) { o.Feed = lateLog{o.Feed} }, 0, 1)
		pass(10 * time.Second)
		s.gateway(unchanged, 1)
		s.wakeAt(0, "token", time.Now().Add(5*time.Second))
		pass(2 * time.Second)
		listener := s.listener(1, "token")
		pass(time.Minute)
		require.NotNil(t, x.of(listener))
	})
}

// A lateLog delivers its records late.
type lateLog struct{ feed.Log }

func (l lateLog) Fetch(from int64, wait time.Duration) (kafka.Batch, error) {
	defer time.Sleep(300 * time.Millisecond)
	return l.Log.Fetch(from, wait)
}

func TestWakesOfOtherShardsKeepTheirOrderAndTheLimitOfTurns(t *testing.T) {
	x := &turns{woken: map[string][]string{}}
	deployShards(t, func(t *testing.T, s *sharded) {
		pass(10 * time.Second)
		s.replicas[0].close() // No offer is repeated.
		var waiting []string
		timeout := time.Now().Add(time.Second / 2) // It must not overtake the signals.
		for i := range 8 {
			token := fmt.Sprint("token", i)
			waiting = append(waiting, s.timed(1, token, timeout))
			s.wake(0, token)
		}
		for ; len(waiting) > 0; waiting = waiting[2:] {
			pass(time.Second)
			for _, listener := range waiting[2:] {
				require.Nil(t, x.of(listener))
			}
			for _, listener := range waiting[:2] {
				require.Len(t, x.of(listener), 1)
				s.append(s.decide(txn.Part{Key: "root"}, processPart(t, listener, 1, nil))...)
			}
		}
	}, x.option)
}

// The signal is sent ten seconds before the listener's timer is due, while its shard has no leader.
func TestATimerOvertakesNoWakeInANewTerm(t *testing.T) {
	for _, hasFollower := range []bool{false, true} {
		x := &turns{woken: map[string][]string{}}
		deployShards(t, func(t *testing.T, s *sharded) {
			listener := s.timed(1, "token", time.Now().Add(15*time.Second))
			pass(5 * time.Second)
			if hasFollower {
				s.gateway(unchanged, 1)
				require.NoError(t, s.control.SetHeld(t.Context(), true))
			} else {
				s.replicas[1].close()
			}
			s.wake(0, "token")
			pass(31 * time.Second)
			if hasFollower {
				s.replicas[0].close() // No offer is made.
				s.replicas[1].close()
				require.NoError(t, s.control.SetHeld(t.Context(), false))
			} else {
				s.replicas[1] = s.startReplica(1, s.replicas[1].dir)
			}
			for x.of(listener) == nil {
				pass(50 * time.Millisecond)
			}
			require.Equal(t, []string{"token"}, x.of(listener))
		}, x.option)
	}
}

// The earliest wake arrives last, when the scheduler has already been shown the maximum number of
// wakes.
func TestATimerOvertakesNoWakeThatArrivesLate(t *testing.T) {
	x := &turns{woken: map[string][]string{}}
	deployShards(t, func(t *testing.T, s *sharded) {
		pass(10 * time.Second)
		s.replicas[0].close()
		began := time.Now()
		listener := s.timed(1, "early", began.Add(2*time.Second))
		pass(time.Second)
		busy := execution.Process{Function: "Account.Deposit", Due: began}
		first, second := s.start(1, busy), s.start(1, busy) // They take all turns.
		pass(2 * time.Second)
		var late []string
		for i := range 3 {
			late = append(late, s.listener(1, fmt.Sprint("late", i)))
			s.wake(0, fmt.Sprint("late", i))
		}
		pass(time.Second)
		s.wakeAt(0, "early", began.Add(time.Second))
		pass(time.Second)
		s.append(s.decide(read("root"), processPart(t, first, 1, nil), processPart(t, second, 1, nil))...)
		pass(time.Second)
		require.Nil(t, x.of(listener), "two later wakes have the turns")
		s.append(s.decide(read("root"), processPart(t, late[0], 1, nil))...)
		pass(time.Second)
		require.Equal(t, []string{"early"}, x.of(listener))
	}, x.option)
}

func TestWakesOfOtherShardsFitTheWindow(t *testing.T) {
	x := &turns{woken: map[string][]string{}}
	deployShards(t, func(t *testing.T, s *sharded) {
		pass(10 * time.Second)
		var listeners []string
		for i := range 300 {
			listeners = append(listeners, s.listener(1, fmt.Sprint("token", i)))
			s.wake(0, fmt.Sprint("token", i))
		}
		pass(time.Second)
		require.Len(t, slices.DeleteFunc(listeners, func(address string) bool { return x.of(address) == nil }), 256)
	}, x.option, func(o *mirror.Options) { o.Turns = 1024 })
}

func TestALaggingShardDelaysNoOffersToOthers(t *testing.T) {
	x := &turns{woken: map[string][]string{}}
	deployShards(t, func(t *testing.T, s *sharded) {
		pass(10 * time.Second)
		s.hold(2)
		defer s.replicas[2].release()
		for i := range 20 {
			s.wake(0, fmt.Sprint("unheard", i))
			pass(100 * time.Millisecond)
		}
		listener := s.lateListener(0, 1, "token")
		pass(5 * time.Second / 2)
		require.NotNil(t, x.of(listener))
	}, x.option)
}

func TestAWakeInADeadShardReachesItsListener(t *testing.T) {
	x := &turns{woken: map[string][]string{}}
	deployShards(t, func(t *testing.T, s *sharded) {
		pass(10 * time.Second)
		s.replicas[2].close()
		listener, early := s.listener(1, "token"), s.listener(1, "later")
		s.wake(2, "token")
		s.wakeAt(2, "later", time.Now().Add(time.Minute)) // The engine's clock is ahead.
		pass(time.Second)
		require.Equal(t, []string{"token"}, x.of(listener))
		require.Equal(t, []string{"later"}, x.of(early))
	}, x.option)
}
