// This file tests when a scheduler makes the calls that it takes over.

package process

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// attempting is a store whose attempts last until the id of their process is received.
type attempting struct {
	one
	ids chan uint64
}

func (a *attempting) Process(id uint64) (*Process, error) {
	a.ids <- id
	return nil, Unknown(id)
}

// startAttempting returns a scheduler with outside functions that are named after their timeouts.
func startAttempting(t *testing.T) (*Scheduler, <-chan uint64) {
	store := &attempting{ids: make(chan uint64)}
	o := Outside{Program: &runner.Program{}, Log: slog.New(slog.DiscardHandler)}
	for name, timeout := range map[string]time.Duration{"second": time.Second, "minute": time.Minute, "hour": time.Hour} {
		o.Packages = append(o.Packages, execution.Outside{Timeout: timeout, Functions: func() map[string]any { return map[string]any{name: nil} }})
	}
	s := Start(store, time.Now, o, false)
	t.Cleanup(s.Close)
	return s, store.ids
}

func TestEachCallWaitsForItsOwnTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, attempts := startAttempting(t)
		each := func(_ context.Context, f func(*Process)) error {
			f(&Process{ID: 1, Waits: "second", Call: []byte{}})
			f(&Process{ID: 2, Waits: "minute", Goroutines: true, Calls: []execution.Call{{Number: 1, Function: "minute"}, {Number: 2, Function: "second"}}})
			return nil
		}
		began := time.Now()
		last, err := s.TakeOver(t.Context(), each, func(_ string, timeout time.Duration) time.Time { return began.Add(timeout) })
		require.NoError(t, err)
		require.Equal(t, time.Minute, last.Sub(began))
		got := map[uint64][]time.Duration{}
		for range 3 {
			id := <-attempts
			got[id] = append(got[id], time.Since(began))
		}
		require.Equal(t, map[uint64][]time.Duration{1: {time.Second}, 2: {time.Second, time.Minute}}, got)
	})
}
