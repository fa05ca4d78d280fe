// This file converts between the engine and the records of the bridge, which have the formats of statefun and beam.

package replica

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/internal/records"
	"github.com/stateful-entities/sfc/backends/internal/standby"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
	"github.com/stateful-entities/sfc/runner/jsonvalue"
	"github.com/stateful-entities/sfc/runner/txn"
)

type formats struct {
	records.Topics
	codec *jsonvalue.Codec
}

func newFormats(p *runner.Program, limits runner.Limits, log *slog.Logger) formats {
	machine := txn.New(txn.Options{Program: p, Limits: limits.OrDefault()})
	return formats{records.Topics{Machine: machine, Answers: topicAnswers, DeadLetters: topicDeadLetters, Log: log}, jsonvalue.For(p)}
}

// input decodes a record of the topic of requests, and adds the memory of its arguments to size.
func (f formats) input(in kafka.Record, at cursor, size *int64) standby.Input {
	r, refusal := f.Decode(in)
	if r == nil {
		return standby.Input{Cursor: at.encode(), Reply: func(execution.Response) []byte { return encodeMessage(refusal[0]) }}
	}
	request, fail := f.request(r, size)
	return standby.Input{Cursor: at.encode(), Request: request, Reply: func(resp execution.Response) []byte {
		a := txn.Answer{Reply: r.Reply, ID: r.ID, Result: resp.Result, Error: resp.Err, Changed: resp.Changed[:min(len(resp.Changed), txn.MaxChanged)]}
		if fail != nil {
			a.Error = fail
		}
		return encodeMessage(f.Answer(a))
	}}
}

func (f formats) request(r *txn.Request, size *int64) (*execution.Request, *sfc.Error) {
	fn := f.Machine.Program.Func(r.Method)
	switch {
	case r.Kind != txn.Call:
		return nil, execution.Errorf("InvalidArgument", "the request has the kind %.100q: leave that field out", r.Kind)
	case r.Verified: // no gateway writes to this topic
		return nil, execution.Errorf("PermissionDenied", "the request has the field verified: leave it out")
	case fn == nil || !fn.Exported || fn.Entity != nil && fn.Entity.Internal:
		return nil, execution.Errorf("NotFound", "no function or method %.200q can be requested", r.Method)
	}
	request := &execution.Request{ID: r.ID, Client: r.Client, Func: fn, Deadline: r.Deadline, Caller: r.Caller}
	if !r.Client { // the id only names the response, and may repeat
		request.ID = api.NewID(time.Now())
	}
	if fn.Entity != nil {
		request.Key = r.Key
	}
	var err error
	before, limit := *size, f.Machine.Limits.Bytes
	request.Frame, err = f.codec.FrameWithin(r.Arguments, fn, func(n int) error {
		if *size += int64(n); *size-before > limit {
			return fmt.Errorf("they take more than %d bytes of memory", limit)
		}
		return nil
	})
	if err == nil {
		return request, nil
	}
	code := "InvalidArgument"
	if *size-before > limit {
		code = "LimitExceeded"
	}
	return nil, request.Refuse(execution.Errorf(code, "arguments of %s: %v", fn.Name, err)).Err
}

// maxChange leaves room for the key in a record.
const maxChange = kafka.MaxRecord - 128<<10

// changeMessages is a [standby.ChangeFunc]. A tombstone follows a deletion, so that compaction removes the key.
func changeMessages(entity string, state json.RawMessage, err error) [][]byte {
	c := records.Change{Entity: entity, State: state}
	if err != nil {
		c.Error = fmt.Sprintf("%.1000s", err)
	}
	value, err := json.Marshal(c)
	if len(value) > maxChange {
		err = fmt.Errorf("the state has %d bytes in JSON: %d are allowed", len(value), maxChange)
	}
	if err != nil {
		return changeMessages(entity, nil, err)
	}
	messages := [][]byte{encodeMessage(kafka.Record{Topic: topicChanges, Key: []byte(entity), Value: value})}
	if state == nil && c.Error == "" {
		messages = append(messages, encodeMessage(kafka.Record{Topic: topicChanges, Key: []byte(entity)}))
	}
	return messages
}

// outputs are the topics of messages. Their indexes are stored.
var outputs = []string{topicAnswers, topicDeadLetters, topicChanges}

// encodeMessage returns a message for the outbox: the index of the topic, the length of the key in four bytes, the key, and the value.
func encodeMessage(r kafka.Record) []byte {
	return slices.Concat(binary.BigEndian.AppendUint32([]byte{byte(slices.Index(outputs, r.Topic))}, uint32(len(r.Key))), r.Key, r.Value)
}

func decodeMessage(m []byte) kafka.Record {
	end := 5 + int(binary.BigEndian.Uint32(m[1:]))
	r := kafka.Record{Topic: outputs[m[0]], Key: m[5:end]}
	if end < len(m) {
		r.Value = m[end:]
	}
	return r
}
