// This file stops the consumption of a topic when Kafka has lost some of its records, and resumes
// it.

package consumer

import (
	"cmp"
	"context"
	"fmt"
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

// An alignment maps each mark of some lanes to the result of [kafka.Leader.Align] for that mark.
type alignment map[kafka.Mark]kafka.Mark

func align(leader *kafka.Leader, workers []*worker) (alignment, error) {
	aligned := alignment{} // most lanes have the same marks
	for _, w := range workers {
		for _, m := range w.at.marks() {
			if _, isKnown := aligned[m]; isKnown {
				continue
			}
			to, err := leader.Align(m)
			if err != nil {
				return nil, err
			}
			aligned[m] = to
		}
	}
	return aligned, nil
}

// broken returns the first mark of p that no longer matches the partition, because Kafka has lost
// records before the mark.
func (a alignment) broken(p position) (_ kafka.Mark, found bool) {
	for _, m := range p.marks() {
		if a[m] != m {
			return m, true
		}
	}
	return kafka.Mark{}, false
}

// verify returns nil if Kafka still has all records that the lanes have read, and has deleted none
// that they have yet to read. If records are gone, verify stops the topic.
func (p *partition) verify(ctx context.Context, leader *kafka.Leader, workers []*worker) error {
	aligned, err := interruptible(ctx, func() (alignment, error) { return align(leader, workers) })
	if err != nil {
		return err
	}
	for _, w := range workers {
		if m, isBroken := aligned.broken(w.at); isBroken {
			return w.giveUp(ctx, fmt.Sprintf("Kafka has lost records of partition %d, which was read up to offset %d, and newer ones begin at offset %d", p.number, m.Offset, aligned[m].Offset))
		}
	}
	last := slices.MinFunc(workers, func(a, b *worker) int { return cmp.Compare(a.at.Next, b.at.Next) })
	if last.at.Next < leader.First {
		return last.giveUp(ctx, fmt.Sprintf("the offsets %d to %d of partition %d are deleted, probably by the retention, and may have had unread records", last.at.Next, leader.First-1, p.number))
	}
	return nil
}

// giveUp stops the topic because of the worker's position. It does not stop the topic if the
// worker's copy of the position or of the origin is outdated, as on a server that was frozen.
// giveUp always returns an error.
func (w *worker) giveUp(ctx context.Context, why string) error {
	now, err := w.check(ctx)
	if err != nil {
		return err
	}
	stored, err := w.Position(ctx, w.name)
	if err == nil && stored == w.stored && now.stored == w.view.stored {
		err = w.stop(ctx, now, why)
	}
	return cmp.Or(err, errOutdated)
}

// realign moves each lane that has read records which Kafka has lost, so that it goes on with the
// first record that was written after the loss.
func (p *partition) realign(ctx context.Context) error {
	// Ignore the partition's start, which the caller aligns. Otherwise positionOf would hide any
	// position that an earlier attempt to resume has moved to before the start.
	p.view.Starts = nil
	workers, err := p.load(ctx)
	if err != nil {
		return err
	}
	aligned, err := withLeader(ctx, p.topic, p.number, func(leader *kafka.Leader) (alignment, error) {
		return align(leader, workers)
	})
	if err != nil {
		return err
	}
	for _, w := range workers {
		m, isBroken := aligned.broken(w.at)
		if !isBroken {
			continue
		}
		// If another server moves the lane first, this commit does nothing, and the topic stops again.
		if _, fail := p.Commit(ctx, w.name, w.stored, encode(w.at.realigned(m, aligned[m])), nil); fail != nil {
			return fmt.Errorf("storing the position: %w", fail)
		}
	}
	return nil
}

// resume lets a stopped topic go on with the oldest records that Kafka has, and that have not run.
// It can be repeated after a failure, because the topic stays stopped until the last step.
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
	o := origin{TopicID: v.id, Starts: make([]kafka.Mark, v.partitions), Resumes: v.Resumes + 1}
	var all errgroup.Group
	all.SetLimit(maxRequests / laneCount)
	for number := range o.Starts {
		all.Go(func() (err error) {
			o.Starts[number], err = t.restart(ctx, v, number)
			return err
		})
	}
	if err := all.Wait(); err != nil {
		return err
	}
	if err := t.replace(ctx, v, o); err != nil {
		return err
	}
	t.status.setStopped("")
	return nil
}

// restart prepares a partition for a resume, and returns its new start.
func (t *topic) restart(ctx context.Context, v view, number int) (kafka.Mark, error) {
	var start kafka.Mark // stays zero if the topic was deleted and created again
	if v.TopicID == v.id {
		if err := newPartition(t, v, number, nil).realign(ctx); err != nil {
			return start, err
		}
		start = v.startOf(number)
	}
	return withLeader(ctx, t, number, func(leader *kafka.Leader) (kafka.Mark, error) {
		if start.Offset < leader.First {
			return leader.MarkAt(leader.First)
		}
		return leader.Align(start)
	})
}
