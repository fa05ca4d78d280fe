// This file ends the hanging transactions of producers that do not call settle, such as Flink's.

package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/IBM/sarama"
)

// SettleHanging ends each transaction that is still open in a partition although its coordinator
// has completed it; [settle] describes the cause. No producer may be running, because SettleHanging
// fences producers. It leaves ongoing transactions alone, because a restored Flink job may still
// have to commit them.
func (c *Client) SettleHanging() error {
	open, err := c.openByProducer()
	if err != nil || len(open) == 0 {
		return err
	}
	listed, err := c.admin.ListTransactions(nil, nil, -1)
	if err != nil {
		return err
	}
	var ids []string
	for _, l := range listed {
		if open[l.ProducerID] != nil {
			ids = append(ids, l.TransactionalID)
		}
	}
	states, err := c.admin.DescribeTransactions(ids)
	if err != nil {
		return err
	}
	for _, id := range ids {
		if err := c.settleIfHanging(states[id], open[states[id].ProducerID]); err != nil {
			return fmt.Errorf("transaction %q: %w", id, err)
		}
	}
	return nil
}

// An openTransaction is what the partitions know of a producer's transaction for which they have no
// commit or abort marker.
type openTransaction struct {
	epoch  int32 // the producer's epoch; the lowest if the partitions differ
	topics []string
}

// settleIfHanging settles the open transaction t if s, the state at its coordinator, tells the
// outcome of t.
//
// The coordinator knows only the last transaction of each transactional id. Flink raises the
// producer epoch for each transaction, so the epoch tells whether that last transaction is t.
func (c *Client) settleIfHanging(s sarama.TransactionState, t *openTransaction) error {
	if s.ErrorCode != sarama.ErrNoError || t == nil {
		return errors.Join(errors.New("its coordinator has not described it"), s.ErrorCode)
	}
	if strings.HasPrefix(s.TransactionState, "Prepare") {
		return errors.New("its coordinator is still completing it")
	}
	isLast := int32(s.ProducerEpoch) == t.epoch
	// settle records the outcome that it has chosen in the transaction's timeout. A job may happen to
	// use the timeout that stands for the opposite outcome, and settle would then end the transaction
	// the wrong way.
	hasCommitted := s.TransactionState == sarama.TransactionStateCompleteCommit && s.TransactionTimeout != aborting
	hasAborted := s.TransactionState == sarama.TransactionStateCompleteAbort && s.TransactionTimeout != committing
	log := c.options.Log.With("id", s.TransactionalID, "topics", t.topics)
	switch {
	case isLast && s.TransactionState == sarama.TransactionStateOngoing:
	case isLast && (hasCommitted || hasAborted):
		log.Warn("ending a transaction that a crash of Kafka has left hanging; Flink may log that it cannot commit it")
		return settle(c.client, s.TransactionalID, t.topics)
	default:
		log.Warn("Kafka has lost the outcome of a transaction, so readers wait at it until its producer writes there again")
	}
	return nil
}

// openByProducer returns the transactions that are open in any partition, by the ids of producers.
func (c *Client) openByProducer() (map[int64]*openTransaction, error) {
	err := c.client.RefreshMetadata()
	topics, failed := c.client.Topics()
	if err := errors.Join(err, failed); err != nil {
		return nil, fmt.Errorf("listing the topics: %w", err)
	}
	all := map[string][]int32{}
	for _, topic := range topics {
		all[topic], err = c.client.Partitions(topic)
		if err != nil {
			return nil, fmt.Errorf("topic %q: %w", topic, err)
		}
	}
	described, err := c.admin.DescribeProducers(all)
	open := map[int64]*openTransaction{}
	for topic, partitions := range described {
		for _, partition := range partitions {
			if partition.ErrorCode != sarama.ErrNoError {
				return nil, fmt.Errorf("the producers of topic %q: %w", topic, partition.ErrorCode)
			}
			for _, p := range partition.ActiveProducers {
				if p.CurrentTxnStartOffset < 0 {
					continue
				}
				t := cmp.Or(open[p.ProducerID], &openTransaction{epoch: p.ProducerEpoch})
				t.epoch, t.topics = min(t.epoch, p.ProducerEpoch), slices.Compact(append(t.topics, topic))
				open[p.ProducerID] = t
			}
		}
	}
	return open, err
}
