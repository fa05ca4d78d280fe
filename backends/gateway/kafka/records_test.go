// This file tests which records are admitted as requests.

package kafka

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/backends/gateway/gatewaytest"
	"github.com/stateful-entities/sfc/internal/kafka"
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
