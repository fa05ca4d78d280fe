// This file tests the progress of a known number of items.

package progress

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestStartCount(t *testing.T) {
	var log strings.Builder
	w := StartCount(&log, "compiling cases", 305)
	w.Stop()
	for range 120 {
		w.Add(1)
	}
	require.True(t, strings.HasPrefix(log.String(), "compiling cases: 0 of 305\n"))
	require.Equal(t, "compiling cases: 120 of 305 (39%), 20s", w.text(20*time.Second))
}
