// This file tests that claims are found in frames without their types.

package runner_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/runner"
)

func TestClaims(t *testing.T) {
	const (
		asMap   = "\xa4\x65token\x62t1\x67blocked\xf5\x67signals\x82\x62s1\x62s2\x68signaled\xa0"
		asArray = "\x86\xf5\x00\xf4\x62t2\x81\x62s3\x80"
		local   = "\xa4\x65token\x60\x67blocked\xf5\x67signals\xf6\x68signaled\xa0"
		frames  = "\x65token" + asMap + local + "\xd8\x1c" + asArray
	)
	want := []string{"t1", "s1", "t1", "s2", "t2", "s3"}
	require.Equal(t, want, runner.Claims([]byte(frames)))
	for n := range len(frames) {
		require.Subset(t, want, runner.Claims([]byte(frames[:n])))
	}
}
