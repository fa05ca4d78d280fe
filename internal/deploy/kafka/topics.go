// This file creates topics and deletes records.

package kafka

import (
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/IBM/sarama"
)

// Create creates topics with the given number of partitions, and with replicas as [Options] describes. The cluster's
// settings decide when old records are deleted. Create does not change topics that exist, but returns an error if their
// settings would lose or refuse records.
func (c *Client) Create(partitions int, topics ...string) error {
	return c.create(partitions, plain, topics)
}

// CreateKeyed is like Create, for topics in which the broker refuses records without a key. An existing topic may accept them.
func (c *Client) CreateKeyed(partitions int, topics ...string) error {
	return c.create(partitions, keyed, topics)
}

// CreateBrief is like Create, for topics whose records are of no use after a few minutes.
func (c *Client) CreateBrief(partitions int, topics ...string) error {
	return c.create(partitions, brief, topics)
}

// CreateKept is like Create, for topics whose records are kept until [Client.Delete] deletes them. It also bounds the segments of
// existing ones.
func (c *Client) CreateKept(partitions int, topics ...string) error {
	return c.createBounded(partitions, kept, topics)
}

// CreateCompressed is like CreateKept, for a topic with one partition and many readers. If the
// topic is new, the brokers compress its records, whichever producer writes them. They use Snappy,
// whose compression ratio is at most 22, so the size limit of a fetch still bounds the memory of a
// reader.
func (c *Client) CreateCompressed(topic string) error {
	k := kind{settings: maps.Clone(kept.settings), kept: true}
	k.settings[compression] = "snappy"
	return c.createBounded(1, k, []string{topic})
}

func (c *Client) createBounded(partitions int, k kind, topics []string) error {
	if err := c.create(partitions, k, topics); err != nil {
		return err
	}
	c.boundSegments(k, topics)
	return nil
}

// CreateLogs is like CreateKept, for topics with one partition that are the only durable copy of their data.
func (c *Client) CreateLogs(topics ...string) error {
	k := replicated.withSegmentsFor(c.options.Trimmed)
	for range 2 { // the second round checks the settings that new topics have from their brokers
		if err := c.create(1, k, topics); err != nil {
			return err
		}
	}
	for _, topic := range topics {
		if n, err := c.Partitions(topic); err != nil {
			return err
		} else if n != 1 {
			return fmt.Errorf("topic %q has %d partitions: create it with one", topic, n)
		}
	}
	c.boundSegments(k, topics)
	return nil
}

// CreateCompacted is like Create, for topics that keep the newest record of each key forever.
func (c *Client) CreateCompacted(partitions int, topics ...string) error {
	return c.create(partitions, compacted, topics)
}

// newTopicDelay bounds the time until all brokers know a new topic.
const newTopicDelay = 30 * time.Second

// await waits until the brokers know topics that were just created. In a busy cluster this takes seconds.
func (c *Client) await(topics []string) error {
	for end := time.Now().Add(newTopicDelay); ; {
		err := c.client.RefreshMetadata(topics...) // pauses between its attempts
		unknown := errors.Is(err, sarama.ErrUnknownTopicOrPartition) || errors.Is(err, sarama.ErrLeaderNotAvailable)
		if !unknown || time.Now().After(end) {
			return err
		}
	}
}

// Exists returns the number of partitions of a topic, or 0 if the topic does not exist.
func (c *Client) Exists(topic string) (partitions int, err error) {
	described, err := c.describe(topic)
	return len(described), err
}

// describe returns the partitions of a topic, or none if the topic does not exist. It does not use cached metadata.
func (c *Client) describe(topic string) ([]*sarama.PartitionMetadata, error) {
	described, err := c.admin.DescribeTopics([]string{topic})
	switch {
	case err != nil:
	case len(described) != 1:
		err = sarama.ErrIncompleteResponse
	case described[0].Err == sarama.ErrNoError || described[0].Err == sarama.ErrUnknownTopicOrPartition:
		return described[0].Partitions, nil
	default:
		err = described[0].Err
	}
	return nil, fmt.Errorf("topic %q: %w", topic, err)
}

// Partitions returns the number of partitions of a topic.
func (c *Client) Partitions(topic string) (int, error) {
	ps, err := c.client.Partitions(topic)
	if errors.Is(err, sarama.ErrUnknownTopicOrPartition) {
		return 0, fmt.Errorf("topic %q does not exist: first start the program without --role=gateway, which creates the topics, or check --deployment on beam", topic)
	}
	if err != nil {
		return 0, fmt.Errorf("topic %q: %w", topic, err)
	}
	return len(ps), nil
}

// End returns the offset after the newest record of a partition.
func (c *Client) End(topic string, partition int) (int64, error) {
	offset, err := c.client.GetOffset(topic, int32(partition), sarama.OffsetNewest)
	if err != nil {
		return 0, fmt.Errorf("topic %q, partition %d: %w", topic, partition, err)
	}
	return offset, nil
}

// Delete deletes the records of a partition whose offsets are below offset.
func (c *Client) Delete(topic string, partition int, offset int64) error {
	if err := c.admin.DeleteRecords(topic, map[int32]int64{int32(partition): offset}); err != nil {
		return fmt.Errorf("topic %q, partition %d: %w", topic, partition, err)
	}
	return nil
}

// DeleteEach is like [Client.Delete] for several partitions, with one request to each broker.
func (c *Client) DeleteEach(topic string, offsets map[int32]int64) error {
	if err := c.admin.DeleteRecords(topic, offsets); err != nil {
		return fmt.Errorf("topic %q: %w", topic, err)
	}
	return nil
}

// DeleteSeen deletes the records that were already in the topics at the previous call. To know them, it stores the
// current end of each partition in the map ends, which the caller must keep for the next call. At the first call the map
// must be empty, and nothing is deleted.
func (c *Client) DeleteSeen(ends map[string][]int64, topics ...string) error {
	for _, topic := range topics {
		n, err := c.Partitions(topic)
		if err != nil {
			return err
		}
		before, now := ends[topic], make([]int64, n)
		for p := range n {
			if before != nil && before[p] > 0 {
				if err := c.Delete(topic, p, before[p]); err != nil {
					return err
				}
			}
			if now[p], err = c.End(topic, p); err != nil {
				return err
			}
		}
		ends[topic] = now
	}
	return nil
}
