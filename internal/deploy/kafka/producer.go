// This file is an idempotent producer for callers that have all their records at hand. It sends one batch for each partition, in one request
// for each broker. The client library's producer passes each record through several goroutines, and sends many small requests.

package kafka

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

const (
	maxBatch   = 900 << 10        // bytes for a partition in one request, unless one record is longer; below the brokers' default limit
	maxRequest = 16 << 20         // bytes after which a request takes no further batch
	retryFor   = 10 * time.Second // a cluster needs nine seconds to replace a broker
)

type topicPartition struct {
	topic  string
	number int32
}

// A producer has a producer id, and the sequence numbers by which brokers drop a batch that is sent again. After an error it needs a new id or epoch.
type producer struct {
	client      sarama.Client
	transaction *string // its transactional id, or nil
	id          int64
	epoch       int16
	sequences   map[topicPartition]int32
}

// A backlog is what a producer has yet to write to a partition.
type backlog struct {
	topicPartition
	records []*sarama.Record
	err     error // of the last attempt
}

// backlogs groups records by partition.
func backlogs(records []Record) map[topicPartition]*backlog {
	all, converted := map[topicPartition]*backlog{}, make([]sarama.Record, len(records))
	for i, r := range records {
		at := topicPartition{r.Topic, int32(r.Partition)}
		b := all[at]
		if b == nil {
			b = &backlog{topicPartition: at}
			all[at] = b
		}
		converted[i].Key, converted[i].Value = r.Key, r.Value
		b.records = append(b.records, &converted[i])
	}
	return all
}

// next returns the records of the next batch, and their approximate size. They are the same until they are acknowledged.
func (b *backlog) next() (records []*sarama.Record, size int) {
	for i, r := range b.records {
		n := len(r.Key) + len(r.Value) + 32
		if i > 0 && size+n > maxBatch {
			return b.records[:i], size
		}
		r.OffsetDelta, size = int64(i), size+n
	}
	return b.records, size
}

// write returns when each backlog is empty or has an error. It returns one of the errors.
func (p *producer) write(all map[topicPartition]*backlog) error {
	_ = retry(func() (err error) {
		var pending []*backlog
		var stale []string
		for _, b := range all {
			if b.err != nil && isRetriable(b.err) {
				b.err, stale = nil, append(stale, b.topic)
			}
			pending = append(pending, b)
		}
		if slices.Sort(stale); stale != nil {
			_ = p.client.RefreshMetadata(slices.Compact(stale)...) // the next request shows what is wrong
		}
		for len(pending) > 0 {
			pending = slices.DeleteFunc(pending, func(b *backlog) bool {
				if b.err != nil && isRetriable(b.err) {
					err = b.err
				}
				return b.err != nil || len(b.records) == 0
			})
			p.round(pending)
		}
		return err
	})
	for _, b := range all {
		if b.err != nil {
			return b.failure()
		}
	}
	return nil
}

func (b *backlog) failure() error { return fmt.Errorf("writing to topic %q: %w", b.topic, b.err) }

// round sends one request to each broker that leads one of the partitions.
func (p *producer) round(pending []*backlog) {
	byLeader := map[*sarama.Broker][]*backlog{}
	for _, b := range pending {
		var leader *sarama.Broker
		if leader, b.err = p.client.Leader(b.topic, b.number); b.err == nil {
			byLeader[leader] = append(byLeader[leader], b)
		}
	}
	before := make([]int, len(pending))
	for i, b := range pending {
		before[i] = len(b.records)
	}
	var sending sync.WaitGroup
	for leader, some := range byLeader {
		sending.Go(func() { p.send(leader, some) })
	}
	sending.Wait()
	for i, b := range pending {
		p.sequences[b.topicPartition] = (p.sequences[b.topicPartition] + int32(before[i]-len(b.records))) & math.MaxInt32 // as Kafka wraps it
	}
}

// send sends one request, and removes what the broker has acknowledged from the backlogs.
func (p *producer) send(leader *sarama.Broker, some []*backlog) {
	request := &sarama.ProduceRequest{Version: 7, TransactionalID: p.transaction, RequiredAcks: sarama.WaitForAll, Timeout: int32(retryFor.Milliseconds())}
	now := time.Now().Truncate(time.Millisecond)
	var counts []int
	for total := 0; len(counts) < len(some) && total < maxRequest; {
		b := some[len(counts)]
		records, size := b.next()
		request.AddBatch(b.topic, b.number, &sarama.RecordBatch{
			Version: 2, FirstTimestamp: now, MaxTimestamp: now, Records: records, LastOffsetDelta: int32(len(records) - 1),
			ProducerID: p.id, ProducerEpoch: p.epoch, FirstSequence: p.sequences[b.topicPartition], IsTransactional: p.transaction != nil,
		})
		counts, total = append(counts, len(records)), total+size
	}
	response, err := leader.Produce(request)
	if err != nil {
		_ = leader.Close() // the client connects again
		response = &sarama.ProduceResponse{}
	} else {
		err = sarama.ErrIncompleteResponse
	}
	for i, n := range counts {
		b := some[i]
		switch block := response.GetBlock(b.topic, b.number); {
		case block == nil:
			b.err = err
		case block.Err == sarama.ErrNoError, block.Err == sarama.ErrDuplicateSequenceNumber:
			b.records = b.records[n:]
		default:
			b.err = block.Err
		}
	}
}

// init gets a producer id from a broker, which must be the coordinator if the producer is transactional.
func (p *producer) init(broker *sarama.Broker) error {
	r, err := broker.InitProducerID(&sarama.InitProducerIDRequest{Version: 4, TransactionalID: p.transaction, TransactionTimeout: transactionTimeout, ProducerID: -1, ProducerEpoch: -1})
	if err != nil {
		return err
	}
	if r.Err != sarama.ErrNoError {
		return r.Err
	}
	p.id, p.epoch, p.sequences = r.ProducerID, r.ProducerEpoch, map[topicPartition]int32{}
	return nil
}

// retry calls f until it succeeds, has an error that is not retriable, or has failed for retryFor.
func retry(f func() error) error {
	err := f()
	for began := time.Now(); err != nil && isRetriable(err) && time.Since(began) < retryFor; err = f() {
		time.Sleep(min(time.Millisecond+time.Since(began)/8, 250*time.Millisecond))
	}
	return err
}

// isRetriable reports whether an error is of a connection, or one that the protocol marks as retriable.
func isRetriable(err error) bool {
	code, refused := errors.AsType[sarama.KError](err)
	return !refused || isCoordinatorMoving(code) || slices.Contains([]sarama.KError{
		sarama.ErrUnknownTopicOrPartition, sarama.ErrLeaderNotAvailable, sarama.ErrNotLeaderForPartition, sarama.ErrRequestTimedOut, sarama.ErrNetworkException,
		sarama.ErrNotEnoughReplicas, sarama.ErrNotEnoughReplicasAfterAppend, sarama.ErrKafkaStorageError, sarama.ErrConcurrentTransactions,
		sarama.ErrInvalidMessage, sarama.ErrReplicaNotAvailable,
	}, code)
}
