// This file writes dead letters.

package consumer

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/stateful-entities/sfc/internal/deploy/kafka"
)

// A deadLetter is a rejected record.
type deadLetter struct {
	kafka.Record
	reason string
}

// record returns the dead letter as a record of the given topic. It has the key, the value and the
// headers of the original, so that it can be copied back. Further headers say where it is from.
func (d deadLetter) record(topic string) kafka.Record {
	r := kafka.Record{Topic: topic, Key: d.Key, Value: d.Value}
	add := func(name, value string) {
		r.Headers = append(r.Headers, kafka.Header{Name: name, Value: []byte(value)})
	}
	const room, kept = kafka.MaxRecord - 64<<10, 1 << 20
	if sizeOf(d.Record) <= room {
		r.Headers = append(r.Headers, d.Headers...)
	} else { // Truncate it, or Kafka's refusal would block the lane for ever.
		r.Key, r.Value = r.Key[:min(len(r.Key), kept)], r.Value[:min(len(r.Value), kept)]
		add("sfc-truncated", "true")
	}
	add("sfc-topic", d.Topic)
	add("sfc-partition", strconv.Itoa(d.Partition))
	add("sfc-offset", strconv.FormatInt(d.Offset, 10))
	if !d.Time.IsZero() {
		add("sfc-time", d.Time.UTC().Format(time.RFC3339Nano))
	}
	add("sfc-error", d.reason)
	return r
}

// createDeadLetters creates the dead-letter topic, unless it exists.
func (t *topic) createDeadLetters(ctx context.Context) error {
	_, err := interruptible(ctx, func() (any, error) { return nil, t.kafka().Create(1, t.deadLetters) })
	return err
}

// writeDeadLetters returns when Kafka has acknowledged the dead letters.
func (t *topic) writeDeadLetters(ctx context.Context, letters []deadLetter) error {
	var records []kafka.Record
	for _, d := range letters {
		records = append(records, d.record(t.deadLetters))
	}
	_, err := interruptible(ctx, func() (any, error) { return nil, t.kafka().Send(records...) })
	if err != nil {
		return errors.Join(err, t.createDeadLetters(ctx)) // an operator may have deleted the topic
	}
	t.status.noteDeadLetters(letters, t.deadLetters)
	return nil
}
