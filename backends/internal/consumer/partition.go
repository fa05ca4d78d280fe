// This file reads a partition, and divides its records among the queues of its lanes.

package consumer

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// errOutdated ends the work on a partition, which then begins again from the stored positions.
var errOutdated = errors.New("the stored position has changed")

// queueBytes is the size from which a queue takes no further record.
const queueBytes = 128 << 10

// A queue has the records of a lane that have been fetched, and not finished.
type queue struct {
	records []kafka.Record
	bytes   int
	filled  int64 // all records of the lane below this offset are finished or in the queue
	stalled bool  // the lane waits to try again
	stored  int64 // the next offset in its stored position

	grown chan struct{} // has a token if records were added
}

// isRoomy reports whether the queue is worth a fetch.
func (q *queue) isRoomy() bool { return q.bytes < queueBytes/2 }

// A partition is one run of this server on a partition.
type partition struct {
	*topic
	view   view
	number int
	commit func(partition int, offset int64)

	mu     sync.Mutex
	queues [laneCount]queue
	shrunk chan struct{} // has a token if the next fetch may have changed
}

func newPartition(t *topic, v view, number int, commit func(int, int64)) *partition {
	return &partition{topic: t, view: v, number: number, commit: commit, shrunk: make(chan struct{}, 1)}
}

// run consumes the partition until ctx ends or a position is outdated.
func (p *partition) run(ctx context.Context) error {
	workers, err := p.load(ctx)
	if err != nil {
		return err
	}
	if err := p.probe(ctx); err != nil {
		return p.explain(ctx, err)
	}
	p.commitOffset()
	all, ctx := errgroup.WithContext(ctx)
	all.Go(func() error { return p.fetchAll(ctx) })
	for _, w := range workers {
		all.Go(func() error { return w.run(ctx) })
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
	// A position of another topic id counts as that of an older topic. That is only certain if the
	// origin has not been replaced before the positions were read.
	stored, err := p.Position(ctx, p.Name)
	if err == nil && stored != p.view.stored {
		err = errOutdated
	}
	return workers, err
}

// A span has the least and the greatest offset up to which the lanes of a partition have read.
type span struct{ least, greatest int64 }

func (p *partition) reach() span {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := span{least: math.MaxInt64}
	for _, q := range p.queues {
		s = span{min(s.least, q.filled), max(s.greatest, q.filled)}
	}
	return s
}

// probe returns [kafka.ErrDeleted] if the partition lacks the offset of its farthest lane. Fetches
// begin at the least offset, so they would not show that the partition ends before that lane.
func (p *partition) probe(ctx context.Context) error {
	offset := p.reach().greatest
	_, err := interruptible(ctx, func() (kafka.Batch, error) {
		source := p.kafka().Foreign(p.Name, p.number)
		defer func() { _ = source.Close() }() // it never fails
		return source.Fetch(offset, time.Millisecond)
	})
	return err
}

// explain returns the error that ends the run, after a fetch has failed with err. If the partition
// lacks an offset that a lane needs, explain stops the topic.
func (p *partition) explain(ctx context.Context, err error) error {
	if !errors.Is(err, kafka.ErrDeleted) {
		return err
	}
	return cmp.Or(p.stopAt(ctx, p.view, p.number, p.reach()), errOutdated)
}

// fetchAll fills the queues until ctx ends or the topic stops.
func (p *partition) fetchAll(ctx context.Context) error {
	source := p.kafka().Foreign(p.Name, p.number)
	defer func() { go source.Close() }() //nolint:errcheck // it never fails, but waits for the last fetch
	for ctx.Err() == nil {
		from, wanted := p.nextFetch()
		if !wanted {
			select {
			case <-p.shrunk:
			case <-ctx.Done():
			}
			continue
		}
		b, err := interruptible(ctx, func() (kafka.Batch, error) { return source.Fetch(from, p.c.Tick/20) })
		switch {
		case ctx.Err() != nil:
		case errors.Is(err, kafka.ErrDeleted):
			return p.explain(ctx, err)
		case err != nil:
			p.status.fail(fmt.Errorf("partition %d: %w", p.number, err))
			sleep(ctx, p.c.Tick/10)
			if err := p.probe(ctx); errors.Is(err, kafka.ErrDeleted) { // a new leader may have less
				return p.explain(ctx, err)
			}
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
// Lanes normally share their fetches, so those with room wait for one that is full at the same
// offset. But they do not wait for a stalled lane. That falls behind, and later gets fetches
// of its own, until it has caught up.
func (p *partition) nextFetch() (from int64, wanted bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range p.queues {
		q := &p.queues[i]
		blocks := func(other queue) bool { return other.filled == q.filled && !other.isRoomy() && !other.stalled }
		if q.isRoomy() && !slices.ContainsFunc(p.queues[:], blocks) && (!wanted || q.filled < from) {
			from, wanted = q.filled, true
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
		takes[i] = from <= q.filled && q.filled < b.Next && q.bytes < queueBytes
	}
	for _, r := range b.Records {
		i := laneOf(r.Key)
		if q := &p.queues[i]; takes[i] && r.Offset >= q.filled && !r.Aborted {
			q.records = append(q.records, detached(r))
			q.bytes += sizeOf(r)
		}
	}
	for i := range p.queues {
		if q := &p.queues[i]; takes[i] {
			q.filled = b.Next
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

// peek returns the first records of a queue, at most limit, and the offset below which the lane has
// no others.
func (p *partition) peek(q *queue, limit int) (records []kafka.Record, end int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(q.records) > limit {
		return slices.Clone(q.records[:limit]), q.records[limit].Offset
	}
	return slices.Clone(q.records), q.filled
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
	q.filled = max(q.filled, below)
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

// commitOffset tells Kafka the offset below which the data has seen all records. Nothing here reads
// that offset: it is for the tools that show the lag.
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
