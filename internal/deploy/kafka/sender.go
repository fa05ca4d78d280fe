// This file batches the records of many goroutines.

package kafka

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

var errSenderClosed = errors.New("the producer is closed")

// A Sender writes records in the background, each at most once. It is safe for concurrent use.
type Sender struct {
	client   *Client
	linger   func() time.Duration
	producer producer // only run uses it

	mu      sync.Mutex
	records []Record
	done    []func(error)
	running bool
	closed  bool
}

// Sender returns a sender. Before each batch, it waits for further records for the time that linger returns.
func (c *Client) Sender(linger func() time.Duration) *Sender {
	return &Sender{client: c, linger: linger}
}

// Send writes a record to the partition of its key, and then calls done, which must not block. After an error the record may be stored.
func (s *Sender) Send(r Record, done func(error)) {
	if size := len(r.Key) + len(r.Value); size > MaxRecord-128 { // the broker's refusal would fail the records behind it
		done(fmt.Errorf("writing %d bytes to topic %q: %w", size, r.Topic, sarama.ErrMessageSizeTooLarge))
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.records, s.done = append(s.records, r), append(s.done, done)
	s.wake()
}

// Close fails the records that wait, and disconnects in the background.
func (s *Sender) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	s.wake()
}

func (s *Sender) wake() {
	if !s.running {
		s.running = true
		go s.run()
	}
}

// run writes batches until no record waits.
func (s *Sender) run() {
	for more := true; more; {
		time.Sleep(s.linger())
		s.mu.Lock()
		records, done, closed := s.records, s.done, s.closed
		s.records, s.done = nil, nil
		s.mu.Unlock()

		err := errSenderClosed
		if !closed {
			err = s.connect()
		} else if s.producer.client != nil {
			_ = s.producer.client.Close() // nothing is buffered
			s.producer.client = nil
		}
		if err == nil {
			s.write(records, done)
		} else {
			for _, f := range done {
				f(err)
			}
		}

		s.mu.Lock()
		more = len(s.records) > 0 || s.closed != closed
		s.running = more
		s.mu.Unlock()
	}
}

// connect gives the producer connections and an id, unless it has them.
func (s *Sender) connect() (err error) {
	p := &s.producer
	if p.client == nil {
		p.client, err = s.client.dial()
	}
	if err != nil || p.sequences != nil {
		return err
	}
	return retry(func() error {
		broker := p.client.LeastLoadedBroker()
		if err = sarama.ErrOutOfBrokers; broker != nil {
			if err = p.init(broker); err == nil {
				return nil
			}
			_ = broker.Close() // the client connects again
		}
		_ = p.client.RefreshMetadata() // the next attempt shows what is wrong
		return err
	})
}

func (s *Sender) write(records []Record, done []func(error)) {
	type topic struct {
		partitions []int32
		err        error
	}
	topics, kept := map[string]topic{}, 0
	for i, r := range records {
		t, known := topics[r.Topic]
		if !known {
			t.partitions, t.err = s.producer.client.Partitions(r.Topic)
			topics[r.Topic] = t
		}
		if t.err != nil {
			done[i](fmt.Errorf("writing to topic %q: %w", r.Topic, t.err))
			continue
		}
		r.Partition = PartitionOf(string(r.Key), len(t.partitions))
		records[kept], done[kept], kept = r, done[i], kept+1
	}
	all := backlogs(records[:kept])
	if s.producer.write(all) != nil {
		s.producer.sequences = nil
	}
	for i, r := range records[:kept] {
		if b := all[topicPartition{r.Topic, int32(r.Partition)}]; b.err != nil {
			done[i](b.failure())
		} else {
			done[i](nil)
		}
	}
}
