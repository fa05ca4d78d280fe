// This file tests thousands of connections to a program with few file descriptors.

//go:build unix

package storage

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/internal/openfiles"
	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// servedFolder is the environment variable with the folder that this test serves when it runs as a child process.
const servedFolder = "SFC_TEST_SERVE"

// serve starts a child process that serves the data folder dir. It returns the process when that is ready, its address, and
// its log. script is the shell script that starts the process: its arguments are the program and the program's arguments.
func serve(t *testing.T, script, dir string) (c *exec.Cmd, at string, log *child.Tail) {
	c = exec.Command("sh", "-c", script, os.Args[0], "-test.run=^TestIdleConnections$")
	c.Env = append(os.Environ(), servedFolder+"="+dir)
	log = &child.Tail{}
	c.Stderr = log
	out, err := c.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, c.Start())
	t.Cleanup(func() { c.Process.Kill() })
	line, err := bufio.NewReader(out).ReadString('\n')
	require.NoError(t, err, log.String())
	return c, strings.TrimPrefix(strings.TrimSpace(line), "listening on http://"), log
}

// ServerMain runs the server of the target native. server_test.go sets it.
var ServerMain func()

// TestIdleConnections checks that idle connections neither stop a program nor keep other clients out.
func TestIdleConnections(t *testing.T) {
	if dir := os.Getenv(servedFolder); dir != "" {
		os.Args = []string{"served", "--listen", "127.0.0.1:0", "--data", dir}
		ServerMain()
	}
	sample.SlowAndConcurrent(t, "it opens 10,000 connections, and waits for several seconds")
	const few = 256 // descriptors of the program
	dir := t.TempDir()
	c, at, log := serve(t, fmt.Sprintf(`ulimit -n %d && exec "$0" "$@"`, few), dir)

	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: time.Minute}
	bump := func() string {
		resp, err := client.Post("http://"+at+"/v1/Counter/1/Bump", "", nil)
		require.NoError(t, err, log.String())
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		require.Equal(t, 200, resp.StatusCode, "%s", body)
		return string(body)
	}
	resp, err := client.Post("http://"+at+"/v1/NewCounter", "", strings.NewReader("[1]"))
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())

	idle := min(10_000, openfiles.Limit()-few)
	require.Greater(t, idle, 2*few, "the test needs more descriptors than the program has")
	bumps := 0
	for i := range idle {
		conn, err := net.Dial("tcp", at)
		require.NoError(t, err)
		defer conn.Close()
		if i%3 == 0 { // half a request does not count as one
			_, _ = io.WriteString(conn, "POST /v1/Counter/1/Bump HTTP/1.1\r\nHost: ")
		}
		if i%100 == 0 {
			bump()
			bumps++
		}
	}
	t.Logf("%d connections are held", idle)

	// The engine rewrites guard-logs about every second while there is work, which takes descriptors.
	guard := filepath.Join(dir, Folder, "guard-logs")
	for seen, times := "", 0; times < 4; {
		bump()
		bumps++
		info, err := os.Stat(guard)
		require.NoError(t, err)
		if now := info.ModTime().String(); now != seen {
			seen, times = now, times+1
		}
	}
	require.Contains(t, bump(), fmt.Sprintf(`"result":%d}`, bumps+1))
	require.NoError(t, c.Process.Signal(syscall.SIGTERM))
	require.NoError(t, c.Wait(), log.String())
	require.NotContains(t, log.String(), "too many open files")
}
