// This file inspects the records that a consumer group has not consumed.

package kafka

import (
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"
)

// A span is a range of offsets in a partition.
type span struct {
	topic     string
	partition int
	from, end int64
}

// unconsumed returns the records of each partition that follow the committed offset of a consumer group, or all if it has none there.
func (c *Client) unconsumed(group string, topics []string) (all []span, committed bool, err error) {
	partitions := map[string][]int32{}
	for _, t := range topics {
		if partitions[t], err = c.client.Partitions(t); err != nil {
			return nil, false, fmt.Errorf("topic %q: %w", t, err)
		}
	}
	offsets, err := c.admin.ListConsumerGroupOffsets(group, partitions)
	if err != nil && !errors.Is(err, sarama.ErrGroupIDNotFound) {
		return nil, false, fmt.Errorf("offsets of consumer group %q: %w", group, err)
	}
	for _, t := range topics {
		for _, p := range partitions[t] {
			from, err := c.client.GetOffset(t, p, sarama.OffsetOldest)
			if b := offsets.GetBlock(t, p); b != nil && b.Err != sarama.ErrNoError {
				err = b.Err
			} else if b != nil && b.Offset >= 0 {
				from, committed = max(from, b.Offset), true
			}
			if err != nil {
				return nil, false, fmt.Errorf("consumer group %q, topic %q, partition %d: %w", group, t, p, err)
			}
			end, err := c.End(t, int(p))
			if err != nil {
				return nil, false, err
			}
			if end > from {
				all = append(all, span{t, int(p), from, end})
			}
		}
	}
	return all, committed, nil
}

// GroupLag returns the number of records in the topics that follow the committed offsets of a consumer group. In a
// partition without a committed offset, all records count. committed reports whether the group has committed an offset in
// any of the topics.
func (c *Client) GroupLag(group string, topics ...string) (lag int64, committed bool, err error) {
	all, committed, err := c.unconsumed(group, topics)
	for _, s := range all {
		lag += s.end - s.from
	}
	return lag, committed, err
}

// FindUnconsumed searches the records that [Client.GroupLag] counts for one that matches. It gives up after two seconds, and at errors.
// match is called concurrently.
func (c *Client) FindUnconsumed(group string, topics []string, match func(Record) bool) (_ Record, found bool) {
	all, _, _ := c.unconsumed(group, topics)
	first := make(chan Record, 1)
	var readers []*Reader
	defer func() { _ = Close(readers...) }()
	for _, s := range all {
		r, err := c.Read(s.topic, s.partition, s.from, func(r Record) {
			if match(r) {
				select {
				case first <- r:
				default:
				}
			}
		})
		if err == nil {
			readers = append(readers, r)
		}
	}
	select {
	case r := <-first:
		return r, true
	case <-time.After(2 * time.Second):
		return Record{}, false
	}
}
