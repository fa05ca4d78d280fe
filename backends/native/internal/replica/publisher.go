// This file publishes the outbox. bridge.go explains why each message appears once.

package replica

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// A publisher writes the outbox to Kafka.
type publisher struct {
	n         *node
	writer    *kafka.Writer
	origin    string
	published uint64
	trimmed   time.Time
}

func (n *node) newPublisher(origin string) (*publisher, error) {
	var existing []string
	for _, topic := range []string{topicAnswers, topicDeadLetters, topicChanges, topicPublished} {
		if count, err := n.client.Exists(n.topic(topic)); err != nil {
			return nil, err
		} else if count > 0 {
			existing = append(existing, n.topic(topic))
		}
	}
	w, err := n.client.Writer(n.topic("publisher"), existing...)
	return &publisher{n: n, writer: w, origin: origin}, err
}

// recover reads how far the fenced writers have come.
func (p *publisher) recover(ctx context.Context) error {
	log := p.n.partition(topicPublished, 0)
	end, err := log.Barrier()
	for b := (kafka.Batch{Next: kafka.Start}); b.Next < end && err == nil; err = cmp.Or(err, ctx.Err()) {
		b, err = log.Fetch(b.Next, p.n.heartbeat)
		for _, r := range b.Records {
			if r.Aborted || len(r.Value) == 0 {
				continue
			}
			if p.published, err = strconv.ParseUint(string(r.Value), 10, 64); err != nil || string(r.Key) != p.origin {
				return fmt.Errorf("topic %q is of an earlier log, whose requests would run again: delete it, and %q", r.Topic, p.n.topic(topicRequests))
			}
		}
	}
	return err
}

func (p *publisher) run(ctx context.Context, outbox standby.Outbox) error {
	for after := uint64(0); ctx.Err() == nil; {
		messages, last, err := outbox.Outgoing(ctx, after)
		if err == nil && len(messages) == 0 {
			feed.Sleep(ctx, p.n.heartbeat/25)
			continue
		}
		first := last + 1 - uint64(len(messages))
		if err == nil && last > p.published {
			err = p.commit(messages[max(first, p.published+1)-first:], last)
		}
		if err == nil {
			after, err = last, outbox.Forget(first, last)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// commit publishes the messages up to the number last.
func (p *publisher) commit(messages [][]byte, last uint64) (err error) {
	n := p.n
	records := []kafka.Record{{Topic: n.topic(topicPublished), Key: []byte(p.origin), Value: strconv.AppendUint(nil, last, 10)}}
	prefix, partitions := n.topic(""), map[string]int{}
	for _, m := range messages {
		r := decodeMessage(m)
		if r.Topic = prefix + r.Topic; partitions[r.Topic] == 0 {
			if partitions[r.Topic], err = n.client.Partitions(r.Topic); err != nil {
				return err
			}
		}
		r.Partition = kafka.PartitionOf(string(r.Key), partitions[r.Topic])
		records = append(records, r)
	}
	var obsolete int64
	if time.Since(p.trimmed) > n.trimEvery {
		p.trimmed = time.Now()
		obsolete, _ = n.client.End(n.topic(topicPublished), 0) // otherwise the next time
	}
	if err := p.writer.Commit(records...); err != nil {
		return err
	}
	if p.published = last; obsolete > 0 {
		return n.partition(topicPublished, 0).Delete(obsolete)
	}
	return nil
}
