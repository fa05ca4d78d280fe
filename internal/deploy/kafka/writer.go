// This file writes records in transactions.

package kafka

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/IBM/sarama"
)

// A Writer writes records in transactions. Of all writers with the same name, only the one that was connected last can
// write. When a writer connects, the open transaction of its predecessor is aborted.
type Writer struct {
	producer producer
	failed   error // of a commit, whose records the next one would otherwise include
}

// transactionTimeout is the time after which brokers abort an open transaction. It is the longest that they allow,
// because such an abort can go wrong: if a broker restarts after a crash, it may abort a transaction without writing that
// to the partitions (observed with Kafka 4.4). Readers then treat the records of the transaction as committed.
const transactionTimeout = 15 * time.Minute

// Writer connects a writer to the cluster. name is Kafka's transactional id. topics are all topics to which writers with this name write. In these,
// Writer ends what earlier writers have left open.
func (c *Client) Writer(name string, topics ...string) (*Writer, error) {
	client, err := c.dial()
	if err != nil {
		return nil, err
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
	w := &Writer{producer: producer{client: client, transaction: &name}}
	if err := w.coordinate(w.producer.init); err != nil {
		return nil, errors.Join(fmt.Errorf("writer %q: %w", name, err), client.Close())
	}
	return w, nil
}

// dial returns a client with connections of its own.
func (c *Client) dial() (sarama.Client, error) {
	conf := config()
	if err := c.security.set(conf); err != nil {
		return nil, err
	}
	c.watchdog.guard(conf)
	return c.dialAs(conf)
}

// dialAs is like dial, with a complete configuration.
func (c *Client) dialAs(conf *sarama.Config) (sarama.Client, error) {
	addresses := slices.Clone(c.brokers)
	for _, b := range c.client.Brokers() { // the bootstrap brokers may have failed since c connected
		if !slices.Contains(addresses, b.Addr()) {
			addresses = append(addresses, b.Addr())
		}
	}
	client, err := sarama.NewClient(addresses, conf)
	if err != nil {
		return nil, fmt.Errorf("Kafka at %q: %w", c.brokers, err)
	}
	return client, nil
}

// coordinate calls f with the transaction coordinator, and retries. A broker refuses a transaction until it has completed the previous one.
func (w *Writer) coordinate(f func(*sarama.Broker) error) error {
	client, name := w.producer.client, *w.producer.transaction
	return retry(func() error {
		coordinator, err := client.TransactionCoordinator(name)
		if err != nil {
			return err
		}
		if err = f(coordinator); err != nil && isRetriable(err) && !errors.Is(err, sarama.ErrConcurrentTransactions) {
			_, _ = coordinator.Close(), client.RefreshTransactionCoordinator(name) // the next attempt shows what is wrong
		}
		return err
	})
}

func isCoordinatorMoving(err error) bool {
	return errors.Is(err, sarama.ErrNotCoordinatorForConsumer) || errors.Is(err, sarama.ErrOffsetsLoadInProgress) ||
		errors.Is(err, sarama.ErrConsumerCoordinatorNotAvailable)
}

// Commit writes records to their partitions in one transaction: either all or none. After an error it is unknown
// whether they were written, and the writer must be closed.
func (w *Writer) Commit(records ...Record) error {
	if w.failed == nil && len(records) > 0 {
		w.failed = w.commit(records)
	}
	return w.failed
}

func (w *Writer) commit(records []Record) error {
	if err := w.write(records...); err != nil {
		return err
	}
	begin := time.Now()
	if err := w.end(true); err != nil {
		return fmt.Errorf("committing a transaction: %w", err)
	}
	if took := time.Since(begin); took > restarts {
		return fmt.Errorf("the transaction took %s to commit, so a broker may have restarted: its partitions must be settled", took)
	}
	return nil
}

// write adds records to the open transaction, or begins one.
func (w *Writer) write(records ...Record) error {
	p, all, partitions := &w.producer, backlogs(records), map[string][]int32{}
	for at := range all {
		partitions[at.topic] = append(partitions[at.topic], at.number)
	}
	if err := w.coordinate(func(b *sarama.Broker) error { return addPartitions(b, *p.transaction, p.id, p.epoch, partitions) }); err != nil {
		return err
	}
	return p.write(all)
}

// end commits or aborts the open transaction.
func (w *Writer) end(commit bool) error {
	p := &w.producer
	return w.coordinate(func(b *sarama.Broker) error { return endTransaction(b, *p.transaction, p.id, p.epoch, commit) })
}

func addPartitions(coordinator *sarama.Broker, name string, id int64, epoch int16, partitions map[string][]int32) error {
	added, err := coordinator.AddPartitionsToTxn(&sarama.AddPartitionsToTxnRequest{Version: 3, TransactionalID: name, ProducerID: id, ProducerEpoch: epoch, TopicPartitions: partitions})
	if err != nil {
		return fmt.Errorf("beginning a transaction: %w", err)
	}
	for topic, faults := range added.Errors {
		for _, f := range faults {
			if f.Err != sarama.ErrNoError && (err == nil || f.Err != sarama.ErrOperationNotAttempted) {
				err = fmt.Errorf("writing to topic %q: %w", topic, f.Err)
			}
		}
	}
	return err
}

func endTransaction(coordinator *sarama.Broker, name string, id int64, epoch int16, commit bool) error {
	ended, err := coordinator.EndTxn(&sarama.EndTxnRequest{Version: 3, TransactionalID: name, ProducerID: id, ProducerEpoch: epoch, TransactionResult: commit})
	if err == nil && ended.Err != sarama.ErrNoError {
		return ended.Err
	}
	return err
}

// restarts is the time after which Commit assumes that the broker was killed and has started again. Then the partitions may not know that the
// transaction has ended, and only a new writer calls settle. By default, a cluster needs nine seconds to notice that a broker is gone, and the
// fault that settle describes needs a broker that is back earlier, but waits for that.
const restarts = 5 * time.Second

// Close closes the connection. An open transaction stays open until a new writer with the same name connects, or until
// transactionTimeout has passed.
func (w *Writer) Close() error { return w.producer.client.Close() }

// message converts a record to the form of package sarama. A nil value stays nil: in a compacted topic it deletes the key.
func message(r Record) *sarama.ProducerMessage {
	m := &sarama.ProducerMessage{Topic: r.Topic, Key: sarama.ByteEncoder(r.Key)}
	if r.Value != nil {
		m.Value = sarama.ByteEncoder(r.Value)
	}
	for _, h := range r.Headers {
		m.Headers = append(m.Headers, sarama.RecordHeader{Key: []byte(h.Name), Value: h.Value})
	}
	return m
}
