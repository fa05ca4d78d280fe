// This file runs deployments whose mirror has several shards, each on a gateway of its own. The
// tests play the engine, and write the feed part by part.

package mirror_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/cluster/mirror"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/txn"
)

// A valve is a gateway's view of the feed. It hides the records from the offset end on.
type valve struct {
	feed.Log
	end atomic.Int64
}

func (v *valve) Fetch(from int64, wait time.Duration) (kafka.Batch, error) {
	b, err := v.Log.Fetch(from, wait)
	if end := v.end.Load(); b.Next > end {
		b.Records = slices.DeleteFunc(b.Records, func(r kafka.Record) bool { return r.Offset >= end })
		b.Next = max(from, end)
		time.Sleep(wait)
	}
	return b, err
}

// A sharded is a deployment with several shards.
type sharded struct {
	*deployment
	shards   int
	options  []func(*mirror.Options)
	replicas []*replica // by shard
	asker    *member    // has no replica

	balances map[string]int // after all transactions, even if their parts are not in the feed
	last     int64          // the newest transaction
}

// A replica is a gateway with one shard.
type replica struct {
	*member
	dir  string
	feed *valve
}

// newSharded returns a deployment without gateways.
func newSharded(t *testing.T, shards int) *sharded {
	s := &sharded{deployment: newDeployment(t), shards: shards, balances: map[string]int{}}
	require.NoError(t, s.control.SetShards(t.Context(), shards))
	// Without a pause, the fake clock would make the old state count as just read.
	time.Sleep(time.Millisecond)
	require.NoError(t, s.control.Begin(t.Context()))
	return s
}

// deployShards is like deploy, with three shards and without an account.
func deployShards(t *testing.T, test func(*testing.T, *sharded), options ...func(*mirror.Options)) {
	inBubble(t, func(t *testing.T) {
		s := newSharded(t, 3)
		s.options = options
		s.startAll()
		settle()
		test(t, s)
	})
}

// gateway starts a gateway with the given shards.
func (s *sharded) gateway(change func(*mirror.Options), shards ...int) *member {
	return s.join(append(slices.Clone(s.options), func(o *mirror.Options) {
		o.Shards, o.Keeps = s.shards, func(shard int) bool { return slices.Contains(shards, shard) }
	}, change)...)
}

func unchanged(*mirror.Options) {}

func (s *sharded) startAll() {
	for shard := range s.shards {
		s.replicas = append(s.replicas, s.startReplica(shard, s.t.TempDir()))
	}
	s.asker = s.gateway(unchanged)
}

func (s *sharded) startReplica(shard int, dir string) *replica {
	r := &replica{dir: dir, feed: &valve{Log: s.feedLog}}
	r.release()
	r.member = s.gateway(func(o *mirror.Options) { o.Dir, o.Feed, o.Lossy = dir, r.feed, true }, shard)
	return r
}

func (r *replica) release() { r.feed.end.Store(math.MaxInt64) }

func (r *replica) close() {
	r.leave()
	r.stop()
}

// hold keeps a shard's replica from reading what is appended from now on.
func (s *sharded) hold(shard int) {
	s.feedLog.mu.Lock()
	defer s.feedLog.mu.Unlock()
	s.replicas[shard].feed.end.Store(int64(len(s.feedLog.records)))
}

func (s *sharded) restart(shard int) {
	s.replicas[shard].close()
	s.replicas[shard] = s.startReplica(shard, s.replicas[shard].dir)
}

// key returns the nth key of the form prefix + number that belongs to a shard.
func (s *sharded) key(prefix string, shard, n int) string {
	for i := 0; ; i++ {
		if key := fmt.Sprint(prefix, i); mirror.ShardOf("", key, s.shards) == shard {
			if n == 0 {
				return key
			}
			n--
		}
	}
}

// account opens the nth account of a shard, with a balance of 100.
func (s *sharded) account(shard, n int) string {
	key := s.key("a", shard, n)
	s.append(s.decide(s.write(key, 100))...)
	return key
}

func stateOf(t testing.TB, owner string, balance int) []byte {
	p := gatewaytest.Program()
	ty := *p.Types[0]
	ty.Enc = func(e *runner.Enc, _ any) {
		e.Map(2)
		e.String("owner")
		e.String(owner)
		e.String("Balance")
		e.Int(int64(balance))
	}
	state, err := p.EncodeState(&ty, ty.New(), math.MaxInt)
	require.NoError(t, err)
	return state
}

// write adds an amount to an account in the engine, and returns the part for that.
func (s *sharded) write(key string, amount int) txn.Part {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.balances[key] += amount
	at, state := runner.Address{Key: key}, stateOf(s.t, key, s.balances[key])
	p := txn.Part{Type: "Account", Key: key, Access: txn.Written, Before: txn.Checksum(s.cells[at].Value), Value: state}
	s.cells[at] = txn.Cell{Value: state}
	return p
}

func read(key string) txn.Part { return txn.Part{Type: "Account", Key: key} }

// decide turns parts into the parts of a new transaction with a recorded request.
func (s *sharded) decide(parts ...txn.Part) []txn.Part {
	s.last++
	for i := range parts {
		parts[i].Epoch, parts[i].Tx, parts[i].Of = s.control.Epoch(), s.last, len(parts)
	}
	p := &parts[0]
	p.ID, p.Time = fmt.Sprint("request-", s.last), time.Now()
	p.Record = &txn.Record{Outcome: txn.Outcome{ID: p.ID, Result: []byte("null")}, Time: p.Time, Method: "Account.Deposit", Entity: p.Name(), Arguments: []byte("[1]")}
	return parts
}

// transfer returns the two parts of a transfer.
func (s *sharded) transfer(from, to string, amount int) []txn.Part {
	return s.decide(s.write(from, -amount), s.write(to, amount))
}

// append writes parts into the feed.
func (s *sharded) append(parts ...txn.Part) {
	records, err := feed.Records(names.Feed, parts)
	require.NoError(s.t, err)
	s.divert(records)
}

// processPart returns the part that stores the process p, or that removes the process if p is nil.
func processPart(t testing.TB, key string, revision int64, p *execution.Process) txn.Part {
	part := txn.Part{Key: key, Access: txn.Written, Before: revision}
	if p != nil {
		p.Hash = gatewaytest.Program().Hash
		var err error
		part.Value, err = json.Marshal(p)
		require.NoError(t, err)
	}
	return part
}

// asking begins a query, and returns once the query's barrier is in the feed. The returned function
// waits for the balances, and returns them in the order of the keys.
func (m running) asking(keys ...string) func() string {
	var selections []api.Selection
	for _, key := range keys {
		selections = append(selections, api.Selection{Type: "Account", Key: key})
	}
	result := inBackground(func() string {
		found, err := m.Query(context.Background(), selections...)
		if err != nil {
			return err.Error()
		}
		var balances []int
		for _, f := range found.Select {
			var state struct{ Balance int }
			if len(f.Entities) == 1 && json.Unmarshal(f.Entities[0].State, &state) == nil {
				balances = append(balances, state.Balance)
			}
		}
		return fmt.Sprint(balances)
	})
	synctest.Wait()
	return result
}

func inBackground(f func() string) func() string {
	result := make(chan string, 1)
	go func() { result <- f() }()
	return sync.OnceValue(func() string { return <-result })
}

// textOf returns the result of a query as JSON, or its error.
func (m running) textOf(selections ...api.Selection) string {
	found, err := m.Query(context.Background(), selections...)
	if err != nil {
		return err.Error()
	}
	text, err := json.Marshal(found)
	return fmt.Sprint(string(text), err)
}
