// This file creates topics and deletes records.

package kafka

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/IBM/sarama"
)

// Create creates topics with the given number of partitions and the cluster's default number of replicas. It does not change
// topics that exist. The cluster's settings decide when old records are deleted.
func (c *Client) Create(partitions int, topics ...string) error {
	return c.create(partitions, map[string]string{"cleanup.policy": "delete"}, topics)
}

// CreateKeyed is like Create, for topics in which the broker refuses records without a key.
func (c *Client) CreateKeyed(partitions int, topics ...string) error {
	// Brokers require keys only in compacted topics. The lag keeps them from ever compacting these.
	never := strconv.FormatInt(math.MaxInt64, 10)
	return c.create(partitions, map[string]string{"cleanup.policy": keyedPolicy, "min.compaction.lag.ms": never, "max.compaction.lag.ms": never}, topics)
}

// keyedPolicy is the cleanup.policy of the topics of [Client.CreateKeyed].
const keyedPolicy = "compact,delete"

// CreateKept is like Create, for topics whose records are kept until [Client.Delete] deletes them.
func (c *Client) CreateKept(partitions int, topics ...string) error {
	return c.create(partitions, map[string]string{"cleanup.policy": "delete", "retention.ms": "-1", "retention.bytes": "-1"}, topics)
}

// CreateCompacted is like Create, for topics that keep the newest record of each key forever.
func (c *Client) CreateCompacted(partitions int, topics ...string) error {
	return c.create(partitions, map[string]string{"cleanup.policy": "compact"}, topics)
}

func (c *Client) create(partitions int, settings map[string]string, topics []string) error {
	size := strconv.Itoa(MaxRecord)
	entries := map[string]*string{"max.message.bytes": &size}
	for name, value := range settings {
		entries[name] = &value
	}
	for _, t := range topics {
		err := c.admin.CreateTopic(t, &sarama.TopicDetail{
			NumPartitions: int32(partitions), ReplicationFactor: -1, ConfigEntries: entries,
		}, false)
		if err != nil && !errors.Is(err, sarama.ErrTopicAlreadyExists) {
			return fmt.Errorf("topic %q: %w", t, err)
		}
	}
	return c.await(topics)
}

// await waits until the brokers know topics that were just created. In a busy cluster this takes seconds.
func (c *Client) await(topics []string) error {
	for end := time.Now().Add(30 * time.Second); ; {
		err := c.client.RefreshMetadata(topics...) // pauses between its attempts
		unknown := errors.Is(err, sarama.ErrUnknownTopicOrPartition) || errors.Is(err, sarama.ErrLeaderNotAvailable)
		if !unknown || time.Now().After(end) {
			return err
		}
	}
}

// Exists returns the number of partitions of a topic, or 0 if the topic does not exist.
func (c *Client) Exists(topic string) (partitions int, err error) {
	described, err := c.admin.DescribeTopics([]string{topic})
	switch {
	case err != nil:
	case len(described) != 1:
		err = sarama.ErrIncompleteResponse
	case described[0].Err == sarama.ErrNoError || described[0].Err == sarama.ErrUnknownTopicOrPartition:
		return len(described[0].Partitions), nil
	default:
		err = described[0].Err
	}
	return 0, fmt.Errorf("topic %q: %w", topic, err)
}

// Partitions returns the number of partitions of a topic.
func (c *Client) Partitions(topic string) (int, error) {
	ps, err := c.client.Partitions(topic)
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

// GroupLag returns the number of records in the topics that follow the committed offsets of a consumer group. In a
// partition without a committed offset, all records count. committed reports whether the group has committed an offset in
// any of the topics.
func (c *Client) GroupLag(group string, topics ...string) (lag int64, committed bool, err error) {
	partitions := map[string][]int32{}
	for _, t := range topics {
		if partitions[t], err = c.client.Partitions(t); err != nil {
			return 0, false, fmt.Errorf("topic %q: %w", t, err)
		}
	}
	offsets, err := c.admin.ListConsumerGroupOffsets(group, partitions)
	if err != nil && !errors.Is(err, sarama.ErrGroupIDNotFound) {
		return 0, false, fmt.Errorf("offsets of consumer group %q: %w", group, err)
	}
	for t, ps := range partitions {
		for _, p := range ps {
			from, err := c.client.GetOffset(t, p, sarama.OffsetOldest)
			if b := offsets.GetBlock(t, p); b != nil && b.Err != sarama.ErrNoError {
				err = b.Err
			} else if b != nil && b.Offset >= 0 {
				from, committed = max(from, b.Offset), true
			}
			if err != nil {
				return 0, false, fmt.Errorf("consumer group %q, topic %q, partition %d: %w", group, t, p, err)
			}
			end, err := c.End(t, int(p))
			if err != nil {
				return 0, false, err
			}
			lag += max(0, end-from)
		}
	}
	return lag, committed, nil
}

// Delete deletes the records of a partition whose offsets are below offset.
func (c *Client) Delete(topic string, partition int, offset int64) error {
	if err := c.admin.DeleteRecords(topic, map[int32]int64{int32(partition): offset}); err != nil {
		return fmt.Errorf("topic %q, partition %d: %w", topic, partition, err)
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
