// This file stops a topic of which Kafka has lost records, and resumes it.

package consumer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner/execution"
)

// stop stores the origin of v with a reason, so that all servers stop consuming the topic.
func (t *topic) stop(ctx context.Context, v view, why string) error {
	v.Stopped = fmt.Sprintf("%s: to go on with the records that Kafka has, run `sfc topics resume %s`", why, t.Name)
	return t.replace(ctx, v, v.origin)
}

// stopAt stops the topic, because Kafka has said that a partition lacks an offset of its lanes. It
// returns an error if that turns out to be wrong.
func (t *topic) stopAt(ctx context.Context, v view, partition int, read span) error {
	b, err := t.boundsOf(ctx, partition)
	if err != nil {
		return err
	}
	now, err := t.check(ctx)
	if err != nil || now.stored != v.stored {
		return err
	}
	var why string
	switch {
	case read.greatest > b.End:
		why = fmt.Sprintf("partition %d ends at offset %d, but was read up to %d, so Kafka has lost records", partition, b.End, read.greatest)
		now.origin = now.truncated(partition, b.End)
	case read.least < b.First:
		why = fmt.Sprintf("the offsets %d to %d of partition %d are deleted, probably by the retention, and may have had unread records", read.least, b.First-1, partition)
	default:
		return fmt.Errorf("partition %d has refused an offset from %d to %d", partition, read.least, read.greatest)
	}
	// One broker loses the ends of many partitions, and producers soon hide that. So the stop must
	// not wait for partitions that cannot be read now. A resume looks at them again.
	briefly, cancel := context.WithTimeout(ctx, 4*t.c.Tick)
	defer cancel()
	now.origin, _ = t.withTruncations(briefly, now)
	return t.stop(ctx, now, why)
}

// truncated returns o with a further truncation of a partition.
func (o origin) truncated(partition int, end int64) origin {
	all := map[int][]int64{}
	maps.Copy(all, o.Truncations)
	all[partition] = append(slices.Clone(all[partition]), end)
	o.Truncations, o.Starts = all, slices.Clone(o.Starts)
	if partition < len(o.Starts) {
		o.Starts[partition] = min(o.Starts[partition], end)
	}
	return o
}

// withTruncations returns the origin of v with a truncation of each partition that ends before one
// of its stored positions. With an error, it still returns those that it has found.
func (t *topic) withTruncations(ctx context.Context, v view) (origin, error) {
	ends := make([]int64, v.partitions) // -1 for a partition that is whole
	var all errgroup.Group
	all.SetLimit(maxRequests / laneCount)
	for number := range ends {
		all.Go(func() error {
			ends[number] = -1
			p := newPartition(t, v, number, nil)
			if _, err := p.load(ctx); err != nil {
				return err
			}
			if err := p.probe(ctx); !errors.Is(err, kafka.ErrDeleted) {
				return err
			}
			b, err := t.boundsOf(ctx, number)
			if err == nil && b.End < p.reach().greatest {
				ends[number] = b.End
			}
			return err
		})
	}
	err := all.Wait()
	for number, end := range ends {
		if end >= 0 {
			v.origin = v.truncated(number, end)
		}
	}
	return v.origin, err
}

// resume lets a stopped topic go on with the oldest records that Kafka has, and that have not run.
func (t *topic) resume(ctx context.Context) error {
	v, err := t.look(ctx)
	switch {
	case err != nil:
		return err
	case v.partitions == 0:
		return t.await(ctx, v)
	case v.Stopped == "":
		return execution.Errorf("InvalidArgument", "topic %q is not stopped: `sfc topics` shows its state", t.Name)
	}
	o := origin{TopicID: v.id}
	if v.TopicID == v.id {
		if o, err = t.withTruncations(ctx, v); err != nil {
			return err
		}
	}
	bounds, err := t.bounds(ctx, v)
	if err != nil {
		return err
	}
	starts := make([]int64, len(bounds))
	copy(starts, o.Starts)
	for p, b := range bounds {
		starts[p] = max(starts[p], b.First)
	}
	o.Starts, o.Stopped = starts, ""
	if err := t.replace(ctx, v, o); err != nil {
		return err
	}
	t.status.setStopped("")
	return nil
}
