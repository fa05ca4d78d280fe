// This file lets the members of a consumer group divide the partitions of a topic.

package kafka

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

// An Assignment is the share of a member in one generation of its group.
type Assignment struct {
	Partitions []int
	// Commit sets the committed offset of a partition, within a second or when the generation ends.
	Commit func(partition int, offset int64)
}

// leavePatience bounds the wait of [Client.Join] for the coordinator, when its context has ended.
const leavePatience = 2 * time.Second

// Join is a member of a consumer group until ctx ends or an error occurs. It calls work in each
// generation of the group, with a context that ends with the generation. If work returns earlier,
// the member joins again. Join does not return while work is running.
//
// The group only divides the partitions. A member that was frozen may still work on a partition
// that another has, so work must fence it.
func (c *Client) Join(ctx context.Context, group, topic string, work func(context.Context, Assignment)) error {
	m := &member{topic: topic, work: work}
	ended := make(chan error, 1)
	go func() { ended <- m.run(ctx, c, group) }()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
	}
	// Nothing can interrupt a request to join, which waits for dead members.
	m.working.Lock()
	m.hasLeft = true
	m.working.Unlock()
	select {
	case err := <-ended:
		return err
	case <-time.After(leavePatience):
	}
	return nil
}

// A member is the client library's handler of a group. It does all its work in Setup, so that the
// library never begins to fetch. That would hide the offsets of aborted records and markers.
type member struct {
	topic string
	work  func(context.Context, Assignment)

	working sync.Mutex
	hasLeft bool
}

var errGenerationEnded = errors.New("the generation has ended")

func (m *member) run(ctx context.Context, c *Client, name string) error {
	conf := *c.client.Config()
	conf.Consumer.Return.Errors = false // an error that matters ends the generation
	conf.Consumer.Group.Heartbeat.Interval = time.Second
	conf.Consumer.Group.Rebalance.Timeout = 20 * time.Second // below the timeout of the request that waits for it
	conf.Consumer.Group.Rebalance.GroupStrategies = []sarama.BalanceStrategy{sarama.NewBalanceStrategyRoundRobin()}
	client, err := c.dialAs(&conf) // a request to join blocks its connection
	if err != nil {
		return fmt.Errorf("consumer group %q: %w", name, err)
	}
	defer func() { _ = client.Close() }() // it only fails if it is closed
	group, err := sarama.NewConsumerGroupFromClient(name, client)
	if err != nil {
		return fmt.Errorf("consumer group %q: %w", name, err)
	}
	defer func() { _ = group.Close() }() // if the member cannot leave, its session expires
	for ctx.Err() == nil {
		err := group.Consume(ctx, []string{m.topic}, m)
		if !errors.Is(err, errGenerationEnded) && ctx.Err() == nil {
			return fmt.Errorf("consumer group %q: %w", name, err)
		}
	}
	return nil
}

// Setup implements sarama.ConsumerGroupHandler.
func (m *member) Setup(session sarama.ConsumerGroupSession) error {
	m.working.Lock()
	defer m.working.Unlock()
	a := Assignment{Commit: func(partition int, offset int64) {
		session.ResetOffset(m.topic, int32(partition), offset, "") // only lowers it, as after a restore
		session.MarkOffset(m.topic, int32(partition), offset, "")  // only raises it
	}}
	for _, p := range session.Claims()[m.topic] {
		a.Partitions = append(a.Partitions, int(p))
	}
	if !m.hasLeft {
		m.work(session.Context(), a)
	}
	return errGenerationEnded
}

// Cleanup implements sarama.ConsumerGroupHandler.
func (*member) Cleanup(sarama.ConsumerGroupSession) error { return nil }

// ConsumeClaim implements sarama.ConsumerGroupHandler. It is never called.
func (*member) ConsumeClaim(sarama.ConsumerGroupSession, sarama.ConsumerGroupClaim) error { return nil }
