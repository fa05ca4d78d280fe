// This file checks how a virtual clock moves, and how a scheduler stops.

package process

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/runner/execution"
)

// busy is a store with a process that goes on without waiting.
type busy struct{ one }

func (b *busy) Due(now time.Time, _ int) ([]*Process, time.Time, error) {
	return []*Process{&b.p}, now, nil
}
func (b *busy) Run([]*Process) error { return nil }

func TestAdvanceEndsWithoutWaiting(t *testing.T) {
	clock := &execution.Clock{}
	clock.Set(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC))
	s := Start(&busy{}, clock.Now, Outside{}, true)
	defer s.Close()
	require.EqualError(t, s.Advance(t.Context(), clock, time.Minute), "LimitExceeded: processes have gone on 100000 times at 2026-01-02T03:04:05Z, and do not wait")
}

// moving is a replicated store that collects the processes that take turns.
type moving struct {
	one
	replicatedStore
}

func TestHandoverStoresAnswersForGoroutines(t *testing.T) {
	for range 20 { // the scheduler finds the answer and the stop at once, and takes either first
		m, id := &moving{}, callID{process: 1, number: 1}
		m.p = Process{ID: 1, Goroutines: true, Waits: "f", Calls: []execution.Call{{Number: 1}}}
		s := Start(m, time.Now, Outside{}, false)
		require.NoError(t, s.Do(t.Context(), func() error {
			s.calls.live.of[1] = &liveProcess{calls: map[callID]*liveCall{id: {}}}
			s.calls.answer(answer{callID: id})
			go s.Close()
			<-s.stop
			return nil
		}))
		<-s.ended
		require.Len(t, m.ran, 1)
	}
}

func TestDrainWaitsUntilItsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, attempts := startAttempting(t)
		s.Stored(&Process{ID: 1, Waits: "hour", Call: []byte{}})
		drain := func(ctx context.Context) time.Duration {
			began := time.Now()
			s.Drain(ctx)
			return time.Since(began).Round(time.Second)
		}
		require.Equal(t, 5*time.Second, drain(t.Context()))
		ctx, cancel := context.WithTimeout(t.Context(), 8*time.Second)
		defer cancel()
		require.Equal(t, 8*time.Second, drain(ctx))
		<-attempts
		require.Zero(t, drain(t.Context()))
	})
}
