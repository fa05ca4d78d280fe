// This file reserves ports for tests.

package sample

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

// Address returns an address, host:port, at which servers can listen one after another until the test ends. A connection that outlives its
// listener reserves the port: the system does not choose it for other sockets, but a listener can still ask for it.
func Address(t testing.TB) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { require.NoError(t, l.Close()) }()
	client, err := net.Dial("tcp", l.Addr().String())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, client.Close()) })
	server, err := l.Accept()
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, server.Close()) })
	return l.Addr().String()
}
