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

// foreignFetch is the size limit in bytes of a fetch from a foreign partition. It is small, because
// a server may read hundreds of partitions.
const foreignFetch = 256 << 10

// Foreign returns a partition of another program's topic. The batches fetched from the partition
// are small and include the topic's id, and the records include their times and headers. The caller
// must close the partition.
func (c *Client) Foreign(topic string, number int) *Partition {
	return &Partition{client: c, topic: topic, number: int32(number), exists: true, foreign: true}
}

// describeRecord copies the leader epoch, the time and the headers of r into to. batch is the batch
// that contains r.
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

// lastEpoch returns the leader epoch of the last complete batch in a response. A response without a
// complete batch is at the end of the partition. lastEpoch then returns the leader's epoch, because
// the next batch will have at least that epoch.
func (p *Partition) lastEpoch(block *sarama.FetchResponseBlock) int32 {
	epoch := max(p.epoch, 0)
	for _, set := range block.RecordsSet {
		if batch := set.RecordBatch; batch != nil && !batch.PartialTrailingRecord {
			epoch = epochOf(batch)
		}
	}
	return epoch
}

// identify sets the topic id of a batch that was read from block at the offset from. A fetch
// identifies its topic only by name, so identify asks the same broker for the id afterwards. Kafka
// never reuses an id: if the id is the same before and after a fetch, the records belong to the
// topic with that id.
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

// Stable returns the offset of the first record of the oldest open transaction. If no transaction
// is open, it returns the end offset of the partition.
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
