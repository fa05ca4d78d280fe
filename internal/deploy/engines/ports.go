// This file chooses ports for nodes that must know each other's addresses before they listen.

package engines

import (
	"fmt"
	"math/rand/v2"
	"net"
	"sync/atomic"
)

// The ports of [FreePorts] are below the ephemeral ports of Linux, macOS and Windows, and below the
// node ports of Kubernetes.
const (
	firstPort = 10000
	portCount = 20000
)

var (
	portOffset = rand.Uint64N(portCount) // so that two programs rarely try the same ports
	portsTried atomic.Uint64             // so that two calls in one program never try the same port
)

// FreePorts returns n addresses on this machine whose ports are free, such as 127.0.0.1:20123.
//
// A node starts to listen on its port only seconds later, and again after each restart. Meanwhile,
// the other nodes open connections and listen on port 0, for which the system hands out ephemeral
// ports. So FreePorts returns no ephemeral port. Its ports can then only be taken by a program that
// asks for exactly the same port.
func FreePorts(n int) ([]string, error) {
	var addresses []string
	for tries := 1; len(addresses) < n; tries++ {
		port := firstPort + (portOffset+portsTried.Add(1))%portCount
		l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
		if err == nil {
			addresses = append(addresses, l.Addr().String())
			err = l.Close()
		}
		if err != nil && tries >= portCount {
			return nil, fmt.Errorf("cannot find %d free ports from %d to %d: %w", n, firstPort, firstPort+portCount-1, err)
		}
	}
	return addresses, nil
}
