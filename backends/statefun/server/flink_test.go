// This file tests when the Flink job is replaced.

package server

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAnotherHorizonNeedsAnotherJob(t *testing.T) {
	var a, b app
	a.settings.Horizon, b.settings.Horizon = time.Hour, time.Hour
	require.Equal(t, a.jobVersion(), b.jobVersion())
	b.settings.Horizon *= 2
	require.NotEqual(t, a.jobVersion(), b.jobVersion())
}
