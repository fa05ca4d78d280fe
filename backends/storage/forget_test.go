// This file tests how long request ids and responses are kept.

package storage

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/workflow/track"
)

const forgetPeriod = 80 * time.Hour

// An aging is a data folder with a counter, and a clock that the test moves.
type aging struct {
	t          *testing.T
	e          *Engine
	o          Options
	replicated bool
	elapsed    atomic.Int64
	stop       func()
}

// aloneAndReplicated runs a test in both roles. The engine begins without Options.ForgetIDs, and so stores ids like earlier releases.
func aloneAndReplicated(t *testing.T, test func(*testing.T, *aging)) {
	for _, name := range []string{"alone", "replicated"} {
		t.Run(name, func(t *testing.T) {
			a := &aging{t: t, replicated: name == "replicated", stop: func() {}}
			a.o = Options{fs: vfs.NewMem(), Hold: true, Clock: a.now}
			a.restart(0)
			defer func() { a.stop() }()
			require.Equal(t, "1", call(t, a.e, "new", "NewCounter", "", `[1]`))
			test(t, a)
		})
	}
}

func (a *aging) now() time.Time {
	return time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).Add(time.Duration(a.elapsed.Load()))
}

// restart opens the folder again, with the given Options.ForgetIDs.
func (a *aging) restart(forget time.Duration) {
	a.stop()
	a.o.ForgetIDs = forget
	if !a.replicated {
		a.e = open(a.t, "data", a.o)
		a.stop = func() { require.NoError(a.t, a.e.Close()) }
		return
	}
	f, err := OpenStandby("data", gatewaytest.Program(), gatewaytest.Text(), a.o)
	require.NoError(a.t, err)
	l, err := f.Lead(standby.Term{Log: localLog{Folder: f}, Context: a.t.Context()})
	require.NoError(a.t, err)
	a.e = l.(*leading).Engine
	a.stop = func() { require.NoError(a.t, errors.Join(l.Close(), f.Close())) }
}

// wait moves the clock, and lets the engine forget what is due.
func (a *aging) wait(d time.Duration) {
	a.elapsed.Add(int64(d))
	require.NoError(a.t, forgetter{a.e}.run(a.t.Context()))
}

func (a *aging) bump(id string) string { return call(a.t, a.e, id, "Counter.Bump", "1", ``) }

func (a *aging) has(prefix []byte) bool {
	some, err := hasKeys(a.e.db, prefix, after(prefix))
	require.NoError(a.t, err)
	return some
}

func (a *aging) do(f func(*executor)) {
	require.NoError(a.t, a.e.onExecutor(func(x *executor) error { f(x); return nil }))
}

func TestChosenIDsAreForgotten(t *testing.T) {
	aloneAndReplicated(t, func(t *testing.T, a *aging) {
		generated := api.NewID(a.now())
		a.bump(generated)
		for i := range 2500 { // several batches
			a.bump(fmt.Sprint("old-", i))
		}
		a.elapsed.Add(int64(10 * forgetPeriod))
		a.restart(forgetPeriod)
		require.Equal(t, forgetPeriod, a.e.IDRetention())
		a.wait(0)
		a.bump("young")
		a.wait(forgetPeriod)
		require.Equal(t, "Expired", a.bump("old-0"), "its age counts from when the option was set")

		a.restart(forgetPeriod)
		a.wait(time.Second)
		require.False(t, a.has(requestKey("old-")))
		require.Equal(t, "Expired", a.bump("young"))
		require.Equal(t, "2503", a.bump("old-0"))
		require.Equal(t, "2503", a.bump("old-0"))

		a.wait(forgetPeriod)
		require.Equal(t, "2504", a.bump("young"))
		require.Equal(t, "Expired", a.bump("old-0"), "its age counts from its second run")
		require.Equal(t, "Expired", a.bump(generated))
	})
}

func TestIDsOfProcessesAreKept(t *testing.T) {
	aloneAndReplicated(t, func(t *testing.T, a *aging) {
		a.restart(forgetPeriod)
		workflow := &process.Process{ID: 1, Track: track.Track{Request: "workflow", Called: "Job"}}
		timer := &process.Process{ID: 2, Track: track.Track{Request: "timer"}}
		for _, p := range []*process.Process{workflow, timer} {
			a.bump(p.Track.Request)
			a.do(func(x *executor) { x.changeProcess(processChange{after: p}) })
		}
		for range 3 {
			a.wait(2 * forgetPeriod)
		}
		require.False(t, a.has(requestKey("new")))
		require.Equal(t, "Expired", a.bump("workflow"))
		require.Equal(t, "Expired", a.bump("timer"))

		a.wait(forgetPeriod / 2)
		ended := *workflow
		ended.Track.Ended = a.now().UnixNano()
		a.do(func(x *executor) {
			x.changeProcess(processChange{before: workflow, after: &ended})
			x.changeProcess(processChange{before: timer})
		})
		a.elapsed.Add(int64(forgetPeriod / 2))
		require.Eventually(t, func() bool { return !a.has(calledKey("workflow")) }, time.Minute, 10*time.Millisecond)
		a.bump("later")
		a.wait(time.Second)
		require.False(t, a.has(requestKey("timer")))
		require.Equal(t, "Expired", a.bump("workflow"), "its age counts from its end")

		a.wait(forgetPeriod + time.Second)
		require.False(t, a.has(requestKey("")))
		require.False(t, a.has(finishedKey("")))
	})
}

func TestStoredMilestonesOfVersion1(t *testing.T) {
	aloneAndReplicated(t, func(t *testing.T, a *aging) {
		a.bump("second")
		a.bump("third")
		a.do(func(x *executor) {
			x.group.puts = append(x.group.puts,
				keyValue{[]byte("mmilestones v1"), []byte(`[{"position":1,"time":"2099-01-01T00:00:00Z"},{"position":2,"time":"2026-01-01T00:00:00Z"}]`)},
				keyValue{[]byte("fnew"), []byte{0, 0, 0, 0, 0, 0, 0, 3}})
		})
		a.restart(forgetPeriod)
		a.wait(forgetPeriod + time.Second)
		require.True(t, a.has(requestKey("new")))
		require.False(t, a.has(requestKey("second")))
		require.True(t, a.has(requestKey("third")))
	})
}

func TestIDsOutlastResponses(t *testing.T) {
	for _, d := range []time.Duration{-1, time.Hour} {
		_, err := Open(t.TempDir(), gatewaytest.Program(), gatewaytest.Text(), Options{ForgetIDs: d})
		require.ErrorContains(t, err, "shorter than the horizon")
		_, err = OpenStandby(t.TempDir(), gatewaytest.Program(), gatewaytest.Text(), Options{ForgetIDs: d})
		require.ErrorContains(t, err, "shorter than the horizon")
	}
}

func TestDroppedResponsesWarn(t *testing.T) {
	aloneAndReplicated(t, func(t *testing.T, a *aging) {
		var log strings.Builder
		a.o.HistoryCount, a.o.Log = 3, slog.New(slog.NewTextHandler(&log, nil))
		a.restart(0)
		registry := prometheus.NewRegistry()
		registry.MustRegister(a.e.metrics.dropped)
		for i, step := range []struct {
			wait                        time.Duration
			requests, dropped, warnings int
		}{{48 * time.Hour, 3, 0, 0}, {0, 5, 5, 1}, {time.Hour, 2, 7, 2}} {
			a.elapsed.Add(int64(step.wait))
			for n := range step.requests {
				a.bump(fmt.Sprint(i, "-", n))
			}
			metrics, err := registry.Gather()
			require.NoError(t, err)
			require.EqualValues(t, step.dropped, metrics[0].Metric[0].Counter.GetValue())
			require.Equal(t, step.warnings, strings.Count(log.String(), "raise the option history"))
		}
	})
}
