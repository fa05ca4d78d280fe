// This file tests the delays between the attempts of outside calls.

package execution

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRetries(t *testing.T) {
	for _, c := range []struct {
		r        Retries
		attempts int
		delay    time.Duration
		again    bool
	}{
		{Retries{}, 1, time.Second, true},
		{Retries{}, 9, 256 * time.Second, true},
		{Retries{}, math.MaxInt, 5 * time.Minute, true},
		{Retries{Attempts: 3}, 2, 2 * time.Second, true},
		{Retries{Attempts: 3}, 3, 4 * time.Second, false},
		{Retries{Backoff: time.Hour}, 5, time.Hour, true},
		{Retries{MaxBackoff: time.Millisecond}, 1, time.Millisecond, true},
		{Retries{MaxBackoff: math.MaxInt64}, 100, math.MaxInt64, true},
		{Retries{Attempts: 1}.Or(Retries{Attempts: 5, Backoff: time.Minute}), 1, time.Minute, false},
	} {
		delay, again := c.r.After(c.attempts)
		require.Equal(t, []any{c.delay, c.again}, []any{delay, again}, "%+v", c)
	}
}
