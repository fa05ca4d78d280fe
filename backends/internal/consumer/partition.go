// This file reads a partition, and divides its records among the queues of its lanes.

package consumer

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// errOutdated ends the work on a partition, which then begins again from the stored positions.
var errOutdated = errors.New("the stored position has changed")

// queueBytes is the size at which a queue is full, and takes no further records.
const queueBytes = 128 << 10

// A queue holds the records of a lane that have been fetched, but are not finished yet.
type queue struct {
	records []kafka.Record
	bytes   int
	filled  kafka.Mark // all records of the lane before this mark are finished or in the queue
	stalled bool       // the lane waits to try again
	stored  int64      // Next of the lane's stored position

	grown chan struct{} // has a token if records were added
}

// isRoomy reports whether the queue has enough free room to justify a fetch.
func (q *queue) isRoomy() bool { return q.bytes < queueBytes/2 }

// A partition holds the state of one call of [partition.run], in which this server consumes one
// Kafka partition.
type partition struct {
	*topic
	view   view
	number int
	commit func(partition int, offset int64)

	mu     sync.Mutex
	queues [laneCount]queue
	shrunk chan struct{} // signals that the result of nextFetch may have changed
}

func newPartition(t *topic, v view, number int, commit func(int, int64)) *partition {
	return &partition{topic: t, view: v, number: number, commit: commit, shrunk: make(chan struct{}, 1)}
}

// run consumes the partition until ctx ends, a position is outdated, or Kafka elects a new leader
// for the partition.
//
// run checks the stored positions against the broker that leads the partition, and reads only from
// that broker. So if Kafka has lost a record that a lane has read, the lane never gets a record
// that was written after the loss.
func (p *partition) run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	workers, err := p.load(ctx)
	if err != nil {
		return err
	}
	leader, err := interruptible(ctx, func() (*kafka.Leader, error) {
		leader, err := p.kafka().Leader(p.Name, p.number)
		// Close never fails, but it waits for the last fetch.
		context.AfterFunc(ctx, func() { _ = leader.Close() })
		return leader, err
	})
	if err != nil {
		return err
	}
	if err := p.verify(ctx, leader, workers); err != nil {
		return err
	}
	p.commitOffset()
	all, working := errgroup.WithContext(ctx)
	all.Go(func() error { return p.fetchAll(working, leader) })
	for _, w := range workers {
		all.Go(func() error { return w.run(working) })
	}
	return all.Wait()
}

// load reads the positions of the lanes.
func (p *partition) load(ctx context.Context) ([]*worker, error) {
	workers := make([]*worker, laneCount)
	var all errgroup.Group
	for i := range workers {
		w := &worker{partition: p, name: laneName(p.Name, p.number, i), queue: &p.queues[i], limit: maxBatch, suspect: -1}
		workers[i] = w
		all.Go(func() error { return w.load(ctx) })
	}
	if err := all.Wait(); err != nil {
		return nil, fmt.Errorf("reading the position: %w", err)
	}
	// A position with a different topic id than the origin is taken to belong to an older topic of the
	// same name. That is only certain if the origin was still current when the positions were read, so
	// read the origin again.
	stored, err := p.Position(ctx, p.Name)
	if err == nil && stored != p.view.stored {
		err = errOutdated
	}
	return workers, err
}

// fetchAll fills the queues until ctx ends, or the leader has no more records for them.
func (p *partition) fetchAll(ctx context.Context, leader *kafka.Leader) error {
	for ctx.Err() == nil {
		from, wanted := p.nextFetch()
		if !wanted {
			select {
			case <-p.shrunk:
			case <-ctx.Done():
			}
			continue
		}
		b, err := interruptible(ctx, func() (kafka.Batch, error) { return leader.Fetch(from, p.c.Tick/20) })
		switch {
		case ctx.Err() != nil:
		case errors.Is(err, kafka.ErrDeleted), errors.Is(err, kafka.ErrNewLeader):
			return err // the next run finds out whether records are lost
		case err != nil:
			p.status.fail(fmt.Errorf("partition %d: %w", p.number, err))
			sleep(ctx, p.c.Tick/10)
		case b.Next == from:
		case hex.EncodeToString(b.TopicID[:]) != p.view.TopicID:
			return errOutdated // the next check stops the topic
		default:
			p.divide(from, b)
		}
	}
	return nil
}

// nextFetch returns the offset to fetch from, if a queue needs records.
//
// Lanes normally share their fetches, so lanes with room wait for a full lane at the same offset.
// But they do not wait for a stalled lane. The stalled lane falls behind, and later gets fetches of
// its own until it has caught up.
func (p *partition) nextFetch() (from int64, wanted bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range p.queues {
		q := &p.queues[i]
		blocks := func(other queue) bool {
			return other.filled.Offset == q.filled.Offset && !other.isRoomy() && !other.stalled
		}
		if q.isRoomy() && !slices.ContainsFunc(p.queues[:], blocks) && (!wanted || q.filled.Offset < from) {
			from, wanted = q.filled.Offset, true
		}
	}
	return from, wanted
}

// divide adds the records of a batch, which was fetched from the given offset, to the queues that
// need them and are not full. So a queue never has more than queueBytes and one batch.
func (p *partition) divide(from int64, b kafka.Batch) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var takes [laneCount]bool
	for i, q := range p.queues {
		takes[i] = from <= q.filled.Offset && q.filled.Offset < b.Next && q.bytes < queueBytes
	}
	for _, r := range b.Records {
		i := laneOf(r.Key)
		if q := &p.queues[i]; takes[i] && r.Offset >= q.filled.Offset && !r.Aborted {
			q.records = append(q.records, detached(r))
			q.bytes += sizeOf(r)
		}
	}
	for i := range p.queues {
		if q := &p.queues[i]; takes[i] {
			q.filled = kafka.Mark{Offset: b.Next, Epoch: b.Epoch}
			notify(q.grown)
		}
	}
}

// detached returns a copy of r, which does not keep the memory of its whole batch alive.
func detached(r kafka.Record) kafka.Record {
	r.Key, r.Value = bytes.Clone(r.Key), bytes.Clone(r.Value)
	for i := range r.Headers {
		r.Headers[i].Value = bytes.Clone(r.Headers[i].Value)
	}
	return r
}

// sizeOf estimates the memory of a record, in bytes.
func sizeOf(r kafka.Record) int {
	size := 160 + len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += 48 + len(h.Name) + len(h.Value)
	}
	return size
}

// peek returns up to limit records from the front of a queue. The lane has no other unfinished
// records before the mark end.
func (p *partition) peek(q *queue, limit int) (records []kafka.Record, end kafka.Mark) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(q.records) > limit {
		return slices.Clone(q.records[:limit]), markBefore(q.records[limit])
	}
	return slices.Clone(q.records), q.filled
}

func markBefore(r kafka.Record) kafka.Mark { return kafka.Mark{Offset: r.Offset, Epoch: r.Epoch} }

// covers reports whether a queue has been filled past m, with records of the same epoch.
func (p *partition) covers(q *queue, m kafka.Mark) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return m.Epoch == q.filled.Epoch && m.Offset <= q.filled.Offset
}

// finish removes the records below an offset from a queue.
func (p *partition) finish(q *queue, below int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(q.records) > 0 && q.records[0].Offset < below {
		q.bytes -= sizeOf(q.records[0])
		q.records[0] = kafka.Record{}
		q.records = q.records[1:]
	}
	notify(p.shrunk)
}

// setStalled notes whether the lane of a queue waits to try again.
func (p *partition) setStalled(q *queue, stalled bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if q.stalled != stalled {
		q.stalled = stalled
		p.status.countStalled(stalled)
		notify(p.shrunk)
	}
}

// setStored notes the next offset in the stored position of a queue's lane.
func (p *partition) setStored(q *queue, next int64) {
	p.mu.Lock()
	q.stored = next
	p.mu.Unlock()
	p.commitOffset()
}

// commitOffset commits to the consumer group the offset below which all lanes have finished all
// records. sfc never relies on that offset: it is only for the tools that show the lag.
func (p *partition) commitOffset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	least := p.queues[0].stored
	for _, q := range p.queues {
		least = min(least, q.stored)
	}
	p.commit(p.number, least)
}

// notify leaves a token in a channel with room for one.
func notify(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
