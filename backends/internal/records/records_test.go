// This file tests which records are admitted as requests, and what becomes of the others.

package records

import (
	"bytes"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner/txn"
)

func TestProducersDoNotActAsWebhooks(t *testing.T) {
	p := gatewaytest.Program()
	p.Func("NewCounter").Webhook = true
	topics := Topics{Machine: txn.New(txn.Options{Program: p}), Answers: "answers"}
	for text, want := range map[string]string{
		`{"id":"r","method":"NewCounter","caller":"sfc-webhook:pay"}`: "PermissionDenied",
		`{"id":"sfc-webhook:pay:e1","method":"NewAccount"}`:           "reserved for webhooks",
	} {
		r, answers := topics.Decode(kafka.Record{Value: []byte(text)})
		require.Nil(t, r)
		require.Contains(t, string(answers[0].Value), want)
	}
}

func TestDeadLettersFitIntoARecord(t *testing.T) {
	huge := append(append([]byte(`{"id":"r","time":"`), bytes.Repeat([]byte("<"), 7<<20)...), `"}`...)
	r, records := Topics{DeadLetters: "dead", Log: slog.New(slog.DiscardHandler)}.Decode(kafka.Record{Key: []byte("k"), Value: huge})
	require.Nil(t, r)
	require.Less(t, len(records[0].Value), maxValue)
}
