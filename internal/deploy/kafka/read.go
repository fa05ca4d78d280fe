// This file reads records.

package kafka

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"
)

// Special offsets for [Client.Read].
const (
	Start = sarama.OffsetOldest // the oldest record that still exists
	End   = sarama.OffsetNewest // after the newest record
)

// A Reader reads one partition.
type Reader struct {
	consumer sarama.PartitionConsumer
	ended    chan struct{}
	watching sync.WaitGroup
	err      atomic.Pointer[error]
}

// Read begins to read a partition at the given offset, and returns at once. From then on, f is called for each record,
// one after another, until the reader is closed. Records of a transaction are passed to f only if the transaction has
// committed. After an error the reader tries again; the error is logged, and [Reader.Err] returns it.
func (c *Client) Read(topic string, partition int, offset int64, f func(Record)) (*Reader, error) {
	consumer, err := c.consumer.ConsumePartition(topic, int32(partition), offset)
	if err != nil {
		return nil, fmt.Errorf("topic %q, partition %d, offset %d: %w", topic, partition, offset, err)
	}
	r := &Reader{consumer: consumer, ended: make(chan struct{})}
	r.watching.Go(func() { r.watch(c, topic, partition) })
	go func() {
		defer close(r.ended)
		for m := range consumer.Messages() {
			if err := r.err.Load(); err != nil && !errors.Is(*err, sarama.ErrOffsetOutOfRange) { // that error is final
				r.err.CompareAndSwap(err, nil)
			}
			f(Record{Topic: topic, Partition: partition, Offset: m.Offset, Time: m.Timestamp, Key: m.Key, Value: m.Value})
		}
	}()
	return r, nil
}

// watch records and logs the reader's errors until the reader stops. The client library does not report a successful fetch
// without records. So an error is over if it has not recurred for the time of two attempts, and the partition's leader answers.
func (r *Reader) watch(c *Client, topic string, partition int) {
	var quiet <-chan time.Time
	var probed chan error
	for {
		select {
		case e, ok := <-r.consumer.Errors():
			if !ok {
				return
			}
			r.err.Store(new(fmt.Errorf("reading topic %q, partition %d: %w", topic, partition, e.Err)))
			c.complaints.Do(func() {
				c.options.Log.Warn("a topic cannot be read", "topic", topic, "partition", partition, "error", e.Err)
			})
			probed = nil
		case <-quiet:
			probed = make(chan error, 1)
			go func(result chan<- error) { // may take long, and must not delay Close
				_, err := c.End(topic, partition)
				result <- err
			}(probed)
			continue
		case err := <-probed:
			if err == nil {
				r.err.Store(nil)
				continue
			}
		}
		quiet = time.After(2 * c.client.Config().Consumer.Retry.Backoff)
	}
}

// Err returns the error that currently keeps the reader from reading, or nil. If no record arrives, it takes a few seconds to
// notice that reading works again.
func (r *Reader) Err() error {
	if err := r.err.Load(); err != nil {
		return *err
	}
	return nil
}

// Behind returns the number of records in the partition from offset on, as far as the reader knows.
func (r *Reader) Behind(offset int64) int64 { return max(0, r.consumer.HighWaterMarkOffset()-offset) }

// Ended reports whether the reader has stopped. A reader that was not closed stops if the records that it should read no
// longer exist.
func (r *Reader) Ended() bool {
	select {
	case <-r.ended:
		return true
	default:
		return false
	}
}

// Close closes readers. After it has returned, the functions that were passed to [Client.Read] are no longer called.
func Close(readers ...*Reader) error {
	for _, r := range readers {
		r.consumer.AsyncClose()
	}
	for _, r := range readers {
		<-r.ended
		r.watching.Wait()
	}
	return nil
}
