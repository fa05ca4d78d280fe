// This file tests goroutines that return errors, and signals that come after the timer of another goroutine.

package clustertest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestGoroutineErrorsAndTimeouts(t *testing.T) {
	sample.Slow(t, "it builds a program for three targets")
	b := newBuilder(t)
	for _, target := range []string{"native", "statefun", "beam"} {
		t.Run(target, func(t *testing.T) {
			exe := b.compile(target, b.root, "./internal/testing/clustertest/testdata/goroutines")
			j := jobs{startNode(t, exe, append(durable(t, target), "--virtual-clock")...)}
			testLateVotes(j)
			testReturnedErrors(j)
		})
	}
}

func testReturnedErrors(j jobs) {
	j.begin("dropped", "Drop")
	j.advance(2 * time.Minute)
	list, err := j.client.Processes(j.t.Context(), 0, false)
	require.NoError(j.t, err)
	require.Len(j.t, list.Processes, 1)
	var dropped []string
	for _, s := range (callers{j}).show("request=" + list.Processes[0].Request).History {
		if s.Kind == "returned" {
			require.True(j.t, strings.HasPrefix(s.At, "goroutines.go:"), s)
			dropped = append(dropped, s.Error)
		}
	}
	require.ElementsMatch(j.t, []string{"checked", "pure", "read", "declined", "heartbeat: context canceled"}, dropped)
	j.ends("dropped", "slow;done;")

	j.begin("canceled", "Own", true)
	j.ends("canceled", "slow;")

	j.begin("failed", "Own", false)
	j.call("Job/failed/Raise")
	j.advance(time.Minute)
	list, err = j.client.Processes(j.t.Context(), 0, true)
	require.NoError(j.t, err)
	var failures []string
	for _, p := range list.Processes {
		failures = append(failures, p.Detail)
	}
	require.ElementsMatch(j.t, []string{"declined", "checked", "checked", "heartbeat: context canceled"}, failures)
}

func testLateVotes(j jobs) {
	all := []string{"cancel", "send", "sleep", "ticker", "reminder"}
	for i, x := range []struct {
		forms     []string
		minutes   time.Duration
		size      int
		how, want string
	}{
		{all, 30, 1, "send", "1;"},
		{all, 90, 1, "select", "expired;1;"},
		{all, 90, 0, "send", "expired;1;"},
		{all, 90, 0, "close", "expired;0;"},
		{all[:1], 90, 0, "select", "1;"}, // the sender was told that the vote is received
	} {
		var ids []string
		for _, form := range x.forms {
			ids = append(ids, fmt.Sprint(form, i))
			j.begin(ids[len(ids)-1], "Await", form, x.size)
		}
		j.pass(x.minutes * time.Minute)
		j.call("VoteAll", ids, x.how)
		for _, id := range ids {
			j.ends(id, x.want)
		}
	}
	// A timer does not overtake a vote that it has seen, or that its own process has sent before.
	j.begin("poll", "Await", "poll", 1)
	j.begin("own", "Await", "own", 1)
	j.pass(2 * time.Hour)
	j.call("Job/poll/Finish")
	j.ends("poll", "voted;1;")
	j.ends("own", "1;")
}
