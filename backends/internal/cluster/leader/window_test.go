// This file tests the number of turns in flight.

package leader

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTheWindowGrowsByTheTurnsOfASecond(t *testing.T) {
	var w window
	at := func(millis int64) time.Time { return time.UnixMilli(millis) }
	require.Equal(t, 256, w.size(at(0), 1024))
	require.Equal(t, 1024, w.size(at(0), 4096))
	require.Equal(t, 4, w.size(at(0), 4))
	for i := range int64(500) {
		w.count(at(i))
	}
	require.Equal(t, 756, w.size(at(600), 1024))
	require.Equal(t, 700, w.size(at(600), 700))
	w.count(at(1500))
	require.Equal(t, 756, w.size(at(1900), 1024))
	require.Equal(t, 257, w.size(at(2100), 1024))
	w.count(at(2200))
	require.Equal(t, 256, w.size(at(4000), 1024))
}
