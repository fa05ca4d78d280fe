// This file finds and aborts the open transactions of other producers.

package kafka

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/IBM/sarama"
)

// A Transaction is an open transaction of a producer. Transactions can be compared with ==.
type Transaction struct {
	ID       string // the transactional id
	Producer int64
	Epoch    int16
	Start    time.Time
}

// OpenTransactions returns the ongoing transactions whose transactional id contains the given text, sorted by id. Brokers
// omit the ids that the ACLs do not allow the client to describe.
func (c *Client) OpenTransactions(containing string) ([]Transaction, error) {
	if err := c.client.RefreshMetadata(); err != nil { // each broker knows only the transactions that it coordinates
		return nil, fmt.Errorf("listing the brokers: %w", err)
	}
	listed, err := c.admin.ListTransactions([]string{sarama.TransactionStateOngoing}, nil, -1)
	if err != nil {
		return nil, err
	}
	var ids []string
	for _, l := range listed {
		if strings.Contains(l.TransactionalID, containing) {
			ids = append(ids, l.TransactionalID)
		}
	}
	slices.Sort(ids)
	return c.ongoing(slices.Compact(ids)...)
}

// ongoing returns the ongoing transactions with the given transactional ids.
func (c *Client) ongoing(ids ...string) ([]Transaction, error) {
	states, err := c.admin.DescribeTransactions(ids)
	if err != nil {
		return nil, err
	}
	var open []Transaction
	for _, id := range ids {
		s := states[id]
		if s.ErrorCode != sarama.ErrNoError && s.ErrorCode != sarama.ErrTransactionalIDNotFound {
			return nil, fmt.Errorf("transaction %q: %w", id, s.ErrorCode)
		}
		if s.TransactionState == sarama.TransactionStateOngoing {
			open = append(open, Transaction{id, s.ProducerID, s.ProducerEpoch, time.UnixMilli(s.TransactionStartTime)})
		}
	}
	return open, nil
}

// Abort aborts a transaction. It returns nil if the transaction has already ended. It does not fence the producer, and
// cannot affect a producer with a later epoch.
func (c *Client) Abort(t Transaction) error {
	if open, err := c.ongoing(t.ID); err != nil || !slices.Contains(open, t) {
		return err
	}
	coordinator, err := c.client.TransactionCoordinator(t.ID)
	if err == nil {
		err = whenComplete(func() error {
			ended, err := coordinator.EndTxn(&sarama.EndTxnRequest{Version: 3, TransactionalID: t.ID, ProducerID: t.Producer, ProducerEpoch: t.Epoch})
			if err == nil && ended.Err != sarama.ErrNoError {
				err = ended.Err
			}
			return err
		})
	}
	if err == nil {
		return nil
	}
	if open, e := c.ongoing(t.ID); e != nil || slices.Contains(open, t) {
		return errors.Join(fmt.Errorf("aborting transaction %q: %w", t.ID, err), e)
	}
	return nil
}
