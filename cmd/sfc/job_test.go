// This file kills imports and backfills half-way, runs them again, and measures them.

//go:build linux

package main

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/child"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestKilledJobsCountOnce(t *testing.T) {
	sample.Slow(t, "it builds a program, and kills it several times")
	killJobs(t, "native", 1200, func(string, time.Duration, int) {}) // more than a page
	if sample.All() {
		killJobs(t, "statefun", 300, func(string, time.Duration, int) {})
	}
}

// BenchmarkJobs reports the time of each command, with the run that was killed, and the peak of its resident memory.
func BenchmarkJobs(b *testing.B) {
	for _, target := range []string{"native", "statefun", "beam"} {
		for _, n := range []int{10_000, 100_000} {
			b.Run(fmt.Sprintf("%s/%d", target, n), func(b *testing.B) {
				b.ReportMetric(0, "ns/op")
				killJobs(b, target, n, func(command string, took time.Duration, kib int) {
					b.ReportMetric(took.Seconds(), "s/"+command)
					b.ReportMetric(float64(kib)/1024, "MiB/"+command)
				})
			})
		}
	}
}

// killJobs imports n users and adds 7 to the balance of each. It kills both jobs when they have sent half of their requests, and runs them again.
func killJobs(t testing.TB, target string, n int, report func(command string, took time.Duration, kib int)) {
	dir := t.TempDir()
	checkout, err := filepath.Abs(filepath.Join("..", ".."))
	require.NoError(t, err)
	cmd, said := exec.Command("sfc", "run", "--target="+target, "--listen=127.0.0.1:0", "."), &child.Tail{}
	cmd.Dir, cmd.Stderr, cmd.Env = filepath.Join(dir, "shop"), said, append(os.Environ(), "SFC_MODULE="+checkout)
	require.NoError(t, os.CopyFS(cmd.Dir, os.DirFS(filepath.Join(checkout, "examples", "shop"))))
	tests, err := filepath.Glob(filepath.Join(cmd.Dir, "*_test.go"))
	require.NoError(t, err)
	for _, name := range tests {
		require.NoError(t, os.Remove(name))
	}
	require.NoError(t, os.WriteFile(filepath.Join(cmd.Dir, "go.mod"), []byte("module example.com/shop\n\ngo 1.27\n"), 0o600))
	server, err := child.Serve(t.Context(), cmd)
	require.NoError(t, err, "%s", said)
	defer func() { require.NoError(t, server.End(os.Interrupt), "%s", said) }()
	a, err := (&api.Client{Endpoint: func() string { return server.URL }}).Get(t.Context(), "/openapi.json")
	require.NoError(t, err)
	require.Equal(t, map[bool]string{false: "259200"}[target == "native"], a.Header.Get(api.HeaderRetention))

	p := newKiller(t, strings.TrimPrefix(server.URL, "http://"))
	measure := func(killAfter int, args ...string) string {
		begin, peak := time.Now(), 0
		if killAfter > 0 {
			_, kib, err := p.run(dir, killAfter, args)
			require.ErrorContains(t, err, "killed")
			peak = kib
		}
		out, kib, err := p.run(dir, 0, args)
		require.NoError(t, err)
		report(args[0], time.Since(begin), max(peak, kib))
		return out
	}
	rows, want := []byte("username,balance\n"), []byte("User,Username,Balance\n")
	for i := range n {
		rows, want = fmt.Appendf(rows, "u%06d,%d\n", i, i), fmt.Appendf(want, "u%06d,u%06[1]d,%d\n", i, i+7)
	}
	require.NoError(t, os.WriteFile(filepath.Join(dir, "users.csv"), rows, 0o600))
	require.Empty(t, measure(n/2, "import", "users.csv", "NewUser")) // a row that ran twice would fail with AlreadyExists
	require.Empty(t, measure(n/2, "backfill", "User", "Deposit", "7"))
	require.True(t, string(want) == measure(0, "query", "--format=csv", "User"), "the balances are wrong")
}

// A killer is a proxy that kills its client after a number of requests.
type killer struct {
	address string

	mu     sync.Mutex
	client *os.Process
	left   int // requests until the kill
}

func newKiller(t testing.TB, server string) *killer {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	k := &killer{address: l.Addr().String()}
	go func() {
		for from, err := l.Accept(); err == nil; from, err = l.Accept() {
			to, err := net.Dial("tcp", server)
			if err != nil {
				_ = from.Close()
				continue
			}
			go func() { _, _ = io.Copy(from, to); _ = from.Close() }()
			go func() { _, _ = io.Copy(io.MultiWriter(to, k), from); _ = to.Close() }()
		}
	}()
	return k
}

// Write counts the requests that the server has got.
func (k *killer) Write(p []byte) (int, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.left > 0 {
		if k.left -= bytes.Count(p, []byte("[")); k.left <= 0 { // each has one list of arguments
			_ = k.client.Kill()
		}
	}
	return len(p), nil
}

var peakMemory = regexp.MustCompile(`VmHWM:\s*(\d+)`)

// run runs sfc through the proxy, and returns its output and its peak memory in KiB. If killAfter is 0, the command is not killed.
func (k *killer) run(dir string, killAfter int, args []string) (out string, kib int, err error) {
	var stdout, stderr strings.Builder
	cmd := exec.Command("sfc", args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.Env = dir, &stdout, &stderr, append(os.Environ(), "SFC_ENDPOINT="+k.address, "SFC_JOURNAL=journal")
	k.mu.Lock()
	err = cmd.Start()
	k.client, k.left = cmd.Process, killAfter
	k.mu.Unlock()
	if err != nil {
		return "", 0, err
	}
	ended := make(chan error)
	go func() { ended <- cmd.Wait() }()
	for { // the peak that Wait reports includes the memory of this process
		select {
		case err := <-ended:
			if err != nil {
				err = fmt.Errorf("%w: %.1000s%s", err, &stdout, &stderr)
			}
			return stdout.String(), kib, err
		case <-time.After(10 * time.Millisecond):
			status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", cmd.Process.Pid)) // fails if it has just ended
			if m := peakMemory.FindSubmatch(status); m != nil {
				kib, _ = strconv.Atoi(string(m[1]))
			}
		}
	}
}
