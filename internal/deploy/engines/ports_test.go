// This file tests the choice of ports.

package engines

import (
	"net"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFreePortsAreNotEphemeral(t *testing.T) {
	seen := map[string]bool{}
	for range 50 {
		addresses, err := FreePorts(4)
		require.NoError(t, err)
		require.Len(t, addresses, 4)
		for _, address := range addresses {
			require.Less(t, netip.MustParseAddrPort(address).Port(), uint16(32768))
			require.False(t, seen[address], "%s is returned twice", address)
			seen[address] = true
		}
	}
}

func TestFreePortsSkipsAPortInUse(t *testing.T) {
	before := portsTried.Load()
	taken, err := FreePorts(1)
	require.NoError(t, err)
	l, err := net.Listen("tcp", taken[0])
	require.NoError(t, err)
	defer func() { require.NoError(t, l.Close()) }()

	portsTried.Store(before)
	next, err := FreePorts(1)
	require.NoError(t, err)
	require.NotEqual(t, taken, next)
}
