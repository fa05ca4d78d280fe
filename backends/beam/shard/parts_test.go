// This file tests values and messages that are split over several records.

package shard

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/testing/sample"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

// joined returns the newest whole value of each key in a log, and what a new owner knows about their parts.
func joined(t *testing.T, log []kafka.Record) (map[string][]byte, parts) {
	values, p := map[string][]byte{}, parts{}
	take := p.join(func(r kafka.Record, err error) {
		require.NoError(t, err)
		values[string(r.Key)] = r.Value
	})
	for _, r := range log {
		take(r)
	}
	return values, p
}

// TestPartsUnderCompaction writes values of changing sizes, each as a new owner. Between the writes it removes random
// records that compaction may remove.
func TestPartsUnderCompaction(t *testing.T) {
	random := sample.Rand(t, 0)
	sizes := []int{-1, 0, 1, partSize, partSize + 1, 2 * partSize, 3*partSize + 7}
	var log []kafka.Record
	p := parts{}
	for round := range 60 {
		var value []byte
		if size := sizes[random.IntN(len(sizes))]; size >= 0 {
			value = bytes.Repeat([]byte{byte(round), 1, 2}, size/3+1)[:size]
		}
		log = append(log, p.split([]kafka.Record{{Key: []byte("log A/a b"), Value: value}})...)
		newest := map[string]int{}
		for i, r := range log {
			require.LessOrEqual(t, len(r.Value), partSize)
			newest[string(r.Key)] = i
		}
		var kept []kafka.Record
		older := map[string]bool{} // whether an older record of the key is kept, so that its tombstone must stay
		for i, r := range log {
			key := string(r.Key)
			if removable := i < newest[key] && r.Value != nil || r.Value == nil && !older[key]; !removable || random.IntN(2) == 0 {
				kept, older[key] = append(kept, r), true
			}
		}
		log = kept
		var values map[string][]byte
		values, p = joined(t, log)
		require.True(t, txn.Same(value, values["log A/a b"]), "round %d", round)
	}
}

// TestStoredParts reads samples of version 1 of each form. The samples must never change.
func TestStoredParts(t *testing.T) {
	var log []kafka.Record
	for _, r := range [][2]string{
		{"part v1 2 log Account/ann b", "ef"}, {"part v1 1 log Account/ann b", "cd"}, {"log Account/ann b", "ab"}, {"value Account/ann b", "whole"},
		{"position", `{"requests":1,"messages":2,"sent":[0,0],"received":[0,1],"partial":{"1":"YWI="}}`},
	} {
		log = append(log, kafka.Record{Key: []byte(r[0]), Value: []byte(r[1])})
	}
	values, _ := joined(t, log)
	require.Equal(t, "abcdef", string(values["log Account/ann b"]))
	require.Equal(t, "whole", string(values["value Account/ann b"]))

	var at position
	require.NoError(t, json.Unmarshal(values[keyPosition], &at))
	var messages []string
	for _, text := range []string{"\x01\x01\x07part v1cd", "\x00\x00\x07Accountother", "\x01\x02\x07Accountef"} {
		from, _, ty, body, err := openEnvelope([]byte(text))
		require.NoError(t, err)
		if body, complete := at.assemble(from, ty, body); complete {
			messages = append(messages, string(body))
		}
	}
	require.Equal(t, []string{"other", "abcdef"}, messages)
	require.Empty(t, at.Partial)

	value, err := os.ReadFile("testdata/generation-gzip-v1")
	require.NoError(t, err)
	s, err := decodeSubmission(value)
	require.NoError(t, err)
	require.Equal(t, &submission{Shards: 2, Types: []string{"Account"}, Programs: []json.RawMessage{[]byte("{}")}, By: "me"}, s)

	var refusal error
	parts{}.join(func(_ kafka.Record, err error) { refusal = err })(kafka.Record{Key: []byte("part v2 1 log Account/ann")})
	require.ErrorContains(t, refusal, "a newer release")
}

// TestOwnerChangesInsideAMessage lets a new owner take each record of a long message, and of the long answer to it.
func TestOwnerChangesInsideAMessage(t *testing.T) {
	sample.Slow(t, "it opens a shard for each record")
	h := newHarness(t, 2, func(o *Options) {
		o.Topics.Machine = gatewaykafka.NewMachine(o.Topics.Machine.Program, gateway.Options{Log: o.Log, Limits: runner.Limits{Message: 3 << 20}})
	})
	require.Nil(t, h.ask("open", "NewAccount", "", `["a", 7]`).Err)
	require.Nil(t, h.ask("read", "Account.Balance", "a", "").Err) // waits for the commit, so no message is left
	h.close()
	id := "r"
	for kafka.PartitionOf(id, 2) == kafka.PartitionOf("a", 2) {
		id += "r"
	}
	const n = 400_000 // characters of the result, which take six bytes each
	request := fmt.Sprintf(`{"id":%q,"client":true,"method":"Account.Repeat","key":"a","arguments":[%d%s],"reply":"g/1"}`, id, n, strings.Repeat(" ", partSize))
	require.NoError(t, h.options.Kafka.Send(kafka.Record{Topic: h.options.Names.Requests, Key: []byte(id), Value: []byte(request)}))
	// turn opens the shard of a key, and commits the next record alone.
	turn := func(key string) *Shard {
		s, err := Open(h.options, kafka.PartitionOf(key, 2))
		require.NoError(t, err)
		worked, err := s.Turn(time.Minute, time.Time{})
		require.NoError(t, err)
		require.True(t, worked)
		require.NoError(t, s.Close())
		return s
	}
	turn(id)
	for _, key := range []string{"a", id} {
		require.NotEmpty(t, turn(key).position.Partial)
		for len(turn(key).position.Partial) > 0 {
			continue
		}
	}
	s, err := Open(h.options, kafka.PartitionOf(id, 2))
	require.NoError(t, err)
	var record txn.Record
	require.NoError(t, json.Unmarshal(cellsOf(t, s)[s.name(runner.Address{Type: runner.RequestCell, Key: id})].Value, &record))
	require.Equal(t, 6*n+len(`""`), len(record.Result))
	require.NoError(t, s.Close())
}

// TestCommitIsBounded checks that a turn ends although time and requests are left.
func TestCommitIsBounded(t *testing.T) {
	sample.Slow(t, "it encodes 60 MB of results")
	h := newHarness(t, 1, nil)
	require.Nil(t, h.ask("open", "NewAccount", "", `["a", 0]`).Err)
	h.close()
	const requests = 60
	for i := range requests {
		request := fmt.Appendf(nil, `{"id":"r%d","method":"Account.Repeat","key":"a","arguments":[170000],"reply":"g/1"}`, i) // 1 MB in JSON
		require.NoError(t, h.options.Kafka.Send(kafka.Record{Topic: h.options.Names.Requests, Key: []byte("a"), Value: request}))
	}
	s, err := Open(h.options, 0)
	require.NoError(t, err)
	require.Eventually(t, func() bool { return len(s.records) == requests }, time.Minute, time.Millisecond)
	_, err = s.Turn(0, time.Now().Add(time.Hour))
	require.NoError(t, err)
	require.Len(t, s.records, requests-maxCommit/(6*170000)-1)
	require.NoError(t, s.Close())
}

func TestProgramLongerThanARecord(t *testing.T) {
	s, text := &submission{Shards: 1}, gatewaytest.Text()
	for len(s.Programs)*len(text) < 2*kafka.MaxRecord {
		s.Programs = append(s.Programs, text)
	}
	value, err := s.encode()
	require.NoError(t, err)
	require.Less(t, len(value), kafka.MaxRecord)
	got, err := decodeSubmission(value)
	require.NoError(t, err)
	require.Equal(t, len(s.Programs), len(got.Programs))
	require.JSONEq(t, string(text), string(got.Programs[0]))
}
