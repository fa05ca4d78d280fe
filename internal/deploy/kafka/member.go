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

// An Assignment has the partitions that a member gets in one generation of its consumer group.
type Assignment struct {
	Partitions []int
	// Commit sets the committed offset of a partition. The offset is sent to Kafka within a second, or
	// when the generation ends.
	Commit func(partition int, offset int64)
}

// leavePatience is how long [Client.Join] waits for the group coordinator after its context has
// ended.
const leavePatience = 2 * time.Second

// Join takes part in a consumer group until ctx ends or an error occurs. It calls work once in each
// generation of the group, with a context that ends with the generation. If work returns earlier,
// the member joins again. Join does not return while work is running.
//
// The group only divides the partitions, and does not guarantee exclusive access. A member that was
// frozen may still work on a partition that now belongs to another member, so work must fence the
// former owner.
func (c *Client) Join(ctx context.Context, group, topic string, work func(context.Context, Assignment)) error {
	m := &member{topic: topic, work: work}
	ended := make(chan error, 1)
	go func() { ended <- m.run(ctx, c, group) }()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
	}
	// A join request cannot be interrupted, and may wait a long time for dead members. So make sure
	// that work is not called again, and wait only briefly for the member to leave.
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

// A member implements sarama's handler of a consumer group. It does all its work in Setup, so that
// sarama never begins to fetch. If sarama fetched the records, it would hide the offsets of aborted
// records and of transaction markers.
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
	// This timeout must be below that of the join request, which waits for the rebalance.
	conf.Consumer.Group.Rebalance.Timeout = 20 * time.Second
	conf.Consumer.Group.Rebalance.GroupStrategies = []sarama.BalanceStrategy{sarama.NewBalanceStrategyRoundRobin()}
	client, err := c.dialAs(&conf) // a separate client, since a join request blocks its connection
	if err != nil {
		return fmt.Errorf("consumer group %q: %w", name, err)
	}
	defer func() { _ = client.Close() }() // Close fails only if the client is already closed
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
		// ResetOffset can only lower the offset, which is needed after a restore.
		session.ResetOffset(m.topic, int32(partition), offset, "")
		// MarkOffset can only raise the offset.
		session.MarkOffset(m.topic, int32(partition), offset, "")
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
