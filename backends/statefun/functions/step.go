// This file processes one message of a batch.

package functions

import (
	"fmt"
	"strings"
	"time"

	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/statefun/wire"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/runner/txn"
)

// step lets the transaction machine process one message, and adds the effects to the response.
func (b *batch) step(in wire.Invocation) error {
	before := b.cell.Value
	var effects txn.Effects
	var err error
	switch in.Argument.Type {
	case b.Module.RequestType():
		r, refusal := b.topics.Decode(b.record(in))
		if r == nil {
			b.emit(refusal)
			return nil
		}
		effects, err = b.Machine.Request(b.at, &b.cell, r, time.Now())
	case b.Module.MessageType():
		effects, err = b.Machine.Step(b.at, &b.cell, in.Argument.Data, time.Now())
	default:
		err = fmt.Errorf("a message of type %q", in.Argument.Type)
	}
	if err != nil {
		return err
	}
	parts, err := feed.Records(b.topics.Feed, effects.Parts)
	b.emit(parts)
	b.apply(before, effects)
	return err
}

// apply adds the effects of a step to the response. before is the value of the cell before the step.
func (b *batch) apply(before []byte, effects txn.Effects) {
	b.waits += effects.Waits
	b.restarts += effects.Restarts
	for _, m := range effects.Messages {
		to := wire.Address{Namespace: b.Module.Name, Type: b.Module.Function(m.To), ID: m.To.Key}
		b.send(to, wire.Value{Type: b.Module.MessageType(), Data: m.Body})
	}
	b.emit(b.topics.Effects(b.at, before, b.cell.Value, effects.Answers))
}

// record converts a message that came from Kafka back to a Kafka record.
func (b *batch) record(in wire.Invocation) kafka.Record {
	return kafka.Record{Topic: b.Module.Ingress(b.request.Target.Type), Key: []byte(b.at.Key), Value: in.Argument.Data}
}

// send adds a message to the response.
func (b *batch) send(to wire.Address, v wire.Value) {
	b.size += len(v.Data) + len(to.ID) + 256
	b.response.Messages = append(b.response.Messages, wire.Message{Target: to, Argument: v})
}

// emit adds records for Kafka to the response.
func (b *batch) emit(records []kafka.Record) {
	for _, r := range records {
		b.size += len(r.Value) + len(r.Key) + 256
		b.response.Records = append(b.response.Records, wire.Record{
			Namespace: b.Module.Name, Egress: b.egress, Topic: r.Topic, Value: r.Value,
			Key: strings.ToValidUTF8(string(r.Key), ""), // the runtime cannot decode a response with other strings
		})
	}
}
