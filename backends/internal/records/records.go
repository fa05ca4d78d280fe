// This file defines the records that an engine writes to Kafka.

// Package records encodes and decodes the Kafka records between gateways and engines. Replicated
// native uses it too, so it must not import the package cluster.
package records

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/http/webhook"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

// Limits of records, in bytes. Kafka's own limit includes key and headers.
const (
	maxName  = 64 << 10 // of a request's id, reply and key, which records of answers repeat
	maxValue = kafka.MaxRecord - 2*maxName
)

// Topics creates the Kafka records that an engine writes while it runs a program: answers, committed states and dead
// letters. It contains the names of their topics.
type Topics struct {
	Machine     *txn.Machine
	Answers     string
	DeadLetters string
	Changes     string // topic of committed states; empty to write none
	Log         *slog.Logger
	Reporter    Reporter      // for the responses to probes; may be nil
	Feed        string        // topic of the feed
	Control     *feed.Control // of the deployment; nil if it has no feed and accepts all requests
}

// WithFeed returns t for a deployment with the given control and topic of the feed. It replaces the machine by one that obeys the control.
func (t Topics) WithFeed(control *feed.Control, topic string) Topics {
	o := t.Machine.Options
	o.Deployment = control
	t.Machine, t.Control, t.Feed = txn.New(o), control, topic
	return t
}

// Ready must be called before steps. It renews the lease on the state of the deployment if necessary. If that fails and no feed is known,
// Ready returns an error: a feed may have begun, and would lack the parts of these steps.
func (t Topics) Ready() error {
	if t.Control == nil || t.Control.Leased() != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	if _, err := t.Control.Get(ctx); t.Control.Epoch() == 0 {
		return err
	}
	return nil
}

// admit returns an error if the deployment does not accept a request at present. It keeps the request's time from preceding a restored backup.
func (t Topics) admit(r *txn.Request) *sfc.Error {
	state := &feed.State{}
	if t.Control != nil {
		state = t.Control.Last()
	}
	switch r.Kind {
	case txn.Load:
		if !state.Loading() || !r.Time.Equal(state.Restore.Time) {
			return &sfc.Error{Code: "Unavailable", Message: "this backup is not being restored"}
		}
		return nil
	case txn.Report:
		return nil
	case txn.Collect:
		if why := state.CollectionRefusal(); why != nil {
			return why
		}
	}
	if restored := state.Restore.Time; r.Time.Before(restored) && time.Until(restored) <= runner.MaxAhead {
		r.Time = restored
	}
	f := t.Machine.Program.Func(r.Method)
	switch {
	case r.Kind != txn.Call || r.Verified:
	case f != nil && f.Consumer:
		return &sfc.Error{Code: "NotFound", Message: fmt.Sprintf("no function %q can be requested", f.Name)}
	case f != nil && f.Webhook:
		return webhook.Unsigned(f.Name)
	case strings.HasPrefix(r.ID, webhook.Reserved):
		return &sfc.Error{Code: "InvalidArgument", Message: fmt.Sprintf("request id %q is reserved for webhooks: choose another one", r.ID)}
	}
	return state.Refusal(r.Kind == txn.Turn || r.Kind == txn.Replace || r.Kind == txn.Erase || r.Kind == txn.Collect || r.Kind == txn.Call && f != nil && !f.ReadOnly)
}

// Decode decodes a request. If the request cannot run, Decode returns nil and a record that says why, for the topic of
// answers or of dead letters. For a probe it returns nil and the response.
func (t Topics) Decode(in kafka.Record) (*txn.Request, []kafka.Record) {
	r, err := DecodeRequest(in.Value)
	switch {
	case err != nil:
	case r.ID == "":
		err = errors.New("it has no id")
	case len(r.ID) > maxName || len(r.Reply) > maxName || len(in.Key) > maxName:
		err = fmt.Errorf("its id, reply or key has more than %d bytes", maxName)
	}
	if err != nil {
		return nil, []kafka.Record{t.deadLetter(in, err)}
	}
	if r.Kind == ProbeKind {
		return nil, []kafka.Record{t.probed(r, in.Offset)}
	}
	if why := t.admit(r); why != nil {
		return nil, []kafka.Record{t.Answer(txn.Answer{Reply: r.Reply, ID: r.ID, Error: why})}
	}
	if limit := t.Machine.Limits.OrDefault().Message; len(r.Arguments) > limit {
		why := fmt.Sprintf("the arguments have %d bytes: %d are allowed", len(r.Arguments), limit)
		return nil, []kafka.Record{t.Answer(txn.Answer{Reply: r.Reply, ID: r.ID, Error: &sfc.Error{Code: "LimitExceeded", Message: why, Method: r.Method}})}
	}
	return r, nil
}

// Effects returns the records that a step of a transaction produces: the answers and, if the entity has changed, its new
// state. Without a topic for states, it returns only the answers. at is the address of the entity; before and after are
// its encoded states.
func (t Topics) Effects(at runner.Address, before, after []byte, answers []txn.Answer) []kafka.Record {
	var records []kafka.Record
	for _, a := range answers {
		records = append(records, t.Answer(a))
	}
	if t.Changes != "" && at.Type >= 0 && !txn.Same(before, after) {
		records = append(records, t.change(at, after))
	}
	return records
}

// Answer is the value of a Kafka record that contains the answer to a request.
type Answer struct {
	Reply string `json:"reply"` // the Reply of the request
	txn.Outcome
}

// Answer returns the Kafka record for an answer. Its key is the part of a.Reply before the first slash, which is the
// same for all answers to one gateway. So they are all in one partition. If the answer is too long for Kafka, the
// record contains the error LimitExceeded instead.
func (t Topics) Answer(a txn.Answer) kafka.Record {
	text := Answer{Reply: a.Reply, Outcome: a.Outcome()}.Text()
	if len(text) > maxValue {
		a.Changed, a.Trace = nil, nil
		text = Answer{Reply: a.Reply, Outcome: a.Outcome()}.Text()
	}
	if len(text) > maxValue {
		why := fmt.Sprintf("the answer has %d bytes: %d are allowed", len(text), maxValue)
		text = Answer{Reply: a.Reply, Outcome: txn.Answer{ID: a.ID, Error: &sfc.Error{Code: "LimitExceeded", Message: why}}.Outcome()}.Text()
	}
	key, _, _ := strings.Cut(a.Reply, "/")
	return kafka.Record{Topic: t.Answers, Key: []byte(key), Value: text}
}

// Text returns the answer as JSON. The result is already JSON and may be long, so Text copies it without parsing it.
func (a Answer) Text() []byte {
	result := a.Result
	a.Result = nil
	text := mustJSON(a)
	if result == nil {
		return text
	}
	text = append(text[:len(text)-1], `,"result":`...)
	return append(append(text, result...), '}')
}

// Change is the value of a record with the new state of an entity. The key of the record equals the field Entity.
type Change struct {
	Entity string          `json:"entity"`          // Type/key
	State  json.RawMessage `json:"state"`           // as JSON; null if the entity was deleted
	Error  string          `json:"error,omitempty"` // why the state is missing although the entity exists
}

// change returns the record for the new state of an entity.
func (t Topics) change(at runner.Address, value []byte) kafka.Record {
	c := Change{Entity: t.Machine.Program.Types[at.Type].Name + "/" + at.Key}
	if value != nil {
		state, fail := t.Machine.StateOf(at, value)
		if c.State = state; fail != nil {
			c.Error = fail.Message
		}
	}
	text := mustJSON(c)
	if len(text) > maxValue {
		c.State, c.Error = nil, fmt.Sprintf("the state has %d bytes in JSON: %d are allowed", len(text), maxValue)
		text = mustJSON(c)
	}
	return kafka.Record{Topic: t.Changes, Key: []byte(c.Entity), Value: text}
}

// DeadLetter is the value of a record that describes an invalid record in a topic of requests.
type DeadLetter struct {
	Topic string `json:"topic"`
	Key   string `json:"key"`
	Value []byte `json:"value"` // at most the first MiB
	Error string `json:"error"`
}

// deadLetter returns a record for the topic of dead letters. It contains the beginning of the invalid record, so that
// people can inspect it, and says why that record is invalid.
func (t Topics) deadLetter(in kafka.Record, why error) kafka.Record {
	l := DeadLetter{in.Topic, string(in.Key[:min(len(in.Key), maxName)]), in.Value[:min(len(in.Value), 1<<20)], fmt.Sprintf("%.1000s", why)}
	t.Log.Warn("a record is no request", "topic", l.Topic, "key", l.Key, "error", l.Error)
	return kafka.Record{Topic: t.DeadLetters, Key: []byte(l.Key), Value: mustJSON(l)}
}

// mustJSON returns v as JSON. It panics on errors, so v must consist of strings and valid JSON.
func mustJSON(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return text
}
