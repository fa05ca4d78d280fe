// This file tests the view of topics in the web console.

package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/deploy/kafka/broker"
)

func visitTopics(t *testing.T) {
	b, err := broker.Start(nil)
	require.NoError(t, err)
	t.Cleanup(b.Close)
	v := visit(t, example(t, "meters", "--kafka", b.Addresses()[0]))
	v.click(".menu a", "Topics")
	v.see("tr.failed", `topic "readings" does not exist`)

	client, err := kafka.Connect(b.Addresses(), kafka.Security{})
	require.NoError(t, err)
	defer func() { require.NoError(t, client.Close()) }()
	require.NoError(t, client.Create(1, "readings"))
	require.NoError(t, client.Send(kafka.Record{Topic: "readings", Value: []byte("no JSON")}))
	v.see("tbody tr:not(.failed)", "consuming")
	v.see("td:last-child", "1\nin meters-")
	require.Empty(t, v.Problems())
}
