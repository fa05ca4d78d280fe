// This file runs the records of the topic of requests.
//
// Kafka uses an offset again when a topic is recreated, or loses its newest records. The topic's id shows the former. The latter takes a
// change of the partition's leader, which fails a fetch, and the next consumer then misses the last record that has run.

package replica

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

const maxInputs = 1024 // that are decoded at a time

// A cursor identifies the last record of a partition that has run. It is stored.
type cursor struct {
	Topic [16]byte
	Next  int64 // offset after the record; 0 if there is none
	Sum   uint32
}

func (c cursor) encode() []byte {
	b, _ := binary.Append(nil, binary.BigEndian, c) // the type has a fixed size
	return b
}

// after returns the cursor for a record of the same topic.
func (c cursor) after(r kafka.Record) cursor {
	return cursor{c.Topic, r.Offset + 1, crc32.Update(crc32.ChecksumIEEE(r.Key), crc32.IEEETable, r.Value)}
}

// A consumer runs the requests of a partition in their order.
type consumer struct {
	*leader
	partition     *kafka.Partition
	number        int
	topic, source string
	at            cursor
}

// newConsumer continues at the stored cursor. Cursors are stored under the origin: those in a backup are of other topics.
func (l *leader) newConsumer(origin string, number int) (*consumer, error) {
	n := l.n
	c := &consumer{leader: l, partition: n.partition(topicRequests, number), number: number, topic: n.topic(topicRequests), source: fmt.Sprint(origin, "/", number)}
	id, err1 := n.client.TopicID(c.topic)
	stored, err2 := l.engine.Consumed(c.source)
	if err := errors.Join(err1, err2); err != nil || stored == nil {
		c.at.Topic = id
		return c, err
	}
	if _, err := binary.Decode(stored, binary.BigEndian, &c.at); err != nil {
		return nil, fmt.Errorf("the stored cursor of topic %q: %w", c.topic, err)
	}
	return c, c.verify(id)
}

// verify returns an error unless it is certain where to continue in the topic with the given id.
func (c *consumer) verify(id [16]byte) error {
	last, first := c.at.Next-1, int64(0)
	b, err := c.partition.Fetch(last, 0)
	if errors.Is(err, kafka.ErrDeleted) {
		first, err = c.partition.First()
	}
	const remedy = "delete the topic, and send the requests without a response again"
	switch same, found := id == c.at.Topic, len(b.Records) > 0 && c.at.after(b.Records[0]) == c.at; {
	case err != nil:
		return err
	case same && !found && first <= last:
		return fmt.Errorf("topic %q, partition %d has lost the record at offset %d, so it is unknown which of its records have run: %s", c.topic, c.number, last, remedy)
	case !same && found:
		return fmt.Errorf("topic %q was recreated, and partition %d may be a copy of records that have run, up to offset %d: %s", c.topic, c.number, last, remedy)
	case !same:
		c.n.log.Warn("the topic of requests was recreated, and is read from its start", "topic", c.topic, "partition", c.number)
		c.at = cursor{Topic: id}
	}
	return nil
}

// checkTopic returns an error if the topic is no longer that of the cursor. Fetches and deletions only name it.
func (c *consumer) checkTopic() error {
	id, err := c.n.client.TopicID(c.topic)
	if err == nil && id != c.at.Topic {
		err = fmt.Errorf("topic %q was recreated", c.topic)
	}
	return err
}

func (c *consumer) run(ctx context.Context) (err error) {
	n, p := c.n, c.partition
	for next, trimmed := c.at.Next, time.Now(); err == nil && ctx.Err() == nil; {
		var b kafka.Batch
		if b, err = p.Fetch(next, n.heartbeat); errors.Is(err, kafka.ErrDeleted) {
			if first, failed := p.First(); failed == nil && first > next {
				n.log.Warn("requests were deleted before they have run", "topic", c.topic, "partition", c.number, "from", next, "to", first)
				b.Next, err = first, nil
			}
		}
		if next = b.Next; err == nil && len(b.Records) > 0 {
			err = c.consume(b.Records)
		}
		if err == nil && time.Since(trimmed) > n.trimEvery {
			if trimmed, err = time.Now(), c.checkTopic(); err == nil {
				err = p.Delete(c.at.Next)
			}
		}
	}
	return err
}

func (c *consumer) consume(records []kafka.Record) error {
	var inputs []standby.Input
	var size int64
	err := c.checkTopic()
	for i := 0; i < len(records) && err == nil; i++ {
		if r := records[i]; !r.Aborted {
			c.at = c.at.after(r)
			inputs = append(inputs, c.n.formats.input(r, c.at, &size))
		}
		if len(inputs) == maxInputs || size > kafka.MaxRecord || i == len(records)-1 {
			inputs, size, err = nil, 0, c.engine.Consume(c.source, inputs)
		}
	}
	return err
}
