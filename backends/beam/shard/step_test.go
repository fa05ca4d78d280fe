// This file tests steps that use several cells, and turns that run during a commit.

package shard

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

// A transfer is a frame of a function that moves 1 between two accounts. It withdraws by ignoring the error of a negative deposit.
type transfer struct {
	fn, deposit *runner.Func
	pc          int
	accounts    [2]string
}

func (f *transfer) Func() *runner.Func { return f.fn }
func (f *transfer) Args() []any        { return []any{&f.accounts[0], &f.accounts[1]} }
func (f *transfer) Results() []any     { return nil }
func (f *transfer) Dec(d *runner.Dec)  { f.pc, f.accounts = d.Pc(), [2]string{d.String(), d.String()} }

func (f *transfer) Enc(e *runner.Enc) {
	e.Pc(f.pc)
	e.String(f.accounts[0])
	e.String(f.accounts[1])
}

func (f *transfer) Step(t *runner.Thread) runner.Op {
	if f.pc == len(f.accounts) {
		f.pc = runner.Done
		return runner.Return
	}
	call := f.deposit.New()
	*call.(interface{ Args() []any }).Args()[0].(*int) = 2*f.pc - 1
	f.pc++
	return t.Invoke(call, f.deposit.Entity, f.accounts[f.pc-1])
}

// withFeed is a deployment with a feed.
type withFeed struct{}

func (withFeed) Epoch() int64       { return 7 }
func (withFeed) Forgot(string) bool { return false }

// A bank writes requests to random partitions, and knows the balances that they must give.
type bank struct {
	*harness
	rng      *rand.Rand
	producer *kafka.Writer
	balances map[string]int
	sent     int64
	answered atomic.Int64
}

const bankAccounts = 9

// newBank returns a bank whose accounts are open, and the host that has all its shards.
func newBank(t *testing.T, shards ...int) (*bank, *Host) {
	b := &bank{harness: withoutOwners(t, len(shards), nil), rng: rand.New(rand.NewPCG(sample.Seed(t), 0)), balances: map[string]int{}}
	t.Cleanup(b.close)
	p, o := gatewaytest.Program(), &b.options
	deposit := p.Funcs[b.program.Func("Account.Deposit").ID]
	for _, name := range []string{"Gathered", "Suspended"} {
		fn := &runner.Func{Name: name, ID: len(p.Funcs), Exported: true, Suspends: true, Repeatable: name == "Gathered", Locks: []int{0}, Params: []string{"from", "to"}}
		fn.New = func() runner.Frame { return &transfer{fn: fn, deposit: deposit} }
		p.Funcs = append(p.Funcs, fn)
	}
	machine := o.Topics.Machine.Options
	machine.Program, machine.Deployment = p, withFeed{}
	o.Topics.Machine, o.Topics.Feed = txn.New(machine), "feed"
	require.NoError(t, o.Kafka.Create(1, o.Topics.Feed))
	c, err := o.Kafka.Clone() // the gateway may read the same partition
	require.NoError(t, err)
	answers, err := c.Read(o.Names.Answers, kafka.PartitionOf("bank", o.Shards), kafka.Start, func(kafka.Record) { b.answered.Add(1) })
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, errors.Join(kafka.Close(answers), c.Close())) })
	b.producer, err = o.Kafka.Writer("bank")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, b.producer.Close()) })
	for i := range bankAccounts {
		b.balances[fmt.Sprint(i)] = 0
		require.NoError(t, b.producer.Commit(b.request("NewAccount", fmt.Sprintf(`["%d",0]`, i))))
	}
	host := b.host(shards...)
	b.finish(host)
	return b, host
}

func (b *bank) request(method, arguments string) kafka.Record {
	b.sent++
	text := fmt.Appendf(nil, `{"id":"r%d","client":%t,"method":%q,"arguments":%s,"reply":"bank"}`, b.sent, b.rng.IntN(2) == 0, method, arguments)
	return kafka.Record{Topic: b.options.Names.Requests, Partition: b.rng.IntN(b.options.Shards), Value: text}
}

func (b *bank) transfer(n int) {
	var records []kafka.Record
	for range n {
		from, to, method := fmt.Sprint(b.rng.IntN(bankAccounts)), fmt.Sprint(b.rng.IntN(bankAccounts)), "Gathered"
		if b.rng.IntN(8) == 0 {
			method = "Suspended"
		}
		b.balances[from]--
		b.balances[to]++
		records = append(records, b.request(method, fmt.Sprintf("[%q,%q]", from, to)))
	}
	require.NoError(b.t, b.producer.Commit(records...))
}

// turn runs a turn that is over at once, so that most records run during its commit.
func (b *bank) turn(hosts ...*Host) {
	for _, h := range hosts {
		_, err := h.Turn(time.Millisecond, time.Now())
		require.NoError(b.t, err)
	}
}

// runAhead returns when a host has steps that it has not committed.
func (b *bank) runAhead(h *Host) {
	for h.turn.taken.Load() == 0 {
		b.transfer(20)
		h.await(time.Minute)
		b.turn(h)
	}
}

// finish runs turns until all requests are answered.
func (b *bank) finish(hosts ...*Host) {
	for end := time.Now().Add(time.Minute); b.answered.Load() < b.sent; b.turn(hosts...) {
		require.True(b.t, time.Now().Before(end), "%d of %d requests are answered", b.answered.Load(), b.sent)
	}
}

// audit replays the feed. Each of its snapshots must have the sum 0, and the last one the expected balances.
func (b *bank) audit(hosts ...*Host) {
	b.finish(hosts...)
	for key := range b.balances { // these wait for the last commit messages
		r := b.request("Gathered", fmt.Sprintf("[%q,%[1]q]", key))
		require.NoError(b.t, b.producer.Commit(r))
	}
	b.finish(hosts...)
	var decoder feed.Decoder
	var order txn.Order
	require.NoError(b.t, b.options.Kafka.Each(b.options.Topics.Feed, func(r kafka.Record) error {
		p, _, err := decoder.Decode(r)
		if p != nil {
			order.Add(p)
		}
		return err
	}))
	balances, checksums, sum := map[string]int{}, map[string]int64{}, 0
	order.Drain(func(t *txn.Transaction) {
		for _, p := range t.Parts {
			if p.Access == txn.Written {
				require.Equal(b.t, checksums[p.Key], p.Before)
				var state struct{ Balance int }
				text, _ := b.options.Topics.Machine.StateOf(runner.Address{}, p.Value)
				require.NoError(b.t, json.Unmarshal(text, &state))
				sum, balances[p.Key], checksums[p.Key] = sum+state.Balance-balances[p.Key], state.Balance, txn.Checksum(p.Value)
			}
		}
		require.Zero(b.t, sum)
	})
	require.Equal(b.t, b.balances, balances)
	require.Equal(b.t, b.sent, b.answered.Load())
}

func TestTransfersSurviveTakeovers(t *testing.T) {
	b, first := newBank(t, 0, 1, 2)
	b.transfer(300)
	b.audit(first)

	// A commit fails while the turn after it runs.
	b.runAhead(first)
	b.transfer(30)
	second := b.host(2)
	_, err := first.Turn(0, time.Now())
	require.Error(t, err)

	// A shard opens while uncommitted steps have messages for it.
	require.NoError(t, first.Open(0, Progress{}))
	b.runAhead(first)
	require.NoError(t, first.Open(1, Progress{}))
	for range 10 {
		b.transfer(5)
		b.turn(first, second)
	}

	// A host stops with uncommitted steps, and with transactions in flight.
	b.runAhead(second)
	require.NoError(t, second.Close())
	require.NoError(t, first.Open(2, Progress{}))
	b.audit(first)
}

// The shortened log must not contain the steps that have run during the commit.
func TestLogIsShortenedWhileATurnRuns(t *testing.T) {
	b, host := newBank(t, 0)
	s := host.byNumber[0]
	for host.turn.taken.Load() == 0 {
		s.Shorten, s.logged = true, minLog+s.kept
		b.transfer(100)
		b.turn(host)
	}
	require.NoError(t, host.Close())
	b.options.Folder = ""
	b.audit(b.host(0))
}

func TestForwardedRequestWithLongKey(t *testing.T) {
	b, host := newBank(t, 0, 1)
	key := strings.Repeat("k", kafka.MaxRecord-partSize)
	text := []byte(`{"id":"r","method":"Account.Balance","key":"` + key + `","reply":"bank"}`)
	require.NoError(t, b.producer.Commit(kafka.Record{Topic: b.options.Names.Requests, Partition: 1 - kafka.PartitionOf(key, 2), Value: text}))
	b.sent++
	b.finish(host)
}
