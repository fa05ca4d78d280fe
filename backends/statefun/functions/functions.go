// This file serves the requests of StateFun's runtime.

// Package functions serves the entities of a program as remote functions of Apache Flink StateFun. StateFun's runtime
// sends a batch of messages for one address, together with everything that is stored for the address. The response
// contains what has changed, and the messages to send. The functions keep only a cache in memory between requests. For
// example, two requests of clients wait at User/alice:
//
//	request    value and log of User/alice; BuyItem 2 pen, Deposit 5
//	response   new log of User/alice, in which BuyItem is suspended and Deposit waits; message to Item/pen: call Price
//
// Package runner/txn decides what each message does. The runtime applies a response as a whole or not at all.
//
// If the server answers with status 500, the runtime repeats the request without limit, and all entities stand still
// meanwhile. So nothing that clients or entity code do may lead to that:
//
//   - Their errors are ordinary answers, and records that are no requests go to a topic of dead letters.
//   - The time for a response and its size are limited. Messages that exceed the limits are put off: the response sends
//     them to the same address again.
//   - The runtime sends the whole backlog of an address, however long it is. If the response has no room to put off
//     large messages, their requests are refused as Overloaded.
//
// Only a defect of the server, an outage of Kafka, or a message from a newer version of the program leads to status 500.
package functions

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"runtime"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/stateful-entities/sfc"
	gatewaykafka "github.com/stateful-entities/sfc/backends/gateway/kafka"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/statefun/module"
	"github.com/stateful-entities/sfc/backends/statefun/wire"
	"github.com/stateful-entities/sfc/internal/deploy/option"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

// Names of the persisted states of each function. The log of a running transaction must outlast any outage, so logState
// never expires. An idle log (see [txn.Machine.Idle]) at an address without an entity is in idleState, which expires.
const (
	valueState = module.Value
	logState   = module.Log
	idleState  = "idle"
)

// Limits for one response. The runtime waits at least 10 seconds for a response, and accepts up to
// module.MaxPayload bytes.
const (
	maxWait = 2 * time.Second              // for a slot; afterwards all messages are put off
	maxWork = time.Second                  // duration after which the remaining messages are put off
	maxSize = 8 << 20                      // bytes to send after which the remaining messages are put off
	maxAll  = module.MaxResponse - 512<<10 // bytes of states and everything to send after which the remaining messages are shed
)

// Options are the options of a Handler.
type Options struct {
	Machine *txn.Machine
	Module  module.Module
	Horizon time.Duration // retention time of recorded answers
	Changes bool          // write each committed state to a topic
	Log     *slog.Logger
	Metrics prometheus.Registerer // may be nil
	Version string                // of the program, for the responses to probes
	Control *feed.Control         // of the deployment; nil if it has no feed
}

// A Handler serves requests of the runtime. It implements http.Handler.
type Handler struct {
	Options
	topics  gatewaykafka.Topics
	slots   chan struct{} // one element for each request that uses a processor
	metrics *metrics
}

// New returns a handler for the functions of a module.
func New(o Options) *Handler {
	topics := gatewaykafka.Topics{Machine: o.Machine, Answers: o.Module.Answers(), DeadLetters: o.Module.DeadLetters(), Log: o.Log}
	topics.Reporter = gatewaykafka.Status{Version: o.Version}
	if o.Changes {
		topics.Changes = o.Module.Changes()
	}
	if o.Control != nil {
		topics = topics.WithFeed(o.Control, feed.NamesOf(o.Module.FeedPrefix()).Feed)
		o.Machine = topics.Machine
	}
	return &Handler{o, topics, make(chan struct{}, 2*runtime.GOMAXPROCS(0)), newMetrics(o.Metrics)}
}

// ServeHTTP answers one request of the runtime. The query parameter egress names the egress that gets the records for
// Kafka. The default is module.Egress.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	outcome := failed
	defer func(start time.Time) { h.metrics.batch(outcome, time.Since(start)) }(time.Now())
	body := bytes.NewBuffer(make([]byte, 0, min(max(r.ContentLength, 0), 1<<20)+bytes.MinRead))
	if _, err := body.ReadFrom(r.Body); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	answer, err := h.answer(r.Context(), body.Bytes(), cmp.Or(r.URL.Query().Get("egress"), module.Egress))
	if err != nil {
		h.Log.Error("a request of the StateFun runtime cannot be answered, and will come again", "error", err)
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	if outcome = processed; len(answer.Missing) > 0 {
		outcome = incomplete
	}
	text := answer.Append(nil)
	w.Header().Set("Content-Type", wire.ContentType)
	// StateFun 3.3 sometimes closes a connection while it receives a response. Without this header, it would then take the part that it has for
	// the whole, and messages and changes would be lost.
	w.Header().Set("Content-Length", strconv.Itoa(len(text)))
	w.Write(text) // fails if the runtime has closed the connection; it repeats the request
}

// answer decodes the body of a request, processes its messages and returns the response.
func (h *Handler) answer(ctx context.Context, body []byte, egress string) (*wire.Response, error) {
	r, err := wire.DecodeRequest(body)
	if err != nil {
		return nil, err
	}
	ty, ok := h.Module.Type(r.Target.Type)
	if !ok || r.Target.Namespace != h.Module.Name {
		return nil, fmt.Errorf("no function %s/%s: this is %s", r.Target.Namespace, r.Target.Type, h.Module.Name)
	}
	b := &batch{Handler: h, request: r, egress: egress, at: runner.Address{Type: ty, Key: r.Target.ID}}
	if missing := b.load(); len(missing) > 0 {
		return &wire.Response{Missing: missing}, nil
	}
	if err := h.topics.Ready(); err != nil {
		return nil, err
	}
	ready, err := h.takeSlot(ctx)
	if err != nil {
		return nil, err
	}
	if ready {
		defer func() { <-h.slots }()
	}
	if err := b.work(ready); err != nil {
		return nil, fmt.Errorf("%s/%s: %w", r.Target.Type, r.Target.ID, err)
	}
	h.metrics.work(b)
	return &b.response, nil
}

// takeSlot waits until fewer requests than allowed use a processor, and then counts this request among them. If that
// takes longer than maxWait, takeSlot returns false.
func (h *Handler) takeSlot(ctx context.Context) (bool, error) {
	select {
	case h.slots <- struct{}{}:
		return true, nil
	default: // avoid the cost of a timer if a slot is free
	}
	select {
	case h.slots <- struct{}{}:
		return true, nil
	case <-time.After(maxWait):
		return false, nil
	case <-ctx.Done():
		return false, ctx.Err()
	}
}

// A batch is a request of the runtime, together with the response that the handler is building.
type batch struct {
	*Handler
	request  *wire.Request
	egress   string
	at       runner.Address
	stored   map[string][]byte // the persisted states in the request, by name
	cell     txn.Cell
	response wire.Response
	size     int // upper bound of the size of messages and records in the response, in bytes

	deferred, waits, restarts int // for the metrics
}

// load copies the persisted states from the request to b.stored and b.cell. The runtime sends only states that were
// registered with it. If one is missing, load returns the descriptions of all. The response must then contain these, so
// that the runtime registers the states.
func (b *batch) load() []wire.Spec {
	b.stored = map[string][]byte{}
	for _, s := range b.request.States {
		b.stored[s.Name] = s.Value.Data
	}
	if b.cell = (txn.Cell{Value: b.stored[valueState], Log: b.stored[logState]}); b.cell.Log == nil {
		b.cell.Log = b.stored[idleState]
	}
	var recorded time.Duration
	if b.at.Type == runner.RequestCell {
		recorded = b.Horizon
	}
	specs := []wire.Spec{
		{Name: valueState, Type: b.Module.StateType(), Expires: recorded},
		{Name: logState, Type: b.Module.StateType()},
		{Name: idleState, Type: b.Module.StateType()},
	}
	if b.Horizon > 0 { // the idle log is written together with the recorded answer or later, and so it expires later
		specs[2].Expires = recorded + option.Remembered(b.Horizon)
	}
	for _, s := range specs {
		if _, ok := b.stored[s.Name]; !ok {
			return specs
		}
	}
	return nil
}

// work processes the messages one after another, and adds the changed states to the response. When the time is over or
// the response is too large, it puts off the remaining messages. It processes at least the first message, so that the
// address makes progress: package txn bounds the effects of one step. But if ready, the result of takeSlot, is false,
// work puts off all messages.
func (b *batch) work(ready bool) error {
	end := time.Now().Add(maxWork)
	for i, in := range b.request.Invocations {
		if enough := b.size > maxSize || time.Now().After(end); !ready || i > 0 && enough {
			b.putOff(in)
			continue
		}
		before := *b
		if err := b.step(in); err != nil {
			return err
		}
		if i > 0 && b.total() > maxAll {
			*b = before
			b.putOff(in)
		}
	}
	return b.store()
}

// store adds the changed states to the response. The log of a cell is in at most one of logState and idleState.
func (b *batch) store() error {
	log, idle := b.cell.Log, []byte(nil)
	if log != nil && (b.at.Type == runner.RequestCell || b.cell.Value == nil) {
		isIdle, err := b.Machine.Idle(log)
		if err != nil {
			return err
		}
		if isIdle {
			log, idle = nil, log
		}
	}
	b.changed(valueState, b.stored[valueState], b.cell.Value)
	b.changed(logState, b.stored[logState], log)
	b.changed(idleState, b.stored[idleState], idle)
	return nil
}

// total returns an upper bound of the size of the response, in bytes.
func (b *batch) total() int { return len(b.cell.Value) + len(b.cell.Log) + b.size }

// putOff sends a message to the same address again, so that it is processed later. This is possible because the order
// of messages does not matter.
//
// If the response has no room for the message, putOff sheds it: the request that it belongs to is refused as Overloaded.
// A message that cannot be shed is put off in any case; see [txn.Machine.Shed].
func (b *batch) putOff(in wire.Invocation) {
	if b.total()+len(in.Argument.Data) > maxAll && b.shed(in) {
		return
	}
	b.send(b.request.Target, in.Argument)
	b.deferred++
}

// shed refuses the request that a message belongs to, and reports whether that was possible.
func (b *batch) shed(in wire.Invocation) bool {
	if in.Argument.Type != b.Module.RequestType() {
		effects, ok := b.Machine.Shed(in.Argument.Data)
		b.apply(b.cell.Value, effects)
		return ok
	}
	r, records := b.topics.Decode(b.record(in))
	if r != nil {
		why := &sfc.Error{Code: "Overloaded", Message: "too much waits for " + r.Method}
		records = append(records, b.topics.Answer(txn.Answer{Reply: r.Reply, ID: r.ID, Error: why}))
	}
	b.emit(records)
	return true
}

// changed adds the state with the given name to the response, if its values before and after the batch differ.
func (b *batch) changed(name string, before, after []byte) {
	if !txn.Same(before, after) {
		b.response.States = append(b.response.States, wire.State{Name: name, Value: wire.Value{Type: b.Module.StateType(), Data: after}})
	}
}
