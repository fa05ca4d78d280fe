// This file continues deployments of earlier releases.

package clustertest

import (
	"context"
	"fmt"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// TestReleasesContinue kills a server of a release under load, together with Kafka and Flink, and starts today's server on its folder. It needs the
// history of the repository.
func TestReleasesContinue(t *testing.T) {
	sample.With(t, sample.Engines)
	for _, release := range []struct {
		commit string
		flags  map[string]string // by target
	}{
		{"6a4b7a0", map[string]string{"statefun": "--engine=flink", "beam": "--engine=local"}},
		{"a210fe60", map[string]string{"statefun": "--workers=2", "beam": "--workers=2"}},
		{"fab77b21", map[string]string{"statefun": "--workers=2", "beam": "--workers=2"}},
		{"971087c0", map[string]string{"statefun": "--workers=2", "beam": "--workers=2"}},
	} {
		t.Run(release.commit, func(t *testing.T) {
			today := newBuilder(t)
			old := today.released(release.commit)
			for _, target := range []string{"statefun", "beam"} {
				t.Run(target, func(t *testing.T) {
					old.t, today.t = t, t
					args := []string{release.flags[target], "--data", t.TempDir()}
					testContinues(t, release.commit != "6a4b7a0", newNode(t, old.compile(target, old.root, "./examples/bank"), args...), newNode(t, today.compile(target, today.root, "./examples/bank"), args...))
				})
			}
		})
	}
}

// released returns a builder with the sources of a release.
func (b builder) released(commit string) builder {
	old := builder{b.t, b.t.TempDir(), b.t.TempDir(), nil, ""}
	archive := filepath.Join(old.dir, "release.tar")
	old.run(b.root, "git", "archive", "--output", archive, commit)
	old.run(old.root, "tar", "-xf", archive)
	old.run(old.root, "go", "build", "-ldflags=-s -w", "-o", old.dir, "./cmd/sfc")
	return old
}

func testContinues(t *testing.T, hasFeed bool, old, today *node) {
	const accounts, clients, opening = 40, 16, 1_000_000
	transfer := func(i int) (from, to, amount int) { return i % accounts, (i + 1 + i/accounts%7) % accounts, 1 + i }
	send := func(ctx context.Context, n *node, id, name string, args ...any) bool {
		for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
			if a, err := n.client.Call(ctx, api.Request{ID: id, Name: name, Args: args}); err == nil && a.Code != "Unavailable" {
				return assert.Empty(t, a.Code, a.Detail)
			}
		}
		return false
	}
	pay := func(ctx context.Context, n *node, i int) bool {
		from, to, amount := transfer(i)
		return send(ctx, n, fmt.Sprint("transfer-", i), "Transfer", strconv.Itoa(from), strconv.Itoa(to), amount)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	require.NoError(t, old.Restart(t.Context()))
	for i := range accounts {
		require.True(t, send(ctx, old, fmt.Sprint("open-", i), "Open", strconv.Itoa(i), opening))
	}
	var sent atomic.Int64
	var acknowledged sync.Map
	var running sync.WaitGroup
	load, stop := context.WithCancel(ctx)
	defer stop()
	for range clients {
		running.Go(func() {
			for i := int(sent.Add(1)); pay(load, old, i); i = int(sent.Add(1)) {
				acknowledged.Store(i, true)
			}
		})
	}
	require.Eventually(t, func() bool { return sent.Load() > 300 }, 5*time.Minute, time.Millisecond)
	require.NoError(t, old.Kill())
	stop()
	running.Wait()

	require.NoError(t, today.Restart(t.Context()))
	var gained [accounts]int
	for i := 1; i <= int(sent.Load())+50; i++ {
		from, to, amount := transfer(i)
		gained[from], gained[to] = gained[from]-amount, gained[to]+amount
		if _, ok := acknowledged.Load(i); !ok || i%2 == 0 { // the odd ones would show a loss, and the even ones a repetition
			running.Go(func() { assert.True(t, pay(ctx, today, i)) })
		}
	}
	running.Wait()
	for i, sum := range gained {
		require.Equal(t, strconv.Itoa(opening+sum), today.ok(today.client.Call(ctx, request(fmt.Sprintf("Account/%d/Balance", i)))), "account %d", i)
	}
	if !hasFeed {
		_, err := today.client.Operate(ctx, api.Operation{Name: "mirror"}, func(string) {})
		require.NoError(t, err)
	}
	found, err := today.client.Query(ctx, api.Selection{Type: "Account", Limit: 2 * accounts})
	today.ok(found.Answer, err)
	require.Len(t, found.Select[0].Entities, accounts)
	for _, e := range found.Select[0].Entities {
		require.JSONEq(t, today.ok(today.client.State(ctx, "Account", e.Key)), string(e.State))
	}
}
