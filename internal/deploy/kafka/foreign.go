// This file reads topics that other programs own, and may delete or create again at any time.

package kafka

import (
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"
)

// A Header is a header of a record.
type Header struct {
	Name  string
	Value []byte
}

// foreignFetch bounds a fetch from a foreign partition, in bytes. A server may read hundreds.
const foreignFetch = 256 << 10

// Foreign returns a partition of another program's topic. Its batches are small and have the id of
// the topic, and its records have their times and headers. The caller must close it.
func (c *Client) Foreign(topic string, number int) *Partition {
	return &Partition{client: c, topic: topic, number: int32(number), exists: true, foreign: true}
}

// describeRecord adds the time and the headers of r, which is in the given batch, to a record.
func describeRecord(to *Record, batch *sarama.RecordBatch, r *sarama.Record) {
	switch {
	case batch.LogAppendTime:
		to.Time = batch.MaxTimestamp
	case !batch.FirstTimestamp.IsZero():
		to.Time = batch.FirstTimestamp.Add(r.TimestampDelta)
	}
	for _, h := range r.Headers {
		to.Headers = append(to.Headers, Header{string(h.Key), h.Value})
	}
}

// identify sets the topic id of a batch that was read from block at the offset from. A fetch only
// names its topic, so identify asks the same broker afterwards. Ids are never used again: if the id
// is the same before and after a fetch, the records are of that topic.
func (p *Partition) identify(b *Batch, block *sarama.FetchResponseBlock, from int64) error {
	if b.Next == from {
		if len(block.RecordsSet) > 0 && block.RecordsSet[0].MsgSet != nil {
			return errors.New("the records have the format of Kafka before 0.11: copy them to a new topic")
		}
		return nil
	}
	described, err := p.leader.GetMetadata(sarama.NewMetadataRequest(p.client.client.Config().Version, []string{p.topic}))
	switch {
	case err != nil:
		return err
	case len(described.Topics) != 1:
		return sarama.ErrIncompleteResponse
	case described.Topics[0].Err != sarama.ErrNoError:
		return described.Topics[0].Err
	}
	b.TopicID = described.Topics[0].Uuid
	return nil
}

// Bounds are the offsets of a partition.
type Bounds struct {
	First  int64 // of the oldest record that is not deleted
	Stable int64 // of the first record of the oldest open transaction, or else End
	End    int64 // after the newest record
}

// Bounds returns the present offsets of a partition.
func (c *Client) Bounds(topic string, number int) (b Bounds, err error) {
	if b.First, err = c.client.GetOffset(topic, int32(number), Start); err != nil {
		return b, fmt.Errorf("topic %q, partition %d: %w", topic, number, err)
	}
	if b.End, err = c.End(topic, number); err != nil {
		return b, err
	}
	p := c.Foreign(topic, number)
	defer func() { _ = p.Close() }() // it never fails
	batch, err := p.Fetch(b.End, time.Millisecond)
	b.Stable = max(b.First, min(b.End, batch.stable))
	return b, err
}

// Describe returns the id of a topic and the number of its partitions, and updates the client's
// cache of them. A topic that does not exist has no partitions.
func (c *Client) Describe(topic string) (id [16]byte, partitions int, err error) {
	err = c.client.RefreshMetadata(topic)
	if errors.Is(err, sarama.ErrUnknownTopicOrPartition) {
		return id, 0, nil
	}
	if err != nil {
		return id, 0, fmt.Errorf("topic %q: %w", topic, err)
	}
	if id, err = c.TopicID(topic); err != nil {
		return id, 0, err
	}
	partitions, err = c.Partitions(topic)
	return id, partitions, err
}
