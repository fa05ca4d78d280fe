// This file tests the flags of the target.

package engine

import (
	"flag"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/runner"
)

func TestFlagsThatBoundNothing(t *testing.T) {
	for _, args := range [][]string{
		{"--queue", "0"}, {"--queue", "-1"}, {"--cache", "0"}, {"--cache", "-5"}, {"--cache", "9000000000000"},
		{"--horizon", "0"}, {"--horizon", "-1s"}, {"--history", "0"},
	} {
		target := Target(gatewaytest.Program(), gatewaytest.Text(), runner.Limits{})
		fs := flag.NewFlagSet("bundle", flag.ContinueOnError)
		fs.SetOutput(io.Discard)
		target.Flags(fs)
		require.ErrorContains(t, fs.Parse(args), args[0][1:]+": want ", "%v", args)
	}
}
