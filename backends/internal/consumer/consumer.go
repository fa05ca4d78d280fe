// This file connects to Kafka, and consumes while the server is not held.

// Package consumer passes the records of Kafka topics to their functions, exactly once, on any
// executor.
//
// The key of a record chooses one of the 16 lanes of its partition. A lane is an entity with a
// position, and this invariant:
//
//	Each record of the lane below position.Next has taken effect or is in the dead-letter topic,
//	and no other record of the lane has taken effect.
//
// It holds by induction, because a position only changes by a compare-and-set, in the transaction
// that runs the records between the old and the new position. So it also holds in every backup, and
// needs no help from the consumer group. For example, a server reads the position 7 and freezes.
// Its successor runs the records 7 and 9, and sets the position to 10. When the first server wakes,
// its transaction finds 10 instead of 7, and does nothing.
//
// A bad record is handled in three steps. First, a transaction adds the record to
// position.Rejected, so that no server runs it any more. Then the record is written to the
// dead-letter topic. Last, a transaction moves the position past the record. Without the first
// step, a server could write the dead letter and crash, and the record could then succeed on a
// retry.
package consumer

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/lane"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner/execution"
)

// Options are the settings of a consumer.
type Options struct {
	lane.Server
	Brokers string                        // shown to operators
	Connect func() (*kafka.Client, error) // connects to Brokers
	Prefix  string                        // begins the names of the deployment's groups and topics
	// Alone says that only one server of the deployment consumes at a time.
	Alone bool

	// Tick is the period of the consumer's checks, and of the updates of idle lanes. Zero means five
	// seconds. Tick affects only when things are tried; correctness never depends on it.
	Tick time.Duration
}

// maxRequests bounds the number of concurrent transactions of all lanes of a server, so that the
// engine's queue has room for the requests of clients.
const maxRequests = 128

type consumer struct {
	Options
	topics   []*topic
	requests chan struct{}                // a semaphore
	client   atomic.Pointer[kafka.Client] // nil until the consumer has connected
}

// New returns a consumer that has not connected yet.
func New(o Options) lane.Consumer {
	if o.Tick == 0 {
		o.Tick = 5 * time.Second
	}
	c := &consumer{Options: o, requests: make(chan struct{}, maxRequests)}
	for _, t := range o.Topics {
		c.topics = append(c.topics, newTopic(c, t))
	}
	o.Metrics.MustRegister(metrics{c})
	return c
}

// Run implements [lane.Consumer].
func (c *consumer) Run(ctx context.Context) {
	defer func() {
		if client := c.client.Load(); client != nil {
			go client.Close() //nolint:errcheck // it may wait for a dead broker, and nothing depends on it
		}
	}()
	for poll := c.Tick / 50; ctx.Err() == nil; sleep(ctx, poll) {
		if c.Held() != "" {
			continue
		}
		free, hold := context.WithCancel(ctx)
		var running sync.WaitGroup
		running.Go(func() { c.consume(free) })
		for ctx.Err() == nil && c.Held() == "" {
			sleep(ctx, poll)
		}
		hold()
		running.Wait()
	}
}

// consume consumes all topics until ctx ends.
func (c *consumer) consume(ctx context.Context) {
	for c.client.Load() == nil {
		client, err := interruptible(ctx, c.Connect)
		if ctx.Err() != nil {
			return
		}
		if err == nil {
			c.client.Store(client)
			break
		}
		for _, t := range c.topics {
			t.status.fail(err)
		}
		sleep(ctx, c.Tick/5)
	}
	var running sync.WaitGroup
	for _, t := range c.topics {
		running.Go(func() { t.run(ctx) })
	}
	running.Wait()
}

// find returns the topic with the given name, which must exist.
func (c *consumer) find(name string) *topic {
	return c.topics[slices.IndexFunc(c.topics, func(t *topic) bool { return t.Name == name })]
}

// Describe implements [lane.Consumer].
func (c *consumer) Describe(d *api.Topic) {
	t := c.find(d.Name)
	d.Brokers, d.Group, d.DeadLetterTopic = c.Brokers, t.group, t.deadLetters
	d.State, d.Detail = api.TopicHeld, c.Held()
	if d.Detail == "" {
		t.status.describe(d)
	}
}

// Resume implements [lane.Consumer].
func (c *consumer) Resume(ctx context.Context, name string) error {
	if why := c.Held(); why != "" {
		return execution.Errorf("Unavailable", "%s", why)
	}
	if c.client.Load() == nil {
		return execution.Errorf("Unavailable", "the server has no connection to Kafka: see its log")
	}
	return c.find(name).resume(ctx)
}

// enter waits until one more request may run. If it returns nil, the caller must call leave later.
func (c *consumer) enter(ctx context.Context) error {
	select {
	case c.requests <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (c *consumer) leave() { <-c.requests }

// sleep waits for the given time, or until ctx ends.
func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// interruptible calls f, and returns early if ctx ends first. It is for calls to Kafka, which take
// no context, and would otherwise keep a server from stopping while a broker does not answer.
func interruptible[T any](ctx context.Context, f func() (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	done := make(chan result, 1)
	go func() {
		value, err := f()
		done <- result{value, err}
	}()
	select {
	case r := <-done:
		return r.value, r.err
	case <-ctx.Done():
		var zero T
		return zero, ctx.Err()
	}
}
