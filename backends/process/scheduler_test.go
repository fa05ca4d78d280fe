// This file checks how a virtual clock moves.

package process

import (
	"testing"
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
