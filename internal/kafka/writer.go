// This file writes records in transactions.

package kafka

import (
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"
)

// A Writer writes records in transactions. Of all writers with the same name, only the one that was connected last can
// write. When a writer connects, the open transaction of its predecessor is aborted.
type Writer struct {
	client   sarama.Client
	producer sarama.SyncProducer
}

// transactionTimeout is the time after which brokers abort an open transaction. It is the longest that they allow,
// because such an abort can go wrong: if a broker restarts after a crash, it may abort a transaction without writing that
// to the partitions (observed with Kafka 4.4). Readers then treat the records of the transaction as committed.
const transactionTimeout = 15 * time.Minute

// Writer connects a writer to the cluster. name is Kafka's transactional id. topics are all topics to which writers with this name write. In these,
// Writer ends what earlier writers have left open.
func (c *Client) Writer(name string, topics ...string) (*Writer, error) {
	conf := config()
	if err := c.security.set(conf); err != nil {
		return nil, err
	}
	c.watchdog.guard(conf)
	conf.Producer.Partitioner = sarama.NewManualPartitioner
	conf.Producer.Transaction.ID, conf.Producer.Transaction.Timeout = name, transactionTimeout
	// A broker refuses a transaction until it has completed the previous one, which takes a millisecond or two.
	backoff := func(retries, _ int) time.Duration {
		return min(time.Millisecond<<min(retries, 8), 250*time.Millisecond)
	}
	conf.Producer.Transaction.Retry.BackoffFunc, conf.Producer.Transaction.Retry.Max = backoff, 60
	conf.Producer.Retry.BackoffFunc, conf.Producer.Retry.Max = backoff, 10
	// The first record of a transaction waits this long for the others, so that all are sent together. Apache Kafka takes
	// four times as long if they arrive in parts.
	conf.Producer.Flush.Frequency = 200 * time.Microsecond
	client, err := sarama.NewClient(c.brokers, conf)
	if err != nil {
		return nil, fmt.Errorf("Kafka at %q: %w", c.brokers, err)
	}
	err = settle(client, name, topics)
	// A new cluster, or one that has lost a broker, needs a moment to choose the coordinator.
	for end := time.Now().Add(10 * time.Second); isCoordinatorMoving(err) && time.Now().Before(end); err = settle(client, name, topics) {
		time.Sleep(100 * time.Millisecond)
		_ = client.RefreshTransactionCoordinator(name) // settle reports what remains wrong
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("earlier transactions of writer %q: %w", name, err), client.Close())
	}
	producer, err := sarama.NewSyncProducerFromClient(client)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("writer %q: %w", name, err), client.Close())
	}
	return &Writer{client, producer}, nil
}

func isCoordinatorMoving(err error) bool {
	return errors.Is(err, sarama.ErrNotCoordinatorForConsumer) || errors.Is(err, sarama.ErrOffsetsLoadInProgress) ||
		errors.Is(err, sarama.ErrConsumerCoordinatorNotAvailable)
}

// Commit writes records to their partitions in one transaction: either all or none. After an error it is unknown
// whether they were written, and the writer must be closed.
func (w *Writer) Commit(records ...Record) error {
	messages := make([]*sarama.ProducerMessage, len(records))
	for i, r := range records {
		messages[i] = message(r)
		messages[i].Partition = int32(r.Partition)
	}
	if err := w.producer.BeginTxn(); err != nil {
		return fmt.Errorf("beginning a transaction: %w", err)
	}
	if err := w.producer.SendMessages(messages); err != nil {
		return writeError(err)
	}
	begin := time.Now()
	if err := w.producer.CommitTxn(); err != nil {
		return fmt.Errorf("committing a transaction: %w", err)
	}
	if took := time.Since(begin); took > restarts {
		return fmt.Errorf("the transaction took %s to commit, so a broker may have restarted: its partitions must be settled", took)
	}
	return nil
}

// restarts is the time after which Commit assumes that the broker was killed and has started again. Then the partitions may not know that the
// transaction has ended, and only a new writer calls settle. By default, a cluster needs nine seconds to notice that a broker is gone, and the
// fault that settle describes needs a broker that is back earlier, but waits for that.
const restarts = 5 * time.Second

// Close closes the connection. An open transaction stays open until a new writer with the same name connects, or until
// transactionTimeout has passed.
func (w *Writer) Close() error { return errors.Join(w.producer.Close(), w.client.Close()) }

// message converts a record to the form of package sarama. A nil value stays nil: in a compacted topic it deletes the key.
func message(r Record) *sarama.ProducerMessage {
	m := &sarama.ProducerMessage{Topic: r.Topic, Key: sarama.ByteEncoder(r.Key)}
	if r.Value != nil {
		m.Value = sarama.ByteEncoder(r.Value)
	}
	return m
}
