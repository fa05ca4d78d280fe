// This file tests how mirrors follow the feed, notice gaps, and are rebuilt.

package mirror_test

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/storage"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

func TestMirrorsAgree(t *testing.T) {
	t.Parallel()
	e := withFeed(t)
	first := e.start(t.TempDir())
	changed, stop := first.Watch(gatewaytest.Program().Types[0], "ann")
	defer stop()
	e.open("ann", 10)
	<-changed
	e.open("bob", 20)
	e.deposit("ann", 30)
	require.Equal(t, "Application", e.call("failed", "Account.Deposit", "bob", "[-1]"))
	require.Equal(t, "20", e.call("read", "Account.Balance", "bob", "[]"))
	for _, m := range []running{first, e.start(t.TempDir())} {
		require.Equal(t, "4: ann=40 bob=20", m.accounts())
		require.Equal(t, "4: bob=20", m.query(time.Minute, api.Selection{Type: "Account", Where: "Balance < 25"}), "by the index")
		require.NoError(t, m.Read(t.Context(), func(db *storage.Engine) error {
			record, err := db.Recorded(t.Context(), "failed")
			require.NoError(t, err)
			require.Equal(t, `4 Account/bob {"amount":-1} Application`, fmt.Sprint(record.Position, " ", record.Entity, " ", string(record.Arguments), " ", record.Err.Code))
			return nil
		}))
	}
}

func TestRestartInTheMiddleOfATransaction(t *testing.T) {
	t.Parallel()
	e, dir := withFeed(t), t.TempDir()
	m := e.start(dir)
	ann, bob := e.without(func() { e.open("ann", 1) }), e.without(func() { e.open("bob", 2) })
	require.NoError(t, e.client.Send(ann[0], bob[0], ann[1]))
	require.Eventually(t, func() bool { return m.Status().Applied == 1 }, time.Minute, 10*time.Millisecond)
	require.Contains(t, m.query(100*time.Millisecond, api.Selection{Type: "Account"}), "has not caught up")
	m.stop()
	require.NoError(t, e.client.Send(bob[1]))
	require.Equal(t, "2: ann=1 bob=2", e.start(dir).accounts())
}

func TestStopAppliesAnsweredRequests(t *testing.T) {
	t.Parallel()
	e, dir := withFeed(t), t.TempDir()
	e.open("ann", 0)
	for i := range 5 {
		m := e.start(dir)
		require.Equal(t, fmt.Sprint(1+2*i, ": ann=", 2*i), m.accounts())
		before := m.Status().Applied
		e.deposit("ann", 1)
		e.deposit("ann", 1)
		m.stop()
		require.Equal(t, before+2, m.Status().Applied)
	}
}

// outrun starts a mirror, and makes deposits for ann until that mirror has deleted the beginning of
// the feed.
func (e *engine) outrun() (m running, deposits int) {
	m = e.start(e.t.TempDir(), func(o *mirror.Options) { o.SnapshotAfter = 1 })
	// Each snapshot needs several times as many deposits as the previous one, so they start slowly.
	for ; e.oldest(names.Snapshots) == 0; time.Sleep(100 * time.Millisecond) {
		require.Less(e.t, deposits, 50_000, "the first snapshot is never deleted")
		for range 1 + deposits/10 {
			e.deposit("ann", 1)
			deposits++
		}
	}
	require.Greater(e.t, e.oldest(names.Feed), int64(10))
	return m, deposits
}

func TestSnapshotsBoundTheFeed(t *testing.T) {
	sample.SlowAndConcurrent(t, "it waits for snapshots")
	t.Parallel()
	e, dir := withFeed(t), t.TempDir()
	e.open("ann", 0)
	outrun := e.start(dir)
	require.Equal(t, "1: ann=0", outrun.accounts())
	outrun.stop()
	m, deposits := e.outrun()
	want := fmt.Sprint(1+deposits, ": ann=", deposits)
	require.Equal(t, want, m.accounts())
	require.Equal(t, want, e.start(t.TempDir()).accounts(), "a new gateway")
	require.Equal(t, want, e.start(dir).accounts(), "one that the feed has outrun")
}

func TestTheOnlyMirrorDeletesTheFeed(t *testing.T) {
	t.Parallel()
	alone := func(o *mirror.Options) { o.Snapshots, o.SnapshotAfter = nil, 1 }
	e := withFeed(t)
	e.open("ann", 5)
	m := e.start(t.TempDir(), alone)
	require.Eventually(t, func() bool { return e.oldest(names.Feed) >= 2 }, time.Minute, 10*time.Millisecond)
	m.stop()
	m = e.start(t.TempDir(), alone)
	require.Contains(t, m.accounts(), "the mirror has a gap", "its folder is lost")
	m.rebuild(e.keys)
	require.Equal(t, "1: ann=5", m.accounts())
}

func TestGaps(t *testing.T) {
	sample.SlowAndConcurrent(t, "it waits for a mirror after each gap")
	t.Parallel()
	for name, c := range map[string]struct {
		fault      func(e *engine)
		says, want string
	}{
		"a write is missing": {func(e *engine) {
			e.without(func() { e.deposit("ann", 1) })
			e.deposit("ann", 2)
		}, "the feed lacks a change of Account/ann", "ann=13"},
		"a write is replayed": {func(e *engine) {
			records := e.without(func() { e.deposit("ann", 1) })
			require.NoError(e.t, e.client.Send(append(records, records...)...))
		}, "the feed lacks a change of Account/ann", "ann=11"},
		"Kafka aborts a checkpoint with a write":      {func(e *engine) { e.abort(e.without(func() { e.deposit("ann", 4) })) }, "Account/ann", "ann=14"},
		"Kafka aborts a checkpoint with a new entity": {func(e *engine) { e.abort(e.without(func() { e.open("bob", 7) })) }, "Account/bob", "ann=10 bob=7"},
		"a server says so": {func(e *engine) {
			require.NoError(e.t, feed.AppendGap(e.client.Partition(names.Feed, 0), "the job was restored"))
		}, "the job was restored", "ann=10"},
		"a record is of a later release": {func(e *engine) {
			require.NoError(e.t, e.client.Send(kafka.Record{Topic: names.Feed, Key: []byte("k"), Value: []byte{99}}))
		}, "kind 99", "ann=10"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e, dir := withFeed(t), t.TempDir()
			e.open("ann", 10)
			m, other := e.start(dir), e.start(t.TempDir())
			c.fault(e)
			for _, m := range []running{m, other} {
				require.Regexp(t, "the mirror has a gap.*"+c.says+".*sfc cluster mirror", m.accounts())
			}
			m.stop()
			m = e.start(dir)
			require.Contains(t, m.accounts(), "the mirror has a gap", "after a restart")
			m.rebuild(noKeys) // the mirror knows them all
			require.Regexp(t, `^\d: `+c.want+"$", m.accounts())
			require.Equal(t, m.accounts(), other.accounts())
			if strings.Contains(c.want, "bob") {
				require.NoError(t, m.Read(t.Context(), func(db *storage.Engine) error {
					record, err := db.Recorded(t.Context(), "open-bob")
					require.NoError(t, err)
					require.Zero(t, record.Position, "its place in the serial order is lost")
					return nil
				}))
			}
		})
	}
}

func TestRollbackIsNoGap(t *testing.T) {
	t.Parallel()
	e, other := withFeed(t), withFeed(t)
	e.open("ann", 10)
	other.open("ann", 10)
	m := e.start(t.TempDir())
	e.abort(other.without(func() { // steps that have left nothing in e
		other.deposit("ann", 1)
		other.open("bob", 2)
	}))
	e.deposit("ann", 5)
	require.Equal(t, "2: ann=15", m.accounts())
}

func TestLostPartIsRepaired(t *testing.T) {
	t.Parallel()
	for kept, at := range []string{"Account/ann", "/open-ann"} {
		e := withFeed(t)
		m := e.start(t.TempDir())
		require.NoError(t, e.client.Send(e.without(func() { e.open("ann", 10) })[kept]))
		require.Eventually(t, func() bool {
			return strings.Contains(m.query(100*time.Millisecond, api.Selection{Type: "Account"}), "a transaction at "+at+" lacks a part")
		}, time.Minute, time.Millisecond)
		m.rebuild(e.keys)
		require.Equal(t, "1: ann=10", m.accounts())
	}
}

func TestFirstMirrorUnderLoad(t *testing.T) {
	t.Parallel()
	e := newEngine(t)
	require.Empty(t, e.without(func() { e.open("ann", 0) }), "a deployment without a feed emits nothing")
	m := e.start(t.TempDir())
	require.Contains(t, m.accounts(), "keeps no feed")

	ctx, stop := context.WithCancel(t.Context())
	var load sync.WaitGroup
	n := 0
	load.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
			n++
			e.call("", "Account.Deposit", "ann", "[1]")
			e.call("", "NewCounter", "", fmt.Sprintf("[%d]", -n))
		}
	})
	m.rebuild(e.keys)
	stop()
	load.Wait()
	require.Regexp(t, fmt.Sprintf(`^\d+: ann=%d$`, n), m.accounts())
	require.Equal(t, n, strings.Count(m.query(time.Minute, api.Selection{Type: "Counter"}), "="))
	require.Equal(t, m.accounts(), e.start(t.TempDir()).accounts())
}

func TestInterruptedRebuild(t *testing.T) {
	t.Parallel()
	e := withFeed(t)
	e.open("ann", 1)
	m := e.start(t.TempDir())
	_, err := m.Rebuild(t.Context(), func(context.Context, func(string) error) error { return os.ErrClosed }, func(int64) {})
	require.ErrorIs(t, err, os.ErrClosed)
	other := e.start(t.TempDir())
	require.Contains(t, m.accounts(), "its rebuild was not finished")
	require.Contains(t, other.accounts(), "another gateway is rebuilding it")
	other.rebuild(e.keys)
	require.Equal(t, "1: ann=1", m.accounts())
}

// TestStoredFormats reads a feed, a control log and a snapshot in the first version of their formats.
func TestStoredFormats(t *testing.T) {
	t.Parallel()
	e := newEngine(t)
	text, err := os.ReadFile("testdata/v1.txt")
	require.NoError(t, err)
	for line := range strings.Lines(string(text)) {
		var topic, key, value string
		_, err := fmt.Sscanf(line, "%s %q %q", &topic, &key, &value)
		require.NoError(t, err)
		require.NoError(t, e.client.Send(kafka.Record{Topic: topic, Key: []byte(key), Value: []byte(value)}))
	}
	require.Equal(t, "4: ann=15 bob=2", e.start(t.TempDir()).accounts())
}

// BenchmarkMirror reports how many transactions a mirror stores in a second. Each has a client's id, and writes one entity with two indexes.
func BenchmarkMirror(b *testing.B) {
	const accounts, n = 10_000, 200_000
	e := withFeed(b)
	records := e.without(func() {
		for i := range accounts {
			e.open(strconv.Itoa(i), 0)
		}
		for i := range n - accounts {
			e.call(strconv.Itoa(i), "Account.Deposit", strconv.Itoa(i%accounts), "[1]")
		}
	})
	require.NoError(b, e.client.Send(records...))
	for b.Loop() {
		m := e.start(b.TempDir())
		require.Equal(b, fmt.Sprint(n, ": 0=19"), m.query(10*time.Minute, api.Selection{Type: "Account", Key: "0"}))
		m.stop()
	}
	b.ReportMetric(float64(n*b.N)/b.Elapsed().Seconds(), "transactions/s")
}
