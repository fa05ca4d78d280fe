// This file has a transactional outbox, which publishes events in order.

package recipes

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"
)

// These limits keep an outbox within the limit state, and a batch within the limit message.
const (
	maxPending = 1000 // events
	maxBatch   = 100  // events
	maxText    = 1000 // bytes
)

// The errors of [Outbox.Add].
var (
	ErrFull    = errors.New("the outbox is full: try again later")
	ErrTooLong = errors.New("the event is too long: shorten its text")
)

// An Event is a message for a topic.
type Event struct {
	Sequence int64 // counts the events of an outbox, from 1
	Text     string
}

// An Outbox holds events until they are published. It has a relay exactly while it has events.
//
//sfc:entity
type Outbox struct {
	ID      string
	Last    int64 // sequence number of the newest event
	Pending []Event
}

// NewOutbox returns an empty outbox.
func NewOutbox(id string) *Outbox { return &Outbox{ID: id} }

// Key returns the id of the outbox.
func (o *Outbox) Key() string { return o.ID }

// Add appends an event, which is published if the transaction commits, and returns its sequence
// number.
func (o *Outbox) Add(text string) (int64, error) {
	if len(text) > maxText {
		return 0, ErrTooLong
	}
	if len(o.Pending) >= maxPending {
		return 0, ErrFull
	}
	if len(o.Pending) == 0 {
		go o.relay()
	}
	o.Last++
	o.Pending = append(o.Pending, Event{o.Last, text})
	return o.Last, nil
}

// relay publishes events until the outbox is empty.
func (o *Outbox) relay() {
	batch := o.next(0)
	for len(batch) > 0 {
		err := publish(context.Background(), o.Key(), batch)
		if err != nil { // no error may skip the batch
			time.Sleep(5 * time.Second)
			continue
		}
		batch = o.next(batch[len(batch)-1].Sequence)
	}
}

// next removes the events up to a sequence number, and returns the next batch, in one transaction.
func (o *Outbox) next(published int64) []Event {
	o.Pending = slices.DeleteFunc(o.Pending, func(e Event) bool { return e.Sequence <= published })
	return slices.Clone(o.Pending[:min(len(o.Pending), maxBatch)])
}

// publish stands for a producer, and only writes to the log. A real one sends the events in order
// with the given key, and returns nil only when the broker has acknowledged all of them.
//
//sfc:outside timeout=10s attempts=3
func publish(ctx context.Context, key string, events []Event) error {
	slog.InfoContext(ctx, "publish", "key", key, "events", events)
	return nil
}
