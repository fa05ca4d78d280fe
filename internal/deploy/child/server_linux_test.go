// This file tests servers.

package child

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestMain also serves as a process that starts a server and then waits to be killed.
func TestMain(m *testing.M) {
	if os.Getenv("CHILD_START") == "" {
		os.Exit(m.Run())
	}
	s := NewServer("/bin/sh", "-c", "echo listening on http://nowhere; exec sleep 600")
	if err := s.Restart(context.Background()); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	fmt.Println(s.running.Pid)
	select {}
}

// TestServersEndWithTheirStarter checks that a server ends when the process that started it is killed.
func TestServersEndWithTheirStarter(t *testing.T) {
	starter := exec.Command(os.Args[0])
	starter.Env = append(os.Environ(), "CHILD_START=1")
	out, err := starter.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, starter.Start())
	line, err := bufio.NewReader(out).ReadString('\n')
	require.NoError(t, err)
	server, err := strconv.Atoi(strings.TrimSpace(line))
	require.NoError(t, err, line)
	require.NoError(t, syscall.Kill(server, 0), "it runs")
	require.NoError(t, starter.Process.Kill())
	require.Error(t, starter.Wait())
	require.Eventually(t, func() bool { return syscall.Kill(server, 0) == syscall.ESRCH }, time.Minute, 10*time.Millisecond)
}

// TestServerThatDoesNotListen checks that the error contains the output of the program.
func TestServerThatDoesNotListen(t *testing.T) {
	err := NewServer("/bin/sh", "-c", "echo out of luck >&2; exit 3").Restart(t.Context())
	require.ErrorContains(t, err, "out of luck")
	require.ErrorContains(t, err, "exit status 3")
}
