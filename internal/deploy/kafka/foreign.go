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

// describeRecord adds the epoch, time and headers of r, which is in the given batch, to a record.
func describeRecord(to *Record, batch *sarama.RecordBatch, r *sarama.Record) {
	to.Epoch = epochOf(batch)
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

// lastEpoch returns the epoch of the last complete batch in a response. A response without one is
// at the end of the partition, where the next batch will have at least the epoch of the leader.
func (p *Partition) lastEpoch(block *sarama.FetchResponseBlock) int32 {
	epoch := max(p.epoch, 0)
	for _, set := range block.RecordsSet {
		if batch := set.RecordBatch; batch != nil && !batch.PartialTrailingRecord {
			epoch = epochOf(batch)
		}
	}
	return epoch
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

// Stable returns the offset of the first record of the oldest open transaction, or else the end.
func (l *Leader) Stable() (int64, error) {
	batch, err := l.Fetch(l.end, time.Millisecond)
	return max(l.First, min(l.end, batch.stable)), err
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
