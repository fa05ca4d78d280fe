// This file runs the functions with the directive //sfc:process, for tests and for the clients of Serve.

package world

import (
	"context"
	"reflect"
	"slices"
	"time"
)

// Called makes the calling goroutine a process until end is called, unless it belongs to a request or a process. Functions with the directive
// that wait call it first. receiver is nil for a function.
func Called[T any](receiver *T) (end func()) {
	if Inside() || self() != nil {
		return func() {}
	}
	Live(receiver) // no process is started on an entity that does not exist
	defer hold()()
	id, q := goroutine(), w.processes
	threads.Store(id, &thread{of: q, sleep: time.Sleep})
	q.goroutines.Add(1)
	return func() {
		threads.Delete(id)
		q.goroutines.Add(-1)
	}
}

// A called is a process whose result a client can ask for.
type called struct {
	answer Answer
	ended  bool
	cancel func() // nil if the function has no context
}

// begin runs the request with the given id, which starts fn as a process.
func (q *queue) begin(id string, method bool, fn reflect.Value, args []reflect.Value) Answer {
	if q.called[id] != nil {
		return Answer{}
	}
	c := &called{answer: refused("Unavailable", "the process has not returned yet")}
	if i := slices.IndexFunc(args, func(v reflect.Value) bool { return v.Type() == reflect.TypeFor[requestContext]() }); i >= 0 {
		ctx, cancel := context.WithCancel(context.Background())
		args[i], c.cancel = reflect.ValueOf(ctx), cancel
	}
	start := process{call: func() {
		if method {
			Missing(args[0].Interface())
		}
		if q.called == nil {
			q.called = map[string]*called{}
		}
		q.called[id] = c
		// If fn does not wait, its wrapper makes it one request.
		current.started = append(current.started, process{waits: true, call: func() { c.run(fn, args) }})
	}}
	return run(reflect.ValueOf(start.run), nil)
}

func (c *called) run(fn reflect.Value, args []reflect.Value) {
	defer func() {
		if p := recover(); p != nil {
			c.answer = Answer{Error: failure(p)}
			c.answer.Error.At = panicPlace()
		} else if !c.ended {
			c.answer = refused("LimitExceeded", "calls are nested too deeply")
		}
	}()
	c.answer = given(invoke(fn, args))
	c.ended = true
}

// follow answers the operation attach or cancel.
func (q *queue) follow(r Request) Answer {
	switch c := q.called[r.ID]; {
	case c == nil:
		return refused("NotFound", "request %q has called no process", r.ID)
	case r.Op == "attach":
		return c.answer
	case c.cancel != nil:
		c.cancel()
	case !c.ended:
		return refused("InvalidArgument", "the process has no context to cancel")
	}
	return Answer{}
}
