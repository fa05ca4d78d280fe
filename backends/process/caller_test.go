// This file checks which calls outside are made and which answers count.

package process

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/runner/execution"
)

// one is a store with one process. It notes which processes run.
type one struct {
	p   Process
	ran []*Process
}

func (o *one) Due(time.Time, int) (list []*Process, next time.Time, err error) { return }
func (o *one) Process(uint64) (*Process, error)                                { p := o.p; return &p, nil }
func (o *one) Run(list []*Process) error                                       { o.ran = append(o.ran, list...); return nil }

// TestRestartEndsCalls restarts a process whose call has no outcome yet. The process then reaches a call of another function. The old call
// must not be repeated, and its answer must not be taken for that of the new one.
func TestRestartEndsCalls(t *testing.T) {
	o := &one{p: Process{ID: 1, Waits: "bank.Charge", Call: []byte("a"), Turns: 4}}
	c := &caller{ctx: t.Context(), process: o.Process, answers: make(chan answer)}
	s := &Scheduler{store: o, calls: c}
	old := callID{1, 4, 0}
	o.p.Restart(time.Now())
	require.NoError(t, s.answered(answer{callID: old}))
	require.Empty(t, o.ran, "it has not reached a call")

	o.p.Waits, o.p.Call, o.p.Turns = "mail.Send", []byte("b"), o.p.Turns+1
	c.attempt(&outsidePackage{}, old) // would panic if it made the call, because this package has no functions
	require.NoError(t, s.answered(answer{callID: old}))
	require.Empty(t, o.ran)
	require.NoError(t, s.answered(answer{callID: callID{1, o.p.Turns, 0}, results: []byte("sent")}))
	require.Len(t, o.ran, 1)
	require.Equal(t, "sent", string(o.ran[0].Answer))
}

// TestFunctionsThatDoNotReturn calls functions that panic, end their goroutine, and hang.
func TestFunctionsThatDoNotReturn(t *testing.T) {
	hangs := make(chan bool, 1)
	invoke := func(ctx context.Context, f func() int) error {
		_, err := invoke(ctx, reflect.ValueOf(f), nil, func() { hangs <- true })
		return err
	}
	require.NoError(t, invoke(t.Context(), func() int { return 1 }))
	require.ErrorContains(t, invoke(t.Context(), func() int { panic("no money") }), "panic: no money (caller_test.go:")
	require.EqualError(t, invoke(t.Context(), func() int { runtime.Goexit(); return 1 }), "it has ended its goroutine")

	ended, cancel := context.WithCancel(t.Context())
	cancel()
	answer, returned := make(chan int), make(chan error)
	go func() { returned <- invoke(ended, func() int { return <-answer }) }()
	require.True(t, <-hangs)
	answer <- 1
	require.NoError(t, <-returned)
}

// TestJournal lets the program die during two calls, of which one has ended before the fourth death.
func TestJournal(t *testing.T) {
	folder, guilty, innocent := t.TempDir(), callID{1, 2, 3}, callID{4, 5, 0}
	begin := func(j *journal, id callID, want int) func() {
		deaths, end := (&deathCounter{ledger: j}).begin(id)
		require.EqualValues(t, want, deaths)
		return end
	}
	for start := range maxDeaths + 1 {
		j := openJournal(folder, slog.Default())
		if start < suspectDeaths {
			begin(j, innocent, start)
		} else {
			begin(j, innocent, map[bool]int{true: start}[start == suspectDeaths])()
		}
		end := begin(j, guilty, start)
		if start == maxDeaths {
			end()
		}
		require.NoError(t, j.file.Close())
	}

	j := openJournal(folder, slog.Default())
	begin(j, guilty, 0)
	j.close()
	j = openJournal(folder, slog.Default())
	defer j.close()
	begin(j, guilty, 0) // a clean stop does not count

	stored := fmt.Sprintf(strings.Repeat("\x00\x00\x00\x00\x00\x00\x00%c", 4)+"cut", 1, 2, 3, 4)
	require.NoError(t, os.WriteFile(filepath.Join(folder, "outside-calls.v1"), []byte(stored), 0o600))
	j = openJournal(folder, slog.Default())
	defer j.close()
	begin(j, guilty, 4)
}

// Calls that are repeated leave half of the slots to first attempts.
func TestRepeatedCallsLeaveRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, release := make(chan uint64, 20), make(chan struct{})
		p := &outsidePackage{Outside: execution.Outside{Parallel: 4}}
		c := &caller{ctx: t.Context(), packages: map[string]*outsidePackage{"f": p}, process: func(id uint64) (*Process, error) {
			began <- id
			<-release
			return nil, Unknown(id)
		}}
		for id := range uint64(10) {
			c.change(p, func() { p.again = append(p.again, callID{process: id}) })
		}
		for id := range uint64(3) {
			c.call(callID{process: 100 + id}, "f")
		}
		synctest.Wait()
		require.Len(t, began, 4)
		require.ElementsMatch(t, []uint64{0, 1, 100, 101}, []uint64{<-began, <-began, <-began, <-began})
		close(release)
		synctest.Wait()
		require.Len(t, began, 9)
	})
}
