// This file keeps a server in the consumer group of a topic, as long as the topic's origin is
// valid.

package consumer

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/stateful-entities/sfc/backends/internal/lane"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// A topic is the consumption of one topic by this server.
type topic struct {
	*lane.Topic
	c           *consumer
	group       string
	deadLetters string // the name of the dead-letter topic
	status      *status
	changed     chan struct{} // has a token if this server has changed the origin
}

func newTopic(c *consumer, t *lane.Topic) *topic {
	return &topic{
		Topic: t, c: c, group: c.Prefix + "." + t.Name, deadLetters: c.Prefix + ".-dead-letters." + t.Name,
		status: newStatus(c.Log.With("topic", t.Name), c.Tick), changed: make(chan struct{}, 1),
	}
}

func (t *topic) kafka() *kafka.Client { return t.c.client.Load() }

// A view is what a server has read about a topic, from Kafka and from the entity with the origin.
type view struct {
	origin
	stored     string // the origin as its entity has it
	id         string // of the topic that Kafka has now
	partitions int
}

// look reads the topic and its origin.
func (t *topic) look(ctx context.Context) (view, error) {
	stored, err := t.Position(ctx, t.Name)
	if err != nil {
		return view{}, fmt.Errorf("reading the position: %w", err)
	}
	var o origin
	if err := decode(stored, &o); err != nil {
		return view{}, err
	}
	// Ask Kafka after reading the origin. In the other order, a topic id from before a resume could be
	// compared with the origin from after it, and would stop the topic again.
	return interruptible(ctx, func() (view, error) {
		id, partitions, err := t.kafka().Describe(t.Name)
		return view{o, stored, hex.EncodeToString(id[:]), partitions}, err
	})
}

// replace stores the origin to in place of v's origin. It does nothing if another server has
// changed the origin first.
func (t *topic) replace(ctx context.Context, v view, to origin) error {
	to.Version = formatVersion
	if _, fail := t.Commit(ctx, t.Name, v.stored, encode(to), nil); fail != nil {
		return fmt.Errorf("storing the position: %w", fail)
	}
	notify(t.changed)
	return nil
}

// run consumes the topic until ctx ends.
func (t *topic) run(ctx context.Context) {
	var joined view // the view with which the server has joined the group
	leave := func() {}
	defer func() { leave() }()
	defer t.status.forget()
	for ctx.Err() == nil {
		v, err := t.check(ctx)
		isSame := v.stored == joined.stored && v.partitions == joined.partitions
		if err == nil && !isSame {
			leave()
			joined, leave = v, t.join(ctx, v)
		}
		pause := t.c.Tick
		if err == nil {
			t.measure(ctx)
		} else if ctx.Err() == nil {
			t.status.fail(err)
			pause /= 5
		}
		waiting, stop := context.WithTimeout(ctx, pause)
		select {
		case <-waiting.Done():
		case <-t.changed:
		}
		stop()
	}
}

// check returns a view whose origin is stopped, or matches the topic in Kafka. If necessary, check
// first stores an initial origin, or stops the topic.
func (t *topic) check(ctx context.Context) (view, error) {
	for {
		v, err := t.look(ctx)
		switch {
		case err != nil:
		case v.partitions == 0:
			return v, t.await(ctx, v)
		case v.TopicID == "":
			err = t.begin(ctx, v)
		case v.Stopped == "" && v.id != v.TopicID:
			err = t.stop(ctx, v, "it was deleted and created again, so its offsets mean other records")
		default:
			t.status.setStopped(v.Stopped)
			return v, nil
		}
		if err != nil {
			return v, err
		}
	}
}

// withLeader calls f with the leader of a partition, and does not wait for f when ctx has ended.
func withLeader[T any](ctx context.Context, t *topic, partition int, f func(*kafka.Leader) (T, error)) (T, error) {
	return interruptible(ctx, func() (value T, err error) {
		leader, err := t.kafka().Leader(t.Name, partition)
		if err != nil {
			return value, err
		}
		defer func() { _ = leader.Close() }() // it never fails
		return f(leader)
	})
}

// await returns the error for a topic that does not exist. If the topic is to be consumed from its
// latest offset, await also stores an origin without a topic id. That origin says that the topic is
// newer than the consumer, so all of its records must be consumed.
func (t *topic) await(ctx context.Context, v view) error {
	missing := fmt.Errorf("topic %q does not exist at %s: create it, or check its name in sfc.yaml", t.Name, t.c.Brokers)
	if v.stored != "" || !t.Latest {
		return missing
	}
	return errors.Join(missing, t.replace(ctx, v, origin{}))
}

// begin stores the first origin of the topic.
func (t *topic) begin(ctx context.Context, v view) error {
	o := origin{TopicID: v.id}
	for number := range v.partitions {
		start, err := withLeader(ctx, t, number, func(leader *kafka.Leader) (kafka.Mark, error) {
			if !t.Latest || v.stored != "" {
				return leader.MarkAt(leader.First)
			}
			stable, err := leader.Stable()
			if err != nil {
				return kafka.Mark{}, err
			}
			return leader.MarkAt(stable)
		})
		if err != nil {
			return err
		}
		o.Starts = append(o.Starts, start)
	}
	return t.replace(ctx, v, o)
}

// join makes the server a member of the topic's group, unless the topic is stopped. It returns the
// function that ends the membership.
func (t *topic) join(ctx context.Context, v view) (leave func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for v.Stopped == "" && ctx.Err() == nil {
			err := t.createDeadLetters(ctx)
			if err == nil {
				err = t.kafka().Join(ctx, t.group, t.Name, func(ctx context.Context, a kafka.Assignment) { t.work(ctx, v, a) })
			}
			if ctx.Err() == nil {
				t.status.fail(err)
			}
			sleep(ctx, t.c.Tick/5)
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

// work consumes the partitions of an assignment until ctx ends.
func (t *topic) work(ctx context.Context, v view, a kafka.Assignment) {
	t.status.log.Info("consuming partitions", "partitions", fmt.Sprint(slices.Sorted(slices.Values(a.Partitions))), "group", t.group)
	var running sync.WaitGroup
	for _, number := range a.Partitions {
		running.Go(func() {
			for ; ctx.Err() == nil; sleep(ctx, t.c.Tick/5) {
				err := newPartition(t, v, number, a.Commit).run(ctx)
				isRoutine := errors.Is(err, errOutdated) || errors.Is(err, kafka.ErrNewLeader)
				if err != nil && ctx.Err() == nil && !isRoutine {
					t.status.fail(fmt.Errorf("partition %d: %w", number, err))
				}
			}
		})
	}
	for t.c.Alone && len(a.Partitions) < v.partitions && ctx.Err() == nil {
		t.status.fail(fmt.Errorf("another deployment in the consumer group %q has taken partitions: stop it, or give it another --deployment", t.group))
		sleep(ctx, t.c.Tick)
	}
	<-ctx.Done()
	running.Wait()
}

// measure asks Kafka for the lag, and for the number of dead letters.
func (t *topic) measure(ctx context.Context) {
	count := func(topic string) *int64 {
		n, err := interruptible(ctx, func() (int64, error) {
			lag, _, err := t.kafka().GroupLag(t.group, topic)
			return lag, err
		})
		if err != nil {
			return nil
		}
		return &n
	}
	// The group has no offset in the dead-letter topic, so its lag there is the number of records.
	t.status.setCounts(count(t.Name), count(t.deadLetters))
}
