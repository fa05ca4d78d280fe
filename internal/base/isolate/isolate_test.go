//go:build unix

package isolate

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestMain(m *testing.M) {
	switch ChildOf() {
	case "":
		os.Exit(m.Run())
	case "broken":
		panic("no settings")
	}
	fmt.Print("an initializer prints half a line")
	Serve(handle)
}

var (
	stdout = os.Stdout
	held   [][]byte
)

func recurse(n int) int {
	if n < 0 {
		return 0
	}
	return recurse(n+1) + 1
}

// handle does what the body says, and returns the id of its process.
func handle(body []byte) []byte {
	switch verb, file, _ := strings.Cut(string(body), " "); verb {
	case "spin":
		for len(body) > 0 {
			body[0]++
		}
	case "block":
		select {}
	case "recurse":
		return make([]byte, recurse(0))
	case "allocate":
		for {
			held = append(held, make([]byte, 1<<20))
		}
	case "hold":
		// Hold 1.5 times the memory limit, and then block so that the watchdog sees the memory.
		for range 96 {
			held = append(held, make([]byte, 1<<20))
		}
		select {}
	case "garbage":
		for range 10_000 {
			held = [][]byte{make([]byte, 32<<10)}
		}
	case "crowded":
		return strconv.AppendUint(nil, collectionsNearTheLimit(), 10)
	case "goexit":
		runtime.Goexit()
	case "goroutine":
		go func() { panic("in a goroutine") }()
		select {}
	case "print":
		_, _ = fmt.Fprintln(stdout, "a line of a logger")
	case "pause":
		_ = os.WriteFile(file, nil, 0o600)
		_ = syscall.Kill(os.Getpid(), syscall.SIGSTOP)
		time.Sleep(3 * tick)
	}
	return strconv.AppendInt(nil, int64(os.Getpid()), 10)
}

// collectionsNearTheLimit holds 63 MiB, makes 320 MiB of garbage, and counts the collections.
func collectionsNearTheLimit() uint64 {
	var before, after runtime.MemStats
	held = [][]byte{make([]byte, 63<<20), nil}
	runtime.ReadMemStats(&before)
	for range 10 << 10 {
		held[1] = make([]byte, 32<<10)
	}
	runtime.ReadMemStats(&after)
	return uint64(after.NumGC - before.NumGC)
}

func callOf(body string, limit time.Duration) Call {
	return Call{Body: []byte(body), Time: limit, Memory: 64 << 20}
}

// poolOf returns a pool with at most the given number of children.
func poolOf(size int) *Pool {
	p := NewPool("test")
	p.slots = make(chan struct{}, size)
	return p
}

// succeed makes a call, and returns the id of the child.
func succeed(t testing.TB, p *Pool, body string) int {
	t.Helper()
	r := <-p.Start(t.Context(), callOf(body, time.Minute))
	require.NoError(t, r.Err)
	pid, err := strconv.Atoi(string(r.Body))
	require.NoError(t, err)
	return pid
}

func TestFatalCallsFailAlone(t *testing.T) {
	p := poolOf(1)
	for _, c := range []struct {
		body  string
		limit time.Duration
		want  string
	}{
		{"spin", 5 * tick, "it has exceeded its time"},
		{"block", 5 * tick, "it has exceeded its time"},
		{"recurse", time.Minute, "it has crashed: stack overflow"},
		{"allocate", time.Minute, "it has exceeded its memory"},
		{"hold", time.Minute, "it has exceeded its memory"},
		{"goexit", time.Minute, "it has crashed: exit status 0"},
		{"goroutine", time.Minute, "it has crashed: in a goroutine"},
	} {
		r := <-p.Start(t.Context(), callOf(c.body, c.limit))
		require.EqualError(t, r.Err, c.want, c.body)
		succeed(t, p, "")
	}
}

func TestHarmlessCallsKeepTheirChild(t *testing.T) {
	p := poolOf(1)
	pid := succeed(t, p, "print")
	require.NoError(t, syscall.Kill(pid, syscall.SIGTERM))
	require.Equal(t, pid, succeed(t, p, "garbage"))
}

func TestCallNearItsMemoryLimitCollectsRarely(t *testing.T) {
	r := <-poolOf(1).Start(t.Context(), callOf("crowded", time.Minute))
	require.NoError(t, r.Err)
	collections, err := strconv.Atoi(string(r.Body))
	require.NoError(t, err)
	t.Logf("%d collections", collections)
	// There is room for 16 MiB of garbage. Go's runtime needs less than half of that room itself.
	require.LessOrEqual(t, collections, 320/8)
}

func TestKilledChildFailsNoCall(t *testing.T) {
	p := poolOf(1)
	pid := succeed(t, p, "")
	require.NoError(t, syscall.Kill(pid, syscall.SIGKILL))
	require.NotEqual(t, pid, succeed(t, p, ""))
}

func TestPauseFailsNoCall(t *testing.T) {
	const limit = 30 * tick
	p, file := poolOf(1), t.TempDir()+"/paused"
	pid := succeed(t, p, "")
	reply := p.Start(t.Context(), callOf("pause "+file, limit))
	require.Eventually(t, func() bool { return os.Remove(file) == nil }, time.Minute, tick)
	time.Sleep(3 * limit)
	require.Empty(t, reply)
	for len(reply) == 0 {
		_ = syscall.Kill(pid, syscall.SIGCONT)
		time.Sleep(tick)
	}
	r := <-reply
	require.NoError(t, r.Err)
	require.Equal(t, strconv.Itoa(pid), string(r.Body))
}

func TestCallsPassOneThatHangs(t *testing.T) {
	p := poolOf(2)
	go p.keep()
	p.slots <- struct{}{}
	ctx, abandon := context.WithCancel(t.Context())
	hanging := &job{Call: callOf("block", time.Hour), ctx: ctx, reply: make(chan Reply, 1)}
	p.jobs <- hanging
	succeed(t, p, "")
	abandon()
	require.ErrorContains(t, (<-hanging.reply).Err, "killed")
}

func TestFailedStartIsNoFaultOfTheCall(t *testing.T) {
	r := <-NewPool("broken").Start(t.Context(), callOf("", time.Minute))
	require.ErrorContains(t, r.Err, "it has ended during its initialization: no settings")
	require.NotErrorIs(t, r.Err, ErrCrashed)
}

func TestHere(t *testing.T) {
	r := <-Here(t.Context(), callOf("", time.Minute), handle)
	require.Equal(t, strconv.Itoa(os.Getpid()), string(r.Body))
	require.ErrorIs(t, (<-Here(t.Context(), callOf("block", tick), handle)).Err, ErrTime)
	require.ErrorIs(t, (<-Here(t.Context(), callOf("goexit", time.Minute), handle)).Err, ErrCrashed)
}

func BenchmarkCall(b *testing.B) {
	p := poolOf(1)
	succeed(b, p, "")
	b.Run("child", func(b *testing.B) {
		for b.Loop() {
			<-p.Start(b.Context(), callOf("", time.Minute))
		}
	})
	b.Run("goroutine", func(b *testing.B) {
		for b.Loop() {
			<-Here(b.Context(), callOf("", time.Minute), handle)
		}
	})
}
