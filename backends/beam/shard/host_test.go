// This file tests shards that share a host.

package shard

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/testing/sample"
)

// host returns a host with the given shards and a connection of its own.
func (h *harness) host(shards ...int) *Host {
	o, err := h.options, error(nil)
	o.Kafka, err = kafka.Connect(h.brokers, kafka.Security{})
	require.NoError(h.t, err)
	host := NewHost(o)
	h.t.Cleanup(func() { _, _ = host.Close(), o.Kafka.Close() })
	for _, number := range shards {
		require.NoError(h.t, host.Open(number, Progress{}))
	}
	return host
}

// run runs the turns of a host until the harness is closed. It calls before ahead of each.
func (h *harness) run(host *Host, before func()) {
	h.running.Go(func() {
		for !h.over() {
			before()
			if _, err := host.Turn(10*time.Millisecond, time.Now().Add(time.Hour)); err != nil {
				h.options.Log.Info("a host failed", "error", err)
			}
		}
	})
}

func TestMessagesStayInTheirHost(t *testing.T) {
	h := withoutOwners(t, 3, nil)
	h.run(h.host(0, 1, 2), func() {})
	require.Nil(t, h.ask("open", "NewAccount", "", `["a", 0]`).Err)
	for i := range 9 { // the ids belong to all shards
		require.Nil(t, h.ask(fmt.Sprint(i), "Account.Deposit", "a", "[1]").Err)
	}
	require.Equal(t, "9", string(h.ask("read", "Account.Balance", "a", "").Result))
	h.close()
	for number := range 3 {
		end, err := h.options.Kafka.End(h.options.Names.Messages, number)
		require.NoError(t, err)
		require.Zero(t, end)
	}
}

func TestHostDeletesWhatItsShardsHaveTaken(t *testing.T) {
	h := withoutOwners(t, 3, nil)
	h.options.Messages = new(atomic.Int64)
	for _, host := range []*Host{h.host(0, 1), h.host(2)} {
		h.run(host, func() { host.cleaned = time.Time{} })
	}
	require.Nil(t, h.ask("open", "NewAccount", "", `["a", 0]`).Err)
	for i := range 9 { // the ids belong to all shards
		require.Nil(t, h.ask(fmt.Sprint(i), "Account.Deposit", "a", "[1]").Err)
	}
	defer h.close()
	require.Positive(t, h.options.Messages.Load(), "messages between the hosts")
	for number := range 3 {
		end, err := h.options.Kafka.End(h.options.Names.Requests, number)
		require.NoError(t, err)
		require.Positive(t, end)
		require.Eventually(t, func() bool {
			r, err := h.options.Kafka.Read(h.options.Names.Requests, number, end-1, func(kafka.Record) {})
			if err == nil {
				err = kafka.Close(r)
			}
			return kafka.IsOutOfRange(err)
		}, time.Minute, 10*time.Millisecond)
	}
}

func TestNewOwnerFencesTheHost(t *testing.T) {
	h := withoutOwners(t, 2, nil)
	defer h.close()
	old := h.host(0, 1)
	all, err := old.byNumber[1].all()
	require.NoError(t, err)
	require.Contains(t, all, old.byNumber[1].record(keyHost, []byte(old.id)), "a shortened log names the host")
	h.host(1)
	request := []byte(`{"id":"r","method":"NewAccount","arguments":["a",0],"reply":"g/1"}`)
	require.NoError(t, h.options.Kafka.Send(kafka.Record{Topic: h.options.Names.Requests, Key: []byte("r"), Value: request}))
	_, err = old.Turn(time.Minute, time.Now().Add(time.Hour))
	require.Error(t, err)
	_, open := old.Progress(0)
	require.False(t, open)
	require.ErrorContains(t, old.Open(0, Progress{Requests: 5}), "its topics were lost")
	require.NoError(t, old.Open(0, Progress{}))
}

// The log has the stored record that names a host, and a transaction that this host has left open.
func TestCrashedHostDoesNotBlockTheLog(t *testing.T) {
	h := withoutOwners(t, 1, nil)
	defer h.close()
	text, err := os.ReadFile("testdata/host-v1")
	require.NoError(t, err)
	key, id, _ := strings.Cut(strings.TrimSpace(string(text)), "\t")
	require.NoError(t, h.options.Kafka.Send(kafka.Record{Topic: h.options.Names.Log, Key: []byte(key), Value: []byte(id)}))
	c := sarama.NewConfig()
	c.Producer.Idempotent, c.Producer.RequiredAcks, c.Producer.Return.Successes, c.Net.MaxOpenRequests = true, sarama.WaitForAll, true, 1
	c.Version, c.Producer.Transaction.ID, c.Producer.Transaction.Timeout = sarama.V3_0_0_0, id, 15*time.Minute
	crashed, err := sarama.NewSyncProducer(h.brokers, c)
	require.NoError(t, err)
	require.NoError(t, crashed.BeginTxn())
	_, _, err = crashed.SendMessage(&sarama.ProducerMessage{Topic: h.options.Names.Log, Key: sarama.StringEncoder(keyValue + "Account/a"), Value: sarama.StringEncoder("x")})
	require.NoError(t, err)
	require.NoError(t, crashed.Close())
	require.Empty(t, cellsOf(t, h.host(0).byNumber[0]))
}

func TestTwoHostsTakeOverFromOne(t *testing.T) {
	h := withoutOwners(t, 2, nil)
	defer h.close()
	for range 5 {
		old := h.host(0, 1)
		c := sarama.NewConfig()
		c.Producer.Idempotent, c.Producer.RequiredAcks, c.Producer.Return.Successes, c.Net.MaxOpenRequests = true, sarama.WaitForAll, true, 1
		c.Version, c.Producer.Transaction.ID, c.Producer.Transaction.Timeout = sarama.V3_0_0_0, old.id, 15*time.Minute
		open, err := sarama.NewSyncProducer(h.brokers, c)
		require.NoError(t, err)
		require.NoError(t, open.BeginTxn())
		_, _, err = open.SendMessage(&sarama.ProducerMessage{Topic: h.options.Names.Log, Key: sarama.StringEncoder(keyValue + "Account/a"), Value: sarama.StringEncoder("x")})
		require.NoError(t, err)
		hosts := []*Host{h.host(), h.host()}
		var opening errgroup.Group
		for number, host := range hosts {
			opening.Go(func() error { return host.Open(number, Progress{}) })
		}
		require.NoError(t, opening.Wait())
		require.Error(t, open.CommitTxn())
		_ = open.Close() // Close may report that the producer was fenced
		for number, host := range hosts {
			require.Empty(t, cellsOf(t, host.byNumber[number]))
		}
	}
}

// A host learns that a shard has moved only from being fenced.
func TestShardsMoveBetweenHosts(t *testing.T) {
	sample.SlowAndConcurrent(t, "each move opens several shards again")
	const shards, hosts = 4, 2
	h := withoutOwners(t, shards, nil)
	var assigned [shards]atomic.Int64
	for i := range int64(hosts) {
		host := h.host()
		h.run(host, func() {
			for number := range shards {
				if _, open := host.Progress(number); !open && assigned[number].Load() == i {
					_ = host.Open(number, Progress{}) // the other host may fence it meanwhile
				}
			}
		})
	}
	var next int64
	depositWhile(t, h, func(rng *rand.Rand) bool {
		commits, at := h.options.Commits.Load(), &assigned[rng.IntN(shards)]
		if commits < next {
			return false
		}
		next = commits + 10 + rng.Int64N(60)
		at.Store((at.Load() + 1) % hosts)
		return true
	})
}
