// This file accepts requests: it validates and queues them, and waits for their responses.

package storage

import (
	"context"
	"errors"
	"reflect"
	"sync/atomic"
	"time"

	"github.com/stateful-entities/sfc"
	"github.com/stateful-entities/sfc/backends/internal/tracker"
	"github.com/stateful-entities/sfc/backends/process"
	"github.com/stateful-entities/sfc/internal/http/api"
	"github.com/stateful-entities/sfc/internal/http/webhook"
	"github.com/stateful-entities/sfc/runner"
	"github.com/stateful-entities/sfc/runner/execution"
)

// A task is a request in the queue.
type task struct {
	execution.Request
	engine    *Engine // set for requests of clients
	arguments []byte  // encoded before the request runs, which may change the frame
	begun     atomic.Bool
	answer    chan execution.Response // receives the response, unless the engine fails
	response  execution.Response

	process *process.Process      // the process whose call this is; nil for requests of clients
	changes []processChange       // if set, the task only changes these processes, and has no request
	work    func(*executor) error // if set, the task only calls this function

	after *task                               // if set, the task runs only when that one has run
	then  func(*executor, execution.Response) // if set, it gets the response, in the same group

	ran  bool                    // it is in a group
	job  *job                    // nil until the task is set aside
	late chan execution.Response // takes the place of answer, which is then closed, when the task is set aside
}

// reply sends the response of a task whose group is on disk.
func (t *task) reply() {
	if t.late != nil {
		t.late <- t.response
	} else {
		t.answer <- t.response
	}
}

// begin claims a task. It returns true to its first caller, and false afterwards. The executor claims a task before it runs
// the task. [Engine.Call] claims it when it stops waiting for the response. If Call is first, the task never runs. The executor
// gives up its claim while the task is parked.
func (t *task) begin() bool { return t.begun.CompareAndSwap(false, true) }

// NewRequest returns a request for a function such as "Transfer", or for a method such as "User.BuyItem" of the entity
// with the given key. body is JSON: an array of arguments, an object with arguments by name, or empty. If id is empty,
// the request gets a new id. If an earlier request had the same id, [Engine.Call] returns the response to that one.
// The function of a webhook is refused with PermissionDenied.
func (e *Engine) NewRequest(id, function, key string, body []byte) (execution.Request, error) {
	for _, f := range e.program.Funcs {
		if f.Name != function || !f.Exported {
			continue
		}
		if f.Webhook {
			return execution.Request{}, webhook.Unsigned(f.Name)
		}
		r := execution.Request{ID: id, Client: id != "", Func: f, Key: key}
		if id == "" {
			r.ID = api.NewID(time.Now())
		} else if fail := execution.CheckID(id); fail != nil {
			return r, fail
		}
		var err error
		if r.Frame, err = e.codec.Frame(body, f); err != nil {
			return r, execution.Errorf("InvalidArgument", "arguments of %s: %v", f.Name, err)
		}
		return r, nil
	}
	return execution.Request{}, execution.Errorf("NotFound", "no function %q can be requested", function)
}

// Call runs a request and returns its response. If a request with the same id has already run, Call returns the
// recorded response. If such a request is running, Call waits for its response. The request does not run if its
// deadline passes or ctx ends before its turn. For a function with //sfc:process, Call waits for the process until ctx ends.
func (e *Engine) Call(ctx context.Context, r execution.Request) execution.Response {
	if r.Func.Process && !r.StartOnly {
		c := tracker.Attach(e.Tracker(), r.ID)
		defer c.Close()
		r.StartOnly = true
		return c.Follow(ctx, ctx, e.program, e.codec, new(r), e.Call(ctx, r))
	}
	t, refusal := e.Enqueue(r)
	if t == nil {
		return refusal
	}
	return t.Wait(ctx)
}

// CanEnqueue implements [execution.Queuer]. Once entities are prefetched, each request needs a goroutine, so that they read the disk in parallel.
func (e *Engine) CanEnqueue(x execution.Executor) bool {
	return x == execution.Executor(e) && !e.overflowed.Load()
}

// Enqueue implements [execution.Queuer].
func (e *Engine) Enqueue(r execution.Request) (execution.Queued, execution.Response) {
	t, fail := e.newTask(r)
	if fail != nil {
		return nil, execution.Response{ID: r.ID, Err: fail}
	}
	if e.isClosing() || e.hasFailed() {
		return nil, t.Refuse(e.gone())
	}
	e.prefetch(r)
	select {
	case e.queue <- t:
		return t, execution.Response{}
	default:
		return nil, t.Refuse(execution.Errorf("Overloaded", "%d requests are waiting", cap(e.queue)))
	}
}

// waiting returns the number of clients' requests that wait to run.
func (e *Engine) waiting() int { return len(e.queue) + int(e.parked.Load()) }

// Ready implements [execution.Queued].
func (t *task) Ready() bool {
	if len(t.answer) > 0 {
		return true
	}
	select {
	case resp, ok := <-t.answer:
		return !t.putBack(resp, ok) || len(t.late) > 0
	default:
		return false
	}
}

// putBack undoes a receive from t.answer, and reports whether the task has been set aside.
func (t *task) putBack(resp execution.Response, ok bool) bool {
	if ok {
		t.answer <- resp
	}
	return !ok
}

// Lags waits until the response has arrived, the task is set aside, or ctx ends. It reports whether the task was set aside, so that later
// ones may get their responses first.
func (t *task) Lags(ctx context.Context) bool { return t.lags(ctx, t.engine) }

func (t *task) lags(ctx context.Context, e *Engine) bool {
	select {
	case resp, ok := <-t.answer:
		return t.putBack(resp, ok)
	case <-ctx.Done():
	case <-e.over:
	}
	return false
}

// Wait implements [execution.Queued].
func (t *task) Wait(ctx context.Context) execution.Response {
	if len(t.answer) > 0 {
		return <-t.answer
	}
	if resp, ok := t.await(ctx, t.engine); ok {
		return resp
	}
	return t.Refuse(t.engine.left(ctx, t))
}

// await waits for the response. It returns false if ctx ends first, or the engine sends no more responses.
func (t *task) await(ctx context.Context, e *Engine) (resp execution.Response, ok bool) {
	for answer := t.answer; ; answer = t.late {
		select {
		case resp, ok = <-answer:
		case <-ctx.Done():
		case <-e.over:
		}
		if ok {
			return resp, true
		}
		select { // several channels may have been ready
		case resp, ok = <-answer:
			if ok {
				return resp, true
			}
		default:
			return resp, false
		}
	}
}

// left returns the error for a request whose response did not arrive before Call stopped waiting.
func (e *Engine) left(ctx context.Context, t *task) *sfc.Error {
	notRun := t.begin()
	switch {
	case ctx.Err() == nil:
		return e.gone()
	case !notRun:
		return execution.Errorf("Unavailable", "no answer in time: ask again with the same id")
	case !t.Deadline.IsZero() && errors.Is(ctx.Err(), context.DeadlineExceeded):
		return execution.DeadlinePassed()
	}
	return execution.Errorf("Unavailable", "given up before it started: %v", ctx.Err())
}

// gone returns the error for requests that the engine cannot answer, because it has failed or is being closed.
func (e *Engine) gone() *sfc.Error {
	select {
	case <-e.failed:
		return execution.Errorf("Unavailable", "%v", context.Cause(e.life))
	default:
		return execution.Errorf("Unavailable", "the engine is stopping")
	}
}

func (e *Engine) newTask(r execution.Request) (*task, *sfc.Error) {
	t := &task{Request: r, engine: e, answer: make(chan execution.Response, 1)}
	if fail := execution.CheckID(r.ID); fail != nil {
		return nil, fail
	}
	if r.Func.Entity != nil {
		if why := r.Func.Entity.KeyFault(r.Key); why != "" {
			return nil, execution.Errorf("InvalidArgument", "%s: %s", r.Func.Entity.Name, why)
		}
	}
	enc := e.encoders.Get().(*runner.Encoder)
	b, err := enc.Arguments(r.Frame)
	if err != nil {
		return nil, execution.Errorf("InvalidArgument", "arguments of %s: %v", r.Func.Name, err)
	}
	t.arguments = append(make([]byte, 0, len(b)), b...)
	e.encoders.Put(enc)
	return t, nil
}

// prefetch reads entities into the database's block cache, so that the executor does not wait for the disk when it loads
// them. These are the entities that the request names: the receiver and the references in the arguments. prefetch does
// nothing until the engine's own cache has been full for the first time.
func (e *Engine) prefetch(r execution.Request) {
	if !e.overflowed.Load() {
		return
	}
	_ = e.db.Do(func() error { // may block forever if the disk fails
		e.reading.RLock()
		defer e.reading.RUnlock()
		if !e.closed {
			e.touchAll(r)
		}
		return nil
	})
}

func (e *Engine) touchAll(r execution.Request) {
	if r.Func.Entity != nil {
		e.touch(r.Func.Entity, r.Key)
	}
	for _, p := range r.Frame.Args() {
		if ref, ok := reflect.ValueOf(p).Elem().Interface().(runner.Ref); ok && ref.RefKey() != "" {
			e.touch(ref.EntityType(), ref.RefKey())
		}
	}
}

// touch reads an entity to load its block into the cache. It ignores errors: the executor will read the entity again.
func (e *Engine) touch(ty *runner.EntityType, key string) {
	k, err := entityKey(ty, key)
	if err != nil {
		return
	}
	if _, closer, err := e.db.Get(k); err == nil {
		closer.Close()
	}
}

// unix returns a time as stored in the database: in nanoseconds since 1970.
func unix(t time.Time) uint64 { return uint64(t.UnixNano()) }
