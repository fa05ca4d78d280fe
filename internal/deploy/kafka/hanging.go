// This file ends the hanging transactions of producers that do not call settle, such as Flink's.

package kafka

import (
	"errors"
	"fmt"
	"slices"

	"github.com/IBM/sarama"
)

// SettleHanging ends each transaction that is open in a partition although its coordinator has
// completed it; [settle] describes the cause. It returns the transactional ids. No producer may
// run, because SettleHanging fences the producers of these ids.
//
// It leaves ongoing transactions alone: a restored Flink job may still have to commit them.
func (c *Client) SettleHanging() (settled []string, _ error) {
	open, err := c.topicsWithOpenTransactions()
	if err != nil || len(open) == 0 {
		return nil, err
	}
	listed, err := c.admin.ListTransactions(nil, nil, -1)
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, l := range listed {
		if open[l.ProducerID] != nil {
			ids = append(ids, l.TransactionalID)
		}
	}
	states, err := c.admin.DescribeTransactions(ids)
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		s := states[id]
		isComplete := s.TransactionState == sarama.TransactionStateCompleteCommit ||
			s.TransactionState == sarama.TransactionStateCompleteAbort
		wasInterrupted := s.TransactionTimeout == committing || s.TransactionTimeout == aborting
		if s.ErrorCode != sarama.ErrNoError {
			return settled, fmt.Errorf("transaction %q: %w", id, s.ErrorCode)
		}
		if !isComplete && !wasInterrupted {
			continue
		}
		if err := settle(c.client, id, open[s.ProducerID]); err != nil {
			return settled, fmt.Errorf("ending the transaction %q: %w", id, err)
		}
		settled = append(settled, id)
	}
	return settled, nil
}

// topicsWithOpenTransactions returns, by producer, the topics in which it has an open transaction.
func (c *Client) topicsWithOpenTransactions() (map[int64][]string, error) {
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
	open := map[int64][]string{}
	for topic, partitions := range described {
		for _, partition := range partitions {
			if partition.ErrorCode != sarama.ErrNoError {
				return nil, fmt.Errorf("the producers of topic %q: %w", topic, partition.ErrorCode)
			}
			for _, p := range partition.ActiveProducers {
				if p.CurrentTxnStartOffset >= 0 && !slices.Contains(open[p.ProducerID], topic) {
					open[p.ProducerID] = append(open[p.ProducerID], topic)
				}
			}
		}
	}
	return open, err
}
