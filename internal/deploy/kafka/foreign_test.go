// This file consumes another program's topic on a secured broker, with the documented ACLs.

package kafka_test

import (
	"context"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

func (b *secured) testForeignTopic(t *testing.T) {
	sent := kafka.Record{Topic: "theirs", Key: []byte("k"), Value: []byte("v"), Headers: []kafka.Header{{Name: "h", Value: []byte("1")}}}
	require.NoError(t, b.root.Create(1, sent.Topic))
	require.NoError(t, b.root.Send(sent))
	b.allow(t, "ann", sarama.AclResourceTopic, sent.Topic, sarama.AclOperationRead)
	b.allowDocumented(t, "ann", "ours")
	c, _ := b.connect(t, b.with("ann", "SCRAM-SHA-512"))

	id, partitions, err := c.Describe(sent.Topic)
	require.NoError(t, err)
	require.Equal(t, 1, partitions)

	p, err := c.Leader(sent.Topic, 0)
	require.NoError(t, err)
	defer func() { require.NoError(t, p.Close()) }()
	stable, err := p.Stable()
	require.NoError(t, err)
	require.EqualValues(t, 1, stable)
	aligned, err := p.Align(kafka.Mark{Offset: 2})
	require.NoError(t, err)
	require.Equal(t, kafka.Mark{Offset: 1}, aligned)
	batch, err := p.Fetch(0, time.Second)
	require.NoError(t, err)
	require.Equal(t, id, batch.TopicID)
	require.Equal(t, sent.Headers, batch.Records[0].Headers)
	_, err = p.Fetch(2, time.Second)
	require.ErrorIs(t, err, kafka.ErrDeleted)

	eventually(t, func() bool { // a new cluster takes a moment to provide a group coordinator
		ctx, leave := context.WithCancel(t.Context())
		defer leave()
		err := c.Join(ctx, "ours.theirs", sent.Topic, func(_ context.Context, a kafka.Assignment) {
			a.Commit(a.Partitions[0], 1)
			leave()
		})
		lag, committed, failed := c.GroupLag("ours.theirs", sent.Topic)
		return err == nil && failed == nil && committed && lag == 0
	})
}
