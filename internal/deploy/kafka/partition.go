// This file reads a partition batch by batch, including the records of aborted transactions.

package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/IBM/sarama"
)

// ErrDeleted is the error for an offset at which a partition has no record any more.
var ErrDeleted = errors.New("the records at this offset are deleted")

// A Batch is a sequence of records in a partition. It ends before the first record of a transaction that is still open.
type Batch struct {
	Records []Record // including those of aborted transactions
	Next    int64    // offset at which the next batch begins
	End     int64    // offset after the newest record of the partition

	// These fields are only set for a partition of [Client.Foreign].

	TopicID [16]byte // zero if Next is the offset that was fetched
	Epoch   int32    // the epoch of the [Mark] at Next, unless Next is the offset that was fetched
	stable  int64    // the last stable offset
}

// A Partition is a partition of a topic. It is safe for concurrent use.
type Partition struct {
	client *Client
	topic  string
	number int32

	foreign bool // see [Client.Foreign]

	mu     sync.Mutex
	leader *sarama.Broker // a connection of its own, because a fetch that waits blocks other requests; nil after an error
	epoch  int32          // of that leader when the connection was made; -1 if it is not known
	exists bool

	isPinned bool // the epoch must not change; see [Leader]
	// isClosed says that the partition is closed for good. It keeps a call that its caller has
	// abandoned from opening a new connection.
	isClosed bool
}

// Partition returns a partition of a topic, which need not exist yet. It is closed with the client.
func (c *Client) Partition(topic string, number int) *Partition {
	p := &Partition{client: c, topic: topic, number: int32(number)}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.partitions = append(c.partitions, p)
	return p
}

// Close closes the partition's connection.
func (p *Partition) Close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isClosed = p.isPinned
	p.disconnect()
	return nil
}

func (p *Partition) disconnect() {
	if p.leader != nil {
		_ = p.leader.Close() // it only fails if the connection has
		p.leader = nil
	}
}

// Append writes a record to the partition, which must be the only one of its topic. It returns the record's offset.
func (p *Partition) Append(key, value []byte) (int64, error) {
	return p.client.Append(Record{Topic: p.topic, Key: key, Value: value})
}

// Barrier returns an offset above those of all records that were written before the call. It writes a record without a value:
// a broker that has just lost the partition would answer a question for the end with a stale offset, but cannot acknowledge a write.
func (p *Partition) Barrier() (int64, error) {
	offset, err := p.Append([]byte("barrier"), []byte{})
	return offset + 1, err
}

// Delete deletes the records below an offset. They may be deleted already.
func (p *Partition) Delete(below int64) error {
	if err := p.client.Delete(p.topic, int(p.number), below); !errors.Is(err, sarama.ErrOffsetOutOfRange) {
		return err
	}
	return nil
}

// Fetch returns the records from an offset on, which may be [Start]. If there are none, it waits for some, but at most for the given time. A
// topic that does not exist, or that the ACLs hide, has none.
func (p *Partition) Fetch(from int64, wait time.Duration) (b Batch, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.exists {
		n, err := p.client.Exists(p.topic)
		if err != nil && !errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
			return b, err
		}
		if p.exists = n > 0; !p.exists {
			time.Sleep(wait)
			return Batch{Next: from}, nil
		}
	}
	if b, err = p.fetch(from, wait); err != nil {
		p.disconnect()
		return b, fmt.Errorf("reading topic %q at offset %d: %w", p.topic, from, err)
	}
	return b, nil
}

// connect connects to the partition's leader, unless there is a connection.
func (p *Partition) connect() error {
	if p.leader != nil {
		return nil
	}
	if p.isClosed {
		return net.ErrClosed
	}
	c := p.client.client
	if err := c.RefreshMetadata(p.topic); err != nil {
		return err
	}
	shared, epoch, err := c.LeaderAndEpoch(p.topic, p.number)
	if err != nil {
		return err
	}
	if p.isPinned && epoch != p.epoch {
		return ErrNewLeader
	}
	p.leader, p.epoch = sarama.NewBroker(shared.Addr()), epoch
	conf := *c.Config() // requests wait for this partition, so a dead broker must be noticed soon
	conf.Net.ReadTimeout = 10 * time.Second
	return p.leader.Open(&conf)
}

func (p *Partition) fetch(from int64, wait time.Duration) (b Batch, err error) {
	if err := p.connect(); err != nil {
		return b, err
	}
	if from == Start {
		if from, err = p.First(); err != nil {
			return b, err
		}
	}
	request := sarama.FetchRequest{MaxWaitTime: int32(wait.Milliseconds()), MinBytes: 1, MaxBytes: 4 << 20, Isolation: sarama.ReadCommitted}
	if p.foreign {
		request.MaxBytes = foreignFetch
	}
	block, start, err := p.request(request, from)
	switch {
	case errors.Is(err, sarama.ErrOffsetOutOfRange):
		return b, ErrDeleted
	case err != nil:
		return b, err
	}
	if p.foreign && len(block.RecordsSet) == 0 && start < block.HighWaterMarkOffset {
		// An open transaction follows the empty batches, so the epoch at start is unknown.
		start = from
	}
	b = p.batchOf(block, start)
	if p.foreign {
		b.stable, b.Epoch = block.LastStableOffset, p.lastEpoch(block)
		err = p.identify(&b, block, from)
	}
	return b, err
}

// request fetches from the offset from, with the limits of the given request. A broker returns the
// first batch of records even if that batch exceeds the limits. request skips empty batches, and
// also returns the offset after them.
func (p *Partition) request(limits sarama.FetchRequest, from int64) (*sarama.FetchResponseBlock, int64, error) {
	epoch := int32(-1)
	if p.isPinned {
		epoch = p.epoch // the broker refuses the fetch if its own epoch differs
	}
	// Callers take a batch without records for the end of the partition, so a response that says nothing about the end is not returned.
	for patience := time.Now().Add(time.Minute); ; {
		request := limits
		request.Version, request.SessionEpoch = 11, -1
		request.AddBlock(p.topic, p.number, from, request.MaxBytes, epoch)
		response, err := p.leader.Fetch(&request)
		if err != nil {
			return nil, from, err
		}
		switch block := response.GetBlock(p.topic, p.number); {
		case block == nil && response.ThrottleTime > 0: // the client library delays the next request on this connection
			if time.Now().After(patience) {
				return nil, from, errors.New("the broker has throttled each fetch for a minute: raise the quota of the client sfc")
			}
		case block == nil:
			return nil, from, sarama.ErrIncompleteResponse
		case block.Err == sarama.ErrFencedLeaderEpoch:
			return nil, from, ErrNewLeader
		case block.Err != sarama.ErrNoError:
			return nil, from, block.Err
		case afterEmpty(block) > from:
			from = afterEmpty(block)
		default:
			return block, from, nil
		}
	}
}

// afterEmpty returns the offset after a response whose complete batches are all empty, and 0 for any other. Compaction leaves such batches.
// The client library drops them, and keeps their end in a private field. Guessing that end could skip records, because a broker with tiered
// storage also returns nothing when it is slow.
func afterEmpty(block *sarama.FetchResponseBlock) int64 {
	if len(block.RecordsSet) > 0 {
		if first := block.RecordsSet[0].RecordBatch; first != nil && first.PartialTrailingRecord {
			return first.FirstOffset
		}
	} else if next := reflect.Indirect(reflect.ValueOf(block).Elem().FieldByName("recordsNextOffset")); next.CanInt() {
		return next.Int()
	}
	return 0
}

// batchOf returns the records of a response from an offset on. The response lists the aborted transactions by their producers and first
// offsets. Each ends at the next control record of its producer.
func (p *Partition) batchOf(block *sarama.FetchResponseBlock, from int64) Batch {
	b := Batch{Next: from, End: block.HighWaterMarkOffset}
	starts := block.AbortedTransactions
	slices.SortFunc(starts, func(x, y *sarama.AbortedTransaction) int { return cmp.Compare(x.FirstOffset, y.FirstOffset) })
	aborting := map[int64]bool{}
	for _, set := range block.RecordsSet {
		batch := set.RecordBatch
		if batch == nil || batch.PartialTrailingRecord {
			break
		}
		for ; len(starts) > 0 && starts[0].FirstOffset <= batch.LastOffset(); starts = starts[1:] {
			aborting[starts[0].ProducerID] = true
		}
		b.Next = max(b.Next, batch.LastOffset()+1)
		if batch.Control {
			delete(aborting, batch.ProducerID)
			continue
		}
		for _, r := range batch.Records {
			if offset := batch.FirstOffset + r.OffsetDelta; offset >= from {
				aborted := batch.IsTransactional && aborting[batch.ProducerID]
				b.Records = append(b.Records, Record{Topic: p.topic, Partition: int(p.number), Offset: offset, Key: r.Key, Value: r.Value, Aborted: aborted})
				if p.foreign {
					describeRecord(&b.Records[len(b.Records)-1], batch, r)
				}
			}
		}
	}
	return b
}

// Each calls f for the committed records that a topic has at the time of the call, partition by partition. It gives up if a
// transaction among them stays open for a minute.
func (c *Client) Each(topic string, f func(Record) error) error {
	n, err := c.Partitions(topic)
	for number := 0; number < n && err == nil; number++ {
		p := &Partition{client: c, topic: topic, number: int32(number)}
		err = errors.Join(p.each(f), p.Close())
	}
	return err
}

func (p *Partition) each(f func(Record) error) error {
	end, err := p.client.End(p.topic, int(p.number))
	for next, moved := int64(Start), time.Now(); next < end && err == nil; {
		var b Batch
		if b, err = p.Fetch(next, 100*time.Millisecond); b.Next > next {
			next, moved = b.Next, time.Now()
		} else if err == nil && time.Since(moved) > time.Minute {
			err = fmt.Errorf("topic %q, partition %d has an open transaction at offset %d", p.topic, p.number, next)
		}
		for _, r := range b.Records {
			if err == nil && !r.Aborted {
				err = f(r)
			}
		}
	}
	return err
}
