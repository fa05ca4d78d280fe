// This file tests what a leader learns about the outside calls of its predecessors.

package replica

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/runner/execution"
)

func TestQuietTimes(t *testing.T) {
	packages := []execution.Outside{
		{Timeout: 2 * time.Second, Functions: func() map[string]any { return map[string]any{"bank.Refund": nil} }},
		{Timeout: time.Hour, Functions: func() map[string]any { return map[string]any{"report.Export": nil} }},
	}
	for stored, refund := range map[string]time.Duration{
		`{"quiet":0}`:           3 * time.Second,
		`{"quiet":60000000000}`: time.Minute, // of release fab77b21
		`{"quiet":60000000000,"quiet v1":{"bank.Refund":9000000000}}`: 9 * time.Second,
		`{"quiet":60000000000,"quiet v1":{"bank.Refund":2000000000}}`: 3 * time.Second,
		`{"quiet":60000000000,"quiet v1":{"bank.Repay":2000000000}}`:  time.Minute,
	} {
		var before term
		require.NoError(t, json.Unmarshal([]byte(stored), &before))
		next := term{quietTimes: quietTimesOf(packages, before.quietTimes), Former: []string{"b", "a"}}
		require.Equal(t, refund, next.quietOf("bank.Refund"), stored)
		require.Equal(t, lease+time.Hour, next.quietOf("report.Export"), stored)
		require.Contains(t, string(encode(next)), `"former v1":["b","a"],"quiet":3601000000000,`)
	}
}

func TestPausedLeaderHasNotDied(t *testing.T) {
	d := newDeployment(t)
	d.timing.vacancy = 5
	a, b := d.start(""), d.start("")
	if d.leader([]*machine{a, b}) == 1 {
		a, b = b, a
	}
	a.node.publish(func() { d.eventually(b.leads) }) // the mutex freezes it
	former := b.view().term.Former
	require.Equal(t, a.node.self.ID, former[0])
	d.eventually(func() bool { return b.node.maxDeaths(former) == 0 })
	a.kill()
	d.eventually(func() bool { return b.node.maxDeaths(former) > 0 })
	require.EqualValues(t, 1, b.node.maxDeaths([]string{a.node.self.ID, b.node.self.ID}))
}
