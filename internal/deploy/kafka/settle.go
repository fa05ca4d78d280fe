// This file ends transactions that a broker has forgotten.

package kafka

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"
)

// settle ends what earlier writers with the same name may have left open in the given topics, in all of their partitions.
//
// It works around a fault of Apache Kafka (seen with 4.4). Suppose that a broker is killed while it completes a transaction, and starts again
// before the cluster has noticed. It then looks for the leaders of the transaction's partitions, finds none, and takes the partitions for
// deleted. The transaction is complete, but the partitions were not told: readers wait at its first record until the same writer ends another
// transaction there, and take its records for part of that one.
//
// So settle runs a transaction without records on all partitions. It aborts that transaction if the latest one was aborted or has not ended,
// and commits it otherwise.
func settle(client sarama.Client, name string, topics []string) error {
	partitions := map[string][]int32{}
	for _, t := range topics {
		ps, err := client.Partitions(t)
		if err != nil {
			return fmt.Errorf("topic %q: %w", t, err)
		}
		partitions[t] = ps
	}
	coordinator, err := client.TransactionCoordinator(name)
	if err != nil {
		return err
	}
	described, err := coordinator.DescribeTransactions(&sarama.DescribeTransactionsRequest{TransactionalIDs: []string{name}})
	if err != nil {
		return err
	}
	if len(described.TransactionStates) != 1 {
		return fmt.Errorf("the broker describes %d transactions, not one", len(described.TransactionStates))
	}
	state := described.TransactionStates[0]
	if errors.Is(state.ErrorCode, sarama.ErrTransactionalIDNotFound) {
		return nil // there was no writer with this name
	}
	if state.ErrorCode != sarama.ErrNoError {
		return state.ErrorCode
	}

	id, epoch, timeout := state.ProducerID, state.ProducerEpoch, state.TransactionTimeout
	if decided := timeout == committing || timeout == aborting; !decided || state.TransactionState != "Ongoing" {
		if !decided {
			timeout = committing
			if slices.Contains([]string{"Ongoing", "PrepareAbort", "CompleteAbort", "PrepareEpochFence"}, state.TransactionState) {
				timeout = aborting
			}
		}
		if id, epoch, err = begin(coordinator, name, timeout, partitions); err != nil {
			return err
		}
	}
	return endTransaction(coordinator, name, id, epoch, timeout == committing)
}

// The timeout of a transaction of settle tells how it shall end. The coordinator stores it. So if settle is interrupted, the next call ends the
// transaction in the same way.
const (
	committing = transactionTimeout - time.Second
	aborting   = transactionTimeout - 2*time.Second
)

// begin begins a transaction on the given partitions, and returns its producer. If the previous transaction has not ended, it is aborted.
func begin(coordinator *sarama.Broker, name string, timeout time.Duration, partitions map[string][]int32) (id int64, epoch int16, err error) {
	var writer *sarama.InitProducerIDResponse
	err = whenComplete(func() (err error) {
		writer, err = coordinator.InitProducerID(&sarama.InitProducerIDRequest{
			Version: 4, TransactionalID: &name, TransactionTimeout: timeout, ProducerID: -1, ProducerEpoch: -1,
		})
		if err == nil && writer.Err != sarama.ErrNoError {
			err = writer.Err
		}
		return err
	})
	if err != nil {
		return 0, 0, err
	}
	return writer.ProducerID, writer.ProducerEpoch, whenComplete(func() error {
		return addPartitions(coordinator, name, writer.ProducerID, writer.ProducerEpoch, partitions)
	})
}

// whenComplete calls f until the coordinator has completed the previous transaction, which usually takes a few milliseconds. After ten
// seconds it gives up and returns the error of f.
func whenComplete(f func() error) error {
	for end := time.Now().Add(10 * time.Second); ; time.Sleep(2 * time.Millisecond) {
		err := f()
		if !errors.Is(err, sarama.ErrConcurrentTransactions) || time.Now().After(end) {
			return err
		}
	}
}
