// This file sends requests to Kafka and waits for their answers.

package cluster

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/gateway"
	"github.com/stateful-entities/sfc/backends/internal/feed"
	"github.com/stateful-entities/sfc/backends/internal/records"
	"github.com/stateful-entities/sfc/internal/deploy/kafka"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/http/webhook"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/txn"
)

// Options configure an Executor.
type Options struct {
	Client *kafka.Client
	Home   func(*txn.Request) (runner.Address, bool) // returns the address that receives a request; false if there is none
	Topic  func(runner.Address) string               // returns the topic for requests to an address
	Key    func(runner.Address) string               // returns the record key of such requests; if it is nil, that is the address's key
	// Answers is the topic with the answers. The record key of an answer is the part of the request's Reply before
	// the first slash. The engine must choose the partition for it as the Java client does.
	Answers string
	Queue   int           // maximum number of requests that wait for an answer
	Timeout time.Duration // how long a request waits
	Log     *slog.Logger
	Clock   *gateway.Clock // gives requests their time; nil for the clock of the machine
}

// An Executor sends requests to Kafka. It implements gateway.Executor.
type Executor struct {
	options   Options
	control   *feed.Control // nil if the executor accepts all requests
	reply     string        // prefix of the Reply of each request; identifies this executor
	partition int           // of the answers
	sender    *kafka.Sender

	reading sync.Mutex // guards reader and closed
	reader  *kafka.Reader
	closed  bool

	mu      sync.Mutex                 // guards the fields below
	last    uint64                     // number of the newest request
	waiting map[string]chan txn.Answer // by Reply
	probes  map[string]chan txn.Answer // likewise; they do not count against Options.Queue
}

// OpenExecutor returns a running executor. The executor reads its answers from one partition of the topic o.Answers, beginning
// at the current end. Other gateways may use the same partition; the executor skips their answers.
func OpenExecutor(o Options) (*Executor, error) {
	n, err := o.Client.Partitions(o.Answers)
	if err != nil {
		return nil, err
	}
	x := &Executor{options: o, reply: api.NewID(time.Now()), waiting: map[string]chan txn.Answer{}, probes: map[string]chan txn.Answer{}}
	x.partition, x.sender = kafka.PartitionOf(x.reply, n), o.Client.Sender(x.linger)
	x.reader, err = x.read()
	return x, err
}

// linger returns how long a request waits for others to share its batch: a small part of the latency that so many requests cause anyway.
func (x *Executor) linger() time.Duration {
	x.mu.Lock()
	defer x.mu.Unlock()
	return min(time.Duration(len(x.waiting)/64), 20) * time.Millisecond
}

func (x *Executor) read() (*kafka.Reader, error) {
	return x.options.Client.Read(x.options.Answers, x.partition, kafka.End, x.receive)
}

// Close closes the executor.
func (x *Executor) Close() error {
	x.reading.Lock()
	defer x.reading.Unlock()
	x.closed = true
	x.sender.Close()
	return kafka.Close(x.reader)
}

// readOn begins to read answers again if the reader has stopped, because answers were deleted before it has read them. Requests whose answers
// are gone will time out.
func (x *Executor) readOn() error {
	x.reading.Lock()
	defer x.reading.Unlock()
	if x.closed || !x.reader.Ended() {
		return nil
	}
	next, err := x.read()
	if err != nil {
		return err
	}
	x.options.Log.Warn("answers were deleted before this gateway has read them", "topic", x.options.Answers, "partition", x.partition)
	x.reader = next
	return nil
}

// receive passes an answer to the call that waits for it.
func (x *Executor) receive(r kafka.Record) {
	if string(r.Key) != x.reply {
		return
	}
	a, err := records.DecodeAnswer(r.Value)
	if err != nil {
		x.options.Log.Error("an answer cannot be read", "topic", r.Topic, "partition", r.Partition, "offset", r.Offset, "error", err)
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if c := cmp.Or(x.waiting[a.Reply], x.probes[a.Reply]); c != nil {
		delete(x.waiting, a.Reply)
		delete(x.probes, a.Reply)
		c <- a.Answer()
	}
}

// late returns the error for a request whose answer did not arrive in time.
func late(r *txn.Request) *sfc.Error {
	if r.Client {
		return gateway.Errorf("Unavailable", "no answer in time: ask again with the same id")
	}
	return gateway.Errorf("Unavailable", "no answer in time, but the request may still take effect: only one with an id of yours can be repeated")
}

// expect returns a new Reply, and the channel that receives its answer. The caller must call abandon in the end. If too many requests wait
// and the Reply is not for a probe, the channel is nil.
func (x *Executor) expect(probe bool) (reply string, answer chan txn.Answer) {
	x.mu.Lock()
	defer x.mu.Unlock()
	set := x.probes
	if !probe {
		if set = x.waiting; len(set) >= x.options.Queue {
			return "", nil
		}
	}
	x.last++
	reply, answer = x.reply+"/"+strconv.FormatUint(x.last, 10), make(chan txn.Answer, 1)
	set[reply] = answer
	return reply, answer
}

// abandon ends the wait for an answer.
func (x *Executor) abandon(reply string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	delete(x.waiting, reply)
	delete(x.probes, reply)
}

// now returns the time for a request.
func (x *Executor) now() time.Time {
	if x.options.Clock != nil {
		return x.options.Clock.Now()
	}
	return time.Now()
}

// ask sends a request and waits for its answer.
func (x *Executor) ask(ctx context.Context, r txn.Request) (txn.Answer, *sfc.Error) {
	reply, answer := x.expect(r.Kind != txn.Call && r.Kind != txn.ReadState && r.Kind != txn.ReadRecorded) // the mirror bounds its own requests
	if answer == nil {
		return txn.Answer{}, gateway.Errorf("Overloaded", "%d requests are waiting", x.options.Queue)
	}
	var holders atomic.Int32 // the request counts against the queue until its caller has left and Kafka has answered
	release := func() {
		if holders.Add(-1) == 0 {
			x.abandon(reply)
		}
	}
	holders.Add(1)
	defer release()
	r.Reply = reply
	if r.Kind != txn.Load {
		r.Time = x.now().UTC()
	}
	var text bytes.Buffer
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false) // escaping could make the arguments longer than the limit
	if err := e.Encode(&r); err != nil {
		return txn.Answer{}, gateway.Errorf("InvalidArgument", "%v", err)
	}
	home, ok := x.options.Home(&r)
	if !ok {
		return txn.Answer{}, gateway.Errorf("NotFound", "no %q can be asked", r.Method)
	}
	key := home.Key
	if x.options.Key != nil {
		key = x.options.Key(home)
	}
	timeout := time.NewTimer(x.options.Timeout)
	defer timeout.Stop()
	holders.Add(1)
	failed := make(chan *sfc.Error, 1)
	x.send(kafka.Record{Topic: x.options.Topic(home), Key: []byte(key), Value: text.Bytes()}, func(fail *sfc.Error) {
		if fail != nil {
			failed <- fail
		}
		release()
	})
	select {
	case a := <-answer:
		return a, a.Error
	case fail := <-failed:
		return txn.Answer{}, fail
	case <-ctx.Done():
	case <-timeout.C:
	}
	return txn.Answer{}, late(&r)
}

// send writes the record of a request, and then calls done. It does not wait: a silent broker must not hold the caller beyond the timeout.
func (x *Executor) send(r kafka.Record, done func(*sfc.Error)) {
	sent := func(err error) {
		if err != nil {
			done(gateway.Errorf("Unavailable", "the request may not have reached Kafka: %v", err))
		} else {
			done(nil)
		}
	}
	if x.isReading() {
		x.sender.Send(r, sent)
		return
	}
	go func() {
		if err := x.readOn(); err != nil {
			done(gateway.Errorf("Unavailable", "answers cannot be read: %v", err))
		} else {
			x.sender.Send(r, sent)
		}
	}()
}

// isReading reports whether readOn has certainly nothing to do.
func (x *Executor) isReading() bool {
	if !x.reading.TryLock() {
		return false
	}
	defer x.reading.Unlock()
	return !x.reader.Ended()
}

// Call runs a request as one transaction. It refuses a request if the client sends an id that a gateway has generated.
// Such ids are not recorded, so Call cannot know whether the request has run before.
func (x *Executor) Call(ctx context.Context, r gateway.Request) gateway.Response {
	if r.Client && api.IsOwn(r.ID) {
		return gateway.Response{ID: r.ID, Err: gateway.Errorf("Expired", "what became of request %q is not kept: send an id of your own with what may have to be repeated", r.ID)}
	}
	if fail := x.refusal(ctx, &r); fail != nil {
		return r.Refuse(fail)
	}
	a, fail := x.ask(ctx, txn.Request{
		ID: r.ID, Client: r.Client, Method: r.Func.Name, Key: r.Key, Arguments: arguments(r.Body), Deadline: r.Deadline, Caller: r.Caller, Trace: r.Trace,
		// The handler has already refused such requests if they were not verified.
		Verified: r.Func.Webhook || r.Func.Consumer || strings.HasPrefix(r.ID, webhook.Reserved),
	})
	// A final backup waits until the leases from before it have expired. So if one still holds, the backup will contain this request.
	if fail := x.refusal(context.WithoutCancel(ctx), &r); fail != nil {
		return r.Refuse(fail)
	}
	resp := gateway.Response{ID: r.ID, Result: a.Result, Err: fail, Changed: a.Changed, Trace: a.Trace}
	if a.Changed == nil && a.Trace != nil { // otherwise both may have been too long for the answer
		resp.Changed = []string{}
	}
	return resp
}

// refusal returns an error if the deployment does not accept the request at present.
func (x *Executor) refusal(ctx context.Context, r *gateway.Request) *sfc.Error {
	if x.control == nil {
		return nil
	}
	state := x.control.Leased()
	if state == nil {
		ctx, cancel := context.WithTimeout(ctx, x.options.Timeout)
		defer cancel()
		var err error
		if state, err = x.control.Get(ctx); err != nil {
			return gateway.Errorf("Unavailable", "%v", err)
		}
	}
	return state.Refusal(!r.Func.ReadOnly)
}

// arguments returns the arguments in the body of a request, or nil if the body is blank.
func arguments(body []byte) json.RawMessage {
	if len(strings.TrimSpace(string(body))) == 0 {
		return nil
	}
	return body
}

// State returns the state of an entity. It sends a read-only request.
func (x *Executor) State(ctx context.Context, ty *runner.EntityType, key string) (json.RawMessage, error) {
	a, fail := x.ask(ctx, txn.Request{ID: api.NewID(time.Now()), Kind: txn.ReadState, Method: ty.Name, Key: key})
	if fail != nil {
		return nil, fail
	}
	return a.Result, nil
}

// Recorded returns the record of the request with the given id. To get the record, it sends a read-only request.
func (x *Executor) Recorded(ctx context.Context, id string) (*gateway.Record, error) {
	a, fail := x.ask(ctx, txn.Request{ID: api.NewID(time.Now()), Kind: txn.ReadRecorded, Key: id})
	if fail != nil {
		return nil, fail
	}
	var r txn.Record
	if err := json.Unmarshal(a.Result, &r); err != nil {
		return nil, fmt.Errorf("the record of request %q: %w", id, err)
	}
	return &gateway.Record{
		Response: gateway.Response{ID: r.ID, Result: r.Result, Err: r.Answer().Error, Changed: append([]string{}, r.Changed...)},
		Time:     r.Time, Method: r.Method, Entity: r.Entity, Caller: r.Caller, Arguments: r.Arguments,
	}, nil
}

// Query returns an error: only an [App] has a mirror.
func (x *Executor) Query(context.Context, ...gateway.Selection) (*gateway.Snapshot, error) {
	return nil, gateway.Errorf("Unimplemented", "this target cannot list entities: ask for one by its key")
}
