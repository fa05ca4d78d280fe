// This file moves requests from Kafka to the engine, and the engine's outbox to Kafka, exactly once.
//
// A request commits together with its offset and its response. Messages are published in a Kafka transaction together with the number of the
// last one, which a successor reads after it has fenced the previous producer. Even a deposed leader publishes only what the log has.

package replica

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// The topics of the bridge.
const (
	topicRequests    = "requests"
	topicAnswers     = "answers"
	topicDeadLetters = "dead-letters"
	topicChanges     = "changes"
	topicPublished   = "published" // the origin of the log, and the number of the last published message
)

// bridging says which topics a deployment has besides its log.
type bridging struct {
	Requests bool `json:"requests,omitempty"`
	Changes  bool `json:"changes,omitempty"`
}

func (n *node) createTopics(c *kafka.Client, b bridging) (err error) {
	if b.Requests {
		err = cmp.Or(c.CreateKept(n.partitions, n.topic(topicRequests)), c.Create(n.partitions, n.topic(topicAnswers), n.topic(topicDeadLetters)))
	}
	if b.Changes && err == nil {
		err = c.CreateCompacted(n.partitions, n.topic(topicChanges))
	}
	if b != (bridging{}) && err == nil {
		err = c.CreateLogs(n.topic(topicPublished))
	}
	return err
}

// partition returns a partition of one of the bridge's topics. The client keeps each, so all terms share them.
func (n *node) partition(topic string, number int) *kafka.Partition {
	key := fmt.Sprint(topic, "/", number)
	p, ok := n.bridged.Load(key)
	if !ok {
		p, _ = n.bridged.LoadOrStore(key, n.client.Partition(n.topic(topic), number))
	}
	return p.(*kafka.Partition)
}

// bridge runs for the rest of the term t. Its errors never hold up requests over HTTP.
func (l *leader) bridge(t term) {
	n := l.n
	defer n.publish(func() { n.stalled = nil })
	// Messages from before an option was turned off are still published.
	topics := t.bridging
	for after := uint64(0); ; {
		left, last, _ := l.engine.Outgoing(l.ctx, after) // an error ends the term
		if after = last; len(left) == 0 {
			break
		}
		for _, m := range left {
			change := decodeMessage(m).Topic == topicChanges
			topics = bridging{topics.Requests || !change, topics.Changes || change}
		}
	}
	for topics != (bridging{}) && l.ctx.Err() == nil {
		err := n.createTopics(n.client, topics)
		if err == nil {
			err = l.exchange(t)
		}
		if l.ctx.Err() == nil && n.leaving.Err() == nil {
			n.publish(func() { n.stalled = err })
			n.warnings.Do(func() { n.log.Warn("requests, responses and changes in Kafka are delayed", "error", err) })
		}
		feed.Sleep(l.ctx, 4*n.heartbeat)
	}
}

// exchange consumes and publishes until there is an error.
func (l *leader) exchange(t term) error {
	n := l.n
	if err := l.Confirm(l.ctx); err != nil { // or it would fence its successor's producer
		return err
	}
	p, err := n.newPublisher(t.Origin)
	if err != nil {
		return err
	}
	defer func() { _ = p.writer.Close() }() // the next writer aborts what is left
	if err := p.recover(l.ctx); err != nil {
		return err
	}
	ctx, fail := context.WithCancelCause(l.ctx)
	var running sync.WaitGroup
	running.Go(func() { fail(p.run(ctx, l.engine)) })
	begun := 0
	consumeNew := func() {
		count, err := n.client.Exists(n.topic(topicRequests))
		for ; begun < max(count, 1) && err == nil; begun++ { // a missing topic must fail, so that it is created again
			var c *consumer
			if c, err = l.newConsumer(t.Origin, begun); err == nil {
				running.Go(func() { fail(c.run(ctx)) })
			}
		}
		if err != nil {
			fail(err)
		}
	}
	for first := true; ctx.Err() == nil; feed.Sleep(ctx, n.trimEvery) { // partitions may be added
		if t.Requests {
			consumeNew()
		}
		if first && ctx.Err() == nil {
			first = false
			n.publish(func() { n.stalled = nil })
			n.log.Info("this server exchanges records with Kafka", "topics", n.topic("*"), "requests", t.Requests, "changes", t.Changes)
		}
	}
	running.Wait()
	return context.Cause(ctx)
}
