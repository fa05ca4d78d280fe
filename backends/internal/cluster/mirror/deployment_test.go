// This file runs gateways that schedule processes, with logs in memory and the clock of package synctest.

package mirror_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// A memoryLog is a [feed.Log].
type memoryLog struct {
	// Append calls these hooks. They are atomic, since an election may append at any time.
	before atomic.Pointer[func(key, value []byte)]
	after  atomic.Pointer[func(key []byte)]

	mu      sync.Mutex
	records []kafka.Record
	first   int64         // offset of the oldest record that is not deleted
	grown   chan struct{} // closed and replaced by Append
}

func newLog() *memoryLog { return &memoryLog{grown: make(chan struct{})} }

func (l *memoryLog) Append(key, value []byte) (int64, error) {
	if before := l.before.Load(); before != nil {
		(*before)(key, value)
	}
	if after := l.after.Load(); after != nil {
		defer (*after)(key)
	}
	return l.add(kafka.Record{Key: slices.Clone(key), Value: slices.Clone(value)}), nil
}

func (l *memoryLog) add(r kafka.Record) int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	r.Offset = int64(len(l.records))
	l.records = append(l.records, r)
	close(l.grown)
	l.grown = make(chan struct{})
	return r.Offset
}

func (l *memoryLog) Barrier() (int64, error) {
	offset, err := l.Append([]byte("barrier"), nil)
	return offset + 1, err
}

func (l *memoryLog) Fetch(from int64, wait time.Duration) (kafka.Batch, error) {
	l.mu.Lock()
	if from == kafka.Start {
		from = l.first
	}
	const most = 10_000
	end, grown, isDeleted := int64(len(l.records)), l.grown, from < l.first
	records := slices.Clone(l.records[from:min(from+most, end)])
	l.mu.Unlock()
	if isDeleted {
		return kafka.Batch{}, kafka.ErrDeleted
	}
	if len(records) == 0 && wait > 0 {
		select {
		case <-grown:
			return l.Fetch(from, 0)
		case <-time.After(wait):
		}
	}
	return kafka.Batch{Records: records, Next: from + int64(len(records)), End: end}, nil
}

func (l *memoryLog) Delete(below int64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.first = min(max(l.first, below), int64(len(l.records)))
	return nil
}

// trim deletes all records.
func (l *memoryLog) trim() { _ = l.Delete(math.MaxInt64) }

func (l *memoryLog) oldest() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.first
}

// A link is a gateway's connection to the control log.
type link struct {
	feed.Log
	cut atomic.Bool
}

var errCut = errors.New("the test has cut the connection")

func (l *link) Append(key, value []byte) (int64, error) {
	if l.cut.Load() {
		return 0, errCut
	}
	return l.Log.Append(key, value)
}

func (l *link) Fetch(from int64, wait time.Duration) (kafka.Batch, error) {
	if l.cut.Load() {
		return kafka.Batch{}, errCut
	}
	return l.Log.Fetch(from, wait)
}

// A deployment is an engine for [withProcesses], with its logs and its bank.
type deployment struct {
	*engine
	feedLog, controlLog, replyLog *memoryLog
	snapshotLogs                  sync.Map // by shard

	hangs   atomic.Bool // new attempts of bank.Fetch time out
	calling sync.Map    // has the owners for which an attempt is running
}

func (d *deployment) snapshots(shard int) feed.Log {
	log, _ := d.snapshotLogs.LoadOrStore(shard, newLog())
	return log.(feed.Log)
}

// callTimeout ends an attempt of bank.Fetch. It is longer than a takeover.
const callTimeout = 3 * feed.Vacancy

// newDeployment returns a deployment without a feed.
func newDeployment(t testing.TB) *deployment {
	d := &deployment{feedLog: newLog(), controlLog: newLog(), replyLog: newLog()}
	d.engine = &engine{t: t, cells: map[runner.Address]txn.Cell{}, control: feed.NewControl(d.controlLog)}
	d.topics = gatewaykafka.Topics{Machine: gatewaykafka.NewMachine(withProcesses(), gateway.Options{})}.WithFeed(d.control, names.Feed)
	d.divert = func(records []kafka.Record) {
		for _, r := range records {
			_, err := d.feedLog.Append(r.Key, r.Value)
			assert.NoError(t, err)
		}
	}
	return d
}

// inBubble runs a test with the clock of package synctest. The test must not be parallel: Pebble
// keeps channels in pools, and a channel must not enter or leave a bubble.
func inBubble(t *testing.T, test func(*testing.T)) {
	emptyPools()
	defer emptyPools()
	synctest.Test(t, test)
}

// deploy runs a test of a deployment with the empty account "ann", in a bubble.
func deploy(t *testing.T, test func(*testing.T, *deployment)) {
	inBubble(t, func(t *testing.T) {
		d := newDeployment(t)
		require.NoError(t, d.control.Begin(t.Context()))
		d.open("ann", 0)
		test(t, d)
	})
}

// emptyPools empties every [sync.Pool], which takes two collections.
func emptyPools() {
	runtime.GC()
	runtime.GC()
}

// pass lets time pass, and returns when the gateways have done all that they can do by then.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// settle lets leases expire, but returns before a silent leader is replaced.
func settle() { pass(3 * feed.Lease) }

func (d *deployment) remind(owner string, seconds int) {
	assert.Equal(d.t, "null", d.call("", "Remind", "", fmt.Sprintf("[%q,%d]", owner, seconds)))
}

func (d *deployment) collect(owner string) {
	assert.Equal(d.t, "null", d.call("", "Collect", "", fmt.Sprintf("[%q]", owner)))
}

func (d *deployment) balance(owner string) string { return d.call("", "Account.Balance", owner, "[]") }

// fetch is bank.Fetch. It fails the test if attempts for an owner overlap.
func (d *deployment) fetch(ctx context.Context, owner string) int {
	_, overlaps := d.calling.LoadOrStore(owner, true)
	defer d.calling.Delete(owner)
	assert.False(d.t, overlaps, "two attempts for %s overlap", owner)
	if d.hangs.Load() {
		<-ctx.Done()
		panic("no answer")
	}
	return 100
}

// A member is a gateway that takes part in the election.
type member struct {
	running
	link     link
	attempts atomic.Int64 // of bank.Fetch
	leave    func()       // ends Schedule
}

// join starts a gateway. change, if given, changes its options.
func (d *deployment) join(change ...func(*mirror.Options)) *member {
	m := &member{link: link{Log: d.controlLog}}
	functions := map[string]any{"bank.Fetch": func(ctx context.Context, owner string) int {
		m.attempts.Add(1)
		return d.fetch(ctx, owner)
	}}
	m.running = d.startWith(mirror.Options{
		Dir: d.t.TempDir(), Program: withProcesses(), IR: gatewaytest.Text(), Horizon: time.Hour, Ask: d.ask, Processes: true,
		Control: feed.NewControl(&m.link), Feed: d.feedLog, Snapshots: d.snapshots, Replies: d.replyLog,
		OpenReplies: func(string) (feed.Log, error) { return d.replyLog, nil },
		Outside:     []execution.Outside{{Package: "bank", Timeout: callTimeout, Functions: func() map[string]any { return functions }}},
	}, change...)
	ctx, cancel := context.WithCancel(context.Background())
	var scheduling sync.WaitGroup
	scheduling.Go(func() { m.Schedule(ctx) })
	m.leave = func() {
		cancel()
		scheduling.Wait()
	}
	d.t.Cleanup(m.leave)
	return m
}

// pair starts two gateways at once, and waits for their election.
func (d *deployment) pair() (leader, follower *member) {
	a, b := d.join(), d.join()
	settle()
	require.NotEqual(d.t, a.IsLeader(), b.IsLeader(), "exactly one gateway leads")
	pass(callTimeout) // if both have claimed the leadership, the winner allows for attempts of the other
	if a.IsLeader() {
		return a, b
	}
	return b, a
}

// lists checks the list of processes. Each has the form "id method waits code", without empty parts.
func (m *member) lists(want ...string) {
	m.t.Helper()
	list, _, err := m.Processes(m.t.Context(), 0, 1000, false)
	require.NoError(m.t, err)
	var got []string
	for _, p := range list {
		got = append(got, strings.Join(strings.Fields(fmt.Sprintln(p.ID, p.Method, p.Waits, p.Code)), " "))
	}
	require.Equal(m.t, want, got)
}
